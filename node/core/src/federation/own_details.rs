//! The service that changes the agency's details while the node runs: on the site, in its profile,
//! on its application and in the member list.
//!
//! Invariants: a setting wins over a saved value, and an attempt to change it is refused. If any
//! value is refused, nothing is saved. Saved details take effect at the next start at the latest.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use dela_protocol::federation::card::Card;
use dela_protocol::record::Statement;
use dela_protocol::time::Timestamp;
use parking_lot::Mutex;
use tokio::sync::watch;

use super::council::Council;
use crate::config::Config;
use crate::query::Index;
use crate::site::details::{self, Details, Fault, Field};
use crate::site::tiles::{NO_TILES, is_openstreetmap};
use crate::site::{Logo, Site, profile};
use crate::tasks::{blocking, spawn_state_change};

mod datasets;

/// The agency's new details, for the driver to present to other nodes.
#[derive(Debug, Clone)]
pub struct Introduction {
    pub(crate) profile: Statement,
    /// The card to apply with, if it has changed while the agency is waiting to be admitted.
    pub(crate) application: Option<Card>,
}

/// A change of the logo.
#[derive(Debug, Clone, Default)]
pub enum LogoChange {
    /// The logo stays.
    #[default]
    Keep,
    /// The uploaded logo is removed.
    Remove,
    /// These bytes become the logo.
    Replace(Vec<u8>),
}

/// Why the details were not saved.
#[derive(Debug, thiserror::Error)]
pub enum SaveError {
    /// Some values were refused.
    #[error("some of the agency's details are invalid")]
    Invalid(Vec<(Field, Fault)>),
    /// A file could not be written.
    #[error("cannot save the agency's details: {0}")]
    Disk(#[from] io::Error),
}

/// The details of this node's agency. Cloning shares them.
#[derive(Debug, Clone)]
pub struct OwnDetails(Arc<Shared>);

#[derive(Debug)]
struct Shared {
    folder: PathBuf,
    fixed: Details,
    /// The site as the settings alone describe it.
    configured: Site,
    council: Council,
    state: Mutex<State>,
    /// Held during a change, so that changes take effect in order.
    turn: tokio::sync::Mutex<()>,
    introductions: watch::Sender<Option<Introduction>>,
}

#[derive(Debug)]
struct State {
    saved: Details,
    logo: Option<Logo>,
    site: Arc<Site>,
}

impl State {
    fn new(configured: &Site, saved: Details, logo: Option<Logo>) -> Self {
        let site = Arc::new(configured.clone().with_details(&saved, logo.clone()));
        Self { saved, logo, site }
    }
}

/// Copies the valid texts from `typed` to `saved`, and returns the faults of the others.
fn apply_texts(typed: &Details, fixed: &Details, saved: &mut Details) -> Vec<(Field, Fault)> {
    let mut faults = Vec::new();
    for field in Field::TEXTS {
        let Some(text) = typed.get(field) else { continue };
        match (fixed.get(field), field.read(text)) {
            (Some(fixed_text), _) if fixed_text == text => {}
            (Some(_), _) => faults.push((field, Fault::Fixed)),
            (None, Ok(value)) => saved.set(field, value),
            (None, Err(fault)) => faults.push((field, fault)),
        }
    }
    faults
}

impl OwnDetails {
    /// Reads the saved details. `configured` is the site that the settings describe.
    pub fn open(config: &Config, configured: Site, council: Council) -> Self {
        let folder = config.data.clone();
        let state = State::new(&configured, Details::load(&folder), details::load_logo(&folder));

        let mut fixed = config.fixed_details();
        if let Some(tiles) = configured.tiles() {
            fixed.set(Field::Tiles, Some(tiles.template().to_owned()));
            fixed.set(Field::TilesCredit, Some(tiles.attribution().to_owned()));
        } else if configured.forbids_tiles() {
            fixed.set(Field::Tiles, Some(NO_TILES.to_owned()));
        }

        Self(Arc::new(Shared {
            folder,
            fixed,
            configured,
            council,
            state: Mutex::new(state),
            turn: tokio::sync::Mutex::default(),
            introductions: watch::channel(None).0,
        }))
    }

    #[doc(hidden)]
    pub fn index(&self) -> &Index {
        self.0.council.index()
    }

    /// Returns the number of the agency's recovery keys.
    pub fn recovery_key_count(&self) -> usize {
        self.0.council.recovery_key_count()
    }

    pub(super) fn folder(&self) -> &Path {
        &self.0.folder
    }

    /// Returns the channel on which the driver receives each change.
    pub fn introductions(&self) -> watch::Receiver<Option<Introduction>> {
        self.0.introductions.subscribe()
    }

    /// Returns the site, with the saved details.
    pub fn site(&self) -> Arc<Site> {
        Arc::clone(&self.0.state.lock().site)
    }

    /// Returns the details that the settings give.
    pub fn fixed(&self) -> &Details {
        &self.0.fixed
    }

    /// Returns the details in effect. Without a set or saved name, the published one counts.
    pub fn current(&self) -> Details {
        let mut current = self.0.fixed.over(&self.0.state.lock().saved);
        if current.get(Field::Name).is_none() {
            current.set(Field::Name, self.published_name());
        }
        current
    }

    fn published_name(&self) -> Option<String> {
        profile::chosen_name(self.index().reader(), &self.index().own()).ok().flatten()
    }

    /// Returns whether the agency has a name.
    pub fn is_named(&self) -> bool {
        self.current().get(Field::Name).is_some()
    }

    /// Returns whether changes wait because the node cannot publish at the moment.
    pub fn is_publishing_delayed(&self) -> bool {
        self.index().driver_status().recovery.is_some()
    }

    /// Validates and saves details, and applies them. Fields that `typed` lacks stay as they are.
    pub async fn save(
        &self,
        typed: Details,
        logo: LogoChange,
        now: Timestamp,
    ) -> Result<(), SaveError> {
        let service = self.clone();
        let saving = spawn_state_change(async move { service.save_now(&typed, logo, now).await });
        saving.await.map_err(io::Error::other)?
    }

    async fn save_now(
        &self,
        typed: &Details,
        logo: LogoChange,
        now: Timestamp,
    ) -> Result<(), SaveError> {
        let _turn = self.0.turn.lock().await;
        let (saved, logo) = self.validate(typed, logo)?;

        let service = self.clone();
        blocking(move || {
            details::save_logo(service.folder(), logo.as_ref())?;
            saved.save(service.folder())?;
            *service.0.state.lock() = State::new(&service.0.configured, saved, logo);
            Ok::<_, io::Error>(())
        })
        .await?;

        if let Err(error) = self.introduce(now).await {
            tracing::warn!(error, "saved the agency's details, but could not update its card");
        }
        Ok(())
    }

    /// Returns the details and the logo to save, or the faults of all fields. A fixed value cannot
    /// be changed.
    fn validate(
        &self,
        typed: &Details,
        change: LogoChange,
    ) -> Result<(Details, Option<Logo>), SaveError> {
        let fixed = &self.0.fixed;
        let mut faults = Vec::new();
        let (mut saved, mut logo) = {
            let state = self.0.state.lock();
            (state.saved.clone(), state.logo.clone())
        };

        // An agency must have a name. Without a set or saved one, the published one is saved.
        if fixed.over(&saved).get(Field::Name).is_none() {
            saved.set(Field::Name, self.published_name());
            if saved.get(Field::Name).or(typed.get(Field::Name)).is_none() {
                faults.push((Field::Name, Fault::Missing));
            }
        }

        faults.extend(apply_texts(typed, fixed, &mut saved));

        let needs_credit = saved.get(Field::Tiles).is_some_and(|tiles| !is_openstreetmap(tiles));
        if needs_credit && saved.get(Field::TilesCredit).is_none() {
            faults.push((Field::TilesCredit, Fault::Missing));
        }
        if saved.get(Field::Kind).is_none() {
            saved.set(Field::Kind, fixed.over(&saved).implied_kind().map(str::to_owned));
        }

        match change {
            LogoChange::Keep => {}
            _ if fixed.get(Field::Logo).is_some() => faults.push((Field::Logo, Fault::Fixed)),
            LogoChange::Remove => logo = None,
            LogoChange::Replace(bytes) => match Logo::from_upload(bytes) {
                Ok(new) => logo = Some(new),
                Err(fault) => faults.push((Field::Logo, fault)),
            },
        }
        if faults.is_empty() { Ok((saved, logo)) } else { Err(SaveError::Invalid(faults)) }
    }

    /// Presents the current details to other nodes.
    async fn introduce(&self, now: Timestamp) -> Result<(), String> {
        let council = &self.0.council;
        let current = self.current();
        let profile =
            profile::statement(&self.index().own(), &current).map_err(|error| error.to_string())?;
        let application =
            council.set_card(current.card(), now).map_err(|error| error.to_string())?;

        if !council.publish_profile(profile.clone()).await {
            tracing::info!("the agency's new profile is published as soon as the node may publish");
        }
        // The driver may still hold an earlier profile, which this one must replace.
        self.0.introductions.send_replace(Some(Introduction { profile, application }));
        council.renew_card(now).await.map_err(|error| error.to_string())
    }

    /// Renames a federation of one that was founded before its agency had a name.
    pub async fn replace_placeholder(self, now: Timestamp) {
        let _turn = self.0.turn.lock().await;
        let federation = self.index().live_federation();
        let placeholder = profile::placeholder_name(&self.index().own());
        let is_unnamed =
            federation.members().all(|(_, member)| member.card.statement().name == placeholder);
        if is_unnamed
            && self.is_named()
            && let Err(error) = self.0.council.renew_card(now).await
        {
            tracing::warn!(%error, "could not give the federation the agency's name");
        }
    }
}
