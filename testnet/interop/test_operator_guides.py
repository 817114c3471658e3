"""Follows the guides for one node. Backups, upgrades and removals run twice."""

import re
import threading
import time
from pathlib import Path
from socketserver import StreamRequestHandler, ThreadingTCPServer

import pytest
from guides import Server, read_block, read_guide
from trial import ROOT, free_port, require, require_failure


@pytest.fixture
def server(trial):
    return Server(trial)


def rounds(server):
    """Counts two rounds. They begin in different seconds, because copies are named by the time."""
    yield 1
    ended = int(time.time())
    server.trial.wait_for("the next second", lambda: int(time.time()) > ended)
    yield 2


def test_backing_up_restoring_and_moving(server):
    back_up, restore, resume, move = read_guide("back-up").values()
    server.words["BACKUP.tar"] = lambda: max(server.root.glob("var/backups/dela/*")).name
    token = require(server.type("dela token add nightly --role publish")).stdout.strip()

    def is_healthy_for_token():
        return server.type(f"DELA_TOKEN={token} dela doctor").code == 0

    for number in rounds(server):
        dataset = server.publish(f"Grants {number}")
        server.follow(back_up)
        require(server.type("rm /var/lib/dela/files/*"))
        server.follow(restore)
        assert server.has_rows(dataset) and not is_healthy_for_token()
        server.follow(resume, move)
        assert server.has_rows(dataset) and is_healthy_for_token()


def test_going_back_undoes_only_the_latest_upgrade(server):
    upgrade, delete_backup, go_back = read_guide("upgrade").values()
    require(server.type("touch dela_1.deb && sha256sum dela_1.deb >SHA256SUMS"))

    for number in rounds(server):
        before = server.publish(f"Before {number}")
        server.follow(upgrade)
        after = server.publish(f"After {number}")
        server.follow(go_back)
        assert server.has_rows(before) and not server.has_rows(after)
        # This backup is forgotten.
        server.follow(upgrade)

    server.follow(delete_backup)
    assert not list(server.root.glob("var/backups/dela/*.tar"))
    assert not list(server.root.glob("var/lib/dela/before-restore-*"))


def test_taking_something_down(server):
    remove, withdraw, erase = read_guide("take-something-down").values()
    dataset = server.words["DATASET_ID"] = server.publish("Club grants")

    for number in rounds(server):
        server.follow(remove, withdraw)
        assert server.has_rows(dataset)
        server.follow(erase)
        assert not server.has_rows(dataset)
        assert not server.type("dela trash").matches("grants.csv")

        with Path("grants.csv").open("a") as file:
            file.write(f"Klubb {number};Sport;100,00\n")
        require(server.type(f"dela put grants.csv --dataset {dataset}"))


def test_installing(server):
    install, change_setting, new_link = read_guide("install").values()
    server.stop()
    server.follow(install, change_setting, new_link)

    installer_message = read_block("install", "text").splitlines()[0]
    assert installer_message in (ROOT / "packaging/debian/postinst").read_text()


def test_serving_over_https_and_signing_in(server):
    set_address, sign_in = read_guide("reverse-proxy").values()
    public_url = "https://data.exempelby.example"
    # The expiry date must be in the future.
    server.words["2030-06-30"] = "2099-06-30"
    # test_reverse_proxies.py runs the two reverse proxies.
    settings = read_block("reverse-proxy", "toml")
    server.configure(re.sub("/dns4/.*/443", f"/ip4/127.0.0.1/tcp/{free_port()}", settings))
    headers = "-H 'Host: data.exempelby.example' -H 'X-Forwarded-For: 192.0.2.7'"
    request = f"curl -si {headers} {server.url}/share"

    assert server.type(request).matches("^HTTP/1.1 421")
    server.follow(set_address)
    assert server.type(request).matches("^HTTP/1.1 [23]")

    as_colleague = f"XDG_CONFIG_HOME={Path('colleague').resolve()} dela"
    server.words[f"dela login {public_url}"] = f"{as_colleague} login {server.url}"
    publish = f"{as_colleague} publish --title Parks@en --description Parks.@en"
    server.follow(sign_in[:2])
    require(server.type(publish))
    server.follow(sign_in[2:])
    require_failure(server.type(publish), "token")


class MailServer(StreamRequestHandler):
    """Accepts every message without a login, and notes its recipients."""

    def handle(self):
        self.wfile.write(b"220 ready\r\n")
        for line in self.rfile:
            if line.startswith(b"RCPT"):
                self.server.recipients.add(re.search("<(.*)>", line.decode())[1])
            elif line.startswith(b"DATA"):
                self.wfile.write(b"354 continue\r\n")
                while self.rfile.readline() not in (b".\r\n", b""):
                    pass
            self.wfile.write(b"221 bye\r\n" if line.startswith(b"QUIT") else b"250 ok\r\n")


@pytest.fixture
def mail_server():
    with ThreadingTCPServer(("127.0.0.1", 0), MailServer) as server:
        server.daemon_threads = True
        server.recipients = set()
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield server
        server.shutdown()


def test_monitoring(server, mail_server):
    see_problems, send_mail, probe, scrape = read_guide("monitoring").values()
    lines = ["Association;Amount\n", *(f"Club {number};{number}\n" for number in range(200))]
    Path("grants.csv").write_text("".join(lines))
    dataset = server.publish("Club grants")
    Path("grants.csv").write_text("".join(lines[:5]))
    upload = f"dela put grants.csv --dataset {dataset} --guard"
    require_failure(server.type(upload), "held for review")
    server.follow(see_problems, probe)
    server.trial.wait_for("the metrics", lambda: server.type(scrape[0].command).matches('"bad"} 1'))
    server.follow(scrape)

    settings = read_block("monitoring", "toml").replace("smtp.havsvik.example", "127.0.0.1")
    original = server.settings.read_text()
    require(server.type("install -m 600 <(echo secret) /etc/dela/smtp-password"))
    server.configure(settings)
    require(server.type("delad config --check"))

    # A login needs TLS, which the mock lacks.
    server.settings.write_text(original)
    server.configure(re.sub("(user|password_file) = .*\n", "", settings))
    server.configure(f'security = "none"\nport = {mail_server.server_address[1]}')
    server.follow(send_mail)
    assert mail_server.recipients == {"data@havsvik.example", "it@havsvik.example"}
