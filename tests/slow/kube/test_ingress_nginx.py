"""The validation of ingress-nginx accepts every path that the chart renders for it."""

import json

import pytest
import yaml
from release import HELM, HERE, KUBECTL, run

VALIDATE = f"'{HERE.parents[2]}/target/ingress-nginx-check'"
VALUES = "routes.demo=true,routes.ingress.enabled=true,routes.ingress.hosts[0]=chat.example.com"


def render_ingresses(options):
    """Returns them as the API server would hand them to the controller's webhook."""
    values = f"--set '{VALUES},gateway.trustedProxies[0]=10.244.0.0/16,{options}'"
    template = "templates/routes/ingress.yaml"
    text = run(f"{HELM} template frontdesk charts/frontdesk {values} --show-only {template}")
    create = f"{KUBECTL} create --dry-run=server -o json -f -"
    return "".join(run(create, json.dumps(ingress)) for ingress in yaml.safe_load_all(text))


@pytest.mark.parametrize(
    "options",
    [
        "routes.ingress.className=nginx",
        "routes.ingress.className=public,routes.ingress.controller=nginx",
        "routes.ingress.className=nginx,routes.ingress.controller=other",
    ],
)
def test_ingress_nginx_accepts_all_paths(options):
    accepted = run(VALIDATE, render_ingresses(options)).split()

    assert accepted == ["frontdesk-gateway", "frontdesk-gateway-grpc"]


def test_ingress_nginx_rejects_standard_paths_with_a_dot():
    """Shows that the validation is the strict one."""
    errors = run(VALIDATE, render_ingresses("routes.ingress.controller=traefik"), fails=True)

    assert "path /openapi.json cannot be used with pathType Exact" in errors
