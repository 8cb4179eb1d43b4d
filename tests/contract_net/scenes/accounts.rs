//! The manager forgets a contractor that has left, once no task's latest award is its own.

use althing::Capabilities;
use althing::contract_net::ledger::{CommandError, Event as Entry};
use althing::contract_net::manager::{Input, Timer};
use althing::contract_net::{AgentId, Refusal};

use super::forgetting::complete;
use super::{Scene, id};
use crate::subject::{BossExt, TASK, done, node};

const AGENT: AgentId = AgentId::new(1);

#[test]
fn an_account_stays_until_its_agent_has_left_and_its_tasks_are_forgotten() {
    for requests in
        [[Input::Leave(node(1)), Input::Forget(TASK)], [Input::Forget(TASK), Input::Leave(node(1))]]
    {
        let mut scene = Scene::new([1]);
        complete(&mut scene, TASK.get());

        for request in requests {
            scene.ask(Input::ForgetAgent(node(1)));
            assert_eq!(scene.boss.refused_by_ledger(), Some(CommandError::AgentStillNeeded(AGENT)));
            scene.ask(request);
        }
        scene.ask(Input::ForgetAgent(node(1)));
        assert_eq!(scene.boss.entries(), [Entry::AgentForgotten { agent: AGENT }]);
        assert_eq!(scene.boss.disk.agent(AGENT), None);
    }
}

#[test]
fn a_forgotten_contractor_is_a_stranger_until_it_gets_a_new_account() {
    let mut scene = Scene::new([1]);
    complete(&mut scene, TASK.get());
    for request in [Input::Forget(TASK), Input::Leave(node(1)), Input::ForgetAgent(node(1))] {
        scene.ask(request);
    }

    scene.hear(1, done(1));
    assert_eq!(scene.boss.refused(), Some(Refusal::Stranger(node(1))));
    scene.ask(Input::ForgetAgent(node(1)));
    assert_eq!(scene.boss.refused_by_ledger(), Some(CommandError::UnknownAgent(AGENT)));

    scene.join(1, Capabilities::NONE, 1);
    assert_eq!(scene.boss.earned(1), 0);
}

#[test]
fn a_forgotten_contractors_failure_still_lengthens_the_backoff_but_is_no_longer_its_own() {
    let mut scene = Scene::new([1, 1]);
    scene.create_all([1]);
    scene.win(1, 1);
    scene.fail(1);
    scene.ask(Input::Leave(node(1)));
    scene.win(2, 1);
    scene.ask(Input::ForgetAgent(node(1)));
    assert_eq!(scene.boss.entries(), [Entry::AgentForgotten { agent: AGENT }]);

    scene.fail(1);
    scene.join(1, Capabilities::NONE, 1);
    scene.expire(Timer::Backoff(id(1), 1));
    assert_eq!(scene.asked(), [(1, 1)], "only contractor 2 is known to have failed");
}
