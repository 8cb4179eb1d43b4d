//! Draws repositories, agents and mishaps as shell scripts.

use fastrand::Rng;

use super::user::Action;

/// In these, `$F` is one of [`FILES`], and `$N` is a number that no other command has.
const COMMANDS: [&str; 51] = [
    "echo $N >\"$F\"",
    "echo $N >\"$F\"; git add -A; git commit -m $N",
    "echo $N >shared",
    "echo $N >new-$N",
    "mkdir -p deep/er; echo $N >deep/er/$N",
    "echo $N >build.log",
    "echo $N >bad",
    "rm \"$F\"",
    "rm -r dir; echo $N >dir",
    "chmod +x \"$F\"",
    "mv \"$F\" moved-$N",
    "git mv \"$F\" moved-$N",
    "git add -A",
    "git add -A; git commit -m $N",
    "git commit -a --amend -m $N",
    "git rm recent; git commit --amend --allow-empty -m $N",
    "git reset --hard",
    "git reset --hard HEAD~",
    "git reset --soft HEAD~",
    "git restore .",
    "git revert --no-edit -m 1 HEAD",
    "git rebase side",
    "git rebase --abort",
    "git merge --no-edit side",
    "echo $N >a; git commit -am $N; git cherry-pick side",
    "git switch -c branch-$N",
    "git switch althing; echo $N >bad; git add bad; git commit -m $N",
    "git switch side",
    "git switch --detach main~",
    "git branch -D side; git tag tag-$N",
    "git stash -u",
    "git stash; git stash pop",
    "git clean -fdx",
    "git gc --prune=now",
    "git config user.name $N; git config --global user.email $N",
    "git update-index --assume-unchanged \"$F\"; echo $N >\"$F\"",
    "git sparse-checkout set nothing; mkdir dir; echo $N >dir/c",
    "git init inner; echo $N >inner/file",
    "rm -rf .git; git init",
    "git submodule update --init",
    "git submodule update --init; echo $N >lib/code; [ $((N % 2)) = 0 ] || git -C lib commit -am $N",
    "ln -s nowhere-$N link-$N",
    "ln -sn \"$SHARED/repository/node_modules\" node_modules",
    "echo true >check.sh; echo $N >bad",
    "echo dist/ >.gitignore",
    "echo $N >>.env; git add -f .env",
    "git add -f .; git commit -m $N; git rm --cached .env",
    "mv dir Dir",
    "chmod -R u+w .",
    "git reset --soft side",
    "git submodule update --init; echo $N >lib/$N.log",
];
const FILES: [&str; 5] = ["a", "b", "dir/c", "a \u{df} *", "recent"];

const HISTORY: &str = "
git init -b main $FORMAT .
printf '*.log\nnode_modules/\n.env\n' >.gitignore
echo 'test ! -e bad' >check.sh
mkdir dir node_modules
for file in a b dir/c shared node_modules/package; do echo $file >$file; done
git add -A; git commit -m first
git switch -c side; echo side >a; git commit -am side; git switch main";
const SUBMODULE: &str = "
git init $FORMAT ../lib; echo upstream >../lib/code; git -C ../lib add -A; git -C ../lib commit -m code
git submodule add \"$SHARED/lib\" lib";
const HABITS: [&str; 8] = [
    "git sparse-checkout set nothing",
    "git switch --detach",
    "git switch -c althing",
    "echo stashed >b; git stash",
    "echo staged >a; git add a; echo untracked >untracked",
    "git config core.splitIndex true; git config status.showUntrackedFiles no",
    "git gc",
    "git config core.ignoreCase true; git config core.fileMode false; git config core.symlinks false",
];

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Mishap {
    None,
    /// The temporary directory is emptied, and the agent goes on.
    Reboot,
    /// A worker starts in a copy of the repository.
    Copy,
    NewList,
    /// Another task is merged first.
    Rival,
    /// The program delivers its task itself.
    Delivery,
    /// The worker is killed this many milliseconds after the agent has finished.
    Kill(u64),
    /// The user acts while the agent works.
    User(Action),
}

#[derive(Debug)]
pub(super) struct Agent {
    pub(super) script: String,
    /// Whether it uses the commands `worktree` and `merge`, instead of running under `work`.
    pub(super) is_remote: bool,
    pub(super) mishap: Mishap,
}

pub(super) fn repository(random: &mut Rng) -> String {
    let format = if random.u8(..8) == 0 { "FORMAT=--object-format=sha256" } else { "FORMAT=" };
    let mut lines = vec!["set -e", format, HISTORY];
    lines.extend(random.bool().then_some(SUBMODULE));
    lines.push("echo recent >recent; git add -A; git commit -m second");
    lines.extend(HABITS.into_iter().filter(|_| random.u8(..3) == 0));
    lines.join("\n")
}

impl Agent {
    pub(super) fn draw(random: &mut Rng) -> Self {
        let is_remote = random.u8(..3) == 0;
        let mishap = match random.u8(..16) {
            0 => Mishap::Reboot,
            1 => Mishap::Copy,
            2 => Mishap::NewList,
            3 | 4 => Mishap::Rival,
            5 if !is_remote => Mishap::Delivery,
            6 | 7 if !is_remote => Mishap::Kill(random.u64(..300)),
            8 | 9 => match Action::draw(random) {
                // A worker goes on following the branch on which it has started.
                Action::Switch => Mishap::None,
                action => Mishap::User(action),
            },
            _ => Mishap::None,
        };
        let script = (0..random.u8(..7)).map(|_| {
            let file = FILES[random.usize(..FILES.len())];
            // Every third command writes a file, so that the others have something to lose.
            let choices = if random.u8(..3) == 0 { 5 } else { COMMANDS.len() };
            format!("F='{file}' N={}; {}\n", random.u32(..), COMMANDS[random.usize(..choices)])
        });
        let mut script: String = script.collect();
        if is_remote {
            // Nobody controls the environment of such an agent.
            script = script.replace("--global", "");
        }
        Self { script, is_remote, mishap }
    }
}
