//! Links between the documents of the repository lead somewhere.

use std::fs;
use std::path::{Path, PathBuf};

/// The documents that people read as files. What `cargo doc` shows, it checks itself.
const PAGES: [&str; 15] = [
    "README.md",
    "ARCHITECTURE.md",
    "CHANGELOG.md",
    "CONTRIBUTING.md",
    "docs",
    "fuzz/README.md",
    "models/stateright/README.md",
    "crates/check/README.md",
    "crates/check/ARCHITECTURE.md",
    "examples/data/README.md",
    "examples/maelstrom/README.md",
    "benches/extra/README.md",
    "benches/peers/README.md",
    "benches/servers/README.md",
    "src/contract_net/front.md",
];

pub(crate) fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR")).parent().expect("`tests` is in the repository")
}

fn pages() -> Vec<PathBuf> {
    PAGES.iter().flat_map(|page| pages_in(root().join(page))).collect()
}

/// The page itself, or the pages in a folder and its subfolders.
fn pages_in(path: PathBuf) -> Vec<PathBuf> {
    match fs::read_dir(&path) {
        Ok(folder) => {
            folder.flat_map(|entry| pages_in(entry.expect("the entry can be read").path())).collect()
        }
        Err(_) if path.extension().is_some_and(|it| it == "md") => vec![path],
        Err(_) => Vec::new(),
    }
}

/// The text of a page without its examples of code.
fn prose(page: &Path) -> String {
    let text = fs::read_to_string(page).unwrap_or_else(|error| panic!("{}: {error}", page.display()));
    text.split("```").step_by(2).collect()
}

/// The targets of all links in Markdown, such as `docs/library/hosting.md#members`.
fn links(prose: &str) -> impl Iterator<Item = &str> {
    prose.split("](").skip(1).filter_map(|rest| Some(rest.split_once([')', ' '])?.0))
}

/// The names under which GitHub makes the headings of a page available.
fn anchors(prose: &str) -> Vec<String> {
    let headings = prose.lines().filter_map(|line| line.strip_prefix('#'));
    let kept = |c: &char| c.is_alphanumeric() || *c == '-' || *c == ' ' || *c == '_';
    let anchor = |heading: &str| heading.to_lowercase().chars().filter(kept).collect::<String>();
    headings.map(|heading| anchor(heading.trim_start_matches('#').trim()).replace(' ', "-")).collect()
}

#[test]
fn every_link_leads_to_a_file_and_a_heading() {
    let mut checked = 0;
    for page in pages() {
        let text = prose(&page);
        for link in links(&text).filter(|link| !link.contains("://") && !link.contains("crate::")) {
            let (file, anchor) = link.split_once('#').unwrap_or((link, ""));
            let target = if file.is_empty() { page.clone() } else { page.with_file_name(file) };
            assert!(target.exists(), "{}: {link} does not exist", page.display());
            let is_there = || anchors(&prose(&target)).iter().any(|heading| heading == anchor);
            assert!(anchor.is_empty() || is_there(), "{}: {link} names no heading", page.display());
            checked += 1;
        }
    }
    assert!(checked > 50, "only {checked} links were found");
}

#[test]
fn headings_are_named_as_on_github() {
    let text = "# Check a protocol\n\n## The log: `raft`, `raft-membership`\n";
    assert_eq!(anchors(text), ["check-a-protocol", "the-log-raft-raft-membership"]);
    assert_eq!(links("see [this](a.md#b) and [that](c 'title')").collect::<Vec<_>>(), ["a.md#b", "c"]);
}
