//! Reads the ledger's source for what would keep the proof of one record from holding for all.

use anyhow::{Result, ensure};

use crate::job::Job;
use crate::specs::read;

/// The code that checks or changes a record.
const FILES: [&str; 3] = ["store/mod", "decide", "record"];
/// With these, code could depend on the size of a map or a set, and behave differently in a larger ledger.
const SEARCHES: &str = ".len( .iter .count( .is_empty( .after .touches .tasks( .agents( .records( .accounts( .index( \
                        .index. .agents. .dependents( .able( .count_able( .open_to( .tasks_after(";
/// The lines that detach a task. They do the same for any number of dependencies but 0, and the proof covers 0 and 1.
const DETACHING: [&str; 2] = ["if known.terms.after.is_empty() {", "self.terms.after.clear();"];
const LOOPS: [&str; 3] = ["for ", "while ", "loop "];
/// The last two are shortcuts for the first two.
const BY_KEY: [&str; 6] =
    ["get(&task)", "get_mut(&task)", "insert(task,", "remove(&task)", "last_key_value()", "last_entry()"];

const FIELDS: [&str; 4] = ["tasks", "agents", "forgotten", "index"];

pub(crate) fn job<'a>() -> Job<'a> {
    Job::new("award/store", "tested", || {
        FILES.iter().try_for_each(|file| check(&format!("src/contract_net/ledger/{file}.rs")))?;
        check_fields()?;
        Ok("the code that checks or changes a record has no loop, and finds it by its key".into())
    })
}

/// The harness would begin with only one value of a new field, and a visible field could be written anywhere.
fn check_fields() -> Result<()> {
    let source = read("src/contract_net/ledger/store/mod.rs")?;
    let body =
        source.lines().skip_while(|line| *line != "pub struct Ledger {").take_while(|line| *line != "}");
    let code = body.map(str::trim).filter(|line| !line.starts_with(['/', '#']));
    let fields: Vec<_> = code.filter_map(|line| Some(line.split_once(':')?.0)).collect();
    ensure!(fields == FIELDS, "the proof needs the private fields {FIELDS:?}, but the ledger has {fields:?}");
    Ok(())
}

fn check(path: &str) -> Result<()> {
    let source = read(path)?;
    let lines = source.lines().map(str::trim).filter(|line| !line.starts_with("//"));
    let code: String = lines.filter(|line| !line.starts_with("impl") && !DETACHING.contains(line)).collect();
    for text in SEARCHES.split(' ').chain(LOOPS) {
        ensure!(!code.contains(text), "{path} has `{}`, but may only look at one record", text.trim());
    }
    let is_by_key = |call: &str| BY_KEY.iter().any(|it| call.starts_with(it));
    ensure!(code.split(".tasks.").skip(1).all(is_by_key), "{path} does not find a record by its key");
    ensure!(!code.contains("mut self.tasks"), "{path} lets other code write to the records");
    Ok(())
}
