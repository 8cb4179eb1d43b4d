//! Tables for the terminal.

use std::ops::Range;

pub use althing_check::cli::table;
use comfy_table::{CellAlignment, Table};

/// Aligns these columns to the right, header included. Use it for numbers.
pub fn align_right(table: &mut Table, columns: Range<usize>) {
    for column in columns {
        if let Some(column) = table.column_mut(column) {
            column.set_cell_alignment(CellAlignment::Right);
        }
    }
}
