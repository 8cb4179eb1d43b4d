//! Which tasks of a Markdown plan wait for which.

use fastrand::Rng;

use crate::commands::plan::{Order, parse};
use crate::json::TaskRef;

const PHASES: &str = "## Phase 1: Shop\n- [ ] T001 [P] Buy flour\n- [ ] T002 [P] Buy eggs\n\
    ## Phase 2: Kitchen\n- [ ] T003 Bake";

/// For each task, the indexes of the tasks that it waits for. Otherwise the refusal.
fn after(text: &str, order: Option<Order>) -> Result<Vec<Vec<usize>>, String> {
    let tasks = parse(text, order).map_err(|error| format!("{error:#}"))?.tasks;
    let index = |dependency: &TaskRef| {
        let TaskRef::Key(key) = dependency else { panic!("a plan has no numbers yet") };
        tasks.iter().position(|task| task.key.as_ref() == Some(key)).expect("it is in the plan")
    };
    Ok(tasks.iter().map(|task| task.after.iter().map(index).collect()).collect())
}

fn refusal(text: &str, order: Option<Order>) -> String {
    after(text, order).expect_err(text)
}

#[test]
fn each_order_gives_its_dependencies() {
    assert_eq!(after(PHASES, Some(Order::Sequential)), Ok(vec![vec![], vec![0], vec![1]]));
    assert_eq!(after(PHASES, Some(Order::Sections)), Ok(vec![vec![], vec![], vec![0, 1]]));
    assert_eq!(after(PHASES, Some(Order::None)), Ok(vec![vec![]; 3]));
    assert!(refusal(r#"{"title": "a"}"#, Some(Order::Sequential)).contains("is for plans in Markdown"));
}

#[test]
fn a_flat_checklist_runs_in_parallel() {
    for text in [
        "- a\n- b",
        "# Plan\n\n## Tasks\n- [ ] a\n- [x] done\n- [ ] b\n\n## Notes\n- n",
        "## Done\n- [x] c\n## Next steps\n- [ ] a\n- [ ] b",
        "## [ ] a\n## [ ] b",
        "- [ ] Fix the crash after login\n- [ ] Validate before saving",
        "- [ ] Give up after 3 retries\n- [ ] 3 icons are blurred",
        "- [ ] Update the dependencies\n- [ ] Cache it in order to save time",
        "- [ ] Next.js upgrade\n- [ ] First-run wizard",
        "- [ ] SHOP-12 Fix the cart\n- [ ] SHOP-7 Fix the search (#41)",
        "- [ ] a\n  1. Open the file\n  2. Then save it\n- [ ] b",
        "- [ ] The form requires a name\n- [ ] The logo needs more contrast",
    ] {
        assert_eq!(after(text, None), Ok(vec![vec![]; 2]), "{text}");
    }
    assert_eq!(after("## Phase 1\n1. [x] a\n## Phase 2\n2. [ ] b (depends on 1)", None), Ok(vec![vec![]]));
}

#[test]
fn a_refusal_shows_the_sign() {
    for (text, sign) in [
        (PHASES, "line 4: `## Phase 2: Kitchen` begins another section"),
        ("Backend:\n- a\nFrontend:\n- b", "line 3: `Frontend:` begins another section"),
        ("- a\n\n---\n\n- b", "line 3: `---` begins another section"),
        ("1. a\n2. b", "line 1: `1. a` is numbered"),
        ("- [ ] 1.1 a\n- [ ] 1.2 b", "line 1: `- [ ] 1.1 a` is numbered"),
        ("- [ ] **T001** a\n- [ ] **T002** b", "is numbered"),
        ("- Phase 1: a\n- Phase 2: b", "is numbered"),
        ("## Task A: a\n## Task B: b", "line 1: `## Task A: a` is numbered"),
        ("- a\n- [P] b", "line 2: `- [P] b` says `[P]`"),
        ("- a\n- b\n  **Depends\u{a0}on** the parser", "says `depends on`"),
        ("- a\n- b (after the release)", "says `(after`"),
        ("- a\n- [ ] Then deploy", "says `then`"),
        ("- a\n- Deploy once the tests pass", "says `once the tests pass`"),
        ("Do these in order.\n\n- a\n- b", "line 1: `Do these in order.` says `in order`"),
        ("## Steps\n- a\n- b", "says `steps`"),
        ("- Build\n- Deploy after build", "line 2: `Deploy after build` depends on `Build` (line 1)"),
    ] {
        let refusal = refusal(text, None);
        assert!(refusal.contains(sign), "{text}: {refusal}");
        assert!(refusal.contains("--order sequential"), "{text}: {refusal}");
    }
}

#[test]
fn sections_begin_at_headings_labels_and_numbers() {
    for text in [
        "## 1. Shop\n- [ ] 1.1 a\n- [ ] 1.2 b\n## 2. Kitchen\n- [ ] 2.1 c",
        "## Shop\n- [ ] a\n- [x] done\n- [ ] b\n## Car\n- [x] done\n## Kitchen\n- [ ] c",
        "## Phase 1\n### Tests\n- [ ] a\n- [ ] b\n### Code\n- [ ] c",
        "**Shop**\n- a\n- b\n\n**Kitchen**\n- c",
        "- [ ] 1.1 a\n- [ ] 1.2 b\n- [ ] 2.1 c",
        "- [ ] 1. Shop\n- [ ] 1.1 a\n- [ ] 1.2 b\n- [ ] 2. c",
        "## Phase 1\n### Task 1: a\n#### Files\n### Task 2: b\n## Phase 2\n### Task 3: c",
    ] {
        // Word processors change spaces and bullets.
        for text in [text.into(), text.replace(' ', "\u{a0}"), text.replace("- ", "•\t")] {
            assert_eq!(after(&text, Some(Order::Sections)), Ok(vec![vec![], vec![], vec![0, 1]]), "{text}");
        }
    }
    assert_eq!(after("## Shop\n1. a\n2. b", Some(Order::Sections)), Ok(vec![vec![]; 2]));
    assert!(refusal("## Task 1: a\n## Task 2: b", Some(Order::Sections)).contains("the tasks are headings"));
}

#[test]
fn a_later_dependency_needs_json() {
    for text in [
        "## Task 1: Serve\n\nDepends on: Task 2\n\n## Task 2: Bake\n\nDepends on: none",
        "## Task 1: Serve\n**Dependencies:**\n- Task 7: Shop\n- Task 2: Bake\n## Task 2: Bake",
        "## Task A: Serve\nRequires Task Z (the oven), Task B\n## Task B: Bake",
        "## TASK-001 Serve\nBlocked by `TASK-002`\n## TASK-002 Bake",
        "- [ ] T1 Serve (depends on tasks T000–T002)\n- [ ] T2 Bake",
        "- [ ] 1. Serve (after 2)\n- [ ] 2. Bake\n- [ ] 2.1 Heat the oven",
        "- [ ] Serve (depends on \"Bake the cake\")\n- [ ] Bake the cake",
    ] {
        for order in [None, Some(Order::Sequential), Some(Order::Sections)] {
            let refusal = refusal(text, order);
            assert!(refusal.starts_with("line 1: "), "{text}: {refusal}");
            assert!(refusal.contains("comes later") && refusal.contains("JSON"), "{text}: {refusal}");
        }
    }
}

#[test]
fn a_step_has_the_dependencies_of_its_parent() {
    let text = "## Task 1: Serve\nDepends on Task 2\n### Task 1.1: Slice\n## Task 2: Bake";
    let refusal = refusal(text, Some(Order::Sequential));
    assert!(refusal.contains("`Task 1.1: Slice` depends on `Task 2: Bake`"), "{refusal}");

    let text = "- [ ] 1. Serve\n  Task 1.3 depends on 1.2.\n- [ ] 1.1 a\n- [ ] 1.2 b\n- [ ] 1.3 c";
    assert_eq!(after(text, Some(Order::Sequential)), Ok(vec![vec![], vec![0], vec![1]]));
}

#[test]
fn other_numbers_are_no_later_dependencies() {
    for text in [
        "1. Give up after 2 retries\n2. b",
        "1. a (needs 2.5 GB)\n2. b",
        "## Task 1: a\nDepends on: none\nTask 2 uses it.\n## Task 2: b",
        "## Task 1: a\nDepends on:\n- Task 0: c\n\nTask 2 uses it.\n## Task 2: b",
        "## A\n1. [x] done\n2. [ ] a (depends on 1)\n## B\n1. [ ] b",
    ] {
        assert_eq!(after(text, Some(Order::Sequential)), Ok(vec![vec![], vec![0]]), "{text}");
    }
}

/// A plan in one of the usual styles.
struct Generated {
    text: String,
    /// The section of each task.
    sections: Vec<usize>,
    /// A task, and another one that it names as its dependency.
    dependency: Option<(usize, usize)>,
}

fn generate(rng: &mut Rng) -> Generated {
    let sections: Vec<_> = (0..rng.usize(2..5)).flat_map(|section| vec![section; rng.usize(1..4)]).collect();
    let dependency = Some((rng.usize(..sections.len()), rng.usize(..sections.len())));
    let dependency = dependency.filter(|(task, on)| task != on);

    let style = rng.usize(..4);
    let name = |task: usize| match style {
        0 => format!("T{:03}", task + 1),
        1 => format!("{}.{}", sections[task] + 1, task + 1),
        2 => format!("Task {}", task + 1),
        _ => format!("Paint room {}", char::from(b'a' + task as u8)),
    };

    let mut text = String::from("# Plan\n");
    for (task, section) in sections.iter().enumerate() {
        if task == 0 || sections[task - 1] != *section {
            text += &format!("\n## Phase {}: Work\n\n", section + 1);
        }
        text += &format!("{} {}: paint", if style == 2 { "###" } else { "- [ ]" }, name(task));
        if let Some((_, on)) = dependency.filter(|(named_by, _)| *named_by == task) {
            let phrases = [" (depends on", ", after", "\n  **Blocked by:**", "\n  - Requires:"];
            text += &format!("{} {}", phrases[rng.usize(..phrases.len())], name(on));
        }
        text += "\n";
    }
    Generated { text, sections, dependency }
}

/// The law: a plan gets exactly the chosen order, and is refused if that order lets a task overtake its named dependency.
#[test]
fn no_task_overtakes_its_section_or_its_dependency() {
    let mut accepted = 0;
    for seed in 0..300 {
        let Generated { text, sections, dependency } = generate(&mut Rng::with_seed(seed));
        let advice = refusal(&text, None);
        assert_eq!(after(&text, Some(Order::None)), Ok(vec![vec![]; sections.len()]), "{text}");

        let chain = (0..sections.len()).collect();
        for (order, flag, stages) in [
            (Order::Sequential, "--order sequential", &chain),
            (Order::Sections, "--order sections", &sections),
        ] {
            let is_kept = dependency.is_none_or(|(task, on)| stages[on] < stages[task]);
            let before =
                |stage: &usize| (0..stages.len()).filter(|other| stages[*other] + 1 == *stage).collect();
            let expected: Vec<Vec<_>> = stages.iter().map(before).collect();
            assert_eq!(after(&text, Some(order)).ok(), is_kept.then_some(expected), "{order:?}: {text}");
            assert_eq!(advice.contains(flag), is_kept, "{text}{advice}");
            accepted += u32::from(is_kept);
        }
    }
    assert!((200..400).contains(&accepted), "{accepted}");
}

#[test]
fn random_text_is_refused_or_has_no_dependencies() {
    let pieces: Vec<_> =
        "\n- |\n- [ ] |\n1. |\n## Task 1|\n## |\n|after |depends on|T1|2.1|#|:|(|)|[|]|,|é|İ|²| |task |-"
            .split('|')
            .collect();
    let mut rng = Rng::with_seed(1);
    for _ in 0..3_000 {
        let text: String = (0..rng.usize(..24)).map(|_| pieces[rng.usize(..pieces.len())]).collect();
        assert!(after(&text, None).iter().flatten().all(Vec::is_empty), "{text:?}");
    }
}
