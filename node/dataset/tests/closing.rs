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

fn upload(machine: &Machine, name: &str, number: u8) -> Event {
    let submission = submission(machine, name, FileId::from_bytes([number; 32]), mask());
    Event::Submit { submission, origin: Origin::Upload }
}

fn with_closed_period() -> Machine {
    let mut machine = Machine::new();
    machine.run(vec![upload(&machine, "a.csv", 0)]).unwrap();
    let hold = Hold {
        name: PART.to_owned(),
        hash: CLOSED,
        bytes: 1,
        supplier: Supplier::Upload,
        since: machine.now,
        is_stored: true,
        is_original: false,
        closed_from: None,
        review: serde_json::Value::Null,
    };
    let close =
        Event::ClosePeriod { name: "a.csv".to_owned(), hash: CLOSED, hold: Some(Box::new(hold)) };
    machine.run(vec![close, upload(&machine, "a.csv", 1)]).unwrap();
    machine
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
            machine.crash_after = (random.rand_range(0..3) == 0).then(|| random.rand_range(0..8));
            match random.rand_range(0..12) {
                0 => {
                    let to = format!("{step}.csv");
                    let rename =
                        Event::Rename { from: name.clone(), to: to.clone(), is_undone: false };
                    if machine.run(vec![rename]) == Ok(true) {
                        name = to;
                    }
                }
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
                _ => drop(machine.run(vec![upload(&machine, &name, step)])),
            }
            let is_held = machine.disk.bytes.contains(&(CLOSED, Place::Held));
            assert_eq!(is_held, !is_erased, "seed {seed}, step {step}");
        }

        machine.crash_after = None;
        let unmasked = Event::Accept(submission(&machine, PART, CLOSED, Vec::new()));
        let is_published = machine.run(vec![unmasked]) == Ok(true);
        assert_eq!(is_published, !is_masked && !is_erased, "seed {seed}");
        endings.insert((is_masked, is_erased));
    }
    assert_eq!(endings.len(), 4);
}
