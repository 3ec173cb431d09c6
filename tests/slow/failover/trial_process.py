"""Gives the same changed settings to `doctor` and to one more process of the cluster."""

import json
import signal

from deployments import FRONTDESK, free_port, http_get, run, wait_until


def to_variables(settings):
    return {
        f"FRONTDESK_{name.upper().replace('.', '__')}": str(value)
        for name, value in settings.items()
    }


def list_doctor_failures(cluster, role, settings):
    command = [FRONTDESK, "doctor", "-o", "json", "--role", role, "--config", cluster.settings_file]
    result = run(*command, env=to_variables(settings), check=False)
    findings = json.loads(result.stdout)
    failures = [f"{one['check']}: {one['detail']}" for one in findings if one["verdict"] == "fail"]
    assert bool(failures) == bool(result.returncode)
    return failures


def find_start_error(cluster, role, settings):
    """Returns the log of a process that ends, or None if it becomes ready."""
    port = free_port()
    log = cluster.stage.folder / f"trial-{port}.log"
    command = [FRONTDESK, role, "--config", cluster.settings_file, "--name", f"trial-{port}"]
    command += ["--internal-listen", "127.0.0.1:0", "--health-listen", f"127.0.0.1:{port}"]
    process = cluster.stage.start(command, log, to_variables(settings))

    def has_ended_or_is_ready():
        try:
            return process.poll() is not None or http_get(f"http://127.0.0.1:{port}/readyz")
        except OSError:
            return False

    wait_until(f"{role} starts or ends", has_ended_or_is_ready)
    process.send_signal(signal.SIGTERM)
    return log.read_text() if process.wait() else None
