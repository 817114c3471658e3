"""Sets up the network, the certificates, squid and the web server for test_proxy.py."""

import os
import shutil
import sys
from pathlib import Path

import pytest
from trial import (
    HERE,
    Trial,
    require,
    run,
)

PROXY = "10.9.0.2:3128"
LOGIN = "anna:proxy@secret"
SERVER = "198.51.100.10"
PRIVATE_SERVER = "10.8.0.5"

HOSTS = f"""\
127.0.0.1 localhost
{SERVER} data.example xn--5ca.example
{PRIVATE_SERVER} private.example
"""

# Only squid can resolve these names.
SQUID_HOSTS = f"""\
{SERVER} hidden.example
{PRIVATE_SERVER} hidden-private.example
10.9.0.1 node.example
"""

SQUID_SETTINGS = """\
http_port {proxy}
hosts_file {folder}/squid.hosts
pid_filename none
access_log stdio:{folder}/squid/access
cache_log {folder}/squid/log
cache deny all
pinger_enable off
shutdown_lifetime 0 seconds
visible_hostname proxy.example
auth_param basic program /usr/lib/squid/basic_ncsa_auth {folder}/passwords
acl users proxy_auth REQUIRED
acl SSL_ports port 443
acl internal dst 10.8.0.0/16
http_access deny CONNECT !SSL_ports
http_access deny !users
http_access deny internal
http_access allow users
"""


def run_lines(lines: str) -> None:
    """Runs each line as a command. Arguments contain no spaces."""
    for line in lines.strip().splitlines():
        require(run(*line.split()))


def replace_system_files() -> None:
    """Replaces name resolution, and the folder where a killed squid leaves its shared memory."""
    Path("hosts").write_text(HOSTS)
    Path("resolv.conf").write_text("nameserver 127.0.0.1\n")
    run_lines("""
        mount --bind hosts /etc/hosts
        mount --bind resolv.conf /etc/resolv.conf
        mount -t tmpfs tmpfs /dev/shm
    """)


def create_certificates() -> None:
    request = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes"
    run_lines(f"{request} -keyout ca.key -out ca.pem -subj /CN=Fictional-CA")
    run_lines(
        f"{request} -keyout server.key -out server.pem -subj /CN=data.example"
        " -CA ca.pem -CAkey ca.key -addext basicConstraints=CA:FALSE"
        " -addext subjectAltName=DNS:data.example,DNS:hidden.example,DNS:xn--5ca.example"
    )


def start_server(trial: Trial) -> str:
    """Starts the web server in a second namespace, and returns the command that enters it."""
    script = HERE / "proxy_server.py"
    server = trial.start("server", "unshare", "--net", sys.executable, script)
    trial.wait_for("the web server", lambda: "listening" in Path("server.log").read_text())
    outside = f"nsenter --target {server.pid} --net"
    run_lines(f"""
        ip link set lo up
        ip link add inside type veth peer name outside netns {server.pid}
        ip address add 10.9.0.1/30 dev inside
        ip link set inside up
        {outside} ip link set lo up
        {outside} ip address add 10.9.0.2/30 dev outside
        {outside} ip link set outside up
        {outside} ip address add {SERVER}/32 dev lo
        {outside} ip address add {PRIVATE_SERVER}/32 dev lo
    """)
    return outside


def start_squid(trial: Trial, outside: str) -> None:
    user, password = LOGIN.split(":")
    digest = require(run("openssl", "passwd", "-apr1", password)).stdout
    Path("passwords").write_text(f"{user}:{digest}")
    Path("squid.hosts").write_text(HOSTS + SQUID_HOSTS)
    Path("squid.conf").write_text(SQUID_SETTINGS.format(proxy=PROXY, folder=Path.cwd()))
    # Squid drops root before it reads the passwords and opens its logs.
    Path("squid").mkdir()
    run_lines("chmod a+rX . passwords squid.hosts\nchmod a+rwx squid")
    trial.start("squid", *f"{outside} squid -N -n delatrial -f squid.conf".split())
    curl = f"curl --fail --cacert ca.pem --proxy http://{PROXY} --proxy-user {LOGIN}".split()
    trial.wait_for("squid", lambda: run(*curl, "https://data.example/robots.txt").code == 0)


def set_up(trial: Trial) -> None:
    if "TRY_PROXY_UNSHARED" not in os.environ:
        pytest.skip("this needs its own namespaces; run scripts/try-proxy as root")
    for program in (
        "squid",
        "/usr/lib/squid/basic_ncsa_auth",
        "ip",
        "nsenter",
        "mount",
        "openssl",
        "curl",
    ):
        if not shutil.which(program):
            pytest.skip(f"{program} is missing; scripts/try-proxy lists the packages")
    replace_system_files()
    create_certificates()
    start_squid(trial, start_server(trial))
