"""WeChat and WeCom. wechatpy encrypts and signs the events, and builds WeChat's replies again.

It lacks WeCom's customer service, so those shapes follow the Go library silenceper/wechat.
"""

import re
from dataclasses import replace

import xmltodict
from fake_platform import REJECTION_TEXT, Platform, Request, Response, Sent, new_secret
from wechatpy import WeChatClient, parse_message
from wechatpy.crypto import WeChatCrypto

ACCOUNT_ID = "wx0123456789abcdef"


class Tencent(Platform):
    max_text = 2048
    counts_bytes = True
    window_seconds = 48 * 3600
    allowance = 5
    has_buttons = True
    has_captions = False

    def __init__(self):
        # The last character of the key has stray bits.
        self.verify_token, self.aes_key = new_secret(), new_secret(42) + "b"
        # Another value lets the access token expire.
        self.token_suffix = "-1"
        super().__init__()

    def settings(self):
        keys = {"verify_token": self.verify_token, "encoding_aes_key": self.aes_key}
        return keys | {"app_secret": self.token, "api_url": self.url}

    def encrypt(self, content, account_id=ACCOUNT_ID):
        crypto = WeChatCrypto(self.verify_token, self.aes_key, account_id)
        envelope = crypto.encrypt_message(content, nonce="7", timestamp="1790000000")
        signature = xmltodict.parse(envelope)["xml"]["MsgSignature"]
        query = {"msg_signature": signature, "timestamp": "1790000000", "nonce": "7"}
        return Request(envelope.encode(), {"Content-Type": "text/xml"}, query)

    def forge(self, request):
        crypto = WeChatCrypto(self.verify_token, self.aes_key, ACCOUNT_ID)
        xml = crypto.decrypt_message(request.body, *request.query.values())
        return [
            replace(request, query={}),
            replace(request, query=request.query | {"msg_signature": "0" * 40}),
            replace(request, body=self.encrypt(xml + " ").body),
            self.encrypt(xml, account_id="wx_another_account"),
        ]

    def answer(self, request):
        method = request.path.removeprefix("/cgi-bin/")
        if method == self.token_method:
            self.check_token(self.read_secret(request))
            return Response({"access_token": self.token + self.token_suffix, "expires_in": 7200})
        self.check_token(request.query["access_token"].removesuffix(self.token_suffix))
        if method == "media/get":
            return self.answer_media(request, self.files[request.query["media_id"]])
        if method == "media/upload":
            file = self.add_file(request.form()["media"])
            assert (request.query["type"] == "image") == file.media_type.startswith("image/")
            return Response({"media_id": file.id})
        return Response({"errcode": 0, "errmsg": "ok"} | self.answer_method(method, request))

    def answer_media(self, request, file):
        if self.kind == "wechat" and file.media_type == "video/mp4":
            return Response({"video_url": file.url})
        response = self.answer_file(request, file.id)
        response.headers["Content-Disposition"] = f'attachment; filename="{file.name}"'
        return response

    def accept_message(self, message, clicks):
        content = message[message["msgtype"]]
        text = content.get("content") or content.get("head_content", "")
        buttons = [(click["content"], click["id"]) for click in clicks]
        file = self.files.get(content.get("media_id"))
        self.accept(Sent(message["touser"], text, buttons, file, message.get("msgid"), message))

    def reject(self, reason):
        return Response({"errcode": self.error_codes()[reason], "errmsg": REJECTION_TEXT})


class ReturningClient(WeChatClient):
    def post(self, method, data, **_):
        return method, data


class WeChat(Tencent):
    kind = "wechat"
    token_method = "stable_token"

    def settings(self):
        return super().settings() | {"app_id": ACCOUNT_ID}

    def error_codes(self):
        limits = {"rate": 45011, "window": 45015, "allowance": 45047}
        return limits | {"token": 40001, "unreachable": 48002}

    def read_secret(self, request):
        body = request.json()
        assert (body["grant_type"], body["appid"]) == ("client_credential", ACCOUNT_ID)
        return body["secret"]

    def build_xml(self, message, **fields):
        head = {"FromUserName": message.sender, "CreateTime": message.at, "MsgId": message.number}
        xml = xmltodict.unparse({"xml": head | fields}, full_document=False)
        parsed = parse_message(xml)
        assert (parsed.source, parsed.id) == (message.sender, message.number)
        return xml

    def build_request(self, message):
        fields = {"MsgType": "text", "Content": message.text}
        if message.is_unknown:
            fields = {"MsgType": "hologram", "Scene": {"MsgType": "text"}}
        elif message.file:
            fields = {"MsgType": "image", "MediaId": message.file.id}
        elif message.button:
            fields["Content"], fields["bizmsgmenuid"] = message.button
        return self.encrypt(self.build_xml(message, **fields))

    def answer_method(self, method, request):
        if method == "get_api_domain_ip":
            return {"ip_list": []}
        # WeChat shows such an escape to the customer as it is.
        assert b"\\u" not in request.body
        message, library = request.json(), ReturningClient(ACCOUNT_ID, "").message
        user, content = message["touser"], message[message["msgtype"]]
        build = {
            "text": lambda: library.send_text(user, content["content"]),
            "image": lambda: library.send_image(user, content["media_id"]),
            "msgmenu": lambda: library.send_msg_menu(user, content),
        }
        assert build[message["msgtype"]]() == (method, message)
        self.accept_message(message, content.get("list", []))
        return {}


class WeCom(Tencent):
    kind = "wecom"
    token_method = "gettoken"
    rejects_repeats = True

    def __init__(self):
        # An entry that is None takes room on its page, but does not show.
        self.entries, self.hint = [], new_secret()
        super().__init__()

    def settings(self):
        return super().settings() | {"corp_id": ACCOUNT_ID, "open_kfid": "wkShop"}

    def error_codes(self):
        limits = {"rate": 45009, "window": 95002, "allowance": 95001}
        return limits | {"token": 42001, "unreachable": 95018, "repeat": 95033}

    def read_secret(self, request):
        assert request.query["corpid"] == ACCOUNT_ID
        return request.query["corpsecret"]

    def announce(self, *entries):
        self.entries.extend(entries)
        fields = {"Event": "kf_msg_or_event", "Token": self.hint, "OpenKfId": "wkShop"}
        return self.encrypt(xmltodict.unparse({"xml": fields}, full_document=False))

    def build_entry(self, message, kind, origin=3, **content):
        ids = {"msgid": str(message.number), "external_userid": message.sender}
        return ids | {"send_time": message.at, "origin": origin, "msgtype": kind, kind: content}

    def build_request(self, message):
        kind, content = "text", {"content": message.text}
        if message.is_unknown:
            kind, content = "hologram", {}
        elif message.file:
            kind, content = "file", {"media_id": message.file.id}
        elif message.button:
            content["content"], content["menu_id"] = message.button
        return self.announce(self.build_entry(message, kind, **content))

    def answer_method(self, method, request):
        body = request.json()
        if method == "kf/account/list":
            return {"account_list": [{"open_kfid": "wkShop", "name": "商店"}]}
        if method == "kf/customer/batchget":
            [id] = body["external_userid_list"]
            return {"customer_list": [{"external_userid": id, "nickname": "小明"}]}
        if body["open_kfid"] != "wkShop":
            return {"errcode": 95000, "errmsg": "invalid open_kfid"}
        if method == "kf/sync_msg":
            return self.answer_pull(body)
        assert method == "kf/send_msg" and re.fullmatch(r"[\w-]{1,32}", body["msgid"], re.ASCII)
        menu = body.get("msgmenu", {"list": []})
        self.accept_message(body, [entry[entry["type"]] for entry in menu["list"]])
        return {"msgid": body["msgid"]}

    def answer_pull(self, body):
        if body["token"] not in ("", self.hint):
            return {"errcode": 95007, "errmsg": "invalid msg token"}
        start = int(body["cursor"] or 0)
        page = self.entries[start : start + 3]
        end = start + len(page)
        position = {"next_cursor": str(end), "has_more": int(end < len(self.entries))}
        return position | {"msg_list": list(filter(None, page))}
