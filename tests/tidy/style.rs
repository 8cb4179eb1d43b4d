//! Style rules for the sources that a machine can check: banned names, maximum lengths, and citations.
//!
//! The checks work line by line and rely on rustfmt's layout.

use std::fs;
use std::path::{Path, PathBuf};

/// Names that a pure, deterministic library must not use, each with the reason.
const BANNED: [(&str, &str); 16] = [
    ("HashMap", "its order differs between runs"),
    ("HashSet", "its order differs between runs"),
    ("RandomState", "machines are deterministic"),
    ("Instant", "only the host has a clock"),
    ("SystemTime", "only the host has a clock"),
    ("rand", "only the host draws random numbers"),
    ("std::fs", "only the host does I/O"),
    ("std::net", "only the host does I/O"),
    ("std::thread", "only the host starts threads"),
    ("println!", "a machine reports through its outbox"),
    ("eprintln!", "a machine reports through its outbox"),
    ("dbg!", "left over from debugging"),
    ("unsafe", "the library has no unsafe code"),
    ("unwrap()", "a step never panics"),
    ("f32", "floats are neither Eq nor Hash"),
    ("f64", "floats are neither Eq nor Hash"),
];

/// The only imports from `rand` that `src` may have: traits for generators that the caller passes in, but
/// no generators.
const FROM_CALLERS: [&str; 3] = [
    "use rand::{Rng, RngExt};",
    "use rand::distr::OpenClosed01;",
    "use rand::seq::{IndexedRandom, SliceRandom};",
];

/// The folders and files in which floats are allowed, because learned costs and costs of coordination are
/// estimates. Floats in their state are always finite, and are compared by their bits.
const FLOATS: [&str; 6] = [
    "src/auction/cost_model/",
    "src/coordination/",
    "src/task_market/awards/choosing.rs",
    "src/task_market/awards/forecast.rs",
    "src/task_market/server/basis.rs",
    "src/task_market/server/experience.rs",
];

/// The rules that compare learned costs.
const FLOAT_RULES: [&str; 2] = ["fn score(", "fn is_much_better("];

/// The folders with the sources of all packages. The first one is the library.
pub(crate) const PACKAGES: [&str; 7] = ["src", "tests", "crates", "models", "benches", "fuzz", "examples"];

/// The maximum lines of code per file, without comments, blank lines and tests.
const FILE_LIMIT: usize = 400;
/// The maximum lines of code per function, from its `fn` to its closing brace, without comments and blank lines.
const FUNCTION_LIMIT: usize = 70;

/// The sections of the paper and the thesis that the sources may cite.
const SECTIONS: [(&str, &str); 24] = [
    ("5.1", "paper: Raft basics"),
    ("5.2", "paper: leader election"),
    ("5.3", "paper: log replication"),
    ("5.4", "paper: safety"),
    ("5.4.1", "paper: election restriction"),
    ("5.4.2", "paper: committing entries from previous terms"),
    ("5.4.3", "paper: safety argument"),
    ("5.5", "paper: follower and candidate crashes"),
    ("5.6", "paper: timing and availability"),
    ("3.8", "thesis: persisted state and server restarts"),
    ("3.10", "thesis: leadership transfer"),
    ("4.1", "thesis: safety of membership changes"),
    ("4.2.1", "thesis: catching up new servers"),
    ("4.2.2", "thesis: removing the current leader"),
    ("4.2.3", "thesis: disruptive servers"),
    ("4.3", "thesis: joint consensus"),
    ("6.2", "thesis: routing requests to the leader"),
    ("6.3", "thesis: linearizable semantics"),
    ("6.4", "thesis: read-only queries"),
    ("6.4.1", "thesis: clocks for read-only queries"),
    ("9.6", "thesis: servers that rejoin the cluster"),
    ("10.2", "thesis: performance considerations"),
    ("10.2.1", "thesis: writing to the leader's disk in parallel"),
    ("10.2.2", "thesis: batching and pipelining"),
];

#[derive(Clone)]
pub(crate) struct Source {
    /// The path from the root of the repository, with `/` as separator.
    pub(crate) path: String,
    pub(crate) text: String,
}

impl Source {
    /// The lines before the unit tests, numbered from 1.
    fn shipped(&self) -> impl Iterator<Item = (usize, &str)> {
        let numbered = self.text.lines().enumerate().map(|(index, line)| (index + 1, line));
        numbered.take_while(|(_, line)| line.trim() != "#[cfg(test)]")
    }

    /// The code in these lines, without comments and blank lines.
    pub(crate) fn code(&self) -> impl Iterator<Item = (usize, &str)> {
        let code = self.shipped().map(|(number, line)| (number, line.split("//").next().unwrap_or_default()));
        code.filter(|(_, line)| !line.trim().is_empty())
    }

    /// The comments in these lines.
    fn comments(&self) -> impl Iterator<Item = (usize, &str)> {
        self.shipped().filter_map(|(number, line)| Some((number, line.split_once("//")?.1)))
    }
}

pub(crate) fn sources(folder: &str) -> Vec<Source> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).parent().expect("`tests` is in the repository");
    let (mut folders, mut found): (Vec<PathBuf>, _) = (vec![root.join(folder)], Vec::new());
    while let Some(folder) = folders.pop() {
        for entry in fs::read_dir(&folder).expect("the folder must be readable") {
            let path = entry.expect("the entry must be readable").path();
            if path.ends_with("target") {
                continue;
            }
            if path.is_dir() {
                folders.push(path);
            } else if path.extension().is_some_and(|extension| extension == "rs") {
                let text = fs::read_to_string(&path).expect("a source must be text");
                let path = path.strip_prefix(root).expect("every source is below the root");
                found.push(Source { path: path.to_string_lossy().replace('\\', "/"), text });
            }
        }
    }
    found.sort_by(|a, b| a.path.cmp(&b.path));
    assert!(!found.is_empty(), "no sources in {folder}");
    found
}

/// Whether the line contains this name as a complete word.
fn mentions(line: &str, name: &str) -> bool {
    let part = |c: char| c.is_alphanumeric() || c == '_';
    line.match_indices(name).any(|(start, _)| {
        let (before, after) = (&line[..start], &line[start + name.len()..]);
        !(before.ends_with(part) || name.ends_with(part) && after.starts_with(part))
    })
}

/// The section numbers in a comment, such as `5.4.1`. Versions and ranges do not count.
fn sections(comment: &str) -> Vec<&str> {
    let words = comment.split(|c: char| !c.is_alphanumeric() && c != '.').map(|word| word.trim_matches('.'));
    let is_section =
        |word: &&str| word.contains('.') && word.split('.').all(|part| part.parse::<u8>().is_ok());
    words.filter(is_section).collect()
}

#[test]
fn no_banned_name_is_used() {
    for source in sources("src") {
        for (number, line) in source.code() {
            for (name, why) in BANNED {
                if name == "f64" && FLOATS.iter().any(|folder| source.path.starts_with(folder)) {
                    continue;
                }
                if name == "f64" && FLOAT_RULES.iter().any(|rule| line.trim().starts_with(rule)) {
                    continue;
                }
                if name == "rand" && FROM_CALLERS.contains(&line.trim()) {
                    continue;
                }
                assert!(!mentions(line, name), "{}:{number}: `{name}`: {why}", source.path);
            }
        }
    }
}

#[test]
fn files_are_short() {
    let sources = PACKAGES.iter().flat_map(|folder| sources(folder));
    let lengths = sources.map(|source| (source.code().count(), source.path));
    let too_long: Vec<_> = lengths.filter(|(lines, _)| *lines > FILE_LIMIT).collect();
    assert!(too_long.is_empty(), "these files have more than {FILE_LIMIT} lines of code: {too_long:#?}");
}

#[test]
fn functions_fit_on_a_page() {
    let (mut functions, mut too_long) = (0, Vec::new());
    for source in PACKAGES.iter().flat_map(|folder| sources(folder)) {
        let lines: Vec<_> = source.text.lines().collect();
        for (start, line) in lines.iter().enumerate() {
            let code = line.split("//").next().unwrap_or_default();
            if !mentions(code, "fn ") || code.trim_end().ends_with([';', '}']) {
                continue;
            }
            let length = function_length(&lines[start..]);
            if length > FUNCTION_LIMIT {
                too_long.push(format!("{}:{}: {length} lines", source.path, start + 1));
            }
            functions += usize::from(length > 1);
        }
    }
    assert!(
        too_long.is_empty(),
        "these functions have more than {FUNCTION_LIMIT} lines of code: {too_long:#?}"
    );
    assert!(functions > 100, "only {functions} functions were found");
}

/// The lines of code in the function that begins in the first of these lines, or 0 if it has no closing brace.
fn function_length(lines: &[&str]) -> usize {
    // rustfmt indents the closing brace of a function like its first line.
    let indent = &lines[0][..lines[0].len() - lines[0].trim_start().len()];
    let close = format!("{indent}}}");
    let Some(end) = lines.iter().position(|line| line.starts_with(&close)) else { return 0 };

    let is_code = |line: &str| !line.is_empty() && !line.starts_with("//");
    lines[..=end].iter().filter(|line| is_code(line.trim())).count()
}

#[test]
fn blank_lines_and_comments_do_not_lengthen_a_function() {
    let lines =
        ["fn f() {", "    // Why.", "    if a() {", "    } // So.", "", "    b();", "}", "fn g() {", "}"];
    assert_eq!(function_length(&lines), 5);
}

#[test]
fn enums_of_a_protocol_are_matched_exhaustively() {
    for source in sources("src/raft").iter().chain(&sources("src/contract_net")) {
        for (number, line) in source.code() {
            let catches_all = line.trim_start().starts_with("_ =>") || line.contains(" _ =>");
            assert!(
                !catches_all,
                "{}:{number}: list all variants instead of `_`, so that a new one is a compile error",
                source.path
            );
        }
    }
}

#[test]
fn every_rule_cites_its_source() {
    let (mut doc, mut cited) = (String::new(), 0);
    for rules in sources("src/raft").iter().filter(|source| source.path.ends_with("/rules.rs")) {
        for (number, line) in rules.shipped() {
            if let Some(comment) = line.trim().strip_prefix("///") {
                doc.push_str(comment);
                continue;
            }
            if line.starts_with("    fn ") {
                let names_source = doc.contains("Paper") || doc.contains("Thesis");
                let names_place = !sections(&doc).is_empty() || doc.contains("Figure");
                assert!(
                    names_source && names_place,
                    "{}:{number}: the rule's doc must cite a section or a figure of the paper or the thesis",
                    rules.path
                );
                cited += 1;
            }
            doc.clear();
        }
    }
    assert!(cited >= 13, "only {cited} rules were found");
}

/// Rules of the contract net cite a paper, the state table, a guarantee, or the task list's documentation.
#[test]
fn every_rule_of_the_contract_net_cites_its_source() {
    let sources = [
        "Smith 1980",
        "FIPA SC00029",
        "Vickrey 1961",
        "Gray and Cheriton 1989",
        "State table",
        "Guarantee `",
        "[Who wins]",
        "Task list, ",
    ];
    assert!(rules_that_cite("src/contract_net", &sources) >= 19);
    assert!(rules_that_cite("src/task_market", &sources) >= 34);
}

#[test]
fn every_rule_of_paxos_cites_its_sentence() {
    assert!(rules_that_cite("src/paxos", &["Made Simple, 2.", "CASPaxos, 2."]) >= 7);
}

/// Checks that each rule in this folder cites one of these sources. Returns how many rules there are.
fn rules_that_cite(folder: &str, known: &[&str]) -> usize {
    let (mut doc, mut cited) = (String::new(), 0);
    for rules in sources(folder).iter().filter(|source| source.path.ends_with("/rules.rs")) {
        for (number, line) in rules.shipped() {
            if let Some(comment) = line.trim().strip_prefix("///") {
                doc.push_str(comment);
                continue;
            }
            if line.starts_with("    fn ") {
                let cites = known.iter().any(|source| doc.contains(source));
                assert!(cites, "{}:{number}: the rule's doc must cite its source: {known:?}", rules.path);
                cited += 1;
            }
            doc.clear();
        }
    }
    cited
}

#[test]
fn every_cited_section_exists() {
    let mut cited = 0;
    let tests = [sources("tests/election/paper"), sources("tests/raft/server")].concat();
    for source in sources("src/raft").iter().chain(&tests) {
        for (number, comment) in source.comments() {
            for section in sections(comment) {
                let known = SECTIONS.iter().any(|(name, _)| *name == section);
                assert!(
                    known,
                    "{}:{number}: there is no section {section}, or it is missing in `SECTIONS`",
                    source.path
                );
                cited += 1;
            }
        }
    }
    assert!(cited > 100, "only {cited} references were found");
}

#[test]
fn every_test_of_a_statement_cites_its_source() {
    let mut tests = 0;
    for source in [sources("tests/election/paper"), sources("tests/raft/server")].concat() {
        let lines: Vec<_> = source.text.lines().collect();
        for (number, _) in lines.iter().enumerate().filter(|(_, line)| line.trim() == "#[test]") {
            let doc: Vec<_> = lines[..number]
                .iter()
                .rev()
                .map(|line| line.trim())
                .take_while(|line| line.starts_with("///"))
                .collect();
            let first = doc.last().unwrap_or_else(|| {
                panic!("{}:{number}: the test has no doc comment with a citation", source.path)
            });
            let cites = first.starts_with("/// Paper") || first.starts_with("/// Thesis");
            assert!(
                cites,
                "{}:{number}: the test's doc comment must begin with `Paper` or `Thesis`",
                source.path
            );
            tests += 1;
        }
    }
    assert!(tests > 150, "only {tests} tests were found");
}

/// The helper functions of this file find what they should.
#[test]
fn the_checks_can_fail() {
    assert!(mentions("use std::collections::HashMap;", "HashMap"));
    assert!(mentions("x.unwrap();", "unwrap()") && !mentions("x.unwrap_or(0)", "unwrap()"));
    assert!(mentions("unsafe { }", "unsafe") && !mentions("#![forbid(unsafe_code)]", "unsafe"));
    assert!(mentions("rand::rng()", "rand") && !mentions("operand", "rand") && !mentions("random", "rand"));
    assert_eq!(sections("(paper, 5.4.1; thesis 9.6). And 2014, `T..2T`, v1.x"), ["5.4.1", "9.6"]);
    let text = "// see 5.1\nfn f() {} // HashMap\n\n#[cfg(test)]\nmod tests {}\n".to_string();
    let source = Source { path: String::new(), text };
    assert_eq!(source.code().collect::<Vec<_>>(), [(2, "fn f() {} ")]);
    assert_eq!(source.comments().collect::<Vec<_>>(), [(1, " see 5.1"), (2, " HashMap")]);
}
