//! A comparison as a figure that can be shown as a map, embedded and downloaded.

use std::collections::BTreeMap;

use dela_catalogue::municipalities;
use dela_core::tables::comparison::ComparedAs;
use dela_tables::specification::columns::PUBLISHER;
use dela_tables::{Function, QueryError, bars_shown};
use maud::{Html, html};

use crate::components::map::{MapData, MapState};
use crate::components::ranking::{Bar, Ranking};
use crate::components::visualisation::caption::selection;
use crate::components::visualisation::{Figure, View};
use crate::i18n::{picture::RESTS_ON, specification as msg};
use crate::public::dataset::files::rows;
use crate::public::dataset::reading;
use crate::public::table::picker::Picker;
use crate::public::table::picture::Picture;
use crate::public::table::truncate;

impl super::View<'_> {
    pub(super) fn title(&self) -> String {
        if self.relation.method.compared_as == ComparedAs::Total {
            format!(
                "{} {} {}",
                self.measure_name(),
                self.frame.text(msg::PER),
                self.sheet.label(PUBLISHER).to_lowercase()
            )
        } else {
            format!(
                "{}: {}",
                self.measure_name(),
                self.frame.text(self.relation.name()).to_lowercase()
            )
        }
    }

    /// States the rows and the periods that the values come from.
    pub(super) fn details(&self) -> String {
        let Self { frame, figures, .. } = *self;
        let row_count = rows(frame, figures.all.iter().map(|figure| figure.rows).sum());
        let mut parts = vec![format!("{} {row_count}.", frame.text(RESTS_ON))];

        if let Some([earlier, later]) = &figures.compared {
            parts.push(format!("{later} {} {earlier}.", frame.text(msg::COMPARED_WITH)));
        } else if let Some(period) = figures.basis.periods.shared() {
            parts.push(format!("{} {period}.", frame.text(msg::PERIOD)));
        }

        let is_total = self.relation.method.compared_as == ComparedAs::Total
            && matches!(self.measure.function, Function::Sum | Function::Count);
        if is_total {
            parts.push(frame.text(msg::NOT_ADJUSTED).to_owned());
        }
        parts.join(" ")
    }

    /// Returns the publisher that is the municipality whose site this is.
    fn home_publisher(&self) -> Option<&str> {
        let home = self.sheet.home?;
        let (name, _) = self.source.organisations().into_iter().find(|(_, organisation)| {
            organisation.municipal_code().is_some_and(|code| home.has_code(code))
        })?;
        Some(name)
    }

    /// States the value of that publisher, if its bar may be out of sight.
    pub(super) fn home_line(&self) -> Html {
        let all = &self.figures.all;
        let has_hidden_bars = bars_shown(all.len()) < all.len();
        let home = if has_hidden_bars { self.home_publisher() } else { None };
        html! { @if let Some(home_figure) = all.iter().find(|figure| Some(&*figure.publisher) == home) {
            p.total #home { (truncate(&home_figure.publisher)) ": " strong { (self.value_text(home_figure)) } }
        } }
    }

    pub(super) fn cautions(&self) -> Vec<String> {
        let Self { frame, figures, .. } = *self;
        let periods =
            figures.basis.periods.differ().then(|| frame.text(msg::PERIODS_DIFFER).to_owned());
        let warnings =
            figures.basis.warnings.iter().map(|warning| reading::message(frame, &warning.message));
        self.unmatched_text().into_iter().chain(periods).chain(warnings).collect()
    }

    pub(super) fn picture(&self, state: MapState) -> Result<Picture, QueryError> {
        let Self { frame, sheet, figures, .. } = *self;
        let periods_differ = figures.basis.periods.differ();
        let home = self.home_publisher();
        let bars = figures.all.iter().map(|figure| Bar {
            label: truncate(&figure.publisher),
            value: figure.value,
            text: self.value_text(figure),
            note: self.bar_notes(figure, periods_differ).join(" · "),
            is_home: Some(&*figure.publisher) == home,
            ..Bar::default()
        });

        let filters =
            selection(frame.language, &[], Some(&sheet.labelled_query(&sheet.request()?)));
        let details =
            [filters, Some(self.details()), self.relation.source_text(frame, &figures.population)];
        let ranking = Ranking {
            title: self.title(),
            details: details.into_iter().flatten().collect::<Vec<_>>().join(" "),
            headings: [sheet.label(PUBLISHER), self.title()],
            bars: bars.collect(),
        };

        let mut picture = Picture::empty(state);
        picture.picker = Picker::new(sheet, [PUBLISHER].into_iter(), None)?;

        let organisations = self.source.organisations().into_iter();
        let codes: BTreeMap<_, _> = organisations
            .filter_map(|(name, organisation)| {
                Some((truncate(name), organisation.municipal_code()?))
            })
            .collect();
        let locate = |label: &str| municipalities::of_label(codes.get(label)?);
        let municipal_bars =
            ranking.bars.iter().filter(|bar| codes.contains_key(&bar.label)).count();
        // A map is offered if at least two of the publishers, and at least half, are
        // municipalities.
        if municipal_bars > 1 && 2 * municipal_bars >= ranking.bars.len() {
            picture.views = vec![View::Chart, View::Map];
        }

        let map = if sheet.chart.view() == Some(View::Map) {
            MapData::of_located(ranking.clone(), &picture.state, locate)
        } else {
            None
        };
        if let Some(map) = map {
            picture.figures.push(Figure::Map(map.selected(sheet.filters_by(PUBLISHER)).into()));
        } else if !ranking.bars.is_empty() {
            picture.figures.push(Figure::Bars(ranking));
        }
        Ok(picture)
    }
}
