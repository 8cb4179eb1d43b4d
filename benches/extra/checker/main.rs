//! Compares the kit with other model checkers: on the election or, with the argument `actors`, on stateright's actors.

mod actors;
mod election;

fn main() {
    althing_test_support::exit_unless_benchmarking();

    if std::env::args().nth(1).is_some_and(|word| word == "actors") {
        actors::main()
    } else {
        election::main()
    }
}
