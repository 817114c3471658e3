"""Jobs that run the operator's commands in a sandbox."""

import ctypes
import json
import signal
from contextlib import suppress
from pathlib import Path

import pytest
from publisher import ROWS, SECRET, Job, Publisher, as_csv
from trial import (
    require,
)

LANDLOCK_CREATE_RULESET = 444
HAS_LANDLOCK = ctypes.CDLL(None).syscall(LANDLOCK_CREATE_RULESET, 0, 0, 1) >= 0
needs_landlock = pytest.mark.skipif(not HAS_LANDLOCK, reason="the kernel lacks Landlock")


@pytest.fixture
def node(trial):
    (table := Path("remote.csv").resolve()).write_text(as_csv(ROWS))
    fetch = f"echo get {table} a | sftp -b - -D /usr/lib/openssh/sftp-server >&2 && cat a"
    scripts = {
        "sftp": fetch,
        "halfway": f"head -n 20000 {table}; echo $PASSWORD >&2; exit 3",
        "endless": f"tail -f {table} >copy; exit 1",
        "key": f"cat {table.parent}/commands/agency.key",
        "password": f"cat {table.parent}/secret",
    }
    settings = "".join(
        f"[jobs.commands.{name}]\nrun = {json.dumps(['sh', '-c', script])}\n"
        'secret_files = { PASSWORD = "../secret" }\n'
        for name, script in scripts.items()
    )
    return Publisher(trial, "commands", settings)


@pytest.mark.skipif(HAS_LANDLOCK, reason="the kernel has Landlock")
def test_no_command_runs_without_landlock(node):
    node.refuses("command:sftp", "could not be started")


@needs_landlock
def test_output_is_published_unless_the_command_fails_halfway(node):
    job = Job(node, "command:sftp")
    job.check_whole()
    require(node.dela("job", "set", job.id, "--from", "command:halfway"))
    job.check_failure("status: 3")
    node.check_secrecy()


@needs_landlock
@pytest.mark.parametrize(
    ("name", "error"), [("key", "denied"), ("password", "denied"), ("halfway", SECRET)]
)
def test_only_the_operator_gets_the_errors_of_a_command(node, name, error):
    node.refuses(f"command:{name}", "failed")
    assert error in (node.data / "command-errors" / name).read_text()
    node.check_secrecy()


def processes_with(argument):
    """Counts the processes that have this argument."""
    count = 0
    for path in Path("/proc").glob("[0-9]*/cmdline"):
        with suppress(OSError):
            count += bytes(argument) in path.read_bytes().split(b"\0")
    return count


@needs_landlock
def test_a_command_ends_when_its_node_is_killed(trial, node):
    table = Path("remote.csv").resolve()
    job = Job(node, "command:sftp")
    require(node.dela("job", "set", job.id, "--from", "command:endless"))
    trial.wait_for("the command to start", lambda: processes_with(table) == 1)
    trial.stop(node.name, signal.SIGKILL)
    trial.wait_for("the command to end", lambda: processes_with(table) == 0)
