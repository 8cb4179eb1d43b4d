//! Tables for the terminal.

use comfy_table::{Cell, CellAlignment, LineStyle, Table, presets};

/// A table with a line under its header.
pub fn table<'a>(header: impl IntoIterator<Item = &'a str>) -> Table {
    let mut table = Table::new();
    table.load_style(presets::NOTHING.header_separator(LineStyle::none().fill('─').junction('─')));
    table.set_header(header);
    table
}

/// A cell that is aligned to the right, under a header that is aligned to the left.
pub(crate) fn right(text: String) -> Cell {
    Cell::new(text).set_alignment(CellAlignment::Right)
}
