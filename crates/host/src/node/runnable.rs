use althing::hosted::Hosted;
use althing::machine::Durable;
use serde::Serialize;
use serde::de::DeserializeOwned;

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

/// Data that can be stored and sent.
pub trait Portable: Serialize + DeserializeOwned {}

impl<T: Serialize + DeserializeOwned> Portable for T {}
