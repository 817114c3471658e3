//! Limits JSON-LD contexts, which can otherwise make a parser do unlimited work.
//!
//! A parser resolves term definitions recursively, and copies all terms in scope whenever a context
//! is extended. This check reads the file with the same JSON tokeniser as the parser.
//!
//! Invariant: for a file that passes, the parser's stack, memory and time are limited by the
//! constants below and the length of the file.

use std::collections::{HashMap, HashSet};

use json_event_parser::{JsonEvent, LowLevelJsonParser};

use super::{ParseError, line_at};

/// The maximum number of terms in scope. The context of schema.org, the largest in use, has about
/// 3,000.
const TERMS_MAX: usize = 4_096;

/// The maximum length of a chain of term definitions. Two is usual, as in `dcat:theme` and `dcat`.
/// Each link takes one or two kilobytes of the parser's stack.
const CHAIN_MAX: usize = 32;

/// The maximum length of a string in a context. These are names and IRIs, and each is expanded into
/// every term that it defines.
const TEXT_BYTES_MAX: usize = 2_048;

/// The maximum number of terms copied when contexts are extended. A million take a second. Ten
/// thousand datasets that each repeat a context of sixty terms use a third of this.
const COPIES_MAX: usize = 2_000_000;

/// Why a scan stopped before the end of the file.
enum ScanError {
    /// The JSON is invalid, which the parser will report.
    Broken,
    /// The file exceeds a limit.
    Refused { at: usize, message: String, hint: &'static str },
}

/// The size of a context.
#[derive(Debug, Clone, Copy, Default)]
struct Context {
    terms: usize,
    /// The length of its longest chain of definitions.
    chain: usize,
}

/// A term of a context.
#[derive(Debug, Default)]
struct Term {
    /// The strings that its definition depends on: terms, prefixed names or IRIs.
    by: Vec<String>,
    /// Its scoped context, which is added wherever the term is used.
    own: Context,
}

/// Rejects a file whose contexts exceed the limits.
pub(super) fn check(text: &str) -> Result<(), ParseError> {
    let mut scan = Scan::new(text);
    match scan.contexts().and_then(|()| Scan::new(text).uses_of(&scan)) {
        Ok(()) | Err(ScanError::Broken) => Ok(()),
        Err(ScanError::Refused { at, message, hint }) => {
            Err(ParseError::new(Some(line_at(text.as_bytes(), at)), message, hint))
        }
    }
}

struct Scan<'a> {
    text: &'a [u8],
    at: usize,
    parser: LowLevelJsonParser,
    /// The largest number of terms in scope so far.
    terms_max: usize,
    /// The number of times that a context is extended.
    added: usize,
    /// Terms that add a context wherever they are used.
    adding: HashSet<String>,
}

impl<'a> Scan<'a> {
    fn new(text: &'a str) -> Self {
        Self {
            text: text.as_bytes(),
            at: 0,
            parser: LowLevelJsonParser::new(),
            terms_max: 0,
            added: 0,
            adding: HashSet::new(),
        }
    }

    fn next(&mut self) -> Result<JsonEvent<'a>, ScanError> {
        let rest = self.text.get(self.at..).unwrap_or_default();
        let read = self.parser.parse_next(rest, true);
        self.at += read.consumed_bytes;
        read.event.and_then(Result::ok).ok_or(ScanError::Broken)
    }

    fn refused(&self, message: String, hint: &'static str) -> ScanError {
        ScanError::Refused { at: self.at, message, hint }
    }

    /// Scans all contexts in the file, at any depth.
    fn contexts(&mut self) -> Result<(), ScanError> {
        // The number of terms in scope in each open object and array.
        let mut open = vec![0_usize];
        loop {
            match self.next()? {
                JsonEvent::StartObject | JsonEvent::StartArray => {
                    open.push(open.last().copied().unwrap_or_default());
                }
                JsonEvent::EndObject | JsonEvent::EndArray => drop(open.pop()),
                JsonEvent::ObjectKey(name) if name == "@context" => {
                    let Context { terms, .. } = self.context()?;
                    let Some(here) = open.last_mut() else { return Err(ScanError::Broken) };
                    *here = here.saturating_add(terms);
                    self.terms_max = self.terms_max.max(*here);
                    self.added += 1;
                    self.within_bounds()?;
                }
                JsonEvent::Eof => return Ok(()),
                _ => {}
            }
        }
    }

    fn within_bounds(&self) -> Result<(), ScanError> {
        let hint = "define all terms once, in a single @context at the top of the file";
        if self.terms_max > TERMS_MAX {
            let message = format!("more than {TERMS_MAX} JSON-LD terms are in scope at once");
            return Err(self.refused(message, hint));
        }
        if self.added.saturating_mul(self.terms_max) > COPIES_MAX {
            let message = format!(
                "JSON-LD contexts are extended more than {} times",
                COPIES_MAX / self.terms_max.max(1)
            );
            return Err(self.refused(message, hint));
        }
        Ok(())
    }

    /// Counts the uses of terms with a scoped context: once for each object in such a term's value,
    /// and once for each resource that has it as its type. `contexts` is the finished first pass.
    fn uses_of(&mut self, contexts: &Self) -> Result<(), ScanError> {
        if contexts.adding.is_empty() {
            return Ok(());
        }
        self.terms_max = contexts.terms_max;
        self.added = contexts.added;

        let mut depth = 0_usize;
        // This is the depth of the key whose value has a scoped context, while that value is read.
        let mut inside = None;
        loop {
            match self.next()? {
                JsonEvent::StartObject | JsonEvent::StartArray => {
                    depth += 1;
                    self.added += usize::from(inside.is_some());
                }
                JsonEvent::EndObject | JsonEvent::EndArray => {
                    depth = depth.saturating_sub(1);
                    inside = inside.filter(|around| *around < depth);
                }
                JsonEvent::ObjectKey(name) if inside.is_none_or(|around| around == depth) => {
                    inside = contexts.adding.contains(&*name).then_some(depth);
                }
                JsonEvent::String(text) => {
                    self.added += usize::from(contexts.adding.contains(&*text));
                }
                JsonEvent::Eof => return Ok(()),
                _ => {}
            }
            self.within_bounds()?;
        }
    }

    /// Reads a context.
    fn context(&mut self) -> Result<Context, ScanError> {
        let event = self.next_in_context()?;
        self.context_of(&event)
    }

    fn context_of(&mut self, event: &JsonEvent<'a>) -> Result<Context, ScanError> {
        match event {
            JsonEvent::StartObject => self.terms(),
            JsonEvent::StartArray => {
                let mut all = Context::default();
                loop {
                    let event = self.next_in_context()?;
                    if event == JsonEvent::EndArray {
                        return Ok(all);
                    }
                    let Context { terms, chain } = self.context_of(&event)?;
                    all.terms = all.terms.saturating_add(terms);
                    all.chain = all.chain.max(chain);
                }
            }
            // A URL, which is not fetched, or null.
            _ => Ok(Context::default()),
        }
    }

    fn next_in_context(&mut self) -> Result<JsonEvent<'a>, ScanError> {
        let event = self.next()?;
        match &event {
            JsonEvent::String(text) | JsonEvent::ObjectKey(text) if text.len() > TEXT_BYTES_MAX => {
                let message = format!(
                    "a JSON-LD context contains a string of more than {TEXT_BYTES_MAX} bytes"
                );
                Err(self.refused(message, "shorten the terms and IRIs in the context"))
            }
            _ => Ok(event),
        }
    }

    fn terms(&mut self) -> Result<Context, ScanError> {
        let mut terms: HashMap<String, Term> = HashMap::new();
        loop {
            match self.next_in_context()? {
                JsonEvent::EndObject => break,
                JsonEvent::ObjectKey(name) => {
                    let mut term = self.term()?;
                    if name.starts_with('@') {
                        continue; // A setting, such as @vocab.
                    }
                    if term.own.terms > 0 {
                        self.adding.insert(name.to_string());
                    }
                    // By default, a term is defined by its own prefix.
                    term.by.push(name.to_string());
                    terms.insert(name.into_owned(), term);
                }
                _ => return Err(ScanError::Broken),
            }
        }

        let nested_terms = terms.values().map(|term| term.own.terms).fold(0, usize::saturating_add);
        let Some(chain) = longest_chain(&terms) else {
            let message = format!(
                "term definitions in a JSON-LD context are chained more than {CHAIN_MAX} levels \
                 deep"
            );
            return Err(self.refused(message, "define each term by its full IRI"));
        };
        Ok(Context { terms: terms.len().saturating_add(nested_terms), chain })
    }

    /// Reads the definition of a term.
    fn term(&mut self) -> Result<Term, ScanError> {
        let mut term = Term::default();
        match self.next_in_context()? {
            JsonEvent::String(text) => term.by.push(text.into_owned()),
            JsonEvent::StartObject => loop {
                match self.next_in_context()? {
                    JsonEvent::EndObject => break,
                    JsonEvent::ObjectKey(name) if name == "@context" => {
                        term.own = self.context()?;
                    }
                    JsonEvent::ObjectKey(_) => {
                        let event = self.next_in_context()?;
                        if let JsonEvent::String(text) = event {
                            term.by.push(text.into_owned());
                        } else {
                            self.skip(&event)?;
                        }
                    }
                    _ => return Err(ScanError::Broken),
                }
            },
            other => self.skip(&other)?,
        }
        Ok(term)
    }

    /// Skips the rest of the value that begins with the event `begun`.
    fn skip(&mut self, begun: &JsonEvent<'a>) -> Result<(), ScanError> {
        let mut depth =
            usize::from(matches!(begun, JsonEvent::StartObject | JsonEvent::StartArray));
        while depth > 0 {
            match self.next_in_context()? {
                JsonEvent::StartObject | JsonEvent::StartArray => depth += 1,
                JsonEvent::EndObject | JsonEvent::EndArray => depth -= 1,
                _ => {}
            }
        }
        Ok(())
    }
}

/// Returns the length of the longest chain of definitions, or `None` if it exceeds [`CHAIN_MAX`] or
/// is cyclic.
fn longest_chain(terms: &HashMap<String, Term>) -> Option<usize> {
    // Each round finds definitions that are one step longer.
    let mut lengths: HashMap<&str, usize> =
        terms.iter().map(|(name, term)| (name.as_str(), 1 + term.own.chain)).collect();
    for _ in 0..=CHAIN_MAX {
        let mut has_grown = false;
        for (name, term) in terms {
            let dependencies = term.by.iter().flat_map(|text| {
                let prefix = text.trim_start_matches(':').split(':').next().unwrap_or_default();
                [text.as_str(), prefix].into_iter().filter(|by| by != name)
            });
            let longest = dependencies.filter_map(|by| lengths.get(by)).max().copied().unwrap_or(0);
            let length = longest + 1 + term.own.chain;
            if lengths.get(name.as_str()).is_some_and(|known| *known < length) {
                lengths.insert(name, length);
                has_grown = true;
            }
        }
        if !has_grown {
            let longest = lengths.into_values().max().unwrap_or(0);
            return (longest <= CHAIN_MAX).then_some(longest);
        }
    }
    None
}
