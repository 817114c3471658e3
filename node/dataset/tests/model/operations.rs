//! Random operations, and what the people who perform them may expect.
//!
//! The expectations do not use the state's own keys. Each edition belongs to a *lineage*: the file that
//! a person had in mind when it was submitted.

use std::collections::{BTreeMap, BTreeSet};

use dela_dataset::{
    Disposal, Event, Hold, JobEvent, Origin, OwnEdition, Refusal, Return, SignedFile, Standing,
    Submission, Supplier, TrashReason,
};
use dela_protocol::id::FileId;
use dela_tables::redaction::{Action, Redaction, Rule};
use oorandom::Rand32;

use super::machine::{Disk, Machine, signed_list};

const NAMES: [&str; 4] = ["a.csv", "b.csv", "c.csv", "d.csv"];
const JOB: &str = "1";
const JOB_NAME: &str = "a.csv";
const LINK_NAME: &str = "b.csv";

/// A low limit, so that editions expire in a short sequence.
const EDITIONS_MAX: usize = 3;

/// Everything that must happen in many sequences, or the test would prove little.
pub(super) const EXPECTED: [&str; 28] = [
    "submit",
    "hold",
    "accept",
    "move a hold",
    "discard",
    "rename",
    "revert",
    "mask",
    "trash",
    "erase",
    "restore",
    "empty trash",
    "withdraw",
    "hand over",
    "job",
    "link",
    "unlink",
    "restore backup",
    "expire",
    "follow a rename",
    "refuse an unmasked file",
    "store",
    "sign list",
    "sign removals",
    "copy to trash",
    "delete",
    "change a contract",
    "write the journal",
];

#[derive(Debug, Clone, Copy)]
struct Facts {
    lineage: u32,
    is_masked: bool,
    is_from_link: bool,
}

/// The expectations that go back in time with a restore.
#[derive(Debug, Clone, Default)]
struct Local {
    /// The editions that must be on the disk.
    kept: BTreeSet<FileId>,
    /// The public editions that a person keeps from expiring.
    spared: BTreeSet<FileId>,
    /// The lineages that have a mask.
    masked: BTreeSet<u32>,
    /// The lineages that the job and the link keep up to date.
    sources: [Option<u32>; 2],
}

pub(super) struct World {
    random: Rand32,
    machine: Machine,
    editions: BTreeMap<FileId, Facts>,
    local: Local,
    /// The editions that may be deleted: those that have expired, and those of an emptied trash.
    released: BTreeSet<FileId>,
    erased: BTreeSet<FileId>,
    /// The renamed lineages that a handover has replaced with another agency's editions and names.
    /// Nothing in their records leads to a backup from before the new name.
    without_former_names: BTreeSet<u32>,
    /// Those of them that have met a restore. The backup's trash may have them as another file.
    untied: BTreeSet<u32>,
    /// The editions that a person has taken down, and not restored.
    trashed: BTreeSet<FileId>,
    /// The present and former names of the files that were erased as personal data since the backup.
    erased_names: BTreeSet<String>,
    backup: Option<(Disk, Local)>,
    log: Vec<(&'static str, Vec<Event>)>,
    noted: Vec<&'static str>,
}

fn mask() -> Vec<Rule> {
    vec![Rule::new(Action::DropColumns, vec!["Namn".to_owned()])]
}

fn hashes(files: &[SignedFile]) -> BTreeSet<FileId> {
    files.iter().flat_map(|file| &file.editions).map(|edition| edition.hash).collect()
}

impl World {
    pub(super) fn new(seed: u64) -> Self {
        Self {
            random: Rand32::new(seed),
            machine: Machine::new(),
            editions: BTreeMap::new(),
            local: Local::default(),
            released: BTreeSet::new(),
            erased: BTreeSet::new(),
            without_former_names: BTreeSet::new(),
            untied: BTreeSet::new(),
            trashed: BTreeSet::new(),
            erased_names: BTreeSet::new(),
            backup: None,
            log: Vec::new(),
            noted: Vec::new(),
        }
    }

    pub(super) fn log(&self) -> String {
        let lines = self.log.iter().map(|(name, events)| format!("{name}: {events:?}\n"));
        format!(
            "{}crashes: {:?}\n{:?}",
            lines.collect::<String>(),
            self.machine.crashes,
            self.machine.state()
        )
    }

    /// Returns the kinds of operation, outcome and crash that have occurred in this sequence.
    pub(super) fn happenings(&self) -> BTreeSet<&'static str> {
        let operations = self.log.iter().map(|(name, _)| *name);
        operations.chain(self.noted.clone()).chain(self.machine.crashes.clone()).collect()
    }

    fn chance(&mut self, one_in: u32) -> bool {
        self.random.rand_range(0..one_in) == 0
    }

    fn pick<T: Clone>(&mut self, all: &[T]) -> Option<T> {
        let count = u32::try_from(all.len()).unwrap();
        (count > 0).then(|| all[self.random.rand_range(0..count) as usize].clone())
    }

    /// Performs one random operation, perhaps with a crash, and then checks the invariants.
    pub(super) fn step(&mut self) -> Result<(), String> {
        self.machine.crash_after = self.chance(3).then(|| self.random.rand_range(0..8));
        self.machine.is_refusing = self.chance(20);
        let before = self.machine.public();
        let name = self.pick(&NAMES).unwrap();
        let file = self.pick(&before);

        let is_open = matches!(self.machine.standing, Standing::Public { .. });
        // The width of each range is the weight of its operation.
        match self.random.rand_range(0..27) {
            0..=2 => drop(self.restore_from_trash()),
            3 => drop(self.empty_trash()),
            4 => drop(self.remove(file.as_ref().map_or(name, |file| &file.name))),
            5 => self.back_up_or_restore(),
            6..=12 if !is_open => self.machine.standing = Standing::Public { is_stated: true },
            _ if !is_open => {}
            6..=9 => self.submit(name, name, Origin::Upload),
            10 | 11 => self.run_job()?,
            12 => self.run_link()?,
            13 | 14 => drop(self.decide_on_hold()),
            15 if self.chance(3) => self.hand_over(name),
            15 => self.unlink(),
            16 => self.withdraw(),
            choice => {
                if let Some(file) = file {
                    self.change_file(choice, &file, name);
                }
            }
        }
        self.check(&before)
    }

    /// Performs the operation that the number `choice` from `step` selects on a public file.
    fn change_file(&mut self, choice: u32, file: &SignedFile, other_name: &str) {
        match choice {
            17 | 18 => self.submit(&file.name, other_name, Origin::Upload),
            19 => {
                let rename = Event::Rename {
                    from: file.name.clone(),
                    to: other_name.to_owned(),
                    is_undone: true,
                };
                self.run("rename", vec![rename]);
            }
            20 => {
                let mut earlier = self.pick(&file.editions).unwrap();
                earlier.issued_at = self.machine.now;
                let submission = self.submission(&file.name, earlier);
                self.run("revert", vec![Event::Revert(submission)]);
            }
            21 => self.mask(file),
            25 | 26 => self.keep(file),
            _ => drop(self.remove(&file.name)),
        }
    }

    /// Returns whether the events have happened.
    fn run(&mut self, name: &'static str, events: Vec<Event>) -> bool {
        let before = self.machine.public();
        let outcome = self.machine.run(events.clone());
        if matches!(outcome, Err(Refusal::NotRedacted(_))) {
            self.noted.push("refuse an unmasked file");
        }
        self.log.push((if outcome == Ok(true) { name } else { "nothing" }, events));

        // The limit takes only the oldest editions of a file that is full.
        let after = self.machine.public();
        let is_new_edition =
            ["submit", "job", "link", "accept", "revert", "mask", "restore"].contains(&name);
        if is_new_edition {
            for file in &before {
                let gone = file.editions.iter().skip(EDITIONS_MAX - 1).map(|edition| edition.hash);
                for hash in gone {
                    let is_public = hashes(&after).contains(&hash);
                    if self.local.spared.contains(&hash) && name != "mask" {
                        self.noted.extend(
                            (is_public && after != before).then_some("spare a kept edition"),
                        );
                    } else if !is_public {
                        self.released.insert(hash);
                        self.noted.push("expire");
                    }
                }
            }
        }
        outcome == Ok(true)
    }

    fn lineage_of(&self, name: &str) -> Option<u32> {
        let public = self.machine.public();
        let file = public.iter().find(|file| file.name == name)?;
        Some(self.editions[&file.editions[0].hash].lineage)
    }

    /// Makes up an edition for the file `name`.
    fn new_edition(&mut self, name: &str, is_masked: bool, is_from_link: bool) -> OwnEdition {
        let number = u32::try_from(self.editions.len()).unwrap();
        let mut bytes = [0; 32];
        bytes[..4].copy_from_slice(&number.to_be_bytes());
        let hash = FileId::from_bytes(bytes);

        let lineage = self.lineage_of(name).unwrap_or(number);
        self.editions.insert(hash, Facts { lineage, is_masked, is_from_link });
        let issued_at = self.machine.now;
        let supplier = Supplier::Unknown;
        OwnEdition {
            hash,
            bytes: 1,
            media_type: String::new(),
            issued_at,
            supplier,
            former_name: None,
        }
    }

    fn submission(&self, name: &str, edition: OwnEdition) -> Submission {
        Submission {
            name: name.to_owned(),
            submitted: edition.hash,
            rules: if self.editions[&edition.hash].is_masked { mask() } else { Vec::new() },
            edition,
            doubtful: None,
            superseded: BTreeSet::new(),
            editions_max: EDITIONS_MAX,
        }
    }

    /// Publishes or holds an edition of the file `name`, which is then named `new_name`.
    fn submit(&mut self, name: &str, new_name: &str, origin: Origin) {
        // Some editions were prepared before their file got its rules.
        let is_masked = self.machine.state().rules_of(name).is_some() && !self.chance(4);
        let edition = self.new_edition(name, is_masked, matches!(origin, Origin::Link { .. }));

        if self.chance(3) {
            let hold = Box::new(Hold {
                name: new_name.to_owned(),
                hash: edition.hash,
                bytes: 1,
                supplier: Supplier::Unknown,
                since: edition.issued_at,
                is_stored: true,
                is_original: false,
                closed_from: None,
                review: serde_json::Value::Null,
            });
            self.run("hold", vec![Event::Hold { name: name.to_owned(), hold, origin }]);
            return;
        }

        let (operation, source) = match origin {
            Origin::Upload => ("submit", None),
            Origin::Job { .. } => ("job", Some(0)),
            Origin::Link { .. } => ("link", Some(1)),
        };
        let mut events = renaming(name, new_name);
        events.push(Event::Submit { submission: self.submission(new_name, edition), origin });
        if self.run(operation, events)
            && let Some(source) = source
        {
            self.local.sources[source] = self.lineage_of(new_name);
        }
    }

    fn run_job(&mut self) -> Result<(), String> {
        let file = self.machine.state().job_file(JOB, JOB_NAME, &self.machine.removals);
        self.require_same_file(0, &file.name, JOB_NAME)?;
        if file.feed.is_stopped {
            let event = JobEvent::Resume { names: vec![JOB_NAME.to_owned()] };
            self.run("resume", vec![Event::Job { job: JOB.to_owned(), event }]);
            return Ok(());
        }

        // A person may rename the file while the job fetches.
        let name = if self.chance(8) { JOB_NAME } else { &file.name };
        let origin =
            Origin::Job { job: JOB.to_owned(), name: JOB_NAME.to_owned(), interruption: None };
        self.submit(name, name, origin);
        Ok(())
    }

    fn run_link(&mut self) -> Result<(), String> {
        let state = self.machine.state();
        let name =
            state.present_name(state.link_file(LINK_NAME).map(|it| it.key), LINK_NAME).to_owned();
        self.require_same_file(1, &name, LINK_NAME)?;
        self.submit(&name, &name, Origin::Link { name: LINK_NAME.to_owned() });
        Ok(())
    }

    /// Fails unless the file `name` is still the one that a source keeps up to date. Source 0 is
    /// the job and 1 is the link, and `own_name` is the name that it delivers under.
    fn require_same_file(
        &mut self,
        source: usize,
        name: &str,
        own_name: &str,
    ) -> Result<(), String> {
        let Some(lineage) = self.local.sources[source] else { return Ok(()) };
        if name != own_name {
            self.noted.push("follow a rename");
        }
        let has_lineage = |file: &SignedFile| {
            file.name == name
                && file.editions.iter().any(|it| self.editions[&it.hash].lineage == lineage)
        };
        let is_same = self.machine.public().iter().any(has_lineage);
        if is_same {
            Ok(())
        } else {
            Err(format!("the source of {own_name} has lost its file, and has {name}"))
        }
    }

    /// Discards, moves or accepts a random held edition, if there is one.
    fn decide_on_hold(&mut self) -> Option<()> {
        let holds =
            self.machine.state().holds().map(|(file, hold)| (file.name.clone(), hold.clone()));
        let (name, hold) = self.pick(&holds.collect::<Vec<_>>())?;
        if self.chance(4) {
            self.run("discard", vec![Event::Discard { name, hash: hold.hash }]);
            return Some(());
        }

        if self.machine.state().public_file(&name).is_none()
            && hold.supplier != Supplier::Link
            && self.chance(2)
        {
            return self.move_hold(name, hold.hash);
        }

        // A file that was not public when the edition was held may have returned since.
        let facts = self.editions[&hold.hash];
        let is_first = self.editions.values().filter(|it| it.lineage == facts.lineage).count() == 1;
        let lineage = match self.lineage_of(&name) {
            Some(public_lineage) if is_first => public_lineage,
            _ => facts.lineage,
        };
        let lineage = if self.machine.state().public_file(&name).is_some() {
            lineage
        } else {
            self.new_lineage()
        };
        self.editions.insert(hold.hash, Facts { lineage, ..facts });

        let edition = OwnEdition { hash: hold.hash, ..self.new_edition("", false, false) };
        let mut events = renaming(&name, &hold.name);
        events.push(Event::Accept(self.submission(&hold.name, edition)));
        // After a restore, a hold may be the only copy of an edition that was in the trash.
        if self.run("accept", events) {
            self.trashed.remove(&hold.hash);
        }
        Some(())
    }

    /// Makes the held edition of a new file that of a public one. Its job follows it.
    fn move_hold(&mut self, from: String, hash: FileId) -> Option<()> {
        let mut older = self.machine.public();
        // A hash begins with the edition's serial number, so a lower hash is an older edition.
        older.retain(|file| file.editions[0].hash < hash);
        let to = self.pick(&older)?.name;
        let lineage = self.lineage_of(&to)?;
        let has_job = self.machine.state().file(&from)?.job.is_some();
        if self.run("move a hold", vec![Event::MoveHold { from, name: to.clone(), to }]) {
            self.editions.get_mut(&hash)?.lineage = lineage;
            if has_job {
                self.local.sources[0] = Some(lineage);
            }
        }
        Some(())
    }

    /// Toggles whether a random edition of a file is kept from expiring.
    fn keep(&mut self, file: &SignedFile) {
        let hash = self.pick(&file.editions).unwrap().hash;
        let is_kept = !self.local.spared.contains(&hash);
        let event = Event::Keep { name: file.name.clone(), hash, is_kept };
        if self.run(if is_kept { "keep" } else { "stop keeping" }, vec![event]) {
            self.local.spared.retain(|other| *other != hash);
            self.local.spared.extend(is_kept.then_some(hash));
        }
    }

    fn new_lineage(&mut self) -> u32 {
        let unused = self.new_edition("", false, false);
        self.editions[&unused.hash].lineage
    }

    /// Gives a file a mask, and replaces its editions with a masked one.
    fn mask(&mut self, file: &SignedFile) {
        let mut redaction = Box::new(Redaction::default());
        redaction.rules = mask();
        let now = self.machine.now;
        let name = file.name.clone();
        let rules = Event::ChangeRules {
            name,
            redaction,
            changed_at: Some(now),
            settled_at: None,
            since: now,
        };

        let edition = self.new_edition(&file.name, true, false);
        let lineage = self.editions[&edition.hash].lineage;
        let mut submission = self.submission(&file.name, edition);
        submission.superseded = hashes(core::slice::from_ref(file));
        let rewrite = Event::Rewrite { submission, source: file.editions[0].hash };

        // Superseded editions beyond the limit for one file may be deleted.
        let superseded = self.machine.state().superseded(&file.name);
        let oldest = superseded
            .into_iter()
            .skip(dela_protocol::limits::EDITIONS_PER_FILE_MAX - file.editions.len());
        let oldest: Vec<FileId> = oldest.flat_map(dela_dataset::TrashEntry::hashes).collect();
        if self.run("mask", vec![rules, rewrite]) {
            self.local.masked.insert(lineage);
            self.released.extend(oldest);
        }
    }

    /// Removes a file or one of its editions, with a random disposal.
    fn remove(&mut self, name: &str) -> Option<()> {
        let disposal = self.pick(&[
            Disposal::Trash,
            Disposal::Trash,
            Disposal::Erase,
            Disposal::PersonalData,
        ])?;
        let editions = self.machine.state().file(name)?.editions.clone();
        let only = if self.chance(3) { Some(self.pick(&editions)?.hash) } else { None };
        let targets = self.machine.state().targets(name, only, disposal, &self.machine.removals);
        targets.first()?;

        let removed: Vec<FileId> = targets.iter().map(|target| target.hash).collect();
        let mut names = self.machine.state().file(name)?.former_names.clone();
        names.push(name.to_owned());
        let whole_file = only.is_none().then(|| name.to_owned());
        let operation = if disposal == Disposal::Trash { "trash" } else { "erase" };
        if !self.run(operation, vec![Event::Remove { targets, whole_file, disposal }]) {
            return None;
        }

        if disposal == Disposal::PersonalData && only.is_none() {
            self.erased_names.extend(names);
        }
        if disposal == Disposal::Trash {
            self.trashed.extend(removed);
        } else if disposal == Disposal::PersonalData {
            self.erased.extend(&removed);
        } else {
            // A restore puts them into the trash.
            self.released.extend(&removed);
            self.trashed.extend(removed);
        }
        Some(())
    }

    fn restore_from_trash(&mut self) -> Option<()> {
        let entry = self.pick(&self.machine.state().trash.clone())?;
        let is_restricted = matches!(self.machine.standing, Standing::Restricted { .. });
        if is_restricted || entry.reason == TrashReason::Superseded {
            return None;
        }

        let is_masked = entry.hashes().iter().all(|hash| self.editions[hash].is_masked);
        let rules = if is_masked { mask() } else { Vec::new() };
        let editions = entry.editions.clone();
        let returning = Return { entry: Some(entry.id.clone()), name: None, editions, rules };
        if self.run("restore", vec![Event::Restore(returning)]) {
            for hash in entry.hashes() {
                self.trashed.remove(&hash);
            }
        }
        Some(())
    }

    fn empty_trash(&mut self) -> Option<()> {
        let entry = self.pick(&self.machine.state().trash.clone())?;
        if self.run("empty trash", vec![Event::EmptyTrash { entries: [entry.id.clone()].into() }]) {
            self.released.extend(entry.hashes());
        }
        Some(())
    }

    fn withdraw(&mut self) {
        let (standing, reason) = if self.chance(2) {
            (Standing::Withdrawn, TrashReason::Withdrawn)
        } else {
            (
                Standing::Restricted { rights: Some("restricted".to_owned()) },
                TrashReason::Restricted,
            )
        };
        self.log.push(("withdraw", Vec::new()));
        self.machine.close(standing, Event::Withdraw { reason, is_listed: false });
    }

    /// Receives the file `name` from another agency, with one new edition.
    fn hand_over(&mut self, name: &str) {
        // A person who insists on a new copy also accepts that it is not redacted here.
        let editions = vec![self.new_edition("", true, false)];
        let file = SignedFile { name: name.to_owned(), former_names: Vec::new(), editions };
        let lineage = self.lineage_of(name);
        if let Some((facts, lineage)) = self.editions.get_mut(&file.editions[0].hash).zip(lineage) {
            facts.lineage = lineage;
        }
        let public = self.machine.public();
        if public.iter().any(|old| old.name == name && !old.former_names.is_empty()) {
            self.without_former_names.extend(lineage);
        }
        self.run("hand over", vec![Event::HandOver(vec![file])]);
    }

    fn unlink(&mut self) {
        self.run(
            "unlink",
            vec![Event::Unlink { names: vec![LINK_NAME.to_owned()], is_listed: false }],
        );
    }

    fn back_up_or_restore(&mut self) {
        let restores = self.backup.is_some() && !self.chance(3);
        let backup = if restores { self.backup.clone() } else { None };
        let Some((disk, local)) = backup else {
            self.log.push(("back up", Vec::new()));
            self.erased_names.clear();
            self.backup = Some((self.machine.disk.clone(), self.local.clone()));
            return;
        };
        self.log.push(("restore backup", Vec::new()));
        self.local = local;
        self.untied.extend(&self.without_former_names);

        // An erasure retracts the whole past of a name, and the backup cannot tell whose past that is.
        let state = disk.state();
        let public = state.files.iter().map(|file| (&file.name, &file.editions));
        for (name, editions) in public.chain(state.trash.iter().map(|it| (&it.name, &it.editions)))
        {
            if self.erased_names.contains(name) {
                self.released.extend(editions.iter().map(|edition| edition.hash));
            }
        }
        self.forget_identities(&state.kept_hashes());
        self.machine.restore(disk);
    }

    /// Records have no keys, so only its names tie a file to a backup that has none of its editions.
    /// That must preserve its masks, but cannot prove that it is the same file.
    fn forget_identities(&mut self, backed_up: &BTreeSet<FileId>) {
        for file in self.machine.public() {
            let own = hashes(&[file]);
            if !own.is_disjoint(backed_up) {
                continue;
            }
            let lineage = self.new_lineage();
            for hash in own {
                let facts = self.editions.get_mut(&hash).unwrap();
                let former = core::mem::replace(&mut facts.lineage, lineage);
                if self.local.masked.contains(&former)
                    && !self.without_former_names.contains(&former)
                {
                    self.local.masked.insert(lineage);
                }
            }
        }
    }

    /// Checks the invariants after a step. `before` is the list of files that were public before
    /// it.
    fn check(&mut self, before: &[SignedFile]) -> Result<(), String> {
        let public = self.machine.public();
        let state = self.machine.state();
        let disk = &self.machine.disk.bytes;
        let require = |holds: bool, what: &str| if holds { Ok(()) } else { Err(what.to_owned()) };

        require(signed_list(state) == public, "the state differs from the records")?;
        require(state.places().is_subset(disk), "the state names bytes that are not on the disk")?;
        let names: BTreeSet<_> = state.files.iter().map(|file| file.name_hash).collect();
        require(names.len() == state.files.len(), "two files have one name")?;

        let is_public = hashes(&public);
        let kept = state.kept_hashes();
        self.local.spared.retain(|hash| is_public.contains(hash));
        for hash in self.local.kept.difference(&kept) {
            let may_go = self.released.contains(hash) || self.erased.contains(hash);
            require(may_go, &format!("the upload {hash} is lost"))?;
        }
        if let Some((hash, place)) = disk.iter().find(|(hash, _)| self.erased.contains(hash)) {
            return Err(format!("the erased edition {hash} is in {place:?}"));
        }
        let is_untied = |hash| self.untied.contains(&self.editions[hash].lineage);
        require(
            is_public.intersection(&self.trashed).all(is_untied),
            "a removed edition is public",
        )?;

        let was_public = hashes(before);
        let mut lineages = BTreeSet::new();
        for file in &public {
            let own: BTreeSet<u32> =
                file.editions.iter().map(|it| self.editions[&it.hash].lineage).collect();
            let is_once = own.intersection(&lineages).all(|lineage| self.untied.contains(lineage));
            require(is_once, &format!("{} is public twice", file.name))?;
            lineages.extend(own);

            for edition in file.editions.iter().filter(|it| !was_public.contains(&it.hash)) {
                let Facts { lineage, is_masked, .. } = self.editions[&edition.hash];
                require(
                    is_masked || !self.local.masked.contains(&lineage),
                    "a masked file is public unmasked",
                )?;
            }
        }

        for (file, hold) in state.holds() {
            // A higher hash is a later edition, as a hash begins with a serial number.
            let is_later = |edition: &OwnEdition| {
                edition.hash > hold.hash && !self.editions[&edition.hash].is_masked
            };
            require(
                !file.editions.first().is_some_and(is_later),
                "a hold has outlived a later edition",
            )?;
        }

        // A link can deliver its editions again, unless a person has put them into the trash.
        let is_kept =
            |hash: &FileId| !self.editions[hash].is_from_link || self.trashed.contains(hash);
        self.local.kept = kept.into_iter().filter(is_kept).collect();
        for source in &mut self.local.sources {
            source.take_if(|lineage| !lineages.contains(lineage));
        }
        Ok(())
    }
}

/// Returns the event that renames a file, or none if the names are equal.
fn renaming(from: &str, to: &str) -> Vec<Event> {
    let rename = Event::Rename { from: from.to_owned(), to: to.to_owned(), is_undone: true };
    if from == to { Vec::new() } else { vec![rename] }
}
