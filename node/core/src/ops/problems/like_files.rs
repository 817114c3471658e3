//! Datasets with like files, of which staff have not said whether they are one table.

use dela_protocol::edition::Editions;
use dela_protocol::id::{Digest, EntityId};
use dela_protocol::record::RecordKind;

use super::{Problem, quoted};
use crate::ops::health::Localiser;
use crate::publish::Publisher;
use crate::query::specifications::DatasetKey;
use crate::query::{Index, IndexError, VersionedCache};

pub(crate) const KIND: &str = "like-files";

/// The datasets, for the last version of the agency's catalogue.
pub(crate) type Undecided = VersionedCache<Digest, (), Vec<EntityId>>;

pub(crate) fn find(
    index: &Index,
    publisher: &Publisher,
    cache: &Undecided,
    say: Localiser,
) -> Result<Vec<Problem>, IndexError> {
    let Some(catalogue) = index.reader().catalogue(&index.own()) else { return Ok(Vec::new()) };
    let datasets = cache.get(catalogue.set.digest(), (), || undecided(index))?;
    let problems = datasets.into_iter().map(|dataset| {
        let title = quoted(&publisher.dataset_title(dataset));
        let cause = say.of(
            format!("”{title}” har flera liknande filer. Är de delar av en tabell, eller skilda tabeller?"),
            format!("\"{title}\" has several similar files. Are they parts of one table, or separate tables?"),
        );
        let remedy = say.of(
            format!("Svara på datamängdens sida. Tills dess summeras de inte ihop. Du kan också köra `dela table {dataset}`."),
            format!("Answer on the dataset's page. Until then they are not added up. You can also run `dela table {dataset}`."),
        );
        Problem::new(KIND, &dataset.to_string(), cause, remedy).about(dataset)
    });
    Ok(problems.collect())
}

/// Returns the agency's own datasets with similar files that are neither grouped nor separated.
fn undecided(index: &Index) -> Result<Vec<EntityId>, IndexError> {
    let agency = index.own();
    let marks = index.own_marks()?;
    let mut datasets = Vec::new();
    for record in index.reader().records_of_kind(&agency, RecordKind::Editions) {
        let Ok(Editions { dataset, files }) = Editions::decode(record?.body()) else { continue };
        if files.len() <= 1 || marks.is_listed(&dataset) {
            continue;
        }
        let groups = index.groups_among(DatasetKey { agency, dataset }, &files)?;
        if !groups.undecided().is_empty() {
            datasets.push(dataset);
        }
    }
    Ok(datasets)
}
