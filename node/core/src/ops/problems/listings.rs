//! Problems with listed datasets. Others' broken links are not among them: the Organisations page
//! counts those.

use dela_os::clock::now;
use dela_protocol::api::MemberClaim;

use super::{Problem, quoted};
use crate::ops::health::Localiser;
use crate::publish::{Publisher, ShareKind};
use crate::query::{Index, IndexError};

pub(crate) const KIND: &str = "listing";

/// The most claims that get a problem each. A member that has harvested a whole portal has hundreds.
const CLAIMS_MAX: usize = 10;

pub(crate) fn find(
    index: &Index,
    publisher: &Publisher,
    say: Localiser,
) -> Result<Vec<Problem>, IndexError> {
    let mut claims = index.claims_on_own()?;
    claims.sort_by_key(|claim| !claim.is_likely);
    let mut problems: Vec<_> =
        claims.iter().take(CLAIMS_MAX).map(|claim| unanswered_claim_problem(claim, say)).collect();

    for (lister, marks) in index.listers()?.iter().filter(|(lister, _)| !index.has_left(lister)) {
        let claims = index.open_claims((lister, marks), &index.own())?;
        let datasets: u64 = claims.iter().map(|(_, count)| count).sum();
        if let Some((listed, _)) = claims.iter().max_by_key(|(_, count)| *count) {
            let (listed_name, _) = listed.top();
            let names = (quoted(&index.profile(lister)?.name), quoted(listed_name));
            problems.push(also_listed_problem(&lister.to_string(), names, datasets, say));
        }
        let unclaimed = index.unclaimed_listings((lister, marks), &index.own())?;
        if unclaimed > 0 {
            let name = quoted(&index.profile(lister)?.name);
            problems.push(listed_for_you_problem(&lister.to_string(), &name, unclaimed, say));
        }
        let waiting = index.waiting_claims((lister, marks), &index.own())?;
        if waiting > 0 {
            let name = quoted(&index.profile(lister)?.name);
            problems.push(still_listed_problem(&lister.to_string(), &name, waiting, say));
        }
    }

    let marks = index.own_marks()?;
    let in_listed_sources = publisher.shares().of_kind(|kind| kind != ShareKind::Own);
    let datasets_without_source = marks
        .entries()
        .filter(|(mark, _)| mark.is_dataset && !in_listed_sources.contains(&mark.entry))
        .count();
    if datasets_without_source > 0 {
        problems.push(without_source_problem(datasets_without_source, say));
    }

    let no_room = index.links().listed_files(now()).no_room;
    if no_room > 0 {
        problems.push(no_room_problem(no_room, say));
    }
    Ok(problems)
}

fn unanswered_claim_problem(claim: &MemberClaim, say: Localiser) -> Problem {
    let member = quoted(&claim.member_name);
    let organisation = quoted(&claim.organisation);
    let count = claim.datasets;
    let id = &claim.member[..8];
    let cause = say.of(
        format!("Medlemmen {member} publicerar datamängder ({count}) som ni listar för {organisation}. De räknas två gånger tills ni har svarat."),
        format!("The member {member} publishes datasets ({count}) that you list for {organisation}. They are counted twice until you answer."),
    );
    let remedy = say.of(
        format!("Svara på sidan Listade organisationer om medlemmen är den organisationen. Kommandot är `dela organisations confirm {id}`."),
        format!("Say on the page Listed organisations whether the member is that organisation. The command is `dela organisations confirm {id}`."),
    );
    let subject = format!("claim {} {}", claim.member, claim.organisation);
    Problem::new(KIND, &subject, cause, remedy).urgent()
}

fn also_listed_problem(
    subject: &str,
    (lister, organisation): (String, String),
    count: u64,
    say: Localiser,
) -> Problem {
    let cause = say.of(
        format!("{lister} listar datamängder ({count}) som ni också publicerar, under namnet {organisation}. De räknas två gånger."),
        format!("{lister} lists datasets ({count}) that you publish too, under the name {organisation}. They are counted twice."),
    );
    let remedy = say.of(
        format!("Om de är era: ta över dem med `dela organisations take-over`, och be {lister} bekräfta er. Ange annars att er källa är någon annans katalog."),
        format!("If they are yours, run `dela organisations take-over`, and ask {lister} to confirm you. Otherwise, mark your source as another organisation's catalogue."),
    );
    Problem::new(KIND, &format!("listed-by {subject}"), cause, remedy)
}

fn listed_for_you_problem(subject: &str, lister: &str, count: u64, say: Localiser) -> Problem {
    let cause = say.of(
        format!("{lister} listar era datamängder ({count}) från en katalog. Om ni laddar upp samma data kan de räknas två gånger."),
        format!("{lister} lists your datasets ({count}) from a catalogue. If you upload the same data, they may be counted twice."),
    );
    let remedy = say.of(
        "Ta över dem på sidan Listade organisationer. Kommandot är `dela organisations take-over URL`, med katalogens adress.",
        "Take them over on the page Listed organisations. The command is `dela organisations take-over URL`, with the catalogue's URL.",
    );
    Problem::new(KIND, &format!("yours-listed-by {subject}"), cause, remedy)
}

fn still_listed_problem(subject: &str, lister: &str, count: u64, say: Localiser) -> Problem {
    let cause = say.of(
        format!("{lister} listar fortfarande datamängder ({count}) som ni publicerar, eftersom deras rader annars skulle försvinna ur gemensamma tabeller."),
        format!("{lister} still lists datasets ({count}) that you publish, because their rows would otherwise leave combined tables."),
    );
    let remedy = say.of(
        "Ta över dem på sidan Listade organisationer, så får era datamängder samma filer, specifikationer och kopplingar. Kommandot är `dela organisations take-over`.",
        "Take them over on the page Listed organisations, which gives your datasets the same files, specifications and mappings. The command is `dela organisations take-over`.",
    );
    Problem::new(KIND, &format!("still-listed-by {subject}"), cause, remedy)
}

fn without_source_problem(count: usize, say: Localiser) -> Problem {
    let cause = say.of(
        format!(
            "Listade datamängder ({count}) saknar källa, så varken de eller deras filer uppdateras."
        ),
        format!(
            "Listed datasets ({count}) have no source, so neither they nor their files are updated."
        ),
    );
    let remedy = say.of(
        "Lägg till källan igen som någon annans katalog, eller ta bort organisationen på sidan Listade organisationer. Kommandot är `dela sources add URL --listed`.",
        "Add the source again as another organisation's catalogue, or take the organisation out on the page Listed organisations. The command is `dela sources add URL --listed`.",
    );
    Problem::new(KIND, "without-source", cause, remedy).urgent()
}

fn no_room_problem(count: u64, say: Localiser) -> Problem {
    let cause = say.of(
        format!(
            "Filer i listade datamängder ({count}) får inte plats, och går därför inte att söka i."
        ),
        format!("Files of listed datasets ({count}) do not fit, and so cannot be searched."),
    );
    let remedy = say.of(
        "Lista färre organisationer, eller be om mer utrymme. `dela links --json` visar om det är `listing.disk_bytes` i inställningarna eller er kvot som är slut.",
        "List fewer organisations, or ask for more room. `dela links --json` shows whether the setting `listing.disk_bytes` or your quota is used up.",
    );
    Problem::new(KIND, "no-room", cause, remedy)
}
