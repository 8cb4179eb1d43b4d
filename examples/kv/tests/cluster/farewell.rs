//! A leader that is told to stop hands over first.

use std::thread::sleep;
use std::time::Duration;

use crate::count_while;
use crate::servers::Cluster;

/// Also compares the longest waits of clients while nothing happens, and while the leader of their servers stops. A heartbeat
/// of the leader takes 30 ms.
#[test]
#[cfg_attr(not(unix), ignore = "sends Unix signals")]
fn clients_of_other_servers_get_no_error_when_the_leader_stops() {
    let mut cluster = Cluster::new(3, "300ms");
    let mut longest = [Vec::new(), Vec::new()];
    for round in 0..14 {
        let (leader, stops) = (cluster.leader(), round % 2 == 1);
        let others = [1, 2].map(|more| cluster.ports[(leader + more) % 3].0);
        let counts = count_while(&others, || {
            sleep(Duration::from_millis(200));
            if stops {
                cluster.signal(leader, "TERM");
                cluster.wait(leader);
            }
        });
        if stops {
            cluster.start(leader);
            cluster.ask(leader, "GET counter0"); // It follows the new leader.
        }
        for (_, count) in counts.values() {
            assert!(count.errors.is_empty(), "{:?}", count.errors);
        }
        let waits = counts.values().map(|(_, count)| count.longest);
        longest[usize::from(stops)].push(waits.max().expect("there are clients"));
    }
    longest.iter_mut().for_each(|waits| waits.sort());
    let [calm, stopping] = longest.each_ref().map(|waits| waits[waits.len() / 2]);
    println!("the longest wait is {calm:?}, and {stopping:?} when the leader stops (medians)");
}
