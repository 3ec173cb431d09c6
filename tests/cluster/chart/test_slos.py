"""Lets promtool play days with much and with little traffic, and checks whom the SLO alerts wake."""

import pytest

import chart
from test_alerts import run_promtool
from test_metrics import all_rules

TARGET = f'namespace="{chart.NAMESPACE}",job="fd-frontdesk"'
#: Each trouble begins after this many healthy minutes.
HEALTHY_MINUTES = 61
#: The first minute has the good events of these earlier ones, which would only take long to play.
EARLIER_MINUTES = 300
PAGE = 'ALERTS{alertstate="firing",severity="critical"}'
ANY_ALERT = 'ALERTS{alertstate="firing"}'


def count_up(*periods):
    """The values of a counter. Each period is a number of minutes, and the events in each of them."""
    values = [0]
    for minutes, events in periods:
        values += [values[-1] + events * (minute + 1) for minute in range(minutes)]
    return " ".join(map(str, values))


def slo_events(good_per_minute, *bad_periods, slo="messages", cause="demand", pod="a"):
    name = f'frontdesk_gateway_slo_events_total{{{TARGET},pod="{pod}",slo="{slo}",cause="{cause}",outcome="%s"}}'
    bad_periods = [(HEALTHY_MINUTES, 0), *bad_periods]
    minutes = sum(minutes for minutes, _ in bad_periods)
    good = count_up((1, good_per_minute * EARLIER_MINUTES), (minutes - 1, good_per_minute))
    return {name % "good": good, name % "bad": count_up(*bad_periods)}


def method_runs(outcome, values):
    labels = f'{TARGET},method="ListCustomers",protocol="http",cause="demand",outcome="{outcome}"'
    return {f"frontdesk_api_requests_total{{{labels}}}": values}


def never(alerts):
    return f"absent_over_time({alerts}[1d])"


@pytest.fixture
def play(tmp_path):
    """The minute of each expectation counts from the beginning of the trouble."""

    def play_series(inputs, *expectations, **rule_values):
        rules = [rule for rule in all_rules(**rule_values) if "record" in rule or "frontdesk:" in rule["expr"]]
        run_promtool(tmp_path, rules, inputs, [(HEALTHY_MINUTES + minute, query) for minute, query in expectations])

    return play_series


@pytest.mark.parametrize("slo", ["messages", "offers", "api"])
def test_outage_pages_within_five_minutes_and_only_for_its_slo(play, slo):
    inputs = slo_events(100, (5, 1_000), slo=slo)
    own_page = f'{PAGE} and ALERTS{{alertname="Frontdesk{slo.title()}Fail{"s" * (slo == "api")}"}}'

    play(inputs, (0, never(ANY_ALERT)), (5, own_page), (5, f"count({ANY_ALERT}) == 1"))


def test_page_ends_half_an_hour_after_the_repair(play):
    play(slo_events(100, (10, 100), (31, 0)), (10, PAGE), (41, f"absent({PAGE})"))


def test_hiccup_on_a_busy_day_wakes_nobody(play):
    play(slo_events(1_000, (1, 100), (30, 0)), (31, never(ANY_ALERT)))


def test_slow_burn_warns_and_does_not_page(play):
    play(slo_events(1_000, (120, 5)), (120, ANY_ALERT), (120, never(PAGE)))


def test_four_failures_on_a_quiet_night_wake_nobody(play):
    play(slo_events(0, (4, 1), (30, 0)), (34, never(ANY_ALERT)))


def test_one_stuck_chat_on_a_quiet_night_pages(play):
    play(slo_events(0, (3, 6), slo="offers"), (3, PAGE))


def test_gateways_share_one_budget(play):
    inputs = slo_events(10_000, (30, 0)) | slo_events(0, (30, 5), pod="b")

    play(inputs, (30, never(ANY_ALERT)))


def test_load_test_neither_burns_the_budget_nor_hides_an_outage(play):
    play(slo_events(100, (30, 0)) | slo_events(0, (30, 1_000), cause="load_test"), (30, never(ANY_ALERT)))
    play(slo_events(0, (5, 10)) | slo_events(100_000, (5, 0), cause="load_test"), (5, PAGE))


def test_objective_decides_what_pages(play):
    inputs = slo_events(97, (60, 3))

    play(inputs, (60, PAGE))
    play(inputs, (60, never(PAGE)), objectives={"messages": 99})


@pytest.mark.parametrize("shape", ["single", "nodes"])
def test_each_shape_has_the_same_slo_rules(shape):
    """A rule that selected a role would find no series where one pod runs all roles."""
    values = chart.values_with("monitoring.rules.enabled", True, chart.shape_cases()[shape])
    [resource] = chart.find_objects(chart.render_objects(values), "PrometheusRule")

    rules = resource["spec"]["groups"][0]["rules"]

    assert rules == all_rules()[: len(rules)]
    assert not [rule for rule in rules if "role=" in rule["expr"]]


def test_method_that_fails_from_its_first_call_is_named(play):
    """Its series appears at 5 and never rises."""
    inputs = method_runs("failed", f"_x{HEALTHY_MINUTES} 5+0x30")
    alert = 'ALERTS{alertstate="firing",alertname="FrontdeskOperationFails",kind="method",operation="ListCustomers"}'

    play(inputs, (3, alert), (30, f"absent({ANY_ALERT})"))


def test_start_that_waits_for_the_first_leader_is_no_failure(play):
    labels = f'{TARGET},call="Presence.read_cluster_view",network="yes",cause="demand",outcome="failed"'

    play({f"frontdesk_role_calls_total{{{labels}}}": f"_x{HEALTHY_MINUTES} 7+0x30"}, (30, never(ANY_ALERT)))


def test_method_that_mostly_works_is_not_named(play):
    inputs = method_runs("ok", count_up((HEALTHY_MINUTES + 30, 10)))
    inputs |= method_runs("failed", count_up((HEALTHY_MINUTES, 0), (30, 2)))

    play(inputs, (30, never(ANY_ALERT)))
