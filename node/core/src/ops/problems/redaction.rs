//! Datasets that still show what their redaction hides.

use super::{Problem, quoted};
use crate::ops::health::Localiser;
use crate::publish::{PublishError, Publisher};

pub(crate) const KIND: &str = "redaction";

pub(crate) fn find(publisher: &Publisher, say: Localiser) -> Result<Vec<Problem>, PublishError> {
    let mut found = Vec::new();
    for dataset in publisher.redactor().redacted_datasets()? {
        let exposure = publisher.redactor().exposure(dataset)?;
        let title = quoted(&publisher.dataset_title(dataset));

        if !exposure.earlier.is_empty() {
            let cause = say.of(
                format!("Tidigare utgåvor i ”{title}” visar sådant som de senaste döljer."),
                format!("Earlier editions in \"{title}\" show data that the newest ones hide."),
            );
            let remedy = say.of(
                "Tillämpa reglerna på datamängdens sida, så flyttas utgåvorna till papperskorgen.",
                "Apply the rules on the dataset's page, or with `dela redact --apply`. That moves \
                 those editions to the trash.",
            );
            found.push(Problem::new(KIND, &dataset.to_string(), cause, remedy).about(dataset));
        }

        if let Some(first) = exposure.unredacted.first() {
            let name = quoted(first);
            let count = exposure.unredacted.len();
            let cause = say.of(
                format!("Filer i ”{title}” som inte följer alla sina regler för maskering: {count}, däribland {name}."),
                format!("Files in \"{title}\" that do not follow all their redaction rules: {count}, including {name}."),
            );
            let remedy = say.of(
                "Tillämpa reglerna på datamängdens sida. Om en regel behöver originalet, kör \
                 hämtningen eller ladda upp filen igen.",
                "Apply the rules on the dataset's page, or with `dela redact --apply`. If a rule needs \
                 the original, run the job or upload the file again.",
            );
            let subject = format!("unredacted {dataset}");
            found.push(Problem::new(KIND, &subject, cause, remedy).about(dataset));
        }
    }
    Ok(found)
}
