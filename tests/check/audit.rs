//! Audits of recordings that were made by hand.

mod restarts;

use std::fs;
use std::path::PathBuf;

use althing::observe::{Cause, History, Step};
use althing::recording::{Line, Start, VERSION};
use althing::{Durable, Event, Machine, NodeId, Op, Outbox, Persistent};
use althing_check::audit::{AuditError, Audited, Violation};
use althing_check::{Cluster, Register};
use serde::{Deserialize, Serialize};

/// Tells the other node about each number, and keeps the sum of what it was told. A restart sends that sum.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Adder {
    other: NodeId,
    sum: Persistent<Sum>,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
struct Sum(u64);

impl Durable for Sum {
    type Write = u64;

    fn apply(&mut self, more: &u64) {
        self.0 += more;
    }
}

impl Machine for Adder {
    type Config = NodeId;
    type Durable = Sum;
    type Input = u64;
    type Message = u64;
    type Timer = ();
    type Output = u64;

    fn restart(other: NodeId, sum: Sum, out: &mut Outbox<Self>) -> Self {
        if sum.0 > 0 {
            out.send(other, sum.0);
        }
        Self { other, sum: Persistent::restored(sum) }
    }

    fn durable(&self) -> Sum {
        (*self.sum).clone()
    }

    fn step(&mut self, event: Event<Self>, out: &mut Outbox<Self>) {
        match event {
            Event::Input(number) => out.send(self.other, number),
            Event::Message { message, .. } => {
                self.sum.record(message, out);
                out.output(self.sum.0);
            }
            Event::Timer(()) => {}
        }
    }
}

/// What was sent so far, and whether something arrived too early, or a restart has lost a sum.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
struct Seen {
    sent: Vec<u64>,
    is_early: bool,
    has_forgotten: bool,
}

impl History<Adder> for Seen {
    fn observe(&mut self, step: &Step<'_, Adder>) {
        match &step.cause {
            Cause::Event(Event::Input(number)) => self.sent.push(*number),
            Cause::Event(Event::Message { message, .. }) => self.is_early |= !self.sent.contains(message),
            Cause::Event(Event::Timer(())) => {}
            Cause::Restart => self.has_forgotten |= step.after.sum.0 < step.disk.0,
        }
    }
}

/// Two nodes that are recorded.
struct Run {
    machines: [Adder; 2],
    texts: [String; 2],
}

fn nodes() -> [NodeId; 2] {
    [0, 1].map(|number| NodeId::new(number).expect("it is small"))
}

impl Run {
    fn new() -> Self {
        let start = |node| Adder::restart(node, Sum::default(), &mut Outbox::new());
        let [first, second] = nodes();
        let mut run = Self { machines: [start(second), start(first)], texts: Default::default() };
        (0..2).for_each(|node| run.start(node, 0, 0));
        run
    }

    fn start(&mut self, node: usize, at: u64, sum: u64) {
        let (config, disk) = (nodes()[1 - node], Sum(sum));
        let mut out = Outbox::new();
        self.machines[node] = Adder::restart(config, disk.clone(), &mut out);
        let effects: Vec<Op<Adder>> = out.drain().collect();
        let start = Start { althing_recording: VERSION, node: nodes()[node], at, config, disk, effects };
        self.texts[node] += &(serde_json::to_string(&start).expect("it is plain data") + "\n");
    }

    fn step(&mut self, node: usize, at: u64, synced: bool, event: Event<Adder>) {
        let mut out = Outbox::new();
        self.machines[node].step(event.clone(), &mut out);
        let effects: Vec<_> = out.drain().collect();
        let line = Line { at, synced, event, effects };
        self.texts[node] += &(serde_json::to_string(&line).expect("it is plain data") + "\n");
    }

    /// The first node sends a number, and the second gets it a moment later, but its clock may be wrong.
    fn send(&mut self, number: u64, at: u64, arrives: u64) {
        self.step(0, at, false, Event::Input(number));
        self.step(1, arrives, true, Event::Message { from: nodes()[0], message: number });
    }

    fn audit(&self) -> Result<Audited, AuditError> {
        let cluster = Cluster::<Adder, Seen>::recorded()
            .always("NothingIsEarly", |view| !view.history().is_early)
            .always("NothingIsForgotten", |view| !view.history().has_forgotten)
            .each_node("SmallSums", |node| node.disk.0 < 1_000)
            .each_step("NoSevens", |step| !step.sends().any(|(_, _, number)| *number == 7));
        self.audit_by(&cluster)
    }

    fn audit_by<H: History<Adder>>(&self, cluster: &Cluster<Adder, H>) -> Result<Audited, AuditError> {
        let name = std::thread::current().name().expect("tests have names").replace(':', "-");
        let folder = std::env::temp_dir().join(format!("althing-audit-{}-{name}", std::process::id()));
        fs::create_dir_all(&folder).expect("there is room");
        let files = ["0.jsonl", "1.jsonl"].map(|name| folder.join(name));
        for (file, text) in files.iter().zip(&self.texts) {
            fs::write(file, text).expect("there is room");
        }
        let audited = cluster.audit(files);
        fs::remove_dir_all(folder).expect("it is ours");
        audited
    }

    /// The server, the line and the rule.
    fn violation(&self) -> (u32, u64, &'static str) {
        match self.audit() {
            Err(AuditError::Violated(Violation { node, line, rule, .. })) => (node.get(), line, rule),
            other => panic!("there is no violation: {other:?}"),
        }
    }
}

#[test]
fn a_run_with_restarts_conforms() {
    let mut run = Run::new();
    (1..=5).for_each(|number| run.send(number, number * 10, number * 10 + 1));
    run.start(1, 60, 15);
    run.send(6, 70, 71);
    let audited = run.audit().expect("nothing is wrong");
    assert_eq!((audited.servers.len(), audited.starts, audited.steps, audited.skipped), (2, 3, 12, 0));
}

#[test]
fn no_message_arrives_before_it_was_sent_even_if_clocks_differ() {
    let mut run = Run::new();
    (1..=5).for_each(|number| run.send(number, 3_000_000 + number, number));
    run.audit().expect("nothing is wrong");
    // But a message that was never sent is not waited for forever.
    run.step(1, 10, false, Event::Message { from: nodes()[0], message: 99 });
    assert_eq!(run.violation(), (1, 7, "NothingIsEarly"));
}

#[test]
fn the_first_broken_rule_is_named_with_its_line() {
    let mut run = Run::new();
    run.send(5, 10, 11);
    run.send(7, 20, 21);
    assert_eq!(run.violation(), (0, 3, "NoSevens"));
    let mut run = Run::new();
    run.send(999, 10, 11);
    run.send(1, 20, 21);
    assert_eq!(run.violation(), (1, 3, "SmallSums"));
}

#[test]
fn a_server_that_does_something_else_is_named() {
    let mut run = Run::new();
    (1..=5).for_each(|number| run.send(number, number * 10, number * 10 + 1));
    let honest = run.texts.clone();
    run.texts[1] = honest[1].replace(r#"{"output":6}"#, r#"{"output":5}"#);
    assert_eq!(run.violation(), (1, 4, "Contract"));
    // What it did is judged, too.
    run.texts = honest;
    run.texts[0] = run.texts[0].replace(r#""message":4"#, r#""message":7"#);
    assert_eq!(run.violation(), (0, 5, "NoSevens"));
}

#[test]
fn a_restart_may_lose_only_what_was_not_synced() {
    let mut run = Run::new();
    run.send(1, 10, 11);
    run.send(2, 20, 21);
    let crashed = run.texts.clone();
    run.start(1, 30, 1);
    run.audit().expect("the second write was not durable yet");
    run.texts = crashed;
    run.start(1, 30, 0);
    assert_eq!(run.violation(), (1, 4, "NothingIsForgotten"));
}

#[test]
fn recordings_need_not_be_complete() {
    let mut run = Run::new();
    (1..=3).for_each(|number| run.send(number, number * 10, number * 10 + 1));
    run.start(0, 35, 0);
    run.start(1, 35, 6);
    run.send(4, 40, 41);
    let lines: Vec<_> = run.texts[1].lines().skip(2).collect();
    run.texts[1] = lines.join("\n") + "\n" + &lines[0][..20];
    let audited = run.audit().expect("what is there is right");
    assert_eq!((audited.starts, audited.steps, audited.skipped), (3, 5, 2));

    run.texts[1] = run.texts[1].replace(r#""event":{"message":{"from":0,"message":4}}"#, r#""event":4"#);
    assert!(matches!(run.audit(), Err(AuditError::Malformed { line: 4, .. })));
    run.texts = [String::new(), "whatever\n".into()];
    assert!(matches!(run.audit(), Err(AuditError::Nothing)));
}

#[test]
fn every_line_is_counted_wherever_a_file_is_cut() {
    let mut run = Run::new();
    (1..=2).for_each(|number| run.send(number, number * 10, number * 10 + 1));
    run.start(1, 25, 3);
    (3..=4).for_each(|number| run.send(number, number * 10, number * 10 + 1));
    let complete = run.texts[1].clone();

    for missing in 0..=complete.lines().count() {
        run.texts[1] = complete.split_inclusive('\n').skip(missing).collect();
        let audited = run.audit().expect("what is there is right");
        let lines = run.texts.concat().lines().count() as u64;
        assert_eq!(audited.starts + audited.steps + audited.skipped, lines, "without {missing} lines");
    }
}

#[test]
fn an_audit_skips_goals_and_refuses_linearizability() {
    let cluster = Cluster::<Adder>::recorded().eventually("Never", |_| false);
    Run::new().audit_by(&cluster).expect("goals are not checked");

    let cluster = Cluster::<Adder>::recorded().linearizable(Register(0), |number| Some(Some(number)), Some);
    let refusal = Run::new().audit_by(&cluster).expect_err("it cannot be judged").to_string();
    assert!(refusal.contains("an audit cannot judge linearizable()"), "{refusal}");
}

#[test]
fn a_missing_file_is_named() {
    let audited = Cluster::<Adder>::recorded().audit([PathBuf::from("no/such.jsonl")]);
    let error = audited.expect_err("it does not exist").to_string();
    assert!(error.starts_with("no/such.jsonl: "), "{error}");
}
