//! Looks up the names of agencies, datasets and files for one report, reading each record once.
//!
//! Hidden datasets are named too, because the operator manages their copies and rules.

use std::collections::BTreeMap;

use dela_catalogue::language::Language;
use dela_protocol::api::ReplicaScope;
use dela_protocol::dcat::{Resource, Text};
use dela_protocol::file_replicas::{FileKey, Scope};
use dela_protocol::id::{AgencyId, EntityId, FileId};
use dela_protocol::record::{Record, RecordKind, Withdrawal};

use crate::query::{Index, IndexError, get_or_try_insert};

/// The names that a report has read so far.
#[derive(Debug)]
pub(super) struct Names<'a> {
    index: &'a Index,
    language: Language,
    agencies: BTreeMap<AgencyId, String>,
    titles: BTreeMap<EntityId, String>,
    /// For each dataset, the file name of each edition and whether it is the newest.
    files: BTreeMap<EntityId, BTreeMap<FileId, (String, bool)>>,
}

impl<'a> Names<'a> {
    pub(super) const fn new(index: &'a Index, language: Language) -> Self {
        Self {
            index,
            language,
            agencies: BTreeMap::new(),
            titles: BTreeMap::new(),
            files: BTreeMap::new(),
        }
    }

    /// Returns an agency's name, or its short id if it has published none.
    pub(super) fn agency(&mut self, agency: &AgencyId) -> Result<String, IndexError> {
        let name = || {
            let profile = self.index.profile(agency)?;
            let translated = Text::in_languages(&profile.names, &self.language.preferred());
            let translated = translated.map(str::trim).filter(|name| !name.is_empty());
            Ok(translated.unwrap_or(&profile.name).to_owned())
        };
        get_or_try_insert(&mut self.agencies, *agency, name).cloned()
    }

    /// Returns a dataset's title, or its IRI if it has none or is withdrawn. It is empty if the
    /// dataset is unknown.
    pub(super) fn title(&mut self, dataset: EntityId) -> Result<String, IndexError> {
        let title = || {
            let record = self.index.reader().newest(&dataset)?;
            let title = record.and_then(|record| title_of(&record, self.language));
            Ok(title.unwrap_or_default())
        };
        get_or_try_insert(&mut self.titles, dataset, title).cloned()
    }

    /// Returns the file name of an edition, and whether it is the file's newest.
    pub(super) fn file(
        &mut self,
        dataset: EntityId,
        key: &FileKey,
    ) -> Result<(String, bool), IndexError> {
        let read_names = || edition_names(self.index, &key.agency, &dataset);
        let names = get_or_try_insert(&mut self.files, dataset, read_names)?;
        Ok(names.get(&key.file).cloned().unwrap_or_default())
    }

    /// Describes the subject of a rule.
    pub(super) fn scope(&mut self, scope: Scope) -> Result<ReplicaScope, IndexError> {
        let (kind, id, name) = match scope {
            Scope::Agency(id) => ("agency", id.to_string(), self.agency(&id)?),
            Scope::Dataset(id) => ("dataset", id.to_string(), self.title(id)?),
        };
        let mut described = ReplicaScope::default();
        kind.clone_into(&mut described.scope);
        described.id = id;
        described.name = name;
        Ok(described)
    }
}

/// Returns the file name of each edition of a dataset, and whether it is that file's newest.
fn edition_names(
    index: &Index,
    agency: &AgencyId,
    dataset: &EntityId,
) -> Result<BTreeMap<FileId, (String, bool)>, IndexError> {
    let mut names = BTreeMap::new();
    let Some(editions) = index.signed_editions(agency, dataset)? else { return Ok(names) };
    for file in editions.files {
        for (age, edition) in file.editions.iter().enumerate() {
            let is_newest = age == 0;
            // The same bytes may be the newest edition of one file and an older one of another.
            if is_newest || !names.contains_key(&edition.file) {
                names.insert(edition.file, (file.name.clone(), is_newest));
            }
        }
    }
    Ok(names)
}

fn title_of(record: &Record, language: Language) -> Option<String> {
    if record.kind() == RecordKind::Withdrawal {
        return Withdrawal::decode(record.body()).ok().map(|withdrawal| withdrawal.iri);
    }
    let resource = Resource::of(&record.description().ok()??);
    Some(resource.title_in(&language.preferred()).unwrap_or(&resource.iri).to_owned())
}
