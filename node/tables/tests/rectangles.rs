//! A table is one plain rectangle, or has a warning that outlasts its confirmation.

use dela_tables::schema::{Status, TableSchema};
use dela_tables::{CellRange, Hint, Table, read_with};

use super::{shown, tables, warning_codes};

const BESIDE: &str =
    "Skola;Elever;;Förskola;Barn\nNorr;320;;Ekorren;45\nSöder;410;;Myran;38\n;;;Räven;27\n";
const STACKED: &str =
    "Drift\nNämnd;Belopp\nSkola;510\nKultur;38\n\nInvestering\nProjekt;Belopp\nBad;70\nBro;45\n";

fn confirmed(text: &str, mut schema: TableSchema) -> Table {
    schema.status = Status::Confirmed;
    read_with(text.as_bytes(), Hint::default(), &[schema]).unwrap().remove(0)
}

fn within(text: &str, range: &str) -> Table {
    let mut schema = TableSchema::default();
    schema.dialect.range = Some(range.to_owned());
    confirmed(text, schema)
}

#[test]
fn another_shape_has_a_lasting_warning_and_no_chart() {
    for text in [
        BESIDE,
        "Kommun-;Bilar;Lastbilar;Bussar;Mopeder;Släp\nkod;;totalvikt;;;\n;;3500;;;\n\n114;173;15;2;97;40\n115;151;14;0;116;52\n117;192;19;7;132;61\n",
        "Skola;Elever;Förskola;Barn\nNorr;320;Myran;38\nSöder;410;Biet;41\nÖster;150;Humlan;29\n;;Getingen;33\n",
        "Nämnd;Kostnad\nSkola;320\nOmsorg;410\nInvesteringar, mnkr;\nVägar;38\nParker;12\n",
        "Skola;2024\nNorr;320\nSöder;410\nFörskola;2023\nMyran;38\n",
        "Skola;Elever\nNorr;320\nSöder;410\nSkola;Elever\nNorr;331\nSöder;402\n",
        "Skola;Elever\nNorr;320\n- varav flickor;150\nSöder;410\n",
        "Ort;Antal;Ort;Antal\nAby;31;Deby;45\nBeby;12;Eby;38\nCeby;70;Efby;27\n",
        "Nämnd;Utfall;Budget\ntkr;2024;2025\nSkola;17950;18100\nOmsorg;27600;28000\nKultur;900;790\n",
        "Titel;Index\nSerie;Livsmedel\nEnhet;Procent\n2020;16,6\n2021;17,1\n2022;18,4\n",
        "Mått;Vår;Höst\nKultur;;\nAntagna;45;49\nElever;68;99\nTeknik;;\nAntagna;15;23\nElever;41;51\n",
    ] {
        let table = confirmed(text, tables(text.as_bytes())[0].schema());
        assert!(warning_codes(&table).contains(&"not-one-table"), "{text}");
        assert_eq!(table.default_chart(), None, "{text}");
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
        assert!(!warning_codes(&tables(text.as_bytes())[0]).contains(&"not-one-table"), "{text}");
    }
}

#[test]
fn a_range_gives_one_of_several_tables() {
    for (text, range, rows) in [
        (BESIDE, "A1:B3", "Skola|Elever Norr|320 Söder|410"),
        (BESIDE, "$e$4:d1", "Förskola|Barn Ekorren|45 Myran|38 Räven|27"),
        (STACKED, "A2:B4", "Nämnd|Belopp Skola|510 Kultur|38"),
        (STACKED, "A7:B", "Projekt|Belopp Bad|70 Bro|45"),
    ] {
        let table = within(text, range);
        assert_eq!(shown(&table)[1..].join(" "), rows);
        assert_eq!(warning_codes(&table), [""; 0], "{range}");
        assert_eq!(confirmed(text, table.schema()), table, "{range}");
    }

    // A chart shows the lines above its own table, but not the footnote of the table before.
    assert_eq!(within(STACKED, "A7:B").default_chart().unwrap().file_lines, ["Investering"]);
    let footnote = STACKED.replace("38\n\nInvestering", "38\nBelopp i mnkr\n");
    assert_eq!(within(&footnote, "A7:B").default_chart().unwrap().file_lines, [""; 0]);
    let shared = format!("Antal i oktober\n\n{BESIDE}");
    assert_eq!(within(&shared, "D3:E").default_chart().unwrap().file_lines, ["Antal i oktober"]);
}

#[test]
fn a_table_that_outgrows_its_range_is_followed_or_has_a_warning() {
    let longer = confirmed(&BESIDE.replace(";;;", "Väst;95;;"), within(BESIDE, "A1:B3").schema());
    assert_eq!(longer.rows(), 3);

    let schema = within(STACKED, "A2:B4").schema();
    for (last_rows, count) in [("", 1), ("Kultur;38\nFritid;\nTeknik;12\n", 4)] {
        let next = confirmed(&STACKED.replace("Kultur;38\n", last_rows), schema.clone());
        assert_eq!((next.rows(), warning_codes(&next)), (count, vec![]));
    }

    // The table below has another title, or has moved because a row follows a gap.
    for text in
        [STACKED.replace("Investering", "Löner"), STACKED.replace("38\n", "38\n\nLön;410\n")]
    {
        assert_eq!(warning_codes(&confirmed(&text, schema.clone())), ["schema-misfit"]);
    }

    // These ranges cut off a row and a column.
    assert_eq!(warning_codes(&within(STACKED, "A2:B3")), ["rows-skipped"]);
    assert_eq!(
        warning_codes(&within("Ort;Vår;Höst\nAby;31;33\nBeby;12;15\n", "A:B")),
        ["rows-skipped"]
    );
    assert!(warning_codes(&within(BESIDE, "K1:M9")).contains(&"schema-misfit"));
}

#[test]
fn a_range_needs_two_corners() {
    for text in ["", "A1", "A0:B2", "1:2", "Å1:B2", "AAAA1:B2", "A1:B99999999999999999999"] {
        assert_eq!(CellRange::parse(text), None, "{text}");
    }
    assert_eq!(CellRange::parse("z2 - ab10").unwrap().to_string(), "Z2:AB10");
}
