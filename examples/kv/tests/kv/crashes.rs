//! Leaders are killed while clients count.

use althing_test_support::sized;

use crate::counting::{assert_nothing_is_lost, count_while, let_clients_count};
use crate::servers::Cluster;

#[test]
fn no_acknowledged_write_is_lost() {
    let mut cluster = Cluster::with_election_timeout(3, "200ms");
    let counts = count_while(&[0, 1, 2].map(|id| cluster.address(id)), || {
        for round in 0..sized(2, 4) {
            let_clients_count();
            let leader = cluster.leader();
            cluster.kill(leader);
            // Every other time, it is back before the others have noticed.
            if round % 2 == 0 {
                cluster.leader();
            }
            cluster.start(leader);
        }
    });
    (0..3).for_each(|id| cluster.kill(id));
    cluster.start_all(0..3);
    assert_nothing_is_lost(&cluster, 0, &counts);
}
