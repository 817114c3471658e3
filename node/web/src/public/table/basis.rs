//! Shows the basis of a result as one line, which opens into a table by publisher.

use core::cmp::Reverse;
use dela_tables::Warning;
use std::collections::BTreeSet;

use dela_protocol::api::PublisherBasis;
use dela_tables::basis::{DayRange, DaySet};
use maud::{Html, html};

use super::truncate;
use crate::components::data_table::{Cell, Column, DataTable, Flow};
use crate::components::layout::Frame;
use crate::i18n::basis as msg;
use crate::i18n::language::Localised as _;
use crate::public::dataset::files::rows;
use crate::public::dataset::reading;

/// The most publishers in the table, which keeps a page below 100 kB.
const SHOWN_MAX: usize = 25;

fn covered_days(basis: &PublisherBasis) -> DaySet {
    let ranges = basis.days.iter().filter_map(|interval| {
        interval.split('/').filter_map(|day| DayRange::parse(day, false)).reduce(DayRange::hull)
    });
    ranges.collect()
}

fn summary(frame: &Frame, basis: &[PublisherBasis]) -> String {
    let total = PublisherBasis::total(basis);
    let publishers: BTreeSet<_> = basis.iter().filter_map(|part| part.publisher.as_ref()).collect();
    let periods: BTreeSet<_> = basis.iter().map(covered_days).collect();
    let mut parts = vec![rows(frame, total.used)];
    if publishers.len() > 1 {
        parts.push(format!("{} {}", publishers.len(), frame.text(msg::PUBLISHERS)));
    } else if let Some(name) = publishers.first() {
        parts.push(truncate(name));
    }
    if periods.len() == 1
        && let Some(period) = periods.first()
        && !period.is_empty()
    {
        parts.push(period.to_string());
    }
    if total.doubtful() > 0 {
        parts.push(format!("{} {}", frame.text(msg::IN_DOUBT), rows(frame, total.doubtful())));
    }
    format!("{}: {}", frame.text(msg::BASIS), parts.join(" · "))
}

fn publisher_cells(frame: &Frame, basis: &PublisherBasis) -> Vec<Cell> {
    let names: Vec<_> =
        basis.table.iter().chain(&basis.publisher).map(|name| truncate(name)).collect();
    let name =
        if names.is_empty() { frame.text(msg::THIS_TABLE).to_owned() } else { names.join(": ") };
    let mut cells = vec![Cell::new(name).heading()];
    cells.extend(basis.counts().map(|(_, count)| Cell::new(frame.language.number(count))));
    if basis.repeated.is_none() {
        cells.push(Cell::new(frame.text(msg::NOT_CHECKED)));
    }
    cells.push(Cell::new(if basis.days.is_empty() {
        "–".to_owned()
    } else {
        covered_days(basis).to_string()
    }));
    cells
}

pub(crate) fn show(frame: &Frame, basis: &[PublisherBasis], notes: &[Warning]) -> Html {
    let notes =
        html! { @for note in notes { p.quiet.rests { (reading::message(frame, &note.message)) } } };
    if basis.is_empty() {
        return notes;
    }

    let mut most_doubtful_first = Vec::from_iter(basis);
    most_doubtful_first.sort_by_key(|part| Reverse(part.doubtful()));
    let columns = [
        (msg::SOURCE, Flow::Text),
        (msg::USED, Flow::Amount),
        (msg::UNREAD, Flow::Amount),
        (msg::UNJUDGED, Flow::Amount),
        (msg::REPEATED, Flow::Amount),
        (msg::PERIOD, Flow::Text),
    ];
    let columns = columns.map(|(name, flow)| Column::new(frame.text(name), flow));
    let rows = most_doubtful_first
        .into_iter()
        .take(SHOWN_MAX)
        .map(|part| publisher_cells(frame, part))
        .collect();

    html! {
        details.remarks #basis {
            summary { (summary(frame, basis)) }
            (DataTable::new(frame.text(msg::BASIS), columns.into(), rows).show())
            (notes)
            p.quiet.rests {
                (frame.text(msg::EXPLANATION))
                @if basis.len() > SHOWN_MAX { " " (frame.text(msg::NOT_ALL)) }
            }
        }
    }
}
