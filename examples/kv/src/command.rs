//! Commands and their replies.

use althing::NodeId;
use althing::hosted::Change;
use bytes::Bytes;
use serde::{Deserialize, Serialize};

use crate::resp::integer;
use crate::text;

/// A command that the store carries out.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum Command {
    Get(#[serde(with = "text")] Bytes),
    GetMany(#[serde(with = "text")] Vec<Bytes>),
    Set {
        #[serde(with = "text")]
        key: Bytes,
        #[serde(with = "text")]
        value: Bytes,
        condition: Condition,
        /// Whether to reply with the old value.
        get: bool,
    },
    Remove(#[serde(with = "text")] Vec<Bytes>),
    /// How many of these keys exist?
    Count(#[serde(with = "text")] Vec<Bytes>),
    Add(#[serde(with = "text")] Bytes, i64),
}

/// When to set a value.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum Condition {
    Always,
    IfMissing,
    IfPresent,
    IfEqual(#[serde(with = "text")] Bytes),
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum Reply {
    Status(String),
    Error(String),
    Integer(i64),
    Null,
    Text(#[serde(with = "text")] Bytes),
    List(Vec<Reply>),
    Pairs(Vec<(String, Reply)>),
}

/// What a client wants.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Request {
    Store(Command),
    /// The reply is already known.
    Known(Reply),
    Info,
    /// The next part of a backup, perhaps without a majority.
    Backup {
        rescue: bool,
    },
    /// The state of all servers.
    Members,
    ChangeMembers(Change),
    /// Use this version of the protocol, if the client names one. It may also say who it is.
    Hello(Option<u8>, Option<Credentials>),
    Authenticate(Credentials),
    Quit,
}

/// What a client knows that others don't.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Credentials {
    pub user: Option<Bytes>,
    pub password: Bytes,
}

impl Reply {
    pub fn ok() -> Self {
        Self::Status("OK".into())
    }

    pub fn error(text: &str) -> Self {
        Self::Error(format!("ERR {text}"))
    }

    /// How many bytes its strings have.
    pub fn bytes(&self) -> usize {
        match self {
            Self::Status(text) | Self::Error(text) => text.len(),
            Self::Integer(_) | Self::Null => 0,
            Self::Text(text) => text.len(),
            Self::List(replies) => replies.iter().map(Self::bytes).sum(),
            Self::Pairs(pairs) => pairs.iter().map(|(name, reply)| name.len() + reply.bytes()).sum(),
        }
    }
}

impl Request {
    /// Reads a request that has at least one argument. If it makes no sense, the reply says so.
    pub fn read(mut arguments: Vec<Bytes>) -> Self {
        let name = arguments.remove(0);
        let request = match (&name.to_ascii_uppercase()[..], &mut arguments[..]) {
            (b"GET", [key]) => Command::Get(key.clone()),
            (b"SET", [key, value, options @ ..]) => match read_options(options) {
                Ok((condition, get)) => {
                    Command::Set { key: key.clone(), value: value.clone(), condition, get }
                }
                Err(problem) => return Self::Known(Reply::Error(problem)),
            },
            (b"MGET", [_, ..]) => Command::GetMany(arguments),
            (b"DEL", [_, ..]) => Command::Remove(arguments),
            (b"EXISTS", [_, ..]) => Command::Count(arguments),
            (b"INCR", [key]) => Command::Add(key.clone(), 1),
            (b"DECR", [key]) => Command::Add(key.clone(), -1),
            (b"INCRBY", [key, by]) => match integer(by) {
                Some(by) => Command::Add(key.clone(), by),
                None => return Self::Known(Reply::error("value is not an integer or out of range")),
            },
            (b"DECRBY", [key, by]) => match integer(by).map(i64::checked_neg) {
                Some(Some(by)) => Command::Add(key.clone(), by),
                Some(None) => return Self::Known(Reply::error("decrement would overflow")),
                None => return Self::Known(Reply::error("value is not an integer or out of range")),
            },
            (_, arguments) => return Self::read_other(&name, arguments),
        };
        Self::Store(request)
    }

    /// Requests that have nothing to do with the store.
    fn read_other(name: &[u8], arguments: &[Bytes]) -> Self {
        Self::Known(match (&name.to_ascii_uppercase()[..], arguments) {
            (b"PING", []) => Reply::Status("PONG".into()),
            (b"PING" | b"ECHO", [text]) => Reply::Text(text.clone()),
            (b"INFO", _) => return Self::Info,
            (b"BACKUP", []) => return Self::Backup { rescue: false },
            (b"BACKUP", [word]) if word.eq_ignore_ascii_case(b"RESCUE") => {
                return Self::Backup { rescue: true };
            }
            (b"MEMBERS", []) => return Self::Members,
            (b"MEMBERS", arguments) => match read_change(arguments) {
                Some(change) => return Self::ChangeMembers(change),
                None => Reply::error("write MEMBERS, MEMBERS ADD 3, MEMBERS REMOVE 1 or MEMBERS REPLACE 1 3"),
            },
            (b"SELECT", [number]) if &number[..] == b"0" => Reply::ok(),
            (b"SELECT", [_]) => Reply::error("DB index is out of range"),
            (b"CLIENT", [action, arguments @ ..]) => match (&action.to_ascii_uppercase()[..], arguments) {
                // Clients introduce themselves when they connect. Nothing here shows their names.
                (b"SETNAME", [_]) | (b"SETINFO", [_, _]) => Reply::ok(),
                _ => Reply::error("unknown subcommand: this server supports only CLIENT SETNAME and SETINFO"),
            },
            (b"UNWATCH", []) => Reply::ok(),
            (b"QUIT", _) => return Self::Quit,
            (b"HELLO", []) => return Self::Hello(None, None),
            (b"HELLO", [version, options @ ..]) => match (&version[..], read_hello(options)) {
                (b"2", Ok(credentials)) => return Self::Hello(Some(2), credentials),
                (b"3", Ok(credentials)) => return Self::Hello(Some(3), credentials),
                (b"2" | b"3", Err(problem)) => Reply::Error(problem),
                _ => Reply::Error("NOPROTO unsupported protocol version".into()),
            },
            (b"AUTH", [password]) => {
                return Self::Authenticate(Credentials { user: None, password: password.clone() });
            }
            (b"AUTH", [user, password]) => {
                let (user, password) = (Some(user.clone()), password.clone());
                return Self::Authenticate(Credentials { user, password });
            }
            (
                b"GET" | b"SET" | b"MGET" | b"DEL" | b"EXISTS" | b"INCR" | b"DECR" | b"INCRBY" | b"PING"
                | b"ECHO" | b"AUTH" | b"DECRBY" | b"SELECT" | b"CLIENT" | b"MULTI" | b"EXEC" | b"DISCARD"
                | b"UNWATCH",
                _,
            ) => {
                let name = String::from_utf8_lossy(name).to_lowercase();
                Reply::Error(format!("ERR wrong number of arguments for '{name}' command"))
            }
            _ => {
                let quote =
                    |text: &[u8]| format!("'{}'", String::from_utf8_lossy(&text[..text.len().min(128)]));
                let begin: Vec<_> = arguments.iter().take(8).map(|argument| quote(argument)).collect();
                let (name, begin) = (quote(name), begin.join(" "));
                Reply::Error(format!("ERR unknown command {name}, with args beginning with: {begin}"))
            }
        })
    }
}

/// The options of `HELLO`.
fn read_hello(mut options: &[Bytes]) -> Result<Option<Credentials>, String> {
    let mut credentials = None;
    while let [option, others @ ..] = options {
        options = match (&option.to_ascii_uppercase()[..], others) {
            (b"AUTH", [user, password, others @ ..]) => {
                credentials = Some(Credentials { user: Some(user.clone()), password: password.clone() });
                others
            }
            (b"SETNAME", [_, others @ ..]) => others,
            _ => return Err("ERR syntax error in HELLO".into()),
        };
    }
    Ok(credentials)
}

/// The arguments of `MEMBERS`.
fn read_change(arguments: &[Bytes]) -> Option<Change> {
    let number = |text| integer(text).and_then(|number| NodeId::new(number.try_into().ok()?).ok());
    let (name, servers) = arguments.split_first()?;
    let servers: Vec<_> = servers.iter().map(|server| number(server)).collect::<Option<_>>()?;
    match (&name.to_ascii_uppercase()[..], &servers[..]) {
        (b"ADD", [new]) => Some(Change { add: Some(*new), remove: None }),
        (b"REMOVE", [old]) => Some(Change { add: None, remove: Some(*old) }),
        (b"REPLACE", [old, new]) if old != new => Some(Change { add: Some(*new), remove: Some(*old) }),
        _ => None,
    }
}

/// The options of `SET`: the condition, and whether to reply with the old value.
fn read_options(options: &[Bytes]) -> Result<(Condition, bool), String> {
    let (mut condition, mut get, mut rest) = (Condition::Always, false, options);
    while let [option, others @ ..] = rest {
        rest = others;
        let new = match (&option.to_ascii_uppercase()[..], others) {
            (b"GET", _) => {
                get = true;
                continue;
            }
            (b"NX", _) => Condition::IfMissing,
            (b"XX", _) => Condition::IfPresent,
            (b"IFEQ", [old, others @ ..]) => {
                rest = others;
                Condition::IfEqual(old.clone())
            }
            (b"EX" | b"PX" | b"EXAT" | b"PXAT" | b"KEEPTTL" | b"IFNE" | b"IFDEQ" | b"IFDNE", _) => {
                return Err("ERR this server supports only the options NX, XX, IFEQ and GET".into());
            }
            _ => return Err("ERR syntax error".into()),
        };
        if condition != Condition::Always {
            return Err("ERR syntax error".into());
        }
        condition = new;
    }
    Ok((condition, get))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn error(line: &str) -> String {
        let words = line.split(' ').map(|word| Bytes::copy_from_slice(word.as_bytes())).collect();
        match Request::read(words) {
            Request::Known(Reply::Error(text)) => text,
            other => panic!("{line} is accepted: {other:?}"),
        }
    }

    #[test]
    fn errors_have_the_form_that_clients_know() {
        assert_eq!(error("Foo a b"), "ERR unknown command 'Foo', with args beginning with: 'a' 'b'");
        assert_eq!(error("get"), "ERR wrong number of arguments for 'get' command");
        assert_eq!(error("SET a"), "ERR wrong number of arguments for 'set' command");
        assert_eq!(error("SET a 1 NX XX"), "ERR syntax error");
        assert_eq!(error("SET a 1 IFEQ"), "ERR syntax error");
        assert_eq!(error("SET a 1 EX 5"), "ERR this server supports only the options NX, XX, IFEQ and GET");
        assert_eq!(error("INCRBY a x"), "ERR value is not an integer or out of range");
        assert!(error("HELLO 4").starts_with("NOPROTO"));
    }
}
