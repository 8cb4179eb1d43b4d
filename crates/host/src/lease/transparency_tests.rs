//! The law: while its lease holds, work behaves exactly as it would without one.
//!
//! Each program runs with and without a lease, on both kinds of runtime, and must return the same number. Many of them count
//! something that depends on tokio's cooperative scheduling budget.

use std::future::poll_fn;
use std::pin::{Pin, pin};
use std::task::Poll;
use std::time::Duration;

use futures::future::{BoxFuture, join_all, select};
use futures::{FutureExt, StreamExt, stream};
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::{TcpListener, TcpStream};
use tokio::runtime::Builder;
use tokio::sync::{Mutex, Semaphore, mpsc, oneshot};
use tokio::task::{JoinSet, yield_now};
use tokio::time::{Instant, sleep_until};

use super::{Clock, Lease, SlowPolls};

/// This only ends programs that hang.
const TIMEOUT: Duration = Duration::from_secs(60);

fn assert_transparent<F: Future<Output = usize> + Send + 'static>(program: fn() -> F) {
    for builder in [Builder::new_current_thread, Builder::new_multi_thread] {
        let (_grant, lease) =
            Lease::new(1, Clock::Boot.now() + 2 * TIMEOUT, 2 * TIMEOUT, Clock::Boot, SlowPolls::default());
        let plain = run(builder(), program().map(Some).boxed());
        let leased = run(builder(), async move { lease.hold(program()).await }.boxed());
        assert_eq!(leased, plain);
    }
}

/// A program that hangs may block its runtime, so another thread enforces the timeout.
fn run(mut builder: Builder, program: BoxFuture<'static, Option<usize>>) -> Option<usize> {
    let runtime = builder.worker_threads(2).enable_all().build().unwrap();
    let (sender, outcome) = std::sync::mpsc::channel();
    std::thread::spawn(move || sender.send(runtime.block_on(runtime.spawn(program))));
    outcome.recv_timeout(TIMEOUT).expect("the program ends").expect("the program does not panic")
}

/// A closed channel that holds this many rows.
fn rows(count: usize) -> mpsc::UnboundedReceiver<usize> {
    let (sender, rows) = mpsc::unbounded_channel();
    (0..count).for_each(|row| sender.send(row).unwrap());
    rows
}

#[cfg(unix)]
#[test]
fn waiting_for_a_child_process() {
    assert_transparent(|| async {
        let status = tokio::process::Command::new("sh").args(["-c", "sleep 0.02; exit 3"]).status().await;
        status.unwrap().code().unwrap() as usize
    });
}

#[test]
fn copying_from_a_pipe() {
    assert_transparent(|| async {
        let (mut writer, mut reader) = tokio::io::duplex(1_000);
        tokio::spawn(async move { writer.write_all(&vec![7; 100_000]).await });
        tokio::io::copy(&mut reader, &mut Vec::new()).await.unwrap() as usize
    });
}

#[test]
fn copying_to_a_file() {
    assert_transparent(|| async {
        let mut file = tokio::fs::File::from_std(tempfile::tempfile().unwrap());
        tokio::io::copy(&mut tokio::io::repeat(7).take(100_000), &mut file).await.unwrap() as usize
    });
}

#[test]
fn reading_lines_from_a_socket() {
    assert_transparent(|| async {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let mut client = TcpStream::connect(listener.local_addr().unwrap()).await.unwrap();
        tokio::spawn(async move { client.write_all("row\n".repeat(5_000).as_bytes()).await });
        let mut lines = BufReader::new(listener.accept().await.unwrap().0).lines();
        stream::poll_fn(|context| Pin::new(&mut lines).poll_next_line(context).map(Result::unwrap))
            .count()
            .await
    });
}

#[test]
fn batching_the_rows_that_are_ready() {
    assert_transparent(|| async {
        let mut rows = rows(2_000);
        stream::poll_fn(|context| rows.poll_recv(context)).ready_chunks(100).count().await
    });
}

#[test]
fn checking_for_a_stop_message_without_waiting() {
    assert_transparent(|| async {
        let (sender, mut stop) = oneshot::channel();
        sender.send(()).unwrap();
        let mut rows = rows(100);
        while rows.recv().await.is_some() && (&mut stop).now_or_never().is_none() {
            yield_now().await;
        }
        rows.len()
    });
}

#[test]
fn a_timer_beside_a_busy_future() {
    assert_transparent(|| async {
        let counter = Mutex::new(0);
        let busy = pin!(async {
            loop {
                *counter.lock().await += 1;
                yield_now().await;
            }
        });
        // The ticks are overdue, so the number of busy rounds does not depend on the speed of the computer.
        let ticks = pin!(stream::iter(0..16).for_each(|_| sleep_until(Instant::now() - TIMEOUT)));
        select(busy, ticks).await;
        *counter.lock().await
    });
}

#[test]
fn another_executor_takes_a_free_lock() {
    assert_transparent(|| async {
        let value = Mutex::new(7);
        (0..3).map(|_| *futures::executor::block_on(value.lock())).sum()
    });
}

#[test]
fn counting_the_ready_operations_of_one_poll() {
    assert_transparent(|| {
        let permits = Semaphore::new(1);
        poll_fn(move |context| {
            Poll::Ready((0..1_000).take_while(|_| pin!(permits.acquire()).poll(context).is_ready()).count())
        })
    });
}

#[test]
fn joined_futures_share_a_channel() {
    assert_transparent(|| async {
        let rows = Mutex::new(rows(50));
        let consume = async |_| {
            let mut count = 0;
            while rows.lock().await.recv().await.is_some() {
                count += 1;
            }
            count
        };
        join_all([0, 1].map(&consume)).await[0]
    });
}

#[test]
fn joining_tasks_and_threads() {
    assert_transparent(|| async {
        let mut tasks: JoinSet<usize> = (0..300).map(std::future::ready).collect();
        tasks.spawn_blocking(|| 7);
        tasks.join_all().await.into_iter().sum()
    });
}

#[test]
fn a_timeout_around_work_that_is_ready() {
    assert_transparent(|| async {
        let mut rows = rows(100);
        let drain = stream::poll_fn(|context| rows.poll_recv(context)).count();
        tokio::time::timeout(Duration::ZERO, drain).await.unwrap_or(0)
    });
}
