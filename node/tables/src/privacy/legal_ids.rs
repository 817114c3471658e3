//! Columns of organisation numbers, among which a sole trader's is a personal identity number.

use super::identity_number::{Spelling, candidates};
use super::label::Label;
use crate::model::column::Column;

/// How many distinct values decide whether a column has such numbers.
const SAMPLE: usize = 200;

/// Returns whether a column identifies organisations or persons, by its name or by its values.
pub(crate) fn lists_legal_ids(name: &str, column: &Column) -> bool {
    if let Some(label) = Label::of_name(name) {
        return label != Label::Other;
    }
    let step = (column.values.len() as usize).div_ceil(SAMPLE).max(1);
    let sample = (0..column.values.len()).step_by(step).map(|code| column.values.text(code));
    let mut ids = 0;
    let mut payment_references = 0;
    for number in sample.clone().filter_map(|text| candidates(text).next()) {
        let has_all_digits = number.spelling < Spelling::Nine;
        if has_all_digits && number.has_check_digit() {
            let is_id = number.has_date || number.has_organisation_month();
            ids += usize::from(is_id);
            payment_references += usize::from(!is_id);
        }
    }
    // Payment references also have check digits, but one in eight has an impossible month or day.
    ids * 2 > sample.len() && payment_references * 30 < ids
}

/// Returns whether a text has a number that begins with a date of birth, whatever its check digit.
pub(crate) fn has_birth_date_number(text: &str) -> bool {
    candidates(text)
        .any(|number| number.is_valid() || (number.has_date && number.spelling < Spelling::Nine))
}

/// Returns whether a text has a valid organisation number that is no placeholder, as 999999-9999 is.
pub(crate) fn has_organisation_number(text: &str) -> bool {
    candidates(text).any(|id| {
        id.has_organisation_month() && id.has_check_digit() && id.number % 1_111_111_111 != 0
    })
}
