"""Takes every method from the schema, and checks the wall between the operator and the sites."""

import re

from marketplace import Caller, new_buyer
from shop_fixtures import new_conversation_id


def list_methods(market, site):
    """Yields the name, a description of the rules, and a request about things that do not exist."""
    for path, operations in market.server.call("GET", "/openapi.json")["paths"].items():
        filled = path.replace("{site}", site).replace("{name}", "missing")
        filled = re.sub(r"\{(seq|version|key_id|keyId|sign_in_id|signInId)\}", "999", filled)
        filled = re.sub(r"\{\w+\}", new_conversation_id(), filled).removeprefix("/v1/")
        for verb, operation in operations.items():
            if "operationId" in operation and "needs no token" not in operation["description"]:
                body = {} if verb in ("post", "patch") else None
                yield (
                    operation["operationId"],
                    operation["description"],
                    (verb.upper(), filled, body),
                )


def test_no_token_or_key_of_a_site_reaches_the_operators_api(market):
    seller = market.add_seller()
    schemas = market.server.call("GET", "/openapi.json")["components"]["schemas"]
    scopes = [one for one in schemas["ApiKeyScope"]["enum"] if "UNSPECIFIED" not in one]
    key = seller.settings.post("apiKeys", bot="Everything", scopes=scopes)["apiKey"]
    tokens = [seller.owner.token, market.server.token, key, f"{key}@_platform"]
    tokens += [market.open_app(new_buyer(), site_key).token for site_key in ("", seller.key)]

    methods = [one for one in list_methods(market, seller.name) if "Only an operator" in one[1]]
    assert len(methods) >= 15
    for name, _, request in methods:
        for token in tokens:
            assert Caller(market.server, token).send(*request).status in (401, 403), name


def test_operators_key_opens_only_the_methods_that_name_it(market):
    seller = market.add_seller()
    callers = {"": market, "KEY@SITE": seller.settings, "KEY@_platform": market.platform}

    for name, rules, request in list_methods(market, "missing"):
        for form, caller in callers.items():
            is_open = f"`{form}`" in rules if form else "Only an operator" in rules
            assert (caller.send(*request).status != 403) == is_open, (name, form)

    assert market.server.send("POST", "/v1/auth:signIn", {"apiKey": market.token}).status == 403
    assert market.in_site("missing").send("GET", "configuration").status == 404
    assert Caller(market.server, market.token + "0").send("GET", "operator/sites").status == 401


def test_no_answer_to_a_seller_names_another_seller(market):
    buyer = new_buyer()
    seller, other = market.add_seller(), market.add_seller()
    seller.receive_question(buyer)
    conversation = other.receive_question(buyer, "Canary of the other shop")
    other.reply(conversation, "Canary reply")

    for name, _, request in list_methods(market, other.name):
        if request[0] == "GET" or name == "SwitchToOwnSite":
            answer = seller.owner.send(*request).body.decode()
            for word in (other.name, other.key, conversation, "Canary", other.person):
                assert word not in answer, name


def test_platforms_log_has_every_call_and_the_sites_log_has_its_own(market):
    seller = market.add_seller()
    seller.operate("setLimits", limits={"site_connections": 9})
    seller.settings.post("apiKeys", bot="Shop")

    entries = market.platform.get("auditEntries")["entries"]
    of_seller = {one["action"] for one in entries if seller.name in one["details"] + one["subject"]}
    assert of_seller >= {"create_site", "set_site_limits", "call_in_site"}
    own = {
        one["action"]: one["actor"]["name"] for one in seller.owner.get("auditEntries")["entries"]
    }
    for action in ("set_up_site", "change_site_terms", "create_api_key"):
        assert own[action] == "operator (settings)"


def test_further_key_works_until_it_is_revoked(market):
    created = market.platform.post("apiKeys", bot="Deployment")
    further = Caller(market.server, created["apiKey"])
    assert further.token.startswith("fdo_") and further.get("operator/platform")

    market.platform.call("DELETE", f"apiKeys/{created['key']['id']}")

    assert further.send("GET", "operator/platform").status == 401
