//! Keeps the last edition of a period when its source starts again, as a year-to-date export does.
//!
//! That edition is held under a new name, in the transaction that publishes its successor. Accepting
//! the hold makes it a part of the same table as its file.

use dela_catalogue::language::Language;
use dela_dataset::{ClosedPeriods, Event, File, Hold, State, Supplier, numbered_names};
use dela_files::Received;
use dela_os::clock::now;
use dela_protocol::api::Finding;
use dela_protocol::edition::{DataFile, Edition};
use dela_protocol::id::{EntityId, FileId};
use dela_tables::basis::DayRange;
use dela_tables::contract::{Approval, Closing, Contract, Profile};

use crate::publish::review::held::HoldDetails;
use crate::publish::review::held::edition::id_of;
use crate::publish::review::{Review, concerns};
use crate::publish::{
    CommitError, Concern, EditionPlan, PublishError, PublishGuard, Publisher, Submitter, refused,
};
use crate::query::calendar::period_label;

/// The periods that a new edition closes.
#[derive(Default)]
pub(super) struct Closings {
    /// The events that come before those of the new edition.
    pub(super) events: Vec<Event>,
    /// The bytes to hold.
    pub(super) bytes: Vec<Received>,
    pub(super) held: Vec<HeldPeriod>,
}

/// A closed period that is about to be held.
pub(super) struct HeldPeriod {
    name: String,
    hash: FileId,
    concern: Concern,
    /// Whether staff have said that such periods are to be published.
    is_preapproved: bool,
}

impl Publisher {
    /// Finds the periods that a plan closes, and reads their bytes. Reads the disk.
    pub(super) fn find_closed_periods(
        &self,
        dataset: EntityId,
        state: &State,
        plan: &EditionPlan,
    ) -> Result<Closings, PublishError> {
        let mut closings = Closings::default();
        let is_new = plan.is_submitted && !plan.history.is_same_as(&plan.file.edition);
        if !is_new || plan.options.submitter == Submitter::ListedLink {
            return Ok(closings);
        }

        let name = plan.present_name();
        let signed = self.own_files.signed(&dataset)?;
        let Some(file) = signed.iter().find(|file| file.name == name) else { return Ok(closings) };

        for (edition, closing) in self.closed_editions(dataset, state, plan, file)? {
            let is_newest_of_other_file = |other: &DataFile| {
                other.name != name
                    && other.newest().is_some_and(|newest| newest.file == edition.file)
            };
            let keeps_closed_periods = state.guard.closed_periods != ClosedPeriods::Discard;
            let stays_public = edition.file == plan.file.edition.file
                || signed.iter().any(is_newest_of_other_file);
            let needs_hold = keeps_closed_periods && !stays_public;

            let mut hold = None;
            if needs_hold && let Some(closing) = closing {
                let period_hold =
                    self.hold_period(dataset, state, (name, edition), closing, &mut closings)?;
                hold = Some(Box::new(period_hold));
            }
            closings.events.push(Event::ClosePeriod {
                name: name.to_owned(),
                hash: edition.file,
                hold,
            });
        }
        Ok(closings)
    }

    /// Returns the editions of a file that may be the last of a period, each with the evidence for
    /// that if there is any. Reads the disk.
    fn closed_editions<'a>(
        &self,
        dataset: EntityId,
        state: &State,
        plan: &EditionPlan,
        file: &'a DataFile,
    ) -> Result<Vec<(&'a Edition, Option<Closing>)>, PublishError> {
        let name = plan.present_name();
        let is_examined =
            |hash: FileId| state.file(name).is_some_and(|file| file.examined.contains(&hash));
        // The limit on editions spares the one before a change that nobody has reviewed.
        let baseline = state.file(name).and_then(File::baseline).map(|baseline| baseline.edition);

        let mut closed = Vec::new();
        // A script or an earlier release may have published a restart that is yet to be examined.
        for [later, earlier] in file.editions.array_windows() {
            let is_due = !is_examined(earlier.file) && Some(earlier.file) != baseline;
            let has_halved = || later.bytes * 2 < earlier.bytes;
            if is_due && has_halved() {
                let restart =
                    self.review.detect_restart(dataset, name, [earlier, later], &plan.profile)?;
                closed.push((earlier, restart));
            }
        }

        if let Some((edition, closing)) = plan.closed_edition(file)
            && !is_examined(edition.file)
        {
            closed.retain(|(other, _)| other.file != edition.file);
            closed.push((edition, Some(closing)));
        }
        Ok(closed)
    }

    fn hold_period(
        &self,
        dataset: EntityId,
        state: &State,
        (file_name, edition): (&str, &Edition),
        closing: Closing,
        closings: &mut Closings,
    ) -> Result<Hold, PublishError> {
        self.own_files.require_room_for_closed(edition.bytes)?;

        let is_free = |name: &String| {
            state.is_free(name) && closings.held.iter().all(|other| other.name != *name)
        };
        let preferred_name = closed_period_name(file_name, edition, closing.period);
        let name =
            numbered_names(&preferred_name).find(is_free).expect("there are more names than files");
        let concern = concerns::closed_period(file_name, closing.period, closing.shares_rows);

        let schemas = self.own_files.signed_schemas(dataset, file_name, &edition.file)?;
        let details = HoldDetails {
            media_type: edition.media_type.clone(),
            concerns: vec![concern.clone()],
            review: Some(concern.clone()),
            series: None,
            membership: None,
            period: closing.period,
            same_columns: Vec::new(),
            is_paged: false,
            schemas: (!schemas.is_empty()).then_some(schemas),
            declared: None,
            conforms_to: Vec::new(),
        };

        // Damaged bytes must not stop the file's updates. The hold tells staff that they are missing.
        let path = self.files.find(&edition.file);
        let received = path.map(|path| self.files.receive_from(&path)).transpose()?;
        let received = received.filter(|received| received.file == edition.file);
        let is_stored = received.is_some();
        closings.bytes.extend(received);

        let is_preapproved = state.guard.closed_periods == ClosedPeriods::Publish
            && closing.period.is_some()
            && !closing.shares_rows;
        closings.held.push(HeldPeriod {
            name: name.clone(),
            hash: edition.file,
            concern,
            is_preapproved,
        });
        Ok(Hold {
            name,
            hash: edition.file,
            bytes: edition.bytes,
            supplier: Supplier::Upload,
            since: now(),
            is_stored,
            is_original: false,
            closed_from: None,
            review: serde_json::to_value(details).map_err(std::io::Error::from)?,
        })
    }
}

/// Returns a file's name with a period, or else the edition's date, before its extension.
fn closed_period_name(file_name: &str, edition: &Edition, period: Option<DayRange>) -> String {
    let label = match period {
        Some(period) => period_label(period),
        None => format!("{:.10}", edition.issued_at.to_string()),
    };
    let extension_start = file_name.rfind('.').unwrap_or(file_name.len());
    let (stem, extension) = file_name.split_at(extension_start);
    format!("{stem}-{}{extension}", label.replace('/', "--"))
}

impl EditionPlan {
    /// Refuses a restart that would supersede a held edition of the period that it closes. That may be
    /// the only copy of the period's last rows, while the source still has the new ones.
    pub(super) fn require_decided_period(&self, state: &State) -> Result<(), PublishError> {
        let hold = state.file(self.present_name()).and_then(|file| file.hold.as_ref());
        let (Some(hold), Some(public)) = (hold, &self.history.public) else { return Ok(()) };

        let submitted = self.file.submitted();
        let is_other_stored_edition = hold.is_stored && hold.hash != submitted.file;
        // A file that starts again is less than half as large as the end of its last period.
        let hold_continues_period = hold.bytes * 2 >= public.edition.bytes;
        let has_halved = submitted.bytes * 2 < hold.bytes;
        let is_of_old_period = is_other_stored_edition && hold_continues_period && has_halved;

        let keeps_closed_periods = state.guard.closed_periods != ClosedPeriods::Discard;
        if !keeps_closed_periods || !self.is_submitted || !is_of_old_period {
            return Ok(());
        }

        let closing = self.history.contract.contract.closing(&self.profile);
        if closing.is_some_and(|closing| closing.is_restart) {
            return Err(refused(
                format!("\"{}\" starts again, while its last period has a held edition", hold.name),
                "nothing was changed; accept or discard that edition with `dela held`, and try again",
            ));
        }
        Ok(())
    }

    /// Returns the edition whose period it closes. That is the last one that awaits no review.
    fn closed_edition<'a>(&self, file: &'a DataFile) -> Option<(&'a Edition, Closing)> {
        let stored_contract = &self.history.contract;
        let closing = stored_contract.contract.closing(&self.profile)?;

        // A person who uploads a whole later period has been asked, and has chosen to replace the file.
        let is_chosen_by_person = self.options.submitter == Submitter::Person && !self.is_held;
        if is_chosen_by_person && !closing.is_restart {
            return None;
        }
        // Without dates it may be a faulty export, so it is examined once somebody has kept it.
        if closing.period.is_none() && matches!(self.options.submitter, Submitter::Program { .. }) {
            return None;
        }
        let edition =
            file.editions.iter().find(|edition| Some(edition.file) == stored_contract.approved)?;
        Some((edition, closing))
    }
}

impl Review {
    /// Finds that the `later` of two stored editions has started again, unless the old rows are back in
    /// the `newest`. Reads the disk.
    fn detect_restart(
        &self,
        dataset: EntityId,
        name: &str,
        [earlier, later]: [&Edition; 2],
        newest: &Profile,
    ) -> Result<Option<Closing>, PublishError> {
        self.restore_tables(dataset, name, earlier)?;
        self.restore_tables(dataset, name, later)?;

        let (Some(old), Some(new)) = (self.shared_profile(earlier), self.shared_profile(later))
        else {
            // Staff decide on a table that has lost most of its rows, if the two cannot be compared.
            let rows = |edition: &Edition| edition.tables.first().map(|table| table.rows);
            let (Some(old_rows), Some(new_rows)) = (rows(earlier), rows(later)) else {
                return Ok(None);
            };
            let has_shrunk = new_rows < old_rows / 2;
            return Ok(has_shrunk.then_some(Closing::UNDATED));
        };

        let mut contract = Contract::default();
        contract.learn(&old, Approval::Automatic);
        let has_returned = contract.check_overlap(&contract, name, newest).is_some();
        Ok(contract.closing(&new).filter(|closing| closing.is_restart && !has_returned))
    }
}

impl PublishGuard {
    /// Publishes the closed periods that staff have answered for in advance. Returns a warning about
    /// each one that stays held.
    pub(super) async fn publish_approved_periods(
        &self,
        dataset: EntityId,
        periods: Vec<HeldPeriod>,
        language: Language,
    ) -> Vec<Finding> {
        let mut warnings = Vec::new();
        for HeldPeriod { name, hash, concern, is_preapproved } in periods {
            let mut warning = concern.finding(&name, language);
            if is_preapproved {
                match Box::pin(self.publish_closed(dataset, &id_of(&dataset, &name, &hash))).await {
                    Ok(()) => continue,
                    Err(error) => warning.message = format!("{} ({error})", warning.message),
                }
            }
            warnings.push(warning);
        }
        warnings
    }

    async fn publish_closed(&self, dataset: EntityId, id: &str) -> Result<(), CommitError> {
        let reading = self.publisher.prepare_held_with(id, false, None, Language::English);
        let plan = Box::pin(reading).await?;
        Box::pin(self.commit_edition(None, dataset, plan)).await?;
        Ok(())
    }
}
