//! Campaigns, monthly summaries and the network's report. The agencies exist since January 2026.

use axum::http::StatusCode;
use dela_catalogue::calendar::Day;
use dela_os::clock::{SteadyClock, now};
use dela_protocol::api::{CampaignProgress, NetworkReport, ReportFigure};
use dela_protocol::campaign::CampaignBody;
use dela_protocol::id::EntityId;
use dela_protocol::note::NoteKind;
use dela_protocol::record::Statement;
use dela_protocol::summary::MonthlySummary;
use dela_protocol::time::Timestamp;
use serde_json::json;

use super::file_distributions::{dataset_turtle, publish_dataset, upload_file};
use super::fixture::{Node, agency_profile, empty_node, node_with_catalogues, node_with_config};
use super::notes::{note, other_agency_signs, request_to_own_agency};
use super::requests::{
    assert_contains_all, expect_json, get_page, request_as_operator, request_with_headers,
    text_between,
};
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

pub(super) fn figure_value(report: &NetworkReport, name: &str) -> Option<u64> {
    report_figure(report, name).value
}

/// Returns the report for the present.
async fn current_report(node: &Node) -> NetworkReport {
    network_report(node, "").await
}

async fn reported_datasets(node: &Node, month: &str) -> Option<u64> {
    figure_value(&network_report(node, month).await, "datasets")
}

/// An agency's numbers of datasets and of open ones. Its other figures are zero.
pub(super) struct MonthFigures {
    pub(super) datasets: u32,
    pub(super) open: u32,
}

impl MonthFigures {
    pub(super) fn summary_of(self, month: &str) -> Statement {
        let figures = [&[self.datasets, self.open][..], &[0; 18]].concat();
        MonthlySummary::new(month.to_owned(), figures).statement()
    }
}

/// Signs the summaries that are due just after midnight on `day`.
async fn sign_due_summaries_on(node: &Node, day: &str) {
    let time = Timestamp::parse_rfc3339(&format!("{day}T00:01:00Z")).unwrap();
    node.publisher.sign_summary(time).await.unwrap();
}

async fn publish_plain_dataset(node: &Node, name: &str) {
    publish_dataset(node, name, "dct:issued \"2026\"").await;
}

/// Publishes a dataset while the clock shows a day.
async fn publish_dataset_on(node: &Node, day: &str, name: &str) {
    node.world().now = Timestamp::parse_rfc3339(&format!("{day}T12:00:00Z")).unwrap();
    publish_plain_dataset(node, name).await;
}

async fn hide(node: &Node, id: &impl std::fmt::Display, reason: &str) {
    let path = format!("/api/v1/hidden/{id}");
    let body = json!({ "reason": reason }).to_string();
    expect_json(&send_as_operator(node, "PUT", &path, "application/json", &body).await);
}

pub(super) async fn announce_campaign(node: &Node, title: &str, deadline: &str) -> Answer {
    let new = json!({ "specification": IRI, "title": title, "deadline": deadline, "municipalities": true });
    send_as_operator(node, "POST", CAMPAIGNS, "application/json", &new.to_string()).await
}

#[test]
fn the_encoding_of_a_campaign_is_fixed() {
    let specification = EntityId::from_bytes([b'i'; 16]);

    let campaign = CampaignBody::new(specification, "T".into(), "2027-03-31".into()).statement();

    assert_eq!(campaign.kind.number(), 12);
    assert_eq!(campaign.body, b"\x85Piiiiiiiiiiiiiiii\x61T\x60\x6a2027-03-31\xf4");
}

#[test]
fn the_encoding_of_a_monthly_summary_is_fixed() {
    let summary = MonthlySummary::new("2026-12".into(), vec![2, 1]).statement();

    assert_eq!(summary.kind.number(), 13);
    assert_eq!(summary.body, b"\x83\x672026-12\x82\x02\x01\x80");
}

#[tokio::test]
async fn the_report_adds_up_signed_months_and_carries_a_missing_one_forward() {
    let node = empty_node();
    let open_licence = "dct:license <http://creativecommons.org/publicdomain/zero/1.0/>";
    publish_dataset(&node, "a", open_licence).await;
    let position_before = node.index.own_position().unwrap();
    sign_due_summaries_on(&node, "2026-01-02").await;
    assert_eq!(node.index.own_position().unwrap(), position_before, "it was no member in December");

    // January is signed once, so the second dataset counts only from February.
    sign_due_summaries_on(&node, "2026-02-01").await;
    publish_plain_dataset(&node, "b").await;
    sign_due_summaries_on(&node, "2026-02-02").await;
    sign_due_summaries_on(&node, "2026-03-20").await;
    sign_as_other_agency(&node, &[MonthFigures { datasets: 50, open: 5 }.summary_of("2026-01")]);

    let january = network_report(&node, "2026-01").await;
    assert_eq!(report_figure(&january, "open").value, Some(1 + 5));
    assert_eq!(report_figure(&january, "open").of, Some(1 + 50));
    assert_eq!(january.new_members.len(), 2);

    let february = network_report(&node, "2026-2").await;
    let datasets = report_figure(&february, "datasets");
    assert_eq!(datasets.value, Some(2 + 50));
    assert_eq!(datasets.change, Some(1));
    assert_eq!(datasets.page.as_deref(), Some("/report/datasets?period=2026-02"));
    assert_eq!(february.months.last().unwrap().carried, 1);
    assert_eq!(february.new_members.len(), 0);
    assert_contains_all(&february.notes[0], &["signed monthly summaries, for 2 of 2"]);
    let summary = february.summary.join(" ");
    assert_contains_all(&summary, &["rose by 1, to 52", "an earlier month are used", "(2026-01)"]);
}

#[tokio::test]
async fn a_premature_summary_is_withdrawn_when_the_clock_is_right_again() {
    let node = empty_node();
    publish_dataset_on(&node, "2026-01-20", "a").await;
    let wrong_day = "2026-04-10";
    sign_due_summaries_on(&node, wrong_day).await;
    publish_dataset_on(&node, "2026-01-21", "b").await;

    sign_due_summaries_on(&node, "2026-01-22").await;
    assert_eq!(reported_datasets(&node, "2026-03").await, None);

    sign_due_summaries_on(&node, "2026-04-01").await;
    assert_eq!(reported_datasets(&node, "2026-03").await, Some(2));
}

#[tokio::test]
async fn a_premature_summary_is_replaced_when_its_month_has_really_ended() {
    let node = empty_node();
    publish_dataset_on(&node, "2026-01-20", "a").await;
    let wrong_day = "2026-04-10";
    sign_due_summaries_on(&node, wrong_day).await;
    publish_dataset_on(&node, "2026-01-21", "b").await;

    sign_due_summaries_on(&node, "2026-04-01").await;

    assert_eq!(reported_datasets(&node, "2026-03").await, Some(2));
}

#[tokio::test]
async fn a_change_with_a_wrong_date_neither_blocks_nor_undoes_a_summary() {
    let node = empty_node();
    publish_dataset_on(&node, "2026-01-20", "a").await;
    publish_dataset_on(&node, "2027-03-01", "fast").await;
    publish_dataset_on(&node, "2026-01-21", "b").await;
    sign_due_summaries_on(&node, "2026-02-01").await;

    // This fourth dataset comes after January's summary, although it is dated years before.
    publish_dataset_on(&node, "2020-01-01", "slow").await;

    for day in ["2020-01-01", "2026-02-02"] {
        sign_due_summaries_on(&node, day).await;
        assert_eq!(reported_datasets(&node, "2026-01").await, Some(3));
    }
}

#[tokio::test]
async fn a_summary_that_is_dated_in_the_future_is_ignored() {
    let node = empty_node();
    node.world().now = Timestamp::parse_rfc3339("2099-01-01T00:00:00Z").unwrap();

    sign_as_other_agency(&node, &[MonthFigures { datasets: 7, open: 1 }.summary_of("2026-01")]);

    assert_eq!(reported_datasets(&node, "2026-01").await, None);
}

/// Starts a node whose clock showed this time when it last ran.
fn node_that_last_ran_at(time: Timestamp) -> Node {
    node_with_config(|config| SteadyClock::open(&config.base.data, Some(time)).save().unwrap())
}

/// Stops the node, which records its last changes, and returns the length of its history.
async fn stop_and_count_recorded_days(node: &Node) -> usize {
    node.stop.cancel();
    dela_node::index::daily::follow(node.index.clone(), node.history.clone(), node.stop.clone())
        .await;
    node.history.of(None).len()
}

#[tokio::test]
async fn nothing_is_signed_or_recorded_just_after_the_clock_has_jumped() {
    let long_ago = Timestamp::parse_rfc3339("2026-01-20T00:00:00Z").unwrap();
    let node = node_that_last_ran_at(long_ago);
    publish_plain_dataset(&node, "a").await;
    let position_before = node.index.own_position().unwrap();

    node.publisher.sign_summary(now()).await.unwrap();
    let recorded_days = stop_and_count_recorded_days(&node).await;

    assert_eq!(node.index.own_position().unwrap(), position_before);
    assert_eq!(recorded_days, 0);
}

#[tokio::test]
async fn a_node_with_a_steady_clock_signs_and_records_its_figures() {
    let node = node_that_last_ran_at(now());
    publish_plain_dataset(&node, "a").await;
    let position_before = node.index.own_position().unwrap();

    node.publisher.sign_summary(now()).await.unwrap();
    let position_after = node.index.own_position().unwrap();
    let recorded_days = stop_and_count_recorded_days(&node).await;

    assert_ne!(position_after, position_before);
    assert_eq!(recorded_days, 1);
}

fn record_local_history(node: &Node, day: &str) {
    node.history.record(node.index.today(day, None, &[].into()).unwrap()).unwrap();
}

async fn assert_invalid_periods_are_refused(node: &Node) {
    for period in ["2099", "2026-13", "may", "0"] {
        let refused = get(node, &format!("/api/v1/report?period={period}")).await;
        assert_eq!(refused.status, StatusCode::BAD_REQUEST, "{period}");
    }
}

#[tokio::test]
async fn months_without_a_valid_summary_are_local_or_unknown() {
    let node = node_with_catalogues();
    let valid = |month| MonthFigures { datasets: 1, open: 1 }.summary_of(month);
    let impossible = MonthFigures { datasets: 1, open: 2 }.summary_of("2026-01");
    let unreadable = Statement { body: vec![0xff], ..valid("2026-02") };
    let wrong_iri = Statement { iri: "urn:example:second".into(), ..valid("2026-03") };
    let too_few_figures = MonthlySummary::new("2026-04".into(), vec![1]).statement();
    let june = MonthFigures { datasets: 7, open: 1 }.summary_of("2026-06");
    sign_as_other_agency(&node, &[impossible, unreadable, wrong_iri, too_few_figures, june]);
    record_local_history(&node, "2026-05-31");
    let local_datasets = node.index.status().unwrap().datasets;

    let year = network_report(&node, "2026").await;
    let months: Vec<_> = year.months.iter().map(|month| (&*month.basis, month.datasets)).collect();
    assert_eq!(months[..4], [("unknown", None); 4]);
    assert_eq!(months[4], ("local", Some(local_datasets)));
    assert_eq!(months[5], ("signed", Some(7)));

    let may = network_report(&node, "2026-05").await;
    assert_eq!(figure_value(&may, "fresh"), None, "the local history lacks this figure");
    let page_for_may = get_page(&node, "/report?period=2026-05&lang=en").await;
    assert_contains_all(&page_for_may, &["local history", "unknown"]);

    assert_invalid_periods_are_refused(&node).await;
}

async fn count_entries_on_page_of(node: &Node, figure: &ReportFigure) -> u64 {
    let page = get_page(node, figure.page.as_ref().unwrap()).await;
    text_between(&page, "class=\"entries\"", "</ul>").matches("<li>").count() as u64
}

async fn assert_report_csv_is_safe_for_a_spreadsheet(node: &Node, formula_name: &str) {
    let csv = get_page(node, "/api/v1/report.csv?period=2026-01&language=sv").await;
    assert_contains_all(&csv, &["\u{feff}period;", "unknown;datasets;datasets;Datamängder;;;\r\n"]);
    assert_contains_all(&csv, &[&format!("\"'{formula_name}\"")]);
}

#[tokio::test]
async fn current_figures_agree_with_the_statistics_and_with_their_own_pages() {
    let node = node_with_catalogues();
    other_agency_signs(&node, &[note("a", NoteKind::Request, "A"), note("b", NoteKind::Use, "B")]);
    let formula_name = "=1+1;x";
    sign_as_other_agency(&node, &[agency_profile(&node.other, formula_name)]);

    let report = current_report(&node).await;

    let statistics = expect_json(&get(&node, "/api/v1/insight").await);
    assert_eq!(figure_value(&report, "datasets"), statistics["datasets"].as_u64());
    assert_eq!(figure_value(&report, "open"), statistics["open_licence"].as_u64());
    assert_eq!(figure_value(&report, "machine_readable"), statistics["machine_readable"].as_u64());

    for name in ["datasets", "open", "reuses", "requests_waiting"] {
        let figure = report_figure(&report, name);
        let entries = count_entries_on_page_of(&node, figure).await;
        assert!(entries > 0, "{figure:?}");
        assert_eq!(figure.value, Some(entries), "{figure:?}");
    }

    assert_eq!(report.maturity.questions.len(), 18);
    assert_eq!(report.maturity.unanswered.len(), 4);
    assert_report_csv_is_safe_for_a_spreadsheet(&node, formula_name).await;
}

#[tokio::test]
async fn the_report_counts_a_dataset_that_the_search_has_yet_to_index() {
    let node = empty_node();
    publish_plain_dataset(&node, "first").await;
    assert_eq!(figure_value(&current_report(&node).await, "datasets"), Some(1));

    for (name, expected_datasets) in [("second", 2), ("third", 3)] {
        node.world().publish_unindexed(&dataset_turtle(name, "dct:issued \"2026\""));

        let report = current_report(&node).await;
        assert_eq!(figure_value(&report, "datasets"), Some(expected_datasets));
    }
}

async fn assert_invalid_campaigns_are_refused(node: &Node) {
    for (title, deadline) in
        [(" ", "2099-03"), ("A", "2020-01-01"), ("A", "2099-02-30"), ("19121212-1212", "2099-03")]
    {
        let refused = announce_campaign(node, title, deadline).await;
        assert_eq!(refused.status, StatusCode::UNPROCESSABLE_ENTITY, "{title} {deadline}");
    }

    let without_token = request_with_headers(node, "POST", CAMPAIGNS, &[]).await;
    assert_eq!(without_token.status, StatusCode::UNAUTHORIZED);
}

/// Announces a campaign, replaces it with one that has this title, and returns its id.
async fn announce_and_rename_campaign(node: &Node, title: &str) -> String {
    let first = expect_json(&announce_campaign(node, "First", "2099/1/5").await);
    let renamed = expect_json(&announce_campaign(node, title, "2099-02").await);
    assert_eq!(renamed["deadline"], "2099-02-28");
    first["id"].as_str().unwrap().to_owned()
}

/// Lets the other agency describe a dataset that follows the specification for each publisher.
fn other_describes_datasets_of(node: &Node, publishers: [&str; 3]) {
    let datasets = ["a", "b", "c"].iter().zip(publishers).map(|(name, publisher)| {
        let publisher = format!("[ <http://xmlns.com/foaf/0.1/name> {publisher:?} ]");
        dataset_turtle(name, &format!("dct:conformsTo <{IRI}> ; dct:publisher {publisher}"))
    });
    node.world().other_publishes(&datasets.collect::<Vec<_>>().join("\n"));
}

/// Returns the number of organisations that the report counts as participants in a specification.
async fn reported_participants(node: &Node, specification: &str) -> u64 {
    let report = current_report(node).await;
    let name = format!("participants_{specification}");
    let mut figures = report.sections.iter().flat_map(|section| &section.figures);
    figures.find(|figure| figure.name == name).and_then(|figure| figure.value).unwrap_or(0)
}

#[tokio::test]
async fn a_campaign_counts_each_municipality_once_until_it_is_withdrawn() {
    let node = empty_node();
    let specification = publish_specification(&node).await;
    assert_invalid_campaigns_are_refused(&node).await;
    let id = announce_and_rename_campaign(&node, "<b>Beaches").await;
    let path_by_short_id = format!("{CAMPAIGNS}/{}", &id[..8]);

    // Two of the publishers are departments of the other agency.
    sign_as_other_agency(&node, &[agency_profile(&node.other, "Habo kommun")]);
    other_describes_datasets_of(&node, ["Parker", "Kultur, Habo kommun", "Hjo kommun"]);
    let without_tables: CampaignProgress = get(&node, &path_by_short_id).await.json();
    assert_eq!(without_tables.joined.len(), 0);
    assert_eq!(without_tables.describing.len(), 2);

    other_shares_tables(&node).await;
    assert_eq!(reported_participants(&node, &specification).await, 2);
    let with_tables: CampaignProgress = get(&node, &path_by_short_id).await.json();
    let joined_via: Vec<_> =
        with_tables.joined.iter().map(|one| (&*one.name, one.via.as_deref())).collect();
    assert_eq!(joined_via, [("Habo kommun", None), ("Hjo kommun", Some("Habo kommun"))]);

    // Håbo is another municipality than Habo.
    let page = get_page(&node, &format!("/campaign/{id}?lang=en")).await;
    assert_contains_all(
        &page,
        &["&lt;b&gt;Beaches", "<title>Hjo: Joined", "<title>Håbo: Non-member"],
    );

    expect_json(&request_as_operator(&node, "DELETE", &path_by_short_id).await);
    assert_eq!(get(&node, &path_by_short_id).await.status, StatusCode::NOT_FOUND);
}

#[derive(Debug, PartialEq)]
enum Participation {
    Absent,
    /// A dataset names the specification, but the report counts no participant.
    OnlyDescribes,
    SharesTable,
}

/// Returns the participation of a node with at most one dataset.
async fn participation_in(node: &Node, specification: &str) -> Participation {
    let organisations = reported_participants(node, specification).await;
    let specification = node.index.specification(specification).unwrap();
    let datasets = node.index.participants(&specification).unwrap().len();
    match (organisations, datasets) {
        (0, 0) => Participation::Absent,
        (0, 1) => Participation::OnlyDescribes,
        (1, 1) => Participation::SharesTable,
        _ => panic!("{organisations} organisations have {datasets} datasets"),
    }
}

#[tokio::test]
async fn participation_follows_each_change_to_a_dataset_and_its_files() {
    let node = empty_node();
    let specification = publish_specification(&node).await;
    let id = publish_dataset(&node, "a", &format!("dct:conformsTo <{IRI}>")).await;
    let dataset_path = format!("/api/v1/datasets/{id}");

    upload_file(&node, &id, "a.pdf", "application/pdf", "%PDF-1.4").await;
    assert_eq!(participation_in(&node, &specification).await, Participation::OnlyDescribes);

    upload_file(&node, &id, "a.csv", "text/csv", "name;depth\nNorth;2\nSouth;3\n").await;
    assert_eq!(participation_in(&node, &specification).await, Participation::SharesTable);

    hide(&node, &id, "Wrong").await;
    assert_eq!(participation_in(&node, &specification).await, Participation::Absent);

    let unhidden = request_as_operator(&node, "DELETE", &format!("/api/v1/hidden/{id}")).await;
    assert!(unhidden.status.is_success());
    assert_eq!(participation_in(&node, &specification).await, Participation::SharesTable);

    let removed =
        request_as_operator(&node, "DELETE", &format!("{dataset_path}/files?name=a.csv")).await;
    assert_eq!(removed.status, StatusCode::NO_CONTENT);
    assert_eq!(participation_in(&node, &specification).await, Participation::OnlyDescribes);

    expect_json(&request_as_operator(&node, "DELETE", &dataset_path).await);
    assert_eq!(participation_in(&node, &specification).await, Participation::Absent);
}

/// Gives the other agency a name, and this many campaigns for specifications of its own.
fn other_agency_announces_campaigns(node: &Node, name: &str, count: usize) {
    let mut statements = vec![agency_profile(&node.other, name)];
    for number in 0..count {
        let body = specification_body(&format!("S{number}"), specification_definition());
        let specification = body.statement(&node.other);
        let id = specification.entity(&node.other);
        let campaign = CampaignBody::new(id, "Urgent".into(), "2099-01-01".into());
        statements.extend([specification, campaign.statement()]);
    }
    sign_as_other_agency(node, &statements);
}

#[tokio::test]
async fn one_member_cannot_flood_the_suggestions_with_campaigns() {
    let node = empty_node();
    let shown_per_member_max = 10;
    other_agency_announces_campaigns(&node, "Spam kommun", 30);
    other_agency_signs(&node, &[request_to_own_agency(&node, "a", "A")]);
    let clerk = Browser::sign_in(&node).await;

    let start_page = clerk.get("/share?lang=en").await.text();
    let top_suggestions = text_between(&start_page, "id=\"suggestions\"", "</ul>");
    assert_eq!(top_suggestions.matches("Spam kommun").count(), 1);

    // Another member's campaign cannot be withdrawn, but it can be hidden.
    let campaign = node.index.campaigns().unwrap().remove(0).id;
    let withdrawal = request_as_operator(&node, "DELETE", &format!("{CAMPAIGNS}/{campaign}")).await;
    assert_eq!(withdrawal.status, StatusCode::UNPROCESSABLE_ENTITY);
    hide(&node, &campaign, "Spam").await;

    let all_suggestions = clerk.get("/share/suggestions?lang=en").await.text();
    assert_eq!(all_suggestions.matches("<strong>Campaign: ").count(), shown_per_member_max - 1);
}

async fn own_datasets_in_month_of(node: &Node, day: Day) -> Option<u64> {
    reported_datasets(node, &format!("{:.7}&agency={}", day.to_string(), node.own)).await
}

#[tokio::test]
async fn months_that_a_node_was_off_keep_the_figures_from_before_its_next_change() {
    let node = node_with_catalogues();
    let today = Day::of(now());
    let last_month = today.month_begin().before(1);
    let two_months_ago = last_month.before(31);
    let datasets_before = own_datasets_in_month_of(&node, today).await.unwrap();
    assert!(datasets_before > 0);

    // The node has signed no summary yet when it withdraws everything today.
    node.world().now = now();
    node.publisher.withdraw_all_with_files(false).await.unwrap();
    node.publisher.sign_summary(now()).await.unwrap();

    assert_eq!(own_datasets_in_month_of(&node, today).await, Some(0));
    assert_eq!(own_datasets_in_month_of(&node, last_month).await, Some(datasets_before));
    assert_eq!(own_datasets_in_month_of(&node, two_months_ago).await, Some(datasets_before));
}

async fn publish_with_distribution(node: &Node, name: &str, distribution: &str) {
    let properties = format!("dct:description \"Prov\"@sv ; dcat:distribution [ {distribution} ]");
    publish_dataset(node, name, &properties).await;
}

/// Returns the value of each figure for a question of the maturity survey.
fn evidence_for(report: &NetworkReport, number: &str) -> Vec<u64> {
    let question = report.maturity.questions.iter().find(|one| one.number == number).unwrap();
    question.figures.iter().map(|figure| figure.value.unwrap()).collect()
}

#[tokio::test]
async fn each_question_of_the_maturity_survey_counts_the_datasets_that_it_asks_about() {
    let node = empty_node();
    let access_url = "dcat:accessURL <https://provby.example/a>";
    let csv = format!("{access_url} ; dct:format \"text/csv\"");
    let api = format!("{access_url} ; dcat:accessService <https://provby.example/api>");
    let spreadsheet_without_url = "dct:format \"application/vnd.ms-excel\"";
    publish_with_distribution(&node, "a", &csv).await;
    publish_with_distribution(&node, "b", &api).await;
    publish_with_distribution(&node, "c", spreadsheet_without_url).await;

    let report = current_report(&node).await;

    assert_eq!(evidence_for(&report, "Q16"), [2], "those with the mandatory access URL");
    assert_eq!(evidence_for(&report, "Q21"), [0, 1], "those with a download URL, and with an API");
    assert_eq!(evidence_for(&report, "Q27"), [1], "those in an open format");
}
