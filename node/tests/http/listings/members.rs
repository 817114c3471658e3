//! Listed datasets that another member lists too, or publishes itself.

use dela_protocol::edition::Editions;
use dela_protocol::id::EntityId;
use dela_protocol::listing::{
    ListingBody as _, Mark, MarkBatch, MarkGroup, NO_LONGER_LISTED, Party,
};
use dela_protocol::record::Statement;
use dela_protocol::time::Timestamp;
use serde_json::{Value, json};

use super::{
    CC0, FOLLOWS, LEDGER, Lister, PREFIXES, SPECIFICATION, catalogue, field_of_each, get, iri,
};
use crate::http::specifications::sign_as_other_agency;

impl Lister {
    /// Lets the other agency publish Grannby's dataset, with the lister's file if there is one.
    /// `edit` changes that file.
    fn other_publishes(&self, edit: impl Fn(&mut Editions)) -> EntityId {
        let node = &self.node;
        let turtle = PREFIXES.to_owned() + &catalogue("grannby", "Grannby kommun", FOLLOWS);
        node.world().other_publishes(&turtle);
        let dataset = EntityId::of(&node.other, &iri("grannby"));
        if let Some(editions) = node.index.editions(&node.own, &self.id("grannby")).unwrap() {
            let mut editions = Editions { dataset, ..editions };
            edit(&mut editions);
            sign_as_other_agency(node, &[editions.statement()]);
        }
        dataset
    }

    /// Confirms that the other agency is Grannby kommun, and returns the report.
    pub(super) async fn confirm(&self) -> Value {
        let answer =
            json!({"member": self.node.other.to_string(), "organisation": "Grannby kommun"});
        self.change("POST", "organisations/confirmations", answer).await
    }

    /// Lets the other agency mark Grannby's dataset as listed, later than this one did.
    fn other_marks(&self) {
        let mut group = MarkGroup::default();
        group.origin.publisher = Party::named("Grannby kommun");
        group.origin.owner = Party::named("Grannby kommun");
        let later = Timestamp::parse_rfc3339("2099-01-01T00:00:00Z").unwrap();
        group.entries.push(Mark::new(EntityId::of(&self.node.other, &iri("grannby")), later, true));
        let mut batch = MarkBatch::default();
        batch.groups.push(group);
        sign_as_other_agency(&self.node, &[batch.statement()]);
    }
}

#[tokio::test]
async fn a_claim_displaces_nothing_until_the_lister_confirms_it() {
    let (lister, source) = Lister::with_ledger().await;
    let listing = lister.id("grannby");
    // The other agency claims the dataset by publishing it under the same IRI.
    let own = lister.other_publishes(|_| {});
    let member = lister.node.other.to_string();
    assert_eq!(lister.hits("q=reskontra").await.len(), 2);
    assert!(lister.sums().await.1.contains(&"listed-and-published".to_owned()));
    assert_eq!(lister.problems("listing").await.len(), 1);
    assert_eq!(lister.read("organisations").await["claims"][0]["is_likely"], false);

    // A denial ends the problem, and both datasets stay.
    lister
        .change("POST", "organisations/confirmations", json!({"member": member, "deny": true}))
        .await;
    assert_eq!(
        (lister.problems("listing").await.len(), lister.hits("q=reskontra").await.len()),
        (0, 2)
    );

    let report =
        lister.change("POST", "organisations/confirmations", json!({"member": member})).await;
    assert_eq!((&report["withdrawn"], &report["without_rows"]), (&json!(1), &json!(0)));
    // The second round follows a new harvest, which must not bring the listing back.
    for _ in 0..2 {
        assert_eq!(
            field_of_each(&json!(lister.hits("q=reskontra").await), "id"),
            [own.to_string()]
        );
        assert_eq!(lister.sums().await.0.len(), 1);
        assert!(lister.sums().await.0[0].ends_with(" 14"));
        for path in ["", "/embed"] {
            let moved = get(&lister.node, &format!("/dataset/{listing}{path}")).await;
            assert!(moved.header("location").contains(&format!("/dataset/{own}{path}")), "{path}");
        }
        let gone = get(&lister.node, &format!("/api/v1/datasets/{listing}")).await;
        assert!(gone.status == 410 && gone.text().contains(&own.to_string()), "{}", gone.text());
        lister.serve(&[catalogue("grannby", "Grannby kommun", "; dct:description \"Ny\"")]);
        lister.harvest(&source).await;
    }
}

#[tokio::test]
async fn a_members_own_dataset_in_a_portal_is_not_listed_again() {
    let lister = Lister::new().await;
    let published = catalogue("alv", "Myndigheten för älvar", "");
    lister.node.world().other_publishes(&format!("{PREFIXES}{published}"));
    // The member has not brought this one to the network.
    let other = catalogue("flod", "Myndigheten för älvar", "");
    lister.list(&[published, other]).await;
    let listed = lister.hits(&format!("listed_by={}", lister.node.own)).await;
    assert_eq!(field_of_each(&json!(listed), "iri"), [iri("flod")]);
}

#[tokio::test]
async fn two_listings_of_one_dataset_count_once_and_say_if_their_files_differ() {
    let (lister, _) = Lister::with_ledger().await;
    lister.other_marks();
    lister.other_publishes(|_| {});
    assert_eq!(
        field_of_each(&json!(lister.hits("q=reskontra").await), "id"),
        [lister.id("grannby").to_string()]
    );
    let everything = field_of_each(&json!(lister.hits("sort=id&limit=100").await), "iri");
    // Sorting by id shows both listings.
    assert_eq!(everything.iter().filter(|one| **one == iri("grannby")).count(), 2);
    let differs = "listings-differ".to_owned();
    let (sums, warnings) = lister.sums().await;
    assert_eq!((sums, warnings.contains(&differs)), (vec!["Grannby kommun 14".to_owned()], false));
    assert_eq!(lister.read("organisations").await["organisations"][0]["datasets"], 1);

    // The other agency's copy becomes a different file.
    lister.other_publishes(|it| {
        it.files[0].editions[0].file = dela_protocol::id::FileId::from_bytes([7; 32]);
    });
    let (sums, warnings) = lister.sums().await;
    assert_eq!((sums, warnings.contains(&differs)), (vec!["Grannby kommun 14".to_owned()], true));
}

#[tokio::test]
async fn a_listing_stays_until_the_members_dataset_has_its_rows() {
    let (lister, source) = Lister::with_ledger().await;
    // The member's dataset has no file yet, whether or not it follows the specification.
    for more in ["", FOLLOWS] {
        let turtle = PREFIXES.to_owned() + &catalogue("grannby", "Grannby kommun", more);
        lister.node.world().other_publishes(&turtle);
        let report = lister.confirm().await;
        assert_eq!((&report["withdrawn"], &report["waiting"]), (&json!(0), &json!(1)), "{more}");
        lister.harvest(&source).await;
        let (sums, _) = lister.sums().await;
        assert!(sums.len() == 1 && sums[0].ends_with(" 14"), "{sums:?}");
    }

    lister.other_publishes(|_| {});
    assert_eq!(lister.confirm().await["withdrawn"], 1);
}

#[tokio::test]
async fn a_confirmed_member_takes_over_a_listing_with_the_same_file_under_another_iri() {
    let lister = Lister::new().await;
    let file = lister.file("grannby", LEDGER, CC0);
    lister
        .list(&[
            catalogue("grannby", "Grannby kommun", &file),
            catalogue("kvar", "Grannby kommun", ""),
        ])
        .await;
    let turtle = PREFIXES.to_owned() + &catalogue("nytt-system", "Grannby kommun", &file);
    lister.node.world().other_publishes(&turtle);
    assert_eq!(
        lister.read("organisations").await["claims"],
        json!([]),
        "anybody can link to a file"
    );

    let report = lister.confirm().await;
    assert_eq!((&report["withdrawn"], &report["unmatched"]), (&json!(1), &json!(1)), "{report}");
    let moved = get(&lister.node, &format!("/dataset/{}", lister.id("grannby"))).await;
    let own = EntityId::of(&lister.node.other, &iri("nytt-system"));
    assert_eq!(moved.header("location"), format!("/dataset/{own}"));
}

#[tokio::test]
async fn a_members_own_withdrawal_ends_a_listing_but_that_of_its_former_listing_does_not() {
    let (lister, _) = Lister::with_ledger().await;
    for (reason, withdrawn) in [(NO_LONGER_LISTED, 0), ("Fel i filen", 1)] {
        sign_as_other_agency(&lister.node, &[Statement::withdraw(&iri("grannby"), reason)]);
        assert_eq!(lister.confirm().await["withdrawn"], withdrawn, "{reason}");
    }
}

/// Lists a ledger that is attached with a mapping. Returns the lister and its source.
pub(super) async fn attached_ledger() -> (Lister, String) {
    let mut lister = Lister::new().await;
    let file = lister.file("grannby", &LEDGER.replace("belopp", "Utbetalt"), CC0);
    let source = lister.list(&[catalogue("grannby", "Grannby kommun", &file)]).await;
    lister.check_links().await;
    let dataset = lister.id("grannby").to_string();
    let columns = json!({"Utbetalt": "belopp"});
    let new = json!({"dataset": dataset, "specification": SPECIFICATION, "columns": columns});
    lister.change("POST", "attachments", new).await;
    (lister, source)
}

#[tokio::test]
async fn a_listing_stays_until_the_members_file_serves_the_mapped_columns() {
    let (lister, _) = attached_ledger().await;
    // The member's file has the heading "Utbetalt", but not the lister's mapping to `belopp`.
    lister.other_publishes(|_| {});
    let report = lister.confirm().await;
    assert_eq!((&report["withdrawn"], &report["waiting"]), (&json!(0), &json!(1)), "{report}");
    let (sums, _) = lister.sums().await;
    assert!(sums.len() == 1 && sums[0].ends_with(" 14"), "{sums:?}");

    lister.other_publishes(|it| {
        "belopp".clone_into(&mut it.files[0].editions[0].tables[0].columns[3].name);
    });
    assert_eq!(lister.confirm().await["withdrawn"], 1);
}

#[tokio::test]
async fn a_waiting_listing_outlasts_a_file_that_is_down_and_a_narrower_source() {
    let (mut lister, source) = attached_ledger().await;
    let turtle = PREFIXES.to_owned() + &catalogue("grannby", "Grannby kommun", "");
    lister.node.world().other_publishes(&turtle);
    assert_eq!(lister.confirm().await["waiting"], 1);

    lister.fail("grannby", 404);
    lister.check_links().await;
    assert_eq!(lister.confirm().await["waiting"], 1);

    lister.file("grannby", &LEDGER.replace("belopp", "Utbetalt"), CC0);
    // The source leaves Grannby out for one harvest, and then includes everybody again.
    for publishers in [json!(["Aby kommun"]), json!([])] {
        lister.change("PATCH", &source, json!({"publishers": publishers})).await;
        lister.harvest(&source).await;
    }
    lister.change("POST", "links/fetch", json!({})).await;
    lister.check_links().await;
    let (sums, _) = lister.sums().await;
    assert!(sums.len() == 1 && sums[0].ends_with(" 14"), "{sums:?}");
}

#[tokio::test]
async fn a_members_table_api_does_not_return_from_a_portal() {
    let lister = Lister::new().await;
    let of_member = lister.other_publishes(|_| {});
    let of_stranger = EntityId::from_bytes([7; 16]);
    let services = [(of_member, "Medlemmens"), (of_stranger, "Främlingens")].map(|(id, title)| {
        format!(
            "<https://data.example/api/v1/datasets/{id}/rows#service> a dcat:DataService ; \
             dct:title \"{title} tabelltjanst\" ; dct:publisher [ foaf:name \"Grannby kommun\" ] .\n"
        )
    });
    lister.list(&services).await;

    let listed = lister.hits("q=tabelltjanst").await;
    assert_eq!(listed.len(), 1, "{listed:?}");
    assert_eq!(listed[0]["title"][0]["text"], "Främlingens tabelltjanst");
}
