"""What `delad config --check` refuses, and with which of those settings a node still starts."""

from trial import Node, require, require_failure


def test_the_check_is_stricter_than_a_start_and_foresees_the_next_one(trial):
    node = Node(trial, "Provby")
    path, level = 'public_url = "https://provby.example/data"\n', 'log = "warning"\n'
    for setting, message in [(path, "must not have a path"), (level, "`log` must be")]:
        node.configure(setting)
        require_failure(node.delad("config", "--check"), message)

    node.configure(path + level)
    node.start()
    problems = node.dela("--json", "doctor").json()["problems"]
    assert {"settings-log", "settings-public-url"} <= {problem["id"] for problem in problems}

    node.configure('federation = "another"\n')
    require_failure(node.delad("config", "--check"), "belongs to the federation")
    node.configure("")
    require(node.delad("config", "--check"))
