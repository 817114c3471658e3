//! Groups, aggregates, and the warnings about them.

use std::fmt::Write as _;

use dela_tables::limits::GROUPS_MAX;
use dela_tables::schema::{Status, Summing, TableSchema};
use dela_tables::{Hint, TableFile, read_with};

use crate::stored::{request, run, stored};
use crate::tables;

const LEDGER: &str = "Leverantör;Datum;Belopp;Konto_nr\n\
    Öbergs AB;2024-12-31;0,1;0410\n\
    Alms AB;2025-01-15;1 000;0410\n\
    Öbergs AB ;2025-01-31;0,20;0020\n\
    Alms AB;2025-04-01;<5;0020\n\
    ;2025-04-02;-3,5;0410\n\
    Berg AB;okänt;;0410\n";

fn rows(file: &TableFile, parameters: &str) -> Vec<String> {
    let rows = run(file, &request(file, parameters));
    rows.unwrap_or_else(|error| panic!("{error}")).into_iter().map(|(_, cells)| cells).collect()
}

fn refusal(file: &TableFile, parameters: &str) -> String {
    run(file, &request(file, parameters)).unwrap_err().to_string()
}

/// Returns the codes of a result's warnings, followed by those of its notes.
fn cautions(file: &TableFile, parameters: &str) -> Vec<String> {
    let cursor = file.run(&request(file, parameters)).unwrap();
    cursor
        .result_warnings()
        .iter()
        .chain(cursor.notes())
        .map(|warning| warning.code.clone())
        .collect()
}

fn confirmed(text: &str, edit: impl FnOnce(&mut TableSchema)) -> TableFile {
    let mut schema = tables(text.as_bytes())[0].schema();
    schema.status = Status::Confirmed;
    edit(&mut schema);
    TableFile::of(&read_with(text.as_bytes(), Hint::default(), &[schema]).unwrap()[0])
}

#[test]
fn groups_are_in_the_order_of_their_column_and_have_every_aggregate() {
    let file = stored(LEDGER);
    let all = "Leverantör__groupby&__count&Belopp__count&Belopp__sum&Belopp__avg&Belopp__min&\
               Datum__max";
    let expected = [
        "Alms AB|2|2|1000,00|1000,00|1 000|2025-04-01",
        "Berg AB|1|0||||",
        "Öbergs AB|2|2|0,30|0,15|0,1|2025-01-31",
        "|1|1|-3,50|-3,50|-3,5|2025-04-02",
    ];
    assert_eq!(rows(&file, all), expected);
    let cursor = file.run(&request(&file, "leverantör__groupby&belopp__sum")).unwrap();
    let keys: Vec<_> = cursor.fields().iter().map(|it| (it.key(), it.cells_left_out())).collect();
    // The two cells that are left out are "<5" and the empty one.
    assert_eq!(keys, [("Leverantör", 0), ("Belopp__sum", 2)]);
}

#[test]
fn a_median_skips_odd_cells_and_spellings_are_one_distinct_value() {
    let file = stored(LEDGER);
    assert_eq!(rows(&file, "Belopp__median&Leverantör__distinct"), ["0,15|3"]);
    let expected = ["0020|0,20|2", "0410|0,10|3"];
    assert_eq!(rows(&file, "Konto_nr__groupby&Belopp__median&Belopp__distinct"), expected);
    assert!(refusal(&file, "Leverantör__median").contains("not read as numbers"));
}

#[test]
fn aggregates_without_groups_give_one_row_even_of_no_rows() {
    let file = stored(LEDGER);
    assert_eq!(rows(&file, "Belopp__sum&Belopp__avg&__count"), ["996,80|249,20|6"]);
    assert_eq!(rows(&file, "Belopp__sum&__count&Leverantör=Ingen"), ["|0"]);
    assert_eq!(rows(&file, "Konto_nr__groupby&__count&Leverantör=Ingen"), [""; 0]);
    assert_eq!(rows(&stored("Tal\n-1\n-1\n0\n"), "Tal__avg"), ["-0.666667"]);
}

#[test]
fn a_result_is_filtered_sorted_and_paged() {
    let file = stored(LEDGER);
    let sums = "Leverantör__groupby&Belopp__sum&_columns=Belopp__sum";
    assert_eq!(
        rows(&file, &format!("{sums}&Belopp__sum__sort=desc&_after=1")),
        ["0,30", "-3,50", ""]
    );
    assert_eq!(rows(&file, &format!("{sums}&Belopp__sum__greater=0.3")), ["1000,00", "0,30"]);
    assert_eq!(rows(&file, &format!("{sums}&Belopp__greater=0,2")), ["1000,00", "0,20"]);
    assert_eq!(
        rows(&file, "Konto_nr__groupby&Datum__groupby=year&Datum=2025"),
        ["0020|2025", "0410|2025"]
    );
}

#[test]
fn dates_are_grouped_by_the_period_that_a_filter_puts_them_in() {
    let file = stored(LEDGER);
    assert_eq!(rows(&file, "Datum__groupby=year&__count"), ["2024|1", "2025|4", "okänt|1"]);
    assert_eq!(rows(&file, "Datum__groupby=month&__count&Datum=2025"), ["2025-01|2", "2025-04|2"]);
    assert_eq!(rows(&file, "Datum__groupby=quarter&Datum=2025"), ["2025-Q1", "2025-Q2"]);

    // A time belongs to the day on which it is written, whatever its zone.
    let zones = stored("Tid\n2025-01-01T00:30+01:00\n2024-12-31T23:45Z\n2025-01-01T00:10Z\n");
    assert_eq!(rows(&zones, "Tid__groupby=year&__count"), ["2024|1", "2025|2"]);

    // A week belongs to the month of its Thursday.
    let weeks = stored("Vecka;Antal\n2025-W01;1\n2025-W05;2\n2025-W06;4\n");
    assert_eq!(rows(&weeks, "Vecka__groupby=month&Antal__sum"), ["2025-01|3", "2025-02|4"]);
    assert_eq!(rows(&weeks, "Vecka__groupby=day").len(), 3);
}

#[test]
fn spellings_of_one_value_are_one_group() {
    let file = stored("Tal;Öppen\n1,5;ja\n1,50;Ja\n..;nej\n;JA\n2;\n");
    assert_eq!(rows(&file, "Tal__groupby&__count"), ["1,5|2", "2|1", "|2"]);
    assert_eq!(rows(&file, "Öppen__groupby&__count"), ["nej|1", "JA|3", "|1"]);
}

/// More than 16,384 distinct numbers are stored by row, in each of three widths or as floats.
#[test]
fn sums_of_many_distinct_numbers_are_exact() {
    let mut text = String::from("Del;Liten;Mellan;Stor;Flyt\nA;;;;1.0e+40\n");
    for row in 1..=20_000 {
        let part = ["A", "B"][row % 2];
        writeln!(text, "{part};{row}.01;-{row}000000.1;{row}0000000000.000000001;{row}.5").unwrap();
    }
    let file = stored(&text);
    let sums = rows(&file, "Del__groupby&Liten__sum&Mellan__sum&Stor__sum&Flyt__sum");
    let expected = [
        "A|100010100.00|-100010000001000.0|1000100000000000000.000010000|1e+40",
        "B|100000100.00|-100000000001000.0|1000000000000000000.000010000|100005000.0",
    ];
    assert_eq!(sums, expected);
    assert!(cautions(&file, "Flyt__avg").contains(&"approximate".to_owned()));
}

#[test]
fn impossible_aggregates_are_refused() {
    let file = stored(LEDGER);
    assert!(refusal(&file, "Konto_nr__sum").contains("not read as numbers"));
    assert!(refusal(&file, "Belopp__groupby=year").contains("not read as dates"));
    assert!(refusal(&file, "Datum__groupby=year&Datum__groupby=day").contains("two different"));
    assert!(refusal(&file, "Summa__sum").contains("no column “Summa”"));
    assert!(refusal(&file, "Konto_nr__groupby&_sort=Belopp").contains("no column “Belopp”"));
    assert!(file.request([("Belopp__sum", "5")]).is_err());
    assert!(file.request([("Datum__groupby", "week")]).is_err());
}

#[test]
fn the_number_of_groups_is_limited() {
    let cells = |row: usize| format!("a{};b{}\n", row / 1_000, row % 1_000);
    let file = stored(&format!("Ett;Två\n{}", (0..=GROUPS_MAX).map(cells).collect::<String>()));
    assert!(
        refusal(&file, "Ett__groupby&Två__groupby&_limit=250001")
            .contains("more than 250000 groups")
    );
    // The last row is the only one with "a250", so this leaves exactly the most groups allowed.
    let fewer = request(&file, "Ett__groupby&Två__groupby&Ett__differs=a250");
    assert_eq!(file.run(&fewer).unwrap().total(), GROUPS_MAX);
}

#[test]
fn the_limit_applies_to_the_page_and_not_to_the_groups_behind_it() {
    let lines: String =
        (0..=GROUPS_MAX).map(|row| ["F", &row.to_string(), ";1\n"].concat()).collect();
    // Every invoice has an amount of 1, and the last rows raise three of them to 10, 6 and 8.
    let file = stored(&format!("Faktura;Belopp\n{lines}F7 ;9\nF200000;5\nF31;7\nF8;\n"));
    let sums = |rest: &str| format!("Faktura__groupby&Belopp__sum&{rest}");
    let top = sums("_sort_desc=Belopp__sum&_after=1&_limit=3");
    assert_eq!(rows(&file, &top), ["F31|8", "F200000|6", "F0|1"]);
    assert_eq!(rows(&file, &sums("Belopp__sum__greater=8&_limit=999999")), ["F7|10", "F31|8"]);
    let cursor = file.run(&request(&file, &top)).unwrap();
    assert_eq!((cursor.total(), cursor.next_after()), (GROUPS_MAX + 1, Some(4)));
    assert!(cursor.warnings().iter().any(|it| it.message.english.contains("1 of 250005 rows")));
}

#[test]
fn parentheses_and_a_trailing_minus_are_negative_only_among_amounts() {
    // The cell "100,-" is in neither sum.
    let cells = "a;2 000,50\nb;(1 200,25)\nc;300-\nd;7\ne;8\nf;100,-\ng;1\n";
    assert_eq!(
        rows(&stored(&format!("Ort;Belopp\n{cells}")), "Belopp__sum&Belopp__min"),
        ["516,25|(1 200,25)"]
    );
    assert_eq!(rows(&stored(&format!("Ort;Höjd\n{cells}")), "Höjd__sum"), ["2016,50"]);
}

#[test]
fn a_column_named_like_an_aggregate_is_still_filtered() {
    let file = stored("Ort;Antal__sum\nA;5\nB;7\n");
    assert_eq!(rows(&file, "Antal__sum=7"), ["B|7"]);
    assert_eq!(rows(&file, "Antal__sum="), ["A|5", "B|7"]);
    assert_eq!(rows(&file, "Antal__sum__sum"), ["12"]);
}

const PEOPLE: &str = "År;Kön;Antal\n2023;kvinnor;5\n2023;män;4\n2023;totalt;9\n\
    2024;kvinnor;6\n2024;män;4\n2024;totalt;10\n";

#[test]
fn a_sum_that_the_schema_does_not_allow_has_a_warning() {
    let parts = "Antal__sum&Kön__differs=totalt";
    assert_eq!(cautions(&stored(PEOPLE), parts), ["sum-unconfirmed"]);
    assert_eq!(cautions(&confirmed(PEOPLE, |_| {}), parts), ["sum-unconfirmed"]);

    let never = confirmed(PEOPLE, |it| it.columns[2].meaning.forbids_sums = Some(true));
    assert_eq!(cautions(&never, parts), ["sum-not-allowed"]);

    let yearly = confirmed(PEOPLE, |it| it.columns[2].meaning.summing = Summing::WithinPeriods);
    assert_eq!(cautions(&yearly, parts), ["sum-over-periods"]);
    assert_eq!(cautions(&yearly, &format!("{parts}&År=2024")), [""; 0]);
    assert_eq!(cautions(&yearly, &format!("{parts}&År__groupby")), [""; 0]);

    let apart = confirmed(PEOPLE, |schema| {
        schema.columns[1].meaning.never_added = true;
        schema.columns[2].meaning.summing = Summing::Always;
    });
    assert_eq!(cautions(&apart, parts), ["mixed-categories"]);
    assert_eq!(cautions(&apart, &format!("{parts}&Kön__groupby")), [""; 0]);

    assert_eq!(cautions(&stored(LEDGER), "Belopp__max"), ["cells-left-out"]);
}

#[test]
fn a_sum_that_includes_totals_has_a_warning() {
    let always = |schema: &mut TableSchema| schema.columns[2].meaning.summing = Summing::Always;
    let file = confirmed(PEOPLE, always);
    assert_eq!(cautions(&file, "Antal__sum&År__groupby"), ["includes-totals"]);
    assert_eq!(cautions(&file, "Antal__sum&Kön=totalt"), [""; 0]);

    // A schema can name a total that no word reveals.
    let stated = confirmed(&PEOPLE.replace("totalt", "K+M"), |schema| {
        always(schema);
        schema.columns[1].meaning.totals = vec!["K+M".to_owned()];
    });
    assert_eq!(cautions(&stated, "Antal__avg"), ["includes-totals"]);

    // A name that merely contains "total" is none.
    let named = confirmed("År;Firma;Antal\n2023;Bygg total;1\n2023;Alm;40\n2024;Berg;9\n", always);
    assert_eq!(cautions(&named, "Antal__sum"), [""; 0]);

    // A total is also found among thousands of distinct labels.
    let entry =
        |row| format!("{};1;2\n", if row == 9 { "Summa".to_owned() } else { format!("V{row}") });
    let long = stored(&format!("Post;Ett;Två\n{}", (0..11_000).map(entry).collect::<String>()));
    assert_eq!(cautions(&long, "Ett__sum"), ["includes-totals", "sum-unconfirmed"]);
}

fn warns_of_totals(text: &str, parameters: &str) -> bool {
    cautions(&stored(text), parameters).iter().any(|code| code == "includes-totals")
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

#[test]
fn a_row_that_is_the_sum_of_the_others_has_a_warning_whatever_its_label() {
    let parts = "Alm;100,5\nBerg;50\nDal;-5\nAlm;25\n";
    let below = format!("Firma;Belopp\n{parts};170,5\n");
    assert!(warns_of_totals(&below, "Belopp__sum"));
    assert!(warns_of_totals(&below, "Belopp__avg&Firma__differs=Alm"));
    assert!(!warns_of_totals(&below, "Belopp__sum&Belopp__differs=170,5"));
    assert!(!warns_of_totals(&below, "Belopp__sum&Belopp=170,5"));
    assert!(warns_of_totals(&below.replace("170,5", "170,49999999999997"), "Belopp__sum"));
    assert!(!warns_of_totals(&below.replace("170,5", "170,6"), "Belopp__sum"));
    assert!(warns_of_totals(&format!("Firma;Belopp\nProvby;170,5\n{parts}"), "Belopp__sum"));
    // Among so few or such small numbers, the sum may agree by chance.
    assert!(!warns_of_totals("Firma;Belopp\nAlm;100\nBerg;100\nDal;200\n", "Belopp__sum"));
    assert!(!warns_of_totals("Firma;Antal\nAlm;1\nBerg;1\nDal;1\nEk;3\n", "Antal__sum"));
}

#[test]
fn a_value_that_only_resembles_a_total_has_no_warning() {
    let text = |column: &str, value: &str, amount: u32| {
        format!("{column};Belopp\nNorge;400\n{value};{amount}\nFinland;300\n")
    };
    assert!(!warns_of_totals(&text("Firma", "Total Måleri AB", 500), "Belopp__sum"));
    assert!(!warns_of_totals(&text("Text", "Hela huset", 20), "Belopp__sum"));
    assert!(warns_of_totals(&text("Text", "Hela landet", 700), "Belopp__sum"));
    // "Sverige" is a total only among Swedish regions, not among countries.
    assert!(!warns_of_totals(&text("Födelseland", "Sverige", 900), "Belopp__sum"));
    assert!(!warns_of_totals(&text("Region", "Sverige", 900), "Belopp__sum"));
    assert!(warns_of_totals("Region;Belopp\nSkåne;400\nSverige;900\nHalland;300\n", "Belopp__sum"));
}

#[test]
fn a_sum_of_several_currencies_has_a_warning() {
    let file = stored("Firma;Valuta;Belopp\nAlm;SEK;100\nAlm;EUR;50\nBerg;SEK;70\n");
    assert_eq!(cautions(&file, "Belopp__sum"), ["mixed-categories", "sum-unconfirmed"]);
    assert_eq!(cautions(&file, "Belopp__sum&Valuta__groupby"), ["sum-unconfirmed"]);
    let declared =
        confirmed("Valuta;Belopp\nSEK;100\nEUR;50\n", |schema| schema.status = Status::Declared);
    assert_eq!(cautions(&declared, "Belopp__sum"), ["mixed-categories", "sum-unconfirmed"]);
}

#[test]
fn amounts_and_dates_that_are_read_as_text_have_no_extremes() {
    let file = stored("Ort;Pris;Dag\nAlm;1 200 kr;01/02/2025\nBerg;300 kr;03/01/2025\n");
    assert!(refusal(&file, "Pris__max").contains("read as text"));
    assert!(refusal(&file, "Dag__min").contains("read as text"));
    assert_eq!(rows(&file, "Ort__max&Pris__count"), ["Berg|2"]);
}

#[test]
fn numbers_that_a_float_cannot_tell_apart_keep_their_order() {
    let file = stored(
        "Tal;Ort\n-12345678901234,567891;A\n-12345678901234,567892;B\n0,10000000000000001;C\n",
    );
    assert_eq!(rows(&file, "Tal__min&Tal__count"), ["-12345678901234,567892|3"]);
    assert_eq!(rows(&file, "Tal=-12345678901234.567891"), ["-12345678901234,567891|A"]);
    assert_eq!(rows(&file, "Tal__lt=-12345678901234.567891"), ["-12345678901234,567892|B"]);
    assert_eq!(rows(&file, "Tal=0.1"), ["0,10000000000000001|C"]);
}

#[test]
fn a_schema_that_declares_only_types_does_not_forbid_a_sum() {
    let schema = serde_json::from_str(r#"{"status":"declared"}"#).unwrap();
    let tables =
        dela_tables::read_with(b"ort,belopp\nA,1\nB,5\n", Hint::default(), &[schema]).unwrap();
    let file = TableFile::of(&tables[0]);
    let sums = file.run(&file.request([("belopp__sum", "")]).unwrap()).unwrap();
    assert_eq!((sums.warnings(), &*sums.notes()[0].code), (&[][..], "sum-unconfirmed"));
}
