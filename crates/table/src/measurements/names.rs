//! What the name of a column says about its numbers.

use super::Meaning;
use crate::text::{is_among, words};
use crate::unit::{is_rate_without_slash, time_unit};

/// Agents that share one job. A time next to them is the time of the whole job.
const WORKERS: &str = "agent worker thread nthread processor core cpu proc nproc process node gpu server machine \
    rank replica instance shard executor goroutine parallelism parameter kerne";
/// Agents that each send requests. A time next to them may be that of one request.
const CLIENTS: &str = "user client connection conn concurrency vu vuser session generator benutzer nutzer";
/// These may be something else, so the names above are preferred.
const COUNTS: &str = "k n p j np job load size team";
const THROUGHPUTS: &str = "throughput thruput tput goodput rate rps qps tps tpm rpm ops iops fps flops gflops \
    bandwidth mbps gbps hz durchsatz";
const LATENCIES: &str =
    "latency latencies lat response resp rt rtt delay p50 p75 p90 p95 p99 p999 antwortzeit latenz";
const RUN_TIMES: &str = "runtime elapsed wall walltime wallclock makespan real laufzeit";
const TIMES: &str = "time times t duration zeit dauer";
/// These mark a statistic other than the typical value, or a column that describes the run.
const SIDE_NOTES: &str = "stddev stdev std sd sem deviation variance error errors err failed failure failures \
    timestamp stamp date start started end ended think warmup timeout % id";

/// Words for how often a benchmark was repeated.
const REPEATS: &str = "iteration iter run round sample repetition repeat rep trial loop cnt";

/// The kind of number in a column.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Kind {
    Workers,
    Clients,
    /// Perhaps a number of agents.
    Count,
    Value(Meaning),
    /// A throughput relative to that of one agent.
    SpeedUp,
    /// A run time or a latency.
    SomeTime,
    /// A time per operation: a latency, or the inverse of the throughput.
    TimePerItem,
    /// Certainly not the measured value.
    SideNote,
    Unknown,
}

impl Kind {
    pub(super) fn of(name: &str) -> Self {
        let words = words(name);
        let has = |list| words.iter().any(|word| is_among(word, list));
        let has_plural = |list| {
            let forms = |word: &String| {
                [word.strip_suffix('s'), word.strip_suffix("es")].map(|it| it.map(str::to_owned))
            };
            has(list) || words.iter().flat_map(forms).flatten().any(|word| is_among(&word, list))
        };
        let per = words.iter().position(|word| word == "per");
        let (before, after) = words.split_at(per.unwrap_or(words.len()));
        let is_time = |word: &String| time_unit(word).is_some();
        // In `worker(s)` the `s` is a plural, and a leading `min` is a minimum.
        let is_plural = name.trim_end().ends_with("(s)") && !name.contains(" (s)") && !has(TIMES);
        let has_unit = before.iter().enumerate().any(|(at, word)| is_time(word) && (at > 0 || word != "min"));
        let is_timed = has(TIMES) || (has_unit && !is_plural);
        let joined = words.concat();
        match () {
            () if words.first().is_some_and(|word| word == "parameter") => Self::Workers,
            () if has(SIDE_NOTES) || has("rate") && has("success pass hit miss") => Self::SideNote,
            () if has(LATENCIES) => Self::Value(Meaning::Latency),
            () if is_rate_without_slash(name) && !has(TIMES) && !has(RUN_TIMES) => {
                Self::Value(Meaning::Throughput)
            }
            () if after.iter().any(is_time) && !is_timed => Self::Value(Meaning::Throughput),
            () if per.is_some() && is_timed && has_plural("request req query") => {
                Self::Value(Meaning::Latency)
            }
            () if per.is_some() && is_timed => Self::TimePerItem,
            () if has(THROUGHPUTS) => Self::Value(Meaning::Throughput),
            () if joined.contains("speedup") => Self::SpeedUp,
            () if has(RUN_TIMES) || (is_timed && has("run build job total execution exec")) => {
                Self::Value(Meaning::Time)
            }
            () if is_timed && has("cpu user system sys") => Self::SideNote,
            () if is_timed => Self::SomeTime,
            () if per.is_some() => Self::Unknown,
            () if has_plural(WORKERS) => Self::Workers,
            () if has_plural(CLIENTS) => Self::Clients,
            () if joined == "x" || joined == "xk" || joined == "xn" => Self::Unknown,
            () if has_plural(COUNTS) => Self::Count,
            () => Self::Unknown,
        }
    }

    /// How likely the column has the number of agents. `None` if it does not.
    pub(super) const fn rank_as_agents(self) -> Option<u8> {
        match self {
            Self::Workers | Self::Clients => Some(1),
            Self::Count => Some(0),
            _ => None,
        }
    }

    /// How likely the column has the measured value. `None` if it does not. A throughput comes first,
    /// because the law is about throughput, and a time next to it is often just the length of the test.
    pub(super) fn rank_as_value(self, wanted: Option<Meaning>) -> Option<u8> {
        let (rank, meanings): (_, &[_]) = match self {
            Self::Value(Meaning::Throughput) => (3, &[Meaning::Throughput]),
            Self::Value(Meaning::Time) => (2, &[Meaning::Time]),
            Self::Value(Meaning::Latency) => (2, &[Meaning::Latency]),
            Self::SomeTime | Self::TimePerItem => (2, &[Meaning::Time, Meaning::Latency]),
            Self::SpeedUp => (1, &[Meaning::Throughput]),
            _ => return None,
        };
        Some(if wanted.is_some_and(|it| meanings.contains(&it)) { rank + 4 } else { rank })
    }
}

/// Whether a word such as `elapsed` or `qps` names a time or a rate.
pub(super) fn is_time_or_rate(word: &str) -> bool {
    [THROUGHPUTS, LATENCIES, RUN_TIMES, TIMES].iter().any(|list| is_among(word, list))
}

/// Ranks the statistics of one quantity: the mean, then the plain name, then the median, then extremes.
pub(super) fn rank_of_statistic(name: &str) -> u8 {
    let words = words(name);
    let has = |list| words.iter().any(|word| is_among(word, list));
    match () {
        () if has("mean avg average") => 3,
        () if has("median p50") => 1,
        () if has("max maximum minimum p75 p90 p95 p99 p999")
            || words.first().is_some_and(|it| it == "min") =>
        {
            0
        }
        () => 2,
    }
}

/// Whether a name such as `ops/s per thread` divides by the agents.
pub(super) fn is_per_agent(name: &str) -> bool {
    words(name)
        .windows(2)
        .any(|pair| pair[0] == "per" && (is_among(&pair[1], WORKERS) || is_among(&pair[1], CLIENTS)))
}

/// Whether a name such as `iterations` or `n_runs` counts repetitions. `parallel runs` does not.
pub(super) fn counts_repeats(name: &str) -> bool {
    let mut words = words(name);
    words.retain(|word| !is_among(word, "n num number no # of count total"));
    matches!(&words[..], [word] if is_among(word.trim_end_matches('s'), REPEATS))
}

/// Whether the name is the law's own symbol for throughput.
pub(super) fn is_symbol_of_throughput(name: &str) -> bool {
    is_among(&words(name).concat(), "x xk xn")
}
