//! Judges the laws of `docs/task-server/worktrees.md`. It shares no code with `work`: it compares copies of folders that the agent and
//! the check have made with what `git archive` unpacks.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;

use serde_json::Value;

use super::World;
use super::agent::{Agent, Mishap};
use super::user::{Action, SECRET};

/// Each file's kind and content, by its path.
type Files = BTreeMap<String, String>;

/// What has happened in one attempt.
pub(super) struct Evidence<'a> {
    pub(super) agent: &'a Agent,
    /// The task, as the server shows it.
    pub(super) task: Value,
    /// The accepted commit that the attempt had to be merged into.
    pub(super) previous: String,
    /// The user's commit when the attempt began, if that had all accepted work.
    pub(super) expected_start: Option<String>,
    /// The user's belongings before the attempt.
    pub(super) belongings: String,
}

impl World {
    /// The user's files, index, stash, settings and other branches.
    pub(super) fn belongings(&self) -> String {
        self.sh("find . -name .git -prune -o -type f -exec cksum {} + | sort; cksum .git/index
            cat .git/HEAD .git/config ../global; git rev-parse HEAD; git stash list
            git for-each-ref | grep -v 'refs/althing/\\|refs/heads/althing$'")
    }

    /// All violations.
    pub(super) fn judge(&self, evidence: &Evidence<'_>) -> Vec<String> {
        let mut violations = Vec::new();
        let mut require =
            |holds: bool, violation: &str| violations.extend((!holds).then(|| violation.to_owned()));
        require(self.belongings() == evidence.belongings, "hands off: the user's repository has changed");
        let branch = self.sh("git rev-parse althing");
        require(!self.path("round/robbed").exists(), "nothing lost: a live worktree was removed");
        require(
            self.accepted.contains(&branch) || self.user.heads.contains(&branch),
            "checked: the branch is at a commit that nobody accepted",
        );
        let reachable =
            self.sh("git rev-list althing --glob=refs/althing/heads --glob=refs/althing/replaced --glob=refs/althing/deleted --");
        require(
            self.accepted.iter().all(|it| reachable.contains(it)),
            "nothing lost: accepted work is unreachable",
        );

        let before = read(&self.path("round/before"));
        let after = read(&self.path("round/after"));
        self.judge_next_merge(&mut require);
        require(
            evidence.expected_start.as_ref().is_none_or(|it| self.files_of(it) == before),
            "no surprises: the agent has started on old code",
        );
        let note = evidence.task["history"][0]["note"].as_str().unwrap_or_default();
        // A killed worker writes no note, so the next one's log counts.
        let said = if note.is_empty() { self.read("round/log") } else { note.into() };
        let places: Vec<_> = said.split([' ', '\n', ',', ';']).filter_map(|word| self.kept(word)).collect();
        let is_kept = |path: &str, content| places.iter().any(|files| files.get(path) == Some(content));
        if evidence.task["state"] == "done" {
            // The user has an ignored folder of this name, so the agent's link is kept instead of merged.
            let mut merged = after.clone();
            merged.retain(|path, _| path != "node_modules" || !is_kept(path, &after[path]));
            self.judge_merge(evidence, note, [&before, &merged], &mut require);
        } else {
            // A worktree that has vanished is empty, so the agent may have written a file that the accepted work has already.
            let before = if before.is_empty() { self.files_of(&evidence.previous) } else { before };
            let has_only_switched = self.older_files(evidence.agent, &evidence.previous).contains(&after);
            require(
                has_only_switched
                    || after
                        .iter()
                        .all(|(path, content)| before.get(path) == Some(content) || is_kept(path, content)),
                "nothing lost: the note doesn't lead to the agent's files",
            );
        }
        violations
    }

    fn judge_merge(
        &self,
        evidence: &Evidence<'_>,
        note: &str,
        [before, after]: [&Files; 2],
        require: &mut impl FnMut(bool, &str),
    ) {
        let commit = evidence.task["commit"].as_str().unwrap_or(&evidence.previous);
        let is_merge = commit != evidence.previous && !self.user.heads.iter().any(|it| it == commit);
        let base = if is_merge { self.sh(&format!("git rev-parse {commit}~")) } else { commit.into() };
        require(
            base == evidence.previous
                || self.user.heads.contains(&base) && self.may_leave_behind(&evidence.previous, &base),
            "nothing lost: the merge doesn't build on the accepted work",
        );
        let previous = self.files_of(&base);
        let head = self.files_of(commit);
        let mut checked = fs::read_dir(self.path("round/checked")).expect("it exists").flatten();
        require(checked.any(|it| read(&it.path()) == head), "checked: the check has not passed on the head");
        require(!head.contains_key("bad"), "checked: the head fails the user's check");
        require(head.values().all(|it| !it.contains("<<<<<<<")), "checked: the head has conflict markers");
        require(!head.contains_key("node_modules"), "hands off: a merge would destroy node_modules");

        // A sparse checkout deletes nothing, and a switch to an older commit undoes nothing.
        let hidden = self.read("round/hidden");
        let older = self.older_files(evidence.agent, &base);
        // A reset by the user can drop the attempt's start commit from the branch. Merging the agent's work then restores
        // that commit's files, which is harmless if the user still has them.
        let users = (evidence.agent.mishap == Mishap::User(Action::Reset)).then(|| self.files_of("HEAD"));
        for path in
            [before, after, &previous, &head].into_iter().flat_map(Files::keys).collect::<BTreeSet<_>>()
        {
            let left = after.get(path);
            let has_stayed = head.get(path) == previous.get(path)
                || users
                    .as_ref()
                    .is_some_and(|users| [before, &head].map(|it| it.get(path)) == [users.get(path); 2]);
            if left.is_none() && hidden.lines().any(|line| line == format!("S {path}")) {
                let is_replaced = path.split_once('/').is_some_and(|(folder, _)| after.contains_key(folder));
                require(
                    head.contains_key(path) || has_stayed || is_replaced,
                    &format!("nothing lost: {path} was only hidden"),
                );
            } else if left == before.get(path) {
                require(has_stayed, &format!("nothing lost: the agent did not change {path}"));
            } else {
                let is_undone = older.iter().any(|it| it.get(path) == left) && has_stayed;
                let is_merged = older.iter().any(|it| is_merged(path, [it, after, &previous, &head]));
                require(
                    head.get(path) == left || is_undone || is_merged,
                    &format!("nothing lost: the head lacks the change to {path}"),
                );
            }
            require(
                has_stayed || path == "a" || note.contains(path),
                "remarks: a change outside `touches` is not named",
            );
        }
        let says_nothing = note.contains("changed nothing");
        require(
            if says_nothing { head == previous } else { !evidence.agent.script.is_empty() },
            "remarks: `changed nothing` is wrong",
        );
    }

    /// The files of the older commits to which the agent may have switched.
    fn older_files(&self, agent: &Agent, base: &str) -> Vec<Files> {
        if !["switch side", "switch --detach"].iter().any(|it| agent.script.contains(it)) {
            return Vec::new();
        }
        // An earlier attempt may have merged `side`, which makes that an older commit, too.
        let fork = self.sh(&format!("git merge-base side {base}"));
        [self.read("round/older").trim(), &fork].map(|commit| self.files_of(commit)).into()
    }

    /// The files in a ref or a folder that a note names.
    fn kept(&self, word: &str) -> Option<Files> {
        if word.starts_with("refs/althing/unmerged/") {
            return Some(self.files_of(word));
        }
        Path::new(word).starts_with(self.path("repository/.git")).then(|| read(Path::new(word)))
    }

    fn files_of(&self, commit: &str) -> Files {
        let folder = tempfile::tempdir_in(self.path("round")).expect("there is room");
        self.sh(&format!("git archive {commit} | tar -x -C '{}'", folder.path().display()));
        read(folder.path())
    }
}

/// Whether `head` has the three-way merge of a file, after the agent has changed it on top of `older`. The mode and the content
/// are merged separately. Edits follow a rename on the other side, and `path` may be the old or the new name.
fn is_merged(path: &str, [older, after, previous, head]: [&Files; 4]) -> bool {
    fn parts<'a>(files: &'a Files, path: &str) -> Option<[&'a str; 2]> {
        files.get(path)?.split_once(' ').map(Into::into)
    }
    let merges = |from: &str, to: &str| {
        let side = |files| parts(files, from).or(parts(files, to));
        let (Some(base), Some(left), Some(accepted)) = (parts(older, from), side(after), side(previous))
        else {
            return false;
        };
        let moves =
            |files: &Files| !files.contains_key(from) && parts(files, to).is_some_and(|it| it[1] == base[1]);
        let has_moved =
            (moves(after) || moves(previous)) && !older.contains_key(to) && !head.contains_key(from);
        let merged = [0, 1].map(|part| if left[part] == base[part] { accepted[part] } else { left[part] });
        (from == to || has_moved) && parts(head, to) == Some(merged)
    };
    head.keys().any(|to| merges(path, to)) || older.keys().any(|from| merges(from, path))
}

/// Leaves out what the repository ignores, the setup's secret, and the submodule's unchanged file.
fn read(top: &Path) -> Files {
    let mut files = Files::new();
    let mut folders = vec![top.to_owned()];
    while let Some(folder) = folders.pop() {
        for entry in
            fs::read_dir(folder).expect("it is a folder").flatten().filter(|it| it.file_name() != ".git")
        {
            let path = entry.path();
            let metadata = entry.metadata().expect("it exists");
            let name = path.strip_prefix(top).expect("it is below").display().to_string();
            if metadata.is_dir() {
                folders.push(path);
            } else if let Ok(target) = fs::read_link(&path) {
                files.insert(name, format!("link {}", target.display()));
            } else {
                let kind = if metadata.permissions().mode() & 0o100 == 0 { "file" } else { "program" };
                files.insert(name, format!("{kind} {}", fs::read_to_string(path).expect("it is text")));
            }
        }
    }
    files.retain(|name, content| {
        !name.ends_with(".log") && name != ".env" && !content.contains(SECRET) && content != "file upstream\n"
    });
    files
}
