"""Commands, background processes and nodes, in a temporary folder."""

import json
import os
import re
import signal
import socket
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from http.client import HTTPConnection
from pathlib import Path
from typing import Any

import pytest

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]
TARGET = ROOT / os.environ.get("CARGO_TARGET_DIR", "target")
CORPUS = Path(os.environ["DELA_CORPUS"]).resolve() if os.environ.get("DELA_CORPUS") else None

# The limit for a command or a wait. A node looks for webhook notices only once a minute.
TIMEOUT_SECONDS = 120

# The caller's proxies, certificates and Dela settings must not affect a trial.
REMOVED_VARIABLES = re.compile(r"\w*_proxy|SSL_CERT_\w*|DELA_\w*", re.IGNORECASE)


@dataclass
class Output:
    """The result of a command."""

    code: int
    stdout: str
    stderr: str

    def matches(self, pattern: str) -> bool:
        return re.search(pattern, self.stdout + self.stderr) is not None

    def json(self) -> Any:
        try:
            return json.loads(self.stdout)
        except ValueError:
            pytest.fail(f"expected JSON: {self}")


def run(*command: str | Path, **variables: str) -> Output:
    """Runs a command without a terminal, with additional environment variables."""
    done = subprocess.run(
        command,
        env=os.environ | variables,
        stdin=subprocess.DEVNULL,
        capture_output=True,
        encoding="utf-8",
        timeout=TIMEOUT_SECONDS,
        start_new_session=True,
        check=False,
    )
    return Output(done.returncode, done.stdout, done.stderr)


def require(output: Output) -> Output:
    assert output.code == 0, str(output)
    return output


def require_failure(output: Output, pattern: str) -> None:
    assert output.code != 0 and output.matches(pattern), str(output)


# As in the Rust tests, a TCP port is reserved by holding the UDP port with the same number.
RESERVATIONS: list[socket.socket] = []


def free_port() -> int:
    """Returns a port that stays free while other suites run. The system hands out higher ones."""
    for port in range(30_000, 32_768):
        reservation = socket.socket(type=socket.SOCK_DGRAM)
        try:
            reservation.bind(("127.0.0.1", port))
            with socket.socket() as listener:
                listener.bind(("127.0.0.1", port))
        except OSError:
            reservation.close()
        else:
            RESERVATIONS.append(reservation)
            return port
    raise RuntimeError("no port is free")


class Trial:
    """Owns the background processes."""

    def __init__(self, binaries: Path) -> None:
        self.binaries = binaries
        self.processes: dict[str, subprocess.Popen[bytes]] = {}

    def start(
        self, name: str, *command: str | Path, stdin: int = subprocess.DEVNULL, **variables: str
    ) -> subprocess.Popen[bytes]:
        """Starts a process in its own group. Its output is appended to NAME.log."""
        with open(f"{name}.log", "ab") as log:
            self.processes[name] = subprocess.Popen(
                command,
                env=os.environ | variables,
                stdin=stdin,
                stdout=log,
                stderr=log,
                start_new_session=True,
            )
        return self.processes[name]

    def stop(self, name: str, how: signal.Signals = signal.SIGTERM) -> None:
        """Ends a process and its children."""
        with suppress(ProcessLookupError):
            os.killpg(self.processes[name].pid, how)
        self.processes[name].wait(TIMEOUT_SECONDS)
        del self.processes[name]

    def wait_for(self, what: str, condition: Callable[[], object]) -> None:
        """Polls the condition. Fails at the timeout, or if a background process has exited."""
        deadline = time.monotonic() + TIMEOUT_SECONDS
        while not condition():
            for name, process in self.processes.items():
                assert process.poll() is None, f"{name} exited while waiting for: {what}"
            assert time.monotonic() < deadline, f"timed out waiting for: {what}"
            time.sleep(0.25)


class Node:
    """A node on loopback, with its data in the folder NAME."""

    def __init__(self, trial: Trial, name: str) -> None:
        self.trial = trial
        self.name = name
        self.data = Path(name).resolve()
        self.data.mkdir(mode=0o700)
        self.port = free_port()
        self.url = f"http://127.0.0.1:{self.port}"
        self.address = f"/ip4/127.0.0.1/tcp/{free_port()}"
        self.command = [str(trial.binaries / "delad"), "--data", str(self.data), "--agency", name]

    def configure(self, settings: str, host: str = "127.0.0.1") -> None:
        basics = f'http = "{host}:{self.port}"\nlisten = ["{self.address}"]\ndiscover = false\n'
        (self.data / "delad.toml").write_text(basics + settings)

    def start(self, *arguments: str) -> None:
        """Starts or restarts the node, and waits until it responds."""
        if self.name in self.trial.processes:
            self.trial.stop(self.name)
        self.trial.start(self.name, *self.command, *arguments)
        self.trial.wait_for(f"the node {self.name}", lambda: self.dela("status").code == 0)

    def delad(self, *arguments: str, **variables: str) -> Output:
        return run(*self.command, *arguments, **variables)

    def dela(self, *arguments: str, **variables: str) -> Output:
        defaults = {"DELA_NODE": self.url, "DELA_DATA": str(self.data)}
        return run(self.trial.binaries / "dela", *arguments, **(defaults | variables))

    def request(self, path: str, body: str | None = None, **headers: str) -> Any:
        connection = HTTPConnection("127.0.0.1", self.port, timeout=900)
        headers = {name.replace("_", "-"): value for name, value in headers.items()}
        connection.request("POST" if body else "GET", path, body and body.encode(), headers)
        return connection.getresponse()


@contextmanager
def open_trial(binaries: Path) -> Iterator[Trial]:
    """Works in a temporary folder with a clean environment, and ends all processes afterwards."""
    # PostgreSQL and squid run as other users, who cannot enter pytest's temporary folders.
    with (
        tempfile.TemporaryDirectory(prefix="dela-trial-") as folder,
        pytest.MonkeyPatch.context() as patch,
    ):
        for name in list(filter(REMOVED_VARIABLES.fullmatch, os.environ)):
            patch.delenv(name)
        patch.setenv("XDG_DATA_HOME", folder)
        patch.setenv("XDG_CONFIG_HOME", f"{folder}/.config")
        patch.chdir(folder)
        trial = Trial(binaries)
        stuck = []
        try:
            yield trial
        finally:
            for name in reversed(list(trial.processes)):
                try:
                    trial.stop(name)
                except subprocess.TimeoutExpired:
                    trial.stop(name, signal.SIGKILL)
                    stuck.append(name)
        assert not stuck, "these processes did not stop at SIGTERM"


@contextmanager
def sample_federation(trial: Trial) -> Iterator[list[str]]:
    """Runs three nodes with the sample catalogues, and yields their URLs once they agree."""

    def ready_lines() -> list[str]:
        return re.findall(r"^\{.*\n", Path("federation.log").read_text(), re.MULTILINE)

    # These nodes use the disk even if temporary files are in memory.
    with tempfile.TemporaryDirectory(prefix="interop-nodes-", dir=TARGET) as data:
        program = trial.binaries / "dela-testnet"
        process = trial.start("federation", program, "up", "--json", "--nodes", "3", "--data", data)
        try:
            trial.wait_for("the sample federation", ready_lines)
            nodes = json.loads(ready_lines()[0])["nodes"]
            yield ["http://" + node["http"].removeprefix("http://").rstrip("/") for node in nodes]
        finally:
            process.terminate()
            process.wait(TIMEOUT_SECONDS)
