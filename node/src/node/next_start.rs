//! Repeats the checks of a start while the node runs.

use dela_core::config::FullConfig;
use dela_core::identity::key_check;
use dela_core::identity::key_file::Passphrase;
use dela_core::membership::CurrentFederation;
use dela_core::ops::problems::next_start::StartCheck;
use dela_os::data_folder;

use super::{check_full, rehearsal};

/// The errors of the settings may quote a secret, so they are not passed on.
const INVALID: &str = "the settings are invalid";

/// Returns the check for a node that has started with these settings.
pub(super) fn check(running: &FullConfig) -> StartCheck {
    let running = running.clone();
    let first_passphrase = passphrase_of(&running);
    StartCheck::new(move || {
        let mut next = running.load_again().map_err(|_| INVALID)?;
        if data_folder::is_rehearsal(&next.base.data) {
            next = rehearsal::isolated_settings(next);
        }
        check_full(&next).map_err(|_| INVALID)?;

        let base = &next.base;
        if base.federation != running.base.federation {
            CurrentFederation::check(
                &base.data,
                base.federation.as_deref(),
                !base.peers.is_empty(),
            )
            .map_err(|error| error.to_string())?;
        }

        // Decrypting is slow on purpose, so the passphrase that worked is not tried again.
        match passphrase_of(&next) {
            passphrase if passphrase == first_passphrase => Ok(()),
            Some(other) => {
                key_check::verify(&base.data, Some(&other)).map_err(|error| error.to_string())
            }
            None => Err("the settings no longer have `passphrase_file`".to_owned()),
        }
    })
}

fn passphrase_of(config: &FullConfig) -> Option<Passphrase> {
    Passphrase::read(config.base.passphrase_file.as_deref()?).ok()
}
