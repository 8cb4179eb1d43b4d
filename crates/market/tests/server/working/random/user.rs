//! What the user does between and during attempts, and the fourth law: the user's next merge brings no surprise.

use fastrand::Rng;

use super::World;

/// The content of the user's `.env`.
pub(super) const SECRET: &str = "swordfish";

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Action {
    Commit,
    Reset,
    /// To a new branch, which lacks the last commit.
    Switch,
    Merge,
    Squash {
        deletes_branch: bool,
    },
    CollectGarbage,
}

/// What the judge knows about the user.
#[derive(Default)]
pub(super) struct User {
    /// The user's own commits, and whether a task was done while the user had them.
    pub(super) commits: Vec<(String, bool)>,
    /// Each commit that `HEAD` was at.
    pub(super) heads: Vec<String>,
    /// The commits of the branch that the user has squashed.
    squashed: Vec<String>,
    /// Whether `HEAD` is known to have all accepted work.
    pub(super) is_up_to_date: bool,
}

impl Action {
    pub(super) fn draw(random: &mut Rng) -> Self {
        match random.u8(..10) {
            0 | 1 => Self::Commit,
            2 | 3 => Self::Reset,
            4 => Self::Switch,
            5 | 6 => Self::Merge,
            7 | 8 => Self::Squash { deletes_branch: random.bool() },
            _ => Self::CollectGarbage,
        }
    }
}

impl World {
    /// An action that git refuses, or that meets a conflict, changes nothing.
    pub(super) fn act(&mut self, action: Action) {
        let name = format!("user-{}", self.user.heads.len());
        let script = match action {
            Action::Commit => format!("echo mine >{name}; git add --sparse {name}; git commit -m {name}"),
            Action::Reset => "git reset --hard HEAD~".into(),
            Action::Switch => format!("git switch -c {name} HEAD~"),
            Action::Merge => "git merge --no-edit althing".into(),
            Action::Squash { deletes_branch } => {
                format!(
                    "git merge --squash althing; git commit -m {name}; ! {deletes_branch} || git branch -D althing"
                )
            }
            Action::CollectGarbage => "git reflog expire --expire=now --all; git gc --prune=now".into(),
        };
        // The user leaves the integration branch first. `worktrees.rs` tests commits on that branch.
        if self.sh("git branch --show-current") == "althing" && action != Action::CollectGarbage {
            self.sh("git switch --detach");
            return;
        }
        let branch = self.sh("git rev-parse --verify --quiet althing");
        let has_worked = self.holds(&format!("set -e; git reset --hard; {script}"));
        self.sh("git reset --hard");
        let head = self.sh("git rev-parse HEAD");
        match action {
            _ if !has_worked => {}
            Action::Commit => self.user.commits.push((head.clone(), false)),
            Action::Reset | Action::Switch => self.user.is_up_to_date = false,
            Action::Merge => self.user.is_up_to_date = self.has_all_work(&branch),
            Action::Squash { .. } => {
                self.user.is_up_to_date = self.has_all_work(&branch);
                self.user.commits.push((head.clone(), false));
                self.user.squashed.push(branch);
            }
            Action::CollectGarbage => {}
        }
        self.user.heads.push(head);
    }

    /// Violations of the fourth law, whatever the attempt's outcome.
    pub(super) fn judge_next_merge(&self, require: &mut impl FnMut(bool, &str)) {
        let incoming = self.sh("git log --patch --text -m HEAD..althing --");
        require(!incoming.contains(SECRET), "no surprises: the branch has the user's secret");
        let files = self.sh("git diff --name-only --no-renames --diff-filter=d HEAD...althing --");
        let ignored = self.sh("git ls-files --others --ignored --exclude-standard");
        require(
            !files.lines().any(|file| ignored.lines().any(|it| it == file)),
            "no surprises: a merge would overwrite an ignored file",
        );
        let log = self.read("round/log");
        // With a squash, the user has chosen to take those changes again.
        let incoming =
            self.sh(&format!("git rev-list althing --not HEAD {} --", self.user.squashed.join(" ")));
        for (commit, is_built_on) in self.user.commits.iter().filter(|it| incoming.contains(&it.0)) {
            let is_excused = *is_built_on || self.was_checked_out;
            require(is_excused, "no surprises: a removed commit stays, although no work builds on it");
            require(
                log.contains(&commit[..7]),
                "no surprises: a removed commit would come back without a word",
            );
        }
    }

    /// Whether new work may leave the commits up to `accepted` behind: the user has squashed them, or they change nothing.
    pub(super) fn may_leave_behind(&self, accepted: &str, base: &str) -> bool {
        let squashed = self.user.squashed.join(" ");
        let merges = format!("git rev-list --merges --grep=^Althing-Task {accepted} --not {base} {squashed}");
        self.sh(&merges).is_empty() || self.holds(&format!("git diff --quiet {base}...{accepted}"))
    }

    fn has_all_work(&self, commit: &str) -> bool {
        self.accepted
            .last()
            .is_none_or(|last| self.holds(&format!("git merge-base --is-ancestor {last} {commit}")))
    }
}
