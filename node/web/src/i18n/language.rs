//! Localisation (i18n): language negotiation, number formatting and the texts shared by all pages.

use axum::http::HeaderMap;
use axum::http::header::ACCEPT_LANGUAGE;
pub(crate) use dela_catalogue::language::Language;
use dela_catalogue::language::words;
use dela_protocol::api::{AgencyState, DatasetKind, Sort};
use dela_protocol::dcat::Text;
use dela_search::{Term, kind_words};

/// Language negotiation, number formats and labels for a page's language.
pub(crate) trait Localised: Sized + Copy {
    /// Chooses the language by the `lang` parameter, then by `Accept-Language`, and defaults to
    /// Swedish.
    fn choose(asked: Option<&str>, headers: &HeaderMap) -> Self;

    /// Returns the other supported language.
    fn other(self) -> Self;

    /// Returns the shared texts in this language.
    fn words(self) -> &'static Words;

    /// Chooses the best of several translations. Also returns its language tag if it differs from
    /// the page's, for the `lang` attribute.
    fn choose_text(self, texts: &[Text]) -> Option<(&str, Option<&str>)>;

    /// Formats an integer with thousands separators.
    fn number(self, number: u64) -> String;

    /// Formats a number with a fixed number of decimals.
    fn decimal(self, number: f64, decimals: usize) -> String;

    /// Returns the label of a kind of entry.
    fn kind(self, kind: DatasetKind) -> &'static str;

    /// Returns the label of a catalogue's state.
    fn state(self, state: AgencyState) -> &'static str;

    /// Returns the label of a sort order.
    fn sort(self, sort: Sort) -> &'static str;

    /// Returns the label of a search facet.
    fn facet(self, term: Term) -> &'static str;
}

impl Localised for Language {
    fn choose(asked: Option<&str>, headers: &HeaderMap) -> Self {
        match asked {
            Some("sv") => return Self::Swedish,
            Some("en") => return Self::English,
            _ => {}
        }
        let accepted = headers.get(ACCEPT_LANGUAGE).and_then(|value| value.to_str().ok());
        match accepted {
            None => Self::Swedish,
            Some(tags) => match Self::accepted(tags) {
                Some(language) => language,
                None if tags.trim().is_empty() || tags.contains('*') => Self::Swedish,
                // A visitor who accepts neither language is more likely to read English.
                None => Self::English,
            },
        }
    }

    fn other(self) -> Self {
        match self {
            Self::Swedish => Self::English,
            Self::English => Self::Swedish,
        }
    }

    fn words(self) -> &'static Words {
        match self {
            Self::Swedish => &SWEDISH,
            Self::English => &ENGLISH,
        }
    }

    fn choose_text(self, texts: &[Text]) -> Option<(&str, Option<&str>)> {
        let text = Text::in_languages(texts, &self.preferred())?;
        let language = texts.iter().find(|found| found.text == text)?.language.as_deref();
        let differs = |tag: &&str| tag.split('-').next() != Some(self.tag());
        Some((text, language.filter(differs)))
    }

    fn number(self, number: u64) -> String {
        let separator = match self {
            Self::Swedish => '\u{a0}',
            Self::English => ',',
        };
        let digits = number.to_string();
        let mut text = String::with_capacity(digits.len() * 2);
        for (index, digit) in digits.chars().enumerate() {
            if index > 0 && (digits.len() - index).is_multiple_of(3) {
                text.push(separator);
            }
            text.push(digit);
        }
        text
    }

    fn decimal(self, number: f64, decimals: usize) -> String {
        let text = format!("{number:.decimals$}");
        match self {
            Self::Swedish => text.replace('.', ","),
            Self::English => text,
        }
    }

    fn kind(self, kind: DatasetKind) -> &'static str {
        kind_words(kind, self)
    }

    fn state(self, state: AgencyState) -> &'static str {
        match (self, state) {
            (Self::Swedish, AgencyState::Complete) => "Hela katalogen finns här",
            (Self::Swedish, AgencyState::CatchingUp) => "Uppdateras",
            (Self::Swedish, AgencyState::Stale) => "Inte bekräftad i tid",
            (Self::Swedish, AgencyState::Withheld) => "Ändringar går inte att hämta",
            (Self::Swedish, AgencyState::Conflicting) => "Två versioner säger emot varandra",
            (Self::English, AgencyState::Complete) => "Catalogue complete",
            (Self::English, AgencyState::CatchingUp) => "Updating",
            (Self::English, AgencyState::Stale) => "Confirmation overdue",
            (Self::English, AgencyState::Withheld) => "Changes cannot be fetched",
            (Self::English, AgencyState::Conflicting) => "Conflicting versions",
        }
    }

    fn sort(self, sort: Sort) -> &'static str {
        match (self, sort) {
            (Self::Swedish, Sort::Relevance) => "Bästa träff",
            (Self::Swedish, Sort::Modified) => "Senast ändrad",
            (Self::Swedish, Sort::Title) => "Titel",
            (Self::English, Sort::Relevance) => "Best match",
            (Self::English, Sort::Modified) => "Last updated",
            (Self::English, Sort::Title) => "Title",
        }
    }

    fn facet(self, term: Term) -> &'static str {
        let both = match term {
            Term::Agency => words("Organisation", "Agency"),
            Term::Publisher => words("Utgivare", "Publisher"),
            Term::Theme => words("Ämne", "Theme"),
            Term::Format => words("Format", "Format"),
            Term::Licence | Term::LicenceId => words("Licens", "Licence"),
            Term::AccessRights => words("Åtkomst", "Access"),
            Term::Frequency => words("Uppdateras", "Update frequency"),
            Term::HighValue => words("Värdefulla datamängder", "High-value datasets"),
            Term::Api => words("API", "API"),
            Term::Language => words("Språk", "Language"),
            Term::Quality => words("Beskrivningens kvalitet", "Quality of the description"),
            Term::Kind => words("Typ", "Type"),
            Term::Package => words("Namn i CKAN", "Name in CKAN"),
            Term::Tag => words("Nyckelord", "Keyword"),
            Term::Refers => words("Hör till", "Belongs to"),
            Term::ConformsTo => words("Specifikation", "Specification"),
            Term::Address => words("Ord i adressen", "Word in the web address"),
            Term::Note => words("Typ av inlägg", "Type of note"),
            Term::About => words("Handlar om", "About"),
        };
        both.text(self)
    }
}

/// Makes the words of the page from pairs, Swedish and English.
macro_rules! pairs {
    ($($name:ident: $swedish:literal, $english:literal;)*) => {
        /// The words of the page, in one language.
        #[derive(Debug)]
        pub(crate) struct Words {
            $(pub $name: &'static str,)*
        }
        static SWEDISH: Words = Words { $($name: $swedish,)* };
        static ENGLISH: Words = Words { $($name: $english,)* };
    };
}

pairs! {
    tagline:
        "Öppna data, direkt från dem som publicerar dem",
        "Open data, straight from the agencies that publish it";
    skip: "Hoppa till innehållet", "Skip to main content";
    datasets: "Datamängder", "Datasets";
    datasets_short: "Data", "Data";
    notes_short: "Frågor", "Questions";
    agencies: "Organisationer", "Agencies";
    main_navigation: "Huvudmeny", "Main menu";
    other_language: "In English", "På svenska";
    search_label: "Sök öppna data", "Search open data";
    search_button: "Sök", "Search";
    sort_label: "Sortera efter", "Sort by";
    filters: "Filtrera", "Filter";
    remove_filter: "Ta bort filtret", "Remove filter";
    remove_all: "Rensa alla filter", "Clear all filters";
    hit: "träff", "result";
    hits: "träffar", "results";
    hits_for: "för", "for";
    no_hits: "Inga träffar", "No results";
    no_hits_hint:
        "Pröva färre eller andra ord, eller ta bort ett filter.",
        "Try fewer or different words, or remove a filter.";
    passed_on_by: "genom", "via";
    none_has_all:
        "Ingen träff innehåller alla dina sökord. Här är de som innehåller flest, eller liknande ord.",
        "No results match all your words. These match most of them, or similar words.";
    so_many_have_all:
        "har alla dina ord och står först. Sedan följer de närmaste träffarna.",
        "matched all your words. Full matches come first, then the closest matches.";
    by_theme: "Eller bläddra efter ämne:", "Or browse by theme:";
    without_filters: "Sök utan filter", "Search without filters";
    show_all: "Visa allt", "Show everything";
    did_you_mean: "Menade du", "Did you mean";
    nothing_for: "Inga träffar för", "No results for";
    shown_instead: "Du ser träffar för", "Showing results for";
    has_table: "Tabell", "Table";
    more_filters: "Fler filter", "More filters";
    empty: "Här finns inga datamängder än", "There are no datasets here yet";
    next: "Nästa sida", "Next page";
    first: "Till första sidan", "Back to the first page";
    paging: "Sidor", "Pages";
    updated: "Ändrad", "Updated";
    stale: "Inte bekräftad i tid", "Confirmation overdue";
    stale_long:
        "Organisationen har inte bekräftat sin katalog i tid, så uppgifterna kan vara inaktuella. \
         Kontakta organisationen om du är osäker.",
        "The agency did not confirm its catalogue on time, so this information may be out of date. \
         If you are not sure, contact the agency.";
    distributions: "Hämta data", "Get the data";
    no_distributions:
        "Inga filer eller tjänster är angivna. Fråga organisationen hur du får tag på uppgifterna.",
        "No files or services are listed. Ask the agency how to get the data.";
    download: "Ladda ner", "Download";
    service_address: "Tjänstens adress", "Service address";
    about: "Om", "About";
    publisher: "Organisation", "Agency";
    licence: "Licens", "Licence";
    no_licence: "Inte angiven", "Not stated";
    theme: "Ämne", "Theme";
    keywords: "Nyckelord", "Keywords";
    contact: "Kontakt", "Contact";
    no_contact:
        "Inte angiven. Se organisationens webbplats.",
        "Not stated. See the agency's website.";
    more: "Mer information", "More information";
    period: "Tidsperiod", "Time period";
    place: "Område", "Area";
    identifier: "Identifierare", "Identifier";
    trust: "Vem står bakom?", "Who is behind this?";
    verified: "Verifierad avsändare", "Verified source";
    verified_long:
        "Organisationen har signerat beskrivningen, och den är oförändrad. Den här webbplatsen har \
         kontrollerat signaturen.",
        "The agency signed this description and it has not been altered. This site has checked the \
         signature.";
    signed_by: "Signerad av", "Signed by";
    signed_at: "Signerad", "Signed on";
    technical: "Tekniska uppgifter", "Technical details";
    key: "Nyckel", "Key";
    record: "Postens id", "Record ID";
    unlisted:
        "till finns i den fullständiga, maskinläsbara beskrivningen",
        "more in the full, machine-readable description";
    position: "Löpnummer", "Sequence number";
    epoch: "epok", "epoch";
    copy_record: "Kopiera postens id", "Copy record ID";
    copied: "Kopierat", "Copied";
    confirmed: "Senast bekräftad", "Last confirmed";
    proof: "Bevis (JSON)", "Proof (JSON)";
    signed_bytes: "Signerad beskrivning (COSE)", "Signed description (COSE)";
    as_data: "Beskrivningen i andra format", "This description in other formats";
    untitled: "Utan titel", "Untitled";
    no_description: "Beskrivning saknas.", "No description.";
    agency_datasets: "Datamängder", "Datasets";
    follow_agency: "Följ organisationen som flöde (Atom)", "Follow this agency as a feed (Atom)";
    follow_search: "Följ sökningen som flöde (Atom)", "Follow this search as a feed (Atom)";
    own: "den här webbplatsen", "this site";
    state: "Status", "Status";
    name: "Namn", "Name";
    records: "Poster", "Records";
    agency_id: "Id", "ID";
    digest: "Kontrollsumma", "Digest";
    catching_up: "av katalogerna hämtas fortfarande", "of the catalogues still being fetched";
    recovering:
        "Webbplatsen återställer sin egen katalog",
        "This site is restoring its own catalogue";
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_address_decides_then_the_browser_then_swedish() {
        let headers = |accept: &str| {
            let mut headers = HeaderMap::new();
            headers.insert(ACCEPT_LANGUAGE, accept.parse().unwrap());
            headers
        };
        let german = headers("de-DE,de;q=0.9");
        assert_eq!(Language::choose(None, &HeaderMap::new()), Language::Swedish);
        assert_eq!(Language::choose(None, &headers("sv-SE,en;q=0.5")), Language::Swedish);
        assert_eq!(Language::choose(None, &german), Language::English);
        assert_eq!(Language::choose(Some("sv"), &german), Language::Swedish);
    }

    #[test]
    fn thousands_stand_apart() {
        assert_eq!(Language::English.number(1_159), "1,159");
        assert_eq!(Language::English.number(999), "999");
        assert_eq!(Language::Swedish.number(1_000_000), "1\u{a0}000\u{a0}000");
    }
}
