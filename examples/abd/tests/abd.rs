#[test]
fn every_state() {
    abd::cluster(true).test();
}

#[test]
fn random_runs() {
    proptest::proptest!(|(run in abd::cluster(true).runs(100))| run.check()?);
}
