//! The coordination tax: the article's calculation, and a fit of the visitor's measurements.

use althing::coordination::article;
use althing::coordination::laws::Load;
use althing::coordination::numbers::Count;
use althing::coordination::regimes::Job;
use althing_table::fitted::Fitted;
use althing_table::fitted::answer::{best_team, serial_fraction};
use althing_table::measurements::{Meaning, Measurements, Options, WORK};
use althing_table::{Choice, DecimalMark, Note};
use anyhow::{Result, anyhow, bail, ensure};
use serde::Deserialize;
use serde_json::{Value, json};

/// How long the tasks take. The article doesn't list its own; these give its numbers. More tasks repeat them.
const TIMES: [f64; 12] = [2.31, 4.12, 3.45, 2.78, 4.86, 3.09, 2.57, 4.43, 3.72, 2.94, 3.61, 3.19];
/// The most tasks and agents. These tasks cannot keep more agents busy, so the best team is never a larger one.
const TASKS: u32 = 24;
const AGENTS: u32 = 20;
/// How many measurements can be fitted.
const ROWS: usize = 200;

#[derive(Deserialize)]
pub(super) struct Settings {
    tasks: u32,
    /// The coordination cost per agent.
    cost: f64,
    /// The percentage of the work that must be done in order.
    chain: u8,
}

/// The article's three regimes, for teams of each size.
pub(super) fn calculate(Settings { tasks, cost, chain }: Settings) -> Result<Value> {
    ensure!((1..=TASKS).contains(&tasks), "there must be 1 to {TASKS} tasks");
    let times = TIMES.into_iter().cycle().take(tasks as usize);
    let work: f64 = times.clone().sum();
    let span = times.fold(work * f64::from(chain) / 100.0, f64::max);
    let job = Job::new(Load::new(work.try_into()?, span.try_into()?)?, Count::new(tasks)?)?;
    let team = |agents| {
        let rows = article::rows(&job, Count::new(agents)?, cost.try_into()?);
        Ok(json!({ "agents": agents, "rows": rows }))
    };
    Ok(json!({ "span": span, "teams": (1..=AGENTS).map(team).collect::<Result<Value>>()? }))
}

#[derive(Deserialize)]
pub(super) struct Pasted {
    data: String,
    /// What was measured. Empty if the header says so.
    #[serde(default)]
    meaning: String,
    /// The decimal mark. Empty if the numbers show it.
    #[serde(default)]
    decimal: String,
}

pub(super) fn fit(pasted: Pasted) -> Result<Value> {
    let data = Measurements::read(pasted.data.as_bytes(), &pasted.options()?);
    let data = data.map_err(|error| anyhow!(with_hint(&error.to_string(), error.choice())))?;
    ensure!(data.points.len() <= ROWS, "this page takes {ROWS} rows at most; `althing fit FILE` takes more");

    let with_hints =
        |notes: &[Note]| notes.iter().map(|note| with_hint(&note.text, note.choice)).collect::<Vec<_>>();
    let fitted = Fitted::new(&data).map_err(|refusal| anyhow!(with_hint(&refusal.text, refusal.choice)))?;
    let fit = &fitted.fit;

    let largest = data.most();
    let predict = |step: u32| {
        let agents = 1.0 + (1.25 * largest - 1.0) * f64::from(step) / 80.0;
        Some((agents, fit.predict(agents.try_into().ok()?)))
    };
    Ok(json!({
        "points": data.points,
        "reading": data.reading(),
        "notes": with_hints(&[&data.warnings[..], &data.notes].concat()),
        "warnings": with_hints(&fitted.warnings),
        "times": (data.meaning == Meaning::Time).then(|| fit.chosen_law().run_time()),
        "curve": (0..=80).filter_map(predict).collect::<Vec<_>>(),
        "amdahl": (fit.chosen_law() != fit.usl).then(|| fit.chosen_law().run_time()),
        "best_team": best_team(&fitted, largest),
        "serial_fraction": serial_fraction(&fitted),
        "law_fits": fitted.law_fits,
        "lambda": fit.lambda,
        "kappa": fit.kappa,
        "proved": fitted.is_peak_proved,
    }))
}

impl Pasted {
    fn options(&self) -> Result<Options> {
        let mut options = Options::default();
        let meanings = [Meaning::Throughput, Meaning::Time, Meaning::Latency];
        options.meaning = meanings.into_iter().find(|it| it.name() == self.meaning);
        ensure!(
            options.meaning.is_some() || self.meaning.is_empty(),
            "the meaning must be throughput, time or latency"
        );
        options.decimal_mark = match self.decimal.as_str() {
            "" => None,
            "point" => Some(DecimalMark::Point),
            "comma" => Some(DecimalMark::Comma),
            _ => bail!("the decimal mark must be point or comma"),
        };
        Ok(options)
    }
}

/// The text, followed by what the visitor can do about it.
fn with_hint(text: &str, choice: Option<Choice>) -> String {
    let hint = match choice {
        Some(Choice::Column(WORK)) => ", or else paste the work per unit of time as the throughput",
        Some(Choice::Column(_)) => "; paste only two columns: the agents, and what you measured",
        Some(Choice::Meaning) => "; choose under \u{201c}Measured\u{201d}",
        Some(Choice::DecimalMark) => "; choose under \u{201c}Decimal mark\u{201d}",
        _ => "",
    };
    format!("{text}{hint}")
}
