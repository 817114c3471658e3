//! The form in which removals and retractions are stored until they are signed.

pub(super) mod removals {
    use dela_protocol::id::{Digest, EntityId, FileId};
    use dela_protocol::removal::Removal;
    use dela_protocol::time::Timestamp;
    use serde::{Deserialize, Deserializer, Serialize, Serializer};

    use crate::Removals;

    #[derive(Serialize, Deserialize)]
    struct Stored {
        dataset: EntityId,
        name: Digest,
        file: FileId,
        through: Timestamp,
        removed_at: Timestamp,
        is_personal_data: bool,
        is_linked: bool,
    }

    pub(crate) fn serialize<S: Serializer>(all: &[Removal], to: S) -> Result<S::Ok, S::Error> {
        to.collect_seq(all.iter().map(|removal| Stored {
            dataset: removal.dataset,
            name: removal.name,
            file: removal.file,
            through: removal.through,
            removed_at: removal.removed_at,
            is_personal_data: removal.is_personal_data,
            is_linked: removal.is_linked,
        }))
    }

    pub(crate) fn deserialize<'de, D: Deserializer<'de>>(
        from: D,
    ) -> Result<Vec<Removal>, D::Error> {
        let restore = |stored: Stored| {
            let of_dataset = Removals::new(stored.dataset, None);
            let mut removal =
                of_dataset.removal("", stored.file, stored.through, stored.removed_at);
            removal.name = stored.name;
            removal.is_personal_data = stored.is_personal_data;
            removal.is_linked = stored.is_linked;
            removal
        };
        Ok(Vec::deserialize(from)?.into_iter().map(restore).collect())
    }
}

pub(super) mod retractions {
    use dela_protocol::id::{Digest, EntityId};
    use dela_protocol::removal::retraction::{Retraction, Scope};
    use dela_protocol::time::Timestamp;
    use serde::{Deserialize, Deserializer, Serialize, Serializer};

    #[derive(Serialize, Deserialize)]
    struct Stored {
        dataset: EntityId,
        name: Option<Digest>,
        through: Timestamp,
        stated_at: Timestamp,
        is_personal_data: bool,
    }

    pub(crate) fn serialize<S: Serializer>(all: &[Retraction], to: S) -> Result<S::Ok, S::Error> {
        to.collect_seq(all.iter().map(|retraction| Stored {
            dataset: retraction.dataset,
            name: retraction.name(),
            through: retraction.through,
            stated_at: retraction.stated_at,
            is_personal_data: retraction.is_personal_data(),
        }))
    }

    pub(crate) fn deserialize<'de, D: Deserializer<'de>>(
        from: D,
    ) -> Result<Vec<Retraction>, D::Error> {
        let restore = |stored: Stored| {
            let mut retraction = Retraction::of_dataset(stored.dataset, stored.through);
            retraction.stated_at = stored.stated_at;
            retraction.scope = match stored.name {
                Some(name) if stored.is_personal_data => Scope::PersonalData(name),
                Some(name) => Scope::File(name),
                None => Scope::Dataset,
            };
            retraction
        };
        Ok(Vec::deserialize(from)?.into_iter().map(restore).collect())
    }
}
