"""Jobs that read folders."""

from pathlib import Path

import pytest
from mocks import serve
from publisher import ROWS, Job, Publisher, as_csv


@pytest.fixture
def node(trial):
    (root := Path("export").resolve()).mkdir()
    (root / "bad-1.csv").write_text(as_csv(ROWS[:9]))
    (root / "bad-2.csv").write_text(as_csv(ROWS))
    Path("outside.csv").write_text(as_csv(ROWS[:9]))
    (root / "link.csv").symlink_to("../outside.csv")
    (root / "up").symlink_to("..")
    settings = f'[jobs]\nsettle_seconds = 2\nfolders = {{ ut = "{root}", allt = "{root.parent}" }}'
    return Publisher(trial, "folders", settings)


def test_the_newest_file_is_published_unless_it_is_being_written(trial, node):
    job = Job(node, "folder:ut/BAD-*.csv")
    job.check_whole()
    trial.start("writer", "sh", "-c", "while sleep 0.05; do echo 1,a,1,1; done >export/bad-3.csv")
    trial.wait_for("the writer", Path("export/bad-3.csv").exists)
    job.check_failure("still being written")


@pytest.mark.parametrize(
    "pattern", ["ut/../outside.csv", "ut/link.csv", "ut/up/*.csv", "allt/folders/agency.key"]
)
def test_a_path_that_leads_out_is_refused(node, pattern):
    node.refuses(f"folder:{pattern}", "leads out")


@pytest.mark.parametrize("source", ["file://{data}/agency.key", "command:cat"])
def test_a_source_that_the_operator_has_not_defined_is_refused(node, source):
    node.refuses(source.format(data=node.data), "the operator has defined")


def test_an_unlisted_private_address_is_refused(node):
    node.refuses(serve(lambda *_: (200, ROWS[:9])), "may not read")
