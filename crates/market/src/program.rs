use althing::task_market::server::VERSION;
use althing_host::operator::Program;

/// The newest release in the changelog. It is not the package's version: `docs/project/compatibility.md` says why.
pub(crate) const RELEASE: &str = "0.11.0";

/// This program, as the host's flags and commands name it.
pub(crate) struct AlthingMarket;

impl Program for AlthingMarket {
    const NAME: &str = "althing-market";
    const VERSION: &str = RELEASE;
    const DATA: &str = "althing-data";
    const SERVE: &str = "althing-market serve";
    const DATA_VERSION: u32 = VERSION;
}
