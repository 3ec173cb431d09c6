"""One seller works in several shops, and signs in with the operator's link."""

from fake_platform import next_number
from marketplace import Caller

PASSWORD = "seven herons wade at dusk"


def list_sites(caller):
    return [one["site"] for one in caller.get("profile/sites").get("sites", [])]


def test_link_signs_in_once(market):
    seller = market.add_seller()
    link = {"token": seller.create_link()}

    answers = [market.server.send("POST", "/v1/auth:useSignInLink", link) for _ in range(2)]

    assert [answer.status for answer in answers] == [200, 404]
    assert answers[0].json()["site"] == seller.name
    stranger = {"platformId": "somebody else"}
    path = f"operator/sites/{seller.name}:createSignInLink"
    assert market.send("POST", path, stranger).status == 404


def test_seller_switches_only_to_accounts_with_the_same_platform_id(market):
    person = f"kim{next_number()}"
    tea, toys, same_address = (
        market.add_seller(person),
        market.add_seller(person),
        market.add_seller(),
    )

    switched = tea.owner.post(f"profile/sites/{toys.name}:switch")

    in_toys = Caller(market.server, switched["token"])
    assert switched["site"] == toys.name and list_sites(in_toys) == sorted([tea.name, toys.name])
    assert in_toys.send("POST", f"profile/sites/{same_address.name}:switch", {}).status == 404
    assert tea.name not in str(in_toys.get("auditEntries"))

    tea.operate("suspend")
    assert in_toys.send("POST", f"profile/sites/{tea.name}:switch", {}).status == 403


def test_administrator_who_resets_a_shared_accounts_password_cannot_switch(market):
    person, email = f"lee{next_number()}", "lee@seller.example"
    own_shop, employer = market.add_seller(person), market.add_seller()
    employer.settings.apply(agents=[{"email": email, "name": "Lee"}])
    employer.operate("setPlatformId", account=email, platformId=person)
    assert employer.name in list_sites(own_shop.owner)

    purpose = "PASSWORD_LINK_PURPOSE_RESET"
    link = employer.owner.post("passwordLinks", account=email, purpose=purpose)
    use = {"token": link["token"], "password": PASSWORD}
    thief = Caller(market.server, market.server.call("POST", "/v1/passwordLinks:use", use)["token"])

    assert list_sites(thief) == []
    assert thief.send("POST", f"profile/sites/{own_shop.name}:switch", {}).status == 404


def test_new_platform_id_ends_the_tokens_and_links_of_the_previous_person(market):
    seller, successors_shop = market.add_seller(), market.add_seller()
    owner, link = seller.owner, seller.create_link()

    seller.operate("setPlatformId", account="kim@seller.example", platformId=successors_shop.person)

    assert owner.send("GET", "profile/sites").status == 401
    assert market.server.send("POST", "/v1/auth:useSignInLink", {"token": link}).status == 404
