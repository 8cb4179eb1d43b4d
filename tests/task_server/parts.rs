//! A list is cut into parts, and put together again.

use althing::Durable;

use super::*;

#[test]
fn a_long_list_travels_in_parts() {
    let mut server = Server::new(Config { keep: 0, ..Config::default() });
    for number in 0..2_500_u64 {
        let skill = ["review", "deploy"][number as usize % 2];
        let posting = Posting {
            key: Some(number.to_string().into()),
            needs: names([skill]),
            touches: if number % 5 == 0 { names([skill]) } else { names([]) },
            after: if number % 7 == 1 { vec![TaskRef::Number(TaskId::new(number))] } else { vec![] },
            ..Posting::new("Test", "")
        };
        server.post(posting);
    }
    for number in 0..300 {
        let capacity = NonZeroU32::new(300).unwrap();
        let work = server.work(Ask { can: names(["review", "deploy"]), capacity, ..Ask::new("ada", number) });
        if number % 3 > 0 {
            server.deliver("ada", &work, "done");
        }
    }
    server.expire(|timer| *timer == Purpose::Tidy);
    let state = server.market.durable();
    assert!((2_300..2_500).contains(&state.list().ledger().tasks().count()), "some are forgotten");

    let (mut copy, mut part, mut parts) = (State::default(), state.part_after(None), 0);
    while let Some(next) = part {
        let text = serde_json::to_string(&next).expect("it serialises");
        copy.add_part(serde_json::from_str(&text).expect("it deserialises"));
        (part, parts) = (state.part_after(Some(&next)), parts + 1);
    }
    assert_eq!(parts, 3);
    assert_eq!(copy, state);
}

/// Otherwise, a part with long texts would not fit into a message.
#[test]
fn a_part_ends_after_about_a_megabyte() {
    let mut server = Server::new(Config::default());
    for _ in 0..30 {
        server.post(Posting::new("Test", &"x".repeat(100_000)));
    }
    let state = server.market.durable();
    let (mut part, mut sizes) = (state.part_after(None), Vec::new());
    while let Some(next) = part {
        sizes.push(next.list().ledger().tasks().count());
        part = state.part_after(Some(&next));
    }
    assert_eq!(sizes, [11, 11, 8]);
}
