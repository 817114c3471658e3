//! Listed datasets that another member lists too, or publishes itself.

use dela_protocol::edition::Editions;
use dela_protocol::id::FileId;
use dela_protocol::listing::{
    ListingBody as _, Mark, MarkBatch, MarkGroup, NO_LONGER_LISTED, Party,
};
use dela_protocol::record::Statement;

use super::*;
use crate::http::specifications::sign_as_other_agency;

/// Returns the statement that marks a record as a listing of this publisher's dataset.
pub(super) fn listing_mark(dataset: EntityId, publisher: &str, since: Timestamp) -> Statement {
    let mut group = MarkGroup::default();
    group.origin.publisher = Party::named(publisher);
    group.origin.owner = Party::named(publisher);
    group.entries.push(Mark::new(dataset, since, true));
    let mut batch = MarkBatch::default();
    batch.groups.push(group);
    batch.statement()
}

impl Lister {
    /// Gives a dataset of the other member the lister's copy of Grannby's file, changed by `edit`.
    pub(super) fn member_shares_listed_file_in(&self, key: &str, edit: impl Fn(&mut Editions)) {
        let listed = self.node.index.editions(&self.node.own, &self.dataset_id("grannby"));
        let dataset = self.members_dataset_id(key);
        let mut editions = Editions { dataset, ..listed.unwrap().unwrap() };
        edit(&mut editions);
        sign_as_other_agency(&self.node, &[editions.statement()]);
    }

    fn member_publishes_same_ledger_with_edited_file(&self, edit: impl Fn(&mut Editions)) {
        self.member_publishes(ledger("grannby", GRANNBY).following_specification());
        self.member_shares_listed_file_in("grannby", edit);
    }

    /// Lets the other member publish Grannby's dataset, with the same IRI and the same file.
    fn member_publishes_same_ledger(&self) {
        self.member_publishes_same_ledger_with_edited_file(|_| {});
    }

    /// Lets the other member list Grannby's dataset, later than this node did.
    fn member_lists_same_ledger(&self) {
        let later = Timestamp::parse_rfc3339("2099-01-01T00:00:00Z").unwrap();
        let mark = listing_mark(self.members_dataset_id("grannby"), GRANNBY, later);
        sign_as_other_agency(&self.node, &[mark]);
        self.member_publishes_same_ledger();
    }

    async fn answer_claim(&self, answer: Value) -> Value {
        self.post_json("organisations/confirmations", answer).await
    }

    pub(super) async fn confirm_that_member_is_grannby(&self) -> Value {
        self.answer_claim(json!({"member": self.node.other.to_string(), "organisation": GRANNBY}))
            .await
    }

    async fn claims(&self) -> Value {
        self.get_json("organisations").await["claims"].take()
    }

    async fn ledger_ids(&self) -> Vec<String> {
        self.search_for_field("q=reskontra", "id").await
    }
}

async fn assert_listing_has_given_way_to_members_dataset(lister: &Lister) {
    let listing = lister.dataset_id("grannby");
    let members = lister.members_dataset_id("grannby").to_string();
    assert_eq!(lister.ledger_ids().await, [&*members]);
    assert_eq!(lister.sums().await, [LEDGER_SUM]);

    for view in ["", "/embed"] {
        let moved = get(&lister.node, &format!("/dataset/{listing}{view}")).await;
        assert_contains_all(moved.header("location"), &[&format!("/dataset/{members}{view}")]);
    }

    let gone = get(&lister.node, &format!("/api/v1/datasets/{listing}")).await;
    assert_eq!(gone.status, 410);
    assert_contains_all(&gone.text(), &[&members]);
}

#[tokio::test]
async fn a_claim_displaces_nothing_until_the_lister_confirms_it() {
    let lister = Lister::with_grannbys_ledger().await;
    let member = lister.node.other.to_string();

    // The member claims the dataset by publishing it under the same IRI.
    lister.member_publishes_same_ledger();
    assert_eq!(lister.ledger_ids().await.len(), 2);
    assert!(lister.sums_have_warning("listed-and-published").await);
    assert_eq!(lister.problems_of_kind("listing").await.len(), 1);
    assert_eq!(lister.claims().await[0]["is_likely"], false);

    lister.answer_claim(json!({"member": member, "deny": true})).await;
    assert_eq!(lister.problems_of_kind("listing").await.len(), 0);
    assert_eq!(lister.ledger_ids().await.len(), 2);

    let confirmation = lister.answer_claim(json!({"member": member})).await;
    assert_eq!(confirmation["withdrawn"], 1);
    assert_eq!(confirmation["without_rows"], 0);
    assert_listing_has_given_way_to_members_dataset(&lister).await;

    // A new harvest does not bring the listing back.
    lister.serve_portal(&[ledger("grannby", GRANNBY).with_description("Ny")]);
    lister.harvest().await;
    assert_listing_has_given_way_to_members_dataset(&lister).await;
}

#[tokio::test]
async fn a_members_own_dataset_in_a_portal_is_not_listed_again() {
    let mut lister = Lister::new().await;
    let in_the_network = ledger("alv", "Myndigheten för älvar");
    let only_in_the_portal = ledger("flod", "Myndigheten för älvar");
    lister.member_publishes(in_the_network.clone());

    lister.list(&[in_the_network, only_in_the_portal]).await;

    let listed = lister.search_for_field(&format!("listed_by={}", lister.node.own), "iri").await;
    assert_eq!(listed, [iri("flod")]);
}

#[tokio::test]
async fn two_listings_of_one_dataset_count_once_and_say_if_their_files_differ() {
    let lister = Lister::with_grannbys_ledger().await;

    lister.member_lists_same_ledger();
    assert_eq!(lister.ledger_ids().await, [lister.dataset_id("grannby").to_string()]);
    assert_eq!(lister.get_json("organisations").await["organisations"][0]["datasets"], 1);
    assert_eq!(lister.sums_by_publisher().await, json!({GRANNBY: LEDGER_SUM}));
    assert!(!lister.sums_have_warning("listings-differ").await);

    // Only a search that is sorted by id shows both listings.
    let all_iris = lister.search_for_field("sort=id&limit=100", "iri").await;
    assert_eq!(all_iris.iter().filter(|found| **found == iri("grannby")).count(), 2);

    lister.member_publishes_same_ledger_with_edited_file(|editions| {
        editions.files[0].editions[0].file = FileId::from_bytes([7; 32]);
    });
    assert_eq!(lister.sums_by_publisher().await, json!({GRANNBY: LEDGER_SUM}));
    assert!(lister.sums_have_warning("listings-differ").await);
}

#[tokio::test]
async fn a_listing_stays_until_the_members_dataset_has_its_rows() {
    let lister = Lister::with_grannbys_ledger().await;

    for without_file in
        [ledger("grannby", GRANNBY), ledger("grannby", GRANNBY).following_specification()]
    {
        lister.member_publishes(without_file);
        let too_early = lister.confirm_that_member_is_grannby().await;
        assert_eq!(too_early["withdrawn"], 0);
        assert_eq!(too_early["waiting"], 1);
        lister.harvest().await;
        assert_eq!(lister.sums().await, [LEDGER_SUM]);
    }

    lister.member_publishes_same_ledger();
    let with_rows = lister.confirm_that_member_is_grannby().await;
    assert_eq!(with_rows["withdrawn"], 1);
}

#[tokio::test]
async fn a_confirmed_member_takes_over_a_listing_with_the_same_file_under_another_iri() {
    let mut lister = Lister::new().await;
    let file = lister.serve_file("grannby", LEDGER);
    lister.list(&[ledger("grannby", GRANNBY).with_file(&file), ledger("kvar", GRANNBY)]).await;
    lister.member_publishes(ledger("nytt-system", GRANNBY).with_file(&file));
    assert_eq!(lister.claims().await, json!([]), "anybody can link to a file");

    let report = lister.confirm_that_member_is_grannby().await;

    assert_eq!(report["withdrawn"], 1, "{report}");
    assert_eq!(report["unmatched"], 1, "{report}");
    let old_page = get(&lister.node, &format!("/dataset/{}", lister.dataset_id("grannby"))).await;
    let successor = lister.members_dataset_id("nytt-system");
    assert_eq!(old_page.header("location"), format!("/dataset/{successor}"));
}

#[tokio::test]
async fn a_members_withdrawal_ends_a_listing_unless_it_only_ends_the_members_own_listing() {
    let lister = Lister::with_grannbys_ledger().await;

    for (reason, listings_withdrawn) in [(NO_LONGER_LISTED, 0), ("Fel i filen", 1)] {
        sign_as_other_agency(&lister.node, &[Statement::withdraw(&iri("grannby"), reason)]);

        let report = lister.confirm_that_member_is_grannby().await;

        assert_eq!(report["withdrawn"], listings_withdrawn, "{reason}");
    }
}

#[tokio::test]
async fn a_listing_stays_until_the_members_file_serves_the_mapped_columns() {
    let lister = Lister::with_grannbys_ledger_attached().await;

    // The member's file has the heading "Utbetalt", but not the lister's mapping to `belopp`.
    lister.member_publishes_same_ledger();
    let too_early = lister.confirm_that_member_is_grannby().await;
    assert_eq!(too_early["withdrawn"], 0, "{too_early}");
    assert_eq!(too_early["waiting"], 1, "{too_early}");
    assert_eq!(lister.sums().await, [LEDGER_SUM]);

    lister.member_publishes_same_ledger_with_edited_file(|editions| {
        let amount_column = &mut editions.files[0].editions[0].tables[0].columns[3];
        amount_column.name = "belopp".into();
    });
    let with_right_heading = lister.confirm_that_member_is_grannby().await;
    assert_eq!(with_right_heading["withdrawn"], 1);
}

#[tokio::test]
async fn a_waiting_listing_outlasts_a_file_that_is_down_and_a_narrower_source() {
    let mut lister = Lister::with_grannbys_ledger_attached().await;
    let without_file = ledger("grannby", GRANNBY);
    lister.member_publishes(without_file);
    let while_file_is_up = lister.confirm_that_member_is_grannby().await;
    assert_eq!(while_file_is_up["waiting"], 1);

    lister.serve_file_error("grannby", 404);
    lister.check_links().await;
    let while_file_is_down = lister.confirm_that_member_is_grannby().await;
    assert_eq!(while_file_is_down["waiting"], 1);

    // The source leaves Grannby out for one harvest, and then includes everybody again.
    lister.serve_file("grannby", &ledger_with_own_heading());
    lister.harvest_with_settings(json!({"publishers": ["Aby kommun"]})).await;
    lister.harvest_with_settings(json!({"publishers": []})).await;
    lister.fetch_all_links().await;
    assert_eq!(lister.sums().await, [LEDGER_SUM]);
}

/// Returns the data service that a node exports for the table API of a dataset.
fn table_api_of(dataset: EntityId, title: &str) -> Entry {
    let turtle = format!(
        "<https://data.example/api/v1/datasets/{dataset}/rows#service> a dcat:DataService ; \
         dct:title \"{title}\" ; dct:publisher [ foaf:name \"{GRANNBY}\" ]"
    );
    Entry { turtle }
}

#[tokio::test]
async fn a_members_table_api_does_not_return_from_a_portal() {
    let mut lister = Lister::new().await;
    lister.member_publishes(ledger("grannby", GRANNBY).following_specification());
    let members_api = table_api_of(lister.members_dataset_id("grannby"), "Medlemmens tabelltjanst");
    let strangers_api = table_api_of(EntityId::from_bytes([7; 16]), "Främlingens tabelltjanst");

    lister.list(&[members_api, strangers_api]).await;

    let listed = lister.search("q=tabelltjanst").await;
    assert_eq!(listed.len(), 1, "{listed:?}");
    assert_eq!(listed[0]["title"][0]["text"], "Främlingens tabelltjanst");
}
