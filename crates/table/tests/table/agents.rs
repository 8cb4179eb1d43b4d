//! A column whose name or cells say time, rate or percentage is never taken for the agents, and ordinary ones still are.

use althing_table::measurements::{AGENTS, Meaning, Measurements, Options};
use althing_table::{Choice, Error};
use althing_test_support::sized;
use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::select;

use crate::read;

const SIZES: [u32; 4] = [1, 2, 4, 8];
/// Names that say that a column has the agents.
const TEAMS: [&str; 14] = [
    "threads",
    "n_jobs",
    "k",
    "N",
    "workers",
    "worker(s)",
    "CPU(s)",
    "cpu",
    "num gpus",
    "Concurrency",
    "-j",
    "load",
    "team size",
    "nproc",
];
/// Names that have the agents if no other column can. Most contain a word that may also mean a time or a rate.
const LEFT_OVER: [&str; 21] = [
    "t",
    "T",
    "-t",
    "n_t",
    "s",
    "width",
    "host(s)",
    "threads (t)",
    "real cores",
    "runtime threads",
    "min threads",
    "jobs at a time",
    "Thread(s) per core",
    "thread_id",
    "crates",
    "US nodes",
    "GPU's",
    "full-time staff",
    "real-time threads",
    "runtime.GOMAXPROCS",
    "Efficiency cores",
];
const SUBJECTS: [&str; 11] =
    ["", "cpu", "gpu", "worker", "thread", "job", "load", "node", "user", "total", "queue"];
const QUANTITIES: [&str; 28] = [
    "time",
    "time (s)",
    "seconds",
    "ms",
    "duration",
    "elapsed",
    "latency",
    "p99",
    "uptime",
    "rate",
    "per second",
    "/s",
    "qps",
    "throughput",
    "mb s",
    "speedup",
    "%",
    "(%)",
    "percent",
    "pct",
    "usage",
    "utilization",
    "efficiency",
    "runtime",
    "run time",
    "ops",
    "ms per thread",
    "ops per thread",
];
const UNITS: [&str; 10] = ["%", " %", " s", "ms", " min", "/s", " req/s", " MB/s", " qps", " Mbps"];

#[derive(Clone, Debug)]
struct Column {
    name: String,
    cells: [String; 4],
}

impl Column {
    fn new(name: &str, values: [u32; 4], unit: &str) -> Self {
        Self { name: name.into(), cells: values.map(|value| format!("{value}{unit}")) }
    }
}

fn table(columns: &[Column]) -> String {
    let line =
        |cell: &dyn Fn(&Column) -> String| columns.iter().map(cell).collect::<Vec<_>>().join(",") + "\n";
    let rows = (0..SIZES.len()).map(|row| line(&|column| column.cells[row].clone()));
    line(&|column| column.name.clone()) + &rows.collect::<String>()
}

/// A time, a rate or a percentage. Its numbers may look just like team sizes.
fn results() -> impl Strategy<Value = Column> {
    let values = || select(vec![SIZES, [99, 188, 352, 640], [80, 44, 26, 17]]);

    let spellings: Vec<fn(String) -> String> = vec![
        |name| name,
        |name| name.replace(' ', "_"),
        |name| name.replace(' ', "-").to_uppercase(),
        |name| {
            name.split(' ')
                .filter(|word| !word.is_empty())
                .map(|word| word[..1].to_uppercase() + &word[1..])
                .collect()
        },
    ];
    let by_name = (select(&SUBJECTS[..]), select(&QUANTITIES[..]), select(spellings), values()).prop_map(
        |(subject, quantity, spell, values)| {
            Column::new(&spell(format!("{subject} {quantity}").trim().into()), values, "")
        },
    );

    let names = select([&TEAMS[..], &LEFT_OVER].concat());
    let by_cells = (names, values(), select(&UNITS[..]))
        .prop_map(|(name, values, unit)| Column::new(name, values, unit));
    prop_oneof![2 => by_name, 1 => by_cells]
}

fn measured() -> impl Strategy<Value = Column> {
    select(vec![
        Column::new("elapsed", [100, 65, 48, 39], ""),
        Column::new("ops/s", [10, 15, 21, 26], ""),
        Column::new("latency", [10, 13, 19, 31], ""),
    ])
}

fn sizes(read: &Measurements) -> Vec<u32> {
    read.points.iter().map(|(k, _)| *k as u32).collect()
}

proptest! {
    #![proptest_config(ProptestConfig { cases: sized(256, 10_000), failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn a_table_of_results_alone_is_refused(
        columns in (vec(results(), 1..=2), measured())
            .prop_map(|(results, measured)| [results, vec![measured]].concat())
            .prop_shuffle(),
    ) {
        let text = table(&columns);
        prop_assert!(read(&text).is_err(), "{}{:?}", text, read(&text));
    }

    #[test]
    fn results_do_not_displace_the_agents(
        team in select(&TEAMS[..]), results in vec(results(), 1..=2), measured in measured(), shift in 0..4_usize,
    ) {
        let mut options = Options::default();
        options.value = Some(measured.name.clone());
        prop_assume!(results.iter().all(|result| result.name != measured.name));

        let mut columns = [results, vec![Column::new(team, SIZES, ""), measured]].concat();
        let shift = shift % columns.len();
        columns.rotate_left(shift);

        let text = table(&columns);
        let found = Measurements::read(text.as_bytes(), &options).map(|read| (sizes(&read), read.agents_column));
        prop_assert_eq!(found, Ok((SIZES.to_vec(), team.into())), "{}", text);
    }
}

#[test]
fn ordinary_names_of_agents_are_read() {
    for name in TEAMS.into_iter().chain(LEFT_OVER) {
        for teams in [SIZES, [8, 4, 2, 1], [64, 128, 256, 512]] {
            for value in ["elapsed", "ops/s", "latency"] {
                let text = table(&[Column::new(name, teams, ""), Column::new(value, [90, 70, 60, 55], "")]);
                assert_eq!(read(&text).map(|read| sizes(&read)), Ok(teams.to_vec()), "{text}");
            }
        }
    }
}

#[test]
fn the_refusal_offers_the_choice_of_a_column_which_overrides_it() {
    for (text, name) in [
        ("setup,time (s),ops/s\nsort/1,90,11\nsort/2,50,20\n", "time (s)"),
        ("setup,t,ops/s\nsort/1,90,11\nsort/2,50,20\n", "t"),
        ("user(s),real\n90.5,91\n92.5,50\n", "user(s)"),
        ("memory,seconds,speedup\n210,90,1\n260,50,1.8\n", "memory"),
        ("rate,throughput\n100,99\n200,180\n", "rate"),
        ("load,throughput\n25%,99\n50%,180\n", "load"),
        ("cpu_load,seconds\n99,90\n180,50\n", "cpu_load"),
        ("command,mean,median,parameter_delay\nping,2,2,10\nping,3,3,20\n", "parameter_delay"),
    ] {
        assert_eq!(read(text).map_err(|error| error.choice()), Err(Some(Choice::Column(AGENTS))), "{text}");

        let mut options = Options::default();
        options.agents = Some(name.into());
        let chosen = Measurements::read(text.as_bytes(), &options).map(|read| read.agents_column);
        assert_eq!(chosen, Ok(name.into()), "{text}");
    }
}

#[test]
fn the_only_column_that_can_have_the_agents_needs_no_known_name() {
    for (text, name) in [
        ("Hilos,seconds\n1,90\n2,50\n", "Hilos"),
        ("Hilos,seconds,loss\n1,90,0.4\n2,50,0.3\n", "Hilos"),
        ("seconds,Hilos\n90,1\n50,2\n", "Hilos"),
        ("run,Hilos,host,seconds,speedup\n1,1,a,90,1\n2,2,a,50,1.8\n", "Hilos"),
        ("setup,time (s),ops/s\nworkers=1,90,11\nworkers=2,50,20\n", "setup"),
    ] {
        assert_eq!(read(text).map(|read| (sizes(&read), read.agents_column)), Ok((vec![1, 2], name.into())));
    }
}

#[test]
fn a_name_that_only_mentions_agents_does_not_have_them() {
    let agents = |text| read(text).map(|read| read.agents_column);
    assert_eq!(agents("jobs,worker_rss,seconds\n1,99,90\n2,180,50\n"), Ok("jobs".into()));
    assert_eq!(agents("memory,Spark executors,seconds\n8,1,90\n9,2,50\n"), Ok("Spark executors".into()));
    assert_eq!(agents("jobs,real,user\n1,90,89.5\n2,50,93.1\n"), Ok("jobs".into()));
    assert_eq!(agents("threads,cpu,seconds\n1,99,90\n2,180,50\n"), Ok("threads".into()));

    let undecided = agents("jobs,cpu,seconds\n1,99,90\n2,180,50\n");
    assert!(matches!(undecided, Err(Error::AmbiguousColumn { role: AGENTS, .. })), "{undecided:?}");
}

/// The law: whatever two settings are called, and whichever column the user names, one of them never passes for the team.
#[test]
fn a_scan_over_two_kinds_of_agents_is_refused() {
    let rows = "1,1,100\n1,2,55\n2,1,56\n2,2,33\n4,1,32\n4,2,21\n";
    for second in
        ["Threads (t)", "threads", "OMP_NUM_THREADS", "jobs", "Hilos", "worker(s)", "t", "real cores"]
    {
        for (agents, value) in [(None, None), (None, Some("3")), (Some("1"), Some("3"))] {
            let mut options = Options::default();
            options.agents = agents.map(Into::into);
            options.value = value.map(Into::into);

            let read = Measurements::read(format!("Ranks (r),{second},seconds\n{rows}").as_bytes(), &options);
            assert!(read.is_err(), "{second}, {options:?}: {read:?}");
        }
    }
}

#[test]
fn a_name_that_ends_in_s_is_a_rate_only_after_a_unit_of_work() {
    let reading = |name| read(format!("threads,{name}\n1,8\n2,4\n")).map(|read| (read.meaning, read.unit));

    for rate in [
        "mb_s",
        "tok_s",
        "req_s",
        "MB s",
        "MiB_s",
        "readMbS",
        "write_gb_sec",
        "tokens_s",
        "ops_s",
        "rows_s",
        "avg_images_s",
        "tok_s_mean",
    ] {
        assert_eq!(reading(rate), Ok((Meaning::Throughput, None)), "{rate}");
    }
    for time in
        ["time_s", "wall_s", "build_s", "load_rows_s", "tokens (s)", "time_1_gb_s", "first_tok_s", "plan_b_s"]
    {
        assert_eq!(reading(time), Ok((Meaning::Time, Some("s".into()))), "{time}");
    }
    assert_eq!(reading("latency_req_s"), Ok((Meaning::Latency, Some("s".into()))));
}
