//! A small machine to replicate. Each write says on which number it was decided, so that it shows if it is applied to
//! another one. The state travels in two parts, or in three if it is large, so that it shows if they don't fit together.

use althing::{Durable, Event, Machine, Outbox, Persistent};
use serde::{Deserialize, Serialize};

/// How often something was counted.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub struct Total {
    /// The first, the third, and so on.
    odd: u8,
    /// The second, the fourth, and so on.
    even: u8,
    /// Whether a write was applied to another number than the one that it was decided on.
    pub is_wrong: bool,
}

/// A total of at least this much travels in three parts. Only a batch of requests gets that far.
pub(super) const LARGE: u8 = 21;

impl Total {
    /// How often something was counted.
    pub fn number(&self) -> u8 {
        self.odd + self.even
    }
}

impl Durable for Total {
    type Write = u8;

    fn apply(&mut self, decided_on: &u8) {
        self.is_wrong |= *decided_on != self.number();
        *(if self.odd > self.even { &mut self.even } else { &mut self.odd }) += 1;
    }

    fn part_after(&self, before: Option<&Self>) -> Option<Self> {
        // The third part has one of each kind.
        let third = u8::from(self.number() >= LARGE);
        match before {
            None => Some(Self { odd: self.odd - third, even: 0, ..*self }),
            Some(part) if part.odd > 0 && part.even == 0 => {
                Some(Self { odd: 0, even: self.even - third, ..*self })
            }
            Some(part) if part.odd == 0 && third > 0 => Some(Self { odd: 1, even: 1, ..*self }),
            Some(_) => None,
        }
    }

    fn add_part(&mut self, part: Self) {
        self.odd += part.odd;
        self.even += part.even;
        self.is_wrong |= part.is_wrong;
    }
}

/// What the counter is asked.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum Ask {
    /// Count this.
    Add,
    /// Count this twice, in one step.
    AddTwo,
    /// Tell the number, and write nothing.
    Look,
    /// Count this later, when a timer has expired, and tell nobody.
    AddLater,
}

/// What the counter tells.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Answer {
    /// Answers since the last restart, this one included.
    pub count: u8,
    /// The number after the request.
    pub number: u8,
    /// Whether the request was to count something.
    pub has_counted: bool,
}

/// The machine.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Counter {
    /// What was counted.
    pub total: Persistent<Total>,
    /// Answers since the last restart.
    pub answers: u8,
    is_waiting: bool,
    /// Whether the timer was restarted, so that it can expire more than once.
    has_restarted: bool,
    /// Whether a message has arrived.
    has_heard: bool,
    /// Whether a timer has expired that was never started. No host may do this.
    pub is_surprised: bool,
}

impl Machine for Counter {
    type Config = ();
    type Durable = Total;
    type Input = Ask;
    type Message = ();
    type Timer = ();
    type Output = Answer;

    fn restart((): (), disk: Total, _: &mut Outbox<Self>) -> Self {
        let total = Persistent::restored(disk);
        Self {
            total,
            answers: 0,
            is_waiting: false,
            has_restarted: false,
            has_heard: false,
            is_surprised: false,
        }
    }

    fn durable(&self) -> Total {
        *self.total
    }

    fn step(&mut self, event: Event<Self>, out: &mut Outbox<Self>) {
        let before = self.total.number();
        match event {
            Event::Input(Ask::Add) => self.total.record(before, out),
            Event::Input(Ask::AddTwo) => {
                self.total.record(before, out);
                self.total.record(before + 1, out);
            }
            Event::Input(Ask::Look) => {}
            Event::Input(Ask::AddLater) => {
                self.has_restarted |= self.is_waiting;
                self.is_waiting = true;
                return out.arm(());
            }
            Event::Timer(()) => {
                self.is_surprised |= !self.is_waiting && !self.has_restarted;
                self.is_waiting = false;
                return self.total.record(before, out);
            }
            Event::Message { .. } => {
                self.has_heard = true;
                return;
            }
        }
        self.answers += 1;
        let number = self.total.number();
        out.output(Answer { count: self.answers, number, has_counted: number > before });
    }
}
