//! A table is one plain rectangle, or has a warning that outlasts its confirmation.

use dela_tables::schema::{Status, TableSchema};
use dela_tables::{CellRange, Table};

use crate::{
    NO_WARNINGS, assert_has_warning, assert_lacks_warning, header_and_rows, read_table,
    read_with_schema, warning_codes,
};

const TWO_TABLES_SIDE_BY_SIDE: &str =
    "Skola;Elever;;Förskola;Barn\nNorr;320;;Ekorren;45\nSöder;410;;Myran;38\n;;;Räven;27\n";
const TWO_STACKED_TABLES: &str =
    "Drift\nNämnd;Belopp\nSkola;510\nKultur;38\n\nInvestering\nProjekt;Belopp\nBad;70\nBro;45\n";

pub(crate) fn read_with_confirmed_schema(text: &str, mut schema: TableSchema) -> Table {
    schema.status = Status::Confirmed;
    read_with_schema(text, schema)
}

fn read_range(text: &str, range: &str) -> Table {
    let mut schema = TableSchema::default();
    schema.dialect.range = Some(range.to_owned());
    read_with_confirmed_schema(text, schema)
}

#[test]
fn a_file_that_is_not_one_plain_table_has_a_warning_and_no_chart_even_when_confirmed() {
    for (shape, text) in [
        ("tables side by side", TWO_TABLES_SIDE_BY_SIDE),
        (
            "a ragged header",
            "Kommun-;Bilar;Lastbilar;Bussar;Mopeder;Släp\nkod;;totalvikt;;;\n;;3500;;;\n\n114;173;15;2;97;40\n115;151;14;0;116;52\n117;192;19;7;132;61\n",
        ),
        (
            "adjacent tables of unequal length",
            "Skola;Elever;Förskola;Barn\nNorr;320;Myran;38\nSöder;410;Biet;41\nÖster;150;Humlan;29\n;;Getingen;33\n",
        ),
        (
            "a second title",
            "Nämnd;Kostnad\nSkola;320\nOmsorg;410\nInvesteringar, mnkr;\nVägar;38\nParker;12\n",
        ),
        ("a second header", "Skola;2024\nNorr;320\nSöder;410\nFörskola;2023\nMyran;38\n"),
        (
            "the same header and schools again",
            "Skola;Elever\nNorr;320\nSöder;410\nSkola;Elever\nNorr;331\nSöder;402\n",
        ),
        ("an “of which” row", "Skola;Elever\nNorr;320\n- varav flickor;150\nSöder;410\n"),
        (
            "a list folded into two",
            "Ort;Antal;Ort;Antal\nAby;31;Deby;45\nBeby;12;Eby;38\nCeby;70;Efby;27\n",
        ),
        (
            "a row of years below the header",
            "Nämnd;Utfall;Budget\ntkr;2024;2025\nSkola;17950;18100\nOmsorg;27600;28000\nKultur;900;790\n",
        ),
        (
            "facts above the numbers",
            "Titel;Index\nSerie;Livsmedel\nEnhet;Procent\n2020;16,6\n2021;17,1\n2022;18,4\n",
        ),
        (
            "sections",
            "Mått;Vår;Höst\nKultur;;\nAntagna;45;49\nElever;68;99\nTeknik;;\nAntagna;15;23\nElever;41;51\n",
        ),
    ] {
        let table = read_with_confirmed_schema(text, read_table(text).schema());

        assert_has_warning(&table, "not-one-table");
        assert_eq!(table.default_chart(), None, "{shape}");
    }
}

#[test]
fn spacing_and_missing_values_leave_a_table_plain() {
    for text in [
        "Ort;Män;Kvinnor;;Barn;Vuxna\nAby;31;33;;14;50\nBeby;12;15;;6;21\nCeby;70;64;;30;104\n",
        "Ort;Vår;Höst\nAby;31;33\nBeby;;\nCeby;70;64\nDeby;;\nEby;12;15\n",
        "Ort;Vår;Höst\nAby;saknas;saknas\nBeby;12;15\nCeby;70;64\nDeby;8;9\n",
        "Ort;Vår;Höst\nOrt;Vår;Höst\nAby;31;33\nBeby;12;15\nCeby;70;64\n",
        "Kod;Namn;Konto\nA;Skola;3001\n;;3002\nB;Omsorg;4001\n;;3002\nC;Kultur;5001\nD;Fritid;6001\n",
    ] {
        assert_lacks_warning(&read_table(text), "not-one-table");
    }
}

#[test]
fn a_range_gives_one_of_several_tables() {
    for (text, range, rows) in [
        (TWO_TABLES_SIDE_BY_SIDE, "A1:B3", "Skola|Elever Norr|320 Söder|410"),
        (TWO_TABLES_SIDE_BY_SIDE, "$e$4:d1", "Förskola|Barn Ekorren|45 Myran|38 Räven|27"),
        (TWO_STACKED_TABLES, "A2:B4", "Nämnd|Belopp Skola|510 Kultur|38"),
        (TWO_STACKED_TABLES, "A7:B", "Projekt|Belopp Bad|70 Bro|45"),
    ] {
        let table = read_range(text, range);

        assert_eq!(header_and_rows(&table).join(" "), rows);
        assert_eq!(warning_codes(&table), NO_WARNINGS, "{range}");
        assert_eq!(read_with_confirmed_schema(text, table.schema()), table, "{range}");
    }
}

/// Returns the lines around a table that its default chart quotes.
fn chart_caption(text: &str, range: &str) -> Vec<String> {
    read_range(text, range).default_chart().unwrap().file_lines
}

#[test]
fn the_chart_of_a_range_quotes_the_line_above_it() {
    let with_shared_title = format!("Antal i oktober\n\n{TWO_TABLES_SIDE_BY_SIDE}");

    assert_eq!(chart_caption(TWO_STACKED_TABLES, "A7:B"), ["Investering"]);
    assert_eq!(chart_caption(&with_shared_title, "D3:E"), ["Antal i oktober"]);
}

#[test]
fn the_chart_of_a_range_does_not_quote_the_footnote_of_the_table_above() {
    let with_footnote = TWO_STACKED_TABLES.replace("38\n\nInvestering", "38\nBelopp i mnkr\n");

    assert!(chart_caption(&with_footnote, "A7:B").is_empty());
}

#[test]
fn a_range_follows_a_table_that_grows_beside_another() {
    let two_row_schema = read_range(TWO_TABLES_SIDE_BY_SIDE, "A1:B3").schema();
    let with_third_row = TWO_TABLES_SIDE_BY_SIDE.replace(";;;", "Väst;95;;");

    assert_eq!(read_with_confirmed_schema(&with_third_row, two_row_schema).rows(), 3);
}

#[test]
fn a_range_follows_a_table_that_shrinks_or_grows_above_another() {
    // The upper table has the rows "Skola;510" and "Kultur;38".
    let schema = read_range(TWO_STACKED_TABLES, "A2:B4").schema();
    let shrunk = TWO_STACKED_TABLES.replace("Kultur;38\n", "");
    let grown = TWO_STACKED_TABLES.replace("Kultur;38\n", "Kultur;38\nFritid;\nTeknik;12\n");

    for (next_edition, rows) in [(shrunk, 1), (grown, 4)] {
        let table = read_with_confirmed_schema(&next_edition, schema.clone());

        assert_eq!(table.rows(), rows);
        assert_eq!(warning_codes(&table), NO_WARNINGS);
    }
}

#[test]
fn a_range_is_a_misfit_if_the_line_below_it_changes() {
    let schema = read_range(TWO_STACKED_TABLES, "A2:B4").schema();
    let with_other_title_below = TWO_STACKED_TABLES.replace("Investering", "Löner");
    let with_row_after_gap = TWO_STACKED_TABLES.replace("38\n", "38\n\nLön;410\n");

    for next_edition in [with_other_title_below, with_row_after_gap] {
        let table = read_with_confirmed_schema(&next_edition, schema.clone());
        assert_eq!(warning_codes(&table), ["schema-misfit"]);
    }
}

#[test]
fn a_range_that_cuts_off_a_row_or_a_column_has_a_warning() {
    let without_last_row = read_range(TWO_STACKED_TABLES, "A2:B3");
    let without_last_column = read_range("Ort;Vår;Höst\nAby;31;33\nBeby;12;15\n", "A:B");

    assert_eq!(warning_codes(&without_last_row), ["rows-skipped"]);
    assert_eq!(warning_codes(&without_last_column), ["rows-skipped"]);
}

#[test]
fn a_range_outside_the_file_is_a_misfit() {
    assert_has_warning(&read_range(TWO_TABLES_SIDE_BY_SIDE, "K1:M9"), "schema-misfit");
}

#[test]
fn a_range_needs_two_corners() {
    for text in ["", "A1", "A0:B2", "1:2", "Å1:B2", "AAAA1:B2", "A1:B99999999999999999999"] {
        assert_eq!(CellRange::parse(text), None, "{text}");
    }
    assert_eq!(CellRange::parse("z2 - ab10").unwrap().to_string(), "Z2:AB10");
}
