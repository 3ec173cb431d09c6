"""Kills the command that deletes a site, and then the desk."""

import re
import subprocess

from harness import ENVIRONMENT, Frontdesk, wait_until
from operator_commands import build_command, on_both_databases, operate, restart_role
from second_site import KEPT_TABLES, NAME, create_site, list_tables_with


def import_conversations(site, count):
    at = "2020-01-01T00:00:00Z"
    history = {"messages": [{"text": "Hello", "at": at}], "resolvedAt": at, "channel": "email"}
    for start in range(0, count, 50):
        names = [{"externalId": str(number)} for number in range(start, start + 50)]
        conversations = [history | name | {"customer": name} for name in names]
        batch = {"records": [{"conversation": one} for one in conversations]}
        assert "problem" not in str(answer := site.call("POST", "/v1/records:import", batch)), (
            answer
        )


@on_both_databases
def test_deletion_needs_the_name_and_outlasts_a_crash(cluster_folder, command):
    with Frontdesk(cluster_folder, command) as server:
        import_conversations(create_site(server), 400)
        delete = ["sites", "delete", NAME]
        wait_until(lambda: "400 conversations" in operate(server, *delete, "--dry-run"))
        for typed in ["", "yes\n", "demo\n"]:
            assert "nothing was deleted" in operate(server, *delete, typed=typed, fails=True)
        assert re.search(f"{NAME} +active", operate(server, "sites", "list"))

        with subprocess.Popen(
            build_command(server, *delete, "--confirm", NAME), env=ENVIRONMENT
        ) as first:
            wait_until(lambda: "deleted_conversations" in list_tables_with(server, [r"\d{13}"]))
            first.kill()
        restart_role(server, "desk")

        wait_until(lambda: NAME not in operate(server, "sites", "list"))
        # The erasure log names the site, so that no restore brings it back.
        assert list_tables_with(server, [NAME]) - {"logged_erasures"} < KEPT_TABLES
