"""Low and full disks, which need mounts."""

import json
import shutil
import subprocess
from pathlib import Path

import pytest
from trial import Node, require

SEQUENCES = Path(__file__).resolve().parent.parent / "model"
NAMES = [
    "restriction-at-low-hub",
    "sum-at-low-node",
    "removal-after-withdrawal-on-full-disk",
    "restricted-withdrawal-on-full-disk",
    "separate-store",
    "listed-files-after-full-disk",
]


def test_data_are_taken_away_and_sums_stay_true_without_disk_space(trial, tmp_path):
    mount = ["unshare", "--map-root-user", "--mount", "mount", "-t", "tmpfs", "tmpfs", tmp_path]
    if not shutil.which("unshare") or subprocess.run(mount, check=False).returncode != 0:
        pytest.skip("this user cannot mount a tmpfs in a namespace")
    files = [SEQUENCES / f"{name}.txt" for name in NAMES]
    subprocess.run([trial.binaries / "dela-testnet", "model", "--replay", *files], check=True)


@pytest.fixture
def node_with_store_volume(trial):
    node = Node(trial, "Provby")
    node.configure("")
    store = node.data / "store"
    store.mkdir(parents=True)
    mount = ["mount", "-t", "tmpfs", "-o", "size=200m", "tmpfs", store]
    if subprocess.run(mount, check=False).returncode != 0:
        pytest.skip("this user cannot mount a tmpfs")
    (store / "lost+found").mkdir()
    yield node
    subprocess.run(["umount", "--lazy", store], check=True)


def test_a_store_on_its_own_volume_survives_being_full_or_damaged(trial, node_with_store_volume):
    node = node_with_store_volume
    filler = node.data / "store/lost+found/filler"
    node.start()
    new = require(node.dela("publish", "--title", "Bad@sv", "--description", "Bad.@sv", "--json"))
    with pytest.raises(OSError, match="No space"):
        filler.write_bytes(bytes(200 << 20))
    require(node.dela("withdraw", json.loads(new.stdout)["id"], "--reason", "Fel"))
    assert node.dela("doctor").matches("0 % of the disk|the disk has")
    node.start()

    trial.stop(node.name)
    filler.unlink()
    (node.data / "store/version").write_text("damaged")
    node.start("--reset-catalogue")
    assert list(node.data.glob("store.damaged-*/db"))
