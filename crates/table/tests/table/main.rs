//! Tests of the table reader.

mod agents;
mod examples;
mod informal;
mod layouts;
mod neighbours;
mod series;

use althing_table::Error;
use althing_table::measurements::{Measurements, Options};

fn read(bytes: impl AsRef<[u8]>) -> Result<Measurements, Error> {
    Measurements::read(bytes.as_ref(), &Options::default())
}
