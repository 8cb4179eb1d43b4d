//! The store, written as if it ran alone.

use std::ops::Bound::{Excluded, Unbounded};

use althing::raft;
use althing::{Durable, Event, Machine, Op, Outbox, Persistent};
use bytes::Bytes;
use imbl::OrdMap;
use serde::{Deserialize, Serialize};

use crate::command::{Command, Condition, Reply};
use crate::header::{self, Header};
use crate::resp::integer;
use crate::text;

/// The size of the parts in which the table travels to another server.
const PART: usize = 1 << 20;

/// How many bytes the replies to a request without a [`Header`] may have, plus one reply. So they fit into a message to
/// another server, and a client can't use up the memory with a few bytes. A request with `MGET` always has a header.
const REPLIES: usize = 7 << 20;

/// All keys and their values.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub struct Table(#[serde(with = "text")] OrdMap<Bytes, Bytes>);

impl Table {
    pub fn entries(&self) -> impl Iterator<Item = (&Bytes, &Bytes)> {
        self.0.iter()
    }
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum Write {
    Set(#[serde(with = "text")] Bytes, #[serde(with = "text")] Bytes),
    Remove(#[serde(with = "text")] Vec<Bytes>),
    /// The writes of a transaction. They are one log entry, so a new leader has all of them or none.
    Transaction(Vec<Write>),
}

impl raft::Command for Write {
    fn bytes(&self) -> u64 {
        match self {
            Self::Set(key, value) => (key.len() + value.len()) as u64,
            Self::Remove(keys) => keys.iter().map(|key| key.len() as u64).sum(),
            Self::Transaction(writes) => writes.iter().map(Self::bytes).sum(),
        }
    }
}

impl Durable for Table {
    type Write = Write;

    fn apply(&mut self, write: &Write) {
        match write {
            Write::Set(key, value) => {
                self.0.insert(key.clone(), value.clone());
            }
            Write::Remove(keys) => keys.iter().for_each(|key| {
                self.0.remove(key);
            }),
            Write::Transaction(writes) => writes.iter().for_each(|write| self.apply(write)),
        }
    }

    fn part_after(&self, before: Option<&Self>) -> Option<Self> {
        let begin = match before {
            None => Unbounded,
            Some(before) => Excluded(before.0.get_max()?.0.clone()),
        };
        let (mut part, mut bytes) = (OrdMap::new(), 0);
        for (key, value) in self.0.range((begin, Unbounded)) {
            bytes += key.len() + value.len();
            part.insert(key.clone(), value.clone());
            if bytes >= PART {
                break;
            }
        }
        // The first part of an empty table is empty.
        (before.is_none() || !part.is_empty()).then_some(Self(part))
    }

    fn add_part(&mut self, part: Self) {
        self.0.extend(part.0);
    }
}

/// The store needs no timers.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Never {}

/// Carries out commands. Those of one request are carried out one after another, without others in between.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Store(Persistent<Table>);

impl Machine for Store {
    type Config = ();
    type Durable = Table;
    type Input = (u64, Vec<Command>);
    type Message = ();
    type Timer = Never;
    type Output = (u64, Vec<Reply>);

    fn restart((): (), table: Table, _: &mut Outbox<Self>) -> Self {
        Self(Persistent::restored(table))
    }

    fn durable(&self) -> Table {
        (*self.0).clone()
    }

    fn step(&mut self, event: Event<Self>, out: &mut Outbox<Self>) {
        if let Event::Input((number, commands)) = event {
            if let Some(header) = Header::read(&commands) {
                let mut replies = vec![Reply::Null; Header::LEN];
                let commands = &commands[Header::LEN..];
                if header.is_transaction {
                    replies.extend(self.transact(header, commands, out));
                } else {
                    self.carry_out_within(header, commands, &mut replies, out);
                }
                return out.output((number, replies));
            }
            let mut bytes = 0;
            let replies = commands.into_iter().map(|command| {
                if bytes > REPLIES {
                    return header::postponed();
                }
                let reply = self.carry_out(command, out);
                bytes += reply.bytes();
                reply
            });
            let replies = replies.collect();
            out.output((number, replies));
        }
    }
}

impl Store {
    /// Carries out all commands with a single write, or postpones all.
    fn transact(&mut self, header: Header, commands: &[Command], out: &mut Outbox<Self>) -> Vec<Reply> {
        let mut replies = Vec::new();
        let mut trial = Outbox::new();
        self.clone().carry_out_within(header, commands, &mut replies, &mut trial);
        if replies.last().is_some_and(header::is_postponed) {
            return vec![header::postponed()];
        }

        let writes =
            trial.drain().filter_map(|op| if let Op::Write(write) = op { Some(write) } else { None });
        let mut writes: Vec<_> = writes.collect();
        let write = if writes.len() > 1 { Some(Write::Transaction(writes)) } else { writes.pop() };
        if let Some(write) = write {
            self.0.record(write, out);
        }
        replies
    }

    /// Carries out commands as long as their replies fit. A single reply postpones all the others.
    fn carry_out_within(
        &mut self,
        header: Header,
        commands: &[Command],
        replies: &mut Vec<Reply>,
        out: &mut Outbox<Self>,
    ) {
        let mut bytes = 0;
        for command in commands {
            let values = match command {
                Command::Get(key) | Command::Set { key, get: true, .. } => Some(self.get(key)),
                Command::GetMany(keys) => Some(self.get_many(keys)),
                Command::Set { .. } | Command::Remove(_) | Command::Count(_) | Command::Add(..) => None,
            };
            if bytes + values.as_ref().map_or(0, header::size) > header.answer_bytes {
                return replies.push(header::postponed());
            }
            let reply = match values {
                Some(values) if !matches!(command, Command::Set { .. }) => values,
                _ => self.carry_out(command.clone(), out),
            };
            bytes += header::size(&reply);
            replies.push(reply);
        }
    }

    fn carry_out(&mut self, command: Command, out: &mut Outbox<Self>) -> Reply {
        match command {
            Command::Get(key) => self.get(&key),
            Command::GetMany(keys) => self.get_many(&keys),
            Command::Count(keys) => {
                Reply::Integer(keys.iter().filter(|key| self.0.0.contains_key(*key)).count() as i64)
            }
            Command::Set { key, value, condition, get } => {
                let old = self.get(&key);
                let is_met = match &condition {
                    Condition::Always => true,
                    Condition::IfMissing => old == Reply::Null,
                    Condition::IfPresent => old != Reply::Null,
                    Condition::IfEqual(expected) => self.0.0.get(&key) == Some(expected),
                };
                if is_met {
                    self.0.record(Write::Set(key, value), out);
                }
                match (get, is_met) {
                    (true, _) => old,
                    (false, true) => Reply::ok(),
                    (false, false) => Reply::Null,
                }
            }
            Command::Remove(mut keys) => {
                keys.sort();
                keys.dedup();
                keys.retain(|key| self.0.0.contains_key(key));
                let count = keys.len() as i64;
                if count > 0 {
                    self.0.record(Write::Remove(keys), out);
                }
                Reply::Integer(count)
            }
            Command::Add(key, more) => self.add(key, more, out),
        }
    }

    fn get(&self, key: &Bytes) -> Reply {
        self.0.0.get(key).map_or(Reply::Null, |value| Reply::Text(value.clone()))
    }

    fn get_many(&self, keys: &[Bytes]) -> Reply {
        Reply::List(keys.iter().map(|key| self.get(key)).collect())
    }

    fn add(&mut self, key: Bytes, more: i64, out: &mut Outbox<Self>) -> Reply {
        let Some(number) = self.0.0.get(&key).map_or(Some(0), |value| integer(value)) else {
            return Reply::error("value is not an integer or out of range");
        };
        let Some(sum) = number.checked_add(more) else {
            return Reply::error("increment or decrement would overflow");
        };
        self.0.record(Write::Set(key, sum.to_string().into()), out);
        Reply::Integer(sum)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::command::Request;

    /// Carries out commands, written as words, and returns the last reply.
    fn run(store: &mut Store, lines: &[&str]) -> Reply {
        let command = |line: &&str| {
            let words = line.split(' ').map(|word| Bytes::copy_from_slice(word.as_bytes())).collect();
            match Request::read(words) {
                Request::Store(command) => command,
                other => panic!("{line} is not for the store: {other:?}"),
            }
        };
        let mut out = Outbox::new();
        store.step(Event::Input((1, lines.iter().map(command).collect())), &mut out);
        let mut outputs = out.drain().filter_map(|op| match op {
            althing::Op::Output((1, replies)) => replies.into_iter().next_back(),
            _ => None,
        });
        outputs.next().expect("there is a reply")
    }

    fn store() -> Store {
        Store::restart((), Table::default(), &mut Outbox::new())
    }

    fn text(text: &'static str) -> Reply {
        Reply::Text(Bytes::from_static(text.as_bytes()))
    }

    #[test]
    fn a_value_is_set_under_conditions() {
        let store = &mut store();
        assert_eq!(run(store, &["SET a 1 XX"]), Reply::Null);
        assert_eq!(run(store, &["SET a 1 NX"]), Reply::ok());
        assert_eq!(run(store, &["set a 2 nx get"]), text("1"));
        assert_eq!(run(store, &["SET a 3 IFEQ 2"]), Reply::Null);
        assert_eq!(run(store, &["SET a 3 IFEQ 1"]), Reply::ok());
        assert_eq!(run(store, &["SET b 1 IFEQ 1", "GET b"]), Reply::Null);
        assert_eq!(run(store, &["GET a"]), text("3"));
    }

    #[test]
    fn keys_are_counted_and_removed() {
        let store = &mut store();
        assert_eq!(run(store, &["SET a 1", "SET b 2", "EXISTS a b a c"]), Reply::Integer(3));
        assert_eq!(run(store, &["MGET a c"]), Reply::List(vec![text("1"), Reply::Null]));
        assert_eq!(run(store, &["DEL a a c"]), Reply::Integer(1));
        assert_eq!(run(store, &["EXISTS a b"]), Reply::Integer(1));
    }

    #[test]
    fn only_numbers_are_added() {
        let store = &mut store();
        assert_eq!(run(store, &["INCR n", "INCRBY n 10", "DECR n"]), Reply::Integer(10));
        assert_eq!(run(store, &["GET n"]), text("10"));
        for value in ["x", "01", "+1", "9223372036854775808"] {
            let add = run(store, &[&format!("SET n {value}"), "INCR n"]);
            assert!(matches!(add, Reply::Error(_)), "{value}");
        }
        assert!(matches!(run(store, &["SET n 9223372036854775807", "INCR n"]), Reply::Error(_)));
        assert_eq!(run(store, &["GET n"]), text("9223372036854775807"));
    }

    #[test]
    fn replies_have_a_limit() {
        let (store, value) = (&mut store(), "x".repeat(1 << 20));
        run(store, &[&format!("SET a {value}")]);
        assert_eq!(run(store, &["GET a"; 8]), Reply::Text(value.into()));
        assert!(matches!(run(store, &["GET a"; 9]), Reply::Error(_)));
        run(store, &[["GET a"; 8].as_slice(), &["SET b 1"]].concat());
        assert_eq!(run(store, &["GET b"]), Reply::Null);
    }

    /// Each write is a log entry, and a new leader may have only the first ones.
    #[test]
    fn a_transaction_is_a_single_write() {
        for length in 1..=40_u8 {
            let header = Header { is_transaction: true, answer_bytes: header::MAX_BYTES };
            let additions = (0..length).map(|key| Command::Add(vec![key].into(), 1));
            let mut out = Outbox::new();
            store().step(Event::Input((1, header.write().into_iter().chain(additions).collect())), &mut out);

            let writes: Vec<_> = out.drain().filter(|op| matches!(op, Op::Write(_))).collect();
            let [Op::Write(write)] = &writes[..] else { panic!("{writes:?}") };
            let mut table = Table::default();
            table.apply(write);
            assert_eq!(table.entries().count(), usize::from(length));
        }
    }

    #[test]
    fn a_table_travels_in_parts() {
        let value = Bytes::from(vec![7; PART / 3]);
        for entries in [0, 1, 3, 10_u8] {
            let table = Table((0..entries).map(|key| (Bytes::from(vec![key]), value.clone())).collect());
            let (mut copy, mut part, mut parts) = (Table::default(), table.part_after(None), 0);
            while let Some(next) = part {
                part = table.part_after(Some(&next));
                copy.add_part(next);
                parts += 1;
            }
            assert_eq!(copy, table);
            assert_eq!(parts, entries.div_ceil(3).max(1), "{entries}");
        }
    }
}
