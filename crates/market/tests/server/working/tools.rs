//! Worktrees of repositories with unusual settings, submodules, partial clones and tools that look into `.git`.

use std::process::Command;

use serde_json::json;

use super::assert_contains;
use super::repository::Repository;

#[test]
fn settings_for_another_file_system_hide_no_change() {
    let repository = Repository::start(&[]);
    repository.sh(
        "mkdir Docs; echo 1 >Docs/a; echo 1 >run; echo 1 >same; ln -s run link; git add -A; git commit -m all
        for it in ignoreCase ignoreStat untrackedCache; do git config core.$it true; done
        for it in fileMode symlinks trustctime; do git config core.$it false; done
        git config core.checkStat minimal",
    );
    let script = "set -e; test -L link; mv Docs docs; chmod +x run
        touch -t 200101010000 same; git add same; echo 2 >new; touch -r same new; mv new same";
    repository.attempt(&[], script);
    assert_eq!(repository.files(), ".gitignore docs/a link run same");
    assert!(repository.git(&["ls-tree", "althing", "run"]).starts_with("100755"));
    assert_eq!(repository.show("same"), "2");
}

#[test]
fn settings_mean_the_same_as_in_the_users_checkout() {
    let repository = Repository::start(&[]);
    repository.sh(r#"git clone --bare . ../origin; git remote add origin ../origin
        echo private >.git/patterns
        printf '[core]\nexcludesFile = .git/patterns\n[user]\nname = Ada\nemail = ada@localhost\n' >../settings
        git config includeIf.onbranch:main.path "$SHARED/settings"; git config i18n.commitEncoding latin1"#);
    repository.attempt(
        &[],
        "set -e; git fetch origin; touch private new; git add -A; git commit -m mine; echo \u{df}",
    );
    assert_eq!(repository.files(), ".gitignore new");
    assert_eq!(repository.git(&["log", "-1", "--format=%an", "althing^2"]), "Ada");
    assert!(repository.git(&["log", "-1", "--encoding=UTF-8", "althing", "--"]).contains('\u{df}'));
}

#[test]
fn a_linked_global_configuration_keeps_its_relative_include() {
    let repository = Repository::start(&[]);
    repository.sh(r#"mkdir ../dotfiles; printf '[include]\npath = identity\n' >../dotfiles/config
        ln -s dotfiles/config ../config; printf '[alias]\nmine = version\n' >../identity"#);
    repository.bench.post(&json!({ "title": "a", "attempts": 1 }));
    let mut work = repository.command(&["--until-idle"], "git mine");
    work.env("GIT_CONFIG_GLOBAL", repository.bench.path("config")).output().expect("it runs");
    assert_eq!(repository.bench.task(1)["state"], "done");
}

/// `pre-commit install` refuses to run if `core.hooksPath` is set, and git-lfs needs an absolute path to the objects.
#[test]
fn tools_find_the_hooks_and_the_objects() {
    let repository = Repository::start(&[]);
    let script =
        r#"! git config core.hooksPath && grep '^/' "$(git rev-parse --git-path objects/info/alternates)""#;
    assert_eq!(repository.attempt(&[], script).0["outcome"], "done");
    repository
        .sh(r#"mkdir ../hooks; printf '#!/bin/sh\nexit 1' >../hooks/pre-commit; chmod +x ../hooks/pre-commit
        git config core.hooksPath "$SHARED/hooks""#);
    assert_eq!(repository.attempt(&[], "git commit --allow-empty -m mine").0["outcome"], "done");
}

#[test]
fn an_agent_can_pull_in_a_partial_clone() {
    let mut repository = Repository::start(&[]);
    repository
        .sh(r#"git config uploadpack.allowFilter true; git clone --filter=blob:none "file://$PWD" ../clone"#);
    ["1", "2"].into_iter().for_each(|text| repository.commit("f", text));
    repository.path = repository.bench.path("clone");
    repository.attempt(&[], "git pull origin main && cp f new");
    assert_eq!(repository.show("new"), "2");
}

#[test]
fn build_products_in_a_submodule_fail_no_attempt() {
    let repository = Repository::start(&[]);
    repository.sh(r#"git init ../lib; cd ../lib; echo 1 >code; echo 1 >patched; git add -A; git commit -m code
        cd ../repository; git -c protocol.file.allow=always submodule add "$SHARED/lib" lib; git commit -m lib"#);
    let setup =
        "git -c protocol.file.allow=always submodule update --init; touch lib/built; echo 2 >lib/patched";
    let setup = ["--setup", setup];
    let (attempt, _) = repository.attempt(&setup, "touch new lib/ignored");
    assert_eq!((&attempt["outcome"], attempt.get("note")), (&json!("done"), None));
    let (attempt, _) = repository.attempt(&setup, "touch newer; mkdir lib/out; echo mine >lib/out/a.o");
    assert_eq!(attempt["outcome"], "done");
    let folder =
        attempt["note"].as_str().and_then(|note| note.split("kept in ").nth(1)).expect("it names one");
    assert_eq!(repository.sh(&format!("cd '{folder}'; grep -r '' lib")), "lib/out/a.o:mine");
    for script in ["echo 3 >lib/code", "echo 3 >lib/patched", "rm lib/code", "git init lib/inner"] {
        assert_contains(&repository.attempt(&setup, script).0["note"], "changed the submodule lib");
    }
}

#[test]
fn a_read_only_folder_is_removed_and_an_unreadable_one_is_kept() {
    let repository = Repository::start(&[]);
    repository.bench.post(&vec![json!({ "title": "a", "attempts": 1 }); 2].into());
    let script = "mkdir -p $task/a; touch $task/a/b; chmod a-w $task/a $task; [ $task = 1 ] || chmod 0 2";
    let work = repository.command(&["--until-idle"], script);
    // Permissions don't bind root.
    let mut bound = Command::new(if rustix::process::geteuid().is_root() { "setpriv" } else { "env" });
    if bound.get_program() == "setpriv" {
        bound.arg("--bounding-set=-dac_override,-dac_read_search");
    }
    bound.arg(work.get_program()).args(work.get_args());
    bound.envs(work.get_envs().filter_map(|(name, value)| Some((name, value?))));
    let output = repository.enter(&mut bound).output().expect("it runs");
    assert_eq!(repository.files(), ".gitignore 1/a/b", "{output:?}");
    assert_contains(&repository.bench.task(2)["note"], "Its files are kept in");
    repository.sh("chmod -R u+rwx .git/althing/kept; ls .git/althing/kept/*/2/a/b");
    repository.assert_is_tidy();
}
