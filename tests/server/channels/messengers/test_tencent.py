"""The peculiarities of WeChat, WeCom and QQ."""

import json
import time

import pytest
import xmltodict
from fake_platform import File, Incoming, Request
from harness import PICTURE
from platforms.qq import QQ
from platforms.wechat import WeChat, WeCom
from wechatpy.utils import WeChatSigner


@pytest.mark.parametrize("platform", [WeChat, WeCom, QQ])
def test_expired_access_token_is_renewed_without_a_delay(connect, platform):
    customer = connect(platform).new_customer()
    customer.platform.token_suffix = "-2"
    customer.wait_for_delivery(seq := customer.reply("Yes"), "sent")
    assert "delayed" not in str(customer.deliveries(seq))
    customer.platform.token_suffix = "-3"
    customer.write(file=File(PICTURE))
    customer.wait_for_files()


def test_wechat_takes_a_key_with_stray_bits_and_reports_a_short_one(connect):
    channel = connect(WeChat)
    assert channel.platform.aes_key.endswith("b") and channel.new_customer()
    assert "43 letters" in channel.save(encoding_aes_key="a" * 42)["error"]


def test_wechat_accepts_a_plain_signature_only_for_the_address_check(connect):
    channel, signer = connect(WeChat), WeChatSigner()
    signer.add_data(channel.platform.verify_token, "1", "2")
    query = {"signature": signer.signature, "timestamp": "1", "nonce": "2", "echostr": "345"}
    assert channel.post(Request(query=query, method="GET")).body == b"345"
    for change in [{"nonce": "3"}, {"echostr": "<script>"}]:
        assert channel.post(Request(query=query | change, method="GET")).status == 403
    xml = channel.platform.build_xml(Incoming("o1"), MsgType="text", Content="Forged")
    query["msg_signature"] = signer.signature
    assert channel.post(Request(xml.encode(), query=query)).status == 403


def test_wechat_shows_places_links_and_videos_but_not_followers(connect):
    customer = connect(WeChat).new_customer()
    video = customer.platform.add_file(File(b"\0\0\0\x18ftypmp42" + bytes(12), "", "video/mp4"))
    for fields in [
        {"MsgType": "event", "Event": "subscribe"},
        {"MsgType": "location", "Location_X": "23.1", "Location_Y": "113.3", "Label": "广州"},
        {"MsgType": "link", "Title": "Sofa", "Url": "https://shop.example/?a&b"},
        {"MsgType": "video", "MediaId": video.id},
    ]:
        xml = customer.platform.build_xml(Incoming(customer.sender), **fields)
        assert customer.channel.post(customer.platform.encrypt(xml)).body == b"success"
    assert customer.texts()[1:3] == ["广州\n23.1, 113.3", "Sofa\nhttps://shop.example/?a&b"]
    [stored] = customer.wait_for_files()
    assert customer.frontdesk.send("GET", f"/v1/attachments/{stored['id']}").body == video.content


def test_wecom_answers_the_address_check_while_its_settings_are_wrong(connect):
    channel = connect(WeCom)
    assert "wkShop (商店)" in channel.save(open_kfid="unknown")["error"]
    envelope = channel.platform.encrypt("345")
    query = envelope.query | {"echostr": xmltodict.parse(envelope.body)["xml"]["Encrypt"]}
    assert channel.post(Request(query=query, method="GET")).body == b"345"
    assert channel.post(Request(query=query | {"nonce": "8"}, method="GET")).status == 403


def test_wecom_pulls_past_empty_pages_bad_entries_and_an_expired_hint(connect):
    customer = connect(WeCom).new_customer()
    customer.platform.entries += [None] * 7 + ["nonsense", {"origin": 3}]
    request = customer.platform.build_request(Incoming(customer.sender, "Behind them"))
    customer.platform.hint = "newer"
    customer.channel.deliver(request)
    customer.wait_for_text("Behind them")
    assert "小明" in str(customer.events())


def test_wecom_message_from_before_the_channel_gets_no_automatic_reply(connect, frontdesk):
    rules = [
        {"name": on, "on": on, "do": [{"message": {"en": "Got it"}}]}
        for on in ["started", "message"]
    ]
    rules[1]["when"] = {"text": ["parcel"]}
    with frontdesk.configured({"rules": rules}):
        channel, yesterday = connect(WeCom), int(time.time()) - 86_400
        old = channel.new_customer(at=yesterday)
        old.wait_for_text(old.write("My parcel?", at=yesterday).text)

        channel.new_customer().wait_for_text("Got it")

        assert old.texts() == [old.greeting.text, "My parcel?"]


def test_wecom_reports_late_failures_recalls_and_replies_from_its_app(connect):
    customer = connect(WeCom).new_customer()
    customer.wait_for_delivery(seq := customer.reply("Ours"), "sent")

    def announce(kind, origin, **content):
        content["external_userid"] = customer.sender
        entry = customer.platform.build_entry(Incoming(customer.sender), kind, origin, **content)
        customer.channel.deliver(customer.platform.announce(entry))

    announce("text", 5, content="From the app")
    id = customer.sent()[0].raw["msgid"]
    announce("event", 4, event_type="msg_send_fail", fail_msgid=id, fail_type=10)
    assert "rejects messages" in customer.wait_for_delivery(seq, "failed")["reason"]
    announce("event", 4, event_type="user_recall_msg", recall_msgid=str(customer.greeting.number))
    customer.wait_until(lambda: not customer.find_message(customer.greeting.text))
    assert customer.find_message("From the app") and customer.sent_text() == "Ours"


def test_qq_signs_the_documented_address_check_but_no_forged_event(connect):
    channel = connect(QQ)
    channel.save(app_secret="DG5g3B4j9X2KOErG")

    def check(event_ts, plain_token):
        payload = {"op": 13, "d": {"event_ts": event_ts, "plain_token": plain_token}}
        return channel.post(Request(json.dumps(payload).encode()))

    signature = check("1725442341", "Arq0D5A61EgUu4OxUvOp").json()["signature"]
    assert signature.startswith("87befc99c42c651b3aac0278e71ada338433ae26fcb24307")
    assert check("1", '{"op":0}').status == check('1{"op":0}', "").status == 403


def test_qq_tries_a_late_reply(connect):
    customer = connect(QQ).new_customer(at=int(time.time()) - 2 * QQ.window_seconds)
    customer.platform.takes_late_messages = True
    customer.wait_for_delivery(customer.reply("Late"), "sent")


def test_qq_shows_emoticons_and_takes_voice_as_wav(connect):
    customer = connect(QQ).new_customer()
    wav = customer.platform.add_file(File(b"RIFF\0\0\0\0WAVEfmt "))
    voice = {"content_type": "voice", "voice_wav_url": wav.url, "asr_refer_text": "在吗"}
    message = Incoming(customer.sender, '好<faceType=1,faceId="76",ext="eyJ0ZXh0Ijoi6LWeIn0=">!')
    request = customer.platform.build_request(message, attachments=[voice])
    assert customer.channel.post(request).json()["op"] == 12
    customer.wait_for_text("好[赞]!\n在吗")
    customer.wait_until(lambda: "audio/" in str(customer.messages()[-1]))


def test_restart_keeps_the_id_for_qq_replies_and_the_wecom_cursor(connect, frontdesk):
    qq, wecom = connect(QQ).new_customer(), connect(WeCom).new_customer()
    wecom.wait_for_text(wecom.write("Before").text)
    qq.wait_for_delivery(qq.reply("Before"), "sent")
    wecom.platform.build_request(Incoming(wecom.sender, "Its webhook is lost"))
    wecom.platform.calls.clear()
    frontdesk.restart()
    qq.reply("After")
    first, second = (sent.repeat_key for sent in qq.wait_for_sent(2))
    assert first[0].endswith(str(qq.greeting.number)) and second == (first[0], first[1] + 1)
    wecom.wait_for_text("Its webhook is lost")
    pulls = [call.json() for call in wecom.platform.calls if call.path.endswith("sync_msg")]
    assert int(pulls[0]["cursor"]) > 0
