// For tests: a `ChatClient` that talks to a fake server, and records its states.

import { vi } from "vitest";
import { ChatClient } from "../connection/chat-client.js";
import type { ChatClientHandlers, ChatClientOptions } from "../connection/chat-client-types.js";
import type { ConnectionState } from "../connection/connection-types.js";
import { OutboxStore } from "../connection/outbox-store.js";
import { JsonStore } from "../storage.js";
import { FakeChatServer } from "./fake-chat-server.js";

export function createTestClient(
  handlers: Partial<ChatClientHandlers>,
  options: Partial<ChatClientOptions>,
) {
  const server = new FakeChatServer();
  const statuses: ConnectionState[] = [];
  const tokens = {
    getToken: vi.fn(async () => "token"),
    renewToken: vi.fn(async () => "new token"),
    storeToken: vi.fn(),
  };
  const client = new ChatClient({
    baseUrl: "http://host/chat",
    transport: "websocket",
    program: "test/1",
    tokenSource: tokens,
    outboxStore: new OutboxStore(new JsonStore("none", "")),
    handlers: {
      onConnectionState: (status) => statuses.push(status),
      onWelcome: () => {},
      onEvent: () => {},
      onConversationState: () => {},
      onConversationAccessLost: () => {},
      onConversationReplay: () => {},
      onPush: () => {},
      onOutboxChanged: () => {},
      onRequestRejected: () => {},
      ...handlers,
    },
    WebSocket: server.WebSocket,
    random: () => 0.5,
    ...options,
  });
  return { server, client, statuses, tokens };
}
