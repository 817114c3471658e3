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

/// Tries to rename the file, and updates `name` if that succeeds.
fn rename(machine: &mut Machine, name: &mut String, to: String) {
    let rename = Event::Rename { from: name.clone(), to: to.clone(), is_undone: false };
    if machine.run(vec![rename]) == Ok(true) {
        *name = to;
    }
}

fn trash_closed_edition(machine: &mut Machine, name: &str) {
    let disposal = Disposal::Trash;
    let targets = machine.state().targets(name, Some(CLOSED), disposal, &machine.removals);
    if !targets.is_empty() {
        drop(machine.run(vec![Event::Remove { targets, whole_file: None, disposal }]));
    }
}

#[test]
fn a_closed_period_is_kept_until_it_is_erased_and_never_escapes_a_mask() {
    let mut endings = BTreeSet::new();
    for seed in 0..500 {
        let mut random = Rand32::new(seed);
        let mut machine = with_closed_period();
        let mut name = "a.csv".to_owned();
        let mut is_masked = false;
        let mut is_erased = false;

        for step in 2..12 {
            // In one step of three, the machine is set to crash within its next eight effects.
            machine.crash_after = (random.rand_range(0..3) == 0).then(|| random.rand_range(0..8));
            match random.rand_range(0..16) {
                0 => rename(&mut machine, &mut name, format!("{step}.csv")),
                1 => {
                    let mut redaction = Box::new(Redaction::default());
                    redaction.rules = mask();
                    let since = machine.now;
                    let name = name.clone();
                    let rules = Event::ChangeRules {
                        name,
                        redaction,
                        changed_at: Some(since),
                        settled_at: None,
                        since,
                    };
                    is_masked |= machine.run(vec![rules]) == Ok(true);
                }
                2 => {
                    let disposal = Disposal::PersonalData;
                    let targets = machine.state().targets(&name, None, disposal, &machine.removals);
                    let removal =
                        Event::Remove { targets, whole_file: Some(name.clone()), disposal };
                    is_erased |= machine.run(vec![removal]) == Ok(true);
                }
                3 => {
                    machine.close(Standing::Withdrawn, Event::Withdraw(TrashReason::Withdrawn));
                    machine.standing = Standing::Public { is_stated: true };
                }
                // Cases 4 to 6 try to take the held period's name by an upload, a rename and a
                // hold.
                4 => drop(machine.run(vec![upload(&machine, &held_name(&machine), step)])),
                5 => {
                    let taken = held_name(&machine);
                    rename(&mut machine, &mut name, taken);
                }
                6 => {
                    let name = held_name(&machine);
                    let hold = hold(&machine, &name, FileId::from_bytes([step; 32]));
                    drop(machine.run(vec![Event::Hold { name, hold, origin: Origin::Upload }]));
                }
                7 => trash_closed_edition(&mut machine, &name),
                _ => drop(machine.run(vec![upload(&machine, &name, step)])),
            }
            let is_held = machine.disk.bytes.contains(&(CLOSED, Place::Held));
            assert_eq!(is_held, !is_erased, "seed {seed}, step {step}");
        }

        machine.crash_after = None;
        let unmasked =
            Event::Accept(submission(&machine, &held_name(&machine), CLOSED, Vec::new()));
        let is_published = machine.run(vec![unmasked]) == Ok(true);
        assert_eq!(is_published, !is_masked && !is_erased, "seed {seed}");
        endings.insert((is_masked, is_erased));
    }

    // Every combination of masked and erased has occurred.
    assert_eq!(endings.len(), 4);
}
