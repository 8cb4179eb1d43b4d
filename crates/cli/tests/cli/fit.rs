//! Tests of `althing fit`.

use std::process::Output;

use serde_json::{Value, json};

use crate::command::{althing, lines, missing, number, plot, printed, refused};

const SPECSDM91: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../examples/data/specsdm91.csv");
const RAYTRACER: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../examples/data/raytracer.csv");

fn fit(data: &[u8], arguments: &[&str]) -> Output {
    althing(&[&["fit", "-"], arguments].concat(), data)
}

fn fitted(output: &Output) -> Value {
    lines(output, "fit").pop().expect("a line")
}

#[track_caller]
fn assert_near(value: f64, expected: f64, tolerance: f64) {
    assert!((value - expected).abs() <= tolerance * expected.abs(), "{value} is not {expected}");
}

/// Compares with the reference fit. The relative tolerance is 1e-4 for coefficients and 1e-6 for the sum of squares.
#[test]
fn specsdm91_has_its_published_fit() {
    let it = fitted(&althing(&["fit", SPECSDM91, "--json"], b""));
    let coefficients = [
        ("sigma", 0.02772841, 0.0091217),
        ("kappa", 1.043658e-4, 0.0000199),
        ("lambda", 89.99518, 14.2134906),
    ];
    for (name, value, error) in coefficients {
        assert_near(number(&it[name], "value"), value, 1e-4);
        assert_near(number(&it[name], "standard_error"), error, 2e-3);
        assert_eq!(it[name]["at_bound"], false);
    }
    // The published interval assumes equal errors, and begins at 0.002402.
    assert!((0.002..=0.002402).contains(&it["sigma"]["interval"][0].as_f64().expect("a number")));
    assert_near(it["sigma"]["interval"][1].as_f64().expect("a number"), 0.053054, 1e-4);
    assert_near(number(&it, "ssr"), 27453.7196, 1e-6);
    assert_near(number(&it["peak"], "k"), 96.52, 1e-4);
    assert_near(number(&it["peak"], "throughput"), 1884.0, 1e-4);
    let interval = [0, 1].map(|end| it["peak_interval"][end].as_f64().expect("a number"));
    assert!(interval[0] < 96.5 && interval[1] > 96.6, "{interval:?}");
    assert_eq!((number(&it, "degrees_of_freedom"), number(&it, "rows")), (4.0, 7.0));
    assert_eq!((&it["choice"]["model"], &it["limit"]), (&json!("usl"), &Value::Null));
    // The law is 39% too high for one generator, but that is only 1.3% of the highest throughput.
    assert_eq!(it["warnings"], json!([]));
    let squares = it["residuals"].as_array().expect("a list").iter();
    assert_near(squares.map(|it| it.as_f64().expect("a number").powi(2)).sum(), number(&it, "ssr"), 1e-12);
}

/// Here kappa is at its bound, 0, so there is no peak, and a warning says so.
#[test]
fn raytracer_has_its_published_fit_and_no_peak() {
    let it = fitted(&althing(&["fit", RAYTRACER, "--json"], b""));
    assert_near(number(&it["sigma"], "value"), 0.05777078, 1e-4);
    assert_near(number(&it["lambda"], "value"), 21.848843, 1e-4);
    assert_near(number(&it, "ssr"), 697.2378, 1e-6);
    assert_near(number(&it, "limit"), 378.2, 1e-4);
    assert_eq!(
        it["kappa"],
        json!({"value": 0.0, "standard_error": null, "interval": null, "at_bound": true})
    );
    assert_eq!((&it["peak"], &it["choice"]["model"]), (&Value::Null, &json!("amdahl")));
    // If there is a peak after all, it is in the upper half of the measurements or beyond.
    assert_near(it["peak_interval"][0].as_f64().expect("a number"), 33.13, 1e-3);
    assert_eq!(it["peak_interval"][1], Value::Null);
    let text = printed(&althing(&["fit", RAYTRACER], b""));
    for expected in
        ["at its bound", "peak: none; throughput approaches 378.20", "warning: no peak was found: kappa is 0"]
    {
        assert!(text.contains(expected), "{expected}: {text}");
    }
}

const SYNTHETIC: &str = "1,1\n2,1.8868\n4,3.0769\n6,3.5294\n8,3.5398\n10,3.3557\n";

/// The same data in different layouts gives the same fit.
#[test]
fn any_layout_is_read() {
    // The names of the columns differ.
    let fitted = |output: &Output| {
        let mut line = fitted(output);
        assert_eq!(line["columns"].take()["meaning"], "throughput");
        line
    };
    let expected = fitted(&fit(SYNTHETIC.as_bytes(), &["--json"]));
    for (name, value) in [("sigma", 0.02), ("kappa", 0.02), ("lambda", 1.0)] {
        assert_near(number(&expected[name], "value"), value, 1e-3);
    }
    for text in [
        format!("k,throughput\n{SYNTHETIC}"),
        format!("\u{feff}\"agents\",\"X(k)\"\r\n{}", SYNTHETIC.replace('\n', "\r\n")),
        SYNTHETIC.replace(',', "\t"),
        SYNTHETIC.replace(',', "; "),
        SYNTHETIC.replace(',', "   "),
        format!("# what was measured\n\n  # and when\n{}\n\n", SYNTHETIC.replace("4,", "\n 4.0 , ")),
        SYNTHETIC.trim_end().replace("6,", "\"6\",").replace("2,1.8868", "2e0,\" 1.8868 \""),
    ] {
        assert_eq!(fitted(&fit(text.as_bytes(), &["--json"])), expected, "{text}");
    }
}

#[test]
fn k_may_be_any_real_number_and_1_need_not_be_among_them() {
    let law = |k: f64| 7.0 * k / (1.0 + 0.05 * (k - 1.0) + 0.001 * k * (k - 1.0));
    let rows: String = [1.5, 2.25, 7.75, 20.5, 33.3, 60.1].map(|k| format!("{k} {}\n", law(k))).concat();
    let it = fitted(&fit(rows.as_bytes(), &["--json"]));
    for (name, value) in [("sigma", 0.05), ("kappa", 0.001), ("lambda", 7.0)] {
        assert_near(number(&it[name], "value"), value, 1e-6);
    }
}

#[test]
fn weak_scaling_is_refused_until_its_work_is_named() {
    let table = b"ranks,cells,elapsed_s\n1,500,20\n2,1000,20.4\n4,2000,21.2\n8,4000,22.8\n";
    let said = refused(&fit(table, &[]));
    assert!(said.contains("`cells` grows with k") && said.contains("--work-column"), "{said}");
    let found = fitted(&fit(table, &["--json", "--work-column", "cells"]));
    assert!(found["warnings"].to_string().contains("too narrow, because they assume that kappa"), "{found}");
    assert_near(number(&found["lambda"], "value"), 25.0, 1e-6);
    assert_near(number(&found["sigma"], "value"), 0.02, 1e-6);
    let text = printed(&fit(table, &["--work-column", "cells"]));
    assert!(
        text.contains(
            "scaled speed-up at k = 8: 7.018, as by Gustafson's law with a serial fraction of 14.0%"
        ),
        "{text}"
    );
}

#[test]
fn conclusions_that_the_data_do_not_support_have_warnings() {
    let warnings = |text: &str| fitted(&fit(text.as_bytes(), &["--json"]))["warnings"].to_string();
    let beyond = warnings("1 1.00\n2 1.88\n3 2.67\n4 3.31\n5 3.92\n6 4.42\n7 4.83\n8 5.22\n");
    assert!(beyond.contains("is beyond the largest measured k, 8"), "{beyond}");
    let noise = warnings("1 1.02\n2 1.85\n4 3.55\n8 5.4\n16 9.9\n32 12.7\n64 15.0\n");
    assert!(noise.contains("the data do not prove that there is a peak"), "{noise}");
    assert!(!noise.contains("no upper end"), "{noise}");

    // Here kappa improves the fit, so only the interval casts doubt on the peak.
    let open = warnings("1 10.1\n2 19.3\n4 33.6\n8 55.3\n16 82.0\n32 90.0\n");
    assert!(open.contains("the 95% interval of the peak has no upper end"), "{open}");
    assert!(!open.contains("do not prove"), "{open}");
}

/// With equal errors of 1 / time, one agent would need 153 s.
#[test]
fn slow_runs_count_as_much_as_fast_ones() {
    let times = [(1, 100), (2, 76), (4, 45), (6, 32), (8, 26), (12, 19)];
    let rows = times.map(|(k, time)| format!("{k},{time},{},{k},{}\n", k * time, 1.0 / f64::from(time)));
    let table = format!("threads,elapsed,latency,cells,rate\n{}", rows.concat());
    let time_of_one = |flags: &[&str]| {
        let found = fitted(&fit(table.as_bytes(), &[&["--json", "--value-column"], flags].concat()));
        1.0 / number(&found["lambda"], "value")
    };
    for flags in [&["elapsed"][..], &["latency"], &["latency", "--work-column", "cells"]] {
        assert_near(time_of_one(flags), 119.9, 1e-3);
    }
    assert_near(time_of_one(&["rate"]), 152.6, 1e-3);
}

#[test]
fn a_fit_that_lost_its_weights_gives_no_coefficients() {
    let table = |single| format!("threads,seconds\n1,{single}\n2,92\n4,48\n8,26\n16,14.5\n32,9\n");
    assert!(printed(&fit(table(170).as_bytes(), &[])).contains("weighted SSR"));
    assert!(refused(&fit(table(30).as_bytes(), &[])).contains("remove row 2"));

    for exact in ["1,30\n2,30\n4,30\n8,30\n", "1,80\n2,40\n4,20\n8,10\n", "1,100\n2,55\n5,28\n10,19\n"] {
        let text = printed(&fit(format!("threads,seconds\n{exact}").as_bytes(), &[]));
        assert!(text.contains("weighted SSR"), "{text}");
    }
}

#[test]
fn a_disturbed_repetition_is_noise_but_a_second_series_is_refused() {
    let run = |rows: &str| fit(format!("threads,seconds\n{rows}").as_bytes(), &["--json"]);
    let series = "1,100\n2,53\n4,29\n8,18\n16,15\n32,17\n";
    for rows in [series.into(), format!("{}4,24\n", series.repeat(4)), format!("{}4,22\n", series.repeat(4))]
    {
        assert_eq!(fitted(&run(&rows))["warnings"], json!([]), "{rows}");
    }

    let said = refused(&run(&format!("{series}1,50\n2,26\n4,14\n8,9\n")));
    assert!(said.contains("differ too much to be repetitions, such as rows 2 and 8"), "{said}");
}

#[test]
fn errors_are_one_line_and_name_the_row() {
    let large = format!("{}x", "1,1\n".repeat(5 << 20));
    let too_few = "at least 3 different values are needed; the number of agents was read from column `1`, which may \
        be the wrong one; choose with --k-column COLUMN";
    for (text, expected) in [
        ("", "the table has no rows of data"),
        ("k,throughput\n\n# nothing\n", "the table has no rows of data"),
        ("k,x\n1,2\n2,3\n4,5\n", "3 rows are too few: at least 4 are needed"),
        ("k,x\n# c\n0.5,2\n2,3\n4,5\n6,7\n", "row 3: k is 0.5: it must be from 1 to 4294967295"),
        ("1,2\n2,3\n\n-4,5\n6,7\n", "row 4: k is -4: it must be from 1 to 4294967295"),
        ("1,2\n2,3\n4,-5\n6,7\n", "row 3: throughput is -5: it must be 0 or from 1e-60 to 1e60"),
        ("1,2\n2,3\n4,inf\n6,7\n", "row 3: throughput is inf: it must be 0 or from 1e-60 to 1e60"),
        ("1,2\n2,3\nNaN,4\n6,7\n", "row 3: k is NaN: it must be from 1 to 4294967295"),
        ("1,2\n2,3\n4,1e999\n6,7\n", "row 3: throughput is inf: it must be 0 or from 1e-60 to 1e60"),
        ("4,2\n4,3\n4,4\n4,5\n", &format!("all rows have the same k: {too_few}")),
        ("4,2\n4,3\n8,4\n8,5\n", &format!("the rows have only two different k: {too_few}")),
        (
            "1,0\n2,0\n4,0\n8,0\n",
            "the throughput is 0 in every row; the measured value was read from column `2`, which may be the wrong \
             one; choose with --value-column COLUMN",
        ),
        ("1,2\n2,3\n4,\n6,7\n", "row 3: the throughput is missing"),
        ("1,2\n2,3\n4\n6,7\n", "row 3: the throughput is missing"),
        (
            "1,2\n2,3\n4,5,6\n6,7\n",
            "row 3: expected 2 fields, but found 3: `4,5,6`; a field that contains the separator must be in quotation marks",
        ),
        ("1,2\n2,3\nfour,5\n6,7\n", "row 3: k must be a number, not `four`"),
        ("1,2\n2,3\n4,5\u{7}\n6,7\n", "row 3: throughput must be a number, not `5\\u{7}`"),
        ("1,2y\n2,3\n4,5\n6,7\n", "row 1: throughput must be a number, not `2y`"),
        ("k,throughput\nk,throughput\n", "the table has no rows of data"),
        ("throughput,k\n2,1\n", "1 rows are too few: at least 4 are needed"),
        (&large, "the input is too long: the limit is 16777216 bytes"),
        (&"1,1\n".repeat(100_001), "row 100001: too many rows; the limit is 100000"),
    ] {
        assert_eq!(refused(&fit(text.as_bytes(), &[])), format!("althing: -: {expected}"));
    }
    let said = refused(&fit(b"1,2\n2,\xff\n", &["--json"]));
    assert!(said.starts_with("althing: -: line 2: not valid UTF-8; save the file as UTF-8"), "{said}");
    let said = refused(&althing(&["fit", "no/such\n.csv"], b""));
    assert_eq!(said, format!("althing: no/such\\n.csv: {}", missing("no/such\n.csv")));
    let said = refused(&fit(SYNTHETIC.as_bytes(), &["--plot", "no/such/folder.svg"]));
    assert!(said.starts_with("althing: no/such/folder.svg: cannot be written: "), "{said}");
}

const BUILD_TIMES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../examples/data/build-times.csv");

fn peak(text: &str, arguments: &[&str]) -> String {
    format!("{:.2}", number(&fitted(&fit(text.as_bytes(), &[&["--json"], arguments].concat()))["peak"], "k"))
}

#[test]
fn run_times_latencies_and_exports_have_their_peaks() {
    assert_eq!(peak(&std::fs::read_to_string(BUILD_TIMES).expect("the example"), &[]), "17.14");
    let times = [(1, 100), (2, 53), (4, 29), (8, 18), (16, 15), (32, 17)];
    let rows = times.map(|(j, time)| format!("make -j{j},{time},1,{time},9,1,0.5,200,{j}\n")).concat();
    assert_eq!(
        peak(&format!("command,mean,stddev,median,user,system,min,max,parameter_j\n{rows}"), &[]),
        "17.14"
    );
    let results = times.map(|(j, time)| {
        json!({"command": format!("make -j{j}"), "mean": time, "stddev": null, "times": [time], "parameters": {"j": j.to_string()}})
    });
    assert_eq!(peak(&json!({"results": results}).to_string(), &[]), "17.14");
    assert_eq!(
        peak("clients,latency_ms\n1,15.4\n18,18.1\n36,21.8\n72,38.9\n108,59\n144,81\n216,127\n", &[]),
        "92.67"
    );
    let rows =
        "64,9;1;warm\r\n995,9;18;\r\n1652,4;36;\r\n1853,2;72;\r\n1828,9;108;\r\n1775;144;\r\n1702,2;216;\r\n";
    assert_eq!(peak(&format!("Load test;;\r\n;;\r\nThroughput;Users;Remarks\r\n{rows};;\r\n"), &[]), "96.52");
}

#[test]
fn run_times_give_the_work_the_serial_fraction_and_the_cost_of_coordination() {
    let time = |k: f64| 200.0 * (0.1 + 0.9 / k) + 0.5 * (k - 1.0);
    let rows = [1.0, 2.0, 4.0, 8.0, 16.0, 32.0].map(|k| format!("{k},{}\n", time(k))).concat();
    let table = format!("workers,elapsed (min)\n{rows}");
    let it = fitted(&fit(table.as_bytes(), &["--json"]));
    for (field, value) in [
        ("work", 200.0),
        ("serial_fraction", 0.1),
        ("coordination_cost", 0.5),
        ("shortest", time(360_f64.sqrt())),
    ] {
        assert_near(number(&it["times"], field), value, 1e-6);
    }
    assert_eq!(
        it["columns"],
        json!({"k": "workers", "value": "elapsed (min)", "meaning": "time", "unit": "min"})
    );
    let text = printed(&fit(table.as_bytes(), &[]));
    for expected in [
        "read column `workers` as the number of agents k, and column `elapsed (min)` as run time in min",
        "work: 200.0 min for one agent\nserial fraction: 10.0% (95% interval: 10.0% to 10.0%)\ncost of coordination: 0.5000 min for each further agent",
    ] {
        assert!(text.contains(expected), "{text}");
    }
}

#[test]
fn an_ambiguous_table_is_refused_with_the_flag_that_settles_it() {
    let rows = "1;100\n2;53\n4;29\n8;18\n16;15\n32;17\n";
    let thousands = rows.replace('\n', ",000\n");
    for (table, cause, flags) in [
        (format!("users;seconds\n{rows}"), "the latency of one request, or the run time", ["--as", "time"]),
        (rows.to_owned(), "its values fall with k as run times do", ["--as", "time"]),
        (format!("workers;result\n{rows}"), "its name does not say what was measured", ["--as", "time"]),
        (format!("threads;ms\n{thousands}"), "row 2: `100,000` is ambiguous", ["--decimal", "point"]),
        (
            format!("threads;cold (s);warm (s)\n{}", rows.replace(';', ";7;").replacen(";7;", ";9;", 1)),
            "`cold (s)`, `warm (s)`",
            ["--value-column", "warm"],
        ),
        (
            format!("a;seconds;b\n{}", rows.replace('\n', ";7\n").replacen(";7", ";3", 1)),
            "which column has the number of agents",
            ["--k-column", "1"],
        ),
    ] {
        let said = refused(&fit(table.as_bytes(), &[]));
        assert!(said.contains(cause) && said.contains(flags[0]), "{said}");
        assert_eq!(peak(&table, &flags), "17.14");
    }
}

#[test]
fn the_plot_is_complete() {
    for (file, peak) in [(SPECSDM91, Some("peak, k = 96.5")), (RAYTRACER, None)] {
        let (svg, output) = plot(&["fit", file], b"", "fit");
        assert!(printed(&output).contains("measurements") && svg.ends_with("</svg>\n"));
        let expected = [
            "<title id=\"title\">The universal scalability law, fitted",
            "measured",
            "law",
            "linear",
            "95% of further measurements",
            "agents k",
            "throughput",
            "role=\"img\"",
        ];
        for expected in expected.into_iter().chain(peak) {
            assert!(svg.contains(expected), "{expected}: {svg}");
        }
        assert_eq!(svg.contains("peak, k"), peak.is_some());
        assert_eq!((svg.matches("<svg").count(), svg.matches("</svg>").count()), (1, 1));
    }
}

/// An export of hyperfine, with this exit code in the last run and `others` in the rest.
fn scan(others: u8, last: &Value) -> Output {
    let times = [(1, 100), (2, 53), (4, 29), (8, 18), (16, 15), (32, 17), (64, 25)];
    let results = times.map(|(j, time)| {
        let codes = if j == 64 { json!([others, last]) } else { json!([others]) };
        json!({"command": "make", "mean": time, "exit_codes": codes, "parameters": {"j": j, "cc": "gcc"}})
    });
    fit(json!({"results": results}).to_string().as_bytes(), &["--json"])
}

#[test]
fn a_run_that_failed_is_no_measurement() {
    for code in [json!(1), json!(137), json!(null)] {
        let it = fitted(&scan(0, &code));
        assert_near(number(&it["peak"], "k"), 17.14, 1e-3);
        assert!(it["warnings"].to_string().contains("left out: row 7"), "{it}");
    }
    assert_eq!(fitted(&scan(0, &json!(0)))["rows"], 7);
    assert!(refused(&scan(1, &json!(1))).contains("every run has the exit code 1"));
    assert!(refused(&scan(137, &json!(137))).contains("failed in every row: row 1 (exit code 137)"));
    let few = [0, 0, 9].map(|code| json!({"mean": 5, "exit_codes": [code], "parameters": {"j": code + 1}}));
    let said = refused(&fit(json!({"results": few}).to_string().as_bytes(), &[]));
    assert!(said.contains("2 rows are too few") && said.contains("left out: row 3"), "{said}");
}

#[test]
fn a_scan_over_two_parameters_is_refused() {
    let rows =
        [1, 2, 4, 8].map(|j| format!("make,{},{j},gcc\nmake,{},{j},clang\n", 80 / j, 160 / j)).concat();
    let said = refused(&fit(format!("command,mean,parameter_j,parameter_cc\n{rows}").as_bytes(), &[]));
    assert!(said.contains("several parameters: `parameter_j`, `parameter_cc`"), "{said}");
}

#[test]
fn a_plot_replaces_its_file_with_an_ordinary_one_and_leaves_no_other() {
    let folder = tempfile::tempdir().expect("a folder");
    let path = folder.path().join("fit.svg");
    std::fs::write(&path, "old").expect("the folder is writable");
    let permissions = || path.metadata().expect("the file exists").permissions();
    let ordinary = permissions();

    let output = fit(SYNTHETIC.as_bytes(), &["--plot", &path.display().to_string()]);

    assert!(output.status.success());
    assert!(std::fs::read_to_string(&path).expect("the plot").ends_with("</svg>\n"));
    assert_eq!(permissions(), ordinary);
    assert_eq!(folder.path().read_dir().expect("a folder").count(), 1);
}
