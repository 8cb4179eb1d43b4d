//! Hunts in one crate for a minute: `cargo run -- omnipaxos`. A property's name after it looks past other bugs.

mod cola;
mod kcp;
mod noraft;
mod omnipaxos;
mod yrs;

use std::process::ExitCode;

use althing_check::{Limits, Space};

type Declaration = fn() -> Space;

const CRATES: &[(&str, Declaration)] = &[
    ("cola", || cola::cluster().into_space()),
    ("kcp", || kcp::cluster().into_space()),
    ("noraft", || noraft::cluster().into_space()),
    ("omnipaxos", || omnipaxos::cluster().into_space()),
    ("yrs", || yrs::cluster().into_space()),
];

fn main() -> ExitCode {
    let arguments: Vec<_> = std::env::args().skip(1).collect();
    let known = CRATES.iter().find(|(name, _)| arguments.first().is_some_and(|it| it == name));
    let Some((_, space)) = known.filter(|_| arguments.len() <= 2) else {
        let names: Vec<_> = CRATES.iter().map(|(name, _)| *name).collect();
        eprintln!("usage: bug-hunt {} [PROPERTY]", names.join("|"));
        return ExitCode::from(2);
    };
    let space = arguments[1..].iter().fold(space(), |space, name| space.only(name));
    let hunt = space.hunt(&Limits::default());
    println!("{hunt}"); // Its notes say what the hunt has left out.
    if hunt.counterexample().is_some() { ExitCode::FAILURE } else { ExitCode::SUCCESS }
}
