//! Encrypted connections and passwords, for servers and for those who talk to them.

use std::fs;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;

use althing::NodeId;
use althing_host::network::Tls;
use althing_host::operator::tls;
use anyhow::{Context, Result, bail, ensure};
use clap::Args;
use subtle::ConstantTimeEq;
use tokio_rustls::TlsAcceptor;

use crate::client::Connection;
use crate::command::{Credentials, Reply, Request};

/// How many bytes a request may have before the client has given the password.
const STRANGERS: usize = 16 << 10;

/// The same options for a server, and for those who talk to it.
#[derive(Args, Clone, Default)]
pub struct Security {
    /// Encrypt all connections, with what `kv certificates` has put into this folder
    #[arg(long, value_name = "DIR")]
    pub certificates: Option<PathBuf>,
    /// The password that clients need is the first line of this file
    #[arg(long, value_name = "FILE")]
    pub password_file: Option<PathBuf>,
}

impl Security {
    pub fn is_complete(&self) -> bool {
        self.certificates.is_some() && self.password_file.is_some()
    }

    /// How this server talks to the others.
    pub fn tls(&self, id: NodeId) -> Option<Tls> {
        Some(tls::for_peers(self.certificates.as_ref()?, id))
    }

    /// How this server receives its clients.
    pub fn welcome(&self, id: NodeId) -> Result<Welcome> {
        let acceptor = self.tls(id).map(|files| tls::acceptor(&files.certificate, &files.key));
        Ok(Welcome { acceptor: acceptor.transpose()?, password: self.password()?.map(Into::into) })
    }

    /// Connects to a server as a client.
    pub async fn connect(&self, address: &str) -> Result<Connection> {
        let is_near = address.starts_with("localhost:")
            || address.parse::<SocketAddr>().is_ok_and(|address| address.ip().is_loopback());
        ensure!(
            is_near || self.certificates.is_some() || self.password_file.is_none(),
            "a password must not travel unencrypted: set --certificates"
        );
        let mut connection = match &self.certificates {
            None => Connection::open(address).await?,
            Some(folder) => {
                Connection::open_encrypted(address, tls::connector(Some(&folder.join(Tls::AUTHORITY)))?)
                    .await?
            }
        };
        let answer = match self.password()? {
            Some(password) => connection.ask_words(&["AUTH", &password]).await?,
            None => connection.ask("PING").await?,
        };
        match answer {
            Reply::Error(_) if self.password_file.is_none() => {
                bail!("it demands a password: set --password-file")
            }
            Reply::Error(problem) => bail!("{problem}"),
            _ => {}
        }
        Ok(connection)
    }

    fn password(&self) -> Result<Option<String>> {
        let Some(file) = &self.password_file else { return Ok(None) };
        let text = fs::read_to_string(file).with_context(|| format!("cannot read {}", file.display()))?;
        let password = text.lines().next().unwrap_or_default();
        ensure!(
            !password.is_empty(),
            "the first line of {} is empty, but it must be the password",
            file.display()
        );
        Ok(Some(password.to_string()))
    }
}

/// How a server receives its clients.
#[derive(Clone)]
pub struct Welcome {
    pub acceptor: Option<TlsAcceptor>,
    password: Option<Arc<str>>,
}

impl Welcome {
    pub fn session(&self) -> Session {
        Session { is_open: self.password.is_none(), password: self.password.clone() }
    }
}

/// Decides what a client may do.
pub struct Session {
    /// The client has given the password, or needs none.
    is_open: bool,
    password: Option<Arc<str>>,
}

impl Session {
    /// Replaces a request by an error if the client is not allowed to make it.
    pub fn admit(&mut self, request: Request) -> Request {
        let refusal = match &request {
            Request::Authenticate(credentials) | Request::Hello(_, Some(credentials)) => {
                self.authenticate(credentials).err()
            }
            Request::Quit => None,
            _ if self.is_open => None,
            Request::Hello(_, None) => Some(
                "NOAUTH HELLO must be called with the client already authenticated, otherwise the HELLO <proto> AUTH \
                 <user> <pass> option can be used to authenticate the client and select the RESP protocol version at \
                 the same time",
            ),
            _ => Some("NOAUTH Authentication required."),
        };
        refusal.map_or(request, |refusal| Request::Known(Reply::Error(refusal.into())))
    }

    fn authenticate(&mut self, credentials: &Credentials) -> Result<(), &'static str> {
        let is_known = credentials.user.as_ref().is_none_or(|user| &user[..] == b"default");
        let is_right = match &self.password {
            Some(password) => password.as_bytes().ct_eq(&credentials.password).into(),
            None if credentials.user.is_none() => {
                return Err("ERR AUTH called without any password configured for the default user");
            }
            None => true,
        };
        if !is_known || !is_right {
            return Err("WRONGPASS invalid username-password pair or user is disabled.");
        }
        self.is_open = true;
        Ok(())
    }

    /// Whether the client may make requests.
    pub fn is_open(&self) -> bool {
        self.is_open
    }

    /// Whether the beginning of a request is longer than allowed. Only those who have the password may fill the memory.
    pub fn is_too_long(&self, bytes: usize) -> bool {
        !self.is_open && bytes > STRANGERS
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn session(password: Option<&str>) -> Session {
        Welcome { acceptor: None, password: password.map(Into::into) }.session()
    }

    /// The error, or that the request is allowed.
    fn ask(session: &mut Session, line: &str) -> String {
        let request = Request::read(line.split(' ').map(|word| word.to_string().into()).collect());
        match session.admit(request) {
            Request::Known(Reply::Error(error)) => error.split(' ').next().unwrap().to_string(),
            _ => "allowed".into(),
        }
    }

    #[test]
    fn nothing_is_allowed_without_the_password() {
        for (line, answer) in [
            ("AUTH secret", "allowed"),
            ("AUTH default secret", "allowed"),
            ("HELLO 3 AUTH default secret", "allowed"),
            ("AUTH secre", "WRONGPASS"),
            ("AUTH ada secret", "WRONGPASS"),
            ("HELLO 3 AUTH default x", "WRONGPASS"),
            ("HELLO 3", "NOAUTH"),
            ("PING", "NOAUTH"),
            ("QUIT", "allowed"),
        ] {
            let mut session = session(Some("secret"));
            assert_eq!(ask(&mut session, "GET a"), "NOAUTH");
            assert_eq!(ask(&mut session, line), answer, "{line}");
            let is_open = answer == "allowed" && line != "QUIT";
            assert_eq!(ask(&mut session, "GET a"), if is_open { "allowed" } else { "NOAUTH" }, "{line}");
            assert_eq!(session.is_too_long(STRANGERS + 1), !is_open);
        }
    }

    #[test]
    fn without_a_password_everything_is_allowed() {
        let mut session = session(None);
        for line in ["GET a", "HELLO 3", "AUTH default x", "HELLO 3 AUTH default x"] {
            assert_eq!(ask(&mut session, line), "allowed");
        }
        assert_eq!(ask(&mut session, "AUTH x"), "ERR");
    }
}
