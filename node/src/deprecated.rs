//! Items of c4f586b that have moved to `dela-catalogue`, kept at their old paths so that programs
//! written against that release still compile.
//!
//! Rust does not warn about a deprecated re-export, only about the modules and functions below.

pub(crate) mod root {
    #[doc(hidden)]
    #[deprecated(note = "use `dela_catalogue::calendar`")]
    pub mod calendar {
        pub use dela_catalogue::calendar::*;
    }

    #[doc(hidden)]
    #[deprecated(note = "use `dela_catalogue::check`")]
    pub mod check {
        pub use dela_catalogue::check::*;
    }

    #[doc(hidden)]
    #[deprecated(note = "use `dela_catalogue::compose`")]
    pub mod compose {
        pub use dela_catalogue::compose::*;
    }

    #[doc(hidden)]
    #[deprecated(note = "use `dela_catalogue::export`")]
    pub mod export {
        pub use dela_catalogue::export::*;
    }

    #[doc(hidden)]
    #[deprecated(note = "use `dela_catalogue::geometry`")]
    pub mod geometry {
        pub use dela_catalogue::geometry::*;
    }

    #[doc(hidden)]
    #[deprecated(note = "use `dela_catalogue::import`")]
    pub mod import {
        pub use dela_catalogue::import::*;
    }

    #[doc(hidden)]
    #[deprecated(note = "use `dela_catalogue::language`")]
    pub mod language {
        pub use dela_catalogue::language::*;
    }

    #[doc(hidden)]
    #[deprecated(note = "use `dela_catalogue::quality`")]
    pub mod quality {
        pub use dela_catalogue::quality::*;
    }

    #[doc(hidden)]
    #[deprecated(note = "use `dela_catalogue::rdf`")]
    pub mod rdf {
        pub use dela_catalogue::rdf::*;
    }

    #[doc(hidden)]
    #[deprecated(note = "use `dela_catalogue::vocabulary`")]
    pub mod vocabulary {
        use std::sync::LazyLock;

        use dela_catalogue::vocabulary as current;
        pub use dela_catalogue::vocabulary::*;

        // These were slices. A reference to the lazily built list coerces to one.
        pub static ACCESS_RIGHTS: &LazyLock<Vec<Concept>> = &current::ACCESS_RIGHTS;
        pub static AVAILABILITIES: &LazyLock<Vec<Concept>> = &current::AVAILABILITIES;
        pub static FREQUENCIES: &LazyLock<Vec<Concept>> = &current::FREQUENCIES;
        pub static HIGH_VALUE_CATEGORIES: &LazyLock<Vec<Concept>> = &current::HIGH_VALUE_CATEGORIES;
        pub static HIGH_VALUE_PARTS: &LazyLock<Vec<Concept>> = &current::HIGH_VALUE_PARTS;
        pub static LANGUAGES: &LazyLock<Vec<Concept>> = &current::LANGUAGES;
        pub static PLACES: &LazyLock<Vec<Concept>> = &current::PLACES;
        pub static PUBLISHER_TYPES: &LazyLock<Vec<Concept>> = &current::PUBLISHER_TYPES;
        pub static THEMES: &LazyLock<Vec<Concept>> = &current::THEMES;
    }
}

pub(crate) mod publish {
    use dela_catalogue::check::{CheckOptions, report};
    use dela_catalogue::import::{self, ImportOptions, Imported};
    use dela_core::publish::PublishError;
    use dela_core::sandbox::ReadError;
    use dela_protocol::api::CheckReport;
    use dela_protocol::id::AgencyId;

    /// Parses and checks a catalogue in this process.
    #[doc(hidden)]
    #[deprecated(note = "use `dela_catalogue::reading::check`")]
    pub fn check(
        bytes: &[u8],
        file: &ImportOptions,
        own: &AgencyId,
        options: CheckOptions,
    ) -> Result<CheckReport, PublishError> {
        let imported =
            import::read(bytes, file, own).map_err(|error| ReadError::Unreadable(error.into()))?;
        Ok(report(&imported, bytes, options))
    }

    /// Checks a catalogue that is already parsed.
    #[doc(hidden)]
    #[deprecated(note = "use `dela_catalogue::check::report`")]
    pub fn check_read(imported: &Imported, bytes: &[u8], options: CheckOptions) -> CheckReport {
        report(imported, bytes, options)
    }
}
