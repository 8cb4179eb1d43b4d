//! The descriptions of mutants name every rule, and only rules that exist.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

/// The rules that no mutant breaks, and why.
const EXEMPTIONS: [(&str, &str); 1] = [("may_lease", "the models of the log have no clocks")];

/// The models that can break the rules in each folder of the library. Two protocols may give a rule the same name.
const MODELS: [(&str, &[&str]); 10] = [
    ("raft/election", &["raft-election", "raft", "raft-membership"]),
    ("raft/leadership", &["leadership", "voter-replacement"]),
    ("roster", &["voter-replacement"]),
    ("raft", &["raft", "raft-membership"]),
    ("replicated", &["replicated"]),
    ("paxos", &["paxos", "register"]),
    ("contract_net", &["contract-net", "contract-net-timed", "task-list"]),
    ("contract_net/jobs", &["jobs"]),
    ("contract_net/jobs/service", &["task-market"]),
    ("task_market", &["task-list", "task-plan", "task-server", "task-bids"]),
];

const LIBRARY: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../src");

#[test]
fn every_rule_has_a_mutant_or_an_exemption() {
    let mut unbroken = Vec::new();
    for (folder, rules) in rules_below(Path::new(LIBRARY)) {
        let known = MODELS.iter().find(|(name, _)| folder == Path::new(LIBRARY).join(name));
        let (_, models) = known.unwrap_or_else(|| panic!("add {} to MODELS", folder.display()));
        // A rule is cited in parentheses. Elsewhere, a word such as "wins" may be just a word.
        let citations = descriptions(|model| models.contains(&model)).flat_map(|it| it.split('(').skip(1));
        let cited: BTreeSet<_> = citations.filter_map(|it| it.split(')').next()).flat_map(words).collect();
        unbroken.extend(rules.into_iter().filter(|rule| !cited.contains(rule.as_str())));
    }
    unbroken.sort();
    assert_eq!(
        unbroken,
        EXEMPTIONS.map(|(rule, _)| rule),
        "the rules without a mutant must be the exempt ones"
    );
    let manual = include_str!("../../../docs/checking/verification.md").replace('\n', " ");
    for (rule, reason) in EXEMPTIONS {
        assert!(manual.contains(&format!("`{rule}`, because {reason}")), "verification.md omits {rule}");
    }
}

#[test]
fn every_rule_that_a_mutant_names_exists() {
    let rules: BTreeSet<_> =
        rules_below(Path::new(LIBRARY)).into_iter().flat_map(|(_, rules)| rules).collect();
    for description in descriptions(|_| true) {
        for rule in words(description).filter(|word| word.contains('_')) {
            assert!(rules.contains(rule), "{description}: there is no rule `{rule}`");
        }
    }
}

fn descriptions(is_chosen: impl Fn(&str) -> bool) -> impl Iterator<Item = &'static str> {
    let models = althing_models::all().into_iter().filter(move |model| is_chosen(model.name));
    models.flat_map(|model| [model.mutants, model.liveness_mutants]).flatten().map(|mutant| mutant.rule)
}

fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|letter: char| !letter.is_ascii_alphanumeric() && letter != '_')
}

/// Each folder that has a `rules.rs`, with the trait methods in that file.
fn rules_below(folder: &Path) -> Vec<(PathBuf, Vec<String>)> {
    let mut found = Vec::new();
    for entry in fs::read_dir(folder).expect("a folder") {
        let path = entry.expect("an entry").path();
        if path.is_dir() {
            found.extend(rules_below(&path));
        } else if path.ends_with("rules.rs") {
            let code = fs::read_to_string(&path).expect("a file");
            let methods = code.lines().filter_map(|line| words(line.strip_prefix("    fn ")?).next());
            found.push((folder.to_owned(), methods.map(str::to_owned).collect()));
        }
    }
    found
}
