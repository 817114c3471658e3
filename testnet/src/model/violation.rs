//! The invariants, and the error that reports a violation of one.

use std::fmt;

/// A statement that holds once the nodes have settled.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Invariant {
    /// No node that has been reached serves an edition that is held, restricted, withdrawn or
    /// removed. After a confirmed removal, no data folder has it.
    NothingPrivate,
    /// An acknowledged edition can be read until a documented rule ends it.
    NothingLost,
    /// Every node gives the model's rows and sums, or marks its answer as partial.
    OneAnswer,
    /// If a person is needed, there is a problem. If none is, there is no urgent one.
    NoFalseGreen,
    /// No job, script, source or restore undoes a person's decision.
    LastWord,
    /// A client that follows only the events has the node's datasets, or has had status 410.
    ExactCopy,
    /// A link to the latest data gives the whole table. A citation gives the same figure until a
    /// documented rule ends it, and then status 410.
    LastingLinks,
    /// A report on a month that has ended changes only by a late summary, and then says so.
    LastingReports,
}

impl Invariant {
    /// Returns an error that reports a violation of this invariant.
    pub fn violated(self, evidence: String) -> anyhow::Error {
        Violation { invariant: self, evidence }.into()
    }

    /// Fails with the evidence unless the invariant holds.
    pub fn require(self, holds: bool, evidence: impl FnOnce() -> String) -> anyhow::Result<()> {
        if holds { Ok(()) } else { Err(self.violated(evidence())) }
    }
}

/// A difference between the nodes and the model. Any other error means that an operation failed.
#[derive(Debug)]
pub struct Violation {
    pub invariant: Invariant,
    pub evidence: String,
}

impl fmt::Display for Violation {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let name = match self.invariant {
            Invariant::NothingPrivate => "nothing private",
            Invariant::NothingLost => "nothing lost",
            Invariant::OneAnswer => "one answer",
            Invariant::NoFalseGreen => "no false green",
            Invariant::LastWord => "a person's last word stands",
            Invariant::ExactCopy => "an exact copy",
            Invariant::LastingLinks => "lasting links",
            Invariant::LastingReports => "lasting reports",
        };
        write!(formatter, "\"{name}\" is violated: {}", self.evidence)
    }
}

impl std::error::Error for Violation {}
