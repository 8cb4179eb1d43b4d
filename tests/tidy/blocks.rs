//! Every Rust block of the README and of the guide is compiled: as a doctest, or as a part of a source file.
//!
//! An excerpt needs no hidden lines, which GitHub would show. It also keeps the host out of this package's build.

use std::fs;

use crate::links::root;

/// `cargo test` builds these files, except for `abd` and `bug-hunt`, which `.ci/run` compiles.
const COMPILED: [&str; 13] = [
    "examples/election.rs",
    "crates/host/tests/runner/manual.rs",
    "crates/check/examples/cron.rs",
    "crates/check/examples/lease.rs",
    "crates/check/examples/voter.rs",
    "tests/check/voter.rs",
    "examples/abd/src/lib.rs",
    "examples/abd/src/main.rs",
    "examples/abd/tests/abd.rs",
    "examples/abd/fuzz/fuzz_targets/abd.rs",
    "examples/bug-hunt/src/main.rs",
    "examples/bug-hunt/src/noraft.rs",
    "examples/bug-hunt/src/yrs.rs",
];

const PAGES: [&str; 14] = [
    "README.md",
    "docs/library/choosing.md",
    "docs/library/combine-machines.md",
    "docs/library/election.md",
    "docs/library/raft-log.md",
    "docs/library/contract-net.md",
    "docs/library/election-on-tokio.md",
    "docs/library/jobs-on-tokio.md",
    "docs/library/elected-managers.md",
    "docs/library/coordination.md",
    "docs/checking/check-your-own.md",
    "docs/checking/find-bugs.md",
    "fuzz/README.md",
    "docs/project/building.md",
];

fn read(path: &str) -> String {
    fs::read_to_string(root().join(path)).unwrap_or_else(|error| panic!("{path}: {error}"))
}

fn unindented(code: &str) -> String {
    code.trim().lines().flat_map(|line| ["\n", line.trim()]).chain(["\n"]).collect()
}

#[test]
fn every_rust_block_is_compiled() {
    let sources = COMPILED.map(|path| unindented(&read(path)));
    let doctests = read("tests/manual/lib.rs");
    let mut checked = 0;
    for page in PAGES {
        let has_doctests = doctests.contains(&format!("include_str!(\"../../{page}\")"));
        let text = read(page);
        let blocks = text.split("```").skip(1).step_by(2).filter_map(|block| block.split_once('\n'));
        for (language, code) in blocks.filter(|(language, _)| language.starts_with("rust")) {
            let is_doctest = has_doctests && !language.contains("ignore");
            let is_excerpt = sources.iter().any(|source| source.contains(&unindented(code)));
            assert!(is_doctest || is_excerpt, "{page}: none of {COMPILED:?} has this block:\n{code}");
            checked += 1;
        }
    }
    assert!(checked >= 10, "only {checked} blocks were found");
}
