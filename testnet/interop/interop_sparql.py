"""Follows docs/reference/sparql.md to the letter.

Only the address of the node and the port of the engine are others than on the page. What
the page installs goes into FOLDER, and stays there for the next time.
"""

import re
import shutil
import subprocess
import time
import urllib.error
import urllib.parse
import urllib.request
from pathlib import Path

PAGE = Path(__file__).parents[2] / "docs/reference/sparql.md"
NODE, ENGINE = "http://127.0.0.1:4800", "127.0.0.1:7878"
QUESTIONS = 10
PATIENCE_SECONDS = 30


class Failed(Exception):
    """Something does not hold."""


def blocks(page: str) -> list[tuple[str, str]]:
    """The blocks of a page, each with its language."""
    return re.findall(r"^```(\w+)\n(.*?)\n```$", page, re.MULTILINE | re.DOTALL)


def commands(page: str) -> list[str]:
    """What is typed, command by command."""
    typed = "\n".join(text for language, text in blocks(page) if language == "console")
    return [command.strip() for command in re.split(r"^\$ ", typed, flags=re.MULTILINE) if command]


def run(command: str, folder: Path) -> str:
    """Types commands; returns what they print."""
    done = subprocess.run(["bash", "-e", "-c", command], cwd=folder, capture_output=True, text=True)
    if done.returncode != 0:
        raise Failed(f"this ends well: {command}\n{done.stderr}")
    return done.stdout


def prepare(install: list[str], copy: list[str], folder: Path) -> None:
    """Installs the engine, unless it is there, and copies the index."""
    script = "\n".join(install)
    installed = folder / "installed"
    if not installed.exists() or installed.read_text(encoding="utf-8") != script:
        shutil.rmtree(folder, ignore_errors=True)
        folder.mkdir(parents=True)
        run(script, folder)
        installed.write_text(script, encoding="utf-8")
    run("\n".join(copy), folder)


def asked(engine: str, question: str) -> str:
    """What the engine answers over HTTP, as soon as it does."""
    address = f"http://{engine}/query?{urllib.parse.urlencode({'query': question})}"
    request = urllib.request.Request(address, headers={"Accept": "text/tab-separated-values"})
    deadline = time.monotonic() + PATIENCE_SECONDS
    while True:
        try:
            with urllib.request.urlopen(request) as answer:
                return answer.read().decode()
        except urllib.error.URLError as error:
            if isinstance(error, urllib.error.HTTPError) or time.monotonic() > deadline:
                raise Failed(f"the engine answers at {address}: {error}") from error
            time.sleep(0.1)


def check(question: str, shown: str, answer: str, over_http: str) -> None:
    """Compares an answer with the lines of it that the page shows."""
    lines, expected = answer.splitlines(), shown.splitlines()
    name = " ".join(question.split("SELECT", 1)[-1].split())[:60]
    missing = [line for line in expected if line not in lines]
    if missing or len(expected) < 2 or lines[0] != expected[0]:
        raise Failed(f"{name}: the page shows lines of the answer; not there: {missing}\n{answer}")
    if sorted(over_http.splitlines()) != sorted(lines):
        raise Failed(f"{name}: the answer is the same over HTTP\n{over_http}")
    print(f"interop: {len(lines) - 1} lines for SELECT {name}")
