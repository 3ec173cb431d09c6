"""Creates a second site on a server, and finds the tables that still name it."""

import json
import re
import sqlite3
from contextlib import closing

from canaries import read_all_storage
from harness import Frontdesk
from operator_commands import operate

NAME = "doomed"
# The queue names the site until the second pass of its deletion, and the commit log for an hour.
KEPT_TABLES = {
    "audit",
    "change_log",
    "commit_log",
    "deleted_sites",
    "deleted_conversations",
    "queued_tasks",
}
OWN_PASSWORD = "plum orchard in the rain"


def replace_generated_password(site, login):
    """Returns the token of the new password."""
    token = site.call("POST", "/v1/auth:signIn", login)["token"]
    change = {"oldPassword": login["password"], "newPassword": OWN_PASSWORD}
    headers = {"Authorization": f"Bearer {token}"}
    return site.call("POST", "/v1/profile:changePassword", change, headers)["token"]


def create_site(server):
    """Returns a client that acts as the new site's administrator."""
    options = ["--admin-email", "kim@tea.example", "--output", "json"]
    created = json.loads(operate(server, "sites", "create", NAME, *options))
    site = Frontdesk(server.folder)
    site.url, site.ready = server.url, created
    site.login = {field: created[field] for field in ["site", "email", "password"]}
    site.token = replace_generated_password(site, site.login)
    site.login["password"] = OWN_PASSWORD
    return site


def list_tables_with(server, words):
    if "settings" in server.ready:
        tables = {name: data for name, data in read_all_storage(server).items() if "/" not in name}
        rows = [(name.split(".")[-1], data.decode()) for name, data in tables.items()]
    else:
        rows = [row for file in server.folder.glob("data/*.db") for row in read_sqlite_rows(file)]
    return {table for table, row in rows if re.search("|".join(words).replace("-", "-?"), row)}


def read_sqlite_rows(file):
    with closing(sqlite3.connect(f"file:{file}?mode=ro", uri=True)) as database:
        select = "SELECT name FROM sqlite_schema WHERE sql LIKE 'CREATE TABLE%'"
        for (table,) in database.execute(select).fetchall():
            for row in database.execute(f"SELECT * FROM {table}"):
                yield table, str([one.hex() if isinstance(one, bytes) else one for one in row])
