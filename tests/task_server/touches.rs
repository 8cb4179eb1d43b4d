//! Paths and patterns as people type them, and a comparison with the files that they match.

use std::collections::BTreeSet;

use althing::contract_net::award::Pricing;
use althing::task_market::touches::{NameIndex, overlap};
use althing::task_market::{Answer, Ask, Posting, Request};
use althing_test_support::sized;
use proptest::prelude::*;

use super::server::{Server, options};

#[test]
fn names_that_could_mean_the_same_file_overlap() {
    for (one, other) in [
        ("tests/", "tests/p.rs"),
        ("tests", "tests/deep/p.rs"),
        ("./a", "a"),
        (" a//b/../c ", "A\\C"),
        ("src/*.rs", "src/a.rs"),
        ("src/*.rs", "src"),
        ("src/*", "src/a/b.rs"),
        ("src/a*", "src/*b"),
        ("*.rs", "src/deep/a.rs"),
        ("*.rs", "docs/"),
        ("*.rs", "next.js/"),
        ("*.conf", "conf.d"),
        ("src/**.rs", "src/a/b.rs"),
        ("src/**/mod.rs", "src/mod.rs"),
        ("./pkg/...", "pkg/a/b.go"),
        ("src/{a,b}.rs", "src/b.rs"),
        ("{src,tests/{unit,slow}}/x", "tests/slow/x"),
        ("file?.[ch]", "file1.h"),
        ("app/[id]/page.tsx", "app/[id]"),
        ("{{name}}/a", "{{name}}"),
        ("/home/ada/repo/src/a.rs", "src/a.rs"),
        ("C:\\repo\\src", "src/a.rs"),
        ("~/repo/a.rs", "/home/ada/repo/a.rs"),
        ("../repo/a.rs", "a.rs"),
        (".", "anything"),
        ("*", "a/b.rs"),
        ("/", "a"),
        ("the database", "The Database"),
    ] {
        assert!(overlap(one, other) && overlap(other, one), "{one} and {other}");
    }
}

#[test]
fn other_names_do_not() {
    for (one, other) in [
        ("test", "tests/p.rs"),
        ("src/a.rs", "src/a.rs.bak"),
        ("Cargo.toml", "fuzz/Cargo.toml"),
        ("*.rs", "README.md"),
        ("*.rs", "*.md"),
        ("*.{ts,tsx}", "docs/a.md"),
        ("src/*.rs", "src/a/b.rs"),
        ("src/**", "tests/**"),
        ("src/{a,b}.rs", "src/c.rs"),
        ("*/mod.rs", "README.md"),
        ("/home/ada/repo/src/a.rs", "src/b.rs"),
        ("/a/x", "/b/x"),
        ("file 1", "file 10"),
    ] {
        assert!(!overlap(one, other) && !overlap(other, one), "{one} and {other}");
    }
}

/// Every file of a tree with two folders and three files at each level.
fn files() -> Vec<Vec<&'static str>> {
    let folders = std::iter::successors(Some(vec![vec![]]), |paths: &Vec<Vec<&str>>| {
        Some(paths.iter().flat_map(|path| ["a", "ab"].map(|name| [&path[..], &[name]].concat())).collect())
    });
    folders
        .take(4)
        .flatten()
        .flat_map(|path| ["a.rs", "b.rs", "a.md"].map(|name| [&path[..], &[name]].concat()))
        .collect()
}

/// Whether a pattern matches the path or a folder above it, by backtracking.
fn covers(pattern: &[&str], path: &[&str]) -> bool {
    fn matches(glob: &[u8], name: &[u8]) -> bool {
        match glob {
            [] => name.is_empty(),
            [b'*', rest @ ..] => (0..=name.len()).any(|skipped| matches(rest, &name[skipped..])),
            [first, rest @ ..] => {
                name.first().is_some_and(|it| it == first || *first == b'?') && matches(rest, &name[1..])
            }
        }
    }
    match pattern {
        [] => true,
        ["**", rest @ ..] => (0..=path.len()).any(|skipped| covers(rest, &path[skipped..])),
        [first, rest @ ..] => {
            path.first().is_some_and(|name| matches(first.as_bytes(), name.as_bytes()))
                && covers(rest, &path[1..])
        }
    }
}

fn pattern() -> impl Strategy<Value = Vec<&'static str>> {
    let segments = vec!["a", "ab", "a.rs", "b.rs", "a.md", "*", "**", "a*", "*b", "*.rs", "?.md", "a.*"];
    prop::collection::vec(prop::sample::select(segments), 1..4)
}

/// The agent gets both tasks unless they exclude each other.
fn are_kept_apart(one: &BTreeSet<String>, other: &BTreeSet<String>) -> bool {
    let mut server = Server::new(options(2, Pricing::AsBid, 0));
    let task = |names: &BTreeSet<String>| Posting {
        touches: names.iter().map(|it| (&**it).into()).collect(),
        ..Posting::new("", "")
    };
    server.request(Request::Post(vec![task(one), task(other)]));
    server.request(Request::Ask(Ask::new("ada", 1)));
    server.request(Request::Ask(Ask::new("bob", 1))) == Answer::NoWork
}

proptest! {
    #[test]
    fn patterns_overlap_if_a_file_matches_both(one in pattern(), other in pattern()) {
        let is_shared = files().iter().any(|file| covers(&one, file) && covers(&other, file));
        prop_assert!(!is_shared || overlap(&one.join("/"), &other.join("/")));
    }

    #[test]
    fn any_name_overlaps_itself_and_the_order_does_not_matter(one in "[ab.*?/\\\\{},\\[\\]~:é ]{0,80}", other in "[ab.*/]{0,9}") {
        prop_assert!(overlap(&one, &one));
        prop_assert_eq!(overlap(&one, &other), overlap(&other, &one));
    }

    #[test]
    fn the_index_agrees_with_comparing_all_pairs(
        names in prop::collection::vec(r"(|||/|/|~/)((a|b|ab|a|b|\*|\*\*|a\*|b\.rs)/){0,3}[abé*]{1,2}(\.rs|\.md|\.rs|/|)", sized(12, 40)),
    ) {
        let names = Vec::from_iter(names.iter().map(String::as_str));
        let index = NameIndex::new(&names);
        for name in &names {
            let expected = Vec::from_iter((0..names.len()).filter(|place| overlap(name, names[*place])));
            prop_assert_eq!(index.overlapping(name), expected, "{}", name);
        }
    }

    /// A space keeps a name off the parser's fast path.
    #[test]
    fn plain_names_are_read_like_all_others(name in "[aD1./]{0,7}|(a/){30,33}a\\.a") {
        for other in ["*.rs", "a", "/a", "d", "/d/a.a", "*/a", &name] {
            prop_assert_eq!(overlap(&name, other), overlap(&format!(" {name}"), other));
        }
    }

    #[test]
    fn the_list_finds_exactly_the_overlaps(
        one in prop::collection::btree_set("/?([ab0*]{1,2}(\\.rs)?/?){1,3}", 1..3),
        other in prop::collection::btree_set("/?([ab0*]{1,2}(\\.rs)?/?){1,3}", 1..3),
    ) {
        let expected = one.iter().any(|one| other.iter().any(|other| overlap(one, other)));
        prop_assert_eq!(are_kept_apart(&one, &other), expected);
    }
}

#[test]
fn a_path_is_recognised_in_quotes_in_a_list_and_with_a_line() {
    let forms = [
        "{}:12",
        "{}:12:3",
        "{}#L3",
        "{}::parses",
        "`{}`",
        "\"{}\"",
        "@{}",
        "file:///repo/{}",
        "README.md, {}",
        "{},",
    ];
    for form in forms.map(|form| form.replace("{}", "src/a.rs")) {
        assert!(overlap(&form, "src/a.rs") && overlap("*.rs", &form), "{form}");
        assert!(!overlap(&form, "src/b.rs"), "{form}");
    }
    for (one, other) in
        [("port:80", "port:81"), ("issue#1", "issue#2"), ("Smith, Ann", "Smith, Bo"), ("@", "a"), ("''", "a")]
    {
        assert!(!overlap(one, other), "{one} and {other}");
    }
    assert!(overlap(&"a.rs,".repeat(33), "anything"));
}
