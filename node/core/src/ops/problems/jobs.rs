//! Problems with jobs. A held file is reported as an edition instead.
//!
//! Invariant: pausing a job or discarding its edition ends no problem, since the file is still outdated.

use super::{Problem, Survey, day, editions, id_of, quoted};
use crate::jobs::{Fault, JobHealth, Jobs, Reason, Standstill};
use crate::ops::health::Localiser;
use crate::tasks::TaskMonitor;

pub(crate) const KIND: &str = "job";

pub(crate) fn survey(jobs: &Jobs, monitor: &TaskMonitor, survey: &mut Survey, say: Localiser) {
    let mut error = None;
    for job in jobs.health() {
        for file in job.files.iter().filter(|file| file.is_withheld) {
            survey.unchecked.push(editions::id_of_hold(job.dataset, &file.name));
            survey.unchecked.push(id_of(KIND, &subject(&job, &file.name)));
        }
        if job.is_paused || job.fault.is_some() {
            // The ids of all its problems begin with this one.
            survey.unchecked.push(id_of(KIND, &job.id));
        }
        // Jobs that wait are part of the problem that the node has gone back in time.
        let waits = job.fault.as_ref().is_some_and(|fault| fault.reason == Reason::Restored);
        if !job.is_paused && !waits {
            survey.found.extend(find(&job, say));
        }
        error = error.or(job.error);
    }
    survey.add(KIND, error.map_or(Ok(None), Err), monitor);
}

fn subject(job: &JobHealth, file: &str) -> String {
    if job.is_series {
        format!("{}-{:.16}", job.id, blake3::hash(file.as_bytes()).to_hex().as_str())
    } else {
        job.id.clone()
    }
}

fn find(job: &JobHealth, say: Localiser) -> Vec<Problem> {
    let job_problem = |fault| fault_problem(job, &job.id, &job.name, fault, say);
    if let Some(fault) = &job.fault {
        return vec![job_problem(fault)];
    }

    let mut found = Vec::new();
    // A full dataset is one problem, however many files it keeps out.
    let mut full_dataset_fault = None;
    for file in &job.files {
        match &file.fault {
            Some(fault) if fault.reason == Reason::Full => full_dataset_fault = Some(fault),
            Some(fault) => {
                found.push(fault_problem(job, &subject(job, &file.name), &file.name, fault, say));
            }
            None => {}
        }
    }
    found.extend(full_dataset_fault.map(job_problem));
    found.extend(job.standstill.map(|standstill| stopped_source_problem(job, standstill, say)));
    found
}

fn stopped_source_problem(job: &JobHealth, standstill: Standstill, say: Localiser) -> Problem {
    let name = quoted(&job.name);
    let title = quoted(&job.title);
    let (Standstill::NoExport(last) | Standstill::NoChange(last)) = standstill;
    let date = day(last);
    let cause = match standstill {
        Standstill::NoExport(_) => say.of(
            format!("Ingen ny export av {name} i ”{title}” har kommit till mappen sedan {date}."),
            format!(
                "No new export of {name} in \"{title}\" has arrived in its folder since {date}."
            ),
        ),
        Standstill::NoChange(_) => say.of(
            format!("Källan till {name} i ”{title}” har inte haft några nya data sedan {date}."),
            format!("The source of {name} in \"{title}\" has had no new data since {date}."),
        ),
    };
    let remedy = say.of(
        "Kontrollera att källan fortfarande uppdateras. Om det sker så sällan, ange datamängdens \
         uppdateringsfrekvens. Om den har upphört, ta bort hämtningen.",
        "Check that the source is still being updated. If that happens this rarely, state the \
         dataset's update frequency. If it has ended, remove the job.",
    );
    Problem::new(KIND, &format!("{}-export", job.id), cause, remedy).about(job.dataset)
}

fn fault_problem(
    job: &JobHealth,
    subject: &str,
    name: &str,
    fault: &Fault,
    say: Localiser,
) -> Problem {
    let name = quoted(name);
    let title = quoted(&job.title);
    let cause = say.of(
        format!("{name} i ”{title}” uppdateras inte av sin schemalagda hämtning."),
        format!("{name} in \"{title}\" is not being updated by its job."),
    );
    let is_left_out = job.is_series && fault.reason == Reason::Removed;
    let remedy = if is_left_out { Reason::LeftOut } else { fault.reason }.remedy();
    Problem::new(KIND, subject, cause, remedy.text(say.0).to_owned())
        .urgent_if(!matches!(fault.reason, Reason::Removed | Reason::Discarded))
        .with_detail(fault.detail.clone())
        .about(job.dataset)
}
