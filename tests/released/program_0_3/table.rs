//! The additions to `althing-table`.

use althing_table::{Row, Table};

#[expect(dead_code)]
fn rows(table: &mut Table, is_kept: impl Fn(usize) -> bool) {
    types! {
        Row::indent => fn(&Row, usize) -> usize;
        table.retain(is_kept) => ();
    }
}
