//! Decides whether one row names the columns, by comparing it with the rows below it.

use super::sample::{Cell, Look, Profile, Row, first_block};

/// The classification of a row.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Verdict {
    /// It differs from the rows below it as a header does.
    Header,
    /// It is text above text, and there is no evidence against a header.
    Assumed,
    /// It is probably a header, but could be data.
    Doubtful,
    Data,
}

/// Usual names of a first column. They settle a header whose other cells are years or numbers.
const LABELS: &str = "region|kommun|län|område|land|ort|plats|namn|år|månad|vecka|datum|tid|period|\
    ålder|kön|kategori|typ|kod|id|nr|#|municipality|county|country|area|name|year|month|date|time|\
    age|sex|category|type|code";

/// The maximum length of a column name.
const NAME_CHARS_MAX: usize = 250;

pub(super) fn is_usual_column_name(text: &str) -> bool {
    let text = text.trim_end_matches('.').to_lowercase();
    LABELS.split('|').any(|label| label == text)
}

pub(super) fn judge_as_header(row: &Row<'_>, below: &[Row<'_>]) -> Verdict {
    let profile = Profile::new(below);
    // A repeated header is not evidence about the first one.
    let others: Vec<&Row<'_>> =
        below.iter().filter(|other| row.count == 1 || other.cells != row.cells).collect();
    let recurs = |column, cell: Cell<'_>| others.iter().any(|other| other.cell(column) == cell);

    let mut evidence = Evidence::default();
    for (position, (column, cell)) in row.filled().enumerate() {
        let usual = profile.look(column);
        let is_first = position == 0;
        let names_labels = || is_first && is_usual_column_name(cell.text);
        match cell.look {
            Look::Words if recurs(column, cell) => evidence.values += 1,
            Look::Words if names_labels() && !row.has(Look::Number) => return Verdict::Header,
            Look::Words if usual.is_amount() || names_labels() => evidence.names += 1,
            Look::Words if is_value(cell.text, column, &others) => evidence.values += 1,
            Look::Period if usual == Look::Period => evidence.numbers += 1,
            // A code such as 1780 before a name is not a year.
            Look::Period if is_first && row.has(Look::Words) => evidence.numbers += 1,
            Look::Period => evidence.periods += 1,
            Look::Number => evidence.numbers += 1,
            Look::Missing if usual.is_amount() => evidence.values += 1,
            Look::Words | Look::Missing | Look::Blank => {}
        }
    }

    if evidence.numbers > 0 {
        evidence.verdict_with_numbers(row, below)
    } else {
        evidence.verdict_without_numbers(row)
    }
}

/// How many cells of a row speak for a header (names and periods) and against one.
#[derive(Default)]
struct Evidence {
    names: usize,
    periods: usize,
    values: usize,
    numbers: usize,
}

impl Evidence {
    fn verdict_with_numbers(self, row: &Row<'_>, below: &[Row<'_>]) -> Verdict {
        let Self { names, values, numbers, .. } = self;
        let is_only_series = is_series(row) && !below.first().is_some_and(is_series);
        let may_numbers_be_names = || {
            is_only_series || is_usual_column_name(row.label()) || has_parameter_codes(row, below)
        };
        if names > values && is_only_series {
            Verdict::Header
        } else if names >= values + numbers || (values == 0 && may_numbers_be_names()) {
            Verdict::Doubtful
        } else {
            Verdict::Data
        }
    }

    fn verdict_without_numbers(self, row: &Row<'_>) -> Verdict {
        let Self { names, periods, values, .. } = self;
        if names + periods < values {
            Verdict::Data
        } else if names == 0 && periods == 0 {
            Verdict::Assumed
        } else if names == 0 && (values > 0 || !are_periods_clear(row)) {
            Verdict::Doubtful
        } else {
            Verdict::Header
        }
    }
}

/// Returns whether a text is too long for a name, or is an address or code like those below it.
fn is_value(text: &str, column: usize, below: &[&Row<'_>]) -> bool {
    let all_below = |holds: &dyn Fn(&str) -> bool| {
        let texts = below.iter().map(|row| row.cell(column).text).filter(|text| !text.is_empty());
        let texts: Vec<&str> = texts.take(10).collect();
        texts.len() > 1 && texts.into_iter().all(holds)
    };
    let is_too_long_for_name = text.chars().nth(NAME_CHARS_MAX).is_some();
    let is_code = text.bytes().filter(u8::is_ascii_digit).count() > 2;
    is_too_long_for_name
        || (is_address(text) && all_below(&is_address))
        || (is_code && all_below(&|other| code_pattern(other) == code_pattern(text)))
}

fn is_address(text: &str) -> bool {
    text.contains("://") || (text.contains('@') && text.contains('.'))
}

/// Returns `aa-000` for `SE-123`.
fn code_pattern(text: &str) -> Vec<char> {
    let class = |mark: char| match mark {
        _ if mark.is_ascii_digit() => '0',
        _ if mark.is_alphabetic() => 'a',
        _ => mark,
    };
    text.chars().take(NAME_CHARS_MAX).map(class).collect()
}

/// Returns whether the periods of a row cannot be amounts: they are written as dates, or are
/// several in order.
fn are_periods_clear(row: &Row<'_>) -> bool {
    let periods = row.filled().filter(|(_, cell)| cell.look == Look::Period);
    let numbers: Option<Vec<u32>> = periods.map(|(_, cell)| cell.text.parse().ok()).collect();
    numbers.is_none_or(|numbers| {
        numbers.len() > 1
            && (numbers.is_sorted_by(|a, b| a < b) || numbers.is_sorted_by(|a, b| a > b))
    })
}

/// Returns whether the numbers of a row rise in equal steps, as ages or months do.
fn is_series(row: &Row<'_>) -> bool {
    let amounts = row.filled().filter(|(_, cell)| cell.look.is_amount());
    let numbers: Option<Vec<u32>> = amounts.map(|(_, cell)| cell.text.parse().ok()).collect();
    let numbers = numbers.unwrap_or_default();
    let steps: Vec<u32> =
        numbers.array_windows().map(|[number, next]| next.saturating_sub(*number)).collect();
    match steps.as_slice() {
        [] | [0, ..] => false,
        // Two amounts are a series only if they are consecutive periods.
        [step] => *step == 1 && !row.has(Look::Number),
        [first, rest @ ..] => rest.iter().all(|step| step == first),
    }
}

/// Returns whether a row consists of distinct parameter codes: whole numbers of a length that
/// hardly occurs in their columns.
fn has_parameter_codes(row: &Row<'_>, below: &[Row<'_>]) -> bool {
    let is_digits = |text: &str| text.bytes().all(|byte| byte.is_ascii_digit());
    let below = first_block(below);
    if row.count <= 2 || below.len() <= 1 {
        return false;
    }
    let is_unlike_column = |(column, cell): &(usize, Cell<'_>)| {
        let mut texts = below.iter().map(|other| other.cell(*column).text);
        !texts.any(|text| text.len() == cell.text.len() && is_digits(text))
    };
    let are_distinct_codes =
        row.filled().all(|(_, cell)| is_digits(cell.text)) && !row.has_duplicates();
    let are_most_unlike = || row.filled().filter(is_unlike_column).count() * 4 >= row.count * 3;
    are_distinct_codes && are_most_unlike()
}
