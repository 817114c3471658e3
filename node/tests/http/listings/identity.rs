//! One dataset under several IRIs, and a member that takes over its listings.

use dela_protocol::listing::{Attachment, ListingBody as _};

use super::members::listing_mark;
use super::*;
use crate::http::specifications::sign_as_other_agency;

const SAME_IDENTIFIER: &str = "dct:identifier \"resk-1\"";

#[tokio::test]
async fn a_dataset_that_a_portal_has_under_two_iris_is_listed_once() {
    let mut lister = Lister::new().await;
    let file = lister.serve_file("grannby", LEDGER);
    let twins = ["ett", "tva"].map(|key| {
        ledger(key, GRANNBY)
            .with_file(&file)
            .following_specification()
            .with_property(SAME_IDENTIFIER)
    });

    lister.list(&twins).await;
    lister.check_links().await;

    assert_eq!(lister.sums_by_publisher().await, json!({GRANNBY: LEDGER_SUM}));
    assert_eq!(lister.source_status().await["listing"]["repeated"], 1);
}

#[tokio::test]
async fn two_organisations_may_use_one_identifier() {
    let mut lister = Lister::new().await;
    let aby = ledger("aby", "Aby kommun").with_property(SAME_IDENTIFIER);
    let beby = ledger("beby", "Beby kommun").with_property(SAME_IDENTIFIER);

    lister.list(&[aby, beby]).await;

    assert_eq!(lister.ledger_iris().await, [iri("aby"), iri("beby")]);
}

#[tokio::test]
async fn an_attachment_follows_its_dataset_to_a_new_iri() {
    let mut lister = Lister::with_grannbys_ledger_attached().await;
    let same_file = lister.serve_file("grannby", &ledger_with_own_heading());

    lister.serve_portal(&[ledger("nytt-system", GRANNBY).with_file(&same_file)]);
    lister.harvest().await;
    lister.check_links().await;

    assert_eq!(lister.ledger_iris().await, [iri("nytt-system")]);
    assert_eq!(lister.sums_by_publisher().await, json!({GRANNBY: LEDGER_SUM}));
    assert!(lister.problems_of_kind("listing").await.is_empty());
}

#[tokio::test]
async fn an_attachment_whose_dataset_has_gone_is_a_problem_until_it_is_detached() {
    let lister = Lister::with_grannbys_ledger_attached().await;

    lister.serve_portal(&[ledger("annat", GRANNBY)]);
    lister.harvest().await;
    lister.request("POST", &format!("{}/accept", lister.source)).await;
    let [problem] = lister.problems_of_kind("listing").await.try_into().unwrap();
    assert_contains_all(problem["cause"].as_str().unwrap(), &["has gone from its source"]);

    lister.detach("grannby").await;
    assert!(lister.problems_of_kind("listing").await.is_empty());
}

#[tokio::test]
async fn a_withdrawn_listing_does_not_return_under_any_iri() {
    let mut lister = Lister::new().await;
    let file = lister.serve_file("grannby", LEDGER);
    lister.list(&[ledger("grannby", GRANNBY).with_file(&file), ledger("kvar", GRANNBY)]).await;

    let report =
        lister.request("DELETE", &format!("datasets/{}", lister.dataset_id("grannby"))).await;
    assert!(!report.to_string().contains("source"), "it warns of a return: {report}");

    for key in ["grannby", "nytt-system"] {
        lister.serve_portal(&[ledger(key, GRANNBY).with_file(&file), ledger("kvar", GRANNBY)]);
        lister.harvest().await;
        assert_eq!(lister.ledger_iris().await, [iri("kvar")], "{key}");
    }
}

#[tokio::test]
async fn an_excluded_organisation_does_not_return_under_a_new_name() {
    let mut lister = Lister::new().await;
    lister.list(&[ledger("hamn", "Provhamnen"), ledger("beby", "Beby kommun")]).await;
    lister.exclude("Provhamnen").await;

    lister.serve_portal(&[ledger("hamn", "Port of Prov"), ledger("beby", "Beby kommun")]);
    lister.harvest().await;

    assert_eq!(lister.ledger_iris().await, [iri("beby")]);
}

#[tokio::test]
async fn a_confirmed_members_upload_of_a_listed_file_counts_once() {
    let lister = Lister::with_grannbys_ledger().await;
    lister.member_publishes(ledger("egen", GRANNBY).following_specification());
    lister.member_shares_listed_file_in("egen", |_unchanged| {});
    assert_eq!(lister.sums().await.len(), 2, "the member has another name than Grannby");

    lister.confirm_that_member_is_grannby().await;

    assert_eq!(lister.sums().await, [LEDGER_SUM]);
}

impl Lister {
    /// Lets the other member list this node's dataset, attached with a mapping for its own heading.
    fn member_lists_and_attaches(&self, key: &str, entry: Entry) {
        let listing = self.members_dataset_id(key);
        let mut attachment = Attachment::new(listing);
        attachment.specifications.push(SPECIFICATION.to_owned());
        attachment.columns.push(("Utbetalt".to_owned(), "belopp".to_owned()));

        let mark = listing_mark(listing, OWN_AGENCY, self.now);
        sign_as_other_agency(&self.node, &[mark, attachment.statement()]);
        self.member_publishes(entry);
    }

    async fn turn_link_fetching_on(&self) {
        expect_json(&self.try_send("PUT", "links", json!({"is_on": true})).await);
    }
}

#[tokio::test]
async fn a_new_member_takes_over_its_listings_with_their_mappings() {
    let mut newcomer = Lister::new().await;
    let file = newcomer.serve_file("sjovik", &ledger_with_own_heading());
    let own_ledger = ledger("sjovik", OWN_AGENCY).with_file(&file);

    newcomer.member_lists_and_attaches("sjovik", own_ledger.clone());
    let [problem] = newcomer.problems_of_kind("listing").await.try_into().unwrap();
    assert_contains_all(&problem.to_string(), &["take-over"]);

    let portal = newcomer.serve_portal(&[own_ledger, ledger("beby", "Beby kommun")]);
    let takeover = newcomer.post_json("organisations/takeovers", json!({"address": portal})).await;
    assert_eq!(takeover["datasets"], 1);
    assert_eq!(takeover["attached"], 1);
    assert_eq!(takeover["unmatched"], 0);
    let own_ledgers = format!("q=reskontra&agency={}", newcomer.node.own);
    assert_eq!(newcomer.search_for_field(&own_ledgers, "iri").await, [iri("sjovik")]);

    newcomer.turn_link_fetching_on().await;
    newcomer.check_links().await;
    assert_eq!(newcomer.sums_by_publisher().await, json!({OWN_AGENCY: LEDGER_SUM}));
}

#[tokio::test]
async fn a_members_own_harvested_dataset_stays_attached_through_later_harvests() {
    let mut member = Lister::new().await;
    let content = ledger_with_own_heading();
    let own_ledger = ledger("sjovik", OWN_AGENCY).with_file(&member.serve_file("sjovik", &content));
    let address = member.serve_portal(std::slice::from_ref(&own_ledger));
    member.add_source(json!({"address": address})).await;
    member.turn_link_fetching_on().await;
    member.check_links().await;
    expect_json(&member.try_attach("sjovik", json!({"Utbetalt": "belopp"})).await);

    member.serve_portal(&[own_ledger.with_description("Ny")]);
    member.harvest().await;
    member.serve_file("sjovik", &with_sum_raised_by(&content, 10));
    member.check_links().await;

    assert_eq!(member.sums_by_publisher().await, json!({OWN_AGENCY: LEDGER_SUM + 10}));
}
