//! Two bugs in `cola` 0.5.1, without althing. Each test passes while its bug is there.

use cola::Replica;

/// The deletion arrives twice before the insertion that it needs.
#[test]
#[should_panic(expected = "unwrap_err")]
fn repeating_a_backlogged_deletion_panics() {
    let mut reader = Replica::new(1, 2);
    let mut writer = reader.fork(2);
    let _delayed = writer.inserted(2, 1);
    let deletion = writer.deleted(2..3);
    assert!(reader.integrate_deletion(&deletion).is_empty());
    _ = reader.integrate_deletion(&deletion);
}

/// The iterator visits each author once. It misses an insertion that waits for a later author.
#[test]
fn one_pass_over_the_backlog_leaves_an_insertion_behind() {
    let mut reader = Replica::new(3, 2);
    let mut one = reader.fork(1);
    let mut two = reader.fork(2);
    let first = two.inserted(2, 1);
    let second = two.inserted(3, 1);
    assert_eq!(one.integrate_insertion(&first), Some(2));
    assert_eq!(one.integrate_insertion(&second), Some(3));
    let third = one.inserted(4, 1);
    assert_eq!(reader.integrate_insertion(&second), None);
    assert_eq!(reader.integrate_insertion(&third), None);
    assert_eq!(reader.integrate_insertion(&first), Some(2));
    assert_eq!(reader.backlogged_insertions().count(), 1);
    assert_eq!(reader.backlogged_insertions().count(), 1);
}
