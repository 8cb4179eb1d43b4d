//! Ignored files of the user and of `--setup` stay off the branch.

use althing_market::tokens::Tokens;
use althing_test_support::sized;
use serde_json::json;

use super::assert_contains;
use super::repository::Repository;

const SETUP: [&str; 2] = ["--setup", r#"cp "$ALTHING_CHECKOUT/.env" .; mkdir -p conf; touch conf/ignored"#];

fn with_secret() -> Repository {
    let repository = Repository::start(&[]);
    repository.commit(".gitignore", "ignored\n.env\n");
    repository.sh("echo swordfish >.env");
    repository
}

/// The law: wherever the setup's secret is and whatever the agent does with it, the task is done without it.
#[test]
fn no_secret_of_the_setup_reaches_the_branch() {
    const SETUPS: [(&str, &str); 5] = [
        ("api/.env", r#"cp "$ALTHING_CHECKOUT/.env" $F; echo more >>$F"#),
        (".npmrc", "echo swordfish >$F"),
        ("api/keys/key", "mkdir api/keys; echo swordfish >$F"),
        ("api/settings", r#"cp "$ALTHING_CHECKOUT/.env" $F"#),
        ("api/token", "echo swordfish >$F"),
    ];
    const ACTIONS: [&str; 7] = [
        "git mv api server",
        "chmod -R u+w .; touch $F",
        "cp $F copy; git add copy; git commit -m oops; echo harmless >copy",
        "echo more >>$F; git add -f $F",
        "cp $F api/code",
        "echo dist/ >.gitignore",
        "git mv api server; echo more >>server/${F#api/}",
    ];
    const ENDINGS: [&str; 2] = ["", "git add -A; git commit -m all"];
    let cases = SETUPS.iter().flat_map(|setup| {
        ACTIONS.iter().flat_map(move |action| ENDINGS.map(|ending| (setup, action, ending)))
    });
    let repository = with_secret();
    repository.sh("mkdir api; echo code >api/code; printf '/.env\n/api/.env\n/api/keys\n' >.gitignore; git add -A; git commit -m api");
    for ((file, setup), action, ending) in cases.step_by(sized(9, 1)) {
        // The manual names these limits: a change to a file that is not local, and one to a file in a moved, untracked folder.
        if *file == "api/token" && action.contains(">>")
            || *file == "api/keys/key" && action.contains(">>server")
        {
            continue;
        }
        let script = format!("F={file}; {action}; touch new; {ending}");
        let (attempt, _) = repository.attempt(&["--setup", &format!("F={file}; {setup}")], &script);
        assert_eq!(attempt["outcome"], "done", "{script}: {attempt}");
        assert!(repository.files().contains(" new"), "{script}");
        assert!(!repository.git(&["log", "--all", "-m", "--patch"]).contains("swordfish"), "{script}");
        repository.sh("git branch -D althing");
    }
}

/// The law: whatever the copy is called, and wherever the agent adds a line, it stays out.
#[test]
fn an_extended_copy_of_a_secret_stays_out_and_other_settings_are_merged() {
    let repository = with_secret();
    repository.sh("printf '# Settings\\nPORT=8080\\nKEY=swordfish\\n' >.env");
    let script = "cp .env .env.local; echo DEBUG=1 >>.env.local
        (echo first; cat .env) >conf/notes.txt
        sed s/8080/9090/ .env >.env.bak
        cat .env >>.gitignore
        sed s/swordfish// .env >.env.example
        echo MODE=testing >.env.test";
    for ending in ["", "git add -A; git commit -m all"] {
        let (attempt, _) = repository.attempt(&SETUP, &format!("{script}\n{ending}"));
        assert_eq!(repository.files(), ".env.example .env.test .gitignore", "{attempt}");
        assert_contains(&attempt["note"], "are not merged: .env.bak, .env.local, .gitignore, conf/notes.txt");
        assert!(!repository.git(&["log", "--all", "-m", "--patch"]).contains("swordfish"), "{ending}");
        repository.sh("git branch -D althing");
    }
}

/// The law: however a program passes on the worker's token, neither the list nor the branch gets it.
#[test]
fn the_workers_token_is_stored_nowhere_and_its_program_can_use_it() {
    let repository = Repository::start(&[]);
    let server = &repository.bench.server;
    let file = repository.bench.path("tokens");
    let token = Tokens::new(file.clone()).add("ada", true).expect("there is room");
    let secret = token.strip_prefix("althing_").expect("all tokens begin like this");
    server.must("/v1/tasks", &json!({ "title": "a" }));
    server.restart_with(&["--retry-delay", "0s", "--tokens", &file.to_string_lossy()]);

    let script = r#"set -e; env; env >&2; "$MARKET" tasks 1
        case $task-$run in
            1-1) exit 1 ;;
            1-2) echo "{\"title\": \"$ALTHING_MARKET_TOKEN\"}" >"$ALTHING_SUBTASKS" ;;
            1-3) env >environment; touch new; git add new; git commit -m "$ALTHING_MARKET_TOKEN" ;;
        esac"#;
    let mut work = repository.command(&["--until-idle", "--check", "env; env >&2"], script);
    work.env("ALTHING_MARKET_TOKEN", &token).env("MARKET", env!("CARGO_BIN_EXE_althing-market"));
    let log = work.output().expect("it runs").stderr;

    server.restart_with(&[]);
    let tasks = [1, 2].map(|task| repository.bench.task(task));
    assert_eq!(tasks.each_ref().map(|task| &task["state"]), ["done"; 2], "{tasks:?}");
    assert_eq!(tasks[1]["title"], format!("althing_{}", "*".repeat(secret.len())));
    assert_eq!(repository.files(), ".gitignore new");
    let history = repository.git(&["log", "-m", "--patch", "althing"]);
    for stored in [json!(tasks).to_string(), history, String::from_utf8_lossy(&log).into()] {
        assert!(!stored.contains(secret), "{stored}");
    }
}

#[test]
fn neither_a_negated_pattern_nor_a_link_lets_an_unchanged_secret_through() {
    let repository = with_secret();
    repository.commit(".gitignore", ".env\n!*.json\n");
    let setup = r#"echo swordfish 1 >key.json; echo swordfish 2 >key.yaml; ln -s "$ALTHING_CHECKOUT/.env" .
        echo generated 1 >edited.json; echo generated 2 >forced"#;
    let script = "cp .env backup; echo '!*.yaml' >>.gitignore; echo more >>edited.json; git add -f forced";
    for ending in ["", "git add -A; git commit -m all"] {
        let (attempt, _) = repository.attempt(&["--setup", setup], &format!("{script}; {ending}"));
        assert_eq!(repository.files(), ".gitignore edited.json forced", "{attempt}");
        assert_contains(&attempt["note"], "are not merged: backup, key.json, key.yaml");
        assert!(!repository.git(&["log", "--all", "-m", "--patch"]).contains("swordfish"), "{ending}");
        repository.sh("git branch -D althing");
    }
}

#[test]
fn a_changed_copy_of_an_untracked_file_is_left_out_and_kept() {
    let repository = Repository::start(&[]);
    repository.sh("echo '- [ ] a' >PLAN.md; echo version 1 >lock");
    let setup = ["--setup", r#"cp "$ALTHING_CHECKOUT/PLAN.md" .; echo version 2 >lock"#];
    let (attempt, _) = repository.attempt(&setup, "echo version 2 >lock; touch first");
    assert_eq!(attempt.get("note"), None);
    let (attempt, _) =
        repository.attempt(&setup, "echo version 3 >lock; echo '- [x] a' >PLAN.md; touch second");
    assert_contains(&attempt["note"], "are not merged: PLAN.md, lock");
    assert_eq!(repository.files(), ".gitignore first second");
    let folder =
        attempt["note"].as_str().and_then(|note| note.split("kept in ").nth(1)).expect("it names one");
    assert_eq!(repository.sh(&format!("cd '{folder}'; cat PLAN.md lock")), "- [x] a\nversion 3");
}

#[test]
fn ordinary_work_with_the_setups_files_is_merged_with_its_commits() {
    let repository = with_secret();
    repository.commit("example", "swordfish\n");
    let setup = format!(
        "{}; echo generated | tee spare unused >edited; mkdir packages; seq 101 | sed 's/^/package-/' | \
        (cd packages; split -l 1)",
        SETUP[1]
    );
    let script = "git mv example template; echo more >>.env; echo more >>edited; touch conf/new; rm unused; echo mine >conf/unused; cp packages/xaa vendored
        chmod +x spare; git add -A; git commit -m 'By the agent'";
    let (attempt, _) = repository.attempt(&["--setup", &setup], script);
    assert_eq!(repository.files(), ".gitignore conf/new conf/unused edited template vendored");
    assert!(!attempt.to_string().contains("not merged"), "{attempt}");
    assert!(repository.git(&["log", "althing", "--"]).contains("By the agent"));
}

#[test]
fn the_number_of_git_processes_does_not_grow_with_the_setups_files() {
    let repository = Repository::start(&[]);
    let build = |files| format!("for file in $(seq {files}); do echo product $file >$file.o; done");
    let processes = [2, 200].map(|files| {
        repository.sh(&format!("{}; rm -f ../trace", build(files)));
        repository.bench.post(&json!({ "title": "a" }));
        let mut work = repository.command(&["--until-idle", "--setup", &build(files)], &build(files));
        work.env("GIT_TRACE", repository.bench.path("trace")).output().expect("it runs");
        repository.bench.read("trace").matches("built-in: git").count()
    });
    assert!(processes[0] > 0 && processes[1] < processes[0] + 50, "{processes:?}");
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
        ("echo x >.env; echo ignored >.gitignore", ".env"),
        ("mkdir .env; touch .env/x; git add -f .env", ".env/x"),
        ("touch sub", "sub"),
    ] {
        let (attempt, _) = repository.attempt(&[], script);
        assert_contains(&attempt["note"], &format!("are not merged: {file}."));
    }
    repository.attempt(&[], "echo x >.env; git add -f .env; git commit -m oops; git rm .env; touch new");
    assert_eq!(repository.git(&["log", "--full-history", "althing", "--", ".env"]), "");
    let (attempt, _) = repository.attempt(&[], "touch ignored; git add -f ignored");
    assert_eq!(attempt["note"], "it added files that git ignores: ignored");
    assert_eq!(repository.sh("git merge -q althing; cat .env ignored sub/ignored"), "swordfish");
}
