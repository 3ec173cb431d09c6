// The parts of WebRTC that a call and the relay's test share.

import type { CallRelay } from "@frontdesk/client/api";

/** A browser whose password the relay rejects would wait for ever. */
export const CONNECT_TIMEOUT_MS = 20_000;

/** With a relay, everything goes through it, so that neither side learns the other's address. */
export function createConnection({ urls, ...login }: CallRelay = {}) {
  const connection = new RTCPeerConnection({
    bundlePolicy: "max-bundle",
    ...(urls?.length && { iceServers: [{ urls, ...login }], iceTransportPolicy: "relay" }),
  });
  return { connection, channel: connection.createDataChannel("", { negotiated: true, id: 0 }) };
}

export function listCandidates(description = ""): string[] {
  return description.match(/^a=candidate:.*/gm)?.map((line) => line.slice(2)) ?? [];
}
