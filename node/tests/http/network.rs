//! Campaigns, monthly summaries and the network's report. The agencies exist since January 2026.

use axum::http::StatusCode;
use dela_catalogue::calendar::Day;
use dela_os::clock::{SteadyClock, now};
use dela_protocol::agency::profile_iri;
use dela_protocol::api::{CampaignProgress, NetworkReport, ReportFigure};
use dela_protocol::campaign::CampaignBody;
use dela_protocol::note::{Note, NoteKind};
use dela_protocol::record::Statement;
use dela_protocol::summary::MonthlySummary;
use dela_protocol::time::Timestamp;
use serde_json::json;

use super::file_distributions::{dataset_turtle, publish_dataset, upload_file};
use super::fixture::{Node, agency_profile, empty_node, node_with_catalogues, node_with_config};
use super::notes::{note, sign_notes};
use super::requests::{assert_contains_all, expect_json, request_with_headers, text_between};
use super::share::Browser;
use super::specifications::{
    IRI, other_shares_tables, publish_specification, sign_as_other_agency, specification_body,
    specification_definition,
};
use super::{Answer, get, send_as_operator};

const CAMPAIGNS: &str = "/api/v1/campaigns";

pub(super) async fn network_report(node: &Node, period: &str) -> NetworkReport {
    get(node, &format!("/api/v1/report?period={period}")).await.json()
}

pub(super) fn report_figure<'a>(report: &'a NetworkReport, name: &str) -> &'a ReportFigure {
    report.sections.iter().flat_map(|it| &it.figures).find(|it| it.name == name).unwrap()
}

/// Returns a month's summary with these numbers of datasets and of open ones. Its other figures are
/// zero.
pub(super) fn monthly_summary(month: &str, datasets: u32, open: u32) -> Statement {
    MonthlySummary::new(month.to_owned(), [&[datasets, open][..], &[0; 18]].concat()).statement()
}

/// Signs the summaries that are due just after midnight on `day`.
async fn sign_summary(node: &Node, day: &str) {
    node.publisher
        .sign_summary(Timestamp::parse_rfc3339(&format!("{day}T00:01:00Z")).unwrap())
        .await
        .unwrap();
}

pub(super) async fn announce_campaign(node: &Node, title: &str, deadline: &str) -> Answer {
    let new = json!({ "specification": IRI, "title": title, "deadline": deadline, "municipalities": true });
    send_as_operator(node, "POST", CAMPAIGNS, "application/json", &new.to_string()).await
}

#[test]
fn the_encodings_are_fixed() {
    let id = dela_protocol::id::EntityId::from_bytes([b'i'; 16]);
    let campaign = CampaignBody::new(id, "T".into(), "2027-03-31".into()).statement();
    assert_eq!(
        (campaign.kind.number(), &*campaign.body),
        (12, &b"\x85Piiiiiiiiiiiiiiii\x61T\x60\x6a2027-03-31\xf4"[..])
    );
    let summary = MonthlySummary::new("2026-12".into(), vec![2, 1]).statement();
    assert_eq!(
        (summary.kind.number(), &*summary.body),
        (13, &b"\x83\x672026-12\x82\x02\x01\x80"[..])
    );
}

#[tokio::test]
async fn a_month_is_signed_once_and_a_missing_summary_is_no_loss() {
    let node = empty_node();
    publish_dataset(&node, "a", "dct:license <http://creativecommons.org/publicdomain/zero/1.0/>")
        .await;
    let position = node.index.own_position().unwrap();
    sign_summary(&node, "2026-01-02").await;
    assert_eq!(node.index.own_position().unwrap(), position, "it was no member in December");
    sign_summary(&node, "2026-02-01").await;
    publish_dataset(&node, "b", "dct:issued \"2026\"").await;
    sign_summary(&node, "2026-02-02").await;
    sign_summary(&node, "2026-03-20").await;
    sign_as_other_agency(&node, &[monthly_summary("2026-01", 50, 5)]);

    let january = network_report(&node, "2026-01").await;
    let february = network_report(&node, "2026-2").await;
    // In January, the node has 1 open dataset, and the other agency has 50, of which 5 are open.
    assert_eq!(
        (report_figure(&january, "open").value, report_figure(&january, "open").of),
        (Some(6), Some(51))
    );

    // The node adds one in February. The other agency's January figures are carried forward.
    let datasets = report_figure(&february, "datasets");
    assert_eq!((datasets.value, datasets.change), (Some(52), Some(1)));
    assert_eq!(datasets.page.as_deref(), Some("/report/datasets?period=2026-02"));
    assert_contains_all(&february.notes[0], &["signed monthly summaries, for 2 of 2"]);
    assert_contains_all(
        &february.summary.join(" "),
        &["rose by 1, to 52", "an earlier month are used", "(2026-01)"],
    );
    assert_eq!(february.months.last().unwrap().carried, 1);
    assert_eq!((january.new_members.len(), february.new_members.len()), (2, 0));
}

/// Publishes a dataset while the clock shows a day.
async fn publish_on(node: &Node, day: &str, name: &str) {
    node.world().now = Timestamp::parse_rfc3339(&format!("{day}T12:00:00Z")).unwrap();
    publish_dataset(node, name, "dct:issued \"2026\"").await;
}

async fn datasets_in(node: &Node, month: &str) -> Option<u64> {
    report_figure(&network_report(node, month).await, "datasets").value
}

#[tokio::test]
async fn a_premature_summary_is_withdrawn_or_replaced() {
    for runs_meanwhile in [true, false] {
        let node = empty_node();
        publish_on(&node, "2026-01-20", "a").await;
        // The clock is wrongly in April for a moment, and then returns to January.
        sign_summary(&node, "2026-04-10").await;
        publish_on(&node, "2026-01-21", "b").await;
        if runs_meanwhile {
            sign_summary(&node, "2026-01-22").await;
            assert_eq!(datasets_in(&node, "2026-03").await, None);
        }
        sign_summary(&node, "2026-04-01").await;
        assert_eq!(datasets_in(&node, "2026-03").await, Some(2));
    }
}

#[tokio::test]
async fn a_change_with_a_wrong_date_neither_blocks_nor_undoes_a_summary() {
    let node = empty_node();
    publish_on(&node, "2026-01-20", "a").await;
    publish_on(&node, "2027-03-01", "fast").await;
    publish_on(&node, "2026-01-21", "b").await;
    sign_summary(&node, "2026-02-01").await;
    publish_on(&node, "2020-01-01", "slow").await;
    for day in ["2020-01-01", "2026-02-02"] {
        sign_summary(&node, day).await;
        assert_eq!(datasets_in(&node, "2026-01").await, Some(3));
    }
}

#[tokio::test]
async fn a_summary_that_is_dated_in_the_future_is_ignored() {
    let node = empty_node();
    node.world().now = Timestamp::parse_rfc3339("2099-01-01T00:00:00Z").unwrap();
    sign_as_other_agency(&node, &[monthly_summary("2026-01", 7, 1)]);
    assert_eq!(datasets_in(&node, "2026-01").await, None);
}

#[tokio::test]
async fn nothing_is_signed_or_recorded_just_after_the_clock_has_jumped() {
    let last_run = Timestamp::parse_rfc3339("2026-01-20T00:00:00Z").unwrap();
    for (trusted, is_steady) in [(last_run, false), (now(), true)] {
        let node = node_with_config(|config| {
            SteadyClock::open(&config.base.data, Some(trusted)).save().unwrap();
        });
        publish_dataset(&node, "a", "dct:issued \"2026\"").await;
        let position = node.index.own_position().unwrap();
        node.publisher.sign_summary(now()).await.unwrap();
        assert_eq!(node.index.own_position().unwrap() != position, is_steady);
        // A node that stops records its last changes.
        node.stop.cancel();
        dela_node::index::daily::follow(
            node.index.clone(),
            node.history.clone(),
            node.stop.clone(),
        )
        .await;
        assert_eq!(node.history.of(None).len(), usize::from(is_steady));
    }
}

#[tokio::test]
async fn months_without_a_valid_summary_are_local_or_unknown() {
    let node = node_with_catalogues();
    // The first four summaries are invalid: more open datasets than datasets, an unreadable body, a
    // wrong IRI, and too few figures.
    sign_as_other_agency(
        &node,
        &[
            monthly_summary("2026-01", 1, 2),
            Statement { body: vec![0xff], ..monthly_summary("2026-02", 1, 1) },
            Statement { iri: "urn:example:second".into(), ..monthly_summary("2026-03", 1, 1) },
            MonthlySummary::new("2026-04".into(), vec![1]).statement(),
            monthly_summary("2026-06", 7, 1),
        ],
    );
    node.history.record(node.index.today("2026-05-31", None, &[].into()).unwrap()).unwrap();

    let months = network_report(&node, "2026").await.months;
    let found: Vec<_> = months.iter().map(|it| (&*it.basis, it.datasets)).collect();
    assert_eq!(found[..4], [("unknown", None); 4]);
    assert_eq!(
        found[4..6],
        [("local", Some(node.index.status().unwrap().datasets)), ("signed", Some(7))]
    );

    assert_eq!(report_figure(&network_report(&node, "2026-05").await, "fresh").value, None);
    assert_contains_all(
        &get(&node, "/report?period=2026-05&lang=en").await.text(),
        &["local history", "unknown"],
    );

    for period in ["2099", "2026-13", "may", "0"] {
        assert_eq!(
            get(&node, &format!("/api/v1/report?period={period}")).await.status,
            StatusCode::BAD_REQUEST
        );
    }
}

#[tokio::test]
async fn current_figures_match_the_statistics_and_link_to_their_entries() {
    let node = node_with_catalogues();
    sign_notes(&node, false, &[note("a", NoteKind::Request, "A"), note("b", NoteKind::Use, "B")]);
    // The name would be a formula in a spreadsheet, and contains the CSV's delimiter.
    sign_as_other_agency(&node, &[agency_profile(&node.other, "=1+1;x")]);
    let report = network_report(&node, "").await;
    let insight = expect_json(&get(&node, "/api/v1/insight").await);
    for (name, field) in [
        ("datasets", "datasets"),
        ("open", "open_licence"),
        ("machine_readable", "machine_readable"),
    ] {
        assert_eq!(report_figure(&report, name).value, insight[field].as_u64());
    }
    for name in ["datasets", "open", "reuses", "requests_waiting"] {
        let figure = report_figure(&report, name);
        let page = get(&node, figure.page.as_ref().unwrap()).await.text();
        let listed =
            text_between(&page, "class=\"entries\"", "</ul>").matches("<li>").count() as u64;
        assert!(listed > 0 && figure.value == Some(listed), "{figure:?}");
    }
    assert_eq!((report.maturity.questions.len(), report.maturity.unanswered.len()), (18, 4));
    let csv = get(&node, "/api/v1/report.csv?period=2026-01&language=sv").await.text();
    assert_contains_all(
        &csv,
        &["\u{feff}period;", "unknown;datasets;datasets;Datamängder;;;\r\n", "\"'=1+1;x\""],
    );
}

#[tokio::test]
async fn the_report_counts_a_dataset_that_was_published_a_moment_ago() {
    let node = empty_node();
    publish_dataset(&node, "first", "dct:issued \"2026\"").await;
    assert_eq!(report_figure(&network_report(&node, "").await, "datasets").value, Some(1));
    // The search index pauses between two commits.
    for (name, expected) in [("second", 2), ("third", 3)] {
        node.world().publish_unindexed(&dataset_turtle(name, "dct:issued \"2026\""));
        assert_eq!(
            report_figure(&network_report(&node, "").await, "datasets").value,
            Some(expected)
        );
    }
}

#[tokio::test]
async fn a_campaign_counts_each_municipality_once_until_it_is_withdrawn() {
    let node = empty_node();
    publish_specification(&node).await;
    for (title, deadline) in
        [(" ", "2099-03"), ("A", "2020-01-01"), ("A", "2099-02-30"), ("19121212-1212", "2099-03")]
    {
        assert_eq!(
            announce_campaign(&node, title, deadline).await.status,
            StatusCode::UNPROCESSABLE_ENTITY,
            "{title}"
        );
    }
    assert_eq!(
        request_with_headers(&node, "POST", CAMPAIGNS, &[]).await.status,
        StatusCode::UNAUTHORIZED
    );

    let id = expect_json(&announce_campaign(&node, "First", "2099/1/5").await)["id"]
        .as_str()
        .unwrap()
        .to_owned();
    assert_eq!(
        expect_json(&announce_campaign(&node, "<b>Beaches", "2099-02").await)["deadline"],
        "2099-02-28"
    );

    // The other agency is Habo kommun. Two of the publishers are its departments.
    sign_as_other_agency(&node, &[agency_profile(&node.other, "Habo kommun")]);
    let publishers = [("a", "Parker"), ("b", "Kultur, Habo kommun"), ("c", "Hjo kommun")];
    let datasets = publishers.map(|(name, publisher)| {
        let publisher = format!("[ <http://xmlns.com/foaf/0.1/name> {publisher:?} ]");
        dataset_turtle(name, &format!("dct:conformsTo <{IRI}> ; dct:publisher {publisher}"))
    });
    node.world().other_publishes(&datasets.join("\n"));

    let path = format!("{CAMPAIGNS}/{}", &id[..8]);
    let progress: CampaignProgress = get(&node, &path).await.json();
    // Without tables, the two municipalities only describe their datasets.
    assert_eq!((progress.joined.len(), progress.describing.len()), (0, 2));
    other_shares_tables(&node).await;
    let report: NetworkReport = get(&node, "/api/v1/report").await.json();
    assert_eq!(
        report_figure(&report, &format!("participants_{}", progress.campaign.specification)).value,
        Some(2)
    );
    let progress: CampaignProgress = get(&node, &path).await.json();
    let joined: Vec<_> = progress.joined.iter().map(|it| (&*it.name, it.via.as_deref())).collect();
    assert_eq!(joined, [("Habo kommun", None), ("Hjo kommun", Some("Habo kommun"))]);
    assert_contains_all(
        &get(&node, &format!("/campaign/{id}?lang=en")).await.text(),
        // Håbo is another municipality than Habo.
        &["&lt;b&gt;Beaches", "<title>Hjo: Joined", "<title>Håbo: Non-member"],
    );
    expect_json(&send_as_operator(&node, "DELETE", &path, "application/json", "").await);
    assert_eq!(get(&node, &path).await.status, StatusCode::NOT_FOUND);
}

#[tokio::test]
async fn participation_follows_each_change_to_a_dataset_and_its_files() {
    let node = empty_node();
    let specification = publish_specification(&node).await;
    // The organisations in the report, and the datasets that name the specification.
    let counts = async || {
        let report = network_report(&node, "").await;
        let name = format!("participants_{specification}");
        let mut figures = report.sections.iter().flat_map(|section| &section.figures);
        let sharing = figures.find(|figure| figure.name == name).and_then(|figure| figure.value);
        let specification = node.index.specification(&specification).unwrap();
        (sharing.unwrap_or(0), node.index.participants(&specification).unwrap().len())
    };
    let id = publish_dataset(&node, "a", &format!("dct:conformsTo <{IRI}>")).await;
    upload_file(&node, &id, "a.pdf", "application/pdf", "%PDF-1.4").await;
    assert_eq!(counts().await, (0, 1));
    upload_file(&node, &id, "a.csv", "text/csv", "name;depth\nNorth;2\nSouth;3\n").await;
    assert_eq!(counts().await, (1, 1));

    let hidden = format!("/api/v1/hidden/{id}");
    expect_json(
        &send_as_operator(&node, "PUT", &hidden, "application/json", r#"{"reason": "Wrong"}"#)
            .await,
    );
    assert_eq!(counts().await, (0, 0));
    assert!(send_as_operator(&node, "DELETE", &hidden, "", "").await.status.is_success());
    assert_eq!(counts().await, (1, 1));

    let file = format!("/api/v1/datasets/{id}/files?name=a.csv");
    assert_eq!(
        send_as_operator(&node, "DELETE", &file, "", "").await.status,
        StatusCode::NO_CONTENT
    );
    assert_eq!(counts().await, (0, 1));
    expect_json(
        &send_as_operator(&node, "DELETE", &format!("/api/v1/datasets/{id}"), "", "").await,
    );
    assert_eq!(counts().await, (0, 0));
}

#[tokio::test]
async fn one_member_cannot_flood_the_suggestions_with_campaigns() {
    let node = empty_node();
    let mut statements = vec![agency_profile(&node.other, "Spam kommun")];
    for number in 0..30 {
        let specification = specification_body(&format!("S{number}"), specification_definition())
            .statement(&node.other);
        let campaign = CampaignBody::new(
            specification.entity(&node.other),
            "Urgent".into(),
            "2099-01-01".into(),
        );
        statements.extend([specification, campaign.statement()]);
    }
    sign_as_other_agency(&node, &statements);

    sign_notes(
        &node,
        false,
        &[Note { about: vec![profile_iri(&node.own)], ..note("a", NoteKind::Request, "A") }],
    );

    let browser = Browser::sign_in(&node).await;
    let overview = browser.get("/share?lang=en").await.text();
    // At most ten suggestions of a kind come from one member, and one of those is hidden.
    assert_eq!(
        text_between(&overview, "id=\"suggestions\"", "</ul>").matches("Spam kommun").count(),
        1
    );

    // Another member's campaign cannot be withdrawn, but it can be hidden.
    let id = node.index.campaigns().unwrap().remove(0).id;
    let withdrawn =
        send_as_operator(&node, "DELETE", &format!("{CAMPAIGNS}/{id}"), "application/json", "")
            .await;
    assert_eq!(withdrawn.status, StatusCode::UNPROCESSABLE_ENTITY);

    expect_json(
        &send_as_operator(
            &node,
            "PUT",
            &format!("/api/v1/hidden/{id}"),
            "application/json",
            r#"{"reason": "Spam"}"#,
        )
        .await,
    );
    assert_eq!(
        browser
            .get("/share/suggestions?lang=en")
            .await
            .text()
            .matches("<strong>Campaign: ")
            .count(),
        9
    );
}

#[tokio::test]
async fn a_node_that_was_off_counts_the_months_before_its_first_change() {
    let node = node_with_catalogues();
    let day = Day::of(now());
    let last_month = day.month_begin().before(1);
    let own_datasets = async |day: Day| {
        datasets_in(&node, &format!("{:.7}&agency={}", day.to_string(), node.own)).await
    };
    let before = own_datasets(day).await.unwrap();
    assert!(before > 0);

    node.world().now = now();
    node.publisher.withdraw_all_with_files(false).await.unwrap();
    node.publisher.sign_summary(now()).await.unwrap();
    for (day, datasets) in [(day, 0), (last_month, before), (last_month.before(31), before)] {
        assert_eq!(own_datasets(day).await, Some(datasets), "{day}");
    }
}

#[tokio::test]
async fn the_evidence_counts_what_each_question_asks() {
    let node = empty_node();
    let address = "dcat:accessURL <https://provby.example/a>";
    for (name, distribution) in [
        ("a", format!("{address} ; dct:format \"text/csv\"")),
        ("b", format!("{address} ; dcat:accessService <https://provby.example/api>")),
        ("c", "dct:format \"application/vnd.ms-excel\"".to_owned()),
    ] {
        let more = format!("dct:description \"Prov\"@sv ; dcat:distribution [ {distribution} ]");
        publish_dataset(&node, name, &more).await;
    }
    let report: NetworkReport = get(&node, "/api/v1/report").await.json();
    let counts = ["Q16", "Q21", "Q27"].map(|number| {
        let question = report.maturity.questions.iter().find(|one| one.number == number).unwrap();
        question.figures.iter().map(|figure| figure.value.unwrap()).collect::<Vec<_>>()
    });
    assert_eq!(counts, [vec![2], vec![0, 1], vec![1]]);
}
