//! What the name of a column says about its numbers.

use super::Meaning;
use crate::text::{is_among, words};
use crate::unit::{is_rate_without_slash, time_unit};

/// Agents that share one job. A time next to them is the time of the whole job.
const WORKERS: &str = "agent worker thread nthread processor core cpu proc nproc process node gpu server machine \
    rank replica instance shard executor goroutine parallelism pod people person developer kerne";
/// Agents that each send requests. A time next to them may be that of one request.
const CLIENTS: &str = "user client connection conn concurrency vu vuser session generator benutzer nutzer";
/// These may be something else, so the names above are preferred.
const COUNTS: &str = "k n p j np job load size team";
/// On their own, these may also be a load in percent or a processor's time.
pub(super) const AGENTS_OR_RESULTS: &str = "cpu gpu user";
/// The other words that a name of agents may have, as in `Number of MPI ranks`. So `worker_rss` is no such name.
const QUALIFIERS: &str = "num nr no nb number of # count total max active concurrent parallel virtual offered \
    logical physical mpi omp openmp pool world level setting used allocated assigned requested anzahl";
/// Words for what the agents have finished.
const OUTPUTS: &str = "requests tasks items transactions operations messages story points velocity completed \
    done finished processed";
const THROUGHPUTS: &str = "throughput thruput tput goodput rate rps qps tps tpm rpm ops iops fps flops gflops \
    bandwidth mbps gbps hz durchsatz";
const LATENCIES: &str =
    "latency latencies lat response resp rt rtt delay p50 p75 p90 p95 p99 p999 antwortzeit latenz";
const RUN_TIMES: &str = "runtime elapsed wall walltime wallclock makespan real laufzeit";
const TIMES: &str = "time times t duration zeit dauer";
/// These mark a statistic other than the typical value, or a column that describes the run.
const SIDE_NOTES: &str = "stddev stdev std sd sem deviation variance error errors err failed failure failures \
    timestamp stamp date start started end ended think warmup timeout id";
const PERCENTAGES: &str =
    "% percent percentage perc pct prozent usage util utilization utilisation efficiency busy idle";

/// Words for how often a benchmark was repeated.
const REPEATS: &str = "iteration iter run round sample repetition repeat rep trial loop cnt seed";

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
        let words = words(&without_plural_mark(name));
        let has = |list| words.iter().any(|word| is_among(word, list));
        let has_plural = |list| words.iter().any(|word| is_noun(word, list));
        let per = words.iter().position(|word| word == "per");
        let (before, after) = words.split_at(per.unwrap_or(words.len()));
        let is_time = |word: &String| time_unit(word).is_some();
        let is_period = |word: &String| is_time(word) || is_among(word, "sprint month year");
        // A leading `min` is a minimum.
        let has_unit = before.iter().enumerate().any(|(at, word)| is_time(word) && (at > 0 || word != "min"));
        let is_timed = has(TIMES) || has_unit;
        let joined = words.concat();
        match () {
            () if words.first().is_some_and(|word| word == "parameter") => Self::Workers,
            () if has("cpu gpu") && has("load") => Self::SideNote,
            () if is_name_of_agents(&words) => Self::of_agents(&words),
            () if has(SIDE_NOTES) || has(PERCENTAGES) || has("rate") && has("success pass hit miss") => {
                Self::SideNote
            }
            () if has(LATENCIES) => Self::Value(Meaning::Latency),
            () if is_rate_without_slash(name) && !has(TIMES) && !has(RUN_TIMES) => {
                Self::Value(Meaning::Throughput)
            }
            () if after.iter().any(is_period) && !is_timed => Self::Value(Meaning::Throughput),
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
            // `Spark executors` are executors.
            () if words.last().is_some_and(|last| last.ends_with('s')) => {
                Self::of_agents(&words[words.len() - 1..])
            }
            () => Self::Unknown,
        }
    }

    fn of_agents(words: &[String]) -> Self {
        let has = |list| words.iter().any(|word| is_noun(word, list));
        match () {
            () if matches!(words, [word] if is_among(word, AGENTS_OR_RESULTS)) => Self::Count,
            () if has(WORKERS) => Self::Workers,
            () if has(CLIENTS) => Self::Clients,
            () if has(COUNTS) => Self::Count,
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

/// Whether a word is in the list, or is the plural of one that is.
fn is_noun(word: &str, list: &str) -> bool {
    let forms = [Some(word), word.strip_suffix('s'), word.strip_suffix("es")];
    forms.into_iter().flatten().any(|form| is_among(form, list))
}

/// Whether a name has a noun for agents, and otherwise only qualifiers.
fn is_name_of_agents(words: &[String]) -> bool {
    let is_agent = |word: &String| [WORKERS, CLIENTS, COUNTS].iter().any(|list| is_noun(word, list));
    // `Threads (t)` introduces a symbol, whereas `T(p)` is a function, and `CPU (s)` has a unit.
    let has_long_noun = words.iter().any(|word| word.len() > 1 && is_agent(word));
    let is_symbol =
        |word: &String| has_long_noun && word.len() == 1 && word != "%" && time_unit(word).is_none();

    words.iter().any(is_agent)
        && words.iter().all(|word| is_agent(word) || is_symbol(word) || is_among(word, QUALIFIERS))
}

/// In `worker(s)` and `GPU's`, the `s` is no unit.
fn without_plural_mark(name: &str) -> String {
    if name.contains(" (s)") { name.into() } else { name.replace("(s)", "").replace("'s", "") }
}

/// Whether a name is that of a time, a rate or a percentage. The last word before any `per` decides, so `cpu usage` and
/// `ms per thread` are, but `real cores` is not.
pub(super) fn names_result(name: &str) -> bool {
    let words = words(&without_plural_mark(name).replace(" at a time", ""));
    let per = words.iter().position(|word| word == "per").unwrap_or(words.len());
    let is_rate = words[per..].iter().any(|word| time_unit(word).is_some());

    // A lone letter and `t` may be symbols for the agents.
    let is_result = |last: &String| {
        let lists = [THROUGHPUTS, LATENCIES, RUN_TIMES, TIMES, PERCENTAGES, "speedup timestamp timeout"];
        let is_symbol = last == "t" || (per == 1 && last.len() == 1 && last != "%");
        let is_load = last == "load" && Kind::of(name) == Kind::SideNote;
        let is_known = lists.iter().any(|list| is_among(last, list)) || time_unit(last).is_some();
        !is_symbol && (is_known || is_load || last.ends_with("time"))
    };
    is_rate || words[..per].last().is_some_and(is_result)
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

/// The agents by which a name such as `ops/s per thread` divides.
pub(super) fn divisor(name: &str) -> Option<String> {
    let is_agent = |word: &str| is_among(word, WORKERS) || is_among(word, CLIENTS);
    words(name).windows(2).find(|pair| pair[0] == "per" && is_agent(&pair[1])).map(|pair| pair[1].clone())
}

/// Whether a name has this noun, as `n_threads` has `thread`.
pub(super) fn has_noun(name: &str, noun: &str) -> bool {
    words(name).iter().any(|word| is_noun(word, noun))
}

/// Whether a name such as `iterations` or `n_runs` counts repetitions. `parallel runs` does not.
pub(super) fn counts_repeats(name: &str) -> bool {
    let mut words = words(name);
    words.retain(|word| !is_among(word, "n num number no # of count total"));
    matches!(&words[..], [word] if is_among(word.trim_end_matches('s'), REPEATS))
}

/// Whether the name is the law's own symbol for throughput, or counts finished work.
pub(super) fn implies_throughput(name: &str) -> bool {
    let words = words(name);
    let is_output = !words.is_empty() && words.iter().all(|word| is_among(word, OUTPUTS));
    is_output || is_among(&words.concat(), "x xk xn")
}
