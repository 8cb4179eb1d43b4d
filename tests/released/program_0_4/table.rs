//! The additions to `althing-table`.

use althing_table::{Error, Row, Table};

fn rows_and_errors(table: &mut Table, is_skipped: impl Fn(&Row) -> bool) {
    types! {
        table.skip(is_skipped) => ();
        |name, labels| Error::SeveralSeries { name, labels } => fn(String, Vec<String>) -> Error;
    }
}
