//! `explore`: serves stateright's Explorer, a web page that shows states and steps.

use std::net::{SocketAddr, TcpListener};

use clap::Args;

use crate::tools::cli::error::CommandError;
use crate::tools::cli::output::stderr;
use crate::tools::cli::selection::Selected;
use crate::tools::cli::verdict::Verdict;
use crate::tools::cli::{Program, selection};

pub(crate) const HELP: &str = "The page is stateright's Explorer. It is served until you press Ctrl-C.";

#[derive(Args)]
pub(crate) struct ExploreArgs {
    /// The model to explore; `check --list` shows all models
    pub(super) model: String,
    /// A profile, or bounds as KEY=N,... [default: the default bounds]
    #[arg(long, default_value = "", hide_default_value = true)]
    pub(super) bounds: String,
    /// Address and port of the web page
    #[arg(long, value_name = "ADDR", default_value = "127.0.0.1:3000")]
    listen: SocketAddr,
}

pub(crate) fn run(program: &Program, args: &ExploreArgs) -> Result<Verdict, CommandError> {
    let model = program.model(&args.model)?;
    let selected = selection::profiles(model, &args.bounds)?;
    let [Selected { bounds, .. }] = &selected[..] else {
        let known: Vec<_> = selected.iter().map(|it| it.profile.as_str()).collect();
        let reason = if known.is_empty() {
            format!("the model has no {} profiles", args.bounds)
        } else {
            format!("`{}` stands for several profiles; choose one of: {}", args.bounds, known.join(", "))
        };
        return Err(CommandError::File { path: args.model.clone(), reason });
    };
    let space = model.space(bounds).map_err(|reason| CommandError::Bounds { model: model.name, reason })?;
    // stateright panics if it cannot listen, so try the address first.
    let address = args.listen;
    TcpListener::bind(address).map_err(|reason| CommandError::Listen { address, reason })?;
    let title = selection::titled(model.name, model, bounds);
    writeln!(stderr(), "{title}: open http://{address}/ in a browser; stop with Ctrl-C")?;
    space.serve(address);
    Ok(Verdict::Good)
}
