//! Recognises the environment variables that hold secrets, such as an agent's API key.

use std::env;
use std::path::Path;

/// A word of a secret's name ends with one of these, as in `OPENAI_API_KEY`, `SECRET_KEY_BASE` and `PGPASSWORD`.
const SECRET_WORDS: [&str; 9] =
    ["KEY", "TOKEN", "SECRET", "PASSWORD", "PASSWD", "PWD", "PASS", "PASSPHRASE", "CREDENTIAL"];
/// Shorter values, such as `postgres` and `development`, occur in ordinary output.
const MIN_BYTES: usize = 12;

/// The secrets in this process's environment. Each line of a value is one, because programs may escape or indent line breaks.
pub(super) fn secrets() -> Vec<String> {
    let mut secrets = Vec::new();
    for (name, value) in env::vars_os() {
        let value = value.to_string_lossy();
        if is_named_like_secret(&name.to_string_lossy()) && !is_path(&value) {
            for line in value.lines().map(str::trim).filter(|line| is_distinctive(line)) {
                secrets.push(line.to_string());

                // Agents often print JSON, which escapes quotes and backslashes.
                let json = serde_json::Value::from(line).to_string();
                let escaped = &json[1..json.len() - 1];
                if escaped != line {
                    secrets.push(escaped.to_string());
                }
            }
        }
    }
    secrets
}

fn is_named_like_secret(name: &str) -> bool {
    let name = name.to_ascii_uppercase();

    // These hold the name of one of git's settings, of a secret or of a file.
    let holds_name = name.starts_with("GIT_CONFIG_KEY_")
        || ["_NAME", "_FILE", "_PATH", "_DIR"].iter().any(|ending| name.ends_with(ending));
    let is_secret_word = |word: &str| {
        let singular = word.strip_suffix('S').unwrap_or(word);
        // A personal access token, but not `COMPAT`.
        word == "PAT"
            || SECRET_WORDS.iter().any(|ending| word.ends_with(ending) || singular.ends_with(ending))
    };
    !holds_name && name.split(|character: char| !character.is_ascii_alphabetic()).any(is_secret_word)
}

/// A number is a limit or a fencing token, and programs report those.
fn is_distinctive(text: &str) -> bool {
    text.len() >= MIN_BYTES && text.parse::<u64>().is_err()
}

fn is_path(value: &str) -> bool {
    // One key in 64 begins with a slash, if it is in Base64. Its first part is no folder, though.
    let is_base64 =
        value.chars().all(|character| character.is_ascii_alphanumeric() || "+/=".contains(character));
    if let Some(rest) = value.strip_prefix('/') {
        let first = rest.split_once('/').map_or(rest, |(first, _)| first);
        return !is_base64 || !first.is_empty() && Path::new("/").join(first).exists();
    }

    ["./", "../", "~/"].iter().any(|start| value.starts_with(start)) || Path::new(value).exists()
}
