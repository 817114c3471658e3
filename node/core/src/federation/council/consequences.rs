//! The consequences of a motion or a resignation that are easy to overlook. Every interface shows them.

use dela_protocol::api::{MotionKind, MotionProgress, MotionView};
use dela_protocol::federation::Standing;
use dela_protocol::handover::Handover;
use dela_protocol::id::AgencyId;
use dela_protocol::record::RecordKind;
use dela_protocol::specification::SpecificationBody;
use dela_tables::Sentence;

use super::admissions::identity_marks;
use super::{Council, CouncilError, own_card};
use crate::query::IndexError;

impl Council {
    /// Returns the warnings about a motion. Reads the store.
    #[doc(hidden)]
    pub fn consequences(&self, motion: &MotionView) -> Result<Vec<Sentence>, CouncilError> {
        if motion.progress == MotionProgress::Refused {
            return Ok(Vec::new());
        }

        Ok(match (motion.kind, motion.agency) {
            (MotionKind::Revoke, Some(agency)) => {
                let mut warnings = Vec::from_iter(self.lost_files_warning(agency, &motion.name)?);
                warnings.extend(self.index.dependants(&agency)?);
                warnings
            }
            (MotionKind::Admit, Some(agency)) => self
                .readmission_warning(agency, motion)
                .into_iter()
                .chain(self.duplicate_warning(agency))
                .collect(),
            _ => Vec::new(),
        })
    }

    /// Returns the warnings about the agency's resignation. Reads the store.
    #[doc(hidden)]
    pub fn consequences_of_resigning(&self) -> Result<Vec<Sentence>, CouncilError> {
        let mut warnings = self.index.dependants(&self.index.own())?;
        warnings.extend(self.lost_redirects_warning()?);
        Ok(warnings)
    }

    fn lost_redirects_warning(&self) -> Result<Option<Sentence>, IndexError> {
        let statements = self.index.handovers(&self.index.own())?;
        // The URLs of a specification redirect without its former author's records.
        let is_dataset_consent = |handover: &&Handover| {
            handover.copy.is_none() && !SpecificationBody::is_iri(&handover.iri)
        };
        let count = statements.iter().filter(is_dataset_consent).count();
        Ok((count > 0).then(|| Sentence {
            swedish: format!(
                "Överlämnade datamängder vars gamla adresser slutar fungera: {count}. De \
                 fortsätter att fungera om rådet i stället avslutar medlemskapet och \
                 behåller det publicerade."
            ),
            english: format!(
                "Handed-over datasets whose old URLs stop working: {count}. They keep \
                 working if the council revokes the membership and keeps the records \
                 instead."
            ),
        }))
    }

    /// Returns a warning that a revocation makes the agency's files unavailable, if it shares any.
    fn lost_files_warning(
        &self,
        agency: AgencyId,
        name: &str,
    ) -> Result<Option<Sentence>, IndexError> {
        let mut files = 0;
        for record in self.index.reader().records_of_kind(&agency, RecordKind::Dataset) {
            files += self.index.public_files(&agency, &record?.entity())?.len();
        }
        Ok((files > 0).then(|| Sentence {
            swedish: format!(
                "Filer från {name} som inte längre går att hämta efter beslutet: {files}. Alla \
                 andra webbplatser raderar sina kopior, även om beskrivningarna behålls. För att \
                 bevara filerna låter ni en efterträdare ta över datamängderna före beslutet."
            ),
            english: format!(
                "Shared files of {name} that a revocation makes unavailable: {files}. All \
                 other nodes delete their copies, even if the records are kept. To preserve \
                 the files, have a successor take the datasets over before the decision (a \
                 handover)."
            ),
        }))
    }

    fn readmission_warning(&self, agency: AgencyId, motion: &MotionView) -> Option<Sentence> {
        let federation = self.index.live_federation();
        let is_new_card = match federation.motion(&motion.id) {
            Some(state) => federation.is_new_card(state.motion),
            // A preview is not among the motions.
            None => motion.reason == own_card::REASON,
        };
        let name = &motion.name;
        let is_excluded = federation.member(&agency)?.standing != Standing::Member;

        if !is_new_card {
            let quota = federation.charter()?.statement().records_max;
            let is_readmission = is_excluded || federation.admitted_cards(agency).count() > 1;
            return is_readmission.then(|| Sentence {
                swedish: format!(
                    "Beslutet antar {name} på nytt. Det häver en avstängning eller uteslutning, \
                     och kvoten blir {quota} poster."
                ),
                english: format!(
                    "This admits {name} again. It lifts any suspension or revocation, and sets \
                     the quota to {quota} records."
                ),
            });
        }

        is_excluded.then(|| Sentence {
            swedish: format!(
                "Beslutet ändrar bara uppgifterna om {name}, som förblir avstängd eller \
                     utesluten. Att anta organisationen igen är ett eget beslut."
            ),
            english: format!(
                "This only changes the details of {name}, which stays suspended or revoked. \
                     To readmit it, admit it by its name once this motion has passed."
            ),
        })
    }

    /// Returns a warning if another applicant or member has the same name or organisation number.
    fn duplicate_warning(&self, agency: AgencyId) -> Option<Sentence> {
        let federation = self.index.live_federation();
        let other = match federation.member(&agency) {
            None => *self.duplicates(&federation).get(&agency)?,
            Some(member) => {
                let own_marks: Vec<String> = identity_marks(&member.card).collect();
                let shares_mark = |card| identity_marks(card).any(|mark| own_marks.contains(&mark));
                let mut other_members = federation
                    .members()
                    .filter(|(id, other)| **id != agency && other.standing == Standing::Member);
                let (id, _) = other_members.find(|(_, other)| shares_mark(&other.card))?;
                *id
            }
        };

        let other = other.short();
        Some(Sentence {
            swedish: format!(
                "En annan sökande eller medlem, {other}, har samma namn eller organisationsnummer."
            ),
            english: format!(
                "Another applicant or member, {other}, has the same name or organisation number."
            ),
        })
    }
}
