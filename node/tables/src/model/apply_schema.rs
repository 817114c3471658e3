//! Describes a table as a schema, and applies a schema to a table.
//!
//! Invariants: applying a table's own schema changes no column. Only a convention changes a stored
//! value. Wherever a schema and a file differ, a `schema-misfit` warning names the difference.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet, VecDeque};

use crate::model::column::Column;
use crate::model::crs::Crs;
use crate::model::infer::Stated;
use crate::model::table::{Table, fold_name, unique_key};
use crate::schema::{ColumnSchema, Dialect, Meaning, Status, Summing, TableSchema};
use crate::text::kind::{Kind, is_missing};
use crate::text::sentence::{Sentence, excerpt, is_blank, say, sentence};
use crate::text::warning::{Warning, WarningCode};

impl Table {
    /// Returns how the table was read. Reading the file by this schema gives the same table.
    ///
    /// A column that is empty or in doubt has no type, and a mark that no value depends on is not
    /// stated, so confirming the schema unchanged settles nothing that the file leaves open.
    pub fn schema(&self) -> TableSchema {
        TableSchema {
            source: self.source.clone(),
            status: self.status,
            dialect: self.dialect.clone(),
            columns: self.columns.iter().map(|column| column.schema(self.status)).collect(),
            primary_key: self.primary_key.clone(),
            chart: self.chart.clone(),
            chart_title: self.chart_title.clone(),
            warnings: self.warnings.clone(),
        }
    }

    fn apply(&mut self, schema: &TableSchema) {
        let is_confirmed = schema.status == Status::Confirmed;
        let is_declared = self.status == Status::Declared;
        if schema.status != Status::Inferred {
            self.status = schema.status;
        }
        self.chart = schema.chart.clone();
        self.chart_title =
            schema.chart_title.as_deref().map(excerpt).filter(|title| !title.is_empty());
        if schema.columns.is_empty() {
            self.infer_columns();
        }

        let expected = self.with_new_periods(&schema.columns);
        let column_indices = self.match_columns(&expected);
        let mut stated = vec![None; self.columns.len()];
        for (column, place) in expected.iter().zip(&column_indices) {
            if let Some(slot) = place.and_then(|place| stated.get_mut(place)) {
                *slot = Some(column);
            }
        }
        self.rename_columns(&stated);
        let conventions = stated.iter().map(|column| column.as_ref()?.meaning.convention);
        self.apply_conventions(conventions.collect());

        let absent = expected.iter().zip(&column_indices).filter(|(_, place)| place.is_none());
        self.warn_of_each(
            WarningCode::SchemaMisfit,
            absent.map(|(column, _)| absent_column(column)).collect(),
        );

        let mut unexpected_columns = Vec::new();
        let mut mistyped = Vec::new();
        for (column, stated) in self.columns.iter_mut().zip(stated) {
            let Some(stated) = stated else {
                unexpected_columns.push(new_column(&column.key));
                let is_measure = column.kind == Kind::Number && column.meaning().role.is_none();
                if is_confirmed && is_measure && !schema.columns.is_empty() {
                    column.heading.meaning.forbids_sums = Some(false);
                }
                continue;
            };

            let file_unit = column.units_text();
            let (stated, changes) = column.without_outdated(stated);
            let misfits = changes.into_iter().chain(column.apply(&stated).err());
            let mut meaning = stated.meaning;
            // Without a confirmation, the status of the table says the same.
            meaning.forbids_sums.take_if(|forbids| !*forbids && !is_confirmed);
            mistyped.extend(misfits.map(|reason| (column.key.clone(), reason)));

            let convention = column.heading.meaning.convention.take();
            if is_confirmed || (!is_declared && column.heading.meaning == Meaning::default()) {
                column.heading.meaning = meaning;
            } else {
                column.heading.meaning.crs = meaning.crs;
            }
            column.heading.meaning.convention = convention;
            if column.meaning().crs.is_some() && column.crs().and_then(Crs::name).is_some() {
                self.warnings.retain(|warning| !warning.is(WarningCode::CoordinateSystem));
            }
            column.file_unit = Some(file_unit).filter(|unit| *unit != column.units_text());
        }

        // A schema without columns only gives the dialect or the chart.
        if !schema.columns.is_empty() {
            self.warn_of_each(WarningCode::SchemaMisfit, unexpected_columns);
        }
        self.warn_of_each(WarningCode::SchemaMisfit, mistyped);
        if is_confirmed || !schema.primary_key.is_empty() {
            self.primary_key.clone_from(&schema.primary_key);
        }
    }

    /// Corrects the names and the cells of a table whose columns no schema describes.
    fn infer_columns(&mut self) {
        let corrected_schema = |column: &Column| {
            Some(ColumnSchema {
                name: column.heading.corrected_name.clone()?,
                ..ColumnSchema::default()
            })
        };
        let names: Vec<_> = self.columns.iter().map(corrected_schema).collect();
        self.rename_columns(&names.iter().map(Option::as_ref).collect::<Vec<_>>());
        self.infer_conventions();
    }

    /// Returns the index of the table's column for each column of a schema.
    fn match_columns(&self, stated: &[ColumnSchema]) -> Vec<Option<usize>> {
        let mut pairs = Pairs::new(stated.len(), self.columns.len());
        let keys = || self.columns.iter().map(Column::key);
        let headers =
            || stated.iter().map(|column| column.header.as_deref().unwrap_or(&column.name));
        pairs.match_by(headers(), keys());
        pairs.match_by(headers().map(fold_name), keys().map(fold_name));
        // The publisher may have given the column its new name in the file too.
        pairs.match_by(stated.iter().map(|column| fold_name(&column.name)), keys().map(fold_name));
        let corrected = self.columns.iter().map(|column| column.heading.corrected_name.as_deref());
        pairs.match_by(headers().map(Some), corrected);
        if self.columns.iter().all(|column| is_blank(column.name())) {
            pairs.match_by(0.., 0..);
        }
        pairs.places
    }

    /// Gives columns their names in the schema. If names collide, those in the schema come first.
    fn rename_columns(&mut self, stated: &[Option<&ColumnSchema>]) {
        let names = stated.iter().map(|column| {
            let name = &*column.as_ref()?.name;
            (!is_blank(name)).then_some(name)
        });
        let mut columns: Vec<_> = self.columns.iter_mut().enumerate().zip(names).collect();
        columns.sort_by_key(|(_, name)| name.is_none());

        let mut used_keys = BTreeSet::new();
        let mut new_key_by_old = HashMap::new();
        for ((index, column), name) in columns {
            let key = unique_key(name.unwrap_or(&column.key), index, &mut used_keys);
            if key != column.key {
                column.heading.name.clone_from(&key);
                new_key_by_old.insert(column.key.clone(), key.clone());
                column.header = Some(core::mem::replace(&mut column.key, key));
            }
        }

        // Warnings and the primary key refer to columns by key, so they follow the renaming.
        let keys_in_warnings =
            self.warnings.iter_mut().filter_map(|warning| warning.column.as_mut());
        for key in keys_in_warnings.chain(&mut self.primary_key) {
            if let Some(new_key) = new_key_by_old.get(key) {
                key.clone_from(new_key);
            }
        }
    }

    /// Warns if the primary key names an unknown column, or does not identify each row.
    fn check_primary_key(&mut self) {
        if self.primary_key.is_empty() {
            return;
        }
        let mut unmatched_keys: BTreeSet<&str> =
            self.primary_key.iter().map(String::as_str).collect();
        let columns: Vec<&Column> =
            self.columns.iter().filter(|column| unmatched_keys.remove(column.key())).collect();
        let warning = if let Some(key) = unmatched_keys.first() {
            let name = excerpt(key);
            let message = sentence!(
                "Nyckeln har kolumnen ”{name}”, som inte finns i tabellen.",
                "The primary key has the column “{name}”, which the table lacks."
            );
            Some(Warning::from_code(WarningCode::SchemaMisfit, message).about(key))
        } else {
            duplicate_key(&columns, self.rows)
        };
        if let Some(warning) = warning {
            self.warn(warning);
        }
    }
}

impl Column {
    fn schema(&self, status: Status) -> ColumnSchema {
        let is_type_undecided = self.notation.doubt.is_some()
            || (self.kind == Kind::Text
                && self.different().take(self.ranked as usize).all(is_missing));

        // Confirming this schema unchanged must not forbid sums.
        let mut meaning = self.heading.meaning.clone();
        if (is_type_undecided || self.kind == Kind::Number)
            && meaning.summing == Summing::Never
            && meaning.stated_summing(status).is_none()
        {
            meaning.forbids_sums.get_or_insert(false);
        }

        ColumnSchema {
            name: self.key.clone(),
            header: self.header.clone(),
            title: self.title.clone(),
            description: self.heading.description.clone(),
            kind: (!is_type_undecided).then_some(self.kind),
            unit: self.heading.unit.clone(),
            decimal_comma: self.notation.decimal_comma,
            month_first: self.notation.month_first,
            missing_values: self.missing_values.iter().cloned().collect(),
            file_unit: self
                .file_unit
                .clone()
                .or_else(|| Some(self.units_text()).filter(|units| !units.is_empty())),
            file_mark: self.only_mark(),
            maps_to: self.maps_to.clone(),
            meaning,
        }
    }

    /// Applies everything but the name and the meaning. If most cells do not fit the stated type,
    /// the type is inferred instead, and the error describes the misfit.
    fn apply(&mut self, schema: &ColumnSchema) -> Result<(), Sentence> {
        self.title = schema.title.clone().filter(|title| !is_blank(title));
        self.maps_to.clone_from(&schema.maps_to);
        if schema.description.is_some() {
            self.heading.description.clone_from(&schema.description);
        }
        let old_unit = self.heading.unit.clone();
        if schema.unit.is_some() {
            self.heading.unit.clone_from(&schema.unit);
        }
        let markers = schema.missing_values.iter().filter(|marker| !is_blank(marker));
        self.missing_values = markers.map(|marker| marker.trim().to_owned()).collect();

        let stated =
            Stated { decimal_comma: schema.decimal_comma, month_first: schema.month_first };
        let keeps_kind =
            schema.kind.is_none_or(|kind| kind == self.kind && self.notation.doubt.is_none());
        let keeps_decimal_mark =
            stated.decimal_comma.is_none() || stated.decimal_comma == self.notation.decimal_comma;
        let keeps_date_order =
            stated.month_first.is_none() || stated.month_first == self.notation.month_first;
        let is_unchanged = self.missing_values.is_empty()
            && self.heading.unit == old_unit
            && keeps_kind
            && keeps_decimal_mark
            && keeps_date_order;
        if is_unchanged {
            return Ok(());
        }

        let mut tally = self.tally(self.unit());
        if schema.kind == Some(Kind::Number)
            && self.heading.unit.is_none()
            && let Some(currency) = tally.currency()
        {
            self.heading.unit = Some(currency.to_owned());
            tally = self.tally(Some(currency));
        }
        let fitted = match schema.kind {
            Some(kind) => tally.fit(kind, self.clues, stated).ok_or(kind),
            None => Ok(tally.infer(&self.heading, self.clues, stated)),
        };
        let typing =
            fitted.unwrap_or_else(|_| tally.infer(&self.heading, self.clues, Stated::default()));

        // The dictionary is sorted again only if the schema changes how its values are read.
        let keeps_order = (typing.kind, typing.notation.writing()) == (self.kind, self.writing)
            && !self.different().any(|text| self.missing_values.contains(text.trim()))
            && (self.kind != Kind::Number || self.heading.unit == old_unit);
        if keeps_order {
            self.set_notation(typing);
        } else {
            self.set_type_lazily(typing);
        }
        fitted.map(drop).map_err(|kind| mistyped_column(self, kind))
    }
}

/// Matches schemas to the tables of a file.
fn pair_schemas_with_tables(tables: &[Table], schemas: &[TableSchema]) -> Pairs {
    let mut pairs = Pairs::new(schemas.len(), tables.len());
    pairs.match_by(schemas.iter().map(|schema| &*schema.source), tables.iter().map(Table::source));
    // The sheet or member of the next edition often has another name.
    let is_for_any = matches!(schemas, [only] if only.source.is_empty());
    if pairs.places.iter().all(Option::is_none) && (schemas.len() == tables.len() || is_for_any) {
        pairs.match_by(0.., 0..);
    }
    pairs
}

/// Returns the schemas with the sources of their tables, if a table with another name was read
/// without its dialect and must be read again.
pub(crate) fn renamed(tables: &[Table], schemas: &[TableSchema]) -> Option<Vec<TableSchema>> {
    let mut renamed = schemas.to_vec();
    let mut is_needed = false;
    for (schema, place) in renamed.iter_mut().zip(pair_schemas_with_tables(tables, schemas).places)
    {
        let table = place.and_then(|place| tables.get(place));
        if let Some(table) = table.filter(|table| table.source != schema.source) {
            is_needed |= schema.dialect != Dialect::default();
            schema.source.clone_from(&table.source);
        }
    }
    is_needed.then_some(renamed)
}

/// Applies schemas to the tables of a file, puts the tables in the order of the schemas, and adds
/// the warnings about their columns.
pub(crate) fn all(tables: Vec<Table>, schemas: &[TableSchema]) -> Vec<Table> {
    let pairs = pair_schemas_with_tables(&tables, schemas);
    let mut unmatched: Vec<Option<Table>> = tables.into_iter().map(Some).collect();
    let mut tables = Vec::new();
    let mut absent_sources = Vec::new();
    for (schema, place) in schemas.iter().zip(pairs.places) {
        if let Some(mut table) = place.and_then(|place| unmatched.get_mut(place)?.take()) {
            table.apply(schema);
            tables.push(table);
        } else {
            absent_sources.push(schema.source.as_str());
        }
    }

    for mut table in unmatched.into_iter().flatten() {
        table.infer_columns();
        tables.push(table);
    }
    if !absent_sources.is_empty()
        && let Some(first) = tables.first_mut()
    {
        first.warn(absent_tables(&absent_sources));
    }

    for table in &mut tables {
        table.check_primary_key();
        table.warn_of_columns();
        table.warn_of_conventions();
        for column in &mut table.columns {
            column.heading.corrected_name = None;
            // Charts take the greatest code for the latest period.
            if column.is_unsorted && column.may_have_periods() {
                column.sort();
            }
        }
    }
    tables
}

/// A one-to-one matching of the items of a schema to those of a file.
struct Pairs {
    /// For each item of the schema, the index of its item in the file.
    places: Vec<Option<usize>>,
    is_taken: Vec<bool>,
}

impl Pairs {
    fn new(stated: usize, found: usize) -> Self {
        Self { places: vec![None; stated], is_taken: vec![false; found] }
    }

    /// Matches the remaining items whose keys are equal, in order.
    fn match_by<K: Ord>(
        &mut self,
        stated_keys: impl Iterator<Item = K>,
        found_keys: impl Iterator<Item = K>,
    ) {
        if self.places.iter().all(Option::is_some) {
            return;
        }
        let mut unmatched_by_key: BTreeMap<K, VecDeque<_>> = BTreeMap::new();
        for ((index, is_taken), key) in self.is_taken.iter_mut().enumerate().zip(found_keys) {
            if !*is_taken {
                unmatched_by_key.entry(key).or_default().push_back((index, is_taken));
            }
        }
        for (place, key) in
            self.places.iter_mut().zip(stated_keys).filter(|(place, _)| place.is_none())
        {
            if let Some((index, is_taken)) =
                unmatched_by_key.get_mut(&key).and_then(VecDeque::pop_front)
            {
                *place = Some(index);
                *is_taken = true;
            }
        }
    }
}

/// Returns a warning if several rows have the same cells in all these columns.
fn duplicate_key(columns: &[&Column], rows: usize) -> Option<Warning> {
    // Each column splits the groups of equal rows. Rows in its empty tail stay in their group, so
    // the work is proportional to the stored cells.
    let mut group_of_row = vec![0_usize; rows];
    let mut count = 0;
    for column in columns {
        let mut subgroups = HashMap::new();
        let cells = group_of_row.iter_mut().zip(column.codes.iter());
        for (group, code) in cells.filter(|(_, code)| *code != column.rest) {
            *group = *subgroups.entry((*group, code)).or_insert_with(|| {
                count += 1;
                count
            });
        }
    }

    let mut seen = HashSet::new();
    let mut repeated = group_of_row.iter().enumerate().filter(|(_, group)| !seen.insert(**group));
    let (row, _) = repeated.next()?;
    let count = repeated.count() + 1;

    let join_excerpt = |texts: Vec<&str>| excerpt(&texts.join(", "));
    let names = join_excerpt(columns.iter().map(|column| column.key()).collect());
    let example = join_excerpt(columns.iter().map(|column| column.value(row)).collect());
    let message = sentence!(
        "Nyckeln ”{names}” är inte unik: den upprepas på {count} av raderna, till exempel \
         ”{example}”.",
        "The primary key “{names}” is not unique: it is repeated in {count} of the rows, for \
         example “{example}”."
    );
    let warning = Warning::from_code(WarningCode::DuplicateKey, message);
    Some(if let [column] = columns { warning.about(column.key()) } else { warning })
}

fn absent_column(column: &ColumnSchema) -> (String, Sentence) {
    let name = excerpt(column.header.as_deref().unwrap_or(&column.name));
    let message = sentence!(
        "Kolumnen ”{name}” väntades men saknas i filen.",
        "The column “{name}” was expected but is missing from the file."
    );
    (column.name.clone(), message)
}

fn new_column(key: &str) -> (String, Sentence) {
    let name = excerpt(key);
    let message = sentence!(
        "Kolumnen ”{name}” finns i filen men väntades inte.",
        "The column “{name}” is in the file but was not expected."
    );
    (key.to_owned(), message)
}

fn mistyped_column(column: &Column, kind: Kind) -> Sentence {
    let name = excerpt(column.key());
    let (swedish, english) = match kind {
        Kind::Number => ("tal", "numbers"),
        Kind::Date => ("datum", "dates"),
        Kind::Boolean => ("ja eller nej", "yes or no"),
        Kind::Geometry => ("geometrier", "geometries"),
        Kind::Text | Kind::Code => ("text", "text"),
    };
    sentence!(
        "De flesta cellerna i kolumnen ”{name}” är inte {swedish} skrivna på väntat sätt. \
         Kolumnens typ har därför bestämts av innehållet.",
        "Most cells of the column “{name}” are not {english} written in the expected way. Its type \
         was inferred from the cells instead."
    )
}

fn absent_tables(sources: &[&str]) -> Warning {
    let names = excerpt(&sources.join(", "));
    let message = if sources.iter().all(|source| source.is_empty()) {
        say("Filen har färre tabeller än väntat.", "The file has fewer tables than expected.")
    } else {
        sentence!(
            "Väntade tabeller saknas i filen: ”{names}”.",
            "Expected tables are missing from the file: “{names}”."
        )
    };
    Warning::from_code(WarningCode::SchemaMisfit, message)
}
