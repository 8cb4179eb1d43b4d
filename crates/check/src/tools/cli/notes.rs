//! Prints what checks have explored, and what they have left out.

use std::io;

use crate::tools::cli::output::stdout;
use crate::verify::findings::Findings;

/// Prints what a check has explored, and its caveats.
pub(crate) fn tell_scope<R>(title: &str, findings: &Findings<R>) -> io::Result<()> {
    let out = stdout();
    writeln!(out, "{title} explored:\n{}", findings.scope())?;
    findings.caveats().iter().try_for_each(|caveat| writeln!(out, "  note: {}", reworded(caveat)))
}

/// The caveats of a check that has only a row in the table.
pub(crate) struct Noted<'a> {
    pub(crate) model: &'a str,
    pub(crate) profile: &'a str,
    pub(crate) caveats: &'a [String],
}

/// Prints the caveats of each model. Of those that its profiles have in several variants, it prints the first.
pub(crate) fn tell_notes(checks: &[Noted]) -> io::Result<()> {
    let out = stdout();
    for profiles in checks.chunk_by(|a, b| a.model == b.model) {
        let all: Vec<_> =
            profiles.iter().flat_map(|it| it.caveats.iter().map(|caveat| (it.profile, caveat))).collect();
        if !all.is_empty() {
            writeln!(out, "{}:", profiles[0].model)?;
        }
        for (place, (profile, caveat)) in all.iter().enumerate() {
            let is_alike =
                |(other, text): &&(&str, &String)| other != profile && topic(text).eq(topic(caveat));
            if all[..place].iter().any(|it| is_alike(&it)) {
                continue;
            }
            let alike: Vec<_> = all.iter().filter(is_alike).collect();
            let source = match alike.len() {
                more if more + 1 == profiles.len() && alike.iter().all(|(_, text)| text == caveat) => {
                    String::new()
                }
                0 => format!(" (in {profile})"),
                more => format!(" (in {profile}, and likewise in {more} more)"),
            };
            writeln!(out, "  note: {}{source}", reworded(caveat))?;
        }
    }
    Ok(())
}

/// A caveat without its figures and examples.
fn topic(caveat: &str) -> impl Iterator<Item = &str> {
    let statement = caveat.split_once(": ").map_or(caveat, |(statement, _)| statement);
    statement.split(' ').filter(|word| word.parse::<u64>().is_err())
}

/// Caveats name the methods of the library.
fn reworded(caveat: &str) -> String {
    caveat.replace("verify_liveness()", "the command `liveness`").replace("verify()", "the command `check`")
}
