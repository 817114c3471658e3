//! Warnings about a file that are not among the kinds of [`Noticed`](super::Noticed), which is a
//! released enum and cannot grow.

use dela_protocol::api::{Finding, Severity};

use super::shorten;
use crate::language::{Language, Words, words};

/// A kind of warning. Each is a constant next to the code that gives it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct NoticeKind {
    /// Its stable name, for programs.
    pub(crate) rule: &'static str,
    /// What happened.
    pub(crate) message: Words,
    /// Why it matters.
    pub(crate) why: Words,
    /// What to do about it.
    pub(crate) remedy: Words,
}

/// A warning about a file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Notice {
    pub(crate) kind: &'static NoticeKind,
    /// An IRI or a place in the file; empty for the whole file.
    pub(crate) subject: String,
    /// The values that follow the message, if any.
    pub(crate) detail: String,
    /// The line or row, counted from 1.
    pub(crate) line: Option<u64>,
}

impl Notice {
    pub(crate) fn new(kind: &'static NoticeKind, subject: impl Into<String>) -> Self {
        Self { kind, subject: shorten(subject.into()), detail: String::new(), line: None }
    }

    /// Adds the values that it is about. They are shown in every language.
    pub(crate) fn with(self, detail: impl Into<String>) -> Self {
        Self { detail: shorten(detail.into()), ..self }
    }

    pub(crate) fn at_line(self, line: u64) -> Self {
        Self { line: Some(line), ..self }
    }

    pub(crate) fn finding(&self, language: Language) -> Finding {
        let whole = words("hela filen", "the whole file").text(language);
        let message = self.kind.message.text(language);
        Finding {
            severity: Severity::Warning,
            rule: self.kind.rule.to_owned(),
            subject: if self.subject.is_empty() { whole } else { &self.subject }.to_owned(),
            path: None,
            line: self.line,
            message: match &*self.detail {
                "" => message.to_owned(),
                detail => format!("{message}: {detail}"),
            },
            why: self.kind.why.text(language).to_owned(),
            remedy: self.kind.remedy.text(language).to_owned(),
        }
    }
}
