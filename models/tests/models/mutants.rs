//! The descriptions of mutants name rules that exist.

/// The files that define all rules, as methods.
const RULES: [&str; 8] = [
    include_str!("../../../src/raft/leadership/rules.rs"),
    include_str!("../../../src/contract_net/jobs/rules.rs"),
    include_str!("../../../src/raft/election/rules.rs"),
    include_str!("../../../src/raft/rules.rs"),
    include_str!("../../../src/contract_net/rules.rs"),
    include_str!("../../../src/replicated/rules.rs"),
    include_str!("../../../src/paxos/rules.rs"),
    include_str!("../../../src/task_market/rules.rs"),
];

#[test]
fn every_rule_that_a_mutant_names_exists() {
    let mut named = 0;
    for model in althing_models::all() {
        for mutant in model.mutants.iter().chain(&model.liveness_mutants) {
            let words = mutant.rule.split(|letter: char| !letter.is_ascii_alphanumeric() && letter != '_');
            for rule in words.filter(|word| word.contains('_')) {
                let exists =
                    |text: &&str| ["(", "<"].iter().any(|end| text.contains(&format!("fn {rule}{end}")));
                assert!(RULES.iter().any(exists), "{}: there is no rule `{rule}`", mutant.name);
                named += 1;
            }
        }
    }
    assert!(named > 50, "only {named} rules are named");
}
