"""Follows "Start a marketplace" as it is printed."""

import os
import re
import subprocess
from pathlib import Path

from harness import Frontdesk, wait_until
from marketplace import OPERATOR_SETTINGS, Marketplace

PAGE = Path(__file__).parents[4] / "services/docs/api/marketplace.md"


def run_block(script, **variables):
    command = ["bash", "-euo", "pipefail", "-c", script]
    done = subprocess.run(
        command, env=os.environ | variables, capture_output=True, text=True, timeout=60
    )
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def test_page_leads_to_the_first_reply(tmp_path):
    create_key, *steps = re.findall(r"```sh\n(.*?)```", PAGE.read_text(), re.DOTALL)
    key = run_block(f'{create_key}echo "$OPERATOR_KEY"').strip()

    with Frontdesk(tmp_path, **dict.fromkeys(OPERATOR_SETTINGS, key)) as server:
        printed = run_block("".join(steps), OPERATOR_KEY=key, URL=server.url)

        assert f"{server.url}/#platform=" in printed
        market = Marketplace(server, key)
        with market.open_app("buyer-7") as inbox:
            (conversation,) = wait_until(lambda: list(inbox.rows))
            row = inbox.wait_for_row(conversation, "Yes, it left this morning.", unread=1)
        assert (row["title"], row["siteTitle"]) == ("Order 1001", "Tea Shop")
