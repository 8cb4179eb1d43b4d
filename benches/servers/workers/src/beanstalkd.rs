//! A client for beanstalkd (https://github.com/beanstalkd/beanstalkd/blob/master/doc/protocol.txt).

use std::io::{BufRead, BufReader, Read, Write, stdin};
use std::net::TcpStream;
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};

use crate::althing::PIPELINE;
use crate::work::{Tally, Workload, paced_task};
use crate::{Run, Team, report};

struct Client(BufReader<TcpStream>);

impl Client {
    fn connect(address: &str) -> Result<Self> {
        let stream = TcpStream::connect(address)?;
        stream.set_nodelay(true)?;
        Ok(Self(BufReader::new(stream)))
    }

    fn send(&mut self, commands: &str) -> Result<()> {
        Ok(self.0.get_mut().write_all(commands.as_bytes())?)
    }

    /// The words of the next answer, after the expected first one.
    fn expect(&mut self, word: &str) -> Result<Vec<String>> {
        let mut line = String::new();
        self.0.read_line(&mut line)?;
        let mut words = line.split_whitespace();
        ensure!(words.next() == Some(word), "expected {word}, but beanstalkd says {line:?}");
        Ok(words.map(String::from).collect())
    }

    /// The data after an answer whose last word is its length.
    fn body(&mut self, words: &[String]) -> Result<String> {
        let mut body = vec![0; words.last().context("the answer has no length")?.parse::<usize>()? + 2];
        self.0.read_exact(&mut body)?;
        Ok(String::from_utf8(body)?.trim_end().into())
    }
}

pub(crate) fn produce(run: &Run) -> Result<()> {
    let mut client = Client::connect(&run.address)?;
    let put = |task: u64| format!("put 0 0 60 {}\r\n{task}\r\n", task.to_string().len());
    if run.paced {
        stdin().read_line(&mut String::new())?;
        loop {
            client.send(&put(paced_task()))?;
            client.expect("INSERTED")?;
        }
    }
    let begin = Instant::now();
    let mut jobs = 0;
    while jobs < run.jobs && begin.elapsed() < run.duration() {
        let tasks = jobs..run.jobs.min(jobs + PIPELINE);
        client.send(&tasks.clone().map(put).collect::<String>())?;
        for _ in tasks {
            client.expect("INSERTED")?;
            jobs += 1;
        }
    }
    report(jobs, begin.elapsed());
    for _ in stdin().lines() {
        client.send("stats\r\n")?;
        let words = client.expect("OK")?;
        let stats = client.body(&words)?;
        let deleted = stats.lines().find_map(|line| line.strip_prefix("cmd-delete: "));
        report(deleted.context("the statistics have no deletions")?.parse()?, Duration::ZERO);
    }
    Ok(())
}

pub(crate) fn work(team: &Team) -> Result<()> {
    let tally = Tally::default();
    let mut threads = Vec::new();
    for worker in 0..team.workers {
        let mut client = Client::connect(&team.run.address)?;
        client.send(&"reserve\r\n".repeat(team.capacity as usize))?;
        let held = team.capacity;
        let workload = team.workload;
        let tally = tally.clone();
        threads.push(thread::spawn(move || serve(client, worker, workload, held, &tally)));
    }
    tally.conclude(&team.run, team.workload, threads)
}

/// The next reservation travels with the deletion, so a job takes one round trip. Most clients take two.
fn serve(mut client: Client, worker: u8, workload: Workload, held: u32, tally: &Tally) -> Result<()> {
    for turn in 0_u64.. {
        // The answers come in order: the first reservations, and then a deletion before each further one.
        if turn >= held.into() {
            client.expect("DELETED")?;
        }
        let words = client.expect("RESERVED")?;
        let task = client.body(&words)?.parse()?;
        tally.start(workload, task);
        thread::sleep(workload.stall(worker) + workload.work_time(worker, task));
        tally.finish();
        client.send(&format!("delete {}\r\nreserve\r\n", words[0]))?;
    }
    Ok(())
}
