//! Prints a fit as tables or as JSON.

use std::io::{self, Write, stdout};

use althing::coordination::usl::{Coefficient, Fit, Model};
use althing_table::Note;
use althing_table::fitted::answer::{self, SerialFraction};
use althing_table::fitted::{Fitted, is_weighted};
use althing_table::measurements::{Meaning, Measurements};
use serde_json::json;

use super::{FLAGS, FitArgs};
use crate::choices::with_flags;
use crate::error::CommandError;
use crate::table::{align_right, table};
use crate::text::{figure, one_line, print_json};

pub fn json(args: &FitArgs, data: &Measurements, fitted: &Fitted) -> Result<(), CommandError> {
    let fit = &fitted.fit;
    let coefficient = |it: &Coefficient| {
        let (error, interval) = it.estimate.map(|it| (it.standard_error, it.interval)).unzip();
        let interval = interval.map(|it| [it.low, it.high]);
        json!({"value": it.value, "standard_error": error, "interval": interval, "at_bound": it.estimate.is_none()})
    };
    let peak = fit.usl.peak().map(|peak| json!({"k": peak.k, "throughput": peak.throughput}));
    let peak_interval = fitted.peak_interval.map(|it| (it.low, it.high));
    let choice = &fit.choice;
    let times = (data.meaning == Meaning::Time).then(|| {
        let it = fit.chosen_law().run_time();
        json!({
            "work": it.work, "serial_fraction": it.serial_fraction, "coordination_cost": it.coordination_cost,
            "shortest": fit.usl.peak().map(|peak| 1.0 / peak.throughput),
        })
    });
    let line = json!({
        "kind": "fit", "data": args.data.display().to_string(), "rows": data.points.len(),
        "lambda": coefficient(&fit.lambda), "sigma": coefficient(&fit.sigma), "kappa": coefficient(&fit.kappa),
        "peak": peak, "peak_interval": peak_interval, "limit": fit.usl.limit(),
        "law_fits": fitted.law_fits, "peak_proved": fitted.is_peak_proved,
        "smallest_near": {"k": fitted.smallest_near.k, "throughput": fitted.smallest_near.throughput},
        "ssr": fit.ssr, "degrees_of_freedom": fit.degrees_of_freedom, "r_squared": fit.r_squared, "aicc": fit.aicc,
        "residuals": fit.residuals,
        "choice": {
            "model": name(choice.model), "f": choice.f, "p": choice.p,
            "amdahl_ssr": choice.amdahl_ssr, "amdahl_aicc": choice.amdahl_aicc,
            "serial_fraction": fit.chosen_law().speedup.sigma,
        },
        "warnings": with_flags(&fitted.warnings, FLAGS), "notes": with_flags(&data.notes, FLAGS),
        "times": times, "work_column": data.work_column,
        "columns": {"k": data.agents_column, "value": data.value_column, "meaning": data.meaning.name(), "unit": data.unit},
    });
    print_json(&line)?;
    Ok(())
}

pub fn tables(args: &FitArgs, data: &Measurements, fitted: &Fitted) -> Result<(), CommandError> {
    let mut out = stdout();
    let least = data.points.iter().map(|(k, _)| *k).fold(f64::INFINITY, f64::min);
    let path = one_line(&args.data.display().to_string());
    write_answer(&mut out, data, fitted)?;
    writeln!(out, "\n{path}: {} measurements, k from {least} to {}", data.points.len(), data.most())?;
    writeln!(out, "read {}", data.reading())?;
    with_flags(&data.notes, FLAGS).iter().try_for_each(|note| writeln!(out, "{note}"))?;

    if fitted.law_fits {
        write_law(&mut out, data, fitted)?;
    } else {
        writeln!(out, "\nlaw: none fits\nserial fraction: {}", answer::serial_fraction(fitted))?;
    }

    // The warnings about the table are already below the answer.
    let mut warnings = fitted.warnings.clone();
    warnings.retain(|warning| !data.warnings.contains(warning));
    write_warnings(&mut out, &warnings)?;
    Ok(())
}

/// The coefficients, what follows from them, and the statistics of the fit.
fn write_law(out: &mut impl Write, data: &Measurements, fitted: &Fitted) -> io::Result<()> {
    let fit = &fitted.fit;
    writeln!(out, "\nlaw: {}", choice(fit))?;
    writeln!(out, "{}\n", by_chosen_law(data, fitted).join("\n"))?;

    let is_rejected = fit.chosen_law() != fit.usl;
    if is_rejected {
        writeln!(out, "For comparison, this is the rejected law with kappa:")?;
    }
    let contention = if is_rejected {
        "contention that kappa leaves unexplained"
    } else {
        "contention: the part that only one can do at a time"
    };
    let mut coefficients = table(["coefficient", "value", "standard error", "95% from", "to", "meaning"]);
    for (name, it, what) in [
        ("lambda", &fit.lambda, "throughput of one agent"),
        ("sigma", &fit.sigma, contention),
        ("kappa", &fit.kappa, "coherency: the cost per pair of agents"),
    ] {
        let [error, low, high] = match it.estimate {
            Some(it) => [it.standard_error, it.interval.low, it.interval.high].map(|it| figure(it, 5)),
            None => ["at its bound", "-", "-"].map(str::to_owned),
        };
        coefficients.add_row([name.into(), figure(it.value, 7), error, low, high, what.into()]);
    }
    align_right(&mut coefficients, 1..5);
    writeln!(out, "{coefficients}\n")?;
    writeln!(out, "peak: {}", peak(fitted))?;
    if let Some(line) = time_at_peak(data, fit) {
        writeln!(out, "{line}")?;
    }
    let [least, first, median, third, most] = quartiles(&fit.residuals).map(|it| figure(it, 4));
    writeln!(out, "residuals: from {least} to {most}, quartiles {first}, {median}, {third}")?;
    let deviation = figure((fit.ssr / fit.degrees_of_freedom as f64).sqrt(), 5);
    let or_none = |value: Option<f64>, digits| value.map_or_else(|| "-".into(), |it| figure(it, digits));
    let (r_squared, aicc): (String, String) = (or_none(fit.r_squared, 6), or_none(fit.aicc, 5));
    let (ssr, freedom) = (figure(fit.ssr, 9), fit.degrees_of_freedom);
    let weighted = if is_weighted(fit, data) { "weighted " } else { "" };
    writeln!(
        out,
        "{weighted}SSR {ssr}, {freedom} degrees of freedom, residual standard error {deviation}; R2 {r_squared}; AICc {aicc}"
    )?;
    if fit.kappa.estimate.is_some() {
        writeln!(out, "{}", without_kappa(fit))?;
    }
    Ok(())
}

/// The best team, and the rows that were left out.
fn write_answer(out: &mut impl Write, data: &Measurements, fitted: &Fitted) -> io::Result<()> {
    writeln!(out, "{}", answer::best_team(fitted, data.most()))?;
    write_warnings(out, &data.warnings)
}

fn write_warnings(out: &mut impl Write, warnings: &[Note]) -> io::Result<()> {
    with_flags(warnings, FLAGS).iter().try_for_each(|warning| writeln!(out, "warning: {warning}"))
}

fn peak(fitted: &Fitted) -> String {
    let Some(peak) = fitted.fit.usl.peak() else {
        let limit = fitted.fit.usl.limit().map(|limit| figure(limit, 5));
        return limit.map_or_else(
            || "none; throughput grows without limit".into(),
            |limit| format!("none; throughput approaches {limit}"),
        );
    };
    let interval = match fitted.peak_interval {
        None => "interval unknown".into(),
        Some(it) => match it.high {
            Some(high) => format!("from {} to {}", figure(it.low, 4), figure(high, 4)),
            None => format!("from {}", figure(it.low, 4)),
        },
    };
    format!("k = {}, throughput {} (95%: {interval})", figure(peak.k, 4), figure(peak.throughput, 5))
}

/// The serial fraction by the law that the line `law:` names, and what else that law says about the job.
fn by_chosen_law(data: &Measurements, fitted: &Fitted) -> Vec<String> {
    let fit = &fitted.fit;
    let law = fit.chosen_law().run_time();
    let serial = format!("serial fraction: {}", answer::serial_fraction(fitted));

    match data.meaning {
        Meaning::Time => {
            let mut lines = vec![format!("work: {} for one agent", time(data, law.work)), serial];
            // A kappa that is not significant may still be positive, so a cost of 0 would mislead.
            if fit.chosen_law() == fit.usl {
                let cost = time(data, law.coordination_cost);
                lines.push(format!("cost of coordination: {cost} for each further agent"));
            }
            lines
        }
        Meaning::Throughput if data.work_column.is_some() => {
            [serial].into_iter().chain(scaled_speedup(data, fit)).collect()
        }
        Meaning::Throughput | Meaning::Latency => vec![serial],
    }
}

/// The run time or the latency at the peak, if one of these was measured.
fn time_at_peak(data: &Measurements, fit: &Fit) -> Option<String> {
    let peak = fit.usl.peak()?;
    match data.meaning {
        Meaning::Throughput => None,
        Meaning::Latency => Some(format!("latency at the peak: {}", time(data, peak.k / peak.throughput))),
        Meaning::Time => {
            Some(format!("shortest run time: {}, at the peak", time(data, 1.0 / peak.throughput)))
        }
    }
}

fn time(data: &Measurements, value: f64) -> String {
    let unit = data.unit.as_deref().map(|unit| format!(" {}", one_line(unit)));
    figure(value, 4) + &unit.unwrap_or_default()
}

/// Gustafson's serial fraction is measured on the whole team, so it is larger than sigma.
fn scaled_speedup(data: &Measurements, fit: &Fit) -> Option<String> {
    let k = data.most();
    let speedup = fit.chosen_law().speedup.speedup(k.try_into().ok()?);
    let serial = Some((k - speedup) / (k - 1.0)).filter(|serial| *serial <= 1.0)?;

    let mut line = format!("scaled speed-up at k = {k}: {}", figure(speedup, 4));
    if SerialFraction::of(fit).is_decided() {
        line += &format!(", as by Gustafson's law with a serial fraction of {:.1}%", 100.0 * serial);
    }
    Some(line)
}

fn choice(fit: &Fit) -> String {
    let choice = &fit.choice;
    if fit.kappa.estimate.is_none() {
        return "Amdahl's law; kappa is 0".into();
    }
    let f = choice.f.map_or_else(
        || "F is infinite".into(),
        |f| format!("F(1, {}) = {}", fit.degrees_of_freedom, figure(f, 4)),
    );
    let why = match choice.model {
        Model::Usl => "universal scalability law; kappa improves the fit",
        Model::Amdahl => "Amdahl's law; kappa does not improve the fit",
    };
    format!("{why} ({f}, p = {})", figure(choice.p, 3))
}

fn without_kappa(fit: &Fit) -> String {
    let choice = &fit.choice;
    let mut said = format!("without kappa: SSR {}", figure(choice.amdahl_ssr, 6));
    if let (Some(aicc), Some(without)) = (fit.aicc, choice.amdahl_aicc) {
        said += &format!(", AICc {}", figure(without, 5));
        let prefers = if aicc < without { Model::Usl } else { Model::Amdahl };
        said += match prefers {
            _ if prefers == choice.model => "",
            Model::Usl => " (AICc prefers the law with kappa)",
            Model::Amdahl => " (AICc prefers this law)",
        };
    }
    said
}

/// Minimum, quartiles and maximum. Interpolates linearly between values.
fn quartiles(values: &[f64]) -> [f64; 5] {
    let mut sorted = values.to_vec();
    sorted.sort_unstable_by(f64::total_cmp);
    [0.0, 0.25, 0.5, 0.75, 1.0].map(|part| {
        let place = part * (sorted.len().saturating_sub(1)) as f64;
        let [below, above] =
            [place.floor(), place.ceil()].map(|at| sorted.get(at as usize).copied().unwrap_or(0.0));
        below + (above - below) * place.fract()
    })
}

const fn name(model: Model) -> &'static str {
    match model {
        Model::Amdahl => "amdahl",
        Model::Usl => "usl",
    }
}
