//! x
fn main() {
    let limits = althing_check::Limits { time: Some(std::time::Duration::from_secs(200)), threads: 1, ..Default::default() };
    println!("{}", abd::cluster(true).verify(&limits));
    println!("{}", abd::cluster(true).into_space().verify_liveness(&limits));
}
