use althing::hosted::Hosted;
use althing::machine::Durable;

use crate::round_trip::Portable;

/// A machine that can run as a process: its data can be stored and sent.
pub trait Runnable:
    Hosted<Message: Portable, Request: Portable, Answer: Portable, Durable: Portable + Durable<Write: Portable>>
{
}

impl<M> Runnable for M where
    M: Hosted<
            Message: Portable,
            Request: Portable,
            Answer: Portable,
            Durable: Portable + Durable<Write: Portable>,
        >
{
}
