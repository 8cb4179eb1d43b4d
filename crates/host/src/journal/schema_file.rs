//! The file with the [`Schema`] of all data in the folder.
//!
//! It is written anew at each start. When a write or a checkpoint has a type that the file lacks, a frame with the whole schema
//! is appended before that data. So the last intact frame counts, and the file stays usable if the folder is moved.

use std::io::ErrorKind;

use crate::EncodingError;
use crate::journal::error::Error;
use crate::journal::files::SCHEMA;
use crate::journal::format::{Frame, Frames, Head, Tail};
use crate::journal::output::Output;
use crate::journal::storage::{Storage, StoredFile};
use crate::schema::Schema;

pub(super) struct SchemaFile<F> {
    output: Output<F>,
    /// The version of the program's types.
    version: u32,
    schema: Schema,
}

/// The stored schema, and the version that it describes. A folder of release 0.10.0 or earlier has none.
pub(super) fn read(storage: &impl Storage) -> Result<Option<(u32, Schema)>, Error> {
    let file = storage.describe(SCHEMA);
    let bytes = match storage.open(SCHEMA).and_then(|mut file| file.read()) {
        Ok(bytes) => bytes,
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
        Err(source) => return Err(Error::Io { file, source }),
    };

    let (head, offset) = Head::decode(&bytes, &file, SCHEMA)?;
    let mut frames = Frames { bytes: &bytes, offset, salt: head.salt, number: 0 };
    match (frames.by_ref().last(), frames.tail()) {
        // A power cut has damaged the last frame only if its data was never written.
        (Some(last), Tail::Empty | Tail::LastFrame { .. }) => postcard::from_bytes(&bytes[last.content])
            .map(Some)
            .map_err(EncodingError::of_decoder)
            .map_err(|source| Error::Unreadable { file, offset: last.offset as u64, source }),
        (None, _) | (_, Tail::MoreFrames) => {
            let problem = "the description of the types is not as it was written";
            Err(Error::Damaged { file, offset: frames.offset as u64, problem })
        }
    }
}

impl<F: StoredFile> SchemaFile<F> {
    /// Replaces the file.
    pub(super) fn create(
        storage: &impl Storage<File = F>,
        version: u32,
        schema: Schema,
    ) -> Result<Self, Error> {
        let output = Output::create(storage, &Head::new("schema", SCHEMA, 0), 0)?;
        let mut file = Self { output, version, schema };
        file.append()?;
        file.output = file.output.publish(storage, SCHEMA)?;
        Ok(file)
    }

    /// Makes sure that the file covers these types, and is durable.
    pub(super) fn cover(&mut self, schema: &Schema) -> Result<(), Error> {
        let size = self.schema.size();
        self.schema.extend(schema);
        if self.schema.size() > size { self.append() } else { Ok(()) }
    }

    fn append(&mut self) -> Result<(), Error> {
        let mut frame = Frame::new();
        postcard::serialize_with_flavor(&(self.version, &self.schema), &mut frame).map_err(Error::encode)?;
        self.output.append(&mut frame, 1, 0)
    }
}
