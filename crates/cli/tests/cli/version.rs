//! `--version` names the release, which is not the package's version.

use crate::command::{printed, run};

#[test]
fn the_version_is_the_newest_release_in_the_changelog() {
    let changelog = std::fs::read_to_string("../../CHANGELOG.md").expect("there is a changelog");
    let mut headings = changelog.lines().filter_map(|line| line.strip_prefix("## "));
    let release = headings.find(|heading| *heading != "Unreleased").expect("there is a release");
    assert_eq!(printed(&run(&["--version"])), format!("althing {release}\n"));
}
