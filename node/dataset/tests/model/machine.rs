//! A node without I/O: its disk, its signed records, and the order in which it performs effects.

use std::collections::BTreeSet;
use std::time::Duration;

use dela_dataset::{
    Context, Effect, Event, OwnEdition, Place, Proposal, Records, Refusal, Removals, SignedFile,
    Standing, State, Supplier,
};
use dela_protocol::id::{EntityId, FileId};
use dela_protocol::removal::name_hash;
use dela_protocol::time::Timestamp;

pub(crate) const DATASET: EntityId = EntityId::from_bytes([1; EntityId::BYTES]);

/// A proposal remembers how many lists had been signed.
type Journal = dela_dataset::Journal<u32>;

/// Everything that a backup has.
#[derive(Debug, Clone)]
pub(crate) struct Disk {
    journal: Journal,
    pub(crate) bytes: BTreeSet<(FileId, Place)>,
}

#[derive(Debug)]
pub(crate) struct Machine {
    memory: Journal,
    pub(crate) disk: Disk,
    /// The signed records, which peers return after a restore.
    list: Vec<SignedFile>,
    lists_signed: u32,
    pub(crate) standing: Standing,
    pub(crate) removals: Removals,
    pub(crate) now: Timestamp,
    /// How many more effects and writes succeed before the next crash.
    pub(crate) crash_after: Option<u32>,
    /// Whether the driver refuses to sign a list.
    pub(crate) is_refusing: bool,
    /// The kinds of effect before which it has crashed.
    pub(crate) crashes: Vec<&'static str>,
}

struct Crash;

impl Disk {
    pub(crate) const fn state(&self) -> &State {
        self.journal.state()
    }
}

impl Machine {
    pub(crate) fn new() -> Self {
        let journal = Journal::new(State::default());
        Self {
            disk: Disk { journal: journal.clone(), bytes: BTreeSet::new() },
            memory: journal,
            list: Vec::new(),
            lists_signed: 0,
            standing: Standing::Public { is_stated: false },
            removals: Removals::new(DATASET, None),
            now: Timestamp::from_millis(1_000),
            crash_after: None,
            is_refusing: false,
            crashes: Vec::new(),
        }
    }

    pub(crate) const fn state(&self) -> &State {
        self.memory.state()
    }

    /// Returns the files that other nodes serve: the signed list, without the removed editions.
    pub(crate) fn public(&self) -> Vec<SignedFile> {
        let mut files = self.list.clone();
        for SignedFile { name, editions, .. } in &mut files {
            editions.retain(|edition| {
                let mut removals = self.removals.of_dataset().filter(|it| it.file == edition.hash);
                !removals.any(|it| it.name == name_hash(name) && edition.issued_at <= it.through)
                    && self.removals.retracting(name, edition.issued_at).next().is_none()
            });
        }
        files.retain(|file| !file.editions.is_empty());
        files
    }

    /// Runs events to their end, through any crash. Returns whether they have happened.
    pub(crate) fn run(&mut self, events: Vec<Event>) -> Result<bool, Refusal> {
        self.now = self.now.after(Duration::from_secs(10));
        let mut proposal = Proposal::new(self.state(), events, &self.context())?;
        proposal.publication = self.lists_signed;
        self.memory.propose(proposal);

        let mut has_happened = false;
        if self.transact(&mut has_happened).is_err() {
            has_happened |= self.start();
        }
        self.now = self.now.after(Duration::from_secs(10));
        Ok(has_happened)
    }

    /// Signs the dataset's withdrawal or restriction, which the state learns of afterwards.
    pub(crate) fn close(&mut self, standing: Standing, event: Event) {
        self.standing = standing;
        self.list.clear();
        self.lists_signed += 1;
        self.run(vec![event]).unwrap();
    }

    /// Goes back to an earlier disk. Peers return the records, and the bytes of the public editions.
    pub(crate) fn restore(&mut self, backup: Disk) {
        self.disk = backup;
        self.disk.journal.abandon();
        let public = self.public();
        let editions = public.iter().flat_map(|file| &file.editions);
        self.disk.bytes.extend(editions.map(|edition| (edition.hash, Place::Shared)));
        self.start();
    }

    /// Starts from the disk, as often as it crashes. Returns whether a stored proposal has happened.
    fn start(&mut self) -> bool {
        let mut has_happened = false;
        loop {
            self.memory = self.disk.journal.clone();
            if self.resume(&mut has_happened).is_ok() {
                return has_happened;
            }
        }
    }

    fn transact(&mut self, has_happened: &mut bool) -> Result<(), Crash> {
        self.save()?;
        let effects = self.memory.proposal().unwrap().effects.clone();
        for effect in effects {
            if let Effect::Store { hash, place } = effect {
                self.survive("store")?;
                self.disk.bytes.insert((hash, place));
            }
        }
        self.sign(has_happened)?;
        self.finish()
    }

    /// Completes or abandons the proposal that a crash has left in the journal.
    fn resume(&mut self, has_happened: &mut bool) -> Result<(), Crash> {
        if let Some(Proposal { effects, publication, .. }) = self.memory.proposal() {
            let is_stored = |effect: &Effect| match effect {
                Effect::Store { hash, place } => self.disk.bytes.contains(&(*hash, place.clone())),
                _ => true,
            };
            // If a list has been signed since the proposal was made, it is already public.
            if *publication != self.lists_signed {
                *has_happened = true;
                self.memory.commit();
            } else if effects.iter().all(is_stored) {
                self.sign(has_happened)?;
            } else {
                self.memory.abandon();
            }
        }
        self.finish()
    }

    /// Signs the proposal's removals or its list and commits it, unless the driver refuses.
    fn sign(&mut self, has_happened: &mut bool) -> Result<(), Crash> {
        let effects = self.memory.proposal().unwrap().effects.clone();
        let mut has_removed = false;
        for effect in &effects {
            if let Effect::SignRemovals { removals, retractions, .. } = effect {
                self.survive("sign removals")?;
                self.removals.extend(removals, retractions);
                self.list = self.public();
                has_removed = true;
            }
        }

        if effects.contains(&Effect::SignList) && !has_removed {
            self.survive("sign list")?;
            if self.is_refusing {
                self.memory.refuse();
                return Ok(());
            }
            self.list = signed_list(&self.memory.proposal().unwrap().state);
            self.lists_signed += 1;
            self.standing = Standing::Public { is_stated: false };
        }
        *has_happened = true;
        self.memory.commit();
        Ok(())
    }

    /// Follows the records, does the cleanup, and stores the journal.
    fn finish(&mut self) -> Result<(), Crash> {
        let public = self.public();
        let files = (signed_list(self.state()) != public).then_some(public);
        let standing = self.standing.clone();
        let records = Records { standing, description: None, files, is_listed: false };
        self.note(Event::Records(Box::new(records)));

        let hashes = self.state().public_hashes();
        let trash = self.state().trash.iter();
        let recovered = trash.filter(|entry| entry.hashes().iter().all(|it| hashes.contains(it)));
        for entry in recovered.map(|entry| entry.id.clone()).collect::<Vec<_>>() {
            self.note(Event::Recovered { entry });
        }

        let cleanup = self.memory.cleanup();
        if cleanup.iter().any(|effect| matches!(effect, Effect::CopyToTrash { .. })) {
            self.save()?;
        }
        for effect in &cleanup {
            self.clean_up(effect)?;
        }
        self.memory.finish(&cleanup);
        self.save()
    }

    fn clean_up(&mut self, effect: &Effect) -> Result<(), Crash> {
        match effect {
            Effect::CopyToTrash { hash, entry } => {
                self.survive("copy to trash")?;
                let is_source =
                    |(other, place): &(FileId, Place)| other == hash && *place != Place::Held;
                if self.disk.bytes.iter().any(is_source) {
                    self.disk.bytes.insert((*hash, Place::Trash(entry.clone())));
                } else {
                    self.note(Event::DropFromTrash { entry: entry.clone(), hash: *hash });
                }
            }
            Effect::Delete { hash, place } => {
                self.survive("delete")?;
                self.disk.bytes.remove(&(*hash, place.clone()));
            }
            _ => self.survive("change a contract")?,
        }
        Ok(())
    }

    fn note(&mut self, event: Event) {
        self.memory.note(event, &self.context()).unwrap();
    }

    fn save(&mut self) -> Result<(), Crash> {
        self.survive("write the journal")?;
        self.disk.journal = self.memory.clone();
        Ok(())
    }

    /// Counts down to the planned crash, and fails if it falls on this step.
    fn survive(&mut self, step: &'static str) -> Result<(), Crash> {
        match self.crash_after {
            Some(0) => {
                self.crash_after = None;
                self.crashes.push(step);
                Err(Crash)
            }
            left => {
                self.crash_after = left.map(|left| left - 1);
                Ok(())
            }
        }
    }

    fn context(&self) -> Context {
        let now = self.now;
        let removals = self.removals.clone();
        Context { dataset: DATASET, now, present: now, horizon: now, is_complete: true, removals }
    }
}

/// Returns the list that a state signs. It has nothing that only the publisher knows.
pub(crate) fn signed_list(state: &State) -> Vec<SignedFile> {
    let signed = |edition: &OwnEdition| OwnEdition {
        supplier: Supplier::Unknown,
        former_name: None,
        ..edition.clone()
    };
    let file = |file: &dela_dataset::File| SignedFile {
        name: file.name.clone(),
        former_names: file.former_names.clone(),
        editions: file.editions.iter().map(signed).collect(),
    };
    state.public_files().map(file).collect()
}
