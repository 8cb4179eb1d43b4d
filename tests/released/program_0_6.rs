//! A program written against what release 0.6.0 added. **Never adapt it:** if it fails, a user's program fails too.
//!
//! No function is called. The compiler checks their types, but generates no code for them, which keeps the build quick.
#![allow(deprecated)]
#![expect(dead_code)]

use althing::coordination::usl::{self, Fit, FitError};

fn proportional_fit(points: &[(f64, f64)]) -> Result<Fit, FitError> {
    usl::fit_proportional(points)
}
