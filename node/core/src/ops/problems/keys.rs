//! Problems with the agency's keys.

use std::fs;
use std::path::Path;

use dela_os::data_folder;
use dela_protocol::agency::Agency;

use super::Problem;
use crate::identity::{self, key_check, key_file};
use crate::ops::health::Localiser;

pub(crate) const KIND: &str = "key";

/// Returns whether the agency has replaced the key in a data folder. `known` has the key statements
/// in the store, which include those from peers.
pub(crate) fn is_replaced(folder: &Path, known: &Agency) -> bool {
    // The public status calls this, so the usual case verifies no signatures.
    let Some((last, earlier)) = known.statements().split_last() else { return false };
    if earlier.is_empty() {
        return false;
    }
    let file = folder.join(identity::rotation_name(earlier.len()));
    if fs::read(file).is_ok_and(|statement| statement == *last) {
        return false;
    }
    identity::stated(folder)
        .is_ok_and(|local| local.id() == known.id() && known.preferred(&local).is_gt())
}

/// Returns the problems with the keys in a data folder.
pub(crate) fn find(folder: &Path, known: Option<&Agency>, say: Localiser) -> Vec<Problem> {
    let replaced = known
        .filter(|known| is_replaced(folder, known))
        .map(|known| replaced_key_problem(known, say));
    let others = [
        unusable_key_problem(folder, say),
        unencrypted_keys_problem(folder, say),
        recovery_notice(folder, say),
    ];
    replaced.into_iter().chain(others.into_iter().flatten()).collect()
}

/// Names what peers do not return after a recovery into an empty folder, until the first backup.
fn recovery_notice(folder: &Path, say: Localiser) -> Option<Problem> {
    if !folder.join(data_folder::RECOVERED).exists() || folder.join(data_folder::BACKED_UP).exists()
    {
        return None;
    }
    let cause = say.of(
        "Organisationen återställdes med nya nycklar i en tom datamapp. Andra webbplatser lämnar inte \
         tillbaka era uppgifter, källor, schemalagda hämtningar, åtkomstnycklar eller länkkontrollen.",
        "The agency was recovered with new keys in an empty data folder. Peers do not return its \
         details, sources, jobs, tokens or link checking.",
    );
    let remedy = say.of(
        "Lägg in dem igen. Om `dela links` sedan visar en länk som manuell: ta bort dess fil och kör \
         `dela links on`. Gör till sist en säkerhetskopia, så försvinner det här meddelandet.",
        "Set them up again. If `dela links` then shows a link as manual, remove its file and run \
         `dela links on`. Finally make a backup, which ends this notice.",
    );
    Some(Problem::new(KIND, "recovered", cause, remedy))
}

fn replaced_key_problem(known: &Agency, say: Localiser) -> Problem {
    let cause = say.of(
        "Organisationen har bytt nyckel, och den här webbplatsen har bara den gamla. Den kan \
         varken publicera eller dra tillbaka något.",
        "The agency has replaced its key, and this node has only the old one. It can neither \
         publish nor withdraw anything.",
    );
    let remedy = say.of(
        "Det hjälper inte att vänta. Återställ en säkerhetskopia från efter nyckelbytet. Om ingen \
         finns, eller om ni inte själva bytte nyckel: använd återställningsnycklarna med `delad \
         recovery`.",
        "Waiting does not help. Restore a backup from after the key change. If there is none, or \
         if you did not change the key: use the recovery keys with `delad recovery`.",
    );
    Problem::new(KIND, "replaced", cause, remedy).urgent().since(known.current().issued_at)
}

fn unusable_key_problem(folder: &Path, say: Localiser) -> Option<Problem> {
    let error = key_check::verify(folder, None).err()?;
    let cause = say.of(
        "En av organisationens nyckelfiler saknas, är skadad eller kan läsas av andra.",
        "One of the agency's key files is missing, damaged or readable by others.",
    );
    let remedy = say.of(
        "Starta inte om webbplatsen förrän filen är lagad eller hämtad från en säkerhetskopia. \
         Se `delad keys`.",
        "Do not restart the node until the file is repaired or copied from a backup. See `delad \
         keys`.",
    );
    Some(Problem::new(KIND, "unusable", cause, remedy).urgent().with_detail(error.to_string()))
}

/// Encryption is optional, but one unencrypted key defeats the encryption of the others.
fn unencrypted_keys_problem(folder: &Path, say: Localiser) -> Option<Problem> {
    let names = key_check::key_files(folder).ok()?;
    let (encrypted, plain): (Vec<_>, Vec<_>) =
        names.into_iter().partition(|name| key_file::is_locked(&folder.join(name)));
    if encrypted.is_empty() || plain.is_empty() {
        return None;
    }
    let names = plain.join(", ");
    let cause = say.of(
        format!("Några av organisationens nycklar är inte krypterade: {names}."),
        format!("Some of the agency's keys are not encrypted: {names}."),
    );
    let remedy = say.of(
        "Stoppa webbplatsen och kör `delad keys encrypt`, eller radera kopior som inte behövs.",
        "Stop the node and run `delad keys encrypt`, or delete any copies that are not needed.",
    );
    Some(Problem::new(KIND, "unencrypted", cause, remedy))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_recovered_folder_is_a_problem_until_its_first_backup() {
        let folder = tempfile::tempdir().unwrap();
        let english = Localiser(dela_catalogue::language::Language::English);
        let has_problem = || recovery_notice(folder.path(), english).is_some();
        assert!(!has_problem());

        fs::write(folder.path().join(data_folder::RECOVERED), "").unwrap();
        assert!(has_problem());

        fs::write(folder.path().join(data_folder::BACKED_UP), "").unwrap();
        assert!(!has_problem());
    }
}
