//! A repository for one worktree, laid out as in gitrepository-layout(5). It reads the shared repository's objects and
//! settings, and has a copy of its refs. So whatever git writes stays in it: commits, branches, stashes and settings.

use std::path::{Path, PathBuf};
use std::{env, fs};

use anyhow::Result;

use super::{Repository, missing_is_fine};

pub(super) const FOLDER: &str = "repositories";
/// The refs with which it began, as lines of a commit and a name.
pub(super) const FIRST_REFS: &str = "althing-refs";
/// The file that takes the writes of `git config --global`.
pub(super) const GLOBAL_CONFIG: &str = "althing-global-config";
/// Tools read the default branch from this symbolic ref, which a packed ref cannot be.
const ORIGIN_HEAD: &str = "refs/remotes/origin/HEAD";
const SHA256_DIGITS: usize = 64;

impl Repository {
    /// Creates it with a detached `HEAD` at this commit.
    pub(super) async fn create_private(&self, directory: &Path, commit: &str) -> Result<()> {
        for folder in [
            "objects/info",
            "objects/pack",
            "refs/heads",
            "refs/tags",
            "refs/remotes/origin",
            "info",
            "logs",
            "hooks",
        ] {
            fs::create_dir_all(directory.join(folder))?;
        }
        for file in ["shallow", "info/exclude", "info/attributes", ORIGIN_HEAD] {
            let content = fs::read(self.git.directory.join(file));
            missing_is_fine(content.and_then(|content| fs::write(directory.join(file), content)))?;
        }
        let refs = self.copy_refs(commit).await?;
        let no_commit = "0".repeat(commit.len());
        let files = [
            ("objects/info/alternates", "../../../../objects\n".into()),
            ("config", self.private_config(directory, commit)),
            (GLOBAL_CONFIG, global_config()),
            ("packed-refs", refs.clone()),
            (FIRST_REFS, refs),
            (
                "logs/HEAD",
                format!("{no_commit} {commit} althing-market <> {} +0000\tstart\n", super::worktree::date()),
            ),
            ("HEAD", format!("{commit}\n")),
        ];
        Ok(files.iter().try_for_each(|(file, content)| fs::write(directory.join(file), content))?)
    }

    /// The integration branch is at `commit`, even if the shared one lags behind.
    async fn copy_refs(&self, commit: &str) -> Result<String> {
        let kinds = ["refs/heads", "refs/tags", "refs/remotes", "refs/notes", "refs/althing"];
        let refs = self
            .git
            .run(&[&["for-each-ref", "--format=%(objectname) %(refname)"][..], &kinds].concat())
            .await?;
        let branch = format!(" {}", self.branch_ref());
        let is_copied = |line: &&str| !line.ends_with(&branch) && !line.contains(" refs/althing/merges/");
        Ok(refs
            .lines()
            .filter(is_copied)
            .flat_map(|line| [line, "\n"])
            .chain([commit, &branch, "\n"])
            .collect())
    }

    /// Later lines override earlier ones.
    fn private_config(&self, directory: &Path, commit: &str) -> String {
        let lfs = quoted(&self.git.directory.join("lfs"));
        let hooks = quoted(&directory.join("hooks"));
        let config = format!(
            "[lfs]\nstorage = {lfs}\n[include]\npath = ../../../config\n[core]\nbare = false\nhooksPath = {hooks}\n\
             sparseCheckout = false\nfsmonitor = false\nlogAllRefUpdates = true\n"
        );
        // Only extensions need version 1 of the format.
        if commit.len() == SHA256_DIGITS {
            config + "repositoryFormatVersion = 1\n[extensions]\nobjectFormat = sha256\n"
        } else {
            config + "repositoryFormatVersion = 0\n"
        }
    }
}

/// Includes the files that git would read as the user's global settings.
fn global_config() -> String {
    let variable = |name| env::var_os(name).map(PathBuf::from);
    let home = |file| Some(variable("HOME")?.join(file));
    let folder = variable("XDG_CONFIG_HOME").filter(|it| it.is_absolute()).or_else(|| home(".config"));
    let files = match variable("GIT_CONFIG_GLOBAL") {
        None => [folder.map(|it| it.join("git/config")), home(".gitconfig")],
        file => [file, None],
    };
    let files = files.into_iter().filter_map(|file| fs::canonicalize(file?).ok());
    files.map(|file| format!("[include]\npath = {}\n", quoted(&file))).collect()
}

/// A path as a value in a configuration file.
fn quoted(path: &Path) -> String {
    format!("\"{}\"", path.to_string_lossy().replace('\\', "\\\\").replace('"', "\\\"").replace('\n', "\\n"))
}
