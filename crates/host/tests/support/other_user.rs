//! Acts as another user of this computer.

use std::net::SocketAddr;

use tokio::process::Command;
use tokio::time::timeout;

use super::LONG;

/// The user `nobody`.
pub(crate) const OTHER_USER: u32 = 65_534;

/// Only root can act as another user. For anybody else, every other test is one of the same user.
pub(crate) fn is_root() -> bool {
    rustix::process::geteuid().is_root()
}

/// Returns the command's standard output.
pub(crate) async fn run_as_other_user(mut command: Command) -> String {
    let output = command.uid(OTHER_USER).current_dir("/").kill_on_drop(true).output();
    let output = timeout(LONG, output).await.expect("it ends").expect("it starts");
    String::from_utf8_lossy(&output.stdout).into()
}

/// Connects as the other user, sends what `printf` makes of `format`, and returns the answer.
pub(crate) async fn exchange(server: SocketAddr, format: &str) -> String {
    let script = format!("exec 3<>/dev/tcp/127.0.0.1/{}; printf '{format}' >&3; cat <&3", server.port());
    let mut bash = Command::new("bash");
    bash.args(["-c", &script]);
    run_as_other_user(bash).await
}
