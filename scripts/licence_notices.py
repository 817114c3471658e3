"""Writes the licence notices of every crate that Dela's programs link on this platform.

    python3 scripts/licence_notices.py OUTPUT

The notices are the licence files in each crate, including those of bundled C sources. A crate that
is published without one gets its copyright lines and the standard text of a licence that it
declares. If there is no such text, the script fails.
"""

import json
import re
import subprocess
import sys
import textwrap
from collections import defaultdict
from dataclasses import dataclass
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
NOTICE_NAME = re.compile(r"(un)?licen[cs]e|copying|copyright|notice", re.IGNORECASE)
COPYRIGHT_COMMENT = re.compile(r"^//+ *(Copyright .*)", re.MULTILINE)
UNLINKED_FOLDERS = {"tests", "benches", "examples"}
INTRODUCTION = """\
Third-party notices

Dela's programs include the Rust standard library (MIT OR Apache-2.0, copyright The Rust Project
Contributors) and the crates below. Their notices follow the list. Where a crate or its bundled
sources offer a choice of licences, the texts of all alternatives are reproduced as published.
"""


@dataclass
class Crate:
    label: str
    licence: str
    authors: list[str]
    folder: Path


def cargo(arguments: str) -> str:
    command = ["cargo", *arguments.split(), "--locked", "--color=never"]
    return subprocess.check_output(command, cwd=ROOT, encoding="utf-8")


def linked_crates() -> list[Crate]:
    # Only `cargo tree` resolves features for these packages, and not for the whole workspace.
    programs = "-p dela-node -p dela-cli -p dela-demo"
    tree = cargo(f"tree {programs} --edges normal,no-proc-macro --prefix none")
    linked = set(re.findall(r"^(\S+) v(\S+)", tree, re.MULTILINE))
    metadata = json.loads(cargo("metadata --format-version 1 --filter-platform host-tuple"))
    packages = {(package["name"], package["version"]): package for package in metadata["packages"]}
    crates = []
    for name, version in sorted(linked):
        package = packages[name, version]
        if package["id"] not in metadata["workspace_members"]:
            folder = Path(package["manifest_path"]).parent
            licence = package["license"] or "see its licence file"
            crates.append(Crate(f"{name} {version}", licence, package["authors"], folder))
    return crates


def read(path: Path) -> str:
    return path.read_text(encoding="utf-8", errors="replace").strip("\n")


def is_notice(path: Path) -> bool:
    """Decides by the path within a crate, such as LICENSE-MIT or LICENSES/MIT.txt."""
    is_linked = UNLINKED_FOLDERS.isdisjoint(path.parts)
    return is_linked and path.suffix != ".rs" and any(map(NOTICE_NAME.match, path.parts))


def standard_notices(crate: Crate) -> list[str]:
    """Returns the copyright lines and the licence text for a crate without a licence file."""
    choices = [] if " AND " in crate.licence else re.split(r" OR | ?/ ?", crate.licence)
    if "MIT" in choices:
        own = read(ROOT / "LICENSE-MIT")
        terms = own[own.index("Permission is hereby granted") :]
    elif "Apache-2.0" in choices:
        terms = read(ROOT / "LICENSE-APACHE")
    elif "BSD-3-Clause" in choices:
        terms = read(ROOT / "scripts/BSD-3-Clause.txt")
    else:
        sys.exit(
            f"error: {crate.label} has no licence file, and declares {crate.licence}\n"
            "hint: add that licence's text to standard_notices in scripts/licence_notices.py"
        )
    sources = crate.folder.rglob("*.rs")
    lines = {line for source in sources for line in COPYRIGHT_COMMENT.findall(read(source))}
    authors = ", ".join(crate.authors) or f"the authors of {crate.label}"
    return ["\n".join(sorted(lines)) or f"Copyright {authors}", terms]


def notices(crate: Crate) -> list[str]:
    paths = sorted(path.relative_to(crate.folder) for path in crate.folder.rglob("*"))
    files = [path for path in paths if is_notice(path) and (crate.folder / path).is_file()]
    texts = [read(crate.folder / path) for path in files]
    has_own_file = any(NOTICE_NAME.match(path.parts[0]) for path in files)
    return texts if has_own_file else ["\n\n".join(standard_notices(crate)), *texts]


def render(crates: list[Crate]) -> str:
    """Lists the crates, and then each distinct text once, below the crates that it applies to."""
    labels_by_text: dict[str, list[str]] = defaultdict(list)
    for crate in crates:
        for text in dict.fromkeys(notices(crate)):
            labels_by_text[text].append(crate.label)
    lines = [INTRODUCTION, *(f"{crate.label}: {crate.licence}" for crate in crates)]
    for text, labels in labels_by_text.items():
        heading = textwrap.fill(", ".join(labels), 100, break_on_hyphens=False)
        lines += ["", "=" * 100, heading, "=" * 100, "", text]
    return "\n".join(lines) + "\n"


if __name__ == "__main__":
    if len(sys.argv) != 2 or sys.argv[1].startswith("-"):
        sys.exit(__doc__)
    Path(sys.argv[1]).write_text(render(linked_crates()), encoding="utf-8")
