//! Suggests the right command when a user writes bounds in the wrong form, such as `--nodes 5` or `pre_vote=true`.

use clap::FromArgMatches;

use super::error::CommandError;
use super::output::word;
use super::{Command, Program, check, walk};
use crate::base::bounds::Key;

/// An error that suggests the corrected command. `None` if the arguments of the process have no such mistake.
pub(super) fn of_bounds(program: &Program) -> Option<CommandError> {
    let typed: Option<Vec<_>> = std::env::args_os().skip(1).map(|word| word.into_string().ok()).collect();
    let typed = typed?;
    let (name, arguments) = typed.split_first()?;
    let mut root = program.command();
    root.build();
    let command = root.find_subcommand(name)?;

    let sorted = Sorted::new(program, command, arguments);
    if !sorted.has_mistake {
        return None;
    }
    if command.get_arguments().all(|argument| argument.get_id() != "bounds") {
        let reason =
            format!("`{name}` takes no bounds; `check` and `walk` do, as in --bounds {}", sorted.bounds());
        return Some(CommandError::Usage(reason));
    }
    if let Some(profile) = sorted.settings.iter().find(|setting| !setting.contains('=')) {
        let reason = format!("--bounds takes a profile such as `{profile}` or a list of KEY=N, but not both");
        return Some(CommandError::Usage(reason));
    }

    let mut meant = vec![program.name.clone(), name.clone()];
    meant.extend(sorted.others.iter().cloned());
    meant.extend(["--bounds".to_owned(), sorted.bounds()]);
    let matches = root.try_get_matches_from(&meant).ok()?;
    // If the corrected command would be refused too, report that mistake instead of suggesting it.
    if let Err(error) = validate(program, &Command::from_arg_matches(&matches).ok()?) {
        return Some(error);
    }

    let meant: Vec<_> = meant.iter().map(|argument| word(argument)).collect();
    Some(CommandError::Usage(format!(
        "bounds are numbers in one list after --bounds; try `{}`",
        meant.join(" ")
    )))
}

/// Refuses what the command itself would refuse in its models and bounds.
fn validate(program: &Program, command: &Command) -> Result<(), CommandError> {
    match command {
        Command::Check(args) => check::validate(program, args),
        Command::Walk(args) => walk::validate(program, args),
        #[cfg(feature = "stateright")]
        Command::Explore(args) => {
            super::selection::profiles(program.model(&args.model)?, &args.bounds).map(drop)
        }
        Command::Mutants(_) | Command::Liveness(_) | Command::Replay(_) => Ok(()),
    }
}

/// The arguments of a command, divided into bounds and the rest.
#[derive(Default)]
struct Sorted {
    /// The bounds that the program's models have.
    keys: Vec<Key>,
    /// Each is written as `KEY=N`, or is the name of a profile.
    settings: Vec<String>,
    others: Vec<String>,
    /// Whether some bound was not written as `--bounds` takes it.
    has_mistake: bool,
}

impl Sorted {
    fn new(program: &Program, command: &clap::Command, arguments: &[String]) -> Self {
        let keys = program.models.iter().flat_map(|model| model.keys).copied().collect();
        let mut sorted = Self { keys, ..Self::default() };
        let mut arguments = arguments.iter().map(String::as_str).peekable();
        while let Some(argument) = arguments.next() {
            let (name, attached) =
                argument.split_once('=').map_or((argument, None), |(name, value)| (name, Some(value)));
            let flag = name.strip_prefix("--");
            let option = command.get_arguments().find(|option| flag.is_some() && option.get_long() == flag);

            if flag == Some("bounds") {
                // A second `--bounds` is refused.
                sorted.has_mistake |= !sorted.settings.is_empty();
                sorted.add(attached.or_else(|| arguments.next()).unwrap_or_default());
            } else if let Some(option) = option {
                sorted.others.push(argument.to_owned());
                if option.get_action().takes_values() && attached.is_none() {
                    sorted.others.extend(arguments.next().map(str::to_owned));
                }
            } else if let Some(key) = flag.and_then(|flag| sorted.key(flag)) {
                let is_value = |next: &&str| as_number(next).parse::<u64>().is_ok();
                let value = attached.or_else(|| arguments.next_if(is_value));
                // Only a switch, such as `--pre-vote`, needs no value.
                let implied = if key.max == 1 { "1" } else { "" };
                sorted.add(&format!("{}={}", key.name, value.unwrap_or(implied)));
                sorted.has_mistake = true;
            } else if attached.is_some() && sorted.key(name).is_some() {
                sorted.add(argument);
                sorted.has_mistake = true;
            } else {
                sorted.others.push(argument.to_owned());
            }
        }
        sorted
    }

    /// The bound with this name, in which dashes may stand for underscores.
    fn key(&self, name: &str) -> Option<Key> {
        let name = name.trim().replace('-', "_");
        self.keys.iter().copied().find(|key| key.name == name)
    }

    /// Adds a list such as `nodes=3,pre-vote=true`, in the form that `--bounds` takes.
    fn add(&mut self, list: &str) {
        for typed in list.split(',').filter(|typed| !typed.is_empty()) {
            let setting =
                match typed.split_once('=').and_then(|(name, value)| Some((self.key(name)?, value.trim()))) {
                    Some((key, value)) if key.max == 1 => format!("{}={}", key.name, as_number(value)),
                    Some((key, value)) => format!("{}={value}", key.name),
                    None => typed.to_owned(),
                };
            self.has_mistake |= setting != typed;
            self.settings.push(setting);
        }
    }

    fn bounds(&self) -> String {
        self.settings.join(",")
    }
}

/// The number for the state of a switch. Any other value stays as it is.
fn as_number(value: &str) -> &str {
    match value.to_lowercase().as_str() {
        "true" | "on" | "yes" => "1",
        "false" | "off" | "no" => "0",
        _ => value,
    }
}
