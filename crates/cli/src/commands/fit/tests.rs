//! Tests with generated measurements.

use althing_table::fitted::Fitted;
use althing_table::measurements::{Measurements, Options};
use althing_test_support::sized;
use proptest::prelude::*;

use super::plot;

fn numbers() -> impl Strategy<Value = String> {
    let extreme =
        prop::sample::select(vec!["0", "1", "1e300", "1e-300", "-1", "nan", "inf", "", "x", "1e18"]);
    prop_oneof![1 => extreme.prop_map(str::to_owned), 9 => (1.0..99.0_f64).prop_map(|it| it.to_string())]
}

proptest! {
    #![proptest_config(ProptestConfig { cases: sized(64, 400), failure_persistence: None, ..ProptestConfig::default() })]

    /// Any rows are either refused with one line, or fitted and drawn without NaN.
    #[test]
    fn no_rows_panic(rows in prop::collection::vec((numbers(), numbers()), 0..9), unit in -300..300_i32, header in prop::sample::select(vec!["", "k,run time\n", "k,latency\n"])) {
        let unit = 10_f64.powi(unit);
        let scaled = |x: &str| x.parse::<f64>().map_or(x.to_owned(), |value| (value * unit).to_string());
        let text = rows.iter().fold(header.to_owned(), |text, (k, x)| format!("{text}{k},{}\n", scaled(x)));
        let data = Measurements::read(text.as_bytes(), &Options::default()).map_err(|it| it.to_string());
        match data.and_then(|data| Ok((Fitted::new(&data).map_err(|refusal| refusal.text)?, data))) {
            Ok((fitted, data)) => {
                let svg = plot::svg(&data, &fitted).expect("drawn");
                prop_assert!(!svg.contains("NaN") && !svg.contains("inf"), "{}", text);
            }
            Err(refused) => prop_assert_eq!(refused.lines().count(), 1),
        }
    }

    #[test]
    fn no_bytes_panic(bytes in prop::collection::vec(any::<u8>(), 0..99)) {
        if let Err(refused) = Measurements::read(&bytes, &Options::default()) {
            prop_assert_eq!(refused.to_string().lines().count(), 1);
        }
    }
}
