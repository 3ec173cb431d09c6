"""Client for the Frontdesk live chat.

A `Visitor` starts chats. An `Agent` answers them, as a person or as a bot. Both reconnect, renew
their tokens and repeat their messages by themselves. `frontdesk.schema` has the protocol's types.
"""

from . import schema
from ._agent import Agent, AgentChat
from ._chat import Chat, IncomingMessage
from ._client import Client, ClientOptions
from ._errors import ConnectionEnded, FrontdeskError, OutboxFull, Rejected
from ._http import Api
from ._storage import FolderStorage
from ._visitor import Visitor, VisitorChat
from ._webhooks import verify_webhook

__all__ = [
    "Agent",
    "AgentChat",
    "Api",
    "Chat",
    "Client",
    "ClientOptions",
    "ConnectionEnded",
    "FolderStorage",
    "FrontdeskError",
    "IncomingMessage",
    "OutboxFull",
    "Rejected",
    "Visitor",
    "VisitorChat",
    "schema",
    "verify_webhook",
]
