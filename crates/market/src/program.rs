use althing::task_market::server::VERSION;
use althing_host::operator::Program;

/// This program, as the host's flags and commands name it.
pub(crate) struct AlthingMarket;

impl Program for AlthingMarket {
    const NAME: &str = "althing-market";
    const VERSION: &str = env!("CARGO_PKG_VERSION");
    const DATA: &str = "althing-data";
    const SERVE: &str = "althing-market serve";
    const DATA_VERSION: u32 = VERSION;
}
