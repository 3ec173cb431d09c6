"""Fills a new server with a year of conversations, and times its lists and reports through the HTTP API.

SQL writes the rows, because an import would take an hour. Summaries and customers are copies of real
ones. The conversations have no events, so none of them is live.
"""

import argparse
import functools
import http.client
import json
import random
import sqlite3
import subprocess
import sys
import time
import tomllib
from collections import namedtuple
from contextlib import closing
from pathlib import Path
from urllib.parse import urlsplit
from uuid import UUID

from bench import CLUSTER, ONE_PROCESS, running_server
from report_bench import fill_reports, report_paths

DAY_MS = 86_400_000
NOW_MS = int(time.time() * 1000)
LIST_TARGET_MS, REPORT_TARGET_MS = 50, 300
# Each value has its share in percent.
QUEUES = {"general": 40, "sales": 20, "billing": 9.99, "legal": 0.01} | {f"team-{n}": 5 for n in range(6)}
CHANNELS = {"web": 60, "email": 39.99, "form": 0.01}
TAGS = {(): 24, ("order",): 25, ("refund",): 20, ("order", "vip"): 4.99, ("recall",): 0.01}
TAGS |= {(f"topic-{n}",): 1 for n in range(26)}
RATINGS = {0: 75, 1: 1, 2: 1, 3: 3, 4: 6, 5: 14}
# Every nth customer has the word.
CUSTOMER_WORDS = {"example": 1, "mail": 3, "ada": 47, "king": 199, "4711": 10**9}
PHASE_BITS = {"inbox": 3, "snoozed": 4, "resolved": 5}
Conversation = namedtuple("Conversation", "id visitor at phase queue agent mentioned channel tags minutes rating met")


class Sqlite:
    command, json_elements = ONE_PROCESS, "json_each(terms)"
    blob = read_blob = bytes

    def __init__(self, server=None, folder=None):
        self.folder = folder or server.folder / "data"

    def connect(self, sql):
        connection = sqlite3.connect(self.folder / ("journal.db" if " conversations" in sql else "desk.db"), timeout=60)
        connection.execute("PRAGMA cache_size = -1000000")
        return closing(connection)

    def run(self, sql):
        with self.connect(sql) as connection, connection:
            return [row[0] for row in connection.execute(sql)]

    def insert(self, table, columns, rows):
        sqlite3.register_adapter(UUID, lambda value: value.bytes)
        sql = f"INSERT INTO {table} ({columns}) VALUES (?{',?' * columns.count(',')})"
        with self.connect(sql) as connection, connection:
            connection.executemany(sql, rows)
        self.run(f"PRAGMA wal_checkpoint(TRUNCATE) -- {table}")


class Postgres:
    command, json_elements = CLUSTER, "json_array_elements_text(terms::json)"
    blob = staticmethod(lambda content: r"\\x" + content.hex())
    read_blob = staticmethod(lambda text: bytes.fromhex(text.removeprefix(r"\x")))

    def __init__(self, server):
        settings = tomllib.loads(Path(server.announcement["settings"]).read_text())
        self.psql = ["psql", "-qAtX", settings["postgres"]["url"], "-c", "SET work_mem = '1GB'", "-c"]

    def run(self, sql):
        return subprocess.check_output([*self.psql, sql], text=True).splitlines()

    def insert(self, table, columns, rows):
        command = [*self.psql, f"COPY {table} ({columns}) FROM STDIN (NULL 'None')"]
        with subprocess.Popen(command, stdin=subprocess.PIPE, text=True) as copy:
            copy.stdin.writelines("\t".join(map(str, row)) + "\n" for row in rows)
        assert copy.returncode == 0, f"cannot fill {table}"


class Caller:
    def __init__(self, server, account):
        self.address, self.headers = urlsplit(server.targets()[0]).netloc, {"content-type": "application/json"}
        token = self.call("auth:signIn", site="demo", email=account["email"], password=account["password"])
        self.headers["authorization"] = f"Bearer {token['token']}"

    def call(self, path, **body):
        with closing(http.client.HTTPConnection(self.address, timeout=30)) as connection:
            connection.request("POST" if body else "GET", f"/v1/{path}", json.dumps(body) if body else None, self.headers)
            response = connection.getresponse()
            assert response.status == 200, f"{path}: {response.read()}"
            return json.load(response)


def hash_text(text):
    return functools.reduce(lambda h, byte: (h ^ byte) * 0x100000001B3 % 2**64, text.encode(), 0xCBF29CE484222325)


@functools.cache
def term(fact, value):
    """As in services/lib/desk-core/src/conversations/inbox. `prepare_site` checks that both agree."""
    return fact * 10**10 + hash_text(str(value)) % 10**10


@functools.cache
def word_term(word):
    """As in services/lib/desk-core/src/conversations/search/customers.rs."""
    digest = hash_text(f"demo\0{word}")
    return 2 << 58 | (digest ^ digest >> 58) % 2**58


@functools.cache
def flags_and_terms(phase, queue, agent, mentioned, channel, tags, minutes, rating, met):
    facts = [(1, queue), (2, agent or ""), (8, rating)] + [(6, tag) for tag in tags]
    facts += [fact for fact in [(3, mentioned), (4, mentioned), (5, channel), (7, minutes), (9, met)] if fact[1]]
    terms = sorted(term(*fact) for fact in facts)
    bits = {15 + one // 47**n % 47 for one in terms for n in range(3)} | {PHASE_BITS[phase], 7 + rating}
    flags = sum(1 << bit for bit in bits) | bool(minutes) << 13 | bool(met and phase == "inbox") << 14
    return flags, json.dumps(terms, separators=(",", ":"))


def prepare_site(server, database, accounts):
    """Creates the one real conversation. The agents are limited to common queues and to a rare one."""
    limits = {"agent": ["sales", "billing"], "rare agent": ["legal"]}
    agents = [{"email": accounts[name]["email"], "name": name, "queues": queues} for name, queues in limits.items()]
    document = {"queues": [{"name": name} for name in QUEUES], "priorities": [{"name": "urgent", "minutes": 240}]}
    server.apply(document | {"agents": agents, "limit_agents_to_own_queues": True})
    caller, customer = Caller(server, accounts["supervisor"]), {"name": "Ada", "email": "ada@shop.example"}
    caller.call("conversations", customer=customer, kind="FIRST_MESSAGE_KIND_FORM", text="My order? " * 15, queue="general")
    for query in [{"tags": ["vip"]}, {"priority": "urgent"}, {"queue": "sales"}, {"channel": "email"}, {"ratings": [1]}]:
        caller.call("views", name="Saved", query=query, shared=True)
    time.sleep(5)
    expected = flags_and_terms("inbox", "general", None, None, "form", (), 0, 0, None)
    assert database.run("SELECT flags || terms FROM inbox") == ["%d%s" % expected], "the format of rows has changed"


def generate_conversations(count, customers, agents):
    """One in a hundred is not resolved. These are scattered over the last tenth of the year."""
    draw = lambda shares: random.choices(list(shares), shares.values(), k=count)
    phases = draw({"resolved": 90, "inbox": 9, "snoozed": 1})
    columns = [
        [UUID(int=n + 1 << 64) for n in range(count)],
        random.choices(customers, k=count),
        [NOW_MS - 365 * DAY_MS * (count - n) // count for n in range(count)],
        [phase if n > count * 0.9 else "resolved" for n, phase in enumerate(phases)],
        draw(QUEUES),
        draw(dict.fromkeys(agents, 1) | {None: len(agents) / 4}),
        draw(dict.fromkeys(agents, 1) | {None: len(agents) * 50}),
        *map(draw, [CHANNELS, TAGS, {0: 98, 240: 2}, RATINGS, {None: 50, "true": 45, "false": 5}]),
    ]
    return list(map(Conversation, *columns))


def encode_field(number, content):
    """A Protobuf field that holds a text or a message of less than 128 bytes."""
    tag = number << 3 | 2
    return bytes([tag] if tag < 128 else [tag & 127 | 128, tag >> 7]) + bytes([len(content)]) + content


def copy_summary(real, c):
    """Appends fields of frontdesk.internal.v1.ConversationSummary, because Protobuf lets later values win."""
    text = lambda number, value: encode_field(number, str(value).encode())
    visitor = encode_field(4, text(2, c.visitor))
    mentioned_agents = b"".join(text(22, agent) for agent in (c.agent, c.mentioned) if agent)
    return real + text(1, c.id) + visitor + text(6, c.queue) + mentioned_agents


def fill_lists(database, conversations, customers):
    [record] = map(json.loads, database.run("SELECT details FROM customers"))
    details = lambda id: json.dumps(record | {"id": str(id), "visitors": [str(id)]})
    columns = "site, id, version, active_at, is_being_erased, details"
    database.insert("customers", columns, (("demo", id, 1, NOW_MS, False, details(id)) for id in customers))
    database.insert("customer_visitors", "site, visitor, customer", (("demo", id, id) for id in customers))
    words = ((word, id) for word, step in CUSTOMER_WORDS.items() for id in customers[::step])
    database.insert("customer_terms", "site, term, customer", (("demo", word_term(word), id) for word, id in words))

    [real] = map(database.read_blob, database.run("SELECT summary FROM conversations"))
    summary = lambda c: database.blob(copy_summary(real, c))
    # The journal lists them as resolved long ago, so that no role looks for their events.
    columns = "id, site, visitor, phase, updated_at, summary, "
    columns += "padding" if isinstance(database, Sqlite) else "shard"
    database.insert("conversations", columns, ((c.id, "demo", c.visitor, 3, 0, summary(c), 0) for c in conversations))

    def inbox_row(c):
        times = [c.at, c.at, c.at, c.at + DAY_MS, c.at * 1000]
        return ("demo", c.id, 1, c.visitor, c.phase, c.phase != "resolved", c.queue, *flags_and_terms(*c[3:]), 0, *times)

    columns = "site, conversation, head, visitor, phase, is_unresolved, queue, flags, terms, overdue_targets"
    database.insert("inbox", columns + ", started_at, active_at, waiting_since, due_at, changed_at", map(inbox_row, conversations))
    database.run(f"""INSERT INTO resolved_by_term SELECT site, CAST(value AS bigint), started_at, conversation, flags, terms
        FROM inbox, {database.json_elements} WHERE phase = 'resolved' ORDER BY 2, 3""")


def days_ago(days):
    return time.strftime("%FT%TZ", time.gmtime((NOW_MS - days * DAY_MS) / 1000))


def list_paths(customer):
    """The worst case is two common tags that no conversation has together."""
    queries = f"""pageSize=50 state=LISTED_STATE_OPEN&order=LIST_ORDER_ACTIVITY assignee=none&order=LIST_ORDER_WAITING
        state=LISTED_STATE_SNOOZED sla=SLA_STATE_RUNNING&order=LIST_ORDER_DUE state=LISTED_STATE_RESOLVED assignee=me
        mentioned=me queue=general queue=legal channel=email channel=form tags=order tags=recall tags=unknown
        priority=urgent sla=SLA_STATE_MISSED ratings=1&ratings=2 customerId={customer} tags=order&tags=refund
        queue=sales&channel=email&tags=refund&assignee=none assignee=me&tags=vip&priority=urgent&ratings=5
        startedFrom={days_ago(200)}&startedBefore={days_ago(199)} changedSince={days_ago(300)}
        changedSince={days_ago(300)}&tags=recall"""
    customers = [f"customers?query={words}" for words in ["", "example", "ada+king+mail", "example+4711"]]
    return ["views", *customers] + [f"conversations?{query}" for query in queries.split()]


def measure(callers, path, rounds, target_ms):
    """Prints p95, the page's rows and the list's count for each caller. Returns whether all have met the target."""
    line, slowest = "", 0
    for caller in callers:
        times = []
        for _ in range(rounds):
            began, answer = time.perf_counter(), caller.call(path)
            times.append((time.perf_counter() - began) * 1000)
        total, p95 = answer.get("totalSize", 0), sorted(times)[round(rounds * 0.95) - 1]
        rows, more = len(answer.get("conversations", answer.get("customers", []))), "+" if "totalSizeCapped" in answer else " "
        line, slowest = line + f"{p95:7.1f} {rows:3} of {total:5}{more}|", max(slowest, p95)
    print(line, path, "" if slowest <= target_ms else f"SLOWER THAN {target_ms} ms", flush=True)
    return slowest <= target_ms


def run_benchmark(kind, options):
    with running_server(options.build, kind.command, extra_agents=47) as server:
        database, began = kind(server), time.monotonic()
        by_role = sorted(server.announcement["agents"], key=lambda account: account["role"])
        accounts = dict(zip(["supervisor", "agent", "rare agent"], by_role))
        prepare_site(server, database, accounts)
        random.seed(1)
        agents = [str(UUID(bytes=id)) if kind is Sqlite else id for id in database.run("SELECT id FROM accounts")]
        customers = [UUID(int=n + 1) for n in range(options.conversations // 5)]
        conversations = generate_conversations(options.conversations, customers, agents)
        fill_lists(database, conversations, customers)
        fill_reports(database, conversations, term)
        database.run("PRAGMA wal_checkpoint(TRUNCATE)" if kind is Sqlite else "VACUUM ANALYZE")
        print(f"{kind.__name__}, filled in {time.monotonic() - began:.0f} s. p95 in ms, rows and count for:", " | ".join(accounts))
        callers = [Caller(server, account) for account in accounts.values()]
        met = [measure(callers, path, options.rounds, LIST_TARGET_MS) for path in list_paths(conversations[0].visitor)]
        met.append(measure(callers[:1], f"customers/{conversations[0].visitor}", options.rounds, LIST_TARGET_MS))
        assert callers[0].call(f"statistics?from={days_ago(366)}")["conversationCount"] == len(conversations) + 1
        met += [measure(callers[:1], path, options.rounds, REPORT_TARGET_MS) for path in report_paths(days_ago(365))]
        return all(met)


if __name__ == "__main__":
    kinds, parser = {"sqlite": Sqlite, "postgres": Postgres}, argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=Path, help="the folder with the program frontdesk")
    parser.add_argument("--conversations", type=int, default=1_000_000, help="there is one customer for five")
    parser.add_argument("--rounds", type=int, default=40, help="requests for each list and caller")
    parser.add_argument("--only", choices=kinds, action="append")
    arguments = parser.parse_args()
    sys.exit(not all([run_benchmark(kinds[name], arguments) for name in arguments.only or kinds]))
