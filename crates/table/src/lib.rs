//! Reads a table as spreadsheets, data-frame libraries and Markdown files have it.
//!
//! ```
//! use althing_table::measurements::{Meaning, Measurements, Options};
//!
//! let file = "Load test;;\r\n;;\r\nRun time;Threads;Remarks\r\n12,5 s;1;warm\r\n500 ms;32;\r\n";
//! let read = Measurements::read(file.as_bytes(), &Options::default())?;
//! assert_eq!(read.meaning, Meaning::Time);
//! assert_eq!(read.points, [(1.0, 1.0 / 12.5), (32.0, 2.0)]);
//! # Ok::<(), althing_table::Error>(())
//! ```
//!
//! | step | what it handles |
//! |---|---|
//! | [`text`] | UTF-8, UTF-16 with a byte order mark, line ends |
//! | [`Table::read`] | the separator, quotes, comments, Markdown; titles, the header and a row of units |
//! | [`Table::numbers`] | decimal commas, thousands separators, units in cells; ranges, deviations and remarks |
//! | [`measurements`] | which columns have the agents and the measured value, and what the value means |
//! | [`json`] | the other format of input: whole numbers such as `5.0`, and errors in the user's terms |
//!
//! An ambiguous table is an [`Error`], and a row that is left out gets a [`Note`]. Both can name the
//! [`Choice`] that settles the matter, which a program turns into a flag or a control. Rows are numbered by
//! their line in the file, from 1.

mod error;
#[cfg(feature = "__fitted")]
#[doc(hidden)]
pub mod fitted;
mod header;
mod informal;
pub mod json;
pub mod measurements;
mod number;
mod records;
mod separator;
mod table;
pub mod text;
mod unit;

pub use error::{Choice, Error, Note};
pub use number::{DecimalMark, Numbers};
pub use records::Row;
pub use table::{Schema, Table};

/// The longest input, in bytes.
pub const MAX_BYTES: usize = 16 << 20;
/// The most rows of data.
pub const MAX_ROWS: usize = 100_000;
/// The most columns, without empty ones at the end.
pub const MAX_COLUMNS: usize = 1_000;
