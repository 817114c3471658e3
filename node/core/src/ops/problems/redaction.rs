//! Datasets that still show what one of their redaction rules hides.

use super::{Problem, quoted};
use crate::ops::health::Localiser;
use crate::publish::{PublishError, Publisher};

pub(crate) const KIND: &str = "redaction";

pub(crate) fn find(publisher: &Publisher, say: Localiser) -> Result<Vec<Problem>, PublishError> {
    let mut found = Vec::new();
    for dataset in publisher.redactor().redacted_datasets()? {
        if publisher.redactor().redaction_gaps(dataset)?.is_empty() {
            continue;
        }
        let title = quoted(&publisher.dataset_title(dataset));
        let cause = say.of(
            format!("Det som döljs i en fil i ”{title}” syns ännu i andra filer eller utgåvor."),
            format!("What one file in \"{title}\" hides is still in other files or editions."),
        );
        let remedy = say.of(
            "Dölj det där också, eller ange på datamängdens sida att det är avsiktligt.",
            "Hide it there too, or state on the dataset's page that this is intended.",
        );
        found.push(Problem::new(KIND, &dataset.to_string(), cause, remedy).about(dataset));
    }
    Ok(found)
}
