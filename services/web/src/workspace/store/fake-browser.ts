// For tests: a page without a browser. The test controls its connection.

import type {
  ConversationEvent,
  ConversationState,
  Participant,
  ServerFrame,
  Welcome,
} from "@frontdesk/client/staff";
import { vi } from "vitest";
import {
  acceptClient,
  FakeChatServer,
  FakeStorage,
  runPendingPromises,
} from "../../fuzz/client-test-helpers";
import type { StaffSession } from "./session/staff-session";

export const alex: Participant = { kind: "PARTICIPANT_KIND_AGENT", id: "alex", name: "Alex" };
export const sam: Participant = { kind: "PARTICIPANT_KIND_SUPERVISOR", id: "sam", name: "Sam" };
export const ada: Participant = { kind: "PARTICIPANT_KIND_VISITOR", id: "ada", name: "Ada" };

/** Replaces the browser functions that the stores use. The test controls sockets and clock. */
export function installFakeBrowser(): FakeChatServer {
  vi.useFakeTimers();
  const server = new FakeChatServer();
  const eventTarget = { addEventListener: () => {}, removeEventListener: () => {} };
  vi.stubGlobal("requestAnimationFrame", (paint: () => void) => setTimeout(paint));
  vi.stubGlobal("document", {
    ...eventTarget,
    visibilityState: "visible",
    hasFocus: () => true,
  });
  vi.stubGlobal("window", eventTarget);
  vi.stubGlobal("location", new URL("http://host/"));
  const setAddress = (_state: null, _title: string, hash: string) =>
    Object.assign(location, { hash });
  vi.stubGlobal("history", { pushState: setAddress, replaceState: setAddress });
  vi.stubGlobal("sessionStorage", new FakeStorage());
  vi.stubGlobal("localStorage", new FakeStorage());
  vi.stubGlobal("WebSocket", server.WebSocket);
  return server;
}

/** Waits for the connection of a page that must fetch a token first. */
export async function waitForSocket(server: FakeChatServer): Promise<void> {
  for (let turn = 0; server.sockets.length === 0; turn += 1) {
    if (turn === 200) throw new Error("the page did not connect");
    await runPendingPromises();
  }
}

/** A session that is always signed in. */
export function createFakeSession(person = alex): StaffSession {
  const session = {
    baseUrl: "http://host",
    getToken: async () => "token",
    renewToken: async () => "token",
    storeToken: () => {},
    claims: { sub: person.id, site: "demo" },
    signOut: () => {},
    dropRejectedToken: () => {},
    call: async () => ({}),
  };
  return session as unknown as StaffSession;
}

/** Accepts the connection of a page and signs the person in. */
export async function connectAsParticipant(
  server: FakeChatServer,
  participant: Participant,
  welcomeFields: Welcome = {},
): Promise<void> {
  await runPendingPromises();
  await acceptClient(server.lastSocket, { participant, site: "demo", ...welcomeFields });
}

/** Pushes events in order from the first. `newState` comes with the first one. */
export function pushEvents(
  server: FakeChatServer,
  conversationId: string,
  eventBodies: Partial<ConversationEvent>[],
  newState?: ConversationState,
): void {
  const state = newState && { ...newState, headSeq: eventBodies.length };
  const frames = eventBodies.map(
    (body, index): ServerFrame => ({
      event: {
        event: { conversationId, seq: index + 1, at: "2026-01-01T00:00:00Z", ...body },
        previousSeq: index,
        ...(index === 0 && state && { state }),
      },
    }),
  );
  server.lastSocket.pushFrames(...frames);
}
