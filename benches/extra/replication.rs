//! Measures the time and the memory per committed entry in a cluster of three servers, for logs of
//! different lengths. `benches/peers` compares this with other implementations.
//!
//! Messages are moved, not encoded, and there is no disk besides the log in memory. Regular compaction
//! keeps the logs at their initial length, and its time is included.

mod logs;

use std::sync::Arc;
use std::time::Duration;

use allocation_counter::measure;
use althing::Durable;
use althing::raft::{Batch, Command, Index, Log, LogWrite, Term};
use criterion::{BenchmarkId, Criterion, Throughput, criterion_group};

use logs::Servers;

fn lengths(c: &mut Criterion) {
    let mut group = c.benchmark_group("commit");
    group.warm_up_time(Duration::from_millis(500)).measurement_time(Duration::from_secs(2));
    for length in [1_000, 100_000, 10_000_000] {
        let mut servers = Servers::new(length);
        for batch in [1, 64] {
            group.throughput(Throughput::Elements(batch));
            let id = BenchmarkId::new(format!("{batch} at once"), format!("{length} in the log"));
            group.bench_function(id, |b| b.iter(|| servers.commit(batch)));
        }
    }
    group.finish();
}

/// Prints the memory per entry in a log of a million entries: the final size, and the peak while it grew.
fn memory(_: &mut Criterion) {
    fn of<T: Command>(name: &str, command: impl Fn() -> T) {
        const COUNT: u64 = 1 << 20;
        let commands: Vec<T> = (0..COUNT).map(|_| command()).collect();
        let mut log = Log::default();
        let grown = measure(|| {
            for (command, after) in commands.iter().zip(0..) {
                let batch = Batch::Commands([command.clone()].into_iter().collect());
                log.apply(&LogWrite::Append { after: Index::new(after), term: Term::new(1), batch });
            }
        });
        let each = |bytes: i64| bytes as f64 / COUNT as f64;
        let (kept, most) = (each(grown.bytes_current), each(grown.bytes_max as i64));
        println!("memory: an entry of {name} takes {kept:.1} bytes, and up to {most:.1} while the log grows");
    }
    of("()", || ());
    of("u64", || 7_u64);
    of("Arc<[u8]>, without the command itself", || Arc::<[u8]>::from([7_u8; 16]));
}

criterion_group!(benches, lengths, memory);

fn main() {
    althing_test_support::exit_unless_benchmarking();

    benches();
}
