use althing::hosted::Hosted;
use tokio::sync::{mpsc, oneshot};

use super::error::AskError;

/// Takes the answer to a request.
pub(super) type Reply<M> = oneshot::Sender<AnswerOf<M>>;

type AnswerOf<M> = Result<<M as Hosted>::Answer, AskError>;

/// Carries answers to those who wait for them. Waking somebody on another thread takes a system call, so all answers of a
/// batch travel together.
pub(super) struct Post<M: Hosted> {
    collected: Vec<(Reply<M>, AnswerOf<M>)>,
    postman: mpsc::UnboundedSender<Vec<(Reply<M>, AnswerOf<M>)>>,
}

impl<M: Hosted<Answer: Send> + 'static> Post<M> {
    /// Call this on the runtime of those who wait.
    pub(super) fn start() -> Self {
        let (postman, mut batches) = mpsc::unbounded_channel::<Vec<(Reply<M>, _)>>();
        tokio::spawn(async move {
            while let Some(batch) = batches.recv().await {
                hand_out::<M>(batch);
            }
        });
        Self { collected: Vec::new(), postman }
    }
}

impl<M: Hosted> Post<M> {
    pub(super) fn collect(&mut self, reply: Reply<M>, answer: AnswerOf<M>) {
        self.collected.push((reply, answer));
    }

    pub(super) fn deliver(&mut self) {
        if self.collected.is_empty() {
            return;
        }

        // The task may have ended with its runtime, while callers on other runtimes still wait.
        if let Err(undelivered) = self.postman.send(std::mem::take(&mut self.collected)) {
            hand_out::<M>(undelivered.0);
        }
    }
}

fn hand_out<M: Hosted>(batch: Vec<(Reply<M>, AnswerOf<M>)>) {
    for (reply, answer) in batch {
        let _ = reply.send(answer); // The caller may have stopped waiting.
    }
}
