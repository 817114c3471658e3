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
    Refused { offset: usize, message: String, hint: &'static str },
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
    depends_on: Vec<String>,
    /// Its scoped context, which is added wherever the term is used.
    scoped_context: Context,
}

impl Term {
    /// Returns the names that its definition may refer to: each string, and its prefix.
    fn dependencies(&self) -> impl Iterator<Item = &str> {
        self.depends_on.iter().flat_map(|text| {
            let prefix = text.trim_start_matches(':').split(':').next().unwrap_or_default();
            [text.as_str(), prefix]
        })
    }
}

/// Rejects a file whose contexts exceed the limits.
pub(super) fn check(text: &str) -> Result<(), ParseError> {
    let mut scan = Scan::new(text);
    match scan.scan_contexts().and_then(|()| Scan::new(text).count_scoped_uses(&scan)) {
        Ok(()) | Err(ScanError::Broken) => Ok(()),
        Err(ScanError::Refused { offset, message, hint }) => {
            Err(ParseError::new(Some(line_at(text.as_bytes(), offset)), message, hint))
        }
    }
}

struct Scan<'a> {
    text: &'a [u8],
    offset: usize,
    parser: LowLevelJsonParser,
    /// The largest number of terms in scope so far.
    terms_max: usize,
    /// The number of times that a context is extended.
    extensions: usize,
    /// Terms that add a context wherever they are used.
    scoped_terms: HashSet<String>,
}

impl<'a> Scan<'a> {
    fn new(text: &'a str) -> Self {
        Self {
            text: text.as_bytes(),
            offset: 0,
            parser: LowLevelJsonParser::new(),
            terms_max: 0,
            extensions: 0,
            scoped_terms: HashSet::new(),
        }
    }

    fn next_event(&mut self) -> Result<JsonEvent<'a>, ScanError> {
        let rest = self.text.get(self.offset..).unwrap_or_default();
        let read = self.parser.parse_next(rest, true);
        self.offset += read.consumed_bytes;
        read.event.and_then(Result::ok).ok_or(ScanError::Broken)
    }

    fn refusal(&self, message: String, hint: &'static str) -> ScanError {
        ScanError::Refused { offset: self.offset, message, hint }
    }

    /// Scans all contexts in the file, at any depth.
    fn scan_contexts(&mut self) -> Result<(), ScanError> {
        // The number of terms in scope in each open object and array.
        let mut terms_in_scope = vec![0_usize];
        loop {
            match self.next_event()? {
                JsonEvent::StartObject | JsonEvent::StartArray => {
                    terms_in_scope.push(terms_in_scope.last().copied().unwrap_or_default());
                }
                JsonEvent::EndObject | JsonEvent::EndArray => drop(terms_in_scope.pop()),
                JsonEvent::ObjectKey(name) if name == "@context" => {
                    let Context { terms, .. } = self.read_context()?;
                    let Some(innermost) = terms_in_scope.last_mut() else {
                        return Err(ScanError::Broken);
                    };
                    *innermost = innermost.saturating_add(terms);
                    self.terms_max = self.terms_max.max(*innermost);
                    self.extensions += 1;
                    self.require_within_limits()?;
                }
                JsonEvent::Eof => return Ok(()),
                _ => {}
            }
        }
    }

    fn require_within_limits(&self) -> Result<(), ScanError> {
        let hint = "define all terms once, in a single @context at the top of the file";
        if self.terms_max > TERMS_MAX {
            let message = format!("more than {TERMS_MAX} JSON-LD terms are in scope at once");
            return Err(self.refusal(message, hint));
        }
        if self.extensions.saturating_mul(self.terms_max) > COPIES_MAX {
            let message = format!(
                "JSON-LD contexts are extended more than {} times",
                COPIES_MAX / self.terms_max.max(1)
            );
            return Err(self.refusal(message, hint));
        }
        Ok(())
    }

    /// Counts the uses of terms with a scoped context: once for each object in such a term's value,
    /// and once for each resource that has it as its type. `first_pass` is the finished first pass.
    fn count_scoped_uses(&mut self, first_pass: &Self) -> Result<(), ScanError> {
        if first_pass.scoped_terms.is_empty() {
            return Ok(());
        }
        self.terms_max = first_pass.terms_max;
        self.extensions = first_pass.extensions;

        let mut depth = 0_usize;
        // This is the depth of the key whose value has a scoped context, while that value is read.
        let mut scoped_key_depth = None;
        loop {
            match self.next_event()? {
                JsonEvent::StartObject | JsonEvent::StartArray => {
                    depth += 1;
                    self.extensions += usize::from(scoped_key_depth.is_some());
                }
                JsonEvent::EndObject | JsonEvent::EndArray => {
                    depth = depth.saturating_sub(1);
                    scoped_key_depth = scoped_key_depth.filter(|key_depth| *key_depth < depth);
                }
                JsonEvent::ObjectKey(name)
                    if scoped_key_depth.is_none_or(|key_depth| key_depth == depth) =>
                {
                    scoped_key_depth = first_pass.scoped_terms.contains(&*name).then_some(depth);
                }
                JsonEvent::String(text) => {
                    self.extensions += usize::from(first_pass.scoped_terms.contains(&*text));
                }
                JsonEvent::Eof => return Ok(()),
                _ => {}
            }
            self.require_within_limits()?;
        }
    }

    /// Reads a context.
    fn read_context(&mut self) -> Result<Context, ScanError> {
        let event = self.next_in_context()?;
        self.read_context_from(&event)
    }

    fn read_context_from(&mut self, event: &JsonEvent<'a>) -> Result<Context, ScanError> {
        match event {
            JsonEvent::StartObject => self.read_terms(),
            JsonEvent::StartArray => {
                let mut total = Context::default();
                loop {
                    let event = self.next_in_context()?;
                    if event == JsonEvent::EndArray {
                        return Ok(total);
                    }
                    let Context { terms, chain } = self.read_context_from(&event)?;
                    total.terms = total.terms.saturating_add(terms);
                    total.chain = total.chain.max(chain);
                }
            }
            // A URL, which is not fetched, or null.
            _ => Ok(Context::default()),
        }
    }

    fn next_in_context(&mut self) -> Result<JsonEvent<'a>, ScanError> {
        let event = self.next_event()?;
        match &event {
            JsonEvent::String(text) | JsonEvent::ObjectKey(text) if text.len() > TEXT_BYTES_MAX => {
                let message = format!(
                    "a JSON-LD context contains a string of more than {TEXT_BYTES_MAX} bytes"
                );
                Err(self.refusal(message, "shorten the terms and IRIs in the context"))
            }
            _ => Ok(event),
        }
    }

    fn read_terms(&mut self) -> Result<Context, ScanError> {
        let mut terms: HashMap<String, Term> = HashMap::new();
        loop {
            match self.next_in_context()? {
                JsonEvent::EndObject => break,
                JsonEvent::ObjectKey(name) => {
                    let mut term = self.read_term()?;
                    if name.starts_with('@') {
                        continue; // A setting, such as @vocab.
                    }
                    if term.scoped_context.terms > 0 {
                        self.scoped_terms.insert(name.to_string());
                    }
                    // By default, a term is defined by its own prefix.
                    term.depends_on.push(name.to_string());
                    terms.insert(name.into_owned(), term);
                }
                _ => return Err(ScanError::Broken),
            }
        }

        let nested_terms =
            terms.values().map(|term| term.scoped_context.terms).fold(0, usize::saturating_add);
        let Some(chain) = longest_chain(&terms) else {
            let message = format!(
                "term definitions in a JSON-LD context are chained more than {CHAIN_MAX} levels \
                 deep"
            );
            return Err(self.refusal(message, "define each term by its full IRI"));
        };
        Ok(Context { terms: terms.len().saturating_add(nested_terms), chain })
    }

    /// Reads the definition of a term.
    fn read_term(&mut self) -> Result<Term, ScanError> {
        let mut term = Term::default();
        match self.next_in_context()? {
            JsonEvent::String(text) => term.depends_on.push(text.into_owned()),
            JsonEvent::StartObject => loop {
                match self.next_in_context()? {
                    JsonEvent::EndObject => break,
                    JsonEvent::ObjectKey(name) if name == "@context" => {
                        term.scoped_context = self.read_context()?;
                    }
                    JsonEvent::ObjectKey(_) => {
                        let event = self.next_in_context()?;
                        if let JsonEvent::String(text) = event {
                            term.depends_on.push(text.into_owned());
                        } else {
                            self.skip_value(&event)?;
                        }
                    }
                    _ => return Err(ScanError::Broken),
                }
            },
            other => self.skip_value(&other)?,
        }
        Ok(term)
    }

    /// Skips the rest of the value that begins with the event `begun`.
    fn skip_value(&mut self, begun: &JsonEvent<'a>) -> Result<(), ScanError> {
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
        terms.iter().map(|(name, term)| (name.as_str(), 1 + term.scoped_context.chain)).collect();
    for _ in 0..=CHAIN_MAX {
        let mut has_grown = false;
        for (name, term) in terms {
            let dependencies = term.dependencies().filter(|dependency| dependency != name);
            let longest = dependencies
                .filter_map(|dependency| lengths.get(dependency))
                .max()
                .copied()
                .unwrap_or(0);
            let length = longest + 1 + term.scoped_context.chain;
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
