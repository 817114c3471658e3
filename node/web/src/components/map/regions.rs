//! The map of municipalities that are coloured by value.
//!
//! Invariant: each value is on the map or is named as missing from it. A municipality with several
//! values gets no colour.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use dela_catalogue::municipalities::{self, Municipality};
use maud::{Html, html};

use super::MapState;
use super::content::MapData;
use super::path::{Line, Path};
use super::view::{Area, SIZE, View, project};
use crate::components::drill::Parameter;
use crate::components::layout::Frame;
use crate::components::ranking::{Bar, Ranking};
use crate::i18n::map as msg;

/// The colours from low to high, which differ in lightness, and that of a missing value.
const COLOURS: [&str; 5] = ["#e3f0b4", "#9bd3ae", "#4aabb5", "#2672a8", "#1f3277"];
const NO_COLOUR: &str = "#c9c5bd";

/// The colours of the stages 0, 1 and 2, which stay the same whichever of them occur.
const STAGE_COLOURS: [&str; 3] = ["#e9e6df", "#f0a860", "#1f3277"];

/// The number of vertices that the municipalities in view share.
const VERTICES_MAX: usize = 4_000;

static BORDERS: LazyLock<BTreeMap<&str, Vec<Line>>> = LazyLock::new(|| {
    let line = |ring: &Vec<(f64, f64)>| Line::new(ring.iter().copied().map(project).collect());
    municipalities::all()
        .iter()
        .map(|it| (it.code, it.rings().iter().filter_map(line).collect()))
        .collect()
});

/// Returns whether labels are municipalities. Towns and counties often have the same names, so
/// nearly all must match, unless the `heading` says what they are.
pub(crate) fn are_municipalities<'a>(
    heading: &str,
    labels: impl ExactSizeIterator<Item = &'a str>,
) -> bool {
    /// This many are enough to decide, and each takes a search.
    const SAMPLE: usize = 40;
    let count = labels.len();
    let heading = heading.to_lowercase();
    let sample: Vec<_> = labels.step_by(count.div_ceil(SAMPLE).max(1)).collect();
    let matched = sample.iter().filter(|label| municipalities::of_label(label).is_some()).count();

    let heading_says_so = heading.contains("kommun") || heading.contains("municip");
    let has_codes = sample.iter().all(|label| {
        label.starts_with(|first: char| first.is_ascii_digit()) && label.contains(' ')
    });

    if matched <= 1 {
        return false;
    }
    if heading_says_so || has_codes {
        return matched * 2 >= sample.len();
    }
    // Towns and counties often have the names of municipalities.
    let most_match = matched * 10 >= sample.len() * 8;
    most_match && (count > 100 || heading == "region")
}

#[derive(Debug)]
pub(super) struct Regions {
    pub(super) ranking: Ranking,
    /// The value of each municipality, by its code.
    placed: BTreeMap<&'static str, Bar>,
    pub(super) unplaced: Vec<String>,
    /// The least and the greatest value of each colour. They have about equally many values.
    classes: Vec<(Bar, Bar)>,
    /// Whether the values are stages, and not amounts.
    has_stages: bool,
    /// Whether a filter has left out the other municipalities.
    is_selection: bool,
}

impl MapData {
    /// Colours the municipalities that the labels of a ranking name.
    pub(crate) fn of_regions(ranking: Ranking, state: &MapState) -> Option<Self> {
        Self::of_located(ranking, state, municipalities::of_label)
    }

    /// Like [`Self::of_regions`], for values that are stages of progress.
    pub(crate) fn of_stages(ranking: Ranking) -> Option<Self> {
        let mut map = Self::of_regions(ranking, &MapState::default())?;
        map.regions.as_mut()?.has_stages = true;
        Some(map)
    }

    /// Colours the municipality that `locate` finds for each label.
    pub(crate) fn of_located(
        ranking: Ranking,
        state: &MapState,
        locate: impl Fn(&str) -> Option<&'static Municipality>,
    ) -> Option<Self> {
        let mut by_code: BTreeMap<_, Vec<&Bar>> = BTreeMap::new();
        for bar in ranking.bars.iter().filter(|candidate| candidate.value.is_some()) {
            let code = locate(&bar.label).map(|municipality| municipality.code);
            by_code.entry(code).or_default().push(bar);
        }

        let mut placed = BTreeMap::new();
        let mut unplaced = Vec::new();
        for (code, bars) in by_code {
            match (code, bars.as_slice()) {
                (Some(code), [only_bar]) => {
                    placed.insert(code, (*only_bar).clone());
                }
                _ => unplaced.extend(bars.iter().map(|bar| bar.label.clone())),
            }
        }

        let rings = placed.keys().filter_map(|code| BORDERS.get(code)).flatten();
        let area = rings.map(|ring| ring.area).reduce(Area::union)?;
        let margin = 4.0;
        let zoom_max = 7.0;
        let view = state.view.unwrap_or_else(|| View::fitting(area, SIZE, margin, zoom_max));

        let regions = Regions {
            classes: quantile_classes(placed.values().collect()),
            ranking,
            placed,
            unplaced,
            has_stages: false,
            is_selection: false,
        };
        Some(Self {
            view: Some(view),
            is_chosen: state.view.is_some(),
            regions: Some(regions),
            ..Self::default()
        })
    }

    /// Says whether the municipalities without a colour were left out by the reader.
    pub(crate) fn selected(mut self, is_selection: bool) -> Self {
        if let Some(regions) = &mut self.regions {
            regions.is_selection = is_selection;
        }
        self
    }

    pub(crate) fn ranking(&self) -> Option<&Ranking> {
        self.regions.as_ref().map(|it| &it.ranking)
    }

    /// Returns each colour with its range of values.
    pub(crate) fn legend(&self, frame: &Frame) -> Vec<(&'static str, String)> {
        let Some(regions) = &self.regions else { return Vec::new() };
        let mut entries = Vec::new();
        for (low, high) in &regions.classes {
            let range = if low.text == high.text {
                low.text.clone()
            } else {
                format!("{} – {}", low.text, high.text)
            };
            entries.push((regions.colour(low), range));
        }

        let has_gaps = regions.ranking.bars.len() > regions.placed.len();
        let uncoloured = match (regions.is_selection, has_gaps) {
            (false, _) => msg::NO_VALUE,
            (true, false) => msg::NOT_SELECTED,
            (true, true) => msg::NOT_SELECTED_OR_NO_VALUE,
        };
        if regions.placed.len() < BORDERS.len() {
            entries.push((NO_COLOUR, frame.text(uncoloured).to_owned()));
        }
        entries
    }
}

/// Divides values into quantiles. Equal values stay together, and a few get a colour each.
fn quantile_classes(mut bars: Vec<&Bar>) -> Vec<(Bar, Bar)> {
    bars.sort_by(|one, other| {
        one.value.unwrap_or_default().total_cmp(&other.value.unwrap_or_default())
    });
    if bars.chunk_by(|one, next| one.value == next.value).count() <= COLOURS.len() {
        bars.dedup_by_key(|bar| bar.value);
    }

    let mut unclassified = bars.as_slice();
    let mut classes = Vec::new();
    for classes_left in (1..=COLOURS.len()).rev() {
        let Some(low) = unclassified.first() else { break };
        let Some(high) = unclassified.get(unclassified.len().saturating_sub(1) / classes_left)
        else {
            break;
        };
        classes.push(((*low).clone(), (*high).clone()));
        let class_size = unclassified.partition_point(|bar| bar.value <= high.value);
        (_, unclassified) = unclassified.split_at(class_size);
    }
    classes
}

impl Regions {
    fn colour(&self, bar: &Bar) -> &'static str {
        if self.has_stages {
            let mut stages = [0.0, 1.0, 2.0].into_iter().zip(STAGE_COLOURS);
            return stages
                .find(|(stage, _)| bar.value == Some(*stage))
                .map_or(NO_COLOUR, |(_, colour)| colour);
        }

        // The classes are spread over the whole palette. A single class gets the first colour if
        // its value is zero, and otherwise the third.
        let class = self.classes.partition_point(|(_, high)| high.value < bar.value);
        let palette_index = match self.classes.len() {
            0 | 1 if bar.value == Some(0.0) => 0,
            0 | 1 => 2,
            classes => class * (COLOURS.len() - 1) / (classes - 1),
        };
        COLOURS.get(palette_index).unwrap_or(&NO_COLOUR)
    }

    /// Returns the parameter that selects an area by its label, and the filters that all areas share. A link
    /// on each of 290 areas would make the page too large, so the script follows these. Without it, a
    /// reader picks from the list below the map.
    pub(super) fn drill(&self) -> Option<(&str, &[Parameter])> {
        if self.placed.values().any(|bar| bar.drill.selecting.is_empty()) {
            return None;
        }
        let ((name, _), shared) = self.placed.values().next()?.drill.selecting.split_first()?;
        Some((name, shared))
    }

    pub(super) fn shapes(&self, view: &View) -> Html {
        let area = view.area();
        let in_view: Vec<_> = BORDERS
            .iter()
            .filter(|(_, lines)| lines.iter().any(|line| line.area.intersects(area)))
            .collect();
        // Large municipalities use what the small ones leave.
        let vertices_max = 2 * VERTICES_MAX / in_view.len().max(100);
        let mut by_colour: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for (code, lines) in in_view {
            let bar = self.placed.get(code);
            let colour = bar.map_or(NO_COLOUR, |bar| self.colour(bar));
            let path = Path::at_least_a_dot(view, lines, vertices_max);
            by_colour.entry(colour).or_default().push((bar, path));
        }
        html! {
            @for (colour, shapes) in by_colour { g.regions fill=(colour) {
                @for (bar, path) in shapes { path d=(path) {
                    @if let Some(bar) = bar { title { (bar.label) ": " (bar.text) } }
                } }
            } }
        }
    }

    /// Lists all values.
    pub(super) fn list(&self, frame: &Frame) -> Html {
        html! {
            details.numbers {
                summary { (frame.text(msg::VALUES)) }
                ul { @for bar in &self.ranking.bars { li { (bar.label) ": " (bar.text) } } }
            }
        }
    }
}
