//! What the README and `docs/` show is what there is: every command runs or at least exists, and what is
//! shown as printed is printed.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::process::{Command, Output};
use std::{fs, io};

use althing_test_support::is_large;

use crate::command::{folder, printed, program, text};

const ROOT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../..");

fn read(path: impl AsRef<Path>) -> String {
    let path = Path::new(ROOT).join(path);
    fs::read_to_string(&path).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}

/// The README and the pages of `docs/`, with their names.
fn pages() -> Vec<(String, String)> {
    let mut names = pages_in("docs");
    names.extend(
        [
            "README.md",
            "CONTRIBUTING.md",
            "benches/extra/README.md",
            "fuzz/README.md",
            "models/stateright/README.md",
        ]
        .map(str::to_owned),
    );
    names.sort();
    names.into_iter().map(|name| (name.clone(), read(name))).collect()
}

/// The names of the pages in a folder and its subfolders.
fn pages_in(folder: &str) -> Vec<String> {
    let mut names = Vec::new();
    for entry in fs::read_dir(Path::new(ROOT).join(folder)).expect("a folder") {
        let entry = entry.expect("an entry");
        let name = format!("{folder}/{}", entry.file_name().to_string_lossy());
        if entry.path().is_dir() {
            names.extend(pages_in(&name));
        } else if name.ends_with(".md") {
            names.push(name);
        }
    }
    names
}

/// The blocks of this language.
fn blocks<'a>(page: &'a str, language: &str) -> Vec<&'a str> {
    let blocks = page.split("```").skip(1).step_by(2);
    blocks.filter_map(|block| block.strip_prefix(language)?.strip_prefix('\n')).collect()
}

/// The commands of a page: the lines of its `sh` blocks, and what its text names as `code`.
fn commands(page: &str) -> Vec<&str> {
    let lines = blocks(page, "sh").into_iter().flat_map(str::lines);
    let prose = page.split("```").step_by(2).flat_map(|prose| prose.split('`').skip(1).step_by(2));
    let all = lines.chain(prose).map(|line| line.split(" #").next().unwrap_or_default().trim());
    all.filter(|line| ["althing", "cargo"].contains(&line.split(' ').next().unwrap_or_default())).collect()
}

/// Runs `althing` in a folder that has the examples.
fn althing(arguments: &[&str], folder: &Path) -> Output {
    prepare(arguments, folder).output().expect("it runs")
}

/// Runs `althing` until it prints its first result: nobody reads its output, so it then stops.
fn until_first_result(arguments: &[&str], folder: &Path) -> Output {
    let (reader, writer) = io::pipe().expect("a pipe");
    drop(reader);
    let mut command = prepare(arguments, folder);
    if !arguments.contains(&"--json") {
        command.arg("--json"); // A table would come only after the last result.
    }
    command.stdout(writer).output().expect("it runs")
}

fn prepare(arguments: &[&str], folder: &Path) -> Command {
    let examples = format!("{ROOT}/examples/");
    let is_root = folder == Path::new(ROOT);
    let arguments = arguments
        .iter()
        .map(|it| if is_root { (*it).to_owned() } else { it.replace("examples/", &examples) });
    let mut command = program();
    command.args(arguments).current_dir(folder);
    command
}

#[test]
fn every_command_of_althing_is_valid() {
    let (folder, mut run) = (folder("docs"), BTreeSet::new());
    for (name, page) in pages() {
        for command in commands(&page) {
            let arguments = ["althing", "cargo run --release --", "cargo run --"]
                .iter()
                .find_map(|start| command.strip_prefix(start));
            let Some(arguments) = arguments.filter(|it| it.is_empty() || it.starts_with(' ')) else {
                continue;
            };
            let mut arguments: Vec<_> = arguments.split_whitespace().collect();
            if arguments.len() < 2 || arguments[0] == "COMMAND" || !run.insert(arguments.join(" ")) {
                continue; // The name of a command, or one that ran already.
            }
            let explores = ["check", "mutants", "liveness", "walk"].contains(&arguments[0]);
            if arguments[0] == "explore" {
                arguments.push("--help"); // It would serve a page until it is stopped.
            } else if explores && !arguments.contains(&"--list") && !arguments.contains(&"--trace-out") {
                arguments.retain(|it| !it.ends_with("min") && *it != "--time-limit");
                arguments.extend(["--time-limit", "0s"]); // Just long enough to understand its arguments.
            }
            // Even without time, each profile takes a moment. All of them are selected before the first begins.
            let output = match arguments.ends_with(&["--time-limit", "0s"]) && !is_large() {
                true => until_first_result(&arguments, &folder),
                false => althing(&arguments, &folder),
            };
            let fine = match arguments[0] {
                "replay" => [0, 1], // A counterexample violates its property again.
                _ if explores => [0, 3],
                _ => [0, 0],
            };
            assert!(
                output.status.code().is_some_and(|code| fine.contains(&code)),
                "{name}: {command}: {}",
                text(&output.stderr)
            );
        }
    }
    assert!(run.len() > 20, "only {} commands were found", run.len());
}

/// Whether a test, or a module or file with tests, has this name.
fn has_test(folder: &Path, name: &str) -> bool {
    let entries = fs::read_dir(folder).into_iter().flatten().map(|entry| entry.expect("an entry").path());
    let is_named =
        |path: &PathBuf| path.file_stem().is_some_and(|stem| stem.to_string_lossy().contains(name));
    let declares = |path: &PathBuf| {
        let is_code = path.extension().is_some_and(|it| it == "rs");
        let is_signature = |line: &str| line.trim().starts_with("fn ");
        is_code && read(path).lines().any(|line| is_signature(line) && line.contains(name))
    };
    entries.into_iter().any(|path| is_named(&path) || declares(&path) || has_test(&path, name))
}

/// The folders of the packages that the documents name.
const PACKAGES: [&str; 17] = [
    "",
    "benches/core/",
    "benches/extra/",
    "crates/check/",
    "crates/cli/",
    "crates/host/",
    "crates/lead/",
    "crates/market/",
    "examples/kv/",
    "examples/kv/simulate/",
    "examples/orchestrator/",
    "examples/word-count/",
    "fuzz/bodies/",
    "models/",
    "models/stateright/",
    "tests/",
    "tests/simulation/",
];

/// Whether the manifest in this folder has a package or a target of this name.
fn declares(package: &str, name: &str) -> bool {
    read(format!("{package}Cargo.toml")).contains(&format!("name = \"{name}\"\n"))
}

/// Commands of cargo take too long to run here, so this looks whether everything that they name exists.
#[test]
fn every_command_of_cargo_names_what_exists() {
    let mut checked = 0;
    for (name, page) in pages() {
        for command in commands(&page).into_iter().filter(|command| command.starts_with("cargo ")) {
            let words: Vec<_> = command.split_whitespace().collect();
            let after =
                |flag| words.iter().position(|word| *word == flag).and_then(|at| words.get(at + 1).copied());
            // Without `-p`, cargo looks in all packages.
            let is_chosen = |package: &&str| after("-p").is_none_or(|chosen| declares(package, chosen));
            let packages: Vec<_> = PACKAGES.into_iter().filter(is_chosen).collect();
            assert!(!packages.is_empty(), "{name}: {command}: no package");
            let find = |path: String| {
                packages.iter().map(|it| Path::new(ROOT).join(it).join(&path)).find(|path| path.exists())
            };
            let is_declared = |target| packages.iter().any(|package| declares(package, target));
            if let Some(test) = after("--test") {
                let main = find(format!("tests/{test}/main.rs")).or(find(format!("tests/{test}.rs")));
                let tests =
                    main.unwrap_or_else(|| panic!("{name}: {command}: no test {test}")).with_file_name("");
                let filters = words.iter().skip_while(|word| **word != test).skip(1);
                for filter in filters.filter(|word| !word.starts_with("--")) {
                    let filter = filter.trim_end_matches(':');
                    assert!(has_test(&tests, filter), "{name}: {command}: no test is named {filter}");
                }
            }
            for target in [after("--bench"), after("--bin")].into_iter().flatten() {
                assert!(is_declared(target), "{name}: {command}: no target {target}");
            }
            if let Some(example) = after("--example") {
                let file =
                    find(format!("examples/{example}.rs")).or(find(format!("examples/{example}/main.rs")));
                assert!(file.is_some() || is_declared(example), "{name}: {command}: no example {example}");
            }
            let exists =
                |path: String| assert!(Path::new(ROOT).join(&path).exists(), "{name}: {command}: no {path}");
            after("--manifest-path").into_iter().for_each(|manifest| exists(manifest.to_owned()));
            if let Some(path) = after("--path") {
                // A user's crate lies next to the checkout.
                exists(format!("{}/Cargo.toml", path.replacen("../althing", ".", 1)));
            }
            if words[1] == "fuzz" {
                exists(format!("fuzz/fuzz_targets/{}.rs", words[3]));
            }
            checked += 1;
        }
    }
    assert!(checked > 20, "only {checked} commands were found");
}

/// A line `...` stands for any number of lines.
#[test]
fn what_is_shown_as_printed_is_printed() {
    let mut checked = 0;
    for (name, page) in pages() {
        for block in blocks(&page, "text") {
            let Some((command, expected)) =
                block.strip_prefix("$ althing ").and_then(|it| it.split_once('\n'))
            else {
                continue;
            };
            let printed = text(&althing(&command.split(' ').collect::<Vec<_>>(), Path::new(ROOT)).stdout);
            let mut lines = printed.lines().map(str::trim_end);
            let mut skips = false;
            for expected in expected.lines() {
                let found =
                    if skips { lines.any(|line| line == expected) } else { lines.next() == Some(expected) };
                skips = expected == "...";
                assert!(found || skips, "{name}: {command} does not print {expected}");
            }
            assert!(skips || lines.next().is_none(), "{name}: {command} prints more");
            checked += 1;
        }
    }
    assert!(checked >= 2, "only {checked} outputs are shown");
}

#[test]
fn the_manual_counts_profiles_and_mutants() {
    let models = althing_models::all();
    let profiles: usize = models.iter().map(|model| model.quick.len()).sum();
    let mutants: usize = models.iter().map(|model| model.mutants.len()).sum();

    for (page, counted) in [
        ("docs/project/building.md", format!("all {profiles} quick profiles")),
        ("docs/checking/verification.md", format!("all {mutants} mutants")),
    ] {
        assert!(read(page).contains(&counted), "{page} does not say {counted}");
    }
}

/// The screen is the same in every run, apart from its seconds.
#[test]
fn the_first_screen_fits_and_is_shown_as_it_is() {
    let page = read("docs/checking/commands.md");
    let screen = blocks(&page, "text").into_iter().find_map(|block| block.strip_prefix("$ althing\n"));
    let shown = screen.expect("the page shows the screen");
    assert!(shown.lines().count() < 24, "the next prompt needs a row too");
    assert!(shown.lines().all(|line| line.chars().count() <= 80));
    for line in shown.lines().filter_map(|line| line.strip_prefix("  althing ")) {
        let mut arguments: Vec<_> = line.split(' ').take_while(|word| !word.is_empty()).collect();
        if arguments == ["check"] {
            arguments.push("--list"); // Its searches take minutes, and `.ci/explore` runs them.
        }
        printed(&althing(&arguments, Path::new(ROOT)));
    }
    // The whole run takes too long for a quick test.
    if is_large() {
        let without_seconds = |screen: &str| {
            let (before, after) = screen.split_once(" searches in ").expect("a total");
            format!("{before}{}", after.trim_start_matches(char::is_numeric))
        };
        assert_eq!(without_seconds(&printed(&althing(&[], Path::new(ROOT)))), without_seconds(shown));
    }
}

/// The picture's description lists the steps that it draws.
#[test]
fn the_picture_of_two_leaders_has_the_steps_of_the_story() {
    let steps = |text: String| -> Vec<String> {
        let is_step =
            |line: &&str| line.split_once(". n").is_some_and(|(number, _)| number.parse::<u8>().is_ok());
        text.lines().map(str::trim).filter(is_step).map(str::to_owned).collect()
    };
    let story = althing(&["mutants", "raft-election", "--mutant", "step-down-forgets-vote"], Path::new(ROOT));
    let drawn = steps(read("docs/images/two-leaders.svg"));
    assert_eq!(drawn.len(), 7);
    assert_eq!(drawn, steps(printed(&story)));
}

#[test]
fn the_guide_shows_the_template_as_it_is() {
    let files = ["src/lib.rs", "tests/abd.rs", "src/main.rs", "fuzz/fuzz_targets/abd.rs"];
    let (guide, files) =
        (read("docs/checking/check-your-own.md"), files.map(|it| read(format!("examples/abd/{it}"))));
    let shown = blocks(&guide, "rust");
    assert_eq!(shown.len(), files.len() + 5);
    let (of_voter, rest) = shown.split_at(2);
    let (of_template, rest) = rest.split_at(files.len());
    let (of_stateright, of_lease) = rest.split_at(1);
    let voter = read("crates/check/examples/voter.rs") + &read("tests/check/voter.rs");
    for block in of_voter.iter().chain(of_stateright) {
        assert!(voter.contains(block), "the example of the voter differs from\n{block}");
    }
    let lease = read("crates/check/examples/lease.rs");
    for block in of_lease {
        assert!(lease.contains(block), "the example of the lease differs from\n{block}");
    }
    for (block, file) in of_template.iter().zip(&files) {
        assert!(file.ends_with(block), "the template differs from\n{block}");
    }
    let lines = files.iter().flat_map(|file| file.lines()).filter(|line| !line.is_empty()).count();
    assert!(lines <= 40, "the template needs {lines} lines besides the protocol");
}

#[test]
fn each_line_of_the_fault_model_and_each_formula_names_a_test() {
    let page = read("docs/checking/fault-model.md") + &read("docs/library/coordination.md");
    let rows: Vec<_> =
        page.lines().filter(|line| line.starts_with("| ") && !line.ends_with("| test |")).collect();
    assert!(!rows.is_empty());
    for row in rows {
        let (file, test) = linked_test(row);
        let code: String = read(file).split_whitespace().collect();
        assert!(code.contains(&format!("#[test]fn{test}(")), "{file} has no test {test}");
    }
}

/// The file and the name of the test in the last cell of a row.
fn linked_test(row: &str) -> (&str, &str) {
    let link =
        row.rsplit_once("](../../").and_then(|(_, link)| link.strip_suffix("\") |")?.split_once(" \""));
    link.unwrap_or_else(|| panic!("no test in {row}"))
}

#[test]
fn a_report_names_each_assumption_of_the_fault_model() {
    let page = read("docs/checking/fault-model.md");
    let tables = page.split("\n\n").filter(|block| block.starts_with("| the model assumes |"));
    let rows: Vec<_> = tables.flat_map(|table| table.lines().skip(2)).collect();
    assert!(!rows.is_empty());
    for row in rows {
        let (helper, quote) = match row.split(" | ").nth(1).and_then(|cell| cell.split_once(": ")) {
            Some(("note", quote)) => ("notes(", quote),
            Some(("fails", quote)) => ("fails(", quote),
            Some(("assumes", quote)) => ("assumes(", quote),
            Some(("hides no bug", _reason)) => continue,
            _ => {
                panic!(
                    "expected `note: \"words\"`, `fails: \"words\"`, `assumes: \"words\"` or `hides no bug: reason` in {row}"
                )
            }
        };
        let (file, test) = linked_test(row);
        let code = read(file);
        let body = code.split_once(&format!("fn {test}(")).and_then(|(_, rest)| rest.split_once("\n}\n"));
        let (body, _) = body.unwrap_or_else(|| panic!("{file} has no test {test}"));
        assert!(
            (helper == "fails(" || body.contains("is_ok()"))
                && body.lines().any(|line| line.contains(helper) && line.contains(quote)),
            "{test} needs {helper}.., {quote}) and, unless the check fails, a broken protocol that passes"
        );
    }
}
