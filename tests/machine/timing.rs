//! A `Timing` is stored and sent as the length of its lease.

use std::time::Duration;

use althing::clock::Timing;
use serde_json::{from_value, json};

const SHORTEST: Duration = Duration::from_millis(10);
const LONGEST: Duration = Duration::from_secs(24 * 60 * 60);

#[test]
fn a_decoded_timing_has_the_same_lease() {
    for lease in [SHORTEST, Duration::new(2, 5), LONGEST] {
        let encoded = json!(Timing::new(lease).expect("the lease is in range"));
        assert_eq!(encoded, json!(lease));

        let decoded: Timing = from_value(encoded).expect("the lease is in range");
        assert_eq!(decoded.lease(), lease);
    }
}

#[test]
fn a_lease_out_of_range_is_not_decoded() {
    for lease in [SHORTEST - Duration::from_nanos(1), LONGEST + Duration::from_nanos(1)] {
        let refusal = from_value::<Timing>(json!(lease)).expect_err("the lease is out of range");
        assert!(refusal.to_string().contains("is out of range"), "{refusal}");
    }
}
