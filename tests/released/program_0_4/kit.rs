//! Uses the API that 0.4.0 added to the kit and the models: liveness goals in random runs, and `Model::omits`.

use althing_check::Model;
use althing_check::trace::Trace;
use althing_check::walk::{Hunt, Walk};

fn random_runs(walk: &Walk<'_>) {
    types! {
        walk.unreached() => Option<&'static str>;
        walk.unreached_trace() => Option<Trace>;
        Hunt::unreached => fn(&Hunt) -> &[Trace];
        Hunt::unused_events => fn(&Hunt) -> &[String];
    }
}

fn models() {
    types! {
        Model::omits => fn(Model, &'static str, &'static str) -> Model;
        [althing_models::jobs::model, althing_models::leadership::model] => [fn() -> Model; 2];
    }
}
