"""Takes voters down, and watches that a majority of them stays up."""

import contextlib
from collections.abc import Iterator

from release import KUBECTL, in_background, list_objects, run, wait_until

VOTERS = "pods -l app.kubernetes.io/component=presence"
IS_READY = '{.status.conditions[?(@.type=="Ready")].status}'


def count_ready_voters() -> int:
    return int(
        run(f"{KUBECTL} get sts frontdesk-presence -o jsonpath={{.status.readyReplicas}}") or 0
    )


def take_voter_down(ordinal: int) -> None:
    """The pod gets an image that is not Frontdesk, so it stays down until it is replaced."""
    ready_before = count_ready_voters()
    run(f"{KUBECTL} set image pod/frontdesk-presence-{ordinal} '*=local.test/pause:1'")
    wait_until("the voter is down", lambda: count_ready_voters() < ready_before)


def list_voter_annotations(annotation: str) -> list[str | None]:
    return [pod["metadata"]["annotations"].get(annotation) for pod in list_objects(VOTERS)]


def wait_for_controller() -> None:
    """Kubernetes tries to stop the first voter of a rollout before it notes the change as seen."""
    generation = run(f"{KUBECTL} get sts frontdesk-presence -o jsonpath={{.metadata.generation}}")
    is_seen = f"jsonpath={{.status.observedGeneration}}={generation}"
    run(f"{KUBECTL} wait sts/frontdesk-presence --for={is_seen} --timeout=3m")


@contextlib.contextmanager
def keeping_quorum() -> Iterator[None]:
    """Fails if fewer than two of three voters were up at any moment. One that stops is not up."""
    line = f'{{.metadata.name}} {IS_READY}{{.metadata.deletionTimestamp}}{{"\\n"}}'
    with in_background(f"{KUBECTL} get {VOTERS} --watch -o jsonpath='{line}'", "presence-2") as (
        watch,
        log,
    ):
        try:
            yield
        finally:
            assert watch.poll() is None, log.read_text()
            is_up = {}
            for change in log.read_text().splitlines():
                name, _, state = change.partition(" ")
                is_up[name] = state == "True"
                assert list(is_up.values()).count(False) <= 1, f"the quorum was lost: {is_up}"
