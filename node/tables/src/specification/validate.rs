//! Encodes and decodes a definition, and checks its names and limits.
//!
//! Invariant: decoding compiles no regular expression, so reading a stranger's record is cheap.

use std::collections::BTreeSet;

use super::{Definition, Term, ValueAliases, columns};
use crate::limits::{
    DEFINITION_BYTES_MAX, PATTERN_BYTES_MAX, PATTERNS_MAX, TERM_NAME_BYTES_MAX,
    TERM_VALUE_BYTES_MAX, TERMS_MAX,
};
use crate::model::table::{fold_name, one_line};
use crate::text::sentence::{Refusal, excerpt, say, sentence};

impl Definition {
    /// Returns the JSON form that is signed.
    pub fn encode(&self) -> Vec<u8> {
        serde_json::to_vec(self).expect("texts and numbers can be written as JSON")
    }

    /// Reads the JSON form, and checks every limit.
    pub fn decode(bytes: &[u8]) -> Result<Self, Refusal> {
        check_size(bytes.len())?;
        let definition: Self = serde_json::from_slice(bytes).map_err(|error| {
            Refusal::new(say(
                "Specifikationen är skadad och kan inte läsas.",
                format!("the specification is damaged: {}", excerpt(&error.to_string())),
            ))
        })?;
        definition.validated()
    }

    /// Checks the names and the limits, and sorts the lists that are searched.
    pub(super) fn validated(mut self) -> Result<Self, Refusal> {
        if !(1..=TERMS_MAX).contains(&self.columns.len()) {
            return Err(Refusal::with_hint(
                sentence!(
                    "En specifikation måste ha mellan 1 och {TERMS_MAX} kolumner.",
                    "a specification must have from 1 to {TERMS_MAX} columns"
                ),
                say("Ange kolumnerna som alla ska ha.", "list the columns that all files share"),
            ));
        }

        let mut names = BTreeSet::new();
        for term in &mut self.columns {
            check_name(term, &mut names)?;
            term.missing_values.sort_unstable();
        }

        let position = self.position.iter().flat_map(|(north, east)| [north, east]);
        if let Some(name) = self.key.iter().chain(position).find(|name| self.term(name).is_none()) {
            let name = excerpt(name);
            return Err(Refusal::with_hint(
                sentence!(
                    "Nyckeln eller koordinaterna nämner ”{name}”, som inte är en kolumn.",
                    "the key or the coordinates name “{name}”, which is not a column"
                ),
                say("Skriv kolumnens namn exakt.", "spell it as the column is named"),
            ));
        }

        self.check_patterns()?;
        self.check_value_lengths()?;
        check_size(self.encode().len())?;
        Ok(self)
    }

    /// Returns the value aliases of each term, and then those of all columns.
    fn all_value_aliases(&self) -> impl Iterator<Item = &ValueAliases> {
        self.columns.iter().map(|term| &term.value_aliases).chain([&self.value_aliases])
    }

    fn check_patterns(&self) -> Result<(), Refusal> {
        let in_aliases = self.all_value_aliases().flat_map(|aliases| &aliases.patterns);
        let in_constraints =
            self.columns.iter().filter_map(|term| term.constraints.pattern.as_ref());
        let patterns: Vec<&String> =
            in_aliases.map(|(pattern, _)| pattern).chain(in_constraints).collect();

        if patterns.len() > PATTERNS_MAX
            || patterns.iter().any(|pattern| pattern.len() > PATTERN_BYTES_MAX)
        {
            return Err(Refusal::with_hint(
                sentence!(
                    "Specifikationen får ha högst {PATTERNS_MAX} reguljära uttryck, på högst \
                     {PATTERN_BYTES_MAX} byte vardera.",
                    "a specification may have at most {PATTERNS_MAX} regular expressions, of at \
                     most {PATTERN_BYTES_MAX} bytes each"
                ),
                say("Skriv enkla alias som vanlig text.", "write simple aliases as plain text"),
            ));
        }

        Ok(())
    }

    fn check_value_lengths(&self) -> Result<(), Refusal> {
        let aliased = self.all_value_aliases().flat_map(|aliases| aliases.spellings.keys());
        let patterns = self.all_value_aliases().flat_map(|aliases| &aliases.patterns);
        let replacements = patterns.map(|(_, replacement)| replacement);
        let of_terms = self.columns.iter().flat_map(|term| term.allowed.iter().chain(&term.unit));

        let mut values = aliased.chain(replacements).chain(of_terms);
        let Some(value) = values.find(|value| value.len() > TERM_VALUE_BYTES_MAX) else {
            return Ok(());
        };
        let value = excerpt(value);
        Err(Refusal::with_hint(
            sentence!(
                "Värdet ”{value}” är längre än {TERM_VALUE_BYTES_MAX} byte.",
                "the value “{value}” is longer than {TERM_VALUE_BYTES_MAX} bytes"
            ),
            say("Förkorta det.", "shorten it"),
        ))
    }
}

fn check_name(term: &Term, taken: &mut BTreeSet<String>) -> Result<(), Refusal> {
    let name = excerpt(&term.name);
    let folded = fold_name(&term.name);
    let is_plain = term.name == one_line(&term.name) && !term.name.contains(char::is_control);
    if name.is_empty() || !is_plain || term.name.len() > TERM_NAME_BYTES_MAX {
        return Err(Refusal::with_hint(
            sentence!(
                "”{name}” kan inte vara namnet på en kolumn.",
                "“{name}” cannot be the name of a column"
            ),
            sentence!(
                "Använd en rad på högst {TERM_NAME_BYTES_MAX} byte.",
                "use one line of at most {TERM_NAME_BYTES_MAX} bytes"
            ),
        ));
    }

    if columns::ALL.contains(&folded.as_str()) {
        return Err(Refusal::with_hint(
            sentence!(
                "Namnet ”{name}” är reserverat för den sammanslagna tabellen.",
                "the name “{name}” is reserved for the combined table"
            ),
            sentence!(
                "Ge kolumnen ett annat namn, och ange ”{name}” som alias.",
                "give the column another name, and add “{name}” as its alias"
            ),
        ));
    }

    if !taken.insert(folded) {
        return Err(Refusal::with_hint(
            sentence!("Flera kolumner heter ”{name}”.", "several columns are named “{name}”"),
            say(
                "Ge kolumnerna namn som skiljer sig i mer än stora och små bokstäver.",
                "give the columns names that differ in more than letter case",
            ),
        ));
    }
    Ok(())
}

fn check_size(bytes: usize) -> Result<(), Refusal> {
    if bytes <= DEFINITION_BYTES_MAX {
        return Ok(());
    }
    let size = DEFINITION_BYTES_MAX >> 10;
    Err(Refusal::with_hint(
        sentence!(
            "Specifikationen är större än {size} KiB.",
            "the specification is larger than {size} KiB"
        ),
        say(
            "Förkorta beskrivningarna, eller ta bort alias och tillåtna värden.",
            "shorten the descriptions, or remove some aliases or allowed values",
        ),
    ))
}
