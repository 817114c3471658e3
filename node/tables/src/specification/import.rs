//! Makes a definition from a Table Schema, from CSVW, or from a table.
//!
//! [`exchange`] reads the names, types and meanings. The constraints, which it does not apply, are
//! taken out of each field first.
//!
//! Invariant: a property that affects the data is applied, named in a warning, or refused.

mod field;

use serde_json::{Map, Value};

use super::{Definition, Format, POPULATION, Term, aliases, coordinates};
use crate::exchange::{self, COORDINATES, VALUE_ALIASES};
use crate::limits::{ALIAS_FILES_MAX, TERMS_MAX};
use crate::schema::Meaning;
use crate::schema::{ColumnRole, ColumnSchema, Status};
use crate::store::TableFile;
use crate::text::kind::Kind;
use crate::text::sentence::{Refusal, say, sentence};
use crate::text::warning::{Warning, WarningCode};
use field::Extras;

/// The properties of a schema that only a specification applies.
#[derive(Default)]
struct TakenProperties {
    population: Option<Value>,
    coordinates: Option<Value>,
    value_aliases: Option<Value>,
    /// One for each field.
    extras: Vec<Extras>,
}

impl TakenProperties {
    /// Removes them from a file, which may describe at most one table.
    fn take_from(json: &mut Value) -> Result<Self, Refusal> {
        let mut schemas = Vec::new();
        find_schemas(json, &mut schemas);
        if schemas.len() > 1 {
            return Err(several_tables(schemas.len()));
        }

        let Some(schema) = schemas.pop() else { return Ok(Self::default()) };
        Ok(Self {
            population: schema.remove(POPULATION),
            coordinates: schema.remove(COORDINATES),
            value_aliases: schema.remove(VALUE_ALIASES),
            extras: field::take_extras(schema),
        })
    }
}

impl Definition {
    /// Reads a Table Schema or CSVW file of one table, and CSV files of aliases for its columns or
    /// for its values.
    pub fn import(schema: &[u8], aliases: &[&[u8]]) -> Result<(Self, Vec<Warning>), Refusal> {
        if aliases.len() > ALIAS_FILES_MAX {
            return Err(Refusal::with_hint(
                sentence!(
                    "Högst {ALIAS_FILES_MAX} aliasfiler kan läsas.",
                    "at most {ALIAS_FILES_MAX} alias files can be read"
                ),
                say("Slå ihop filerna.", "merge the files"),
            ));
        }
        let (mut definition, mut warnings) = Self::from_schema(exchange::parse(schema)?)?;
        for (bytes, number) in aliases.iter().zip(1..) {
            warnings.extend(aliases::add(&mut definition, bytes, number)?);
        }
        Ok((definition.validated()?, warnings))
    }

    /// Takes the columns of a table, as its schema describes them.
    pub fn of_table(table: &TableFile) -> Result<Self, Refusal> {
        let schema = table.schema();
        let term = |column: &ColumnSchema| {
            let mut term = Term::of_column(column);
            // One file's notation and unconfirmed meanings do not belong in a specification.
            term.decimal_comma = None;
            term.month_first = None;
            if schema.status == Status::Inferred {
                term.meaning = Meaning::default();
            }
            term
        };
        let columns = schema.columns.iter().map(term).collect();
        let mut definition = Self { columns, key: schema.primary_key.clone(), ..Self::default() };
        definition.set_position(None);
        definition.validated()
    }

    fn from_schema(mut json: Value) -> Result<(Self, Vec<Warning>), Refusal> {
        // A bare CSVW schema is wrapped, so that it is read as a table.
        if json.get("columns").is_some() && json.get("fields").is_none() {
            json = serde_json::json!({ "tableSchema": json });
        }

        let taken = TakenProperties::take_from(&mut json)?;
        let imported = exchange::import_json(&json)?;
        let [table] = imported.tables.as_slice() else {
            return Err(several_tables(imported.tables.len()));
        };
        let columns = table.columns.iter().map(Term::of_column).collect();
        let mut definition = Self { columns, key: table.primary_key.clone(), ..Self::default() };
        if definition.columns.len() > TERMS_MAX {
            // With too many columns, validation fails and supplies the error message.
            return definition.validated().map(|definition| (definition, Vec::new()));
        }

        let ignored = imported.ignored.into_iter();
        let mut warnings: Vec<_> =
            ignored.map(|message| Warning::from_code(WarningCode::NotApplied, message)).collect();

        definition.apply_uniqueness(&taken.extras, &mut warnings);
        for (term, extras) in definition.columns.iter_mut().zip(taken.extras) {
            let is_key = definition.key.contains(&term.name);
            extras.apply(term, is_key, &mut warnings)?;
        }

        if let Some(population) = taken.population {
            definition.population = field::parsed(population, POPULATION)?;
        }
        if let Some(aliases) = taken.value_aliases {
            definition.value_aliases = field::parsed(aliases, VALUE_ALIASES)?;
        }
        let stated_position = taken.coordinates.map(|names| field::parsed(names, COORDINATES));
        definition.set_position(stated_position.transpose()?);
        Ok((definition, warnings))
    }

    /// Makes the first unique column the key, if none is stated. No other uniqueness is checked.
    fn apply_uniqueness(&mut self, extras: &[Extras], warnings: &mut Vec<Warning>) {
        let unique_terms = self.columns.iter().zip(extras).filter(|(_, extras)| extras.is_unique());
        for (term, _) in unique_terms {
            if self.key.is_empty() {
                self.key.push(term.name.clone());
            }
            let is_whole_key = self.key == core::slice::from_ref(&term.name);
            if !is_whole_key {
                warnings.push(field::not_applied(&term.name, "unique"));
            }
        }
    }

    /// Sets the coordinates to the stated columns, or else to those that are recognised, and gives
    /// them that role. Separate columns that are not numeric become numbers and lose their constraints.
    fn set_position(&mut self, stated: Option<Vec<String>>) {
        self.position = match stated {
            Some(names) => names.first().cloned().zip(names.last().cloned()),
            None => coordinates::recognise(&self.columns),
        };
        let Some((north, east)) = &self.position else { return };

        let is_coordinate = |term: &Term| term.name == *north || term.name == *east;
        for term in self.columns.iter_mut().filter(|term| is_coordinate(term)) {
            term.meaning.role = Some(ColumnRole::Coordinate);
            // Specifications often call a coordinate text, or give it no type.
            if north != east && term.kind != Kind::Number {
                term.kind = Kind::Number;
                term.format = Format::Any;
                term.constraints = super::Constraints::default();
            }
        }
    }
}

impl Term {
    fn of_column(column: &ColumnSchema) -> Self {
        let non_blank = |text: &Option<String>| text.clone().filter(|text| !text.trim().is_empty());
        let header_alias =
            column.header.iter().filter(|header| column.title.as_ref() != Some(header));
        Self {
            name: column.name.clone(),
            title: non_blank(&column.title),
            description: non_blank(&column.description),
            kind: column.kind.unwrap_or(Kind::Text),
            unit: non_blank(&column.unit),
            aliases: header_alias.cloned().collect(),
            // A term states only a prohibition. `column_meaning` derives the rest.
            meaning: Meaning {
                forbids_sums: column.meaning.forbids_sums.filter(|forbids| *forbids),
                ..column.meaning.clone()
            },
            missing_values: column.missing_values.clone(),
            decimal_comma: column.decimal_comma,
            month_first: column.month_first,
            ..Self::default()
        }
    }
}

/// Collects the objects that list columns, wherever a format nests them.
fn find_schemas<'j>(json: &'j mut Value, found: &mut Vec<&'j mut Map<String, Value>>) {
    const NESTING: [&str; 4] = ["resources", "schema", "tables", "tableSchema"];
    match json {
        Value::Array(items) => items.iter_mut().for_each(|item| find_schemas(item, found)),
        Value::Object(map) => {
            if map.contains_key("fields") || map.contains_key("columns") {
                return found.push(map);
            }
            for (_, child) in map.iter_mut().filter(|(key, _)| NESTING.contains(&key.as_str())) {
                find_schemas(child, found);
            }
        }
        _ => {}
    }
}

fn several_tables(count: usize) -> Refusal {
    Refusal::with_hint(
        sentence!(
            "Filen beskriver {count} tabeller, men en specifikation får bara ha en.",
            "the file describes {count} tables, but a specification has one"
        ),
        say("Gör en specifikation för varje tabell.", "make one specification for each table"),
    )
}
