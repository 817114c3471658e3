"""Follows the guides to publishing and using data, with the files in docs/examples."""

import html
import json
import re
import runpy
import shutil
import textwrap
import threading
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from urllib.request import urlopen

import duckdb
import duckdb_extension_httpfs
import pytest
from guides import Server, Step, read_guide
from trial import ROOT, require

SITES = ("https://data.havsvik.example", "https://portal.example")
SETTINGS = 'discover = false\nlink_networks = ["127.0.0.1"]\nsource_networks = ["127.0.0.1"]\n'

# These commands only show the result of background work, so a reader waits for it.
BACKGROUND_RESULTS = re.compile(
    r"dela (search .*|links|links --listed|organisations|spec list|spec candidates)"
)

# `Step` accepts any digits. Amounts are the same in every run, so they must be right.
AMOUNT = re.compile(r"(?<![\d.])\d{3,}\.\d\d?(?![\d.])")


class Reader(Server):
    """Follows guides whose steps depend on each other's results."""

    def follow(self, *sections: list[Step]) -> None:
        for step in (step for steps in sections for step in steps):
            self.take(Step(step.command, [self.with_real_urls(line) for line in step.shown]))

    def take(self, step: Step) -> None:
        if BACKGROUND_RESULTS.fullmatch(step.command):
            self.trial.wait_for(str(step), lambda: step.is_matched_by(self.type(step.command)))
            return

        output = self.type(step.command)
        printed = output.stdout + output.stderr
        assert step.is_matched_by(output), f"{step}\n{printed}"
        assert set(AMOUNT.findall("\n".join(step.shown))) <= set(AMOUNT.findall(printed)), printed

        # The next step may name a new dataset by its title, which needs the search index.
        for title in re.findall(r'Published "(.*)"', printed):
            self.wait_for_title(title)

    def with_real_urls(self, text: str) -> str:
        for word, value in self.words.items():
            if word.startswith("http"):
                text = text.replace(word, value)
        return text

    def wait_for_title(self, title: str) -> None:
        self.trial.wait_for(title, lambda: self.type(f"dela show '{title}'").code == 0)

    def create(self, title: str) -> None:
        command = f"dela publish --title '{title}@en' --description Examples.@en --licence CC0-1.0"
        self.take(Step(command, []))

    def first_id(self, command: str) -> str:
        """Returns the id that begins the first row of a command's list."""
        return re.findall(r"^[0-9a-f]{8,}", require(self.type(command)).stdout, re.MULTILINE)[0]

    def serve_sites(self, url: str) -> None:
        """Leads the guides' web sites, also in the example catalogues, to a local server."""
        self.words |= {site: f"{url}/{site.removeprefix('https://')}" for site in SITES}
        catalogue = Path("catalogue.ttl")
        catalogue.write_text(self.with_real_urls(catalogue.read_text()))


class Examples(BaseHTTPRequestHandler):
    """Serves each example as /SITE/NAME."""

    def do_GET(self):
        file = ROOT / "docs/examples" / self.path.rpartition("/")[2]
        if not file.is_file():
            self.send_error(404)
            return

        text = file.read_text()
        for site in SITES:
            text = text.replace(site, site.replace("https://", f"http://{self.headers['Host']}/"))
        self.send_response(200)
        self.end_headers()
        self.wfile.write(text.encode())


@pytest.fixture(scope="module")
def sites_url():
    with HTTPServer(("127.0.0.1", 0), Examples) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield f"http://127.0.0.1:{server.server_port}"
        server.shutdown()


@pytest.fixture
def reader(trial, sites_url):
    reader = Reader(trial, SETTINGS)
    reader.serve_sites(sites_url)
    return reader


def blocks(guide: str, language: str) -> list[str]:
    text = (ROOT / "docs/how-to" / f"{guide}.md").read_text()
    found = re.findall(rf"```{language}\n(.*?)\n *```", text, re.DOTALL)
    return [textwrap.dedent(block) for block in found]


def test_sharing_and_updating_a_file(reader):
    reader.follow(*read_guide("share-a-file").values())
    reader.take(Step("dela rows Invoices --sum Amount", ["299692.00"]))


def test_importing_a_catalogue_and_sharing_its_linked_files(reader):
    reader.words["92cea935"] = lambda: reader.first_id("dela sources")
    reader.follow(*read_guide("import-a-catalogue").values())

    # test_program_guides.py follows this guide's jobs.
    [links] = blocks("schedule-a-job", "text")
    reader.follow(read_guide("schedule-a-job")["Share linked files"])
    reader.follow([Step("dela links", links.splitlines())])
    assert reader.has_rows("Budget")


def test_following_a_specification(reader):
    follow, publish = read_guide("follow-a-specification").values()
    reader.words["fbc91d71"] = lambda: reader.first_id("dela spec list")
    reader.follow(publish, follow)


def duckdb_with_http():
    connection = duckdb.connect()
    extensions = Path(duckdb_extension_httpfs.__path__[0]).rglob("httpfs.duckdb_extension")
    connection.execute(f"LOAD '{next(extensions)}'")
    return connection


def test_summing_files_that_do_not_fit_a_combined_table(trial):
    reader = Reader(trial, f"{SETTINGS}[combined]\nroom_bytes = 60000")
    fields = [{"name": "supplier", "type": "string"}, {"name": "amount", "type": "number"}]
    Path("schema.json").write_text(json.dumps({"fields": fields}))
    added = reader.type("dela --json spec add schema.json --title Ledger")
    specification = require(added).json()["id"]
    for publisher, rows, delimiter in [("Norrby kommun", 3, ","), ("Sydby kommun", 5_000, ";")]:
        price = "1.25" if delimiter == "," else "1,25"
        lines = [f"Firm {row}{delimiter}{price}\n" for row in range(rows)]
        Path("år 2026.csv").write_text(f"Supplier{delimiter}Amount\n{''.join(lines)}")
        options = f"--publisher '{publisher}' --conforms-to {specification}"
        texts = f"--title '{publisher}@en' --description Invoices.@en"
        require(reader.type(f"dela put 'år 2026.csv' --new {texts} {options}"))

    def reasons():
        with urlopen(f"{reader.url}/api/v1/specifications/{specification}/rows") as response:
            return [missing["reason"] for missing in json.load(response)["missing"]]

    trial.wait_for("a file that does not fit", lambda: reasons() == ["too-large"])
    page = (ROOT / "docs/reference/specifications.md").read_text()
    [query] = re.findall(r"```sql\n(.*?)```", page, re.DOTALL)
    query = query.replace(SITES[0], reader.url).replace("/ID/", f"/{specification}/")
    sums = duckdb_with_http().sql(query).fetchall()
    assert sums == [("Norrby kommun", 3.75, 0), ("Sydby kommun", 6_250, 0)]


def test_listing_an_organisation_that_later_joins(trial, reader, sites_url):
    list_portal, compare, confirm = read_guide("list-published-data").values()
    reader.words["fbc91d71"] = lambda: reader.first_id("dela spec list")
    reader.words["6005c6e6"] = lambda: reader.first_id("dela search Skarvö")
    reader.follow(read_guide("follow-a-specification")["Publish a specification"])
    reader.follow(list_portal, compare)

    member = Reader(trial, SETTINGS, "Skarvö kommun")
    member.serve_sites(sites_url)
    invitation = require(reader.type("dela federation invite")).stdout.strip()
    require(member.type(f"dela federation join '{invitation}' --yes"))
    trial.wait_for("the application", lambda: reader.type("dela federation").matches("Skarvö"))
    require(reader.type("dela federation admit 'Skarvö kommun'"))
    require(member.type("dela sources add https://portal.example/portal.ttl --own"))
    search = "dela search --agency 'Skarvö kommun' beaches"
    trial.wait_for("the member's dataset", lambda: reader.type(search).matches("Beaches in"))
    reader.follow(confirm)


def test_reviewing_a_held_edition(reader):
    reader.publish("Budget", "budget.csv")
    reader.type("grep -v ,2025, budget.csv | dela put - --name budget.csv --dataset Budget --guard")
    reader.words["d948b7ed75f3"] = lambda: reader.first_id("dela held")
    reader.follow(*read_guide("contracts").values())

    public = require(reader.type("dela rows Budget --csv")).stdout
    assert public.splitlines() == Path("held.csv").read_text().splitlines()


def test_masking_personal_data(trial):
    (folder := Path("finance").resolve()).mkdir()
    reader = Reader(trial, f'{SETTINGS}[jobs]\nsettle_seconds = 0\nfolders.finance = "{folder}"')
    shutil.copy("ledger-2026-02.csv", folder)
    shutil.copy("ledger-2026-01.csv", folder / "harbour-2026-01.csv")
    reader.create("Purchases")
    reader.create("Harbour purchases")
    reader.words["7c1e40b2a9d3"] = lambda: reader.first_id("dela job list")
    reader.follow(*read_guide("redact-a-file").values())

    trial.wait_for("the copied job", lambda: reader.has_rows("'Harbour purchases'"))
    for title in ("Purchases", "Harbour purchases"):
        public = require(reader.type(f"dela rows '{title}' --file '*' --csv")).stdout
        assert "Provby Bygg AB" in public
        assert "Tolvan" not in public and "Note" not in public


class TestUsingData:
    """These guides only read, so they share a node."""

    @pytest.fixture(scope="class")
    @classmethod
    def reader(cls, module_trial):
        reader = Reader(module_trial, SETTINGS)
        reader.create("Invoices")
        reader.create("Budget")
        require(reader.type("dela put budget.csv --dataset Budget"))
        for file in sorted(Path().glob("invoices-*.csv")):
            require(reader.type(f"dela put {file} --dataset Invoices --part-of invoices"))

        invoices = reader.type("dela --json show Invoices").json()["id"]
        reader.words |= {SITES[0]: reader.url, "/ID/": f"/{invoices}/", "d2dcb1c1": invoices}
        return reader

    @staticmethod
    def code(reader: Reader, guide: str, language: str) -> str:
        """Returns a guide's first example in a language, with the URL of the invoices."""
        example = reader.with_real_urls(blocks(guide, language)[0])
        return example.replace("/ID/", reader.words["/ID/"])

    def test_summing_and_downloading(self, reader):
        reader.follow(*read_guide("query-a-table").values())

        csv_url = self.code(reader, "query-a-table", "text").splitlines()[0]
        with urlopen(csv_url) as response:
            assert [b",Schools," in line for line in response] == [False] + [True] * 7

    def test_reading_with_duckdb_and_pandas(self, reader):
        largest = duckdb_with_http().sql(self.code(reader, "query-a-table", "sql")).fetchone()
        assert largest == ("Provby Bygg AB", 192750)

        Path("example.py").write_text(self.code(reader, "query-a-table", "python"))
        assert runpy.run_path("example.py")["march"]["Amount"].sum() == 128105.5

    def test_querying_with_sql(self, reader):
        reader.follow(*read_guide("query-with-sql").values())

    def test_embedding_a_chart(self, reader):
        reader.follow(*read_guide("embed-a-chart").values())
        assert Path("chart.png").read_bytes().startswith(b"\x89PNG")

        code = " ".join(self.code(reader, "embed-a-chart", "html").split())
        url = html.unescape(code.split('"')[1])
        with urlopen(url) as embed, urlopen(url.replace("/embed?", "/quote?")) as quote:
            assert "192,750" in embed.read().decode()
            assert code in html.unescape(quote.read().decode())

    def test_citing_a_figure(self, reader):
        budget = reader.type("dela --json files Budget").json()["files"][0]
        reader.words["9b41c07e"] = budget["edition"][:8]
        reader.follow(*read_guide("cite-a-figure").values())

    def test_keeping_a_copy(self, reader):
        reader.follow(*read_guide("keep-a-copy-current").values())
