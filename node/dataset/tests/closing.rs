//! A closed period among random later events, with crashes.

use std::collections::BTreeSet;

use dela_dataset::{
    Disposal, Event, Hold, Origin, OwnEdition, Place, Standing, Submission, Supplier, TrashReason,
};
use dela_protocol::id::FileId;
use dela_tables::redaction::{Action, Redaction, Rule};
use oorandom::Rand32;

use crate::model::machine::Machine;

const PART: &str = "2025.csv";
const CLOSED: FileId = FileId::from_bytes([0; 32]);

fn mask() -> Vec<Rule> {
    vec![Rule::new(Action::DropColumns, vec!["Namn".to_owned()])]
}

fn submission(machine: &Machine, name: &str, hash: FileId, rules: Vec<Rule>) -> Submission {
    let edition = OwnEdition {
        hash,
        bytes: 1,
        media_type: String::new(),
        issued_at: machine.now,
        supplier: Supplier::Unknown,
        former_name: None,
    };
    Submission {
        name: name.to_owned(),
        edition,
        submitted: hash,
        rules,
        doubtful: None,
        superseded: BTreeSet::new(),
        editions_max: 3,
    }
}

/// Returns the upload of a masked edition whose hash is made from `number`.
fn upload(machine: &Machine, name: &str, number: u8) -> Event {
    let submission = submission(machine, name, FileId::from_bytes([number; 32]), mask());
    Event::Submit { submission, origin: Origin::Upload }
}

fn hold(machine: &Machine, name: &str, hash: FileId) -> Box<Hold> {
    Box::new(Hold {
        name: name.to_owned(),
        hash,
        bytes: 1,
        supplier: Supplier::Upload,
        since: machine.now,
        is_stored: true,
        is_original: false,
        closed_from: None,
        review: serde_json::Value::Null,
    })
}

/// Returns a machine in which the first edition of `a.csv` is held as the closed period `PART`, and
/// a second edition is public.
fn with_closed_period() -> Machine {
    let mut machine = Machine::new();
    machine.run(vec![upload(&machine, "a.csv", 0)]).unwrap();
    let hold = Some(hold(&machine, PART, CLOSED));
    let close = Event::ClosePeriod { name: "a.csv".to_owned(), hash: CLOSED, hold };
    machine.run(vec![close, upload(&machine, "a.csv", 1)]).unwrap();
    machine
}

/// Returns the present name of the held period.
fn held_name(machine: &Machine) -> String {
    machine.state().closed_period(CLOSED).map_or(PART, |hold| &hold.name).to_owned()
}

/// A machine with a closed period, and what random events have done to it.
struct Scenario {
    machine: Machine,
    random: Rand32,
    /// The present name of the public file.
    name: String,
    is_masked: bool,
    is_erased: bool,
}

impl Scenario {
    fn with_held_closed_period(seed: u64) -> Self {
        Self {
            machine: with_closed_period(),
            random: Rand32::new(seed),
            name: "a.csv".to_owned(),
            is_masked: false,
            is_erased: false,
        }
    }

    /// Runs one event. `step` makes its names and hashes unique.
    fn run_random_event_with_crashes(&mut self, step: u8) {
        // In one step of three, the machine is set to crash within its next eight effects.
        let crashes = self.random.rand_range(0..3) == 0;
        self.machine.crash_after = crashes.then(|| self.random.rand_range(0..8));

        let held_name = held_name(&self.machine);
        match self.random.rand_range(0..16) {
            0 => self.rename_file(format!("{step}.csv")),
            1 => self.mask_file(),
            2 => self.erase_file(),
            3 => self.withdraw_and_republish(),
            // Cases 4 to 6 try to take the held period's name by an upload, a rename and a hold.
            4 => self.upload_as(&held_name, step),
            5 => self.rename_file(held_name),
            6 => self.hold_as(held_name, step),
            7 => self.trash_closed_edition(),
            _ => self.upload_as(&self.name.clone(), step),
        }
    }

    /// Returns whether an event has happened, and was neither refused nor lost in a crash.
    fn try_event(&mut self, event: Event) -> bool {
        self.machine.run(vec![event]) == Ok(true)
    }

    fn upload_as(&mut self, name: &str, number: u8) {
        self.try_event(upload(&self.machine, name, number));
    }

    fn hold_as(&mut self, name: String, number: u8) {
        let hold = hold(&self.machine, &name, FileId::from_bytes([number; 32]));
        self.try_event(Event::Hold { name, hold, origin: Origin::Upload });
    }

    fn rename_file(&mut self, to: String) {
        let rename = Event::Rename { from: self.name.clone(), to: to.clone(), is_undone: false };
        if self.try_event(rename) {
            self.name = to;
        }
    }

    fn mask_file(&mut self) {
        let mut redaction = Box::new(Redaction::default());
        redaction.rules = mask();
        let since = self.machine.now;
        let name = self.name.clone();
        let change = Event::ChangeRules {
            name,
            redaction,
            changed_at: Some(since),
            settled_at: None,
            since,
        };
        self.is_masked |= self.try_event(change);
    }

    fn erase_file(&mut self) {
        let disposal = Disposal::PersonalData;
        let machine = &self.machine;
        let targets = machine.state().targets(&self.name, None, disposal, &machine.removals);
        let whole_file = Some(self.name.clone());
        self.is_erased |= self.try_event(Event::Remove { targets, whole_file, disposal });
    }

    fn withdraw_and_republish(&mut self) {
        self.machine.close(
            Standing::Withdrawn,
            Event::Withdraw { reason: TrashReason::Withdrawn, is_listed: false },
        );
        self.machine.standing = Standing::Public { is_stated: true };
    }

    fn trash_closed_edition(&mut self) {
        let disposal = Disposal::Trash;
        let machine = &self.machine;
        let targets =
            machine.state().targets(&self.name, Some(CLOSED), disposal, &machine.removals);
        if !targets.is_empty() {
            self.try_event(Event::Remove { targets, whole_file: None, disposal });
        }
    }

    fn holds_closed_period(&self) -> bool {
        self.machine.disk.bytes.contains(&(CLOSED, Place::Held))
    }

    fn try_to_publish_closed_period_unmasked(&mut self) -> bool {
        self.machine.crash_after = None;
        let unmasked = submission(&self.machine, &held_name(&self.machine), CLOSED, Vec::new());
        self.try_event(Event::Accept(unmasked))
    }
}

#[test]
fn a_closed_period_is_kept_until_it_is_erased_and_never_escapes_a_mask() {
    let mut endings = BTreeSet::new();
    for seed in 0..500 {
        let mut scenario = Scenario::with_held_closed_period(seed);
        // The numbers 0 and 1 belong to the editions of the fixture.
        for step in 2..12 {
            scenario.run_random_event_with_crashes(step);
            assert_eq!(
                scenario.holds_closed_period(),
                !scenario.is_erased,
                "seed {seed}, step {step}"
            );
        }

        let is_published = scenario.try_to_publish_closed_period_unmasked();

        assert_eq!(is_published, !scenario.is_masked && !scenario.is_erased, "seed {seed}");
        endings.insert((scenario.is_masked, scenario.is_erased));
    }
    assert_eq!(endings.len(), 4, "every combination of masked and erased occurs");
}
