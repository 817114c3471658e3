//! Decides whether one row names the columns, by comparing it with the rows below it.

use super::sample::{Cell, Look, Profile, Row, block};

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

pub(super) fn is_label(text: &str) -> bool {
    let text = text.trim_end_matches('.').to_lowercase();
    LABELS.split('|').any(|label| label == text)
}

pub(super) fn judge(row: &Row<'_>, below: &[Row<'_>]) -> Verdict {
    let profile = Profile::new(below);
    // A repeated header is not evidence about the first one.
    let others: Vec<&Row<'_>> =
        below.iter().filter(|other| row.count == 1 || other.cells != row.cells).collect();
    let recurs = |column, cell: Cell<'_>| others.iter().any(|other| other.cell(column) == cell);

    let mut names = 0;
    let mut values = 0;
    let mut numbers = 0;
    let mut periods = 0;
    for (position, (column, cell)) in row.filled().enumerate() {
        let usual = profile.look(column);
        match cell.look {
            Look::Words if recurs(column, cell) => values += 1,
            Look::Words if position == 0 && is_label(cell.text) && !row.has(Look::Number) => {
                return Verdict::Header;
            }
            Look::Words if usual.is_amount() || (position == 0 && is_label(cell.text)) => {
                names += 1;
            }
            Look::Words => values += usize::from(is_value(cell.text, column, &others)),
            Look::Period if usual == Look::Period => numbers += 1,
            // A code such as 1780 before a name is not a year.
            Look::Period if position == 0 && row.has(Look::Words) => numbers += 1,
            Look::Period => periods += 1,
            Look::Number => numbers += 1,
            Look::Missing => values += usize::from(usual.is_amount()),
            Look::Blank => {}
        }
    }

    if numbers > 0 {
        let is_series = is_series(row) && !below.first().is_some_and(is_series);
        return if names > values && is_series {
            Verdict::Header
        } else if names >= values + numbers
            || (values == 0 && (is_series || is_label(row.label()) || has_codes(row, below)))
        {
            Verdict::Doubtful
        } else {
            Verdict::Data
        };
    }

    match (names, periods) {
        _ if names + periods < values => Verdict::Data,
        (0, 0) => Verdict::Assumed,
        (0, _) if values > 0 || !are_periods_clear(row) => Verdict::Doubtful,
        _ => Verdict::Header,
    }
}

/// Returns whether a text is too long for a name, or is an address or code like those below it.
fn is_value(text: &str, column: usize, below: &[&Row<'_>]) -> bool {
    let shape = |text: &str| -> Vec<char> {
        let class = |mark: char| match mark {
            _ if mark.is_ascii_digit() => '0',
            _ if mark.is_alphabetic() => 'a',
            _ => mark,
        };
        text.chars().take(NAME_CHARS_MAX).map(class).collect()
    };
    let all_below = |holds: &dyn Fn(&str) -> bool| {
        let texts = below.iter().map(|row| row.cell(column).text).filter(|text| !text.is_empty());
        let texts: Vec<&str> = texts.take(10).collect();
        texts.len() > 1 && texts.into_iter().all(holds)
    };
    let is_address =
        |text: &str| text.contains("://") || (text.contains('@') && text.contains('.'));
    let is_code = text.bytes().filter(u8::is_ascii_digit).count() > 2;
    text.chars().nth(NAME_CHARS_MAX).is_some()
        || (is_address(text) && all_below(&is_address))
        || (is_code && all_below(&|other| shape(other) == shape(text)))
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
    let steps = numbers.iter().zip(numbers.iter().skip(1)).map(|(a, b)| b.saturating_sub(*a));
    let steps: Vec<u32> = steps.collect();
    match steps.as_slice() {
        [] | [0, ..] => false,
        [step] => *step == 1 && !row.has(Look::Number),
        [first, rest @ ..] => rest.iter().all(|step| step == first),
    }
}

/// Returns whether a row consists of distinct parameter codes: whole numbers of a length that
/// hardly occurs in their columns.
fn has_codes(row: &Row<'_>, below: &[Row<'_>]) -> bool {
    let is_whole = |text: &str| text.bytes().all(|byte| byte.is_ascii_digit());
    let below = block(below);
    let is_foreign = |(column, cell): &(usize, Cell<'_>)| {
        let mut texts = below.iter().map(|other| other.cell(*column).text);
        !texts.any(|text| text.len() == cell.text.len() && is_whole(text))
    };
    row.count > 2
        && below.len() > 1
        && row.filled().all(|(_, cell)| is_whole(cell.text))
        && !row.has_duplicates()
        && row.filled().filter(is_foreign).count() * 4 >= row.count * 3
}
