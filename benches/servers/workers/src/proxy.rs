//! Delays the bytes of connections. It uses threads, because tokio's timers would add up to a millisecond.

use std::io::{Read, Write};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::sync::mpsc;
use std::thread;
use std::time::{Duration, Instant};

use anyhow::Result;

use crate::report;

pub(crate) fn run(delay: Duration, listen: &str, target: &str) -> Result<()> {
    let listener = TcpListener::bind(listen)?;
    report(0, Duration::ZERO);

    for near in listener.incoming().flatten() {
        // If the target is not up yet, the client sees its connection end, and tries again.
        let _ = connect(near, target, delay);
    }
    Ok(())
}

fn connect(near: TcpStream, target: &str, delay: Duration) -> Result<()> {
    let far = TcpStream::connect(target)?;
    forward(near.try_clone()?, far.try_clone()?, delay)?;
    forward(far, near, delay)
}

fn forward(mut from: TcpStream, mut to: TcpStream, delay: Duration) -> Result<()> {
    to.set_nodelay(true)?;
    let (sender, packets) = mpsc::channel();
    thread::spawn(move || {
        let mut buffer = vec![0; 64 << 10];
        while let Ok(length @ 1..) = from.read(&mut buffer)
            && sender.send((Instant::now() + delay, buffer[..length].to_vec())).is_ok()
        {}
    });
    thread::spawn(move || {
        for (arrival, bytes) in packets {
            thread::sleep(arrival.saturating_duration_since(Instant::now()));
            if to.write_all(&bytes).is_err() {
                break;
            }
        }
        let _ = to.shutdown(Shutdown::Both); // The other side may be gone.
    });
    Ok(())
}
