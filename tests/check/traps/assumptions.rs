//! Broken protocols that pass because of an assumption of the fault model. The report must name it.

use althing::Op;
use althing_check::time::Window;
use althing_check::{Faults, Network, Tamper};

use super::*;

#[test]
fn a_record_without_a_checksum_passes_unless_the_disk_is_damaged() {
    let cluster = || {
        let cluster = toys(1, |toy, event, out| match event {
            None => toy.x = toy.disk.0,
            Some(_) => toy.disk.record(0x11, out),
        });
        cluster.inputs([()]).crashes(1).each_node("Whole", |cell| [0, 0x11].contains(&cell.machine.x))
    };
    let findings = verify(cluster());
    assert!(findings.is_ok() && assumes(&findings, "writes are atomic"), "{findings}");
    let torn = Tamper { reads: |Disk(record)| Disk(record & 0xf0), ..Tamper::default() };
    violation(&verify(cluster().tamper(torn)), "Whole");
}

#[test]
fn a_torn_update_that_the_restart_repairs_passes_a_state_invariant() {
    let cluster = || {
        let cluster = toys(1, |toy, event, out| match (event, toy.disk.0) {
            (Some(_), 0) => (1..=2).for_each(|it| toy.disk.record(it, out)),
            (None, 1) => toy.disk.record(2, out),
            _ => {}
        });
        cluster.inputs([()]).crashes(1)
    };
    let findings = verify(cluster().always("Whole", |view| view.cells().all(|cell| cell.disk.0 != 1)));
    assert!(findings.is_ok() && assumes(&findings, "need not hold while a node is down"), "{findings}");
    violation(&verify(cluster().each_step("Whole", |step| step.disk_after().0 != 1)), "Whole");
}

/// n0 sends a 1, and never again once it has recorded that. n1 believes what it gets.
fn fire_and_forget() -> Cluster<Toy> {
    toys(2, |toy, event, out| match event {
        None if toy.id == n(0) && toy.disk.0 == 0 => {
            out.send(n(1), 1);
            toy.disk.record(1, out);
        }
        Some(Event::Message { message, .. }) => toy.x = message,
        _ => {}
    })
}

#[test]
fn a_message_without_a_checksum_passes_unless_it_is_damaged() {
    let findings = verify(below(2, fire_and_forget()));
    assert!(findings.is_ok() && assumes(&findings, "forges and damages no message"), "{findings}");
    let performs = |mut ops: Vec<Op<Toy>>| {
        if let Some(Op::Send { message, .. }) = ops.first_mut() {
            *message ^= 2;
        }
        ops
    };
    violation(&verify(below(2, fire_and_forget()).tamper(Tamper { performs, ..Tamper::default() })), "Small");
}

#[test]
fn a_sender_that_trusts_its_socket_passes_without_ordered_links_or_losses() {
    let cluster = || {
        fire_and_forget()
            .network(Network::InFlight)
            .crashes(1)
            .can_crash(|toy| toy.id == n(0))
            .deadlock_free(|view| view.machines().any(|toy| toy.x == 1))
    };
    let findings = verify(cluster());
    assert!(
        findings.is_ok() && assumes(&findings, "a crash loses only the message that is being handled"),
        "{findings}"
    );
    violation(&verify(cluster().ordered_links(2)), "NoDeadlock");
    violation(&verify(cluster().faults(Faults { losses: 1, ..Faults::default() })), "NoDeadlock");
}

#[test]
fn a_node_that_awaits_a_reply_across_its_outage_passes_without_breaks() {
    // n0 records a request before and after it sends it. A restart gives up on the request only if it finds both records.
    // `x` is 1 once a node has finished.
    let rule: Rule = |toy, event, out| match event {
        None if toy.id == n(0) && toy.disk.0 == 0 => out.arm(()),
        None => toy.x = u32::from(toy.disk.0 == 2),
        Some(Event::Timer(())) => {
            toy.disk.record(1, out);
            out.send(n(1), 0);
            toy.disk.record(2, out);
        }
        Some(Event::Message { from, .. }) => {
            toy.x = 1;
            (toy.id == n(1)).then(|| out.send(from, 0));
        }
        Some(Event::Input(())) => {}
    };
    let cluster = || {
        let cluster = toys(2, rule).ordered_links(2).crashes(1).can_crash(|toy| toy.id == n(0));
        cluster.deadlock_free(|view| !view.machines().map(|toy| toy.x).eq([0, 1]))
    };
    let findings = verify(cluster());
    assert!(findings.is_ok() && assumes(&findings, "wait for its restart"), "{findings}");
    let lifted = verify(cluster().breaks(0, |_, _| ()));
    violation(&lifted, "NoDeadlock");
    assert!(!assumes(&lifted, "wait for its restart"), "{lifted}");
}

#[test]
fn a_peer_that_counts_a_start_for_each_break_passes_although_a_restart_can_crash_at_once() {
    // n0 counts its starts on its disk, and n1 counts its broken connections in `x`.
    let rule: Rule = |toy, event, out| match (event, toy.id == n(0)) {
        (None, true) => toy.disk.record(toy.disk.0 + 1, out),
        (Some(Event::Input(())), false) => toy.x += 1,
        _ => {}
    };
    let check = |breaks| {
        let cluster = toys(2, rule).ordered_links(1).breaks(breaks, |_, _| ());
        verify(cluster.crashes(3).can_crash(|toy| toy.id == n(0)).always("NoMoreBreaksThanStarts", |view| {
            view.machines().map(|toy| toy.x).sum::<u32>() <= view.cells().map(|cell| cell.disk.0).sum()
        }))
    };
    let findings = check(0);
    assert!(findings.is_ok() && assumes(&findings, "has not happened"), "{findings}");
    violation(&check(1), "NoMoreBreaksThanStarts");
}

#[test]
fn a_sender_without_flow_control_passes_if_its_link_is_small() {
    let check = |capacity| {
        let cluster = toys(2, |toy, event, out| {
            (event == Some(Event::Input(()))).then(|| out.send(n(1), 0));
            COUNT(toy, event, out);
        });
        let cluster =
            cluster.inputs([()]).environment(|toy, _| toy.id == n(0) && toy.x < 3).ordered_links(capacity);
        verify(cluster.always("AtMostTwoAhead", |view| !view.machines().map(|toy| toy.x).eq([3, 0])))
    };
    let findings = check(2);
    assert!(findings.is_ok() && notes(&findings, "exceeds its capacity"), "{findings}");
    violation(&check(3), "AtMostTwoAhead");
}

#[test]
fn a_node_that_tolerates_only_one_late_expiry_passes() {
    let check = |limit| {
        let cluster = toys(1, |toy, event, out| match event {
            None => (0..2).for_each(|_| {
                out.arm(());
                out.disarm(());
            }),
            Some(_) => toy.x += 1,
        });
        verify(below(limit, cluster).faults(Faults { late_timers: 2, ..Faults::default() }))
    };
    let findings = check(2);
    assert!(findings.is_ok() && assumes(&findings, "at most one late expiry"), "{findings}");
    violation(&check(1), "Small");
}

#[test]
fn a_lease_without_room_for_a_pause_passes_unless_its_window_is_wider() {
    let check = |pause: u16| {
        // n0 holds the lease until its timer expires, and n1 after its own has.
        let cluster = toys(2, |toy, event, out| {
            toy.x = u32::from(event.is_none() == (toy.id == n(0)));
            event.is_none().then(|| out.arm(()));
        });
        let cluster =
            cluster.timed(
                move |node, ()| if node == n(0) { Window::between(2, 2 + pause) } else { Window::from(3) },
            );
        verify(cluster.always("OneHolder", |view| view.machines().any(|toy| toy.x == 0)))
    };
    let findings = check(0);
    assert!(findings.is_ok() && assumes(&findings, "only within the timers' windows"), "{findings}");
    violation(&check(2), "OneHolder");
}
