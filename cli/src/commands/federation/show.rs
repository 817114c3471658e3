//! Terminal output for the charter, the members and the council's motions.

use dela_protocol::api::{
    ApplicationView, CharterView, CouncilReport, DomainCheck, EndedView, MemberView, MotionKind,
    MotionOutcomes, MotionProgress, MotionView, Resignation, StandingView, VoteView,
};
use dela_protocol::time::Timestamp;

use crate::error::Error;
use crate::output::{Cut, Left, Output, Right, Table, clean, count, moment, number};

/// Prints the charter, the members and the applicants.
pub(super) fn print_overview(report: &CouncilReport, output: &mut Output) -> Result<(), Error> {
    let name = clean(&report.federation.name);
    if report.is_open {
        output.heading(&format!("{name} is an open federation"))?;
        output.say("it has no council: any agency can take part");
        return Ok(());
    }
    let Some(charter) = &report.charter else {
        output.heading(&format!("federation {}", report.federation.id))?;
        output.say("the charter has not been received yet: no node that has it could be reached");
        return Ok(());
    };

    output.heading(&name)?;
    print_charter_terms(charter, output)?;
    output.field("federation", &report.federation.id.to_string())?;
    let own_member = report.members.iter().find(|member| member.agency == report.own.agency);
    let status = match output.unknown_variant(&own_member, "standing") {
        Some(standing) => format!("its agency is {standing}"),
        None => own_status(report).to_owned(),
    };
    output.field("this node", &status)?;
    if let Some(reason) = &report.own.refused {
        output.warning(&format!("the council has refused its application: {reason}"));
    }

    if !report.is_founded {
        output.say("not founded yet: all founders must sign the charter first");
        return print_founders(charter, output);
    }
    print_members(&report.members, charter, output)?;
    if !report.rivals.is_empty() {
        output.warning(
            "council members have voted for two competing charters, and nodes may follow either: \
             see \"When nodes follow two charters\" in how-to/found-a-federation.md",
        );
    }

    print_applicants(&report.applications, output)?;
    print_open_motion_counts(report, output);
    Ok(())
}

/// Prints the number of open motions, and how many of them await the vote of this node's agency.
fn print_open_motion_counts(report: &CouncilReport, output: &mut Output) {
    // The progress of a motion is only a placeholder if this version does not know it.
    let has_known_progress =
        |motion: &&MotionView| output.unknown_variant(motion, "progress").is_none();
    let motions: Vec<&MotionView> = report.motions.iter().filter(has_known_progress).collect();
    let open_count =
        motions.iter().filter(|motion| motion.progress == MotionProgress::Open).count();
    if open_count == 0 {
        return;
    }

    let motions_waiting =
        |number: usize| count(number as u64, "motion is waiting", "motions are waiting");
    output.say(&format!("{} for votes", motions_waiting(open_count)));
    let awaiting_us = motions.iter().filter(|motion| motion.awaits(&report.own.agency)).count();
    if awaiting_us > 0 {
        output.say(&format!("{} for your agency's vote", motions_waiting(awaiting_us)));
    }
    output.suggest("`dela federation motions` lists them and the seats that have not voted");
}

fn own_status(report: &CouncilReport) -> &'static str {
    let membership = report.members.iter().find(|member| member.agency == report.own.agency);
    match membership.map(|member| member.standing) {
        Some(StandingView::Suspended) => {
            return "its agency is suspended: no node accepts new records from it";
        }
        Some(StandingView::Revoked) => {
            return "its agency was revoked: no node accepts new records from it";
        }
        Some(StandingView::Resigned) => {
            return "its agency has left: the council can readmit it with a new card";
        }
        Some(StandingView::Member) | None => {}
    }
    match (report.own.is_member, report.own.has_seat) {
        (_, true) => "its agency has a seat on the council",
        (true, false) => "its agency is a member",
        (false, false) => "its agency is not a member; it applies to every node it connects to",
    }
}

fn print_charter_terms(charter: &CharterView, output: &mut Output) -> Result<(), Error> {
    output.field("purpose", &clean(&charter.purpose))?;
    let seats = charter.seats.len();
    output.field(
        "charter",
        &format!("number {}, issued {}", charter.number, moment(charter.issued_at)),
    )?;
    let thresholds = format!(
        "{} of {seats} votes to admit, {} to revoke, {} to amend",
        charter.admit, charter.revoke, charter.amend
    );
    output.field("council", &thresholds)?;
    let readers = if charter.guests_read { "anybody" } else { "members only" };
    Ok(output.field("readable by", readers)?)
}

fn print_founders(charter: &CharterView, output: &mut Output) -> Result<(), Error> {
    let mut table = Table::new([Left("AGENCY"), Cut("NAME"), Left("SIGNED")]);
    for seat in &charter.seats {
        let signed = if seat.has_founded == Some(true) { "yes" } else { "not yet" };
        table.row([seat.agency.short(), seat.name.clone(), signed.to_owned()]);
    }
    Ok(output.table(&table)?)
}

fn print_members(
    members: &[MemberView],
    charter: &CharterView,
    output: &mut Output,
) -> Result<(), Error> {
    let mut table = Table::new([
        Left("AGENCY"),
        Cut("NAME"),
        Left("STATUS"),
        Left("COUNCIL"),
        Left("ORG NUMBER"),
        Cut("DOMAIN"),
        Right("RECORD QUOTA"),
    ]);
    for member in members {
        let has_seat = charter.seats.iter().any(|seat| seat.agency == member.agency);
        table.row([
            member.agency.short(),
            member.name.clone(),
            output.enum_label(member, "standing", &describe_standing(member, output)),
            if has_seat { "seat" } else { "" }.to_owned(),
            describe_org_number(&member.organisation_number, member.organisation_number_is_sound),
            describe_domain(&member.domain, member.domain_check.as_ref(), output),
            number(member.records_max),
        ]);
    }
    Ok(output.table(&table)?)
}

fn print_applicants(applications: &[ApplicationView], output: &mut Output) -> Result<(), Error> {
    let waiting: Vec<_> =
        applications.iter().filter(|application| application.refused.is_none()).collect();
    if waiting.is_empty() {
        return Ok(());
    }
    let mut table = Table::new([
        Left("APPLICANT"),
        Cut("NAME"),
        Left("ORG NUMBER"),
        Cut("DOMAIN"),
        Left("SINCE"),
    ]);
    for applicant in waiting {
        table.row([
            applicant.agency.short(),
            applicant.name.clone(),
            describe_org_number(
                &applicant.organisation_number,
                applicant.organisation_number_is_sound,
            ),
            describe_domain(&applicant.domain, applicant.domain_check.as_ref(), output),
            moment(applicant.since),
        ]);
    }
    output.table(&table)?;
    output.suggest(
        "verify their identities, then run `dela federation admit NAME...` or `admit --all`",
    );
    Ok(())
}

/// Formats a domain with the result and date of this node's last verification.
fn describe_domain(text: &str, check: Option<&DomainCheck>, output: &Output) -> String {
    let text = clean(text).into_owned();
    match check {
        None => text,
        Some(check) if check.holds() => format!("{text} (confirmed {})", day(check.at)),
        Some(check) => {
            let unknown_outcome = output
                .unknown_variant(&check.web, "outcome")
                .or_else(|| output.unknown_variant(&check.dns, "outcome"));
            let outcome = unknown_outcome.as_deref().unwrap_or("not confirmed");
            format!("{text} ({outcome} {})", day(check.at))
        }
    }
}

/// Formats a timestamp as a date.
fn day(at: Timestamp) -> String {
    at.to_string().chars().take(10).collect()
}

fn describe_standing(member: &MemberView, output: &Output) -> String {
    match (member.standing, member.disposition) {
        (StandingView::Member, _) => "member".to_owned(),
        (StandingView::Suspended, _) => "suspended".to_owned(),
        (StandingView::Resigned, _) => match member.resigned_at {
            Some(at) => format!("left {}", day(at)),
            None => "left".to_owned(),
        },
        (StandingView::Revoked, Some(disposition)) => {
            format!(
                "revoked, {}",
                output.enum_label(member, "disposition", &disposition.to_string())
            )
        }
        (StandingView::Revoked, None) => "revoked".to_owned(),
    }
}

/// Formats an organisation number, marking it if its format is invalid.
fn describe_org_number(text: &str, is_sound: bool) -> String {
    let text = clean(text).into_owned();
    if text.is_empty() || is_sound { text } else { format!("{text} (invalid format)") }
}

/// Lists the open motions, or all motions.
pub(super) fn print_motions(
    report: &CouncilReport,
    includes_closed: bool,
    outcomes: &MotionOutcomes,
    output: &mut Output,
) -> Result<(), Error> {
    let is_listed =
        |motion: &&MotionView| includes_closed || motion.progress == MotionProgress::Open;
    let listed: Vec<&MotionView> = report.motions.iter().filter(is_listed).collect();
    if listed.is_empty() {
        output.say("there are no open motions");
        return Ok(());
    }

    let mut table = Table::new([
        Left("MOTION"),
        Cut("PROPOSAL"),
        Left("STATUS"),
        Left("FOR"),
        Right("AGAINST"),
        Cut("WAITING FOR"),
        Left("PROPOSED"),
        Cut("REASON"),
    ]);
    for motion in listed {
        table.row([
            motion.id.short(),
            describe_proposal(motion, output),
            describe_progress(motion, outcomes, output),
            describe_votes(motion),
            number(motion.votes_against.len() as u64),
            awaited_seats(motion),
            moment(motion.issued_at),
            motion.reason.clone(),
        ]);
    }

    output.table(&table)?;
    output.suggest("`dela federation motions MOTION` shows the details of a motion");
    Ok(())
}

/// Prints the details of the motion whose id starts with `text`.
pub(super) fn print_motion_by_prefix(
    report: &CouncilReport,
    prefix: &str,
    outcomes: &MotionOutcomes,
    output: &mut Output,
) -> Result<(), Error> {
    let lower_case_prefix = prefix.to_lowercase();
    let has_prefix = |motion: &&MotionView| motion.id.to_string().starts_with(&lower_case_prefix);
    let matching: Vec<&MotionView> = report.motions.iter().filter(has_prefix).collect();
    match matching.as_slice() {
        [motion] => print_motion(motion, outcomes, output),
        [] => Err(Error::refused(format!("no motion id starts with {}", clean(prefix)))
            .hint("`dela federation motions --all` lists them")),
        several => Err(Error::refused(format!(
            "{} motion ids start with {}",
            several.len(),
            clean(prefix)
        ))),
    }
}

/// Prints every charter and motion with its signers.
pub(super) fn print_audit(
    report: &CouncilReport,
    outcomes: &MotionOutcomes,
    output: &mut Output,
) -> Result<(), Error> {
    if report.is_open {
        return print_overview(report, output);
    }
    for charter in &report.charters {
        output.heading(&format!("charter number {}: {}", charter.number, clean(&charter.name)))?;
        print_charter_terms(charter, output)?;
        for seat in &charter.seats {
            let signed = if seat.has_founded == Some(true) { ", signed" } else { "" };
            let seat_line = format!("{} ({}){signed}", clean(&seat.name), seat.agency.short());
            output.field("seat", &seat_line)?;
        }
    }
    for motion in &report.motions {
        print_motion(motion, outcomes, output)?;
    }
    if report.motions.is_empty() {
        output.say("no motions have been proposed yet");
    }
    Ok(())
}

/// Prints one motion with its votes.
pub(super) fn print_motion(
    motion: &MotionView,
    outcomes: &MotionOutcomes,
    output: &mut Output,
) -> Result<(), Error> {
    output.heading(&format!(
        "{}: {}",
        describe_proposal(motion, output),
        describe_progress(motion, outcomes, output)
    ))?;
    output.field("motion", &motion.id.to_string())?;
    output.field("votes", &describe_votes(motion))?;
    output.field("waiting for", &awaited_seats(motion))?;
    output.field("reason", &clean(&motion.reason))?;
    if let Some(successor) = motion.successor {
        output.field("successor", &successor.short())?;
    }
    for decision in &motion.ends {
        output.field("would cancel", &describe_ended_decision(decision, output))?;
    }

    for (label, seats) in [
        ("for", &motion.votes_for),
        ("next council", &motion.votes_of_next),
        ("against", &motion.votes_against),
    ] {
        for VoteView { name, agency, at } in seats {
            let seat_line = format!("{} ({}), {}", clean(name), agency.short(), moment(*at));
            output.field(label, &seat_line)?;
        }
    }

    if let Some(charter) = &motion.charter {
        output.field("name", &clean(&charter.name))?;
        print_charter_terms(charter, output)?;
        for seat in &charter.seats {
            output.field("seat", &format!("{} ({})", clean(&seat.name), seat.agency.short()))?;
        }
    }
    Ok(())
}

/// Returns the consequences of a resignation, for the confirmation prompt.
pub(in crate::commands) fn resignation_consequences(resignation: &Resignation) -> Vec<String> {
    let name = clean(&resignation.name);
    let datasets = match resignation.datasets {
        Some(datasets) => {
            let datasets = count(datasets, "dataset", "datasets");
            format!("all other nodes delete its records: {datasets}")
        }
        None => "all other nodes delete its records".to_owned(),
    };
    let seat = resignation.amendment.as_ref().map(|motion| {
        format!("it gives up its seat on the council: {} must vote on that", awaited_seats(motion))
    });
    let consequences = [
        format!("{name} leaves the federation; no vote is needed"),
        datasets,
        "it can return only if the council readmits it".to_owned(),
    ];
    consequences.into_iter().chain(seat).collect()
}

/// If the agency had a seat, prints a hint that the rest of the council must vote to release it.
pub(in crate::commands) fn hint_seat_release(resignation: &Resignation, output: &mut Output) {
    if let Some(motion) = &resignation.amendment {
        output.suggest(&format!(
            "its seat is released once the other council members vote for that; ask them to run \
             `dela federation vote {}`",
            motion.id.short()
        ));
    }
}

/// Returns the names of the seats that have not voted yet.
pub(super) fn awaited_seats(motion: &MotionView) -> String {
    let names: Vec<_> = motion.awaited.iter().map(|seat| clean(&seat.name)).collect();
    names.join(", ")
}

/// Describes an earlier decision that an amendment would cancel.
pub(super) fn describe_ended_decision(ended: &EndedView, output: &Output) -> String {
    format!("{} {}", output.enum_label(ended, "kind", &ended.kind.to_string()), clean(&ended.name))
}

/// Describes a motion's proposal, such as `admit NAME`.
pub(super) fn describe_proposal(motion: &MotionView, output: &Output) -> String {
    let name = clean(&motion.name);
    if let Some(kind) = output.unknown_variant(motion, "kind") {
        return format!("{kind} {name}");
    }
    match motion.kind {
        MotionKind::Admit => format!("admit {name}"),
        MotionKind::Refuse => format!("refuse {name}"),
        MotionKind::Suspend => format!("suspend {name}"),
        MotionKind::Revoke => match motion.disposition {
            Some(disposition) => {
                let disposition =
                    output.enum_label(motion, "disposition", &disposition.to_string());
                format!("revoke {name}, {disposition} its records")
            }
            None => format!("revoke {name}"),
        },
        MotionKind::Quota => {
            format!("let {name} publish {} records", number(motion.records_max.unwrap_or(0)))
        }
        MotionKind::Amend => match &motion.charter {
            Some(charter) => format!("amend the charter to number {}", charter.number),
            None => "amend the charter".to_owned(),
        },
    }
}

fn describe_progress(motion: &MotionView, outcomes: &MotionOutcomes, output: &Output) -> String {
    let label = match motion.progress {
        MotionProgress::Open => "waiting for votes",
        MotionProgress::Passed if outcomes.of(motion) == Some("superseded") => {
            "passed, since superseded"
        }
        MotionProgress::Passed => "passed",
        MotionProgress::Refused => outcomes.of(motion).unwrap_or("refused"),
    };
    output.enum_label(motion, "progress", &clean(label))
}

fn describe_votes(motion: &MotionView) -> String {
    let of_next = match motion.needed_of_next {
        Some(needed) => format!(", {} of {needed} of the next council", motion.votes_of_next.len()),
        None => String::new(),
    };
    format!("{} of {}{of_next}", motion.votes_for.len(), motion.needed)
}
