//! No row is dropped on a guess, and a warning concerns only the cells that a result used.

use std::fmt::Write as _;

use dela_tables::schema::{Operation, Status};
use dela_tables::{Chart, Cursor, How, Query, Remedy, Table, TableFile, Warning, Wish, exchange};
use oorandom::Rand32;
use serde_json::json;

use super::charts::{inferred, read_by};

fn run(table: &Table, query: &str) -> Cursor {
    let pairs = query.split('&').map(|pair| pair.split_once('=').unwrap_or((pair, "")));
    let file = TableFile::of(table);
    file.run(&file.request(pairs).unwrap()).unwrap()
}

fn cells(mut cursor: Cursor) -> Vec<String> {
    let mut rows = Vec::new();
    while let Some(batch) = cursor.next_batch().unwrap() {
        let table = batch.table();
        rows.extend((0..table.rows()).map(|row| table.row(row).collect::<Vec<_>>().join("|")));
    }
    rows
}

fn codes(warnings: &[Warning]) -> Vec<&str> {
    warnings.iter().map(|warning| warning.code.as_str()).collect()
}

pub(super) fn offers(table: &Table) -> Vec<Chart> {
    TableFile::of(table).chart_candidates().unwrap()
}

fn sum_along(table: &Table, along: &str) -> Chart {
    let wish = Wish { along: Some(along), how: Some(How::Sum), ..Wish::default() };
    table.chart(&table.matching(&Query::default()).unwrap(), &wish).unwrap()
}

/// Returns the sum that each remedy of a sum's one warning leads to. No such sum may have a warning.
fn remedied_sums(table: &Table, query: &str) -> Vec<String> {
    let warnings = run(table, query).warnings().to_vec();
    assert_eq!(codes(&warnings), ["includes-totals"]);
    let sums = warnings[0].remedies.iter().flat_map(|Remedy { parameter: name, value, .. }| {
        let aggregate = query.rsplit('&').next().unwrap();
        let cursor = run(table, &format!("{name}={value}&{aggregate}"));
        assert_eq!(cursor.warnings(), []);
        cells(cursor)
    });
    sums.collect()
}

/// A country of three counties with four municipalities each. `label` writes a region's code and name.
/// Unless `withheld` is empty, it replaces the number of each county's first municipality. The true
/// total is 49,602.
fn regions(label: fn(&str, &str) -> String, withheld: &str) -> String {
    let mut text = format!("Region;Antal\n{};49602\n", label("00", "Riket"));
    for (county, name) in [(1, "Norra"), (3, "Södra"), (4, "Östra")] {
        let sizes = [1_013, 2_177, 4_051, 8_269].map(|size| size + 96 * county);
        let total: i32 = sizes.iter().sum();
        writeln!(text, "{};{total}", label(&format!("0{county}"), name)).unwrap();
        for (number, size) in sizes.iter().enumerate() {
            let size = if number == 0 && !withheld.is_empty() {
                withheld.to_owned()
            } else {
                size.to_string()
            };
            writeln!(
                text,
                "{};{size}",
                label(&format!("0{county}8{number}"), &format!("{name}by {number}"))
            )
            .unwrap();
        }
    }
    text
}

#[test]
fn the_advice_about_totals_leads_to_the_right_sum() {
    let coded: fn(&str, &str) -> String = |code, name| format!("{code} {name}");
    let plain: fn(&str, &str) -> String = |_, name| name.to_owned();
    for label in [coded, plain] {
        let table = inferred(&regions(label, ""));
        assert_eq!(remedied_sums(&table, "Antal__sum"), ["49602", "49602"]);
        let without_country = format!("Region__differs={}&Antal__sum", label("00", "Riket"));
        assert_eq!(codes(run(&table, &without_country).warnings()), ["includes-totals"]);
    }

    // With withheld numbers, the municipalities do not add up to the country.
    let table = inferred(&regions(coded, ".."));
    let warned = run(&table, "Region__differs=00 Riket&Antal__sum").warnings()[0].clone();
    let remedies: Vec<_> = warned.remedies.iter().map(|it| (&*it.parameter, &*it.value)).collect();
    assert_eq!(remedies, [("Region__exact", "00 Riket")]);

    // Neither codes nor exact sums show the counties here, so only the country's own row is advised.
    let table = inferred(&regions(plain, "0"));
    assert_eq!(remedied_sums(&table, "Antal__sum"), ["49602"]);
    assert_eq!(remedied_sums(&table, "Region__differs=Riket&Antal__sum"), ["49602"]);
    assert_eq!(run(&table, "Region__in=Norraby 1,Norraby 2&Antal__sum").warnings(), []);
}

#[test]
fn a_total_counts_twice_only_with_its_own_parts() {
    let coded: fn(&str, &str) -> String = |code, name| format!("{code} {name}");
    let plain: fn(&str, &str) -> String = |_, name| name.to_owned();
    for label in [coded, plain] {
        let table = inferred(&regions(label, ""));
        let north = label("01", "Norra");
        let selecting =
            |others: &[String]| format!("Region__in={north},{}&Antal__sum", others.join(","));
        for other in [label("03", "Södra"), label("0381", "Södraby 1")] {
            assert_eq!(run(&table, &selecting(&[other])).warnings(), []);
        }
        let both = selecting(&[label("0181", "Norraby 1"), label("0381", "Södraby 1")]);
        let remedies = run(&table, &both).warnings()[0].remedies.clone();
        let remedies: Vec<_> = remedies.iter().map(|it| (&*it.parameter, &it.value)).collect();
        assert_eq!(remedies, [("Region__differs", &north)]);
    }
}

#[test]
fn subtotals_with_an_empty_cell_get_a_warning() {
    let counties = "Län;Kommun;Antal\nNorr;;83\nNorr;Aby;10\nNorr;Beby;61\nNorr;Ceby;12\n\
        Syd;;75\nSyd;Deby;26\nSyd;Eby;40\nSyd;Feby;9\n";
    for text in [counties.to_owned(), format!("{counties};;158\n")] {
        let table = inferred(&text);
        assert_eq!(remedied_sums(&table, "Antal__sum"), ["158"]);
        assert_eq!(codes(run(&table, "Län__groupby&Antal__sum").warnings()), ["includes-totals"]);
    }
    assert_eq!(run(&inferred(counties), "Kommun__isnull=true&Antal__sum").warnings(), []);
    // A number that is not the sum of the rows below it is not taken for a subtotal.
    assert_eq!(run(&inferred(&counties.replace(";83", ";8")), "Antal__sum").warnings(), []);
}

#[test]
fn a_label_that_is_repeated_on_its_subtotal_holds_for_the_rows_between() {
    let groups = ["Norr", "Mitt", "Syd"]
        .map(|it| format!("{it};{it}a;10\n;{it}b;21\n;{it}c;32\n;{it}d;43\n{it};Delsumma;106\n"));
    let table = inferred(&format!("Län;Kommun;Antal\n{}", groups.concat()));
    let sum = run(&table, "Kommun__differs=Delsumma&Län__groupby&Antal__sum");
    assert_eq!(codes(sum.warnings()), ["labels-missing"]);

    let table = inferred(&format!(";;Antal;Andel\n{}", groups.concat().replace('\n', ";1,5\n")));
    let sum = run(&table, "column_2__differs=Delsumma&column_1__groupby&Antal__sum");
    assert_eq!(cells(sum), ["Mitt|106", "Norr|106", "Syd|106"]);
}

#[test]
fn a_reader_can_draw_whole_readings_but_no_code() {
    let mut text = "Datum;Vattenstånd;Konto\n".to_owned();
    for day in 0..336 {
        let month = day / 28 + 1;
        let level = 5370 + day % 23;
        let account = 4010 + day % 7 * 130;
        writeln!(text, "2025-{month:02}-{:02};{level};{account}", day % 28 + 1).unwrap();
    }
    let table = inferred(&text);
    let drawn = |measure| {
        let wish = Wish { measure: Some(measure), how: Some(How::Mean), ..Wish::default() };
        table.chart(&table.matching(&Query::default()).unwrap(), &wish).map(|chart| chart.measure)
    };
    assert_eq!(drawn("Vattenstånd"), Some(Some("Vattenstånd".to_owned())));
    assert_eq!(drawn("Konto").flatten(), None);
}

#[test]
fn subtotals_are_left_out_and_never_selected() {
    let text =
        "Post;Belopp\nHyra;700\nEl;320\nSumma;1020\nMat;450\nResor;110\nSumma;560\nSumma;1580\n";
    assert_eq!(remedied_sums(&inferred(text), "Belopp__sum"), ["1580"]);
    let unlabelled = "Post;Belopp\nHyra;700\nEl;320\nMat;450\n;1470\n";
    assert_eq!(remedied_sums(&inferred(unlabelled), "Belopp__sum"), ["1470"]);
}

/// Returns 48 invoices from six suppliers, of which the first has the name `first`.
fn ledger(first: &str) -> String {
    let mut text = "Datum;Leverantör;Enhet;Belopp\n".to_owned();
    let suppliers =
        [first, "Aby Bygg AB", "Beby Mat AB", "Ceby El AB", "Deby Total", "Eby Data AB"];
    for row in 0..48 {
        let month = 1 + row / 12;
        let day = 1 + 2 * (row % 12);
        let department = ["Skola", "Omsorg"][row % 5 % 2];
        let amount = 1_000 + row * row * 37 % 5_000;
        writeln!(text, "2025-{month:02}-{day:02};{};{department};{amount}", suppliers[row % 6])
            .unwrap();
    }
    text
}

#[test]
fn a_supplier_is_no_total_whatever_its_name() {
    let table = inferred(&ledger("Region Provby län"));
    let chart = sum_along(&table, "Enhet");
    assert_eq!((chart.rows, chart.totals_left_out, &*chart.warnings), (48, 0, &[][..]));
    assert_eq!(run(&table, "Belopp__sum").warnings(), []);
    assert_eq!(TableFile::of(&table).possible_totals("Leverantör").unwrap(), ["Deby Total"]);
}

#[test]
fn a_chart_keeps_a_suspected_total_and_has_the_warning_of_the_same_sum() {
    let text = "Ort;Kön;Antal\nAby;män;40\nAby;kvinnor;45\nAby;totalt;85\nBeby;män;20\nBeby;kvinnor;27\nBeby;totalt;47\n";
    let table = inferred(text);
    let chart = sum_along(&table, "Ort");
    // The sums are doubled, because the rows "totalt" are kept.
    assert_eq!(chart.series[0].values, [Some(170.0), Some(94.0)]);
    assert_eq!(chart.warnings, run(&table, "Ort__groupby&Antal__sum").result_warnings());
    assert_eq!(codes(&chart.warnings), ["includes-totals"]);

    let offered = offers(&table).into_iter().flat_map(|offer| offer.series);
    let largest = offered.flat_map(|series| series.values).flatten().reduce(f64::max);
    assert!(
        // The true total of both places is 85 + 47.
        largest.is_some_and(|it| it <= 132.0),
        "no offer adds a total to its parts: {largest:?}"
    );
}

#[test]
fn a_chart_appears_unasked_only_with_one_measure_and_all_rows() {
    let list = |count: usize| {
        let rows = (0..count).map(|row| {
            format!("Län {};{}\n", char::from(b'A' + u8::try_from(row).unwrap()), 100 + row * row)
        });
        format!("Namn;Antal\n{}", rows.collect::<String>())
    };
    let counties = inferred(&list(21)).default_chart().unwrap();
    assert_eq!((counties.labels.len(), counties.is_automatic), (21, true));

    let two_measures = "Skola;Elever;Lärare\nAby;412;31\nBeby;95;9\nCeby;230;22\n";
    let two_categories = "År;Ort;Kön;Antal\n2023;Aby;m;4\n2023;Aby;k;5\n2023;Beby;m;7\n2023;Beby;k;2\n\
        2024;Aby;m;9\n2024;Aby;k;8\n2024;Beby;m;17\n2024;Beby;k;12\n";
    for text in [&*list(26), two_measures, two_categories] {
        let table = inferred(text);
        assert_eq!(table.default_chart(), None, "{text}");
        assert!((1..=3).contains(&offers(&table).len()), "{text}");
    }
    let offered: Vec<_> =
        offers(&inferred(two_measures)).into_iter().filter_map(|chart| chart.measure).collect();
    assert_eq!(offered, ["Elever", "Lärare"]);
}

#[test]
fn zeros_at_the_end_are_drawn() {
    let chart = inferred("År;Antal\n2021;50\n2022;70\n2023;0\n2024;0\n").default_chart().unwrap();
    assert_eq!(chart.series[0].values, [50.0, 70.0, 0.0, 0.0].map(Some));
}

#[test]
fn a_code_is_not_offered_as_a_measure() {
    for name in ["NACE Kode", "SNI-kod", "Industry code"] {
        let text = format!(
            "Verk,{name},Utsläpp\nAby,20.130,1510.5\nBeby,24.101,877.25\nCeby,46.693,96.4\n"
        );
        let table = inferred(&text);
        let charts = offers(&table).into_iter().chain(table.default_chart());
        let measures: Vec<_> = charts.filter_map(|chart| chart.measure).collect();
        assert_eq!(measures, ["Utsläpp"; 2], "{name}");
    }
}

#[test]
fn bars_follow_the_order_of_the_sorted_column() {
    let rows =
        (1..=40).map(|row| format!("Skola {row}a;{};{}\n", 100 + row * 7, 500 - row * row / 5));
    let file =
        TableFile::of(&inferred(&format!("Skola;Elever;Poäng\n{}", rows.collect::<String>())));
    let rows = file.matching_rows(&Query::default()).unwrap();
    let wish = Wish { measure: Some("Poäng"), ..Wish::default() };
    for (descends, first) in [(true, "Skola 1a"), (false, "Skola 40a")] {
        let chart = file.sorted_chart(&rows, &wish, descends).unwrap().unwrap();
        assert_eq!(
            (&*chart.labels[0], chart.labels.len(), chart.is_ascending),
            (first, 20, !descends)
        );
    }
}

const SCHOOLS: &str = "Län;Skola;Kostnad;Elever;Andel\nNorr;Aby;1000;10;81,5\nNorr;Beby;5000;30;~100\n\
    Syd;Ceby;900;4;77,2\nSyd;Deby;700;;90,1\nÖst;Eby;300;0;68,4\n";

#[test]
fn a_warning_concerns_only_the_cells_that_were_used() {
    let table = inferred(SCHOOLS);
    for (query, expected) in [
        ("Kostnad__sum", &[][..]),
        ("_columns=Skola,Kostnad", &[]),
        ("Län=Syd", &[]),
        ("Län=Syd&Andel__avg", &[]),
        ("Län=Norr", &["odd-cells"]),
        ("Andel__greater=80&_columns=Skola", &["odd-cells"]),
        ("Andel__avg", &["cells-left-out"]),
    ] {
        assert_eq!(codes(run(&table, query).warnings()), expected, "{query}");
    }
}

#[test]
fn a_sum_that_nobody_has_decided_on_is_only_noted() {
    let doubts = |table: &Table| {
        let cursor = run(table, "Kostnad__sum");
        [cursor.warnings(), cursor.notes()].map(|doubts| codes(doubts).join(" "))
    };
    // Each pair is the codes of the warnings and those of the notes.
    let unstated = ["", "sum-unconfirmed"];
    let forbidden = ["sum-not-allowed", ""];
    let proposed = inferred(SCHOOLS);
    assert_eq!(doubts(&proposed), unstated);

    let mut confirmed = proposed.schema();
    confirmed.status = Status::Confirmed;
    assert_eq!(doubts(&read_by(SCHOOLS, json!(confirmed))), unstated);

    // A confirmed schema in the form of release 0.4.0 cannot be undecided, and forbids the sum.
    let released =
        json!({ "status": "confirmed", "columns": [{ "name": "Kostnad", "kind": "number" }] });
    assert_eq!(
        doubts(&read_by(SCHOOLS, released)).map(|codes| codes.replace("schema-misfit ", "")),
        forbidden
    );

    // A schema file keeps the difference, also when it is exported and imported again.
    for (summing, expected) in [(None, unstated), (Some("never"), forbidden)] {
        let mut file = exchange::export(&read_by(SCHOOLS, json!(confirmed)));
        if let Some(summing) = summing {
            file["fields"][2]["dela:summing"] = json!(summing);
        }
        let once = exchange::import(file.to_string().as_bytes()).unwrap().tables.remove(0);
        let twice = exchange::import(
            exchange::export(&read_by(SCHOOLS, json!(once))).to_string().as_bytes(),
        )
        .unwrap()
        .tables
        .remove(0);
        assert_eq!(doubts(&read_by(SCHOOLS, json!(twice))), expected);
    }
}

#[test]
fn a_ratio_divides_two_sums_of_the_same_rows() {
    let table = inferred(SCHOOLS);
    let cursor = run(&table, "Län__groupby&Kostnad__per=Elever&_sort_desc=Kostnad__per");
    assert_eq!(codes(cursor.warnings()), ["cells-left-out"]);
    let total: f64 = cursor.totals()[0].1.replace(',', ".").parse().unwrap();
    // Deby has no number of pupils, so its cost of 700 is left out too.
    assert!((total - 7_200.0 / 44.0).abs() < 1e-9, "{total}");
    assert_eq!(cells(cursor).join(" ").replace(',', "."), "Syd|225.0 Norr|150.0 Öst|");

    let file = TableFile::of(&table);
    for wrong in [
        &[("Kostnad__per", "")][..],
        &[("Kostnad__per", "Skola")],
        &[("Kostnad__per", "Elever"), ("Kostnad__per", "Andel")],
    ] {
        assert!(file.run(&file.request(wrong.iter().copied()).unwrap()).is_err(), "{wrong:?}");
    }
}

#[test]
fn groups_have_a_total_unless_they_must_not_be_added() {
    let totals = |table: &Table, query: &str| -> Vec<String> {
        run(table, query)
            .totals()
            .iter()
            .map(|(field, cell)| format!("{} {cell}", field.key()))
            .collect()
    };
    let query = "Län__groupby&Kostnad__sum&Kostnad__avg&__count&_limit=1";
    assert_eq!(totals(&inferred(SCHOOLS), query), ["Kostnad__sum 7900", "__count 5"]);

    let text = "År;Ort;Antal\n2023;Aby;40\n2023;Beby;25\n2024;Aby;42\n2024;Beby;27\n";
    let columns = json!([{ "name": "År" }, { "name": "Ort" }, { "name": "Antal", "summing": "within_periods" }]);
    let people = read_by(text, json!({ "status": "confirmed", "columns": columns }));
    assert_eq!(totals(&people, "År=2024&Ort__groupby&Antal__sum"), ["Antal__sum 69"]);
    assert_eq!(totals(&people, "År__groupby&Antal__sum"), [""; 0]);

    let with_country = inferred(&regions(|_, name| name.to_owned(), ""));
    assert_eq!(totals(&with_country, "Region__groupby&Antal__sum"), [""; 0]);
}

#[test]
fn rows_are_sorted_by_several_columns() {
    let table = inferred("Ort;Halt;Prov\nAby;1,5;c\nBeby;1,50;a\nAby;2;b\nBeby;1,5;d\n");
    let order = |query: &str| cells(run(&table, &format!("{query}&_columns=Prov"))).concat();
    assert_eq!(order("_sort=Ort&_then_sort_desc=Halt"), "bcad");
    assert_eq!(order("_sort=Halt&_then_sort=Prov"), "acdb");
    assert_eq!(order("_sort_desc=Halt&_then_sort_desc=Ort&_then_sort_desc=Prov"), "bdac");
}

#[test]
fn masked_cells_are_unknown_in_filters_groups_and_charts() {
    let text = "Leverantör;Orgnr;Belopp\nAby AB;556001-0001;100\n***;***;70\nBeby AB;556002-0002;200\nAby AB;556001-0001;50\n";
    let table = inferred(text);
    let file = TableFile::of(&table);
    for (query, unjudged) in [
        (("Leverantör", "Aby AB"), 1),
        (("Leverantör__differs", "Aby AB"), 1),
        (("Orgnr", "556001-0001"), 1),
        (("Leverantör__groupby", ""), 1),
        (("_search", "Aby"), 1),
        (("Leverantör", "***"), 0),
        (("Belopp__greater", "60"), 0),
    ] {
        let (_, tally) = file.tally(&file.request([query, ("Belopp__sum", "")]).unwrap()).unwrap();
        assert_eq!(tally.files[0].unjudged.rows, unjudged, "{query:?}");
        assert_eq!(tally.masked_columns, tally.unjudged_columns);
    }
    assert_eq!(codes(&sum_along(&table, "Leverantör").warnings), ["rows-unjudged"]);
}

#[test]
fn a_file_with_blocks_of_facts_is_read_by_its_largest_block() {
    for (positions, value) in [(1, "4.5"), (15, "4.5"), (2, "")] {
        let moves = "2001-01-01 00:00:00;2005-01-01 00:00:00;5.0;60.1;15.1\n".repeat(positions);
        let days = (1..=28).map(|day| format!("2024-02-{day:02};06:00:00;{value};G\n"));
        let text = format!(
            "Stationsnamn;Nummer;Mäthöjd\nProvby;1;2.0\n\nParameter;Beskrivning;Enhet\nTemp;varje timme;C\n\n\
             Från;Till;Höjd;Latitud;Longitud\n{moves}\nDatum;Tid;Temp;Kvalitet;;Tidsutsnitt:\n\
             2024-01-31;06:00:00;{value};G;;Historiska data\n{}",
            days.collect::<String>()
        );
        let table = inferred(&text);
        assert_eq!(
            (table.columns()[0].key(), table.rows(), table.warnings()),
            ("Datum", 29, &[][..]),
            "{text}"
        );
        assert_eq!(table.title(), None);
    }
}

/// Generates statistics or a ledger, with totals, gaps and perhaps a schema.
fn random_table(random: &mut Rand32) -> Table {
    let mut chance = |one_in: u32| random.rand_range(0..one_in) == 0;
    let [is_ledger, has_totals, is_stated, has_gaps, is_long] = [2, 2, 2, 2, 4].map(&mut chance);

    let mut places = vec!["Aby", "Beby", "Region Ceby län"];
    if is_long {
        places.extend(["Deby", "Eby", "Feby", "Geby", "Heby"]);
    }
    places.extend(has_totals.then_some("Riket"));

    let mut text = "Tid;Ort;Kön;Antal\n".to_owned();
    for step in 0..random.rand_range(3..14) {
        for place in &places {
            for sex in ["kvinnor", "män", "totalt"].iter().take(2 + usize::from(has_totals)) {
                let time = match random.rand_range(1..29) {
                    day if is_ledger => format!("2024-{:02}-{day:02}", 1 + step % 12),
                    _ => (2010 + step).to_string(),
                };
                let amount = match random.rand_range(0..400) {
                    0..=9 if has_gaps => ["", "..", "<5"][step as usize % 3].to_owned(),
                    size => format!("{},{}", size * 7, size % 10),
                };
                writeln!(text, "{time};{place};{sex};{amount}").unwrap();
            }
        }
    }

    if !is_stated {
        return inferred(&text);
    }

    let summing = ["always", "within_periods", "never"][random.rand_range(0..3) as usize];
    let totals = if random.rand_range(0..2) == 0 { json!(["Riket"]) } else { json!([]) };
    let columns = json!([
        { "name": "Tid" },
        { "name": "Ort", "totals": totals },
        { "name": "Kön" },
        { "name": "Antal", "role": "measure", "summing": summing },
    ]);
    read_by(&text, json!({ "status": "confirmed", "columns": columns }))
}

/// Checks each mark against the query that the chart's own description gives. Returns their number.
fn check_marks(table: &Table, filter: &str, chart: &Chart) -> usize {
    let mut common = vec![filter.to_owned()];
    common.extend(chart.only.iter().map(|(key, value)| format!("{key}={value}")));
    common.extend(chart.total_names.iter().map(|total| format!("Ort__differs={total}")));
    common.push(match (chart.operation, chart.measure.as_deref()) {
        (Operation::Each, Some(measure)) => format!("_columns={measure}"),
        (Operation::Sum, Some(measure)) => format!("{measure}__sum"),
        (Operation::Mean, Some(measure)) => format!("{measure}__avg"),
        (Operation::Median, Some(measure)) => format!("{measure}__median"),
        _ => "__count".to_owned(),
    });

    let named: Vec<&str> = chart.series.iter().filter_map(|line| line.name.as_deref()).collect();
    let mut checked = 0;
    for line in &chart.series {
        let of_line = match (&chart.by, &line.name) {
            (Some(by), Some(name)) => format!("{by}={name}"),
            (Some(by), None) => format!("{by}__notin={}", named.join(",")),
            (None, _) => String::new(),
        };

        for (label, value) in chart.labels.iter().zip(&line.values) {
            let Some(value) = value else { continue };
            let query = format!("{}&{of_line}&{}={label}", common.join("&"), chart.along);
            let found = cells(run(table, &query));
            let [cell] = found.as_slice() else { panic!("{query}: {found:?} for {chart:?}") };
            let expected: f64 = cell.replace(',', ".").parse().unwrap();
            assert!(
                (expected - value).abs() < 1e-6,
                "{query}: {expected}, but {value} in {chart:?}"
            );
            checked += 1;
        }
    }
    checked
}

#[test]
#[expect(clippy::disallowed_methods, reason = "a longer run chooses its seeds")]
fn every_mark_of_a_chart_equals_the_query_that_its_caption_describes() {
    let number = |name, default| std::env::var(name).map_or(default, |text| text.parse().unwrap());
    let first: u64 = number("DELA_SEED", 1);
    let mut checked = 0;
    for seed in first..first + number("DELA_SEEDS", 40) {
        println!("seed {seed}");
        let random = &mut Rand32::new(seed);
        let table = random_table(random);
        let mut pick = |count: usize| random.rand_range(0..u32::try_from(count).unwrap()) as usize;
        let filter = ["", "Kön=män", "Ort__differs=Aby", "Antal__greater=300"][pick(4)];
        let query = Query::parse(filter.split_once('=')).unwrap();
        let file = TableFile::of(&table);
        let rows = file.matching_rows(&query).unwrap();

        let mut charts = file.chart_offers(&rows).unwrap();
        charts.extend(file.chart(&rows, &Wish::default()).unwrap());
        for how in [
            None,
            Some(How::Each),
            Some(How::Count),
            Some(How::Sum),
            Some(How::Mean),
            Some(How::Median),
        ] {
            let along = [None, Some("Tid"), Some("Ort"), Some("Kön")][pick(4)];
            let by = [None, Some("-"), Some("Ort"), Some("Kön")][pick(4)];
            let wish = Wish { along, measure: Some("Antal"), how, by };
            charts.extend(match pick(4) {
                0 => file.sorted_chart(&rows, &wish, pick(2) == 0).unwrap(),
                _ => file.chart(&rows, &wish).unwrap(),
            });
        }
        for chart in &charts {
            assert!(
                chart.totals_left_out == 0 || !table.columns()[1].meaning().totals.is_empty(),
                "{chart:?}"
            );
            checked += check_marks(&table, filter, chart);
        }
    }
    assert!(checked > 40, "only {checked} marks were checked");
}
