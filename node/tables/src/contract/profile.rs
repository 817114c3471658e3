//! Measures an edition from its stored tables.
//!
//! Invariant: no table is loaded. The memory is bounded, whatever the size of the tables.

use std::collections::{BTreeMap, BTreeSet};

use super::history::is_unnamed;
use super::patterns::{self, Contact, Suspicions};
use super::periods::{self, Period};
use super::share;
use super::sketch::{Sketch, hash, shorten};
use crate::limits::{ACCEPTED_FINDINGS_MAX, PROFILED_COLUMNS_MAX, PROFILED_VALUES_MAX};
use crate::model::number_kind::NumberKind;
use crate::model::role::{Dictionary as _, Role};
use crate::model::table::{Table, fold_name};
use crate::privacy::{self, Finding, mask_identity_numbers};
use crate::read::json::nested::NestedFields;
use crate::read::layout::{ABOVE, BELOW};
use crate::schema::{ColumnRole, ColumnSchema, Status};
use crate::store::scan::{BLOCK, Cells, Scan};
use crate::store::{QueryError, TableFile};
use crate::text::kind::Kind;
use crate::text::sentence::{Sentence, excerpt};
use crate::text::warning::{Warning, WarningCode};

/// How many distinct rows are sampled. A share is then known to about one percentage point.
const SAMPLED_ROWS: usize = 2_048;

/// So many huge numbers are a faulty batch, and not an unusual payment.
pub(super) const HIGH_RANK: u32 = 8;

pub(super) type RowSketch = Sketch<256>;
pub(super) type ValueSketch = Sketch<32>;

/// The measurements of one edition.
#[derive(Debug, Clone, Default)]
pub struct Profile {
    pub(super) tables: Vec<TableProfile>,
    /// The hashes of its privacy findings. `None` if one could not be told from another like it.
    pub(super) privacy_findings: Option<BTreeSet<u64>>,
}

#[derive(Debug, Clone, Default)]
pub(super) struct TableProfile {
    pub(super) source: String,
    pub(super) status: Status,
    /// Whether a column exists only if some row has it, as in JSON.
    pub(super) has_optional_columns: bool,
    pub(super) columns: Vec<ColumnProfile>,
    /// A hash of the text around it.
    pub(super) wording: u64,
    pub(super) warnings: Vec<Warning>,
    pub(super) rows: usize,
    /// The share of rows that repeat another.
    pub(super) repeats: f32,
    /// A hash of all rows, in any order.
    pub(super) digest: u64,
    /// Empty except for the main table.
    pub(super) sketch: RowSketch,
    /// The day of the edition, since 1970.
    pub(super) day: i64,
    pub(super) period: Option<Period>,
    /// `None` unless it is a text file.
    pub(super) ends_with_newline: Option<bool>,
    pub(super) is_last_cell_empty: bool,
}

#[derive(Debug, Clone, Default)]
pub(super) struct ColumnProfile {
    /// Its name in the file.
    pub(super) name: String,
    /// `None` if it has no values.
    pub(super) kind: Option<Kind>,
    /// The unit that the file states.
    pub(super) unit: String,
    pub(super) contacts: BTreeSet<Contact>,
    /// The paths of the fields that are nested in its cells.
    pub(super) nested: BTreeSet<String>,
    /// How many distinct cells have garbled letters.
    pub(super) garbled: usize,
    /// How many rows have a value of its type.
    pub(super) filled: usize,
    /// Whether the following fields were measured.
    pub(super) is_sampled: bool,
    pub(super) values: ValueSketch,
    /// The median size of its numbers other than zero or of its first coordinates, or else the median
    /// length of its cells.
    pub(super) size: Option<f64>,
    /// Whether its numbers only identify something, so that their size means nothing.
    pub(super) is_identifier: bool,
    /// For a measure, how many of the sampled rows that size is based on.
    pub(super) amounts: usize,
    /// For a measure with many values, the [`HIGH_RANK`]th largest and the largest.
    pub(super) highs: Option<(f64, f64)>,
    /// The share of those numbers that are negative.
    pub(super) negatives: f32,
}

impl Profile {
    /// Returns whether a cell has nested JSON fields.
    #[doc(hidden)]
    pub fn has_nested_fields(&self) -> bool {
        self.tables.iter().flat_map(|table| &table.columns).any(|column| !column.nested.is_empty())
    }

    /// Measures the tables of an edition. `findings` are those of its privacy check, `ending` is the
    /// last bytes of its file, and `day` is its date in days since 1970.
    pub fn measure(
        tables: &[TableFile],
        findings: &[Finding],
        ending: &[u8],
        day: i64,
    ) -> Result<Self, QueryError> {
        let mut profile =
            Self { tables: Vec::new(), privacy_findings: hash_privacy_findings(tables, findings) };
        let mut columns_left = PROFILED_COLUMNS_MAX;
        // A single line of text is read as a header.
        for file in tables.iter().filter(|file| file.rows() > 0 || file.fields().len() > 1) {
            let mut table = TableProfile::measure(file, columns_left)?;
            columns_left = columns_left.saturating_sub(table.columns.len());
            table.day = day;
            if file.schema().dialect.delimiter.is_some() && table.source.is_empty() {
                table.ends_with_newline = ends_with_newline(ending);
            }
            if !profile.tables.is_empty() {
                table.sketch = Sketch::default();
            }
            profile.tables.push(table);
        }
        Ok(profile)
    }
}

impl TableProfile {
    fn measure(file: &TableFile, sampled_columns: usize) -> Result<Self, QueryError> {
        let schema = file.schema();
        let scan = file.scan();
        let mut table = Self {
            source: masked_excerpt(&schema.source),
            status: schema.status,
            has_optional_columns: schema.dialect.header_rows.is_none()
                && schema.status != Status::Declared,
            wording: hash_wording(file.outline()),
            warnings: schema.warnings.clone(),
            rows: file.rows(),
            ..Self::default()
        };

        let mut value_budget = PROFILED_VALUES_MAX;
        let mut hashes_by_column = Vec::new();
        for (cells, stated) in scan.columns().zip(&schema.columns) {
            let mut column = ColumnProfile::new(&cells, stated, cells.index < sampled_columns);
            let budget_after_column = value_budget.checked_sub(cells.len() as usize);
            value_budget = budget_after_column.unwrap_or(value_budget);
            let keeps_hashes = budget_after_column.is_some();
            let values = column.read_values(&cells, keeps_hashes);
            table.digest = table.digest.wrapping_add(values.sum);
            hashes_by_column.push(values);
            table.columns.push(column);
        }

        let sample = table.read_rows(&scan, &hashes_by_column);
        let mut dates = Vec::new();
        for (cells, column) in scan.columns().zip(&mut table.columns).take(sampled_columns) {
            let mut codes = cells.codes_at(&sample);
            codes.retain(|code| *code < cells.column.ranked);
            codes.sort_unstable();
            column.measure_size(&cells, &codes);
            let is_mostly_filled = column.filled * 2 > table.rows;
            if is_mostly_filled {
                dates.extend(periods::measure(&cells, &column.name, &codes));
            }
        }

        if sum_rows(file).next().is_some() {
            table.warnings.push(Warning::from_code(WarningCode::TotalRow, Sentence::default()));
        }
        table.period = periods::choose(dates);
        let last_row = u32::try_from(table.rows).ok().and_then(|rows| rows.checked_sub(1));
        table.is_last_cell_empty =
            scan.columns().last().zip(last_row).is_some_and(|(cells, row)| {
                cells.codes_at(&[row]).iter().all(|code| *code >= cells.column.ranked)
            });

        // A delimiter at the end of each row makes no new column. One that gets values later is new then.
        table.columns.retain(|column| column.kind.is_some() || !is_unnamed(&column.name));
        match scan.finish(Ok(())) {
            // A cell that is too large to read must not prevent the upload. It counts as empty.
            Ok(()) | Err(QueryError::Refused(_)) => Ok(table),
            Err(error) => Err(error),
        }
    }

    /// Hashes every row and counts its cells. Returns a sample of rows, in order, which is chosen by
    /// their content.
    fn read_rows(&mut self, scan: &Scan<'_>, values: &[ValueHashes]) -> Vec<u32> {
        // The smallest hashes, each with its first row and its number of rows.
        let mut sample: BTreeMap<u64, (usize, usize)> = BTreeMap::new();
        let mut sampled_hash_limit = u64::MAX;
        let mut codes = Vec::new();

        for start in (0..self.rows).step_by(BLOCK) {
            let block = start..self.rows.min(start + BLOCK);
            let mut row_sums = vec![0_u64; block.len()];
            for ((cells, column), values) in scan.columns().zip(&mut self.columns).zip(values) {
                // The rows after these are empty.
                let (stored_rows, _) = cells.sizes();
                if start >= stored_rows {
                    continue;
                }
                cells.codes(block.clone(), &mut codes);
                column.filled += count_below(&codes, cells.column.ranked);
                let first_missing_code = cells.column.odd_codes().end;
                for (sum, code) in
                    row_sums.iter_mut().zip(&codes).filter(|(_, code)| **code < first_missing_code)
                {
                    *sum = sum.wrapping_add(values.of(*code));
                }
            }

            for (row, sum) in block.zip(row_sums) {
                let row_hash = hash(0, sum.to_le_bytes());
                self.digest = self.digest.wrapping_add(row_hash);
                if row_hash < sampled_hash_limit {
                    let (_, count) = sample.entry(row_hash).or_insert((row, 0));
                    *count += 1;
                    if sample.len() > SAMPLED_ROWS {
                        sampled_hash_limit =
                            sample.pop_last().map_or(sampled_hash_limit, |(largest, _)| largest);
                    }
                }
            }
        }

        let sampled_rows: usize = sample.values().map(|(_, count)| count).sum();
        self.repeats = share(sampled_rows - sample.len(), sampled_rows);
        for row_hash in sample.keys() {
            self.sketch.insert(*row_hash);
        }

        let rows = sample.values().filter_map(|(row, _)| u32::try_from(*row).ok());
        Vec::from_iter(rows.collect::<BTreeSet<u32>>())
    }
}

/// Counts the codes of a block that are below a bound.
fn count_below(codes: &[u32], bound: u32) -> usize {
    // Without a check for overflow, the loop compiles to vector instructions.
    codes.iter().fold(0_u32, |count, code| count.wrapping_add(u32::from(*code < bound))) as usize
}

/// The hashes of a column's distinct values.
struct ValueHashes {
    /// An odd number that stands for the column.
    factor: u64,
    /// Empty if there was no room. Codes then stand in, which tell rows apart within one edition.
    by_code: Vec<u32>,
    sum: u64,
}

impl ValueHashes {
    fn of(&self, code: u32) -> u64 {
        let value = self.by_code.get(code as usize).copied().unwrap_or(code);
        (u64::from(value) + 1).wrapping_mul(self.factor)
    }
}

impl ColumnProfile {
    fn new(cells: &Cells<'_>, stated: &ColumnSchema, is_sampled: bool) -> Self {
        Self {
            name: masked_excerpt(stated.header.as_ref().unwrap_or(&stated.name)),
            kind: (cells.column.ranked > 0).then_some(cells.column.kind),
            unit: masked_excerpt(stated.file_unit.as_deref().unwrap_or_default()),
            is_sampled,
            ..Self::default()
        }
    }

    /// Examines each distinct value.
    fn read_values(&mut self, cells: &Cells<'_>, keeps_hashes: bool) -> ValueHashes {
        let factor = hash(0, fold_name(&self.name)) | 1;
        let mut hashes = ValueHashes { factor, by_code: Vec::new(), sum: 0 };
        let is_text = matches!(cells.column.kind, Kind::Text | Kind::Code);
        let mut nested = NestedFields::default();

        let first_missing_code = cells.column.odd_codes().end;
        hashes.by_code.reserve_exact(if keeps_hashes { first_missing_code as usize } else { 0 });

        cells.each_run(0..first_missing_code, |first_code, run| {
            for text in run.iter() {
                let value_hash = hash(0, text);
                hashes.sum = hashes.sum.wrapping_add(value_hash);
                if keeps_hashes {
                    hashes.by_code.push(shorten(value_hash));
                }
                if self.is_sampled {
                    self.values.insert(value_hash);
                }
            }

            // Among numbers and dates, only odd cells and numbers such as +46701740605 are text.
            let has_odd = first_code + run.len() > cells.column.ranked;
            if !is_text && !has_odd && !run.text.contains('+') {
                return;
            }
            let suspicions = Suspicions::of(&run.text);
            for (code, text) in (first_code..).zip(run.iter()) {
                if is_text || code >= cells.column.ranked || text.starts_with("+46") {
                    self.contacts.extend(suspicions.contacts(text));
                    self.garbled += usize::from(suspicions.garbled && patterns::is_garbled(text));
                    nested.add_cell(text);
                }
            }
        });

        self.nested = nested.paths().iter().map(|path| masked_excerpt(path)).collect();
        hashes
    }

    /// Finds the median size among the sorted codes of the sampled rows.
    fn measure_size(&mut self, cells: &Cells<'_>, codes: &[u32]) {
        let column = cells.column;
        let mut distinct = codes.to_vec();
        distinct.dedup();
        let distinct_sizes = cells.map(&distinct, |_, text| match column.kind {
            Kind::Number => column.parse(text, column.writing),
            Kind::Geometry => patterns::first_coordinate(text),
            _ => u32::try_from(text.len()).ok().map(f64::from),
        });

        let runs = codes.chunk_by(|one, other| one == other).zip(distinct_sizes);
        let sizes = runs.flat_map(|(run, size)| core::iter::repeat_n(size, run.len()));
        let mut sizes: Vec<f64> = sizes.flatten().filter(|size| size.is_normal()).collect();

        self.negatives = share(sizes.iter().filter(|size| **size < 0.0).count(), sizes.len());
        sizes.sort_by(|one, other| one.abs().total_cmp(&other.abs()));
        self.size = sizes.get(sizes.len() / 2).map(|size| size.abs());

        if matches!(column.kind, Kind::Number | Kind::Geometry) && cells.role() != Role::Time {
            self.amounts = sizes.len();
        }
        if column.kind == Kind::Number && sizes.iter().all(|size| size.fract() == 0.0) {
            let is_stated =
                matches!(column.meaning().role, Some(ColumnRole::Identifier | ColumnRole::Code));
            self.is_identifier = is_stated || NumberKind::of(&self.name, None).is_identifier();
        }

        if column.kind == Kind::Number
            && cells.role() == Role::Measure
            && column.ranked >= 5 * HIGH_RANK
        {
            let nth_largest =
                |rank: u32| column.parse(&cells.text(column.ranked - rank), column.writing);
            self.highs = nth_largest(HIGH_RANK)
                .zip(nth_largest(1))
                .filter(|(high, largest)| *high > 0.0 && largest.is_finite());
        }
    }
}

/// Returns the rows whose number in some column is the sum of all others.
fn sum_rows(file: &TableFile) -> impl Iterator<Item = u32> {
    // Among few numbers, one can be the sum of the others by chance.
    let varied = file.fields().iter().filter(|field| field.distinct() > 10);
    varied.filter_map(|field| field.facts.sum_row)
}

/// Returns whether readers are warned that a table's last row is a total, because of its label or its
/// amount. That is no news if a person has stated which values are totals.
pub fn ends_with_total(file: &TableFile) -> bool {
    let schema = file.schema();
    let is_stated = |column: &ColumnSchema| {
        !column.meaning.totals.is_empty() || !column.meaning.not_totals.is_empty()
    };
    let is_labelled = schema.warnings.iter().any(|warning| warning.is(WarningCode::TotalRow));
    let is_sum = sum_rows(file).any(|row| row as usize + 1 == file.rows());
    (is_labelled || is_sum) && !schema.columns.iter().any(is_stated)
}

/// Returns a name that may be stored. In a file without a header, it is a cell.
fn masked_excerpt(name: &str) -> String {
    if privacy::has_identity_number(name) {
        return excerpt(&mask_identity_numbers(name));
    }
    excerpt(name)
}

fn hash_wording(outline: &Table) -> u64 {
    // The title of a sheet is its name, which often changes.
    let title = if outline.source().is_empty() { outline.title() } else { None };
    let remarks = outline.remarks().map(|remark| remark.english.as_str());
    let lines_around_table =
        remarks.filter(|remark| remark.starts_with(ABOVE) || remark.starts_with(BELOW));
    title.into_iter().chain(lines_around_table).flat_map(patterns::lasting_words).fold(0, hash)
}

/// Returns `None` for compressed text.
pub(crate) fn ends_with_newline(ending: &[u8]) -> Option<bool> {
    // UTF-16 has zeros, and DOS ends a file with 0x1a.
    let mut bytes = ending.iter().filter(|byte| ![0, 0x1a].contains(*byte));
    let is_text = bytes.clone().all(|byte| !byte.is_ascii_control() || byte.is_ascii_whitespace());
    if !is_text {
        return None;
    }
    bytes.next_back().map(|last| b"\r\n".contains(last))
}

/// Hashes each identity number in the columns that have findings, and each hidden part. Returns
/// `None` if there is any other finding, or too many, or a column cannot be read.
fn hash_privacy_findings(tables: &[TableFile], findings: &[Finding]) -> Option<BTreeSet<u64>> {
    let mut hashes = BTreeSet::new();
    for finding in findings {
        let file = tables.get(finding.table)?;
        let Some(key) = &finding.column else {
            let hidden = privacy::findings(core::slice::from_ref(file.outline()));
            if hidden.iter().all(|part| part.message != finding.message) {
                return None;
            }
            hashes.insert(hash(0, &finding.message.english));
            continue;
        };

        let scan = file.scan();
        let cells = scan.named(key).ok()?;
        let seed = hash(0, key);
        cells.each(0..cells.len(), |_, text| {
            for number in privacy::valid_numbers(text) {
                if hashes.len() <= ACCEPTED_FINDINGS_MAX {
                    hashes.insert(hash(seed, number.to_le_bytes()));
                }
            }
        });
        scan.finish(Ok(())).ok()?;
    }
    (hashes.len() <= ACCEPTED_FINDINGS_MAX).then_some(hashes)
}
