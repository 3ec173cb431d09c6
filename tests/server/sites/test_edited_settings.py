"""Open conversations follow a saved setting, and history follows whatever the staff renames."""

import json
from datetime import UTC, datetime, timedelta
from urllib.parse import urlencode

import pytest
from harness import Frontdesk, wait_until

NOW = datetime.now(UTC)
LAST_MONTH = NOW - timedelta(days=35)
ALEX = {"email": "agent@demo.example", "name": "Alex"}
ALWAYS_OPEN = {"name": "office", "zone": "UTC", "week": {"mon-sun": ["00:00-24:00"]}}


class Site:
    def __init__(self, frontdesk):
        self.call = frontdesk.call

    def get(self, path, **query):
        return self.call("GET", f"{path}?{urlencode(query, doseq=True)}")

    def read_document(self):
        return json.loads(self.get("/v1/configuration")["json"])

    def save(self, **sections):
        request = {
            "document": json.dumps(self.read_document() | sections),
            "prune": True,
            "edited": True,
            "confirm": True,
        }
        assert not self.call("POST", "/v1/configuration:apply", request).get("problems")

    def submit_form(self, **changes):
        form = {"kind": "FIRST_MESSAGE_KIND_FORM", "customer": {"email": "bo@b.example"}}
        id = self.call("POST", "/v1/conversations", form | {"text": "It broke"})["conversationId"]
        if changes:
            self.call("PATCH", f"/v1/conversations/{id}", changes)
        return f"/v1/conversations/{id}"

    def read_state(self, path):
        return self.get(path)["conversation"]

    def read_due_hours(self, path):
        """The hours from the start to the earliest due time."""
        state = self.read_state(path)
        due_times = [datetime.fromisoformat(due["at"]) for due in state.get("dueTimes", [])]
        start = datetime.fromisoformat(state["startedAt"])
        return round((due_times[0] - start) / timedelta(hours=1)) if due_times else None

    def read_last_month(self, dimension, **query):
        """New, Replied and Resolved, by the name of each group."""
        period = {"from": LAST_MONTH - timedelta(days=1), "to": LAST_MONTH + timedelta(days=1)}
        period = {name: time.isoformat() for name, time in period.items()}
        report = self.get("/v1/statistics", groupBy=dimension, **period, **query)
        names = report.get("agentNames", {})
        return {
            names.get(row["key"][0], row["key"][0]): [
                row["counts"].get(figure) for figure in ["new", "replied", "resolved"]
            ]
            for row in report.get("rows", [])
        }

    def count_listed(self, **query):
        return len(self.get("/v1/conversations", **query).get("conversations", []))


def expect_soon(read, expected):
    wait_until(lambda: read() == expected, lambda: f"{read()} is not {expected}")


@pytest.fixture
def site(tmp_path):
    with Frontdesk(tmp_path) as frontdesk:
        yield Site(frontdesk)


def test_open_conversations_follow_each_saved_setting(site):
    general = {"name": "general", "when_closed": "wait", "hours": "office"}
    urgent = {"name": "urgent", "minutes": 240}
    site.save(calendars=[ALWAYS_OPEN], queues=[general, {"name": "old"}], priorities=[urgent])
    plain = site.submit_form()
    pressing = site.submit_form(extraPriorityMinutes=240)
    snoozed = site.submit_form()
    until = {"until": (NOW + timedelta(days=30)).isoformat()}
    site.call("POST", f"{snoozed}:snooze", until)
    stranded = site.submit_form(queue="old")

    def expect_due_hours(*hours):
        expect_soon(lambda: tuple(map(site.read_due_hours, [plain, snoozed, pressing])), hours)

    # A new target, and a deleted queue.
    site.save(queues=[general | {"answer_within": "72h"}])
    expect_due_hours(72, 72, 72)
    expect_soon(lambda: site.read_state(stranded)["queue"], "general")

    # A holiday, and a priority's own target.
    holiday = {str(NOW.date() + timedelta(days=2)): []}
    urgent |= {"answer_within": "2h"}
    site.save(calendars=[ALWAYS_OPEN | {"holidays": holiday}], priorities=[urgent])
    expect_due_hours(96, 96, 2)

    # A queue without opening hours, another target, and other minutes of the priority.
    site.save(
        queues=[{"name": "general", "resolve_within": "80h"}],
        priorities=[urgent | {"minutes": 300}],
    )
    expect_due_hours(80, 80, 2)
    expect_soon(lambda: site.count_listed(priority="urgent"), 1)

    # No target at all, and a rule with a timer.
    late = {"name": "late", "on": "unanswered", "after": "5s", "do": [{"tag": "Late"}]}
    site.save(queues=[{"name": "general"}], priorities=[], rules=[late])
    expect_due_hours(None, None, None)
    expect_soon(lambda: site.read_state(plain).get("tags"), ["late"])
    assert site.count_listed(sla="SLA_STATE_MISSED") == 0


def import_last_month(site):
    """Alex has resolved two conversations of Ada. One has both of the tags that will be merged."""
    at = LAST_MONTH.isoformat()
    conversation = {
        "customer": {"name": "Ada", "email": "ada@acme.example"},
        "messages": [{"at": at, "text": "My lamp broke"}, {"at": at, "text": "Oh", "agent": ALEX}],
        "assignee": ALEX,
        "resolvedAt": at,
        "extraPriorityMinutes": 240,
        "fields": {"order": "7"},
    }
    records = [
        {"conversation": conversation | {"externalId": str(number), "tags": tags}}
        for number, tags in enumerate([["Lamp"], ["lamp", "light"]])
    ]
    site.call("POST", "/v1/records:import", {"records": records})
    expect_soon(lambda: site.read_last_month("tag"), {"lamp": [2, 2, 2], "light": [1, 1, 1]})


def test_lists_rules_and_reports_follow_everything_that_is_renamed(site):
    titled = {
        "queues": [{"name": "general"}],
        "priorities": [{"name": "urgent", "minutes": 240}],
        "fields": [{"name": "order"}],
        "webhooks": [{"name": "crm", "url": "http://127.0.0.1:9/", "format": "card"}],
    }
    thanks = {"name": "Thanks", "on": "hand", "do": [{"message": {"en": "Thank you"}}]}
    mark = {"name": "Mark", "on": "started", "do": [{"tag": "LAMP"}]}
    key = {"name": "Key", "on": "started", "when": {"company": ["Acme"]}, "do": [{"tag": "key"}]}
    site.save(**titled, rules=[thanks, mark, key])
    site.call("POST", "/v1/webhooks/crm:createSecret", {})
    acme = site.call("POST", "/v1/companies", {"name": "Acme", "domains": ["acme.example"]})
    view = site.call("POST", "/v1/views", {"name": "Lamps", "query": {"tags": ["Lamp"]}})
    site.call("POST", "/v1/cannedReplyUses:count", {"rule": "Thanks"})
    import_last_month(site)
    expect_soon(lambda: site.count_listed(tags="LAMP"), 2)

    site.call("POST", "/v1/tags:rename", {"tag": "lamp", "newTag": "Light"})
    site.call("PATCH", f"/v1/views/{view['viewId']}", {"name": "Lights"})
    site.call("PATCH", f"/v1/companies/{acme['companyId']}", {"name": "Bolt"})
    [ada] = site.get("/v1/customers", query="ada")["customers"]
    site.call("PATCH", f"/v1/customers/{ada['customerId']}", {"name": "Ada King"})
    document = site.read_document()
    site.save(
        **{section: [item | {"title": "Renamed"}] for section, [item] in titled.items()},
        rules=[rule | {"name": f"{rule['name']} 2"} for rule in document["rules"]],
        agents=[
            agent | {"name": "Alexis"} if agent["email"] == ALEX["email"] else agent
            for agent in document["agents"]
        ],
    )

    assert site.read_last_month("tag") == {"light": [2, 2, 2]}
    assert site.read_last_month("queue", filters="tag=Light") == {"general": [2, 2, 2]}
    assert site.read_last_month("company") == {"Bolt": [2, 2, 2]}
    assert site.read_last_month("agent") == {"": [2, 0, 0], "Alexis": [0, 2, 2]}
    [view] = [one for one in site.get("/v1/views")["views"] if one.get("name") == "Lights"]
    query = view["query"] | {"priority": "urgent", "companyId": acme["companyId"]}
    expect_soon(lambda: site.count_listed(**query), 2)
    listed = site.get("/v1/conversations", **query)["conversations"][0]
    assert listed["visitor"]["name"] == "Ada King"
    state = site.read_state(f"/v1/conversations/{listed['conversationId']}")
    assert state["fields"] == {"order": "7"}
    expect_soon(lambda: site.get("/v1/cannedReplyUses"), {"uses": {"Thanks 2": 1}})
    expect_soon(lambda: site.read_state(site.submit_form()).get("tags"), ["light"])
    assert site.get("/v1/webhooks")["webhooks"][0]["secretCreatedAt"]
    assert site.read_document()["rules"][2]["when"]["company"] == ["Acme", "Bolt"]
