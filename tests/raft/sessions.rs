//! `Sessions` applies no command twice, and refuses only the clients that it had to forget.

use std::collections::hash_map::DefaultHasher;
use std::collections::{BTreeMap, BTreeSet};
use std::hash::{Hash, Hasher};
use std::num::NonZeroUsize;

use althing::raft::{ClientId, SessionError, Sessions};
use proptest::prelude::*;
use proptest::sample::Index;

#[derive(Clone, Debug)]
enum Entry {
    Register,
    /// A command of one of the clients so far.
    Command {
        client: Index,
        sequence: u64,
    },
}

fn entries() -> impl Strategy<Value = Vec<Entry>> {
    let command =
        (any::<Index>(), 0..4_u64).prop_map(|(client, sequence)| Entry::Command { client, sequence });
    prop::collection::vec(prop_oneof![1 => Just(Entry::Register), 5 => command], 0..80)
}

/// A naive table, which keeps the whole past.
#[derive(Default)]
struct Twin {
    /// Each client's latest command, and the reply to it.
    latest: BTreeMap<ClientId, (u64, u32)>,
    /// For each client, the others whose commands were accepted since its registration or its latest use.
    overtaken_by: BTreeMap<ClientId, BTreeSet<ClientId>>,
}

impl Twin {
    fn apply(
        &mut self,
        limit: usize,
        client: ClientId,
        sequence: u64,
        fresh: u32,
    ) -> Result<u32, SessionError> {
        if self.overtaken_by[&client].len() >= limit {
            return Err(SessionError::Unknown { client });
        }
        let reply = match self.latest.get(&client) {
            Some(&(latest, _)) if latest > sequence => {
                return Err(SessionError::Outdated { sequence, latest });
            }
            Some(&(latest, reply)) if latest == sequence => reply,
            Some(_) | None => fresh,
        };

        self.latest.insert(client, (sequence, reply));
        for others in self.overtaken_by.values_mut() {
            others.insert(client);
        }
        self.overtaken_by.insert(client, BTreeSet::new());
        Ok(reply)
    }

    fn remembered(&self, limit: usize, client: ClientId) -> Option<(u64, &u32)> {
        let (sequence, reply) = self.latest.get(&client)?;
        (self.overtaken_by[&client].len() < limit).then_some((*sequence, reply))
    }
}

fn table(limit: usize) -> Sessions<u32> {
    Sessions::new(NonZeroUsize::new(limit).expect("the limit is positive"))
}

fn id(number: u64) -> ClientId {
    ClientId::from_bytes(number.to_le_bytes())
}

fn hash(sessions: &Sessions<u32>) -> u64 {
    let mut hasher = DefaultHasher::new();
    sessions.hash(&mut hasher);
    hasher.finish()
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn no_command_is_applied_twice_and_only_overtaken_clients_are_refused(
        limit in 1..5_usize, entries in entries(), restart in 0..80_u32
    ) {
        let mut ours = table(limit);
        let mut restarted = ours.clone();
        let mut twin = Twin::default();
        let mut clients = Vec::new();
        let mut applied = BTreeSet::new();
        prop_assert_eq!(ours.limit().get(), limit);

        for (turn, entry) in (0..).zip([Entry::Register].into_iter().chain(entries)) {
            match entry {
                Entry::Register => {
                    let client = ours.register();
                    prop_assert!(!clients.contains(&client));
                    prop_assert_eq!(restarted.register(), client);
                    clients.push(client);
                    twin.overtaken_by.insert(client, BTreeSet::new());
                }
                Entry::Command { client, sequence } => {
                    let client = *client.get(&clients);
                    let before = ours.clone();
                    let reply = ours.apply(client, sequence, || {
                        assert!(applied.insert((client, sequence)), "the command is applied twice");
                        turn
                    });
                    prop_assert_eq!(reply, twin.apply(limit, client, sequence, turn));
                    prop_assert_eq!(restarted.apply(client, sequence, || turn), reply);
                    prop_assert!(reply.is_ok() || ours == before, "a refusal changes nothing");
                }
            }

            for &client in &clients {
                prop_assert_eq!(ours.latest(client), twin.remembered(limit, client));
            }
            prop_assert_eq!(ours.len(), twin.latest.len().min(limit));
            prop_assert_eq!(ours.is_empty(), twin.latest.is_empty());

            if turn == restart {
                restarted = copied(&restarted);
            }
            prop_assert_eq!(&ours, &restarted);
            prop_assert_eq!(hash(&ours), hash(&restarted));
        }
    }
}

#[test]
fn an_id_that_the_table_has_not_issued_is_refused() {
    let mut sessions = table(2);
    assert_eq!(sessions.register().to_bytes(), id(1).to_bytes());

    for client in [id(0), id(2)] {
        assert_eq!(sessions.apply(client, 1, || panic!("applied")), Err(SessionError::Unknown { client }));
    }
    let refusal = SessionError::Unknown { client: id(2) };
    assert_eq!(refusal.to_string(), "client 2 has no session: it must register again");
}

/// Release 0.10.0 stores these two forms of a table with room for two, after the clients 1, 4 and 70 have each sent
/// their command 5. The replies are ten times the clients' numbers.
#[test]
fn a_table_of_clients_that_chose_their_ids_loads() {
    let json = r#"{"limit":2,"uses":3,"clients":{"4":{"sequence":5,"reply":40,"used":2},"70":{"sequence":5,"reply":700,"used":3}}}"#;
    let bytes = [2, 3, 2, 4, 5, 40, 2, 70, 5, 188, 5, 3];

    let mut sessions: Sessions<u32> = serde_json::from_str(json).expect("the JSON loads");
    assert_eq!(postcard::from_bytes(&bytes), Ok(sessions.clone()));
    assert_eq!(sessions.register(), id(5), "4 is taken");

    assert_eq!(
        sessions.apply(id(1), 5, || panic!("applied again")),
        Err(SessionError::Unknown { client: id(1) })
    );
    assert_eq!(sessions.apply(id(4), 5, || panic!("applied again")), Ok(40));
    assert_eq!(sessions.apply(id(70), 6, || 701), Ok(701));
}

#[test]
fn an_id_survives_as_bytes() {
    let bytes = [1, 2, 3, 4, 5, 6, 7, 8];
    assert_eq!(ClientId::from_bytes(bytes).to_bytes(), bytes);
}

fn copied(sessions: &Sessions<u32>) -> Sessions<u32> {
    let text = serde_json::to_string(sessions).expect("the table can be serialized");
    serde_json::from_str(&text).expect("the table can be deserialized")
}

#[test]
fn a_damaged_table_is_refused() {
    let refused = |text: &str| {
        serde_json::from_str::<Sessions<u32>>(text).expect_err("the table is damaged").to_string()
    };
    let form = |limit: u8, uses: u8, used: [u8; 2]| {
        let client = |number: usize| {
            let used = used[number];
            format!(r#""{number}":{{"sequence":1,"reply":2,"used":{used}}}"#)
        };
        format!(r#"{{"limit":{limit},"uses":{uses},"clients":{{{},{}}}}}"#, client(0), client(1))
    };
    assert!(serde_json::from_str::<Sessions<u32>>(&form(2, 2, [1, 2])).is_ok());
    assert!(refused(&form(1, 2, [1, 2])).contains("contains 2 clients"));
    assert!(refused(&form(2, 2, [1, 1])).contains("client 1 has an invalid time of use"));
    assert!(refused(&form(2, 1, [1, 2])).contains("client 1 has an invalid time of use"));
    assert!(refused(&form(0, 2, [1, 2])).contains("nonzero"));
}
