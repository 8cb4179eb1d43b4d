//! Runs the binary and reads its output.

use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};
use std::time::Duration;

use serde_json::Value;

/// The binary. The variable `ALTHING` can name another by its absolute path, such as an optimised build.
pub fn program() -> Command {
    Command::new(std::env::var_os("ALTHING").unwrap_or_else(|| env!("CARGO_BIN_EXE_althing").into()))
}

/// Runs `althing` with this text on standard input.
pub fn althing(arguments: &[&str], input: &[u8]) -> Output {
    let mut command = program();
    command.args(arguments).stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut child = command.spawn().expect("althing starts");
    // The write fails if `althing` ends before it has read everything.
    let _ = child.stdin.take().expect("piped").write_all(input);
    child.wait_with_output().expect("althing ends")
}

/// Repeats an attempt until it returns something, and passes it a time that doubles from 50 ms to some minutes.
/// An attempt returns `None` if the command was too slow or too fast for the situation under test to arise.
pub fn with_growing_time<T>(attempt: impl FnMut(Duration) -> Option<T>) -> T {
    let mut times = (0..12).map(|doublings| Duration::from_millis(50 << doublings));
    times.find_map(attempt).expect("no attempt led to the situation under test")
}

/// How many bytes of memory `althing` takes before it has any states. That depends on the build.
pub fn idle_memory() -> u64 {
    let output = run(&["check", "raft-election", "--bounds", "one-server", "--json"]);
    json_lines(&output)[0]["memory"].as_u64().expect("the system reports memory")
}

/// Runs `althing` without input.
pub fn run(arguments: &[&str]) -> Output {
    althing(arguments, b"")
}

pub fn text(bytes: &[u8]) -> String {
    String::from_utf8(bytes.to_vec()).expect("text")
}

/// The standard output of a command that must succeed.
pub fn printed(output: &Output) -> String {
    assert!(output.status.success(), "{}", text(&output.stderr));
    text(&output.stdout)
}

/// The last line of standard output, which is the verdict of a checking command.
pub fn last_line(output: &Output) -> String {
    text(&output.stdout).lines().last().unwrap_or_default().to_owned()
}

/// The lines that `--json` prints, whatever the exit code.
pub fn json_lines(output: &Output) -> Vec<Value> {
    text(&output.stdout).lines().map(|line| serde_json::from_str(line).expect("an object per line")).collect()
}

/// The lines of this kind that `--json` prints. The command must succeed.
pub fn lines(output: &Output, kind: &str) -> Vec<Value> {
    printed(output);
    json_lines(output).into_iter().filter(|line| line["kind"] == kind).collect()
}

/// The error of a command that must be refused: exit 2, one line on standard error, nothing on standard output.
pub fn refused(output: &Output) -> String {
    let said = text(&output.stderr);
    assert_eq!((output.status.code(), said.lines().count()), (Some(2), 1), "{said}");
    assert!(output.stdout.is_empty(), "a refused command prints no results");
    said.trim_end().to_owned()
}

/// The operating system's error message for a file that does not exist.
pub fn missing(path: &str) -> String {
    std::fs::read(path).expect_err("the file does not exist").to_string()
}

pub fn number(line: &Value, field: &str) -> f64 {
    line[field].as_f64().unwrap_or_else(|| panic!("{field} of {line}"))
}

/// An empty folder for one test.
pub fn folder(name: &str) -> PathBuf {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join(name);
    let _ = std::fs::remove_dir_all(&folder);
    std::fs::create_dir_all(&folder).expect("the folder can be made");
    folder
}

/// Runs a command with `--plot` and returns the picture and the output.
pub fn plot(arguments: &[&str], input: &[u8], name: &str) -> (String, Output) {
    let file = std::env::temp_dir().join(format!("althing-{name}-{}.svg", std::process::id()));
    let output = althing(&[arguments, &["--plot", &file.display().to_string()]].concat(), input);
    let svg = std::fs::read_to_string(&file).expect("the picture was written");
    std::fs::remove_file(&file).expect("the picture can be removed");
    (svg, output)
}
