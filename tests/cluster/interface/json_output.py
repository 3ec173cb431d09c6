"""Derives the fields of the commands' JSON output, which nothing declares, by running the commands.

The API leaves out a field that has its default value. So the steps must reach the same state in
each run, or a field would come and go. At most two levels of an output count, because the
deeper ones are the API's messages or a site's settings, which have checks of their own.
"""

import asyncio
import json
import subprocess
import threading
import time
import tomllib
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from declarations import add_schema, read_output
from launcher import FAST_ENVIRONMENT, run_frontdesk

from frontdesk import Agent, Visitor

# They accept `--output json`, but print only text, or nothing at all.
WITHOUT_JSON = {"ctl drain", "ctl move", "ctl format activate", "ctl take-over-database"}
# They need further voters, and print what `ctl raft transfer` prints, with the same statement.
LIKE_RAFT_TRANSFER = {"ctl raft add", "ctl raft promote", "ctl raft remove"}
# Only a command that keeps failing reaches this limit.
PATIENCE_SECONDS = 120
SETTINGS = {
    "FRONTDESK_GATEWAY__OVERLOAD_DELAY_MS": "0",
    "FRONTDESK_COURIER__PUBLIC_URL": "https://desk.example",
    "FRONTDESK_COURIER__PRIVATE_ENDPOINTS": (
        '[{host="127.0.0.1",port=0,purposes=["channels","webhooks","imports"]}]'
    ),
}


class OtherSystems(BaseHTTPRequestHandler):
    """Telegram and a webhook's receiver for POST, and an empty Chatwoot for GET."""

    def do_POST(self):
        self.rfile.read(int(self.headers.get("content-length", 0)))
        self.answer({"ok": True, "result": {"username": "shop_bot"}})

    def do_GET(self):
        name = self.path.split("?")[0].rpartition("/")[2]
        answers = {
            "agents": [{"id": 1, "name": "Kim", "email": "kim@demo.example"}],
            "canned_responses": [],
            "conversations": {"data": {"meta": {"all_count": 0}, "payload": []}},
        }
        self.answer(answers.get(name, {"meta": {"count": 0}, "payload": []}))

    def answer(self, document):
        body = json.dumps(document).encode()
        self.send_response_only(200)
        self.send_header("content-type", "application/json")
        self.send_header("content-length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


def list_fields(value, depth):
    if isinstance(value, list):
        return {field for item in value for field in list_fields(item, depth)}
    if not isinstance(value, dict) or depth == 0:
        return set()
    inner = {f"{key}.{field}" for key in value for field in list_fields(value[key], depth - 1)}
    return inner.union(value)


class Commands:
    """Runs commands in one folder, and collects the fields that each has printed."""

    def __init__(self, build, folder, fields):
        self.binary = build.binary
        self.folder = folder
        self.fields = fields
        self.environment = FAST_ENVIRONMENT | SETTINGS
        self.ctl_options = []

    def write(self, name, document):
        (self.folder / name).parent.mkdir(exist_ok=True)
        text = document if isinstance(document, str) else json.dumps(document)
        (self.folder / name).write_text(text)
        return name

    def run(self, name, *arguments, depth=2, stdin="", until=lambda _: True, may_fail=False):
        """Repeats the command while the server is not ready for it, or `until` does not hold."""
        options = self.ctl_options if name.startswith("ctl") else []
        command = [self.binary, *name.split(), *arguments, *options, "--output", "json"]
        deadline = time.monotonic() + PATIENCE_SECONDS
        while True:
            result = subprocess.run(
                command,
                cwd=self.folder,
                env=self.environment,
                input=stdin,
                capture_output=True,
                text=True,
            )
            if result.returncode == 0 or (may_fail and result.stdout):
                # A command may print several documents, one after the other.
                output, _ = json.JSONDecoder().raw_decode(result.stdout)
                if until(output):
                    self.fields[name] |= list_fields(output, depth)
                    return output
            is_usage_error = "--help" in result.stderr
            assert time.monotonic() < deadline and not is_usage_error, result
            time.sleep(1)

    @contextmanager
    def serve(self, name, *arguments):
        command = [*name.split(), *arguments]
        with run_frontdesk(command, self.environment, binary=self.binary, cwd=self.folder) as ready:
            self.fields[name] |= list_fields(ready, 2)
            yield ready

    def sign_in_at(self, announcement):
        [account] = [one for one in announcement["agents"] if one["role"] == "administrator"]
        self.ctl_options = ["--target", announcement["listen"], "--email", account["email"]]
        self.environment["FRONTDESK_PASSWORD"] = account["password"]


def manage_settings(commands, others_url):
    run = commands.run
    document = {
        "assistant": {"enabled": False},
        "agents": [{"email": "kim@demo.example", "name": "Kim", "queues": ["general"]}],
        "webhooks": [
            {"name": "shop", "url": others_url, "events": ["message"]},
            {"name": "orders", "url": others_url, "format": "shopify", "title": "Orders"},
        ],
    }
    run("ctl apply", commands.write("site.json", document))
    run("ctl apply", commands.write("wrong.json", {"default_queue": "none"}), may_fail=True)
    commands.write("articles/returns.md", "# Returns\n\nSend the parcel back.\n")
    run("ctl apply", "articles")
    run("ctl config get", depth=1)
    run("ctl config history")
    hours = {"calendars": [{"name": "office", "zone": "UTC", "week": {"mon": ["09:00-17:00"]}}]}
    version = run("ctl apply", commands.write("hours.json", hours))["version"]
    event = "BEGIN:VEVENT\nDTSTART:20200501\nRRULE:FREQ=YEARLY\nEND:VEVENT"
    holidays = commands.write("holidays.ics", f"BEGIN:VCALENDAR\n{event}\nEND:VCALENDAR\n")
    run("ctl config holidays", holidays, "--yes", depth=1)
    run("ctl config restore", str(version), depth=1)

    run("ctl agents invite", "kim@demo.example")
    for action in ["reset-password", "sign-out", "reset-two-factor", "unlink-provider", "disable"]:
        run(f"ctl agents {action}", "agent@demo.example")

    run("ctl bots create", "Spare", "--expires-in", "1d")
    run("ctl bots revoke", run("ctl bots keys")["keys"][0]["id"])
    run("ctl identity create-secret")
    run("ctl identity remove-secret", run("ctl identity secrets")["identitySecrets"][0]["id"])

    test = {"name": "Greets", "turns": [{"customer": "Hello"}]}
    run("ctl tests import", commands.write("test.json", test))
    run("ctl tests export", "tests")
    run("ctl tests run", depth=1, may_fail=True)


def manage_connections(commands, others_url):
    run = commands.run
    run("ctl webhooks list")
    for action in ["create-secret", "test", "retry", "skip"]:
        run(f"ctl webhooks {action}", "shop")
    run("ctl webhooks replay", "shop", "--from", "1h")
    run("ctl webhooks set-headers", "shop", stdin="X-Shop: 1\n")
    run("ctl webhooks set-secret", "orders", stdin="client:secret\n")

    run("ctl channels kinds")
    telegram = ["--kind", "telegram", f"api_url={others_url}", "bot_token=42:sample"]
    run("ctl channels set", "bot", *telegram, depth=1)
    run("ctl channels test", "bot", depth=1)
    run("ctl channels list", depth=1)
    run("ctl channels remove", "bot")

    source = ["chatwoot", others_url, "--user", "1", "--token-file", commands.write("token", "t")]
    run("ctl imports preview", *source)
    job = run("ctl imports start", *source)["importId"]
    run("ctl imports list")
    for action in ["follow", "report", "resume", "cancel", "undo"]:
        run(f"ctl imports {action}", job)


def manage_data(commands):
    run = commands.run
    lines = []
    for name in ["ann", "bea"]:
        customer = {"externalId": name, "name": name}
        messages = [{"at": "2026-01-01T10:00:00Z", "text": "Hello"}]
        record = {"externalId": name, "customer": customer, "messages": messages}
        lines.append(json.dumps({"conversation": record | {"resolvedAt": messages[0]["at"]}}))
    run("ctl import", "--file", commands.write("history.jsonl", "\n".join(lines)))
    run("ctl customer list", until=lambda page: len(page.get("customers", [])) == 2)
    run("ctl customer export", "external_id=ann", "--output-folder", "ann", depth=1)
    run("ctl export", "export")
    run("ctl customer erase", "external_id=ann", "--dry-run", depth=1)
    run("ctl customer merge", "external_id=ann", "external_id=bea")
    run("ctl rebuild")
    run("ctl call", "ListQueues", depth=1)
    run("ctl staffing", "--arrivals", "100", "--handling-time", "5m", "--simulate")
    run("ctl audit", depth=1)
    run("ctl audit export", depth=1)


def inspect_live_chat(commands, conversation, health):
    run = commands.run
    run("ctl reservations", until=lambda rows: [row["type"] for row in rows] == ["chat"])
    run("ctl explain", conversation, depth=1)
    run("ctl conversation show", conversation, *health, until=lambda status: status["readers"])
    run("ctl agents", depth=1)
    run("ctl queues", depth=1)
    run("ctl top", *health, until=bool)


async def hold_live_chat(commands, cluster, health):
    url = cluster["listen"]
    key = commands.run("ctl bots create", "Robin")["apiKey"]
    async with Agent(url, key=key) as bot, Visitor(url, site_key=cluster["siteKey"]) as visitor:
        chat = await visitor.start()
        await chat.send("Hello")
        await asyncio.wait_for(anext(bot.chats()), PATIENCE_SECONDS)
        await asyncio.to_thread(inspect_live_chat, commands, chat.id, health)


def manage_cluster(commands, cluster):
    run = commands.run
    commands.environment["FRONTDESK_CONFIG"] = cluster["settings"]
    processes = json.loads((commands.folder / cluster["processes"]).read_text())
    [health] = [["--health-address", one["health"]] for one in processes if "health" in one]
    settings = tomllib.loads((commands.folder / cluster["settings"]).read_text())
    health += ["--admin-token", settings["telemetry"]["admin_token"]]
    asyncio.run(hold_live_chat(commands, cluster, health))

    run("ctl log-level", "info", *health)
    run("ctl debug", "tasks", *health)
    run("ctl nodes")
    run("ctl placement")
    run("ctl format status")
    [voter] = run("ctl raft status")["voters"]
    run("ctl raft set-voters", voter["address"])
    run("ctl raft transfer", str(voter["id"]))
    run("cluster demo", "--site", "other")
    del commands.environment["FRONTDESK_CONFIG"]


def manage_one_machine(commands):
    run = commands.run
    with commands.serve("dev", "--empty", "--listen", "127.0.0.1:0"):
        run("sites create", "shop", "--admin-email", "kim@shop.example")
        run("sites list")
        run("doctor", "--data", "data", may_fail=True)
        run("ctl backup", "backup")
    run("ctl restore", "backup", "--data", "restored")

    address = ["--domain", "desk.example", "--behind-proxy", "--listen", "127.0.0.1:0"]
    with commands.serve("serve", *address, "--data", "served"):
        pass


def add_json_output(interface, build, folder):
    """PostgreSQL runs as a user of its own, who must be able to enter `folder`."""
    outputs = interface["JSON output"]
    commands = Commands(build, folder, outputs)
    manage_one_machine(commands)

    with (
        ThreadingHTTPServer(("127.0.0.1", 0), OtherSystems) as others,
        commands.serve("cluster up", "--nodes", "1", "--base-port", "0") as cluster,
    ):
        threading.Thread(target=others.serve_forever, daemon=True).start()
        others_url = f"http://127.0.0.1:{others.server_port}"
        commands.sign_in_at(cluster)
        manage_settings(commands, others_url)
        manage_connections(commands, others_url)
        manage_data(commands)
        manage_cluster(commands, cluster)
        others.shutdown()
    outputs.update(dict.fromkeys(LIKE_RAFT_TRANSFER, outputs["ctl raft transfer"]))

    result = json.loads(read_output(build.loadtest, "schema"))
    add_schema(interface["load test result"], result, result)
