use althing_check::{Model, cli};

fn main() -> std::process::ExitCode {
    let model = Model::of("abd", || abd::cluster(true));
    cli::main([model.with_mutant("no-write-back", "Linearizable", || abd::cluster(false))])
}
