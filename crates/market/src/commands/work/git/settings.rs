//! The git settings of a private repository. It includes the user's, and overrides those that depend on where it is.

use std::fs::{self, Permissions};
use std::os::unix::fs::{PermissionsExt, symlink};
use std::path::{self, Path, PathBuf};
use std::{env, io};

use anyhow::Result;

use super::merge::Signing;
use super::{Repository, Worktree};

const SHA256_DIGITS: usize = 64;
/// Settings that decide what a commit has. They may come from `config.worktree` or a conditional include, which don't
/// apply to a private repository, or name a path relative to the user's checkout.
const RESOLVED: &str = r"^(core\.(excludesfile|attributesfile|autocrlf|eol|hookspath)|user\.(name|email|signingkey)|remote\..*\.(url|pushurl))$";
/// Git sees every change, however the user's checkout saves time.
const FIXED: &str = "bare = false\nsparseCheckout = false\nfsmonitor = false\nuntrackedCache = false\nignoreStat = false\n\
                     trustctime = true\ncheckStat = default\nlogAllRefUpdates = true\n";

impl Repository {
    /// Later lines override earlier ones.
    pub(super) async fn private_config(&self, worktree: &Worktree) -> Result<String> {
        let lfs = quoted(&self.git.directory.join("lfs"));
        let mut config = format!("[lfs]\nstorage = {lfs}\n[include]\npath = ../../../config\n");
        config += &self.resolved_settings(&worktree.git.directory).await?;
        if self.signing.get() == Signing::Broken {
            config += "[commit]\ngpgSign = false\n";
        }
        config += &format!("[core]\n{FIXED}{}", probe_file_system(&worktree.record.path)?);
        // Only extensions need version 1 of the format.
        Ok(if worktree.record.start.len() == SHA256_DIGITS {
            config + "repositoryFormatVersion = 1\n[extensions]\nobjectFormat = sha256\n"
        } else {
            config + "repositoryFormatVersion = 0\n"
        })
    }

    async fn resolved_settings(&self, directory: &Path) -> Result<String> {
        let (top, git) = self.users_git().unwrap_or_else(|| (&self.git.directory, self.git.clone()));
        let settings = git.query(&["config", "-z", "--get-regexp", RESOLVED]).await?.unwrap_or_default();
        let mut settings: Vec<_> = settings.split('\0').filter_map(|it| it.split_once('\n')).collect();
        // Our own command line comes last, and disables the hooks.
        settings.pop();
        let line = |(key, value): (&str, &str)| {
            let (section, name) = key.split_once('.')?;
            let is_relative = !value.is_empty() && !value.starts_with(['/', '~', '%']);
            let value = match (section, name) {
                ("remote", _) => {
                    let is_path = value.starts_with('.') && is_relative;
                    let (absolute, relative) = (quoted(&top.join(value)), quoted(Path::new(value)));
                    return is_path.then(|| format!("[url {absolute}]\ninsteadOf = {relative}\n"));
                }
                // Only where the user has this setting: `pre-commit install` refuses to run with it.
                (_, "hookspath") => directory.join("hooks"),
                (_, "excludesfile" | "attributesfile") if is_relative => top.join(value),
                _ => value.into(),
            };
            Some(format!("[{section}]\n{name} = {}\n", quoted(&value)))
        };
        Ok(settings.into_iter().filter_map(line).collect())
    }
}

/// What `git init` would find out about an empty folder. The user's checkout may be on another kind of file system.
fn probe_file_system(folder: &Path) -> io::Result<String> {
    let file = folder.join("probe");
    fs::write(&file, "")?;
    let ignores_case = folder.join("PROBE").exists();
    let keeps = |mode| {
        let changed =
            fs::set_permissions(&file, Permissions::from_mode(mode)).and_then(|()| fs::metadata(&file));
        changed.is_ok_and(|it| it.permissions().mode() & 0o100 == mode & 0o100)
    };
    let has_modes = keeps(0o700) && keeps(0o600);
    fs::remove_file(&file)?;
    let has_links = symlink("nowhere", &file).is_ok();
    if has_links {
        fs::remove_file(&file)?;
    }
    Ok(format!("ignoreCase = {ignores_case}\nfileMode = {has_modes}\nsymlinks = {has_links}\n"))
}

/// Includes the files that git would read as the user's global settings.
pub(super) fn global_config() -> String {
    let variable = |name| env::var_os(name).map(PathBuf::from);
    let home = |file| Some(variable("HOME")?.join(file));
    let folder = variable("XDG_CONFIG_HOME").filter(|it| it.is_absolute()).or_else(|| home(".config"));
    let files = match variable("GIT_CONFIG_GLOBAL") {
        None => [folder.map(|it| it.join("git/config")), home(".gitconfig")],
        file => [file, None],
    };
    // Don't resolve symbolic links: git resolves a relative include from the link's folder, not the target's.
    let files = files.into_iter().filter_map(|file| path::absolute(file?).ok());
    files.map(|file| format!("[include]\npath = {}\n", quoted(&file))).collect()
}

/// A path as a value in a configuration file.
fn quoted(path: &Path) -> String {
    format!("\"{}\"", path.to_string_lossy().replace('\\', "\\\\").replace('"', "\\\"").replace('\n', "\\n"))
}
