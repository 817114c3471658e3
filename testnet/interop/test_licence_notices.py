"""Tests which notices scripts/licence_notices.py finds in a crate."""

import pytest
from licence_notices import Crate, render


def crate_with(folder, licence, files):
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)
    return Crate(f"{folder.name} 1.0.0", licence, [], folder)


@pytest.mark.parametrize("name", ["LICENSE-MIT", "NOTICE.txt", "LICENSES/MIT.txt", "c/COPYING"])
def test_a_notice_is_reproduced(tmp_path, name):
    assert "Provby's terms" in render([crate_with(tmp_path, "MIT", {name: "Provby's terms"})])


def test_crates_share_an_identical_text(tmp_path):
    text = render([crate_with(tmp_path / name, "MIT", {"LICENSE": "Terms"}) for name in "ab"])
    assert text.count("Terms") == 1
    assert "a 1.0.0, b 1.0.0" in text


def test_a_crate_without_a_file_gets_its_copyright_and_the_standard_text(tmp_path):
    text = render([crate_with(tmp_path, "MIT", {"src/lib.rs": "// Copyright 2020 Provby\n"})])
    assert "Copyright 2020 Provby\n\nPermission is hereby granted" in text


@pytest.mark.parametrize("licence", ["ISC", "MIT OR Apache-2.0 AND ISC"])
def test_a_missing_text_is_an_error(tmp_path, licence):
    with pytest.raises(SystemExit, match="has no licence file"):
        render([crate_with(tmp_path, licence, {})])
