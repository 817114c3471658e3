//! Warnings about a file that are not among the kinds of [`Noticed`](super::Noticed), which is a
//! released enum and cannot grow.

use std::collections::BTreeMap;

use dela_protocol::api::{Finding, Severity};

use super::shorten;
use crate::language::{Language, Words, words};

/// How many warnings of one kind are listed: enough to see the pattern, and few enough that a
/// mistake in every dataset does not hide the other findings.
const OF_ONE_KIND_MAX: usize = 20;

const MORE: NoticeKind = NoticeKind {
    rule: "more-warnings",
    message: words(
        "fler varningar av samma slag visas inte",
        "more warnings of the same kind are not listed",
    ),
    why: words(
        "Ett fel som upprepas skulle annars dölja de andra.",
        "A repeated mistake would otherwise hide the others.",
    ),
    remedy: words(
        "Rätta de som visas, och kontrollera filen igen.",
        "Fix those that are listed, and check the file again.",
    ),
};

/// A kind of warning. Each is a constant next to the code that reports it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct NoticeKind {
    /// Its stable name, for programs.
    pub(crate) rule: &'static str,
    /// A description of the problem.
    pub(crate) message: Words,
    /// Why it matters.
    pub(crate) why: Words,
    /// Advice on fixing it.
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

    /// Keeps the first warnings of each kind, and adds one that counts the rest.
    pub(crate) fn first_of_each_kind(notices: impl IntoIterator<Item = Self>) -> Vec<Self> {
        let mut counts: BTreeMap<&str, usize> = BTreeMap::new();
        let first = notices.into_iter().filter(|notice| {
            let count = counts.entry(notice.kind.rule).or_default();
            *count += 1;
            *count <= OF_ONE_KIND_MAX
        });
        let mut kept: Vec<Self> = first.collect();
        for (rule, count) in counts.into_iter().filter(|(_, count)| *count > OF_ONE_KIND_MAX) {
            kept.push(Self::new(&MORE, "").with(format!("{rule} ({})", count - OF_ONE_KIND_MAX)));
        }
        kept
    }

    pub(crate) fn finding(&self, language: Language) -> Finding {
        let whole_file = words("hela filen", "the whole file").text(language);
        let message = self.kind.message.text(language);
        Finding {
            severity: Severity::Warning,
            rule: self.kind.rule.to_owned(),
            subject: if self.subject.is_empty() { whole_file } else { &self.subject }.to_owned(),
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
