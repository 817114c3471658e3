"""The model test's sequences for low and full disks, which need mounts."""

import shutil
import subprocess
from pathlib import Path

import pytest

SEQUENCES = Path(__file__).resolve().parent.parent / "model"
NAMES = [
    "restriction-at-low-hub",
    "sum-at-low-node",
    "removal-after-withdrawal-on-full-disk",
    "separate-store",
]


def test_data_are_taken_away_and_sums_stay_true_without_disk_space(trial, tmp_path):
    mount = ["unshare", "--map-root-user", "--mount", "mount", "-t", "tmpfs", "tmpfs", tmp_path]
    if not shutil.which("unshare") or subprocess.run(mount, check=False).returncode != 0:
        pytest.skip("this user cannot mount a tmpfs in a namespace")
    files = [SEQUENCES / f"{name}.txt" for name in NAMES]
    subprocess.run([trial.binaries / "dela-testnet", "model", "--replay", *files], check=True)
