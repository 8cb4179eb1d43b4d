//! The law: once a change of the members is complete, any majority of the voters can serve.

use althing::NodeSet;
use althing::hosted::Obstacle;
use althing_host::certificates::Certificates;
use althing_host::journal::Migrations;
use althing_host::journal::storage::{Storage, StoredFile};
use althing_host::node::{Error, Node};
use althing_test_support::sized;

use super::data_versions::{Bank, Euros};
use super::servers::{FOUNDERS, Servers, add, flags, ip, leader, operator, replace, settle, stop};
use super::{Add, node};

type Server = Node<Bank<Euros>>;

/// Written by server 3 of `a_new_server_needs_the_address_of_any_one_member`, with the address of server 1.
const ADDRESSES_1: &[u8] = include_bytes!("../data/addresses-1");

async fn connected(server: &Server) -> Vec<u32> {
    server.status().await.expect("it runs").connected.iter().map(|peer| peer.get()).collect()
}

#[tokio::test(start_paused = true)]
async fn a_new_server_needs_the_address_of_any_one_member() {
    for seed in 0..sized(1, 10) {
        for (known, asked) in [(0, 0), (0, 1), (1, 0), (1, 1)] {
            let servers = Servers::new(seed);
            let old: Vec<Server> = servers.found().await;
            stop(&old[2]).await;
            settle().await;

            let new: Server = servers.start(3, &[known]).await;
            assert_eq!(old[asked].change_members(replace(2, 3)).await, Ok(()));
            settle().await;

            // The only server that it was told of fails, and the two others restart with their old flags.
            for server in [&old[0], &old[1], &new] {
                stop(server).await;
            }
            let _other: Server = servers.start(1 - known, &FOUNDERS).await;
            let new: Server = servers.start(3, &[known]).await;
            assert_eq!(new.ask(Some(Add(1))).await, Ok(100), "seed {seed}, {known} known, {asked} asked");
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_cluster_grows_from_three_to_five() {
    grow_to_five(&Servers::new(1)).await;
}

#[tokio::test(start_paused = true)]
async fn servers_with_certificates_learn_addresses_too() {
    let folder = tempfile::tempdir().expect("there is room");
    let certificates = Certificates {
        folder: folder.path().into(),
        program: "bank".into(),
        nodes: NodeSet::first(5),
        hosts: Vec::new(),
        days: 2,
    };
    certificates.create().expect("the folder is empty");
    grow_to_five(&Servers { certificates: Some(certificates.folder), ..Servers::new(1) }).await;
}

/// The two new servers are told only of the founders, and are needed for a majority in the end.
async fn grow_to_five(servers: &Servers) {
    let old: Vec<Server> = servers.found().await;
    let new: [Server; 2] = [servers.start(3, &FOUNDERS).await, servers.start(4, &FOUNDERS).await];
    for id in [3, 4] {
        assert_eq!(old[0].change_members(add(id)).await, Ok(()));
    }

    stop(&old[0]).await;
    stop(&old[1]).await;
    settle().await;
    assert_eq!(new[0].ask(Some(Add(1))).await, Ok(100));
    assert_eq!(connected(&new[0]).await, [2, 4]);
}

#[tokio::test(start_paused = true)]
async fn a_server_that_cannot_reach_a_voter_gets_no_vote_whoever_is_asked() {
    for asked in FOUNDERS {
        let servers = Servers::new(1);
        let old: Vec<Server> = servers.found().await;
        let leader = leader(&old[0]).await;
        let follower = (leader + 1) % 3;

        servers.wires.cut(ip(3), ip(follower));
        let _new: Server = servers.start(3, &[leader]).await;
        let asked = &old[usize::from(asked)];
        assert_eq!(asked.change_members(add(3)).await, Err(Obstacle::Apart(node(3), node(follower))));
        assert!(!asked.status().await.expect("it runs").machine.voters.contains(node(3)));

        servers.wires.mend(ip(3), ip(follower));
        settle().await;
        assert_eq!(asked.change_members(add(3)).await, Ok(()));
    }
}

#[tokio::test(start_paused = true)]
async fn a_stored_address_of_version_1_is_used_unless_peers_has_another() {
    let mut servers = Servers::new(1);
    let alone: Server = servers.start(3, &[0]).await;
    stop(&alone).await;
    servers.disks[3]
        .create("addresses")
        .expect("there is room")
        .write_at(0, ADDRESSES_1)
        .expect("there is room");

    // Server 1 knows no address of server 3, and server 0 is down.
    let _other: Server = servers.start(1, &[0]).await;
    let overridden = format!("{},1={}:1", flags(3, &[0]), ip(1));
    let kept = servers.disks[3].copy();

    let told: Server = servers.start_with(&overridden, 1, Migrations::new()).await;
    settle().await;
    assert_eq!(connected(&told).await, [0; 0]);
    stop(&told).await;

    servers.disks[3] = kept;
    let learnt: Server = servers.start(3, &[0]).await;
    settle().await;
    assert_eq!(connected(&learnt).await, [1]);
}

#[tokio::test(start_paused = true)]
async fn a_number_stays_used_after_all_servers_that_met_it_are_gone() {
    let mut servers = Servers::new(1);
    let mut running: Vec<Server> = servers.found().await;
    for (old, new) in [(2, 3), (1, 4), (0, 5)] {
        stop(&running[usize::from(old)]).await;
        settle().await;
        running.push(servers.start(new, &[if new == 3 { 0 } else { 3 }]).await);
        assert_eq!(running[if new == 3 { 0 } else { 3 }].change_members(replace(old, new)).await, Ok(()));
    }

    servers.disks[2] = Default::default();
    let reused: Server = servers.start(2, &[5]).await;
    let error = reused.ended().await.expect_err("its number was used");
    assert!(matches!(*error, Error::LostDisk { .. }), "{error}");
    assert_eq!(running[5].change_members(add(2)).await, Err(Obstacle::Unreachable(node(2))));

    let advice = operator(&running[5]).change(add(2)).await.expect_err("it has ended").to_string();
    assert!(advice.contains("That number was used before"), "{advice}");
}

#[tokio::test(start_paused = true)]
async fn a_removed_server_may_come_back_with_its_own_folder() {
    let servers = Servers::new(1);
    let old: Vec<Server> = servers.found().await;
    let removal = althing::hosted::Change { add: None, remove: Some(node(2)) };
    assert_eq!(old[0].change_members(removal).await, Ok(()));
    assert_eq!(old[0].ask(Some(Add(1))).await, Ok(100));
    stop(&old[2]).await;

    let _again: Server = servers.start(2, &FOUNDERS).await;
    assert_eq!(old[0].change_members(add(2)).await, Ok(()));
}
