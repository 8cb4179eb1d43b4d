//! Servers as processes, which come and go while clients count. No write that was acknowledged is lost.

mod farewell;
mod members;
mod operating;
mod servers;
mod wiped;

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::{self, sleep};
use std::time::Duration;

use servers::{Client, Cluster, Count};

/// Lets six clients count while something happens. Returns the port that each has asked, and what it got.
fn count_while(ports: &[u16], happen: impl FnOnce()) -> BTreeMap<String, (u16, Count)> {
    let stop = AtomicBool::new(false);
    let mut client = Client::connect(ports[0]).expect("the server is up");
    client.ask("DEL counter0 counter1 counter2 counter3 counter4 counter5").expect("it answers");
    thread::scope(|scope| {
        let counters = (0..6).map(|number| {
            let (key, port, stop) = (format!("counter{number}"), ports[number % ports.len()], &stop);
            scope.spawn(move || (key.clone(), (port, Count::run(&key, port, stop))))
        });
        let counters: Vec<_> = counters.collect();
        happen();
        sleep(Duration::from_millis(200));
        stop.store(true, Ordering::Relaxed);
        counters.into_iter().map(|counter| counter.join().expect("the counts make sense")).collect()
    })
}

fn assert_nothing_is_lost(cluster: &Cluster, server: usize, counts: &BTreeMap<String, (u16, Count)>) {
    for (key, (_, count)) in counts {
        let sum: u64 = cluster.ask(server, &format!("GET {key}")).parse().expect("it is a number");
        assert!(count.latest >= 10 && (count.latest..=count.asked).contains(&sum), "{key}: {sum}, {count:?}");
    }
}

#[test]
fn no_acknowledged_write_is_lost() {
    let mut cluster = Cluster::new(3, "100ms");
    cluster.leader();
    let ports: Vec<_> = cluster.ports.iter().map(|ports| ports.0).collect();
    let counts = count_while(&ports, || {
        for round in 0..4 {
            sleep(Duration::from_millis(200));
            let leader = cluster.leader();
            cluster.kill(leader);
            // Every other time, it is back before the others have noticed.
            if round % 2 == 0 {
                cluster.leader();
            }
            cluster.start(leader);
        }
        cluster.leader();
    });
    (0..3).for_each(|id| cluster.kill(id));
    (0..3).for_each(|id| cluster.start(id));
    cluster.leader();
    assert_nothing_is_lost(&cluster, 0, &counts);
}
