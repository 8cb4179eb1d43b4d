//! Tables as particular programs write them, and tables that must be refused.

use althing_table::measurements::Meaning::{Latency, Throughput, Time};
use althing_table::measurements::{Measurements, Options, VALUE};
use althing_table::{Choice, Error, MAX_BYTES};

use crate::read;

#[test]
fn tables_of_many_programs_are_read() {
    for text in [
        ",threads,seconds\n0,1,1024.0\n1,2,0.5\n",
        "   threads  seconds\n0        1   1024.0\n1        2      0.5\n",
        "  threads seconds\n1       1  1024.0\n2       2     0.5\n",
        "\"\",\"threads\",\"seconds\"\n\"1\",1,1024\n\"2\",2,0.5\n",
        "# threads seconds\n1.000000e+00 1.024000e+03\n2.000000e+00 5.000000e-01\n",
        "# made by hand\n# threads,seconds\n1,1024\n#3,7\n2,.5\n",
        "threads time (s)\n1 1024\n2 0,5\n",
        "number of threads   run time\n1                   1024 s\n2                   500 ms\n",
        "sep=;\nthreads;elapsed\n1;0:17:04\n2;0:00:00,5\n",
        "```csv\nthreads,seconds\n1,1024\nthreads,seconds\n2,0.5\n```\nSource: a test\n",
        "Runs,7\nHost,big\n\nthreads,seconds\n1,1024\n2,0.5\nAverage,512.25\n",
        " threads | seconds\n---------+--------\n       1 |    1024\n       2 |     0.5\n(2 rows)\n",
        "+---+---+\n| threads | seconds |\n+---+---+\n| 1 | 1024 |\n| 2 | 0.5 |\n+---+---+\n",
        "shape: (2, 2)\n┌─────┬─────┐\n│ threads ┆ seconds │\n│ --- ┆ --- │\n│ i64 ┆ f64 │\n╞═════╪═════╡\n│ 1 ┆ 1024.0 │\n│ 2 ┆ 0.5 │\n└─────┴─────┘\n",
        "| host | memory |\n|-|-|\n| a | 4 |\n\nThen:\n\n| threads | seconds |\n|-|-|\n| 1 | 1024 |\n| 2 | **0.5** |\n",
        "nodes,threads,user time,wall time,speed-up\n4,1,9,1024,1\n4,2,9,0.5,2048\n",
    ] {
        let found = read(text).map(|it| (it.meaning, it.points));
        assert_eq!(found, Ok((Time, vec![(1.0, 1.0 / 1024.0), (2.0, 2.0)])), "{text}");
    }
}

#[test]
fn the_header_says_what_was_measured() {
    for (header, meaning) in [
        ("k,x", Throughput),
        ("agents,tasks per hour", Throughput),
        ("Connections,Requests/sec", Throughput),
        ("numThreads,opsPerSecond", Throughput),
        ("worker(s),speedup", Throughput),
        ("size,TPS", Throughput),
        ("worker(s),ops/s", Throughput),
        ("People,Story points", Throughput),
        ("Developers,Features per month", Throughput),
        ("p,T(p)", Time),
        ("procs,Time(s)", Time),
        ("j,time (min)", Time),
        ("users,runtime_ms", Time),
        ("VUs,Avg. response time [ms]", Latency),
        ("concurrency,time per request", Latency),
    ] {
        let found = read(format!("{header}\n1,8\n2,4\n")).map(|it| (it.meaning, it.points[1].0, it.warnings));
        assert_eq!(found, Ok((meaning, 2.0, Vec::new())), "{header}");
    }
    assert_eq!(read("users,latency\n1,8\n6,4\n").expect("read").points, [(1.0, 0.125), (6.0, 1.5)]);
    let chosen = |text| read(text).expect("read").value_column;
    assert_eq!(chosen("users,latency,errors/s,req/s\n1,2,3,4\n"), "req/s");
    assert_eq!(chosen("users,p99 latency,mean latency,latency stddev\n1,2,3,4\n"), "mean latency");
}

#[test]
fn a_name_that_says_nothing_is_refused_however_its_values_move() {
    for name in ["score", "ttfb", "result", "Tiempo"] {
        for rows in ["1,2\n2,3\n", "1,3\n2,2\n", "1,2\n2,3\n4,1\n"] {
            let choice = read(format!("users,{name}\n{rows}")).map_err(|error| error.choice());
            assert_eq!(choice, Err(Some(Choice::Meaning)), "{name}: {rows}");
        }
    }
}

#[test]
fn a_throughput_per_agent_is_multiplied_by_those_agents() {
    for header in ["threads,ops/s per thread", "n_threads,ops/s/thread", "Processes,Per-process throughput"] {
        let points = read(format!("{header}\n1,8\n2,7\n")).map(|read| read.points);
        assert_eq!(points, Ok(vec![(1.0, 8.0), (2.0, 14.0)]), "{header}");
    }
    assert!(matches!(read("threads,ops/s per node\n1,8\n2,7\n"), Err(Error::PerAgent { .. })));
}

#[test]
fn a_constant_column_does_not_change_what_is_measured() {
    for measured in ["ops/s", "elapsed", "p99 latency", "speedup", "requests"] {
        let expected = read(format!("threads,{measured}\n1,4\n2,7\n")).expect("read");
        for constant in ["rate", "duration", "mean latency", "runtime", "payload"] {
            for text in [
                format!("threads,{constant},{measured}\n1,30,4\n2,30,7\n"),
                format!("{measured},run,threads,{constant}\n4,1,1,30\n7,2,2,30\n"),
            ] {
                let found = read(&text).unwrap_or_else(|error| panic!("{text}{error}"));
                assert_eq!((found.meaning, &found.points), (expected.meaning, &expected.points), "{text}");
            }
        }
    }
}

#[test]
fn a_constant_is_the_measurement_if_no_other_column_can_be() {
    let value = |others| {
        read(format!("threads,seconds,{others}\n1,30,2,5\n2,30,1,6\n")).map(|read| read.value_column)
    };
    assert_eq!(value("run,errors"), Ok("seconds".into()));
    assert_eq!(value("reads,writes").map_err(|error| error.choice()), Err(Some(Choice::Column(VALUE))));
    assert_eq!(value("score,stddev").map_err(|error| error.choice()), Err(Some(Choice::Meaning)));

    let choices: [fn(&mut Options); 3] = [
        |options| options.value = Some("seconds".into()),
        |options| options.work = Some("ops".into()),
        |options| options.meaning = Some(Time),
    ];
    for choose in choices {
        let mut options = Options::default();
        choose(&mut options);
        let found = Measurements::read(b"threads,seconds,ops\n1,30,4\n2,30,7\n", &options).expect("read");
        assert_eq!(found.value_column, "seconds", "{options:?}");
    }
}

#[test]
fn the_decimal_mark_is_proven_by_another_cell() {
    let values = |rows: &str| {
        read(format!("k;ops\n{rows}")).map(|it| it.points.iter().map(|it| it.1).collect::<Vec<_>>())
    };
    assert_eq!(values("1;1,234\n2;2,5\n"), Ok(vec![1.234, 2.5]));
    assert_eq!(values("1;1,234\n2;2.5\n"), Ok(vec![1234.0, 2.5]));
    assert_eq!(values("1;1.234\n2;1.234.567\n"), Ok(vec![1234.0, 1_234_567.0]));
    assert_eq!(values("1;1,234\n2;0,567\n"), Ok(vec![1.234, 0.567]));
    assert_eq!(values("1,5;1.234\n2;12\n"), Ok(vec![1234.0, 12.0]));
    assert_eq!(values("1;12,34,567\n"), Ok(vec![1_234_567.0]));
    assert_eq!(values("1;1\n2;1.887\n").map_err(|error| error.choice()), Err(Some(Choice::DecimalMark)));
}

#[test]
fn other_encodings_are_refused_with_the_line_and_the_remedy() {
    let unmarked_utf16: Vec<_> = "k,ops\n1,2\n".encode_utf16().flat_map(u16::to_le_bytes).collect();
    let windows_1252 = b"k;latency\r\n1;2 \xb5s\r\n".to_vec();
    let workbook = b"PK\x03\x04\x14\x00".to_vec();

    for (bytes, line) in [(unmarked_utf16, 1), (windows_1252, 2), (workbook, 1)] {
        let said = read(bytes).expect_err("it is not UTF-8").to_string();
        assert!(said.starts_with(&format!("line {line}: ")), "{said}");
        assert!(said.contains("save the file as UTF-8"), "{said}");
    }
}

#[test]
fn refusals_name_the_row_and_the_cause() {
    for (text, expected) in [
        ("k;ops\n1;995\n2;1.775\n", "row 3: `1.775` is ambiguous: the point may"),
        ("k,ops\n1,995\n2,\"1,775\"\n", "row 3: `1,775` is ambiguous: the comma may"),
        ("k;ops\n1;2.5\n2;3,5\n", "row 3: `3,5` does not fit the decimal point of row 2"),
        ("k,ops\n1,995\n2,1,775\n", "row 3: expected 2 fields, but found 3"),
        ("k,ops,note\n1,995,\n2,1,775,\n", "row 3: `1,775` may be one number"),
        ("k,ops,note\n1,995\n2,17,5\n", "row 3: `17,5` may be one number"),
        ("k,ops\n1,900\n2,1.2q\n", "row 3: throughput must be a number, not `1.2q`"),
        ("k,ops\n1,9 MB/s\n2,1 GB/s\n", "row 3: `1 GB/s` cannot be converted"),
        (
            "k,runtime\n1,9\n2,500 ms\n",
            "row 3: `500 ms` cannot be converted to the unit of its column, which has none",
        ),
        ("k,seconds\n1,9\n2,0\n", "row 3: time is 0"),
        ("k,ops\n#N/A,3\n2,4\n", "row 2: k must be a number, not `#N/A`"),
        ("k,ops,note\n1,2,\"open\n2,3,\n", "row 2: a quotation mark is opened but not closed"),
        ("threads,time\n1,2\n2,3\n", "the times rise with k"),
        ("ranks,items,cpu_time\n1,10,5\n2,20,6\n", "column `items` is ambiguous"),
        ("threads,ns/op\n1,3\n2,2\n", "a time per item"),
        (
            "threads,nodes,ops\n1,1,1\n2,2,2\n",
            "several columns may have the number of agents: `threads`, `nodes`",
        ),
        ("ops\n1\n2\n", "only one column"),
        ("|k|ops|\n|-|-|\n|1|2|\n\n|k|ops|\n|-|-|\n|1|3|\n", "row 5: a second table begins"),
        ("command,mean,median\nmake,1,1\n", "has no parameter"),
        ("command,mean,median,parameter_j\nmake 1,1,1,1\nninja 1,2,2,1\n", "row 3: `make 1` and `ninja 1`"),
        ("// export\n{\"results\": []}", "JSON does not allow comments"),
    ] {
        let said = read(text).expect_err(text).to_string();
        assert!(said.contains(expected), "{text}: {said}");
    }
}

#[test]
fn input_past_a_limit_is_refused() {
    assert_eq!(read(vec![b'1'; MAX_BYTES + 1]), Err(Error::TooLong));
    assert_eq!(read("1,2\n".repeat(100_000)).map(|it| it.points.len()), Ok(100_000));
    assert_eq!(read("1,2\n".repeat(100_001)), Err(Error::TooManyRows { row: 100_001 }));
    assert_eq!(read(format!("1,2\n2,3\n{}", "1,".repeat(1_001))), Err(Error::TooManyColumns { row: 3 }));
}
