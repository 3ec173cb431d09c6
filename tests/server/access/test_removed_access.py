"""P15: access that was removed stays removed, after a restore and in work that was stored earlier.

Each function in `REMOVALS` gives some access, and returns two functions: one removes that access,
and the other tells whether it still works. The test also fails if the desk has registered a kind of
access that none of them removes.
"""

import json
import re
import shutil
import sqlite3
import subprocess
import time
import tomllib
from base64 import b32decode
from contextlib import closing
from pathlib import Path

import jwt
from cryptography.hazmat.primitives.hashes import SHA1
from cryptography.hazmat.primitives.twofactor.totp import TOTP
from fake_platform import next_number
from harness import Channel, Frontdesk, wait_until
from marketplace import OPERATOR_SETTINGS, Caller, Marketplace
from operator_commands import on_both_databases, operate
from platforms.generic import Generic
from platforms.twilio import Twilio
from second_site import NAME, create_site
from shop_fixtures import new_conversation_id, send_frame

NEW_PASSWORD = "seven herons wade at dusk"
WEBHOOK = {"name": "crm", "url": "https://crm.example/hook"}


def bearer(token):
    return {"Authorization": f"Bearer {token}"}


def is_accepted(answer):
    assert answer.status in (200, 401, 403, 404), answer.body
    return answer.status == 200


def read_settings(server):
    return json.loads(server.call("GET", "/v1/configuration")["json"])


def apply(server, document, prune=False):
    request = {"document": json.dumps(document), "prune": prune, "confirm": True}
    return server.call("POST", "/v1/configuration:apply", request)


def find_postgres_url(server):
    return tomllib.loads(Path(server.ready["settings"]).read_text())["postgres"]["url"]


def run_sql(server, statement):
    """Returns the first value of the answer, if there is one."""
    if "settings" in server.ready:
        command = ["psql", "-Atqc", statement, find_postgres_url(server)]
        return subprocess.check_output(command, text=True).strip()
    with closing(sqlite3.connect(server.folder / "data/desk.db")) as database, database:
        return next((row[0] for row in database.execute(statement)), None)


class Colleague:
    def __init__(self, server, role="agent"):
        self.server, self.email = server, f"kim{next_number()}@shop.example"
        self.change(role=role)
        self.password = f"first {NEW_PASSWORD}"
        use = {"token": self.invite(), "password": self.password}
        self.token = server.call("POST", "/v1/passwordLinks:use", use)["token"]

    def change(self, **fields):
        apply(self.server, {"agents": [{"email": self.email, "name": "Kim"} | fields]})

    def invite(self):
        link = {"account": self.email, "purpose": "PASSWORD_LINK_PURPOSE_RESET"}
        return self.server.call("POST", "/v1/passwordLinks", link)["token"]

    def administer(self, verb):
        return self.server.call("POST", f"/v1/accounts/{self.email}:{verb}", {})

    def send(self, method, path, body=None):
        return self.server.send(method, path, body, bearer(self.token))

    def sign_in(self, **fields):
        login = {"site": "demo", "email": self.email, "password": self.password}
        return self.server.send("POST", "/v1/auth:signIn", login | fields)

    def has_token(self):
        return is_accepted(self.send("GET", "/v1/profile/signIns"))

    def set_up_two_factor(self):
        """Returns the recovery codes."""
        path, password = "/v1/profile/twoFactor:setUp", {"password": self.password}
        uri = self.send("POST", path, password).json()["details"]["uri"]
        app = TOTP(b32decode(re.search(r"secret=(\w+)", uri)[1]), 6, SHA1(), 30)
        answer = self.send("POST", path, password | {"code": app.generate(time.time()).decode()})
        self.token = answer.json()["token"]
        return answer.json()["recoveryCodes"]


def disabled_account(server):
    kim = Colleague(server)
    return lambda: kim.administer("disable"), lambda: kim.has_token() or is_accepted(kim.sign_in())


def lowered_role(server):
    kim = Colleague(server, "administrator")

    def works():
        kim.token = kim.sign_in().json()["token"]
        return is_accepted(kim.send("GET", "/v1/apiKeys"))

    return lambda: kim.change(role="agent"), works


def changed_password(server):
    kim = Colleague(server)
    change = {"oldPassword": kim.password, "newPassword": NEW_PASSWORD}

    def works():
        # The new password must work instead.
        return is_accepted(kim.sign_in()) or not is_accepted(kim.sign_in(password=NEW_PASSWORD))

    return lambda: kim.send("POST", "/v1/profile:changePassword", change), works


def signed_out_account(server):
    kim = Colleague(server)
    return lambda: kim.administer("signOut"), kim.has_token


def ended_sign_in(server):
    kim = Colleague(server)
    return lambda: kim.send("DELETE", "/v1/profile/signIns/current"), kim.has_token


def sign_in_that_began_and_ended_after_the_backup(server):
    kim = Colleague(server)

    def remove():
        kim.token = kim.sign_in().json()["token"]
        kim.send("DELETE", "/v1/profile/signIns/current")

    return remove, kim.has_token


def password_without_a_code(server):
    kim = Colleague(server)
    return kim.set_up_two_factor, lambda: kim.sign_in().status == 200


def reset_two_factor(server):
    kim = Colleague(server)
    kim.set_up_two_factor()
    return lambda: kim.administer("resetTwoFactor"), lambda: kim.sign_in().status != 200


def used_recovery_code(server):
    kim = Colleague(server)
    codes = kim.set_up_two_factor()

    def works():
        return kim.send("GET", "/v1/profile/twoFactor").json()["unusedRecoveryCodes"] == len(codes)

    return lambda: kim.sign_in(code=codes[0]), works


def replaced_password_link(server):
    kim = Colleague(server)
    link = {"token": kim.invite()}
    return kim.invite, lambda: is_accepted(server.send("POST", "/v1/passwordLinks:read", link))


def unlinked_identity(server):
    kim = Colleague(server)
    row = f"SELECT site, 'https://id.example', 'kim', id FROM accounts WHERE email = '{kim.email}'"
    run_sql(server, f"INSERT INTO identity_bindings (site, issuer, subject, account) {row}")
    # The desk learns of the row with the next change.
    kim.invite()
    select = "SELECT subject FROM identity_bindings"
    return lambda: kim.administer("unlinkProvider"), lambda: bool(run_sql(server, select))


def revoked_api_key(server):
    request = {"bot": "Reader", "scopes": ["API_KEY_SCOPE_CONVERSATIONS_READ"]}
    created = server.call("POST", "/v1/apiKeys", request)
    return (
        lambda: server.call("DELETE", f"/v1/apiKeys/{created['key']['id']}"),
        lambda: is_accepted(
            server.send("GET", "/v1/conversations", None, bearer(created["apiKey"]))
        ),
    )


def signed_out_phone(server):
    request = {"siteKey": server.ready["siteKey"]}
    token = server.call("POST", "/v1/auth:issueVisitorToken", request)["token"]
    phone = {"token": "phone-of-ada"}
    send_frame(server, token, "registerDevice", phone | {"platform": "DEVICE_PLATFORM_FCM"})
    return (
        lambda: send_frame(server, token, "unregisterDevice", phone),
        lambda: "fcmDeviceCount" in server.call("GET", "/v1/appPush"),
    )


def rotated_identity_secret(server):
    claims = {"sub": "ada", "exp": int(time.time()) + 3_000}
    token = jwt.encode(claims, server.identity_secret)
    request = {"siteKey": server.ready["siteKey"], "identityToken": token}
    [secret] = server.call("GET", "/v1/identitySecrets")["identitySecrets"]
    return (
        lambda: server.call("DELETE", f"/v1/identitySecrets/{secret['id']}"),
        lambda: is_accepted(server.send("POST", "/v1/auth:issueVisitorToken", request)),
    )


def deleted_webhook(server):
    apply(server, {"webhooks": [WEBHOOK]})
    return (
        lambda: apply(server, read_settings(server) | {"webhooks": []}, prune=True),
        lambda: "webhooks" in read_settings(server),
    )


def replaced_sender(server):
    def set_sender(address):
        email = read_settings(server).get("email", {})
        apply(server, {"email": email | {"sender_address": address}})

    set_sender("thief@shop.example")
    return (
        lambda: set_sender("help@shop.example"),
        lambda: read_settings(server)["email"]["sender_address"] != "help@shop.example",
    )


def deleted_channel(server):
    channel = Channel(server, Generic).__enter__()
    return (
        channel.__exit__,
        lambda: channel.name in str(server.call("GET", "/v1/channels").get("channels")),
    )


def blocked_visitor(server):
    request = {"siteKey": server.ready["siteKey"]}
    token = server.call("POST", "/v1/auth:issueVisitorToken", request)["token"]
    send_frame(server, token, "start", {"conversationId": (chat := new_conversation_id())})
    block = {"conversationId": chat, "reason": "Very rude", "duration": "3600s"}
    return (
        lambda: server.call("POST", "/v1/blocks", block),
        lambda: "blocks" not in server.call("GET", "/v1/blocks"),
    )


def removed_room_member(server):
    kim = Colleague(server, "restricted_agent")
    room = server.call("POST", "/v1/rooms", {"name": "Secrets"})["roomId"]
    path = f"/v1/rooms/{room}/members"
    listed = server.call("GET", path)["restrictedAgents"]
    member = {"colleagueId": listed[0]["colleagueId"]}
    server.call("POST", path, member | {"isMember": True})
    return (
        lambda: server.call("POST", path, member),
        lambda: b"Secrets" in kim.send("GET", "/v1/rooms").body,
    )


def write_article(server):
    """Returns the path of a public article in two languages, and its content."""
    texts = [{"language": code, "title": f"Sale {next_number()}"} for code in ["en", "de"]]
    article = server.call("POST", "/v1/articles", {"article": {"texts": texts}})
    return f"/v1/articles/{article['articleId']}", {"version": 1, "texts": texts}


def deleted_article(server):
    path, _ = write_article(server)
    return lambda: server.call("DELETE", path), lambda: is_accepted(server.send("GET", path))


def article_for_the_staff(server):
    path, article = write_article(server)
    return (
        lambda: server.call("POST", f"{path}/versions", {"article": article | {"staffOnly": True}}),
        lambda: "staffOnly" not in server.call("GET", path),
    )


def unpublished_translation(server):
    path, article = write_article(server)
    article["texts"][1]["draft"] = True

    def works():
        original, translation = server.call("GET", path)["texts"]
        assert "draft" not in original
        return "draft" not in translation

    return lambda: server.call("POST", f"{path}/versions", {"article": article}), works


def opted_out_number(server):
    customer = Channel(server, Twilio).__enter__().new_customer()

    def works():
        return "isOptedOut" not in server.call("GET", f"{customer.path}/replyWindow")

    def remove():
        customer.write("STOP")
        wait_until(lambda: not works())
        customer.platform.close()

    return remove, works


def unsubscribed_address(server):
    digest = r"'\xada0'" if "settings" in server.ready else "x'ada0'"
    insert = f"INSERT INTO email_suppressions (site, address) VALUES ('demo', {digest})"
    select = f"SELECT site FROM email_suppressions WHERE address = {digest}"
    return lambda: run_sql(server, insert), lambda: not run_sql(server, select)


def deleted_site(server):
    site = create_site(server)
    return (
        lambda: operate(server, "sites", "delete", NAME, typed=f"{NAME}\n"),
        lambda: is_accepted(server.send("GET", "/v1/apiKeys", None, bearer(site.token))),
    )


def suspended_site(server):
    seller = Marketplace(server).add_seller()
    owner = seller.owner
    return lambda: seller.operate("suspend"), lambda: is_accepted(owner.send("GET", "apiKeys"))


def revoked_operator_key(server):
    platform = Marketplace(server).platform
    created = platform.post("apiKeys", bot="Deployment")
    return (
        lambda: platform.call("DELETE", f"apiKeys/{created['key']['id']}"),
        lambda: is_accepted(Caller(server, created["apiKey"]).send("GET", "operator/sites")),
    )


def withdrawn_domain(server):
    seller = Marketplace(server).add_seller(domains=["tea.example"])
    return (
        lambda: seller.operate("setGrants"),
        lambda: "domains" in seller.market.get(f"operator/sites/{seller.name}"),
    )


def removed_platform_id(server):
    seller = Marketplace(server).add_seller()
    path = f"operator/sites/{seller.name}:createSignInLink"
    return (
        lambda: seller.operate("setPlatformId", account="kim@seller.example"),
        lambda: is_accepted(seller.market.send("POST", path, {"platformId": seller.person})),
    )


def erased_customer(server):
    chat = server.post_email("From: ada@mail.example\n\nOolong")["conversationId"]
    customer = "/v1/customers/email=ada@mail.example"
    wait_until(lambda: server.send("GET", customer).status == 200)

    def works():
        # The staff must wait until the customer is erased again.
        def read():
            answer = server.send("GET", f"/v1/conversations/{chat}/events")
            return answer.status not in (503, 504) and [answer]

        return b"Oolong" in wait_until(read)[0].body

    return lambda: server.call("POST", f"{customer}:erase", {}), works


# The erasure comes first, because its check ends the wait of the staff.
REMOVALS = [
    erased_customer,
    disabled_account,
    lowered_role,
    changed_password,
    signed_out_account,
    ended_sign_in,
    sign_in_that_began_and_ended_after_the_backup,
    password_without_a_code,
    reset_two_factor,
    used_recovery_code,
    replaced_password_link,
    unlinked_identity,
    revoked_api_key,
    signed_out_phone,
    rotated_identity_secret,
    deleted_webhook,
    replaced_sender,
    deleted_channel,
    blocked_visitor,
    removed_room_member,
    deleted_article,
    article_for_the_staff,
    unpublished_translation,
    opted_out_number,
    unsubscribed_address,
    suspended_site,
    revoked_operator_key,
    withdrawn_domain,
    removed_platform_id,
    deleted_site,
]


def back_up(server, backup):
    if "settings" in server.ready:
        options = ["--checkpoint=fast", "--no-sync", f"--pgdata={backup}"]
        subprocess.check_call(["pg_basebackup", *options, f"--dbname={find_postgres_url(server)}"])
    else:
        operate(server, "ctl", "backup", backup)


def restore(server, backup):
    data, old = server.folder / "data", server.folder / "old"
    if "settings" in server.ready:
        (data / "postgres").rename(old)
        subprocess.check_call(["chown", "-R", f"--reference={old}", backup])
        backup.rename(data / "postgres")
    else:
        data.rename(old)
        operate(server, "ctl", "restore", backup)
        shutil.copy(old / "encryption-key", data)


@on_both_databases
def test_every_removal_of_access_outlasts_a_restore(cluster_folder, command):
    log, backup = cluster_folder / "erasures", cluster_folder / "backup"
    server = Frontdesk(
        cluster_folder, command, DESK__ERASURE_LOG__FOLDER=str(log), **OPERATOR_SETTINGS
    )

    def list_working():
        return [name for name, (_, works) in cases.items() if works()]

    with server:
        cases = {removal.__name__: removal(server) for removal in REMOVALS}
        stayer = Colleague(server)
        assert list_working() == list(cases)
        back_up(server, backup)
        for remove, _ in cases.values():
            remove()
        assert not list_working()
        apply(server, {"title": "After the backup"})

    restore(server, backup)

    with server:
        assert not list_working()
        assert stayer.has_token() and read_settings(server)["title"] != "After the backup"
        select = "SELECT digests FROM known_access WHERE site = 'demo'"
        registered = json.loads(run_sql(server, select))

    entries = [json.loads(file.read_text()) for file in log.glob("*.json")]
    assert {kind for entry in entries for kind in entry.get("access", {})} == registered.keys()
    logged = str([entry.get("access") for entry in entries])
    assert not re.search(r"\$argon2|\.example|Very rude", logged)


def test_tokens_that_were_issued_after_the_backup_end_with_the_restore(tmp_path):
    log, backup = tmp_path / "erasures", tmp_path / "backup"
    server = Frontdesk(tmp_path, DESK__ERASURE_LOG__FOLDER=str(log))
    request = {"bot": "Reader", "scopes": ["API_KEY_SCOPE_CONVERSATIONS_READ"]}

    def can_read(token):
        return is_accepted(server.send("GET", "/v1/conversations", None, bearer(token)))

    with server:
        kim = Colleague(server)
        server.call("POST", "/v1/apiKeys", request)
        back_up(server, backup)
        lost_key = server.call("POST", "/v1/apiKeys", request)
        answers = [
            server.send("POST", "/v1/auth:signIn", {"apiKey": lost_key["apiKey"]}),
            kim.sign_in(),
        ]
        lost_tokens = [answer.json()["token"] for answer in answers]
        assert all(map(can_read, lost_tokens))

    restore(server, backup)

    with server:
        assert not any(map(can_read, lost_tokens))
        # Neither a new key nor a new sign-in may take the id of a lost one.
        assert server.call("POST", "/v1/apiKeys", request)["key"]["id"] != lost_key["key"]["id"]
        assert can_read(kim.sign_in().json()["token"]) and kim.has_token()
        assert not any(map(can_read, lost_tokens))


def test_leavers_reply_is_held_and_their_keys_are_listed(tmp_path):
    with Frontdesk(tmp_path) as server:
        kim = Colleague(server, "administrator")
        key = kim.send("POST", "/v1/apiKeys", {"bot": "Export"}).json()["key"]
        chat = server.post_email("From: ada@mail.example\n\nOolong")["conversationId"]
        reply = {"text": "Psst", "delaySeconds": 5, "blindCopies": ["kim@home.example"]}
        assert is_accepted(kim.send("POST", f"/v1/conversations/{chat}:scheduleReply", reply))

        answer = kim.administer("disable")

        def find_outcome():
            events = server.call("GET", f"/v1/conversations/{chat}/events")["events"]
            return [one for one in events if one.keys() & {"replyStopped", "blindCopiesSent"}]

        [outcome] = wait_until(find_outcome)
        assert outcome.get("replyStopped", {}).get("held"), outcome
        assert answer["apiKeyIds"] == [key["id"]]
        listed = server.call("GET", "/v1/apiKeys")["keys"][0]
        assert (listed["creatorEmail"], listed["creatorLostAccess"]) == (kim.email, True)


def test_operator_appoints_an_administrator_only_if_the_site_has_none(tmp_path):
    with Frontdesk(tmp_path) as server:
        kim = Colleague(server)
        assert "is one now" not in operate(server, "recover", "account", kim.email)

        run_sql(server, "UPDATE accounts SET disabled = true WHERE role = 'administrator'")

        assert "is one now" in operate(server, "recover", "account", kim.email)
        kim.token = kim.sign_in().json()["token"]
        wait_until(lambda: is_accepted(kim.send("GET", "/v1/apiKeys")))
