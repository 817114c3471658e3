//! Scores metadata quality by the Metadata Quality Assessment (MQA) of data.europa.eu: 405 points
//! in 23 indicators.
//!
//! The score is computed from the published description and its shared files. Two indicators test
//! whether URLs are reachable. A node does not probe other agencies' servers, so these 80 points
//! are reported as not checked, and no agency loses them because a checker was blocked.
//!
//! A dataset with several distributions is scored by the best one, as the method specifies for
//! interoperability. For a catalogue, each indicator is weighted by the share of datasets or
//! distributions that meet it.
//!
//! Invariant: [`Marks`] hold the facts about one description in a few integers, so a hundred
//! thousand of them can be summed quickly. Their points are defined in one table.

use dela_protocol::dcat::{Distribution, Resource};
use dela_protocol::description::Description;
use dela_protocol::edition::DataFile;

use crate::triples::DescriptionExt as _;
use crate::vocabulary::Permission;
use crate::{check, shared_files, vocabulary};

mod indicators;
mod score;

pub use indicators::{Dimension, INDICATORS, Indicator, Of};
pub use score::{Outcome, POINTS_MAX, Rating, Score, points_of};

/// The criteria that a description meets, as bit sets. Each indicator has the bit of its index in
/// [`INDICATORS`], and further facts have the bits from [`Marks::HIGH_VALUE`] upwards.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Marks {
    /// The bits of the dataset, combined with those of its best distribution.
    pub dataset: u64,
    /// The bits of each distribution.
    pub distributions: Vec<u64>,
}

impl Marks {
    /// The dataset cites the high-value datasets regulation.
    pub const HIGH_VALUE: u32 = 40;
    /// It is a high-value dataset with a valid category.
    pub const HIGH_VALUE_CATEGORY: u32 = 41;
    /// It is a high-value dataset, and a distribution also cites the regulation.
    pub const HIGH_VALUE_DISTRIBUTION: u32 = 42;
    /// It is a high-value dataset with a licence that is as open as the regulation requires.
    pub const HIGH_VALUE_LICENCE: u32 = 43;
    /// It is a high-value dataset with a bulk download.
    pub const HIGH_VALUE_DOWNLOAD: u32 = 44;
    /// The dataset or a distribution has an open licence.
    pub const OPEN_LICENCE: u32 = 45;
    /// A distribution refers to a data service.
    pub const SERVICE: u32 = 46;
    /// The dataset, its distributions and its publishers have what DCAT-AP makes mandatory.
    #[doc(hidden)]
    pub const MANDATORY: u32 = 47;
    /// A distribution has a format that is both non-proprietary and machine-readable.
    #[doc(hidden)]
    pub const OPEN_FORMAT: u32 = 48;

    /// Evaluates a dataset. `resource` must be the view of `description`.
    pub fn of(description: &Description, resource: &Resource) -> Self {
        Self::with_files(description, resource, &[])
    }

    /// Evaluates a dataset together with its shared files.
    pub fn with_files(description: &Description, stated: &Resource, files: &[DataFile]) -> Self {
        let resource = &*shared_files::with_files(stated, files);
        let mut distributions: Vec<u64> =
            resource.distribution.iter().map(indicators::met_by_distribution).collect();
        let of_uploaded_files = distributions.iter_mut().skip(stated.distribution.len());
        // The distributions of uploaded files follow the stated ones, in the same order.
        for (met, (file, _)) in of_uploaded_files.zip(shared_files::uploaded(stated, files)) {
            if file.has_table() {
                *met |= indicators::met_by_table();
            }
        }

        let best_distribution = distributions.iter().copied().max_by_key(|met| points_of(*met));
        let met = indicators::met_by_dataset(description, resource);
        let is_open_format = |met: &u64| {
            let has = |name| Indicator::bit(name).is_some_and(|bit| met >> bit & 1 == 1);
            has("non_proprietary") && has("machine_readable")
        };
        let extra = extra_bits(description, resource)
            | u64::from(has_mandatory_properties(resource)) << Self::MANDATORY
            | u64::from(distributions.iter().any(is_open_format)) << Self::OPEN_FORMAT;
        Self { dataset: met | best_distribution.unwrap_or_default() | extra, distributions }
    }

    /// Returns whether a bit is set for the dataset.
    pub const fn has(&self, bit: u32) -> bool {
        self.dataset >> bit & 1 == 1
    }

    /// Returns the score of the dataset.
    pub fn score(&self) -> Score {
        Score::of(self.dataset)
    }
}

/// Returns the bits for the facts that are not indicators.
fn extra_bits(description: &Description, resource: &Resource) -> u64 {
    let bit_if = |holds: bool, bit: u32| u64::from(holds) << bit;
    let distributions = &resource.distribution;
    let is_openly_licensed = distributions.iter().any(has_open_licence)
        || resource.license.iter().any(|raw| is_open_licence(raw));
    let entity = description.entity();
    let mut extra = bit_if(is_openly_licensed, Marks::OPEN_LICENCE);
    extra |= bit_if(
        distributions.iter().any(|distribution| !distribution.access_service.is_empty()),
        Marks::SERVICE,
    );

    if !check::is_high_value(description, &entity) {
        return extra;
    }
    let has_high_value_part = description
        .subjects()
        .iter()
        .any(|subject| subject.name != entity && check::is_high_value(description, &subject.name));

    let is_category = |iri: &String| vocabulary::published::high_value_category(iri).is_some();
    extra |= bit_if(true, Marks::HIGH_VALUE);
    extra |= bit_if(resource.hvd_category.iter().any(is_category), Marks::HIGH_VALUE_CATEGORY);
    extra |= bit_if(has_high_value_part, Marks::HIGH_VALUE_DISTRIBUTION);
    extra |= bit_if(is_openly_licensed, Marks::HIGH_VALUE_LICENCE);
    let has_download =
        distributions.iter().any(|distribution| !distribution.download_url.is_empty());
    extra | bit_if(has_download, Marks::HIGH_VALUE_DOWNLOAD)
}

fn has_mandatory_properties(resource: &Resource) -> bool {
    let names = resource.publisher.iter().map(|publisher| &publisher.name);
    let mut texts = [&resource.title, &resource.description].into_iter().chain(names);
    let has_texts =
        texts.all(|translations| translations.iter().any(|text| !text.text.trim().is_empty()));
    has_texts
        && resource.distribution.iter().all(|distribution| !distribution.access_url.is_empty())
}

fn has_open_licence(distribution: &Distribution) -> bool {
    distribution.license.iter().any(|raw| is_open_licence(raw))
}

fn is_open_licence(raw: &str) -> bool {
    Permission::of(&vocabulary::licence(raw).key).is_some_and(Permission::is_open)
}

#[cfg(test)]
mod tests;
