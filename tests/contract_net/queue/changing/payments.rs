//! A contractor is never told something false about its payment, and a new ledger accepts no old result.

use std::collections::BTreeSet;

use althing::contract_net::ledger::Event;
use althing::contract_net::{Ack, Published, Rules};

use super::{END, SETTLED, add_outages, changing};
use crate::mutants::Mutant;
use crate::queue::generated::{assert_all_done, seeds};
use crate::queue::host::Host;

#[test]
fn a_contractor_is_told_nothing_false_about_its_payment() {
    each_acknowledgement_is_true(Published);
}

#[test]
#[should_panic(expected = "is false")]
fn calling_a_forgotten_award_stale_denies_a_payment() {
    each_acknowledgement_is_true(Mutant::ForgottenIsStale);
}

fn each_acknowledgement_is_true(rules: impl Rules) {
    let mut acks = BTreeSet::new();
    for seed in seeds() {
        let (mut workload, mut rng) = changing(seed);
        add_outages(&mut workload, &mut rng);
        workload.forgets = true;
        workload.percent_lost = rng.u32(5..=15);
        let host = Host::run_with(rules, &workload, 60_000);

        let mut payments = BTreeSet::new();
        let mut forgotten = BTreeSet::new();
        for &(_, event) in &host.events {
            if let Event::Accepted { task, tenure, .. } = event {
                payments.insert((task, tenure.epoch));
            } else if let Event::Forgotten { task } = event {
                forgotten.insert(task);
            }
        }

        for settlement in &host.settlements {
            let is_paid = payments.contains(&(settlement.task, settlement.epoch));
            let is_true = match settlement.ack {
                Ack::Accepted => is_paid,
                Ack::Stale => !is_paid,
                Ack::Forgotten => forgotten.contains(&settlement.task),
            };
            assert!(is_true, "seed {seed}: {settlement:?} is false");
            acks.insert(settlement.ack);
        }
    }
    assert_eq!(acks, [Ack::Accepted, Ack::Stale, Ack::Forgotten].into());
}

#[test]
fn a_new_ledger_accepts_no_old_result() {
    each_result_in_a_new_ledger_is_of_new_work(Published);
}

#[test]
#[should_panic(expected = "is an old result")]
fn without_a_first_epoch_a_new_ledger_accepts_an_old_result() {
    each_result_in_a_new_ledger_is_of_new_work(Mutant::FirstEpochIgnored);
}

fn each_result_in_a_new_ledger_is_of_new_work(rules: impl Rules) {
    let mut repeated_tasks = 0;
    for seed in seeds() {
        let (mut workload, mut rng) = changing(seed);
        add_outages(&mut workload, &mut rng);
        let replaced = rng.u64(6_000..2 * SETTLED);
        workload.new_ledger_at = Some(replaced);
        workload.percent_lost = rng.u32(0..=5);
        let host = Host::run_with(rules, &workload, END);

        for &(time, event) in host.events.iter().filter(|(time, _)| *time > replaced) {
            let Event::Accepted { task, tenure, .. } = event else { continue };
            let mut shifts = host.shifts.iter().filter(|shift| shift.task as u64 == task.get());

            repeated_tasks += usize::from(shifts.clone().any(|shift| shift.end < replaced));
            let is_new = shifts.any(|shift| shift.epoch == tenure.epoch && shift.start > replaced);
            assert!(is_new, "seed {seed}: at {time} ms, {event:?} is an old result");
        }
        assert_all_done(&workload, &host);
    }
    assert!(repeated_tasks > 0);
}
