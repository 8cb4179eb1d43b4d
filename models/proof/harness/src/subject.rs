//! What the harness can run. The prover fixes the input `subject` to an index of [`Subject::ALL`].

#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Subject {
    Outbox,
    Election,
    ElectionInRaft,
    ElectionMutant,
    ElectionBug,
    Ledger,
    LedgerBug,
    Acceptor,
    AcceptorBug,
    Leadership,
}

impl Subject {
    pub(crate) const ALL: [Self; 10] = [
        Self::Outbox,
        Self::Election,
        Self::ElectionInRaft,
        Self::ElectionMutant,
        Self::ElectionBug,
        Self::Ledger,
        Self::LedgerBug,
        Self::Acceptor,
        Self::AcceptorBug,
        Self::Leadership,
    ];
}
