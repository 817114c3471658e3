//! One dataset under several IRIs, and a member that takes over its listings.

use dela_protocol::edition::Editions;
use dela_protocol::id::EntityId;
use dela_protocol::listing::{Attachment, ListingBody as _, Mark, MarkBatch, MarkGroup, Party};
use serde_json::{Value, json};

use super::members::attached_ledger;
use super::{CC0, FOLLOWS, LEDGER, Lister, PREFIXES, SPECIFICATION, catalogue, field_of_each, iri};
use crate::http::specifications::sign_as_other_agency;

const OWNER: &str = "Grannby kommun";

/// The ledger with another heading than the specification has.
fn renamed_ledger() -> String {
    LEDGER.replace("belopp", "Utbetalt")
}

impl Lister {
    async fn listed_iris(&self) -> Vec<String> {
        let mut iris = field_of_each(&json!(self.hits("q=reskontra").await), "iri");
        iris.sort();
        iris
    }

    async fn listing_causes(&self) -> Vec<String> {
        field_of_each(&json!(self.problems("listing").await), "cause")
    }
}

#[tokio::test]
async fn a_dataset_that_a_portal_has_under_two_iris_is_listed_once() {
    let mut lister = Lister::new().await;
    let more = lister.file("grannby", LEDGER, CC0) + FOLLOWS + "; dct:identifier \"resk-1\"";
    let source = lister.list(&["ett", "tva"].map(|key| catalogue(key, OWNER, &more))).await;
    lister.check_links().await;
    // One copy of `LEDGER` adds up to 14.
    assert_eq!(lister.sums().await.0, ["Grannby kommun 14"]);
    assert_eq!(lister.read(&source).await["listing"]["repeated"], 1);
}

#[tokio::test]
async fn two_organisations_may_use_one_identifier() {
    let lister = Lister::new().await;
    let more = "; dct:identifier \"resk-1\"";
    lister
        .list(&[catalogue("aby", "Aby kommun", more), catalogue("beby", "Beby kommun", more)])
        .await;
    assert_eq!(lister.listed_iris().await, [iri("aby"), iri("beby")]);
}

#[tokio::test]
async fn an_attachment_follows_its_dataset_to_a_new_iri() {
    let (mut lister, source) = attached_ledger().await;
    let file = lister.file("grannby", &renamed_ledger(), CC0);
    lister.serve(&[catalogue("nytt-system", OWNER, &file)]);
    lister.harvest(&source).await;
    lister.check_links().await;
    assert_eq!(lister.listed_iris().await, [iri("nytt-system")]);
    assert_eq!(lister.sums().await.0, ["Grannby kommun 14"]);
    assert_eq!(lister.listing_causes().await, [""; 0]);
}

#[tokio::test]
async fn a_lost_attachment_is_a_problem_until_it_is_detached() {
    let (lister, source) = attached_ledger().await;
    lister.serve(&[catalogue("annat", OWNER, "")]);
    lister.harvest(&source).await;
    lister.change("POST", &format!("{source}/accept"), Value::Null).await;
    let [cause] = lister.listing_causes().await.try_into().unwrap();
    assert!(cause.contains("has gone from its source"), "{cause}");

    let dataset = lister.id("grannby");
    let specification = &lister.specification;
    let detach = format!("attachments/{dataset}?specification={specification}");
    lister.change("DELETE", &detach, Value::Null).await;
    assert_eq!(lister.listing_causes().await, [""; 0]);
}

#[tokio::test]
async fn a_withdrawn_listing_returns_under_no_iri() {
    let lister = Lister::new().await;
    let file = lister.file("grannby", LEDGER, CC0);
    let other = catalogue("kvar", OWNER, "");
    let source = lister.list(&[catalogue("grannby", OWNER, &file), other.clone()]).await;
    let report =
        lister.change("DELETE", &format!("datasets/{}", lister.id("grannby")), Value::Null).await;
    assert!(!report.to_string().contains("source"), "{report}");

    for key in ["grannby", "nytt-system"] {
        lister.serve(&[catalogue(key, OWNER, &file), other.clone()]);
        lister.harvest(&source).await;
        assert_eq!(lister.listed_iris().await, [iri("kvar")], "{key}");
    }
}

#[tokio::test]
async fn an_excluded_organisation_does_not_return_under_a_new_name() {
    let lister = Lister::new().await;
    let other = catalogue("beby", "Beby kommun", "");
    let source = lister.list(&[catalogue("hamn", "Provhamnen", ""), other.clone()]).await;
    lister.change("POST", "organisations/exclusions", json!({"organisation": "Provhamnen"})).await;
    lister.serve(&[catalogue("hamn", "Port of Prov", ""), other]);
    lister.harvest(&source).await;
    assert_eq!(lister.listed_iris().await, [iri("beby")]);
}

#[tokio::test]
async fn a_confirmed_members_upload_of_a_listed_file_counts_once() {
    let (lister, _) = Lister::with_ledger().await;
    let node = &lister.node;
    let turtle = PREFIXES.to_owned() + &catalogue("egen", OWNER, FOLLOWS);
    node.world().other_publishes(&turtle);
    let dataset = EntityId::of(&node.other, &iri("egen"));
    let editions = node.index.editions(&node.own, &lister.id("grannby")).unwrap().unwrap();
    sign_as_other_agency(node, &[Editions { dataset, ..editions }.statement()]);

    assert_eq!(lister.sums().await.0.len(), 2, "the member has another name");

    lister.confirm().await;
    let (sums, _) = lister.sums().await;
    assert!(sums.len() == 1 && sums[0].ends_with(" 14"), "{sums:?}");
}

#[tokio::test]
async fn a_new_member_is_told_of_its_listings_and_takes_them_over_with_their_mappings() {
    const OWN: &str = "Sjöviks kommun";
    let mut member = Lister::new().await;
    let file = member.file("sjovik", &renamed_ledger(), CC0);
    let own = catalogue("sjovik", OWN, &file);

    // The other agency lists this member's dataset, and has attached it with a mapping.
    let node = &member.node;
    let listing = EntityId::of(&node.other, &iri("sjovik"));
    let mut group = MarkGroup::default();
    group.origin.publisher = Party::named(OWN);
    group.origin.owner = Party::named(OWN);
    group.entries.push(Mark::new(listing, member.now, true));
    let mut marks = MarkBatch::default();
    marks.groups.push(group);
    let mut attachment = Attachment::new(listing);
    attachment.specifications.push(SPECIFICATION.to_owned());
    attachment.columns.push(("Utbetalt".to_owned(), "belopp".to_owned()));
    sign_as_other_agency(node, &[marks.statement(), attachment.statement()]);
    node.world().other_publishes(&format!("{PREFIXES}{own}"));
    let [told] = member.problems("listing").await.try_into().unwrap();
    assert!(told.to_string().contains("take-over"), "{told}");

    // The member takes over from a portal that also has another publisher's dataset.
    let address = member.serve(&[own, catalogue("beby", "Beby kommun", "")]);
    let report =
        member.change("POST", "organisations/takeovers", json!({"address": address})).await;
    assert_eq!([&report["datasets"], &report["attached"], &report["unmatched"]], [1, 1, 0]);
    let own_datasets = member.hits(&format!("q=reskontra&agency={}", member.node.own)).await;
    assert_eq!(field_of_each(&json!(own_datasets), "iri"), [iri("sjovik")]);

    member.change("PUT", "links", json!({"is_on": true})).await;
    member.check_links().await;
    assert_eq!(member.sums().await.0, ["Sjöviks kommun 14"]);
}

#[tokio::test]
async fn a_members_own_harvested_dataset_stays_attached_through_later_harvests() {
    let mut member = Lister::new().await;
    let file = member.file("sjovik", &renamed_ledger(), CC0);
    let address = member.serve(&[catalogue("sjovik", "Sjöviks kommun", &file)]);
    let source = member.add(json!({"address": address})).await;
    member.change("PUT", "links", json!({"is_on": true})).await;
    member.check_links().await;
    let dataset = member.id("sjovik").to_string();
    let columns = json!({"Utbetalt": "belopp"});
    let new = json!({"dataset": dataset, "specification": SPECIFICATION, "columns": columns});
    member.change("POST", "attachments", new).await;

    member.serve(&[catalogue("sjovik", "Sjöviks kommun", &(file + "; dct:description \"Ny\""))]);
    member.harvest(&source).await;
    member.file("sjovik", &renamed_ledger().replace(";10", ";20"), CC0);
    member.check_links().await;
    assert_eq!(member.sums().await.0, ["Sjöviks kommun 24"]);
}
