//! A `compile_fail` doctest also passes if one of its names is gone, because stable Rust ignores its error code. So each
//! follows a twin that compiles, and has all its names.

use std::collections::BTreeSet;

use crate::style::{PACKAGES, sources};

#[test]
fn each_doctest_that_must_not_compile_follows_a_twin_that_does() {
    let mut checked = 0;
    for source in PACKAGES.into_iter().flat_map(sources) {
        for names in names_without_twin(&source.text) {
            assert!(names.is_empty(), "{}: the doctest before a `compile_fail` lacks {names:?}", source.path);
            checked += 1;
        }
    }
    assert!(checked > 0, "no such doctest was found");
}

#[test]
fn a_name_that_only_the_failing_doctest_has_is_noticed() {
    let doctests =
        |twin| format!("/// ```{twin}\n/// a(b);\n/// ```\n/// ```compile_fail\n/// a(c); // d\n/// ```");

    assert_eq!(names_without_twin(&doctests("")), [["c"]]);
    assert_eq!(names_without_twin(&doctests("ignore")), [["a", "c"]]);
}

/// For each `compile_fail` doctest in a source, the names that the doctest before it does not compile.
fn names_without_twin(source: &str) -> Vec<Vec<String>> {
    let docs = source
        .lines()
        .map(str::trim)
        .filter_map(|line| line.strip_prefix("///").or(line.strip_prefix("//!")));
    let docs = Vec::from_iter(docs).join("\n");

    let mut compiled = BTreeSet::new();
    let mut missing = Vec::new();
    for (attributes, code) in docs.split("```").skip(1).step_by(2).filter_map(|block| block.split_once('\n'))
    {
        if attributes.contains("compile_fail") {
            missing.push(names(code).difference(&compiled).cloned().collect());
        }
        compiled = if attributes.is_empty() { names(code) } else { BTreeSet::new() };
    }
    missing
}

fn names(code: &str) -> BTreeSet<String> {
    let lines = code.lines().map(|line| line.split("//").next().unwrap_or_default());
    let words = lines.flat_map(|line| line.split(|char: char| !char.is_alphanumeric() && char != '_'));
    words.filter(|word| !word.is_empty()).map(str::to_owned).collect()
}
