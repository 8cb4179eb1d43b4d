//! The reference for who wins: a scheduler that asks everybody about everything, and whose messages take no time.

use std::collections::BTreeSet;

use super::workload::Workload;

/// Who has started each job, and when the last one has ended. Contractors are numbered from 1, and none comes or goes.
pub(super) struct Schedule {
    pub(super) winners: Vec<usize>,
    pub(super) end: u64,
}

pub(super) fn schedule(workload: &Workload) -> Schedule {
    let mut winners = vec![0; workload.jobs.len()];
    let mut waiting: Vec<usize> = (0..workload.jobs.len()).collect();
    // The end, the contractor and the job of each attempt at work.
    let mut running = BTreeSet::<(u64, usize, usize)>::new();
    let mut end = 0;
    let mut now = 0;
    while !waiting.is_empty() {
        running.retain(|(ends_at, ..)| *ends_at > now);
        // Each job in turn goes to the lowest bidder with room.
        waiting.retain(|&number| {
            let job = &workload.jobs[number];
            let bids = workload.contractors.iter().enumerate().filter_map(|(index, contractor)| {
                let load = running.iter().filter(|(_, holder, _)| *holder == index).count();
                let bid = contractor.bid(job, load).filter(|_| load < contractor.capacity as usize)?;
                Some((bid, load, index, job.millis * contractor.factor(job)?))
            });
            let Some((_, _, index, millis)) = (job.submitted_at <= now).then(|| bids.min()).flatten() else {
                return true;
            };
            winners[number] = index + 1;
            running.insert((now + millis, index, number));
            end = end.max(now + millis);
            false
        });
        let submissions =
            waiting.iter().map(|number| workload.jobs[*number].submitted_at).filter(|time| *time > now);
        now = submissions.chain(running.first().map(|(ends_at, ..)| *ends_at)).min().unwrap_or(now);
    }
    Schedule { winners, end }
}
