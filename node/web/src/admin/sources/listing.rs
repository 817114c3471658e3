//! The fields and the figures that say whose catalogue a source is.

use dela_protocol::api::{Extended, ListingSettings, PublisherCount, SourcePublishers};
use maud::{Html, html};

use crate::admin::AdminUi;
use crate::admin::auth::Fields;
use crate::admin::organisations;
use crate::i18n::language::Localised as _;
use crate::i18n::listings as msg;
use crate::public::table::truncate;

/// A source's settings and the publishers in its last harvest.
pub(super) type Listing = Extended<ListingSettings, SourcePublishers>;

/// Reads the settings from a form. Those that the form does not have are left as they are.
pub(super) fn read(fields: &Fields) -> ListingSettings {
    let lines = |name| {
        let lines = fields.sent(name)?.lines().map(str::trim).filter(|line| !line.is_empty());
        Some(lines.map(str::to_owned).collect())
    };
    let mut settings = ListingSettings::default();
    settings.listed = match fields.value("whose") {
        "listed" => Some(true),
        "own" => Some(false),
        _ => None,
    };
    settings.publishers = lines("publishers");
    settings.excluded_publishers = lines("excluded");
    // An unticked box is not sent, so the list of publishers shows that the form has it.
    if settings.listed == Some(true) && settings.publishers.is_some() {
        settings.copy_files = Some(fields.value("copy_files") == "yes");
    }
    settings
}

/// Returns the settings to show again, with the tick that only a listed source uses.
pub(super) fn as_entered(fields: &Fields) -> ListingSettings {
    let mut settings = read(fields);
    settings.copy_files = settings.publishers.as_ref().map(|_| fields.value("copy_files") == "yes");
    settings
}

fn other_publishers_sentence(ui: &AdminUi<'_>, publishers: &[PublisherCount]) -> Html {
    html! {
        (ui.text(msg::HAS_OTHERS)) " "
        @for (index, publisher) in publishers.iter().enumerate() {
            @if index > 0 { ", " }
            (truncate(&publisher.name)) " (" (ui.language().number(publisher.datasets)) ")"
        }
        ". "
    }
}

/// Shows the fields. `id` keeps them apart from those of other sources on the page.
pub(super) fn fields(
    ui: &AdminUi<'_>,
    id: &str,
    settings: &ListingSettings,
    others: &[PublisherCount],
) -> Html {
    let choices = [
        ("listed", true, msg::OTHERS, msg::OTHERS_MEANS),
        ("own", false, msg::OURS, msg::OURS_MEANS),
    ];
    let lists = [
        ("publishers", &settings.publishers, msg::ONLY, msg::ONLY_HINT),
        ("excluded", &settings.excluded_publishers, msg::EXCLUDED, msg::EXCLUDED_HINT),
    ];

    let has_publisher_lists =
        lists.iter().any(|(_, names, ..)| names.as_ref().is_some_and(|list| !list.is_empty()));
    let copies_files = settings.copy_files != Some(false);

    html! {
        fieldset.field id={ (id) "-whose" } {
            legend { (ui.text(msg::WHOSE)) }
            @if !others.is_empty() { p.hint { (other_publishers_sentence(ui, others)) } }
            @for (value, is_listed, label, explanation) in choices {
                @let field = format!("{id}-{value}");
                div.choice {
                    input id=(field) type="radio" name="whose" value=(value)
                        checked[settings.listed == Some(is_listed)] aria-describedby={ (field) "-hint" };
                    div {
                        label for=(field) { (ui.text(label)) }
                        p.hint id={ (field) "-hint" } { (ui.text(explanation)) }
                    }
                }
            }
        }
        details open[has_publisher_lists] {
            summary { (ui.text(msg::PUBLISHERS)) }
            @for (name, names, label, hint) in lists {
                @let field = format!("{id}-{name}");
                (ui.field(&field, label, Some(hint), &html! {
                    textarea id=(field) name=(name) rows="3" aria-describedby={ (field) "-hint" } {
                        (names.as_deref().unwrap_or_default().join("\n"))
                    }
                }))
            }
            (ui.checkbox(&format!("{id}-copy"), "copy_files", msg::COPY_FILES, copies_files))
        }
    }
}

/// Shows what became of a source's datasets, and warns of others' datasets that count as own.
pub(super) fn figures(ui: &AdminUi<'_>, listing: &Listing) -> Html {
    let SourcePublishers { listing: counts, other_publishers, .. } = &listing.more;
    html! {
        @if let Some(counts) = counts {
            @if listing.base.listed == Some(true) {
                dl.counts {
                    @for (label, count) in [
                        (msg::DATASETS, counts.datasets),
                        (msg::ORGANISATIONS, counts.organisations),
                        (msg::OF_MEMBERS, counts.of_members),
                        (msg::LEFT_OUT, counts.excluded),
                    ] {
                        div { dt { (ui.text(label)) } dd { (ui.language().number(count)) } }
                    }
                }
                p { a href=(ui.path(organisations::PATH)) { (ui.text(msg::NAME)) } }
            }
            @if !counts.unmatched.is_empty() {
                p.warning { (ui.text(msg::UNMATCHED)) " " (truncate(&counts.unmatched.join(", "))) }
            }
        }
        @if !other_publishers.is_empty() {
            p.warning { (other_publishers_sentence(ui, other_publishers)) (ui.text(msg::COUNT_AS_OWN)) }
        }
    }
}
