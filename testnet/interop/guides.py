"""Follows the manual's guides on a stand-in for a server that has the package.

The node and the client are real. Absolute paths lead into a temporary folder, and this module
takes the place of sudo, systemctl, apt and ssh. `scripts/try-package` uses the real ones.
"""

import re
import shutil
import textwrap
from dataclasses import dataclass
from pathlib import Path

from trial import ROOT, Output, Trial, free_port, require, run

# Ids, dates and counts differ between runs.
VARIABLE = re.compile(r"[0-9a-f]{8,}|\d+")


@dataclass
class Step:
    """A command in a guide, and the lines of output that the guide shows."""

    command: str
    shown: list[str]

    def is_matched_by(self, output: Output) -> bool:
        def masked(text: str) -> str:
            return " ".join(VARIABLE.sub("#", text).split())

        printed = masked(output.stdout + output.stderr)
        parts = [masked(part) for line in self.shown for part in line.split("…")]
        shows_failure = any(line.startswith("error:") or "✗" in line for line in self.shown)
        return (output.code != 0) == shows_failure and all(part in printed for part in parts)


def read_guide(name: str) -> dict[str, list[Step]]:
    """Returns the steps under each main heading that has any."""
    text = (ROOT / "docs/how-to" / f"{name}.md").read_text()
    sections: dict[str, list[Step]] = {}
    for section in text.split("\n## "):
        for block in re.findall(r"```console\n(.*?)\n *```", section, re.DOTALL):
            steps = sections.setdefault(section.partition("\n")[0], [])
            for line in textwrap.dedent(block).replace("\\\n", "").splitlines():
                if line.startswith("$ "):
                    steps.append(Step(line[2:], []))
                else:
                    steps[-1].shown.append(line)
    assert sections, f"{name}.md has no commands"
    return sections


def read_block(name: str, language: str) -> str:
    """Returns a guide's only code block in that language."""
    text = (ROOT / "docs/how-to" / f"{name}.md").read_text()
    (block,) = re.findall(rf"```{language}\n(.*?)\n *```", text, re.DOTALL)
    return textwrap.dedent(block)


class Server:
    """A running node, with its folders where the package puts them."""

    def __init__(self, trial: Trial, settings: str = "", agency: str = "Havsviks kommun") -> None:
        self.trial = trial
        self.name = agency.split()[0].lower()
        self.root = Path(self.name).resolve()
        self.url = f"http://127.0.0.1:{free_port()}"
        # The guides' placeholders, each with its value or a function that returns it.
        self.words = {
            "http://127.0.0.1:4800": self.url,
            "/usr/bin/delad": "delad",
            "/usr/share/dela/send-backup": str(ROOT / "packaging/send-backup"),
        }

        for folder in ["etc/dela", "var/lib/dela", "var/backups/dela"]:
            (self.root / folder).mkdir(mode=0o700, parents=True)
        self.settings = self.root / "etc/dela/delad.toml"
        self.settings.write_text(
            f'agency = "{agency}"\ndata = "{self.root}/var/lib/dela"\n'
            f'http = "{self.url.removeprefix("http://")}"\n'
            f'listen = ["/ip4/127.0.0.1/tcp/{free_port()}"]\n{settings}'
        )
        shutil.copytree(ROOT / "docs/examples", ".", dirs_exist_ok=True)
        self.start()

    def configure(self, settings: str) -> None:
        """Appends a guide's settings. They apply from the next start."""
        with self.settings.open("a") as file:
            file.write("\n" + settings.replace('"/etc/', f'"{self.root}/etc/') + "\n")

    def start(self, until: str = "dela status --check") -> None:
        if self.name not in self.trial.processes:
            delad = self.trial.binaries / "delad"
            self.trial.start(self.name, delad, "--config", self.settings)
            self.trial.wait_for("the node", lambda: self.type(until).code == 0)

    def stop(self) -> None:
        if self.name in self.trial.processes:
            self.trial.stop(self.name)

    def type(self, command: str) -> Output:
        """Runs a command as a guide has it."""
        command = re.sub(r"sudo (-u dela )?|-o dela -g dela ", "", command)
        if command.startswith(("systemctl ", "apt install ")):
            self.manage(command.split())
            return Output(0, "", "")

        for word, value in self.words.items():
            if word in command:
                command = command.replace(word, value() if callable(value) else value)
        command = re.sub(r"(?<=[ =])/(?=var/|etc/|srv/| -cf)", f"{self.root}/", command)
        command = command.replace("ssh root@NEW 'tar -C /", "sh -c 'mkdir NEW && tar -C NEW")
        command = re.sub(r"\bdelad (?!--data)", f"delad --config {self.settings} ", command)
        output = run(
            *["bash", "-o", "pipefail", "-c", f'PATH="{self.trial.binaries}:$PATH"; {command}'],
            DELA_NODE=self.url,
            LC_ALL="C.UTF-8",
        )
        output.stdout = output.stdout.replace(str(self.root), "")
        return output

    def manage(self, words: list[str]) -> None:
        """Does to the node what systemctl or apt would."""
        if words[0] == "apt":
            if Path("NEW").exists():
                shutil.rmtree(self.root)
                Path("NEW").rename(self.root)
                # A copy is not ready until a person has confirmed it.
                self.start(until="dela status")
            self.start()
            return

        verb, *units = [word for word in words[1:] if word != "--now"]
        for unit in units:
            assert (ROOT / "packaging" / (unit if "." in unit else f"{unit}.service")).exists()
        if "dela" in units and verb in ("stop", "disable", "restart", "reload"):
            self.stop()
        if "dela" in units and verb in ("start", "enable", "restart", "reload"):
            self.start()

    def follow(self, *sections: list[Step]) -> None:
        for step in (step for steps in sections for step in steps):
            output = self.type(step.command)
            assert step.is_matched_by(output), f"{step}\n{output.stdout}{output.stderr}"

    def publish(self, title: str, file: str = "grants.csv") -> str:
        """Shares a file as a new dataset, and returns its id once it can be found by its title."""
        command = f"dela --json put {file} --new --title '{title}@en' --description Grants.@en"
        dataset = require(self.type(command)).json()["id"]
        self.trial.wait_for(title, lambda: self.type(f"dela show '{title}'").code == 0)
        return dataset

    def has_rows(self, dataset: str) -> bool:
        return self.type(f"dela rows {dataset}").code == 0
