"""Follows docs/reference/sparql.md, with only the addresses changed."""

import os
import subprocess
from unittest.mock import patch

import interop_sparql as guide
import pytest
from trial import TARGET, free_port

PAGE = guide.PAGE.read_text(encoding="utf-8")
BLOCKS = [block for block in guide.blocks(PAGE) if block[0] != "console"]
COMMANDS = guide.commands(PAGE)
INSTALL = [command for command in COMMANDS if "venv" in command or "pip install" in command]
QUERY = next(command for command in COMMANDS if "oxigraph query" in command)
SERVE = next(command for command in COMMANDS if "oxigraph serve" in command)
COPY = [command for command in COMMANDS if command not in (*INSTALL, QUERY, SERVE)]
FOLDER = TARGET / "interop-sparql"

# pip may need the proxies and certificates that a trial removes.
CALLER_ENVIRONMENT = dict(os.environ)


@pytest.fixture(scope="module")
def engine(node_url):
    with patch.dict(os.environ, CALLER_ENVIRONMENT):
        guide.prepare(INSTALL, [], FOLDER)
    guide.run("\n".join(COPY).replace(guide.NODE, node_url), FOLDER)
    address = f"127.0.0.1:{free_port()}"
    with subprocess.Popen(SERVE.replace(guide.ENGINE, address).split(), cwd=FOLDER) as server:
        yield address
        server.terminate()


def test_the_page_shows_an_answer_to_each_question():
    assert [language for language, _ in BLOCKS] == ["sparql", "text"] * guide.QUESTIONS


@pytest.mark.parametrize("index", range(guide.QUESTIONS))
def test_oxigraph_gives_the_answer_on_the_page(engine, index):
    _, question = BLOCKS[2 * index]
    _, shown = BLOCKS[2 * index + 1]
    (FOLDER / "question.rq").write_text(question, encoding="utf-8")
    guide.check(question, shown, guide.run(QUERY, FOLDER), guide.asked(engine, question))
