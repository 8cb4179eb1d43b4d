//! On random machines, a search without a stated limit on copies reaches all that an unlimited network does, or names `copies`.

use std::collections::HashSet;
use std::sync::Mutex;

use super::machine::Effect;
use super::*;

#[test]
fn the_kit_raises_its_limit_until_no_message_is_lost() {
    for_random_cases(20, &["raised", "endless"], |case, count| {
        let mut case = case.clone().with_two_nodes_at_most();
        case.links = None;
        case.faults = case::Faults { copies: Some(u8::MAX), ..case::Faults::default() };
        case.events.budgets = Some([1, 1]);
        case.events.prologue.clear();
        case.search.symmetry = false;
        case.search.dead = false;
        // Few other cases send three equal messages.
        case.table.starts[0].effects.extend([Effect::Broadcast(case.phases[0] % 2); 3]);
        if case.search.notes {
            case.events.budgets = Some([0, case::ENDLESS]);
            stories::add_heartbeat(&mut case, &[Effect::Broadcast(1)]);
        }

        let shown = Arc::new(Mutex::new(HashSet::new()));
        let record = shown.clone();
        let cluster = cluster::<Past>(&case).sometimes("recorded", move |view| {
            record.lock().expect("no panic").insert(fault_model::combination(view));
            false
        });
        let findings = cluster.verify(&limits_within(&case, max_states(25_000)));
        let explored = explore(&case);

        if findings.to_string().contains("pile up without end") {
            prop_assert!(matches!(explored, Explored::TooLarge), "{findings}");
            prop_assert!(!findings.is_ok() && findings.to_string().contains("copies(2)"), "{findings}");
            count("endless");
            return Ok(());
        }

        let expected = fault_model::naively_reached(&case)?;
        prop_assert_eq!(&*shown.lock().expect("no panic"), &expected, "{}", findings);
        prop_assert!(
            findings.caveats().iter().all(|caveat| caveat.kind() != CaveatKind::Copies),
            "{findings}"
        );
        if findings.scope().copies > Some(2) {
            count("raised");
        }
        Ok(())
    });
}
