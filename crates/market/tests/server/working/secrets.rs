//! Ignored files of the user and of `--setup` stay off the branch.

use super::assert_contains;
use super::repository::Repository;

const SETUP: [&str; 2] = ["--setup", r#"cp "$ALTHING_CHECKOUT/.env" .; mkdir -p conf; touch conf/ignored"#];

fn with_secret() -> Repository {
    let repository = Repository::start(&[]);
    repository.commit(".gitignore", "ignored\n.env\n");
    repository.sh("echo swordfish >.env");
    repository
}

#[test]
fn no_commit_gets_an_ignored_file_of_the_setup() {
    let repository = with_secret();
    for script in ["echo dist/ >.gitignore", "echo '!.env' >>.gitignore", "echo more >>.env; git add -f .env"]
    {
        let (attempt, _) = repository.attempt(&SETUP, script);
        assert_contains(&attempt["note"], "local files of --setup, which may hold secrets: .env");
    }
    assert!(!repository.git(&["log", "--all", "--patch"]).contains("swordfish"));
    let (attempt, _) =
        repository.attempt(&SETUP, "git add -f .env; git commit -m oops; git rm --cached .env");
    assert_contains(&attempt["note"], "may hold secrets: .env");
    let (attempt, _) =
        repository.attempt(&SETUP, "echo dist/ >>.gitignore; echo more >>.env; touch conf/new");
    assert_eq!((attempt.get("note"), repository.files()), (None, ".gitignore conf/new".into()));
}

#[test]
fn a_copy_of_a_file_that_nothing_ignores_is_not_merged_either() {
    let repository = Repository::start(&[]);
    repository.sh("echo swordfish >.env");
    let (attempt, _) = repository.attempt(&SETUP, "echo more >>.env");
    assert_contains(&attempt["note"], "may hold secrets: .env");
}

#[test]
fn a_copy_is_recognised_under_another_name() {
    let repository = with_secret();
    for (setup, script) in [
        (SETUP[1], "mv .env moved"),
        (SETUP[1], "cp .env copy; git add copy; git commit -m oops; git rm copy; touch new"),
        (r#"cp "$ALTHING_CHECKOUT/.env" settings"#, "echo more >>settings"),
    ] {
        assert_contains(&repository.attempt(&["--setup", setup], script).0["note"], "may hold secrets");
    }
    repository.commit("example", "swordfish\n");
    assert_eq!(repository.attempt(&SETUP, "git mv example template").0["outcome"], "done");
}

#[test]
fn the_user_hears_of_an_ignored_file_that_is_newer_than_the_branchs() {
    let repository = Repository::start(&[]);
    repository.attempt(&[], "touch ignored; git add -f ignored");
    repository.sh("echo mine >ignored");
    assert_contains(
        &repository.attempt(&[], ":").1,
        "would overwrite files that you ignore, without asking: ignored",
    );
}

#[test]
fn no_merge_overwrites_a_file_that_the_user_ignores() {
    let repository = with_secret();
    repository.sh("touch sub/ignored");
    for (script, file) in [
        ("echo x >.env; git add -f .env", ".env"),
        ("echo x >.env; : >.gitignore", ".env"),
        ("mkdir .env; touch .env/x; git add -f .env", ".env"),
        ("touch sub", "sub/ignored"),
    ] {
        let (attempt, _) = repository.attempt(&[], script);
        assert_contains(&attempt["note"], &format!("ignores in the user's checkout: {file}."));
    }
    let (attempt, _) = repository.attempt(&[], "touch ignored; git add -f ignored");
    assert_eq!(attempt["note"], "it added files that git ignores: ignored");
    assert_eq!(repository.sh("git merge -q althing; cat .env ignored sub/ignored"), "swordfish");
}
