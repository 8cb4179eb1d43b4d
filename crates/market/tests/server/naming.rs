//! Keys that look like numbers.

use serde_json::json;

use crate::common::Server;

#[test]
fn a_number_keeps_its_meaning_and_a_prefix_names_the_key() {
    let server = Server::start(&[]);
    server.must("/v1/tasks", &json!(["1", "b", "2", "key:b"].map(|key| json!({ "title": "t", "key": key }))));
    let warning = |arguments: &[&str]| {
        let output = server.run(arguments);
        assert!(output.status.success(), "{output:?}");
        String::from_utf8_lossy(&output.stderr).into_owned()
    };
    let field = |task: u64, name: &str| server.get(&format!("/v1/tasks/{task}")).1[name].clone();
    for command in ["tasks 2", "edit 2 --priority 1", "retry 2", "edit 1 --after 2"] {
        let said = warning(&Vec::from_iter(command.split(' ')));
        assert!(said.contains("For task 3, which has the key `2`, write key:2"), "{command}: {said}");
    }
    assert_eq!(warning(&["edit", "1", "--after", "key:2,4"]), "");
    assert_eq!(field(1, "after"), json!([3, 4]));
    assert_eq!(warning(&["post", "--title", "t", "--after", "key:2"]), "");
    assert_eq!(field(5, "after"), json!([3]));
    assert_eq!(warning(&["cancel", "key:2", "key:b"]), "");
    assert_eq!([2, 3, 4].map(|task| field(task, "state")), ["open", "cancelled", "cancelled"]);
    assert!(warning(&["cancel", "2"]).contains("`2` means task 2"));
    assert_eq!(field(2, "state"), "cancelled");
    assert_eq!(server.get("/v1/tasks").1["last"], 5, "looking up a key adds no task");

    warning(&["post", "--title", "t", "--key", "001"]);
    assert!(warning(&["tasks", "001"]).contains("`001` means task 1. For task 6"));
    let file = server.folder.path().join("plan.json");
    std::fs::write(&file, r#"[{"title": "x", "key": "6"}, {"title": "y", "after": [6]}]"#)
        .expect("there is room");
    assert!(warning(&["post", &file.to_string_lossy()]).contains("6 means task 6. For task 7"));
}
