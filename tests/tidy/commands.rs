//! A command in a Markdown file or in the API docs can be pasted into any shell.
//!
//! An interactive zsh and Windows' `cmd` know no `#` comments. They pass a comment after a command on as arguments. A comment on
//! a line of its own is only an unknown command to them, unless it opens a quote or a bracket.

use std::fs;
use std::path::{Path, PathBuf};

use crate::links::root;
use crate::style::PACKAGES;

/// In a block of one of these languages, every line is a command.
const SHELLS: [&str; 5] = ["sh", "bash", "zsh", "shell", "console"];

/// Elsewhere, a line or a span of code is a command if it begins like this.
const COMMAND_STARTS: [&str; 7] = ["$ ", "cargo ", "althing ", "althing-", ".ci/", "python3 ", "git "];

const QUOTES_AND_BRACKETS: [char; 11] = ['\'', '"', '`', '(', ')', '[', ']', '{', '}', '<', '>'];

#[test]
fn no_command_has_a_comment() {
    let mut files = entries(root());
    files.retain(|path| path.is_file());
    for folder in PACKAGES.into_iter().chain(["docs"]) {
        files.extend(files_below(&root().join(folder)));
    }

    let mut checked = 0;
    let mut faults = Vec::new();
    for file in files {
        let Some(markdown) = markdown_of(&file) else { continue };
        for (number, command) in commands(&markdown) {
            if has_harmful_comment(command) {
                faults.push(format!("{}:{number}: {command}", file.display()));
            }
            checked += 1;
        }
    }

    assert!(faults.is_empty(), "move these comments into a sentence or a table:\n{}", faults.join("\n"));
    assert!(checked > 200, "only {checked} commands were found");
}

fn entries(folder: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(folder).unwrap_or_else(|error| panic!("{}: {error}", folder.display()));
    entries.map(|entry| entry.expect("the entry can be read").path()).collect()
}

/// The files in a folder and its subfolders, without builds and downloads.
fn files_below(folder: &Path) -> Vec<PathBuf> {
    let mut files = Vec::new();
    for path in entries(folder) {
        if !path.is_dir() {
            files.push(path);
        } else if !path.ends_with("target") && !path.ends_with("node_modules") {
            files.extend(files_below(&path));
        }
    }
    files
}

/// The text of a Markdown file, or the doc comments of a Rust file. `None` for any other file.
fn markdown_of(file: &Path) -> Option<String> {
    let read = || fs::read_to_string(file).unwrap_or_else(|error| panic!("{}: {error}", file.display()));
    match file.extension()?.to_str()? {
        "md" => Some(read()),
        "rs" => Some(doc_comments(&read())),
        _ => None,
    }
}

/// Other lines become empty, so that each line keeps its number.
fn doc_comments(source: &str) -> String {
    let lines = source.lines().map(str::trim_start);
    let docs = lines.map(|line| line.strip_prefix("///").or(line.strip_prefix("//!")).unwrap_or_default());
    docs.collect::<Vec<_>>().join("\n")
}

/// The commands in a text, each with the number of its line.
fn commands(markdown: &str) -> Vec<(usize, &str)> {
    let is_command = |text: &str| COMMAND_STARTS.iter().any(|start| text.starts_with(start));
    let mut commands = Vec::new();
    let mut block_language = None;

    for (number, line) in (1..).zip(markdown.lines().map(str::trim)) {
        if let Some(language) = line.strip_prefix("```") {
            block_language = if block_language.is_none() { Some(language) } else { None };
        } else if block_language.is_some_and(|language| SHELLS.contains(&language)) || is_command(line) {
            commands.push((number, line));
        } else if block_language.is_none() {
            let spans = line.split('`').skip(1).step_by(2);
            commands.extend(spans.filter(|span| is_command(span)).map(|span| (number, span)));
        }
    }
    commands
}

fn has_harmful_comment(command: &str) -> bool {
    if command.starts_with('#') {
        return command.contains(QUOTES_AND_BRACKETS);
    }

    // A comment begins with a `#` that starts a word outside quotes.
    let mut open_quote = None;
    let mut previous = ' ';
    for character in command.chars() {
        match (open_quote, character) {
            _ if previous == '\\' && open_quote != Some('\'') => {}
            (None, '#') if previous.is_whitespace() => return true,
            (None, '\'' | '"') => open_quote = Some(character),
            (Some(quote), _) if quote == character => open_quote = None,
            _ => {}
        }
        previous = character;
    }
    false
}

#[test]
fn only_harmful_comments_are_found() {
    let has_fault = |text: &str| commands(text).iter().any(|(_, command)| has_harmful_comment(command));

    for harmful in [
        "```sh\nls # lists\n```",
        "```sh\necho \"it's\" #why\n```",
        "```sh\necho \"a \\\" b\" # why\n```",
        "```sh\n# the core's tests\n```",
        "```sh\n# runs (all) tests\n```",
        "1. First:\n   ```sh\n   ls # lists\n   ```",
        "```text\n$ ls # lists\n```",
        "```\ncargo test # tests\n```",
        "Run `cargo test # tests` first.",
        &doc_comments("//! ```sh\n//! ls # lists\n//! ```"),
        &doc_comments("    /// ```sh\n    /// ls # lists\n    /// ```"),
    ] {
        assert!(has_fault(harmful), "{harmful}");
    }

    for harmless in [
        "```sh\n# lists the files\nls\n```",
        "```sh\necho 'a # b' \"c # d\" $# page#heading\n```",
        "```sh\nls\n```\n# The core's tests",
        "```toml\nlto = true # faster\n```",
        &doc_comments("/// ```\n/// # use std::fs::{self};\n/// ```"),
    ] {
        assert!(!has_fault(harmless), "{harmless}");
    }
}
