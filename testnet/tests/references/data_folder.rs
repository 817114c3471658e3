//! Generates `docs/reference/data-folder.md` from the registry of state.

use dela_os::data_folder::{Backup, Cells, Declaration, OnDamage, REGISTRY};

use super::assert_current;

const INTRODUCTION: &str = "# The data folder

This table has every name that a node writes in its data folder. The first row that matches a path
applies, and a folder's row covers everything in it. Other files, such as your own secret files, are
backed up and otherwise left alone. Names that end in `.new`, `.draft`, `.partial` or `.upload` are
temporary.

- **Backup:** *waits* means that it is backed up, and [waits for a person](../how-to/back-up.md#after-going-back-in-time)
  after a restore. The file `went-back` lists what waits.
- **Move:** whether it belongs to a federation. A move archives it in `elsewhere/ID`, and a return
  brings it back.
- **Cells:** whether it can hold cells of shared files. A removal erases them, or deletes the whole
  name.
- **If damaged:** the node rebuilds it, raises a [problem](recovery.md#damaged-state), or
  refuses to start. Damage to `token` and `delad.toml` is noticed only if it makes them invalid.

Secret files must be readable only by their owner; `delad` refuses them otherwise. A passphrase file
owned by root may be group-readable, because systemd provides credentials that way.

| Name | Content | Backup | Move | Cells | If damaged | Effect of losing it |
| --- | --- | --- | --- | --- | --- | --- |
";

fn table_row(entry: &Declaration) -> String {
    let backup = match entry.backup {
        Backup::Included => "yes",
        Backup::Waits => "waits",
        Backup::LeftOut => "no",
    };
    let moves = if entry.moves { "archived" } else { "stays" };
    let cells = match entry.cells {
        Cells::None => "no",
        Cells::Erased => "erased",
        Cells::Deleted => "deleted",
    };
    let damage = match entry.on_damage {
        OnDamage::Rebuild => "rebuilt",
        OnDamage::Report { is_urgent: true, .. } => "urgent problem",
        OnDamage::Report { is_urgent: false, .. } => "problem",
        OnDamage::Refuse => "no start",
    };
    format!(
        "| `{}` | {} | {backup} | {moves} | {cells} | {damage} | {} |\n",
        entry.pattern, entry.content, entry.loss
    )
}

#[test]
fn the_page_about_the_data_folder_follows_the_registry() {
    let table: String = REGISTRY.iter().map(table_row).collect();

    assert_current("docs/reference/data-folder.md", &format!("{INTRODUCTION}{table}"));
}
