//! The backup that a server advises after the deletion of its folder succeeds, although its clients go on.

use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::Duration;
use std::{fs, thread};

use althing_test_support::sized;
use serde_json::json;

use crate::common::{Server, until};

#[test]
fn a_busy_server_without_its_folder_saves_every_confirmed_task() {
    let mut server = Server::start(&[]);
    let folder = server.folder.path().to_owned();
    let clients = sized(16, 200);
    let batches = sized(1, 50);
    for _ in 0..batches {
        server.must("/v1/tasks", &json!(vec![json!({ "title": "early" }); 1_000]));
    }

    let confirmed = AtomicUsize::new(batches * 1_000);
    let refused = AtomicUsize::new(0);
    let is_over = AtomicBool::new(false);
    let keep_busy = |agent: usize| {
        // The bound ends the thread if the test has failed.
        for _ in (0..5_000).take_while(|_| !is_over.load(Ordering::Relaxed)) {
            let is_confirmed = server.post("/v1/tasks", &json!({ "title": "late" })).0 < 300;
            if is_confirmed { &confirmed } else { &refused }.fetch_add(1, Ordering::Relaxed);
            server.post("/v1/work", &json!({ "agent": agent.to_string() }));
            assert_eq!(server.get("/v1/tasks/1").0, 200);
            thread::sleep(Duration::from_millis(50));
        }
    };

    let backup = thread::scope(|scope| {
        for agent in 0..clients {
            scope.spawn(move || keep_busy(agent));
        }
        until("the clients are busy", || confirmed.load(Ordering::Relaxed) > batches * 1_000 + clients);

        // The server may create a file while the folder is being emptied.
        until("the folder is deleted", || fs::remove_dir_all(folder.join("data")).is_ok());
        until("posts are refused", || refused.load(Ordering::Relaxed) > clients);
        let backup = server.command(&["backup", "saved"]).current_dir(&folder).output();
        is_over.store(true, Ordering::Relaxed);
        backup.expect("it runs")
    });
    assert!(backup.status.success(), "{backup:?}");

    server.stop();
    let restore = server.command(&["restore", "saved", "--data", "data"]).current_dir(&folder).output();
    assert!(restore.expect("it runs").status.success());
    server.restart();

    // A post whose answer was lost in the deletion may be there, too.
    let saved = server.get("/v1/tasks?limit=1").1["unfinished"].as_u64().expect("it is a number") as usize;
    let confirmed = confirmed.into_inner();
    assert!((confirmed..=confirmed + clients).contains(&saved), "{saved} of {confirmed}");
}
