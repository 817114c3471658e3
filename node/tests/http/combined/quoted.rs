//! A comparison keeps its selection when it is shown elsewhere.

use super::{Ledgers, assert_contains, get};

#[tokio::test]
async fn a_quoted_comparison_keeps_its_filter_and_names_who_is_missing() {
    let ledgers = Ledgers::with_sydby_and_norrby().await;
    let comparison = format!("/specification/{}/compare", ledgers.id);
    let selection = "lang=en&id=N1&_measure=belopp__sum";

    for view in ["embed", "chart.svg"] {
        let quoted = get(&ledgers.node, &format!("{comparison}/{view}?{selection}")).await.text();
        assert_contains(&quoted, "Without rows in this selection");
    }
    let citation = get(&ledgers.node, &format!("{comparison}/quote?{selection}")).await.text();
    let (_, printed) = citation.split_once("id=\"citation\"").unwrap();
    assert_contains(printed.split("</p>").next().unwrap(), "id=N1");
}
