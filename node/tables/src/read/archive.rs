//! Reads zip archives: a workbook, or several files with tables.

use super::zip::{self, Room};
use super::{Hint, as_other, file, workbook};
use crate::limits::TABLES_MAX;
use crate::schema::Dialects;
use crate::sentence::{Refusal, say};
use crate::table::Table;

/// Reads a file that has others in it: a workbook, or tables packed together.
pub(super) fn read(
    bytes: &[u8],
    was_packed: bool,
    room: &Room,
    dialects: &Dialects,
) -> Result<Vec<Table>, Refusal> {
    let zip = zip::Zip::open(bytes, room).ok_or_else(|| {
        Refusal::with_hint(
            say("Filen är packad, men skadad.", "the compressed file is damaged"),
            say("Skapa eller ladda upp den på nytt.", "create or upload the file again"),
        )
    })?;
    if zip.has("xl/workbook.xml") {
        return workbook::xlsx::read(&zip, dialects);
    }
    if zip.has("content.xml") {
        return workbook::ods::read(&zip, dialects);
    }
    if was_packed {
        return Err(no_tables_inside(&zip));
    }
    let (mut tables, mut refusal) = (Vec::new(), None);
    for name in zip.names().filter(|name| may_be_table(name)) {
        let short = name.rsplit('/').next().unwrap_or(name);
        let hint = Hint { name: Some(short), media_type: None };
        match zip
            .read(name)
            .and_then(|bytes| file(&bytes, hint, true, room, &dialects.within(name)))
        {
            Ok(found) => tables.extend(found.into_iter().map(|table| table.within(name))),
            Err(why) => refusal = refusal.or(Some(why)),
        }
        if tables.len() >= TABLES_MAX {
            break;
        }
    }
    match refusal {
        _ if !tables.is_empty() => Ok(tables),
        Some(refusal) => Err(refusal),
        None => Err(no_tables_inside(&zip)),
    }
}

/// Returns whether a file in a packed one is read.
pub(crate) fn may_be_table(name: &str) -> bool {
    const ENDS: [&str; 12] =
        ["csv", "tsv", "tab", "txt", "px", "json", "geojson", "xlsx", "xlsm", "xls", "ods", "skv"];
    let name = name.to_ascii_lowercase();
    let extension = name.rsplit('.').next().unwrap_or_default();
    ENDS.contains(&extension) && !name.contains("__macosx") && !name.contains("readme")
}

fn no_tables_inside(zip: &zip::Zip<'_>) -> Refusal {
    let has = |end: &str| zip.names().any(|name| name.to_ascii_lowercase().ends_with(end));
    let message = if has(".shp") {
        say(
            "Filen är kartdata i formatet Shapefile, som inte kan visas som tabell.",
            "the file is a Shapefile, which cannot be shown as a table",
        )
    } else if has("workbook.bin") {
        say(
            "Filen är en arbetsbok i det binära formatet xlsb, som inte kan läsas här.",
            "the file is a binary workbook (xlsb), which is not supported",
        )
    } else if has("word/document.xml") || has("ppt/presentation.xml") {
        say("Filen är ett dokument, inte en tabell.", "the file is a document, not a table")
    } else if zip.has_locked {
        say(
            "Den packade filen är skyddad med lösenord, eller packad på ett ovanligt sätt.",
            "the archive is protected by a password or uses an unsupported compression method",
        )
    } else {
        say("Den packade filen innehåller ingen tabell.", "the archive contains no table")
    };
    Refusal::with_hint(message, as_other())
}
