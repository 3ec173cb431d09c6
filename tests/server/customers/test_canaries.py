"""Enters unique words wherever a customer's data can enter, and then exports and erases her."""

import pytest
from canaries import SETTINGS, Person, check_export, list_entrances, read_all_storage
from harness import CLUSTER, Channel, Frontdesk
from platforms.generic import Generic
from platforms.twilio import Twilio

NOT_ENTERED = {
    "DeclineOffer": "needs an agent who is online",
    "ForceRelease": "needs an agent who is online",
    "InviteAgent": "needs an agent who is online",
    "RunMacro": "only names a macro",
    "ListMacros": "only searches the macros",
    "EmailTranscript": "needs a mail server, which the cluster lacks",
    "ForwardConversationRequest": "needs a mail server; the desk's tests erase its copies",
    "ChangeCustomerRequest": "names another customer",
}


@pytest.mark.parametrize("command", [("dev", "--empty"), CLUSTER], ids=["sqlite", "postgresql"])
def test_every_word_is_exported_and_erased(cluster_folder, command):
    settings = {"DESK__ERASURE_LOG__FOLDER": str(cluster_folder / "erasures")}
    settings["SESSIONS__SNAPSHOT_EVENTS"] = "3"
    with (
        Frontdesk(cluster_folder, command, **settings) as server,
        server.configured(SETTINGS),
        Channel(server, Generic) as channel,
        Channel(server, Twilio) as sms,
    ):
        ada, ben = Person(server, "ada"), Person(server, "ben")
        for person in [ada, ben]:
            person.chat()
            person.write_emails()
            person.enter_by_api()
            person.write_in_messenger(channel)
            person.get_first_sms(sms)
        assert list_entrances() - ada.words.messages == NOT_ENTERED.keys()
        check_export(ada, ben)
        assert "SendMessage.text" in ada.words.find_places(
            b"".join(read_all_storage(server).values())
        )

        [erased] = ada.select("erase")

        assert not erased.keys() & {"leftovers", "relatedCustomers"}, erased
        found = {
            name: ada.words.find_places(data) for name, data in read_all_storage(server).items()
        }
        assert not {name: places for name, places in found.items() if places}
        check_export(ben, ada)
