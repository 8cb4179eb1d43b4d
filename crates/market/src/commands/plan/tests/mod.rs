mod documents;
mod order;

use anyhow::Result;
use serde_json::json;

use super::{Order, Plan};

/// Reads a plan whose order does not matter.
fn parse(text: &str) -> Result<Plan> {
    let is_json = althing_table::json::is_json(text.trim_start().as_bytes());
    super::parse(text, (!is_json).then_some(Order::None))
}

/// Each task as `title|input`.
fn tasks(text: &str) -> Vec<String> {
    let plan = parse(text).expect("it is a plan");
    plan.tasks.iter().map(|task| format!("{}|{}", task.title, task.input.0)).collect()
}

#[test]
fn every_style_of_list_gives_the_same_tasks() {
    for text in [
        "- a\n  x\n- b",
        "* a\r\n\r\n\tx\r\n\r\n+ b\r\n",
        "1) a\rx\r2) b",
        "1. a\n\nx\n2. b",
        " 9. **a**\n    x\n10. **b**",
        "•\ta\n\u{a0}\u{a0}x\n•\u{a0}b",
        "- [\u{a0}]\u{a0}a\n  x\n- [ ] b",
        "Plan\n\n    - a\n      x\n    - b",
        "- [ ] a\n  x\n- [x] done\n  y\n- [ ] b",
        "# Plan\n\n## One\n- a\n  x\n## Two\nWords.\n- b\n\n* * *\nAnything else?",
        "Backend:\n- a\n  x\nFrontend:\n- b",
        "**One**\n1. a\n   x\n\n**Two**\n2. b",
        "Here it is:\n```markdown\n- a\n  x\n- b\n```\nAnything else?",
        "---\ntags:\n- plan\n---\n<!--\n- old\n-->\n- a\n  x\n- b",
    ] {
        assert_eq!(tasks(text), ["a|x", "b|"], "{text}");
    }
}

#[test]
fn lists_and_code_below_an_item_are_its_input_as_written() {
    for input in ["- x\n  - y", "```yaml\n# x\n- y\n\n7. z\n```", "{\"n\": 2.0}", "<b>x</b> &amp; \\*"] {
        for indent in ["", "  ", "   ", "\t"] {
            let below: String = input.lines().map(|line| format!("{indent}{line}\n")).collect();
            assert_eq!(tasks(&format!("1. a\n{below}2. b")), [&format!("a|{input}"), "b|"], "{below}");
        }
    }
}

#[test]
fn a_title_loses_only_its_checkbox_and_leading_bold_marks() {
    assert_eq!(tasks("- [ ] **Parser:** fix `a_b`"), ["Parser: fix `a_b`|"]);
    for title in ["__init__.py", "**/*.rs and src/**", "[x](x.md) is stale", "2.0"] {
        assert_eq!(tasks(&format!("- {title}")), [format!("{title}|")]);
    }
}

#[test]
fn whole_numbers_may_have_a_point_and_the_input_keeps_its_own() {
    let plan = r#"{"title": "a", "attempts": 2.0, "after": [1e0], "priority": -3.0, "input": [2.0]}"#;
    let task = &parse(plan).expect("it is a plan").tasks[0];
    assert_eq!(json!([task.attempts, task.after, task.priority]), json!([2, [1], -3]));
    assert_eq!(task.input.json().expect("it is JSON").get(), "[2.0]");
    for (written, read) in [
        (r#"{"priority": 3.0}"#, r#"{"priority":3}"#),
        (r#"{"priority": 3.0, "input": 2.0}"#, r#"{"input":2.0,"priority":3}"#),
    ] {
        let changes = super::json::changes(written).expect("they are changes");
        assert_eq!(serde_json::to_string(&changes).expect("they are JSON"), read);
    }
}

#[test]
fn a_mistake_has_its_place_and_its_cause() {
    let second = |task: &str| format!(r#"[{{"title": "a"}}, {task}]"#);
    for (text, words) in [
        (
            second(r#"{"title": "b", "attempts": 2.5}"#),
            "task 2 of the plan (`b`), in line 1: `2.5` is a fraction",
        ),
        (second(r#"{"title": "b", "priority": "high"}"#), "to 2147483647 (in `priority`)"),
        (second(r#"{"title": "b", "needs": "c"}"#), "expected a list (in `needs`)"),
        (second(r#"{"title": "b", "kind": ""}"#), "(`b`), in line 1: the name of a kind is empty"),
        (second("{}"), "task 2 of the plan, in line 1: missing field `title`"),
        (second("7"), "task 2 of the plan, in line 1: a task must be an object"),
        (second("{'title': 'b'}"), "tasks[1]: JSON needs double quotation marks"),
        (second(""), "remove the trailing comma at line 1, column 18"),
        ("{\"title\": \"é\"}\n// b".into(), "remove the comment at line 2, column 1"),
        ("```json\n[]\n```".into(), "remove the fence"),
        ("[{\"title\":".into(), "cut off at line 1"),
        ("- a\n\n- [ ]".into(), "task 2 of the plan, in line 3: the title is empty"),
        ("- title: a\n  after: [1]".into(), "looks like YAML"),
    ] {
        let error = format!("{:#}", parse(&text).err().expect("it is wrong"));
        assert!(error.contains(words), "{text}: {error}");
    }
}

#[test]
fn random_text_is_posted_reported_or_refused() {
    let pieces: Vec<_> =
        "\n|\n|\n- |\n2. |\r|  |\t|\u{a0}|• |```|---|# |> |**|*|[x] |[ ] |\n## Task 1|\n## Notes\n|é|:|<!--|{|\"".split('|').collect();
    let mut random = fastrand::Rng::with_seed(1);
    for _ in 0..5_000 {
        let text: String = (0..random.usize(..16)).map(|_| pieces[random.usize(..pieces.len())]).collect();
        if parse(&text).is_ok_and(|plan| plan.notes.is_empty()) {
            assert_eq!(tasks(&text).concat().matches('é').count(), text.matches('é').count(), "{text:?}");
        }
    }
}
