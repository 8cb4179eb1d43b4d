//! Numbers as people type them, and tests of weak scaling.

use althing_table::Error;
use althing_table::measurements::{Meaning, Measurements, Options};

use crate::read;

fn markdown(header: &str, rows: impl IntoIterator<Item = String>) -> String {
    rows.into_iter().fold(format!("| {header} |\n|---|---|\n"), |text, row| format!("{text}| {row} |\n"))
}

/// The law: however counts and times are written, the points are the same, and a note says how they were read.
#[test]
fn the_style_of_a_cell_does_not_change_its_number() {
    let counts: [fn(u32) -> String; 7] = [
        |k| format!("{k} (default)"),
        |k| format!("auto ({k})"),
        |k| format!("{k} thread{}", if k > 1 { "s" } else { "" }),
        |k| format!("**{k} Workers** (max)"),
        |k| format!("`-j{k}`"),
        |k| format!("N = {k}"),
        |k| format!("{k}\u{d7}"),
    ];
    let times: [fn(u32) -> String; 12] = [
        |t| format!("~{t}s"),
        |t| format!("\u{2248} {t} s"),
        |t| format!("{t}.0 \u{b1} 0.4"),
        |t| format!("{t} +/- 2 sec"),
        |t| format!("{t} s \u{b1} 30 ms"),
        |t| format!("{t}s (1.8x)"),
        |t| format!("{}-{}", t - 2, t + 2),
        |t| format!("{} to {} seconds", t - 1, t + 1),
        |t| format!("{}000 ms \u{2013} {} s", t - 1, t + 1),
        |t| format!("{}m{}.0s", t / 60, t % 60),
        |t| format!("{} min {} s", t / 60, t % 60),
        |t| format!("{}:{:02}", t / 60, t % 60),
    ];
    for (count, time) in counts.iter().flat_map(|count| times.map(|time| (count, time))) {
        let rows = [(1, 128), (2, 64), (8, 16)].map(|(k, t)| format!("{} | {}", count(k), time(t)));
        let text = markdown("Threads | Time (s)", rows);
        let found = read(&text).unwrap_or_else(|error| panic!("{text}{error}"));
        assert_eq!(found.points, [(1.0, 1.0 / 128.0), (2.0, 1.0 / 64.0), (8.0, 1.0 / 16.0)], "{text}");
        assert!(found.notes.iter().any(|note| note.text.contains("in row 3 was read as 128 s")), "{text}");
    }
}

#[test]
fn multipliers_apply_and_rows_without_a_count_are_named() {
    let rows = ["Sequential | 850", "1 | 900", "2 | 1.5k", "4 | 1-3M"].map(String::from);
    let found = read(markdown("Clients | req/s", rows)).expect("it is read");
    assert_eq!(found.points, [(1.0, 900.0), (2.0, 1_500.0), (4.0, 2e6)]);
    assert!(found.warnings[0].text.contains("left out: `Sequential`"), "{found:?}");
    assert!(found.notes[0].text.contains("a range counts as its middle"), "{found:?}");
}

/// The value of a team size does not depend on how the other rows are formatted.
#[test]
fn a_multiplier_applies_to_a_count_in_every_column() {
    let suffixes = ["000", "k", " K", "k clients", "k (max)"];
    for (first, second) in suffixes.iter().flat_map(|first| suffixes.map(|second| (first, second))) {
        let text = markdown("Clients | req/s", [format!("1{first} | 70"), format!("4{second} | 90")]);
        let found = read(&text).unwrap_or_else(|error| panic!("{text}{error}"));
        assert_eq!(found.points, [(1_000.0, 70.0), (4_000.0, 90.0)], "{text}");
        let has_note = found.notes.iter().any(|note| note.text.contains("was read as"));
        assert_eq!(has_note, text.contains(['k', 'K']), "{text}");
    }
}

#[test]
fn a_suffix_that_is_dropped_gets_a_note() {
    for (suffix, is_dropped) in [("m", true), (" GB", true), ("", false), ("x", false), (" threads", false)] {
        let found = read(format!("size,ops\n2{suffix},70\n5{suffix},90\n")).expect("it is read");
        assert_eq!(found.points, [(2.0, 70.0), (5.0, 90.0)]);
        let expected = format!("`2{suffix}` in row 2 was read as k = 2, without its suffix");
        assert_eq!(found.notes.iter().any(|note| note.text == expected), is_dropped, "{found:?}");
    }
}

#[test]
fn the_header_tells_hours_from_minutes_and_a_share_from_a_throughput() {
    assert_eq!(
        read("threads,time (hours)\n1,2:00\n2,0:30\n").expect("it is read").points,
        [(1.0, 0.5), (2.0, 2.0)]
    );
    assert_eq!(
        read("threads,seconds,success rate\n1,8,99\n2,4,98\n").expect("it is read").value_column,
        "seconds"
    );
    assert_eq!(read("threads|ops/s|speedup\n2|1,400|1.9x\n").expect("it is read").points, [(2.0, 1_400.0)]);
}

#[test]
fn a_cell_without_a_single_meaning_is_refused() {
    for row in [
        "2-4 | 5",
        "2 GB | 5",
        "2 x 4 | 5",
        "2 | 5-3",
        "2 | <5",
        "2 | 900+ (timeout)",
        "2 | 5 (ms)",
        "2 | 3 / 4",
        "2 | 5s 2min",
        "2 | 64\u{b2}",
        "2 | crashed (139)",
        "2 | 5 (x3)",
    ] {
        let refused = read(markdown("Threads | Time (s)", ["1 | 9".into(), row.into()]));
        assert!(matches!(refused, Err(Error::NoNumber { row: 4, .. })), "{row}: {refused:?}");
    }
}

#[test]
fn work_that_grows_with_the_team_is_refused() {
    let is_refused = |name: &str, amounts: [u32; 3]| {
        let rows = [(1, 8), (2, 9), (4, 10)].into_iter().zip(amounts);
        let text = rows.fold(format!("ranks,{name},elapsed\n"), |text, ((k, time), amount)| {
            format!("{text}{k},{amount},{time}\n")
        });
        read(text).is_err_and(|error| matches!(error, Error::GrowingWork { .. } | Error::UnevenWork { .. }))
    };
    assert!(is_refused("voxels", [100, 200, 405]) && is_refused("problem size", [100, 126, 159]));
    assert!(
        !is_refused("cells", [100, 100, 100])
            && !is_refused("memory", [100, 200, 400])
            && !is_refused("run", [1, 2, 3])
    );
    assert!(is_refused("samples", [100, 200, 400]));
    assert!(!is_refused("cputime", [100, 200, 400]));

    // These times fall too fast for a job that grows.
    assert!(read("nodes,tasks,seconds\n1,32,80\n2,64,44\n4,128,26\n").is_ok());
}

#[test]
fn the_chosen_work_is_divided_by_the_run_time() {
    let mut options = Options::default();
    options.work = Some("size".into());
    let found = Measurements::read(b"size,p,time\n100,1,8\n200,2,10\n", &options).expect("it is read");
    assert_eq!((found.meaning, found.points), (Meaning::Throughput, vec![(1.0, 12.5), (2.0, 20.0)]));
    let in_millions = Measurements::read(b"size,p,time\n1M,1,8\n2M,2,10\n", &options).expect("it is read");
    assert_eq!(in_millions.points, [(1.0, 0.125), (2.0, 0.2)]);
    assert_eq!(in_millions.notes[0].text, "the work is counted in the unit `M`");
    let share = Measurements::read(b"size,p,time\n100,1,8\n100,2,10\n", &options);
    assert_eq!(share, Err(Error::UnevenWork { name: "size".into() }));
    assert!(Measurements::read(b"size,p,time\n1000,1,8\n9261,8,10\n", &options).is_ok(), "a grid is rounded");
    assert!(Measurements::read(b"size,p,ops/s\n100,1,8\n200,2,10\n", &options).is_err());
}
