//! Problems with the links in the agency's datasets.

use dela_protocol::api::{Link, LinkState};

use super::{Problem, quoted};
use crate::links::entry::DeclaredLink;
use crate::links::{LINKS_MAX, Links};
use crate::ops::health::Localiser;

pub(crate) const KIND: &str = "link";

/// Returns the broken links, and those whose files can no longer be shared. A link that has failed
/// for less than two days is not reported, because most outages end by themselves.
pub(crate) fn find(links: &Links, say: Localiser) -> Vec<Problem> {
    let list = links.own_list();
    let mut problems = Vec::new();
    if list.is_on {
        problems.extend(list.links.iter().filter_map(|link| link_problem(link, say)));
        problems.extend(links.own_held().into_iter().filter_map(|link| {
            let cause = not_fetched_cause((quoted(&link.address), quoted(&link.title)), say);
            let remedy = say.of(
            "Det är oklart om filen är offentlig. Ange dess åtkomst i datamängden eller källan.",
            "It is unclear whether the file is public. State its access in the dataset or source.",
        );
            let problem =
                Problem::new(KIND, &format!("{} {}", link.dataset, link.address), cause, remedy);
            Some(problem.about(link.dataset).with_detail(link.held?))
        }));
    }

    problems
        .extend(links.stopped_by_restore().iter().map(|link| unknown_edition_problem(link, say)));
    if links.surplus() > 0 {
        problems.push(too_many_links_problem(links.surplus(), say));
    }
    problems
}

fn too_many_links_problem(surplus: usize, say: Localiser) -> Problem {
    let cause = say.of(
        format!("{surplus} länkar hämtas inte, eftersom gränsen är {LINKS_MAX} länkar."),
        format!("{surplus} links are not fetched, because the limit is {LINKS_MAX} links."),
    );
    let remedy = say.of("Lista färre organisationer.", "List fewer organisations.");
    Problem::new(KIND, "too-many", cause, remedy)
}

fn unknown_edition_problem(link: &DeclaredLink, say: Localiser) -> Problem {
    let name = quoted(&link.file_name);
    let title = quoted(&link.title);
    let cause = say.of(
        format!(
            "{name} i ”{title}” uppdateras inte från sin länk. Filen ändrades efter den återställda \
             säkerhetskopian, och det är okänt om en person gjorde det."
        ),
        format!(
            "{name} in \"{title}\" is not being updated from its link. The file changed after the \
             restored backup, and it is unknown whether a person changed it."
        ),
    );
    let remedy = say.of(
        "Om länken ska gälla: gå tillbaka till en utgåva från före säkerhetskopian, eller ta bort \
         filen. Kontrollera sedan länkarna igen, även om filen ska vara kvar. Kommandot är `dela \
         links on`.",
        "To follow the link, revert to an edition from before the backup, or remove the file. Then \
         check the links again, also if you keep the file. The command is `dela links on`.",
    );
    let subject = format!("restored {} {}", link.dataset, link.address);
    Problem::new(KIND, &subject, cause, remedy).about(link.dataset)
}

fn link_problem(link: &Link, say: Localiser) -> Option<Problem> {
    let names = || (quoted(&link.address), quoted(&link.title));
    let was_shared = link.shared_at.is_some();
    let (cause, remedy) = match link.state {
        LinkState::Gone => broken_cause_and_remedy(names(), say),
        LinkState::NoRoom => {
            let remedy = say.of(
                "Utrymmet för hämtade filer är slut. Höj `link_bytes` i inställningarna.",
                "The space for fetched files is used up. Raise `link_bytes` in the settings.",
            );
            (not_fetched_cause(names(), say), remedy)
        }
        LinkState::TooLarge | LinkState::Refused if was_shared => {
            let remedy = say.of(
                "Läsarna får en äldre utgåva. Orsaken står på sidan Länkar. Se även `dela links`.",
                "Readers get an older edition. The Links page has the reason. See also `dela \
                 links`.",
            );
            (not_fetched_cause(names(), say), remedy)
        }
        _ => return None,
    };
    let problem = Problem::new(KIND, &format!("{} {}", link.dataset, link.address), cause, remedy);
    let problem = problem.urgent_if(link.state == LinkState::Gone).since(link.failing_since);
    Some(problem.about(link.dataset).with_detail(link.reason.clone()))
}

fn broken_cause_and_remedy((address, title): (String, String), say: Localiser) -> (String, String) {
    let cause = say.of(
        format!("Länken {address} i ”{title}” är trasig."),
        format!("The link {address} in \"{title}\" is broken."),
    );
    let remedy = say.of(
        "Rätta adressen i datamängden, eller be den som sköter webbplatsen laga den. \
         Kontrollera sedan länkarna igen. Kommandot är `dela links on`.",
        "Correct the address in the dataset, or ask whoever runs the server to repair it. Then \
         check the links again. The command is `dela links on`.",
    );
    (cause, remedy)
}

fn not_fetched_cause((address, title): (String, String), say: Localiser) -> String {
    say.of(
        format!("Filen på länken {address} i ”{title}” kan inte hämtas."),
        format!("The file at the link {address} in \"{title}\" cannot be fetched."),
    )
}
