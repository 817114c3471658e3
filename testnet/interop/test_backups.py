"""Backups with real restic, rehearsals, twins, and restores onto disks of their own."""

import hashlib
import random
import re
import shlex
import subprocess
from pathlib import Path
from urllib.parse import urlencode

import pytest
from guides import Server, read_block, read_guide
from trial import Node, free_port, require, require_failure, run

DAYS = 30
FILE_BYTES = 2**30 // 1000


@pytest.fixture
def server(trial):
    return Server(trial)


@pytest.fixture
def restic_server(server):
    """A server that has followed the guide to restic, with a folder as its repository."""
    script = read_block("back-up-with-restic", "sh")
    script = re.sub(r"rest:\S+", str(Path("repository").resolve()), script)
    script = re.sub(r" /(?=etc/|var/)", f" {server.root}/", script)
    (server.root / "etc/dela/restic").write_text(script)
    # The guide's paths are recognised after a space.
    server.words["/etc/dela/restic "] = " /etc/dela/restic "
    server.follow(read_guide("back-up-with-restic")["Set it up"])
    return server


def nightly_commands():
    commands = re.findall("ExecStart=(.*)", read_block("back-up-with-restic", "ini"))
    return [command.removeprefix("/usr/bin/") for command in commands]


def repository_bytes():
    return sum(path.stat().st_size for path in Path("repository").rglob("*") if path.is_file())


def test_a_node_comes_back_from_restic_and_a_failure_there_is_a_problem(restic_server):
    server = restic_server
    dataset = server.publish("Grants")
    for command in nightly_commands():
        require(server.type(command))
    require(server.type("rm /var/lib/dela/files/*"))

    server.follow(read_guide("back-up-with-restic")["Fetch a backup"])
    server.words["BACKUP.tar"] = "fetched"
    server.follow(read_guide("back-up")["Restore"])
    assert server.has_rows(dataset)

    Path("repository").rename("unreachable")
    require_failure(server.type(nightly_commands()[0]), "the backup was not saved")
    require(server.type("delad backup /var/backups/dela --keep 14 --every 24"))
    assert server.type("dela doctor").matches("dela/restic failed")


def test_erasing_leaves_no_earlier_data_in_restic_even_after_a_killed_run(restic_server):
    server = restic_server
    dataset = server.publish("Grants")
    blob = hashlib.sha256(Path("grants.csv").read_bytes()).hexdigest()
    require(server.type(nightly_commands()[0]))
    assert blob in require(server.type("true; /etc/dela/restic list blobs")).stdout

    restic = [server.root / "etc/dela/restic", "backup", "--stdin"]
    with subprocess.Popen(restic, stdin=subprocess.PIPE, stdout=subprocess.DEVNULL) as killed:
        locks = Path("repository/locks")
        server.trial.wait_for("a lock", lambda: any(len(f.name) == 64 for f in locks.iterdir()))
        killed.kill()
    require(server.type(f"dela remove {dataset} grants.csv --personal-data"))
    server.follow(read_guide("back-up-with-restic")["If something goes wrong"])

    assert blob not in require(server.type("true; /etc/dela/restic list blobs")).stdout


def table(chance, size):
    rows = (
        f"{chance.choice(['Skola', 'Park', 'Gata'])};{chance.getrandbits(48):x};{chance.random():.4f}"
        for _ in range(size // 25)
    )
    return ("Kind;Reference;Share\n" + "\n".join(rows) + "\n").encode()


def picture(chance, size):
    return b"\x89PNG\r\n\x1a\n" + chance.randbytes(size)


def test_thirty_daily_backups_take_little_more_room_than_one(restic_server, pytestconfig):
    """Each day, one file in a hundred gets a new edition that shares nothing with the last."""
    if not pytestconfig.getoption("full"):
        pytest.skip("needs --full, and 5 GiB of disk")
    server = restic_server
    chance = random.Random(pytestconfig.getoption("seed"))
    datasets = [server.publish(f"Files {number}") for number in range(10)]
    # Reading tables is slow without optimisation, so they are a tenth of the files.
    names = [f"{number}.csv" if number % 10 == 0 else f"{number}.png" for number in range(1000)]

    def upload(number):
        name = names[number]
        is_table = name.endswith(".csv")
        content = table(chance, FILE_BYTES) if is_table else picture(chance, FILE_BYTES)
        Path(name).write_bytes(content)
        require(server.type(f"dela put {name} --force --dataset {datasets[number // 100]}"))
        Path(name).unlink()

    for number in range(len(names)):
        upload(number)
    back_up = nightly_commands()[0]
    require(server.type(back_up))
    first = repository_bytes()

    for _ in range(DAYS - 1):
        for number in chance.sample(range(len(names)), len(names) // 100):
            upload(number)
        require(server.type(back_up))

    ratio = repository_bytes() / first
    print(f"one backup: {first} bytes; {DAYS} backups: {ratio:.2f} times that")
    assert ratio <= 1.6
    server.follow(read_guide("back-up-with-restic")["Fetch a backup"])


def test_an_erasure_in_a_rehearsal_leaves_the_real_node_alone(trial, server):
    start, check, end = read_guide("rehearse-a-restore").values()
    dataset = server.publish("Grants")
    require(server.type("delad backup /var/backups/dela"))
    server.words["BACKUP.tar"] = max(server.root.glob("var/backups/dela/*")).name
    address = f"127.0.0.1:{free_port()}"
    server.words["127.0.0.1:4810"] = address
    server.follow(start)

    command = read_block("rehearse-a-restore", "sh").replace(" /var", f" {server.root}/var")
    arguments = shlex.split(command.partition("delad ")[2])
    trial.start("rehearsal", trial.binaries / "delad", *arguments, "--http", address)
    there = f"dela --node http://{address}"
    trial.wait_for("the rehearsal", lambda: server.type(f"{there} rows {dataset}").code == 0)
    server.follow(check)

    token = "--data /var/backups/dela/rehearsal"
    require(server.type(f"{there} remove {dataset} grants.csv --personal-data {token}"))
    assert server.type(f"{there} rows {dataset}").code != 0
    trial.stop("rehearsal")
    server.follow(end)
    assert server.has_rows(dataset)


class Staff:
    """A session in a node's web UI."""

    def __init__(self, node):
        self.node = node
        self.headers = {"Origin": node.url, "Content_Type": "application/x-www-form-urlencoded"}
        token = (node.data / "token").read_text().strip()
        response = node.request("/share/sign-in", urlencode({"token": token}), **self.headers)
        self.headers["Cookie"] = response.getheader("set-cookie").partition(";")[0]

    def page(self, path):
        return self.node.request(f"{path}?lang=en", **self.headers).read().decode()

    def submit(self, path, fields):
        secret = hidden_fields(self.page("/share"))["secret"]
        body = urlencode({**fields, "secret": secret})
        return self.node.request(f"{path}?lang=en", body, **self.headers)


def hidden_fields(page):
    return dict(re.findall(r'<input type="hidden" name="(\w+)" value="([^"]*)"', page))


def test_the_page_asks_the_original_before_a_removal_and_lets_a_person_confirm_the_copy(trial):
    peer, original, copy = (Node(trial, name) for name in ["Aby", "Beby", "copy"])
    copy.command[-1] = original.name
    peer.configure('federation = "trial"\n')
    peer.start()
    settings = f'federation = "trial"\npeers = ["{peer.address}"]\n'
    original.configure(settings)
    original.start()
    Path("grants.csv").write_text("Club;Amount\nSwimmers;1200\n")
    describe = ["--new", "--title", "Grants@en", "--description", "Grants.@en"]
    dataset = require(original.dela("--json", "put", "grants.csv", *describe)).json()["id"]
    file = f"/dataset/{dataset}/file/grants.csv"

    require(original.delad("backup", "backup.tar"))
    require(copy.delad("restore", "backup.tar"))
    copy.configure(settings)
    copy.start()
    trial.wait_for("the twin", lambda: original.dela("status").matches("second node"))
    trial.wait_for("the hold", lambda: copy.dela("status").matches("--only-node"))

    removal = {"dataset": dataset, "name": "grants.csv"}
    assert Staff(copy).submit("/share/files/take-back", removal).status == 503
    staff = Staff(original)
    question = staff.submit("/share/files/take-back", removal).read().decode()
    assert "Is this the original?" in question and original.request(file).status == 200
    assert staff.submit("/share/files/take-back", hidden_fields(question)).status == 303
    assert original.request(file).status != 200

    trial.stop(original.name)
    staff = Staff(copy)
    assert 'action="/share/went-back/only-node' in staff.page("/share/went-back")
    assert staff.submit("/share/went-back/only-node", {}).status == 303
    trial.wait_for("the copy", lambda: copy.dela("status", "--check").code == 0)


@pytest.fixture
def mount():
    mounted = []

    def mount_tmpfs(folder, size):
        folder.mkdir(exist_ok=True)
        command = ["mount", "-t", "tmpfs", "-o", f"size={size},mode=700", "tmpfs", folder]
        if subprocess.run(command, check=False).returncode != 0:
            pytest.skip("this user cannot mount a tmpfs")
        mounted.append(folder)

    yield mount_tmpfs
    for folder in reversed(mounted):
        subprocess.run(["umount", "--lazy", folder], check=True)


def test_compacting_a_running_node_asks_to_stop_it(trial):
    node = Node(trial, "Provby")
    node.configure("")
    node.start()

    require_failure(node.delad("compact"), "stop it, and repeat the command")


def test_a_restore_works_on_mount_points_and_names_too_small_a_disk(trial, mount):
    node = Node(trial, "Provby")
    for folder in [node.data, node.data / "files", node.data / "store"]:
        mount(folder, "400m")
    node.configure("")
    node.start()
    Path("map.png").write_bytes(picture(random.Random(1), 4_000_000))
    describe = ["--new", "--title", "Karta@sv", "--description", "Karta.@sv"]
    dataset = require(node.dela("--json", "put", "map.png", *describe)).json()["id"]
    require(node.delad("backup", "backup.tar"))
    for stored in (node.data / "files").iterdir():
        stored.unlink()

    require_failure(node.delad("restore", "--replace", "backup.tar"), "a node is running")
    trial.stop(node.name)
    require(node.delad("restore", "--replace", "backup.tar"))
    node.start()
    assert node.request(f"/dataset/{dataset}/file/map.png").read() == Path("map.png").read_bytes()

    small = Path("small").resolve()
    mount(small, "2m")
    restored = run(trial.binaries / "delad", "--data", small, "restore", "backup.tar")
    require_failure(restored, "too little space")
    assert not list(small.iterdir())
