"""Checks when the chart holds back a rollout of the voters. tests/slow/kube tries it for real."""

import itertools
import json

import chart
import pytest

SHAPES = {"roles": chart.minimal_values(), "nodes": chart.example_values("nodes")}


def ask_chart(states):
    """Whether the chart's check would reject an upgrade in each of these states."""
    answers = f"{{{{ range {json.dumps(json.dumps(states))} | fromJsonArray }}}}"
    answers += '{{ $_ := set . "running" (int .running) }}'
    answers += '"{{ include "frontdesk.rolloutCostsQuorum" . }}",{{ end }}'
    text = f"{{apiVersion: v1, kind: List, metadata: {{name: answers}}, items: [{answers}]}}"
    objects = chart.render_objects(chart.minimal_values(extraObjects=[text]))
    return [bool(answer) for answer in chart.find_object(objects, "List", "answers")["items"]]


def rollout_loses_quorum(voters, down):
    """Plays the StatefulSet, which replaces its pods from last to first, whichever are down."""
    down = {ordinal for ordinal in down if ordinal < voters}
    for ordinal in reversed(range(voters)):
        if ordinal not in down and down and 2 * (len(down) + 1) > voters:
            return True
        down.discard(ordinal)
    return False


def test_check_rejects_every_rollout_that_loses_the_quorum():
    counts = chart.load_chart().schema["$defs"]["voters"]["enum"]
    states = [
        {"running": running, "wanted": wanted, "down": down, "isRolling": is_rolling}
        for running, wanted, is_rolling in itertools.product(counts, counts, [False, True])
        for size in range(running + 1)
        for down in itertools.combinations(range(running), size)
    ]

    for state, is_rejected in zip(states, ask_chart(states), strict=True):
        running, down = state["running"], state["down"]
        if 2 * len(down) > running or not down:
            assert not is_rejected, state
        elif rollout_loses_quorum(min(running, state["wanted"]), down):
            assert is_rejected, state
        elif state["isRolling"] and down == (running - 1,):
            assert not is_rejected, state


def read_rollout(values):
    objects = chart.render_objects(values)
    [voters, hook] = (
        chart.find_object(objects, "StatefulSet", "-presence"),
        chart.find_object(objects, "Job", "-check"),
    )
    [rollout] = {
        resource["metadata"]["annotations"]["frontdesk/voter-rollout"]
        for resource in (voters, hook)
    }
    return rollout, json.dumps(voters["spec"]["template"])


def test_rollout_annotation_follows_the_voters_pods():
    cases = [*chart.chart_cases().values(), SHAPES["nodes"]]
    pairs = set(map(read_rollout, cases))

    rollouts, templates = map(set, zip(*pairs, strict=True))
    assert 1 < len(pairs) == len(rollouts) == len(templates) < len(cases)


@pytest.mark.parametrize("shape", SHAPES)
def test_repair_replaces_no_voter(shape):
    values = chart.merge_values(
        SHAPES[shape], {"presence": {"repair": True}, "hooks": {"activateFormat": True}}
    )
    objects = chart.render_objects(values)

    assert chart.find_object(objects, "StatefulSet", "-presence")["spec"]["updateStrategy"] == {
        "type": "OnDelete"
    }
    assert read_rollout(values)[0] == "none"
    assert not [
        job
        for job in chart.find_objects(objects, "Job")
        if job["metadata"]["name"].endswith("-format")
    ]
