"""Prints every verb, flag and listed value of a release's dela and delad, one per line.

    python3 scripts/snapshot_command_line.py FOLDER > testnet/tests/fixtures/COMMIT/command-line.txt

FOLDER holds the release's binaries. `--flag=?` stands for a flag that takes any value, and
`--flag ? ?` for one that takes two.
"""

import re
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

# Accepted, but left out of the help.
HIDDEN = [
    "dela man",
    "dela reference",
    "dela search --kind=catalog",
    "dela search --kind=data_service",
    "dela search --kind=dataset_series",
]
ARGUMENT = re.compile(r"^ {2,6}(?:(-\w)(?:, |\b))?(--[\w-]+)?(\[?[ =]?\[?<|\[[A-Z])?")


def listed_values(entry: str) -> list[str]:
    """Values are listed on one line, or on one line each if they have descriptions."""
    if listed := re.search(r"\[possible values: (.*?)\]", " ".join(entry.split())):
        return listed[1].split(", ")
    return re.findall(r"^ +- ([^\s:]+)", entry.partition("Possible values:")[2], re.MULTILINE)


def usages(folder: Path, verb: list[str]) -> Iterator[str]:
    command = [str(folder / verb[0]), *verb[1:], "--help"]
    text = subprocess.run(command, check=True, capture_output=True, text=True).stdout
    prefix = " ".join(verb)
    yield prefix
    for section in re.split(r"\n\n(?=\S)", text):
        heading, _, body = section.partition("\n")
        if not heading.endswith(":") or heading.startswith("Example"):
            continue
        for entry in re.split(r"\n(?= {2}\S| {6}--)", body):
            if heading.lower().endswith("commands:"):
                if (name := entry.split()[0]) != "help":
                    yield from usages(folder, [*verb, name])
                continue
            found = ARGUMENT.match(entry)
            values = listed_values(entry)
            flags = [flag for flag in found.groups()[:2] if flag] if found else []
            if not flags:
                yield from (f"{prefix} {value}" for value in values)
            for flag in flags:
                if flag in ("-h", "--help"):
                    continue
                if not (found and found[3]) or "[" in found[3]:
                    yield f"{prefix} {flag}"
                if re.match(r"\s*[-\w, ]+ <\w+> <\w+>", entry):
                    yield f"{prefix} {flag} ? ?"
                elif found and found[3]:
                    yield from (f"{prefix} {flag}={value}" for value in values or ["?"])


def is_inherited(line: str, lines: list[str]) -> bool:
    """Global flags are listed for the program and for one verb, not for every verb."""
    program, *rest = line.split()
    flag = re.sub(r"=.*", "=?", rest[-1]) if rest else ""
    is_global = len(rest) > 1 and flag.startswith("-") and f"{program} {flag}" in lines
    return is_global and rest[0] not in ("status", "config")


def main() -> None:
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    lines = [line for name in ("dela", "delad") for line in usages(Path(sys.argv[1]), [name])]
    print("\n".join(sorted(line for line in {*lines, *HIDDEN} if not is_inherited(line, lines))))


if __name__ == "__main__":
    main()
