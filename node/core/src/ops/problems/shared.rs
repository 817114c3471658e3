//! Problems with the agency's campaigns and specifications, which depend on other members' records.

use super::{Problem, quoted};
use crate::ops::health::Localiser;
use crate::query::{Index, IndexError};

pub(crate) const CAMPAIGN: &str = "campaign";
pub(crate) const SPECIFICATION: &str = "specification";

/// Returns a problem for each running campaign whose specification another member has taken away.
pub(crate) fn campaigns(index: &Index, say: Localiser) -> Result<Vec<Problem>, IndexError> {
    let mut problems = Vec::new();
    for campaign in index.stranded_campaigns()? {
        let title = quoted(&campaign.title);
        let cause = say.of(
            format!(
                "Kampanjen ”{title}” visas inte, eftersom dess specifikation är avpublicerad eller \
                 dess upphovsman har lämnat nätverket."
            ),
            format!(
                "The campaign “{title}” is not shown, because its specification has been withdrawn \
                 or its author has left."
            ),
        );
        let remedy = say.of(
            "Publicera specifikationen själva under samma adress, utifrån dess schemafil eller en \
             tabell som följer den. Om upphovsmannen har lämnat nätverket fortsätter kampanjen då. \
             Avpublicera den annars under Kampanjer.",
            format!(
                "Publish the specification yourselves under the same IRI, from its schema file or \
                 with `dela spec add --from DATASET`. If its author has left, the campaign then \
                 goes on. Otherwise, run `dela campaign withdraw {:.8}`.",
                campaign.id
            ),
        );
        problems.push(Problem::new(CAMPAIGN, &campaign.id, cause, remedy));
    }
    Ok(problems)
}

/// Returns a problem for each of the agency's specifications whose population table is gone.
pub(crate) fn specifications(index: &Index, say: Localiser) -> Result<Vec<Problem>, IndexError> {
    let mut problems = Vec::new();
    // The table may still be on its way.
    if !index.gaps().is_empty() {
        return Ok(problems);
    }
    for specification in index.specifications()? {
        let names_population = !specification.definition.population.dataset.is_empty();
        let is_own = specification.agency == index.own();
        let lacks_population =
            is_own && names_population && index.population_publisher(&specification)?.is_none();
        if !lacks_population {
            continue;
        }

        let title = quoted(&specification.title);
        let cause = say.of(
            format!("Befolkningstabellen för ”{title}” saknas, så ingen kan jämföra per invånare."),
            format!("The population table of “{title}” is missing, so nobody can compare per inhabitant."),
        );
        let remedy = say.of(
            "Välj en annan i en ny version, under Nätverket och Specifikationer.",
            "Choose another in a new version, under Network and Specifications.",
        );
        problems.push(Problem::new(SPECIFICATION, &specification.id.to_string(), cause, remedy));
    }
    Ok(problems)
}
