//! Groups, aggregates, and the warnings about them.

use std::fmt::Write as _;

use dela_tables::TableFile;
use dela_tables::limits::GROUPS_MAX;
use dela_tables::schema::{Status, Summing, TableSchema};

use crate::stored::{numbered_rows, parse_request, query_rows, run_query, stored_table};
use crate::{
    NO_WARNINGS, assert_contains, confirmed_schema, read_table, read_with_json_schema,
    read_with_schema,
};

const LEDGER: &str = "Leverantör;Datum;Belopp;Konto_nr\n\
    Öbergs AB;2024-12-31;0,1;0410\n\
    Alms AB;2025-01-15;1 000;0410\n\
    Öbergs AB ;2025-01-31;0,20;0020\n\
    Alms AB;2025-04-01;<5;0020\n\
    ;2025-04-02;-3,5;0410\n\
    Berg AB;okänt;;0410\n";

fn query_error(file: &TableFile, parameters: &str) -> String {
    numbered_rows(file, &parse_request(file, parameters)).unwrap_err().to_string()
}

/// Returns the codes of a result's warnings, followed by those of its notes.
fn warnings_and_notes(file: &TableFile, parameters: &str) -> Vec<String> {
    let cursor = run_query(file, parameters);
    cursor
        .result_warnings()
        .iter()
        .chain(cursor.notes())
        .map(|warning| warning.code.clone())
        .collect()
}

fn stored_with_confirmed_schema(text: &str, edit: impl FnOnce(&mut TableSchema)) -> TableFile {
    let mut schema = confirmed_schema(&read_table(text));
    edit(&mut schema);
    TableFile::of(&read_with_schema(text, schema))
}

/// Lets the third column be summed over everything.
fn allow_all_sums(schema: &mut TableSchema) {
    schema.columns[2].meaning.summing = Summing::Always;
}

#[test]
fn groups_are_in_the_order_of_their_column_and_have_every_aggregate() {
    let file = stored_table(
        "Leverantör;Datum;Belopp;Konto_nr\n\
         Öbergs AB;2024-12-31;0,1;0410\n\
         Alms AB;2025-01-15;1 000;0410\n\
         Öbergs AB ;2025-01-31;0,20;0020\n\
         Alms AB;2025-04-01;<5;0020\n\
         ;2025-04-02;-3,5;0410\n\
         Berg AB;okänt;;0410\n",
    );
    let aggregates = "__count&Belopp__count&Belopp__sum&Belopp__avg&Belopp__min&Datum__max";

    let groups = query_rows(&file, &format!("Leverantör__groupby&{aggregates}"));

    let expected = [
        "Alms AB|2|2|1000,00|1000,00|1 000|2025-04-01",
        "Berg AB|1|0||||",
        "Öbergs AB|2|2|0,30|0,15|0,1|2025-01-31",
        "|1|1|-3,50|-3,50|-3,5|2025-04-02",
    ];
    assert_eq!(groups, expected);
}

#[test]
fn an_aggregate_counts_the_cells_that_it_leaves_out() {
    let cursor = run_query(&stored_table(LEDGER), "leverantör__groupby&belopp__sum");

    let left_out: Vec<_> =
        cursor.fields().iter().map(|field| (field.key(), field.cells_left_out())).collect();
    // The two cells that are left out are "<5" and the empty one.
    assert_eq!(left_out, [("Leverantör", 0), ("Belopp__sum", 2)]);
}

#[test]
fn a_median_skips_odd_cells_and_spellings_are_one_distinct_value() {
    // The numbers are -3,5, 0,1, 0,20 and 1 000, and "Öbergs AB" also occurs with a final space.
    let file = stored_table(LEDGER);

    assert_eq!(query_rows(&file, "Belopp__median&Leverantör__distinct"), ["0,15|3"]);
    let by_account = query_rows(&file, "Konto_nr__groupby&Belopp__median&Belopp__distinct");
    assert_eq!(by_account, ["0020|0,20|2", "0410|0,10|3"]);
}

#[test]
fn aggregates_without_groups_give_one_row_even_of_no_rows() {
    let file = stored_table(LEDGER);

    assert_eq!(query_rows(&file, "Belopp__sum&Belopp__avg&__count"), ["996,80|249,20|6"]);
    assert_eq!(query_rows(&file, "Belopp__sum&__count&Leverantör=Ingen"), ["|0"]);
}

#[test]
fn no_rows_give_no_groups() {
    assert!(
        query_rows(&stored_table(LEDGER), "Konto_nr__groupby&__count&Leverantör=Ingen").is_empty()
    );
}

#[test]
fn a_mean_is_rounded_to_six_decimals() {
    assert_eq!(query_rows(&stored_table("Tal\n-1\n-1\n0\n"), "Tal__avg"), ["-0.666667"]);
}

/// Returns the ledger's sum for each supplier. Without more parameters, they are 1000,00, none,
/// 0,30 and -3,50.
fn sums_by_supplier(parameters: &str) -> Vec<String> {
    let sums = "Leverantör__groupby&Belopp__sum&_columns=Belopp__sum";
    query_rows(&stored_table(LEDGER), &format!("{sums}&{parameters}"))
}

#[test]
fn groups_are_sorted_and_paged() {
    assert_eq!(sums_by_supplier("Belopp__sum__sort=desc&_after=1"), ["0,30", "-3,50", ""]);
}

#[test]
fn a_filter_applies_to_the_sums_or_to_the_rows_behind_them() {
    assert_eq!(sums_by_supplier("Belopp__sum__greater=0.3"), ["1000,00", "0,30"]);
    assert_eq!(sums_by_supplier("Belopp__greater=0,2"), ["1000,00", "0,20"]);
}

#[test]
fn rows_are_grouped_by_two_columns() {
    let groups =
        query_rows(&stored_table(LEDGER), "Konto_nr__groupby&Datum__groupby=year&Datum=2025");

    assert_eq!(groups, ["0020|2025", "0410|2025"]);
}

#[test]
fn dates_are_grouped_by_the_period_that_a_filter_puts_them_in() {
    let file = stored_table(LEDGER);

    assert_eq!(query_rows(&file, "Datum__groupby=year&__count"), ["2024|1", "2025|4", "okänt|1"]);
    assert_eq!(
        query_rows(&file, "Datum__groupby=month&__count&Datum=2025"),
        ["2025-01|2", "2025-04|2"]
    );
    assert_eq!(query_rows(&file, "Datum__groupby=quarter&Datum=2025"), ["2025-Q1", "2025-Q2"]);
}

#[test]
fn a_time_is_grouped_by_the_day_on_which_it_is_written_whatever_its_zone() {
    let zones = stored_table("Tid\n2025-01-01T00:30+01:00\n2024-12-31T23:45Z\n2025-01-01T00:10Z\n");

    assert_eq!(query_rows(&zones, "Tid__groupby=year&__count"), ["2024|1", "2025|2"]);
}

#[test]
fn a_week_is_grouped_by_its_thursday() {
    let weeks = stored_table("Vecka;Antal\n2025-W01;1\n2025-W05;2\n2025-W06;4\n");

    assert_eq!(query_rows(&weeks, "Vecka__groupby=month&Antal__sum"), ["2025-01|3", "2025-02|4"]);
    assert_eq!(query_rows(&weeks, "Vecka__groupby=day").len(), 3);
}

#[test]
fn spellings_of_one_value_are_one_group() {
    let file = stored_table("Tal;Öppen\n1,5;ja\n1,50;Ja\n..;nej\n;JA\n2;\n");
    assert_eq!(query_rows(&file, "Tal__groupby&__count"), ["1,5|2", "2|1", "|2"]);
    assert_eq!(query_rows(&file, "Öppen__groupby&__count"), ["nej|1", "JA|3", "|1"]);
}

#[test]
fn sums_of_many_distinct_numbers_are_exact() {
    // Over 16,384 distinct numbers are stored by row, as integers of three widths or as floats.
    // Part A has the even rows, which sum to 100,010,000, and B the odd ones, 100,000,000.
    let mut text = String::from("Del;Liten;Mellan;Stor;Flyt\nA;;;;1.0e+40\n");
    for row in 1..=20_000 {
        let part = ["A", "B"][row % 2];
        writeln!(text, "{part};{row}.01;-{row}000000.1;{row}0000000000.000000001;{row}.5").unwrap();
    }
    let file = stored_table(&text);

    let sums = query_rows(&file, "Del__groupby&Liten__sum&Mellan__sum&Stor__sum&Flyt__sum");

    let expected = [
        "A|100010100.00|-100010000001000.0|1000100000000000000.000010000|1e+40",
        "B|100000100.00|-100000000001000.0|1000000000000000000.000010000|100005000.0",
    ];
    assert_eq!(sums, expected);
    assert!(warnings_and_notes(&file, "Flyt__avg").contains(&"approximate".to_owned()));
}

#[test]
fn impossible_aggregates_are_refused() {
    // "Konto_nr" has codes, "Leverantör" text, "Belopp" numbers and "Datum" dates.
    let file = stored_table(LEDGER);

    for (query, reason) in [
        ("Konto_nr__sum", "not read as numbers"),
        ("Leverantör__median", "not read as numbers"),
        ("Belopp__groupby=year", "not read as dates"),
        ("Datum__groupby=year&Datum__groupby=day", "two different"),
        ("Summa__sum", "no column “Summa”"),
        ("Konto_nr__groupby&_sort=Belopp", "no column “Belopp”"),
    ] {
        assert_contains(&query_error(&file, query), reason);
    }
}

#[test]
fn an_aggregate_or_group_with_an_unknown_argument_is_refused() {
    let file = stored_table(LEDGER);

    assert!(file.request([("Belopp__sum", "5")]).is_err());
    assert!(file.request([("Datum__groupby", "week")]).is_err());
}

#[test]
fn the_number_of_groups_is_limited() {
    let distinct_pair = |row: usize| format!("a{};b{}\n", row / 1_000, row % 1_000);
    let one_too_many: String = (0..=GROUPS_MAX).map(distinct_pair).collect();
    let file = stored_table(&format!("Ett;Två\n{one_too_many}"));

    let error = query_error(&file, "Ett__groupby&Två__groupby&_limit=250001");
    assert_contains(&error, "more than 250000 groups");

    // The last row is the only one with "a250", so this leaves exactly the most groups allowed.
    let at_limit = run_query(&file, "Ett__groupby&Två__groupby&Ett__differs=a250");
    assert_eq!(at_limit.total(), GROUPS_MAX);
}

#[test]
fn the_limit_applies_to_the_page_and_not_to_the_groups_behind_it() {
    let invoices_of_one: Vec<String> = (0..=GROUPS_MAX).map(|row| format!("F{row};1\n")).collect();
    // These rows raise three of the invoices to 10, 6 and 8. The last has no amount.
    let more_rows = "F7 ;9\nF200000;5\nF31;7\nF8;\n";
    let file = stored_table(&format!("Faktura;Belopp\n{}{more_rows}", invoices_of_one.concat()));

    let at_least_eight = "Faktura__groupby&Belopp__sum&Belopp__sum__greater=8&_limit=999999";
    assert_eq!(query_rows(&file, at_least_eight), ["F7|10", "F31|8"]);

    let second_to_fourth = "Faktura__groupby&Belopp__sum&_sort_desc=Belopp__sum&_after=1&_limit=3";
    assert_eq!(query_rows(&file, second_to_fourth), ["F31|8", "F200000|6", "F0|1"]);

    // The total and the warning about the empty amount still cover all groups.
    let page = run_query(&file, second_to_fourth);
    assert_eq!(page.total(), GROUPS_MAX + 1);
    assert_eq!(page.next_after(), Some(4));
    let mut messages = page.warnings().iter().map(|warning| &warning.message.english);
    assert!(messages.any(|message| message.contains("1 of 250005 rows")));
}

#[test]
fn parentheses_and_a_trailing_minus_are_negative_only_among_amounts() {
    // The cell "100,-" is in neither sum.
    let cells = "a;2 000,50\nb;(1 200,25)\nc;300-\nd;7\ne;8\nf;100,-\ng;1\n";
    let amounts = stored_table(&format!("Ort;Belopp\n{cells}"));
    let heights = stored_table(&format!("Ort;Höjd\n{cells}"));

    assert_eq!(query_rows(&amounts, "Belopp__sum&Belopp__min"), ["516,25|(1 200,25)"]);
    assert_eq!(query_rows(&heights, "Höjd__sum"), ["2016,50"]);
}

#[test]
fn a_column_named_like_an_aggregate_is_still_filtered() {
    let file = stored_table("Ort;Antal__sum\nA;5\nB;7\n");
    assert_eq!(query_rows(&file, "Antal__sum=7"), ["B|7"]);
    assert_eq!(query_rows(&file, "Antal__sum="), ["A|5", "B|7"]);
    assert_eq!(query_rows(&file, "Antal__sum__sum"), ["12"]);
}

const PEOPLE_BY_SEX_WITH_TOTALS: &str = "År;Kön;Antal\n2023;kvinnor;5\n2023;män;4\n2023;totalt;9\n\
    2024;kvinnor;6\n2024;män;4\n2024;totalt;10\n";

const SUM_OF_BOTH_SEXES: &str = "Antal__sum&Kön__differs=totalt";

#[test]
fn a_sum_has_a_note_until_the_schema_decides_on_it() {
    let inferred = stored_table(PEOPLE_BY_SEX_WITH_TOTALS);
    let confirmed = stored_with_confirmed_schema(PEOPLE_BY_SEX_WITH_TOTALS, |_| {});

    assert_eq!(warnings_and_notes(&inferred, SUM_OF_BOTH_SEXES), ["sum-unconfirmed"]);
    assert_eq!(warnings_and_notes(&confirmed, SUM_OF_BOTH_SEXES), ["sum-unconfirmed"]);
}

#[test]
fn a_sum_that_the_schema_does_not_allow_has_a_warning() {
    let file = stored_with_confirmed_schema(PEOPLE_BY_SEX_WITH_TOTALS, |schema| {
        schema.columns[2].meaning.forbids_sums = Some(true);
    });

    assert_eq!(warnings_and_notes(&file, SUM_OF_BOTH_SEXES), ["sum-not-allowed"]);
}

#[test]
fn a_sum_over_several_years_has_a_warning_if_it_is_allowed_only_within_periods() {
    let file = stored_with_confirmed_schema(PEOPLE_BY_SEX_WITH_TOTALS, |schema| {
        schema.columns[2].meaning.summing = Summing::WithinPeriods;
    });
    let in_one_year = format!("{SUM_OF_BOTH_SEXES}&År=2024");
    let for_each_year = format!("{SUM_OF_BOTH_SEXES}&År__groupby");

    assert_eq!(warnings_and_notes(&file, SUM_OF_BOTH_SEXES), ["sum-over-periods"]);
    assert_eq!(warnings_and_notes(&file, &in_one_year), NO_WARNINGS);
    assert_eq!(warnings_and_notes(&file, &for_each_year), NO_WARNINGS);
}

#[test]
fn a_sum_over_categories_that_are_never_added_has_a_warning() {
    let sex_column = 1;
    let file = stored_with_confirmed_schema(PEOPLE_BY_SEX_WITH_TOTALS, |schema| {
        allow_all_sums(schema);
        schema.columns[sex_column].meaning.never_added = true;
    });
    let for_each_sex = format!("{SUM_OF_BOTH_SEXES}&Kön__groupby");

    assert_eq!(warnings_and_notes(&file, SUM_OF_BOTH_SEXES), ["mixed-categories"]);
    assert_eq!(warnings_and_notes(&file, &for_each_sex), NO_WARNINGS);
}

#[test]
fn a_maximum_warns_only_of_the_cells_that_it_leaves_out() {
    assert_eq!(warnings_and_notes(&stored_table(LEDGER), "Belopp__max"), ["cells-left-out"]);
}

#[test]
fn a_sum_that_includes_totals_has_a_warning() {
    let file = stored_with_confirmed_schema(PEOPLE_BY_SEX_WITH_TOTALS, allow_all_sums);

    assert_eq!(warnings_and_notes(&file, "Antal__sum&År__groupby"), ["includes-totals"]);
    assert_eq!(warnings_and_notes(&file, "Antal__sum&Kön=totalt"), NO_WARNINGS);
}

#[test]
fn a_schema_can_name_a_total_that_no_word_reveals() {
    let csv = PEOPLE_BY_SEX_WITH_TOTALS.replace("totalt", "K+M");
    let file = stored_with_confirmed_schema(&csv, |schema| {
        allow_all_sums(schema);
        schema.columns[1].meaning.totals = vec!["K+M".to_owned()];
    });

    assert_eq!(warnings_and_notes(&file, "Antal__avg"), ["includes-totals"]);
}

#[test]
fn a_name_that_merely_contains_the_word_total_is_none() {
    let csv = "År;Firma;Antal\n2023;Bygg total;1\n2023;Alm;40\n2024;Berg;9\n";
    let file = stored_with_confirmed_schema(csv, allow_all_sums);

    assert_eq!(warnings_and_notes(&file, "Antal__sum"), NO_WARNINGS);
}

#[test]
fn a_total_is_found_among_thousands_of_distinct_labels() {
    let mut rows: Vec<String> = (0..11_000).map(|row| format!("V{row};1;2\n")).collect();
    rows[9] = "Summa;1;2\n".to_owned();
    let file = stored_table(&format!("Post;Ett;Två\n{}", rows.concat()));

    assert_eq!(warnings_and_notes(&file, "Ett__sum"), ["includes-totals", "sum-unconfirmed"]);
}

fn warns_of_totals(text: &str, parameters: &str) -> bool {
    warnings_and_notes(&stored_table(text), parameters).iter().any(|code| code == "includes-totals")
}

#[test]
fn subtotals_have_a_warning_however_they_are_labelled() {
    let labels =
        ["Delsumma", "Subtotal", "Totalsumma", "S:a skola", "Totaal", "Summa Skola", "TOTAL COSTS"];
    for label in labels {
        let text = format!("Post;Belopp\nLön;100\nHyra;50\n{label};150\nMat;7\nEl;2\n{label};9\n");
        assert!(warns_of_totals(&text, "Belopp__sum"), "{label}");
        assert!(warns_of_totals(&text, "Belopp__max"), "{label}");
        assert!(!warns_of_totals(&text, "Belopp__min&__count"), "{label}");
        assert!(!warns_of_totals(&text, &format!("Belopp__sum&Post__differs={label}")), "{label}");
    }
}

const FOUR_ROWS_THAT_SUM_TO_170_5: &str = "Alm;100,5\nBerg;50\nDal;-5\nAlm;25\n";

#[test]
fn a_row_that_is_the_sum_of_the_others_has_a_warning_whatever_its_label() {
    let total_last = format!("Firma;Belopp\n{FOUR_ROWS_THAT_SUM_TO_170_5};170,5\n");
    let total_first = format!("Firma;Belopp\nProvby;170,5\n{FOUR_ROWS_THAT_SUM_TO_170_5}");

    assert!(warns_of_totals(&total_last, "Belopp__sum"));
    assert!(warns_of_totals(&total_first, "Belopp__sum"));
}

#[test]
fn an_unlabelled_total_has_a_warning_only_together_with_a_part() {
    let csv = format!("Firma;Belopp\n{FOUR_ROWS_THAT_SUM_TO_170_5};170,5\n");

    assert!(warns_of_totals(&csv, "Belopp__avg&Firma__differs=Alm"));
    assert!(!warns_of_totals(&csv, "Belopp__sum&Belopp__differs=170,5"));
    assert!(!warns_of_totals(&csv, "Belopp__sum&Belopp=170,5"));
}

#[test]
fn an_unlabelled_total_may_differ_only_by_a_floating_point_error() {
    let with_total = |total| format!("Firma;Belopp\n{FOUR_ROWS_THAT_SUM_TO_170_5};{total}\n");

    assert!(warns_of_totals(&with_total("170,49999999999997"), "Belopp__sum"));
    assert!(!warns_of_totals(&with_total("170,6"), "Belopp__sum"));
}

#[test]
fn a_sum_of_very_few_or_very_small_numbers_may_agree_by_chance() {
    assert!(!warns_of_totals("Firma;Belopp\nAlm;100\nBerg;100\nDal;200\n", "Belopp__sum"));
    assert!(!warns_of_totals("Firma;Antal\nAlm;1\nBerg;1\nDal;1\nEk;3\n", "Antal__sum"));
}

#[test]
fn a_value_that_only_resembles_a_total_has_no_warning() {
    for (column, label, amount, is_total) in [
        ("Firma", "Total Måleri AB", 500, false),
        ("Text", "Hela huset", 20, false),
        ("Text", "Hela landet", 700, true),
    ] {
        let csv = format!("{column};Belopp\nNorge;400\n{label};{amount}\nFinland;300\n");

        assert_eq!(warns_of_totals(&csv, "Belopp__sum"), is_total, "{label}");
    }
}

#[test]
fn sweden_is_a_total_among_swedish_regions_but_not_among_countries() {
    let countries = "Norge;400\nSverige;900\nFinland;300\n";
    let regions = "Skåne;400\nSverige;900\nHalland;300\n";

    assert!(!warns_of_totals(&format!("Födelseland;Belopp\n{countries}"), "Belopp__sum"));
    assert!(!warns_of_totals(&format!("Region;Belopp\n{countries}"), "Belopp__sum"));
    assert!(warns_of_totals(&format!("Region;Belopp\n{regions}"), "Belopp__sum"));
}

#[test]
fn a_sum_of_several_currencies_has_a_warning() {
    let file = stored_table("Firma;Valuta;Belopp\nAlm;SEK;100\nAlm;EUR;50\nBerg;SEK;70\n");

    assert_eq!(warnings_and_notes(&file, "Belopp__sum"), ["mixed-categories", "sum-unconfirmed"]);
    assert_eq!(warnings_and_notes(&file, "Belopp__sum&Valuta__groupby"), ["sum-unconfirmed"]);
}

#[test]
fn a_sum_of_several_currencies_has_a_warning_under_a_declared_schema() {
    let declared = stored_with_confirmed_schema("Valuta;Belopp\nSEK;100\nEUR;50\n", |schema| {
        schema.status = Status::Declared;
    });

    assert_eq!(
        warnings_and_notes(&declared, "Belopp__sum"),
        ["mixed-categories", "sum-unconfirmed"]
    );
}

#[test]
fn amounts_and_dates_that_are_read_as_text_have_no_extremes() {
    let file = stored_table("Ort;Pris;Dag\nAlm;1 200 kr;01/02/2025\nBerg;300 kr;03/01/2025\n");
    assert!(query_error(&file, "Pris__max").contains("read as text"));
    assert!(query_error(&file, "Dag__min").contains("read as text"));
    assert_eq!(query_rows(&file, "Ort__max&Pris__count"), ["Berg|2"]);
}

#[test]
fn numbers_that_a_float_cannot_tell_apart_keep_their_order() {
    let file = stored_table(
        "Tal;Ort\n-12345678901234,567891;A\n-12345678901234,567892;B\n0,10000000000000001;C\n",
    );
    assert_eq!(query_rows(&file, "Tal__min&Tal__count"), ["-12345678901234,567892|3"]);
    assert_eq!(query_rows(&file, "Tal=-12345678901234.567891"), ["-12345678901234,567891|A"]);
    assert_eq!(query_rows(&file, "Tal__lt=-12345678901234.567891"), ["-12345678901234,567892|B"]);
    assert_eq!(query_rows(&file, "Tal=0.1"), ["0,10000000000000001|C"]);
}

#[test]
fn a_schema_that_declares_only_types_does_not_forbid_a_sum() {
    let table =
        read_with_json_schema("ort,belopp\nA,1\nB,5\n", serde_json::json!({"status": "declared"}));

    let sum = run_query(&TableFile::of(&table), "belopp__sum");

    assert_eq!(sum.warnings(), []);
    assert_eq!(sum.notes()[0].code, "sum-unconfirmed");
}
