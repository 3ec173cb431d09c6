"""The mail client of the people in the browser tests. Arguments: send|read HOST PORT JSON."""

import base64
import email.policy
import email.utils
import imaplib
import json
import smtplib
import sys
from email.message import EmailMessage


def send_email(host, port, request):
    message = EmailMessage()
    usual = {"Date": email.utils.formatdate(), "Message-ID": email.utils.make_msgid(domain="test")}
    for name, value in (usual | request["headers"]).items():
        message[name] = value

    message.set_content(request["text"])
    if "html" in request:
        message.add_alternative(request["html"], subtype="html")
    if "photo" in request:
        photo = base64.b64decode(request["photo"])
        message.add_attachment(photo, maintype="image", subtype="png", filename="photo.png")

    # Folding would encode a long Message-ID.
    message.policy = email.policy.SMTP.clone(max_line_length=998)
    with smtplib.SMTP(host, port, local_hostname="test") as server:
        if "clientAddress" in request:
            server.docmd("XCLIENT", f"ADDR={request['clientAddress']}")
        server.send_message(message)


def decode_email(source):
    message = email.message_from_bytes(source, policy=email.policy.default)
    texts = [part.get_content() for part in message.walk() if part.get_content_maintype() == "text"]
    files = [part.get_payload(decode=True) for part in message.walk() if part.get_filename()]
    return {
        "headers": {name.lower(): str(value).strip() for name, value in message.items()},
        "text": "\n".join(texts),
        "files": [base64.b64encode(file).decode() for file in files],
    }


def print_inbox(host, port, address):
    with imaplib.IMAP4(host, port) as server:
        server.login(address, "secret")
        count = int(server.select(readonly=True)[1][0])
        sources = [server.fetch(str(index + 1), "(RFC822)")[1][0][1] for index in range(count)]
    json.dump([decode_email(source) for source in sources], sys.stdout)


if __name__ == "__main__":
    command = {"send": send_email, "read": print_inbox}[sys.argv[1]]
    command(sys.argv[2], int(sys.argv[3]), json.loads(sys.argv[4]))
