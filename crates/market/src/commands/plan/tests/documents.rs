//! Plans that have more than tasks: notes, lists of files, criteria.

use fastrand::Rng;

use super::{parse, tasks};

fn notes(text: &str) -> String {
    parse(text).expect("it is a plan").notes.join("\n")
}

#[test]
fn only_the_open_boxes_of_a_checklist_are_tasks() {
    let text = "# Shop\n\n## Reading this\n\n- Stars are urgent\n- Paths are relative\n\n## Work\n\n- [x] c\n- [ ] a\n\
        - [ ] b\n\n## Out of scope\n\n- d\n";
    assert_eq!(tasks(text), ["a|", "b|"]);
    for words in
        ["lines 5 to 6 (a list without checkboxes)", "line 10 (checked off)", "16 (under `Out of scope`)"]
    {
        assert!(notes(text).contains(words), "{}", notes(text));
    }
}

#[test]
fn a_heading_that_names_a_task_has_its_section_as_input() {
    let text = "# Shop\n\n## Task 1: Store\n\nWords.\n\n- New: `a.py`\n\n### Steps\n- [ ] x\n\n---\n\n## Task 2: Show\n\n\
        ```sh\n# Task 3: no\n- y\n```\n## Task 4: Old ✅\n## Task 5: Older\n- [x] z\n## Risks\n- r\n";
    let expected = [
        "Task 1: Store|Words.\n\n- New: `a.py`\n\n### Steps\n- [ ] x",
        "Task 2: Show|```sh\n# Task 3: no\n- y\n```",
    ];
    assert_eq!(tasks(text), expected);
    assert!(notes(text).contains("lines 20 to 22 (checked off)"), "{}", notes(text));
    let text = "## Task 1\nPrerequisites:\n- [x] n\n## Task 2\n**Status:** Complete";
    assert_eq!(tasks(text), ["Task 1|Prerequisites:\n- [x] n"]);
    for title in ["Step 1: a", "TASK-001 a", "T1. a", "1. Task A: port to C#"] {
        assert_eq!(tasks(&format!("# Plan\n### {title}\n- x")), [format!("{title}|- x")]);
    }
    assert_eq!(tasks("##\u{a0}Task\u{a0}1\n##Task 2"), ["Task\u{a0}1|", "Task 2|"]);
    assert_eq!(tasks("Sure:\n\n**Task 1: a**\n- x\n\n**Task 2: b**"), ["Task 1: a|- x", "Task 2: b|"]);
}

#[test]
fn a_numbered_item_with_steps_is_only_their_context() {
    let text =
        "- [ ] 1. Tax\n  Use cents.\n- [ ] 1.1 Add it\n  - Round up\n\n- [ ] 1.2 Show it\n\n- [ ] 2. Print";
    let expected = [
        "1.1 Add it|Part of: 1. Tax\nUse cents.\n\n- Round up",
        "1.2 Show it|Part of: 1. Tax\nUse cents.",
        "2. Print|",
    ];
    assert_eq!(tasks(text), expected);
    assert!(notes(text).contains("lines 1 to 2 (its steps are the tasks"), "{}", notes(text));
    assert_eq!(
        tasks("## Task 1: a\n### Task 1.1: b\n## Task 10: c"),
        ["Task 1.1: b|Part of: Task 1: a", "Task 10: c|"]
    );
    assert_eq!(tasks("- [ ] 1. a\n- [x] 1.1 b\n- [ ] 1.2 c"), ["1.2 c|Part of: 1. a"]);
    assert_eq!(tasks("- [ ] 1. a\n- [x] 1.1 b"), ["1. a|"]);
    assert_eq!(tasks("- [ ] 1.0 a\n- [ ]* 1.1 b"), ["* 1.1 b|Part of: 1.0 a"]);
    assert_eq!(tasks("- 2 tests fail\n- 2.5 s is too slow").len(), 2);
}

#[test]
fn a_task_keeps_the_heading_or_label_that_names_its_file() {
    let text = "# TODO.md\n## src/tax.py\n### Bugs\n- [ ] a\n  x\n## Other\n- [ ] b\n\n**`Makefile`**\n- [ ] c\n- [ ] d";
    assert_eq!(
        tasks(text),
        ["a|Part of: src/tax.py\n\nx", "b|", "c|Part of: `Makefile`", "d|Part of: `Makefile`"]
    );
    assert!(!notes(text).contains("tax.py"), "{}", notes(text));
}

#[test]
fn lists_that_can_only_be_tasks_need_no_boxes() {
    for text in [
        "# Notes\n- a\n- b",
        "# Plan\n## Goals\n- a\n- b",
        "## Release notes\n- a\n## File upload\n- b",
        "## Done\n- [x] c\n## Next\n- a\n- b",
        "- a\n- ~~c~~\n- ✅ d\n- b\n\nNotes:\n- n",
        "# Task 12: Shop\n## Steps\n1. a\n2. b",
        "## Step 1: Store\n- [ ] a\n## Step 2: Show\n- [ ] b",
        "## Context\n- n\n## Phase 1: Store\n- a\n## Phase 2: Show\n- b",
        "- [ ] a\n- b",
        "- [ ] a\n- [ ] b\n## Definition of Done\n- [ ] n\n## Manual testing checklist\n- [ ] n",
    ] {
        assert_eq!(tasks(text), ["a|", "b|"], "{text}");
    }
}

#[test]
fn criteria_are_no_tasks() {
    let plan = |label: &str| {
        format!("# Shop\n## Phase 1: Store\n- [ ] a\n\n{label}\n- [ ] n\n## Phase 2: Show\n- [ ] b")
    };
    for name in [
        "Exit Criteria",
        "Entry criteria",
        "Phase 1 completion criteria",
        "Exit criteria for phase A",
        "Done when",
    ] {
        for label in [format!("### {name}"), format!("## {name}"), format!("**{name}**"), format!("{name}:")]
        {
            assert_eq!(tasks(&plan(&label)), ["a|", "b|"], "{label}");
        }
    }

    for work in ["## Search criteria", "## Phase 3: Write the exit criteria", "## Exit codes"] {
        assert_eq!(tasks(&plan(work)), ["a|", "n|", "b|"], "{work}");
    }
}

#[test]
fn a_list_that_may_be_tasks_or_notes_is_refused() {
    for (text, words) in [
        ("## Store\nWords.\n- New: `a.py`\n## Show\n- b", "line 3: `New: `a.py`` may be a task or a note"),
        ("## 1. Store\nWords.\n- in UTC\n## 2. Show\nWords.", "line 3: `in UTC` may be"),
        ("## Database\n- Postgres\n## Tasks\n- a", "line 2: `Postgres` may be"),
        ("## Context\n- n\n## Design\n- in UTC", "line 4: `in UTC` may be"),
        ("## Store\n- a\n## Where\n- `src/a.py`", "line 4"),
        (
            "## Steps\n1. a\n## Before merging\n- [ ] CI passes",
            "line 2: `a` may be a task, but other tasks have",
        ),
        ("- [ ] a\n\n- Ask Ada first", "line 3"),
        ("## A\n- [ ] a\n## B\n- Backend\n  - [ ] b", "line 4"),
        (
            "## Task 1: a\n## Later today\n- [ ] b",
            "line 3: `[ ] b` may be a task, but other tasks are headings",
        ),
        ("## Tasks\n- a\n\nThese are involved.\n\n- a.py\n- b.py", "line 6: `a.py` may be"),
        ("## Steps\n### 1. Limit\n- burst\n### 2. Log\nWords.", "line 4: `2. Log` may be a task"),
        ("## Phase 1: Copy\nWords.\n## Rollback\n1. Drop it", "line 1: `Phase 1: Copy` may be a task"),
        ("- [ ] a\n- [~] b", "in line 2: its checkbox is unclear"),
    ] {
        let error = format!("{:#}", parse(text).err().unwrap_or_else(|| panic!("{text}")));
        assert!(error.contains(words), "{text}: {error}");
    }
}

/// The law: whatever surrounds the tasks, a plan gives exactly these or is refused, and the rest is reported.
#[test]
fn other_sections_never_become_tasks() {
    const KNOWN: [&str; 6] = [
        "## Context\n\nWords.\n\n- n\n- n\n",
        "## Files to modify\n\n- `a.py`: n\n",
        "## Risks & Mitigations\n\n### Load\n\n1. n\n",
        "## 7. Out of scope (for now)\n\n- [ ] n\n- n\n",
        "## Acceptance Criteria\n\n- [ ] n\n",
        "## Notes\n\n```md\n- [ ] n\n## Task 9: n\n```\n",
    ];
    const UNKNOWN: [&str; 2] = ["## Data model\n\nWords.\n\n- n\n", "## What Ada said\n\n* n\n* n\n"];
    for seed in 0..300 {
        let mut rng = Rng::with_seed(seed);
        let style = rng.usize(..4);
        let titles: Vec<_> = (1..rng.u8(2..6)).map(|number| format!("Task {number}: t")).collect();
        let mark = ["- [ ] ", "### ", "- ", "1. "][style];
        let work: String = titles.iter().map(|title| format!("{mark}{title}\n   - x\n")).collect();
        let mut sections = vec![format!("## {}\n\n{work}", ["Tasks", "To do", "Next steps"][rng.usize(..3)])];
        sections.extend(KNOWN.iter().filter(|_| rng.bool()).map(|it| it.to_string()));
        let unknown = UNKNOWN.get(rng.usize(..4));
        sections.extend(unknown.map(|it| it.to_string()));
        rng.shuffle(&mut sections);
        let text = format!("# Shop\n\n{}", sections.join("\n"));
        if unknown.is_some() && style >= 2 {
            assert!(parse(&text).is_err(), "{text}");
            continue;
        }
        assert_eq!(tasks(&text), Vec::from_iter(titles.iter().map(|title| format!("{title}|- x"))), "{text}");
        let notes = notes(&text);
        let ranges = notes.lines().filter_map(|note| note.strip_prefix("skipped ")?.split(" (").next());
        let ranges: Vec<Vec<usize>> =
            ranges.map(|range| range.split(' ').filter_map(|word| word.parse().ok()).collect()).collect();
        for (line, _) in (1..).zip(text.lines()).filter(|(_, line)| line.ends_with(" n")) {
            assert!(
                ranges.iter().any(|it| (it[0]..=it[it.len() - 1]).contains(&line)),
                "{line}: {text}{notes}"
            );
        }
    }
}
