//! Chooses the columns whose sums answer a filtered table.
//!
//! Invariant: a tax is never given as the amount that was paid, unless the reader has asked for its sum.

use dela_tables::schema::Summing;
use dela_tables::{Field, Kind};

use super::fit::has_word;
use super::sheet::TableView;

/// The most columns that are summed without being asked for.
const SUMMED_MAX: usize = 4;

/// The words of a heading that names who was paid.
pub(super) const PAYEES: &str = "leverantör leverantor leverantörsnamn mottagare supplier";

/// Returns the columns to sum: the one that a bar or a group measured, or else the amounts.
pub(super) fn summed<'a>(sheet: &TableView, fields: &'a [Field]) -> Vec<&'a Field> {
    let is_measured =
        |field: &&Field| is_number(field) && Some(field.key()) == sheet.chart.totalled();
    if let Some(measured) = fields.iter().find(is_measured) {
        return vec![measured];
    }
    let is_paid = |field: &&Field| is_addable(sheet, field) && !is_tax(field.key());
    fields.iter().filter(is_paid).take(SUMMED_MAX).collect()
}

fn is_number(field: &Field) -> bool {
    field.column().kind() == Kind::Number
}

fn is_addable(sheet: &TableView, field: &Field) -> bool {
    match field.column().meaning().stated_summing(sheet.table.outline().status()) {
        Some(summing) => summing != Summing::Never,
        None => field.has_payments() || is_total_of_ledger(sheet, field),
    }
}

/// A column named `Total` can count anything, but beside a supplier it is what was paid.
fn is_total_of_ledger(sheet: &TableView, field: &Field) -> bool {
    let is_total = matches!(field.key().to_lowercase().as_str(), "total" | "totalt" | "value");
    is_total && is_number(field) && sheet.fields().any(|other| has_word(other.key(), PAYEES))
}

/// Returns whether a heading is that of value added tax, unlike `Belopp exkl. moms`.
pub(super) fn is_tax(heading: &str) -> bool {
    let qualifiers = "ex exc excl excluding excludes exkl exklusive inc incl including includes inkl \
                      inklusive utan med före before net netto gross brutto";
    has_word(heading, "vat moms momsbelopp") && !has_word(heading, qualifiers)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_amount_with_or_without_tax_is_no_tax() {
        for heading in ["VAT", "Momsbelopp", "Irrecoverable VAT (£)", "varav moms"] {
            assert!(is_tax(heading), "{heading}");
        }
        for heading in ["Belopp exkl. moms", "Total (excludes VAT)", "Net of VAT", "Privat"] {
            assert!(!is_tax(heading), "{heading}");
        }
    }
}
