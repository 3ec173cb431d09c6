// A carrier moves the encoded frames of one connection. This file has the one for WebSocket.

import type { ServerFrame } from "../generated/schema.js";
import type { ClientFrame } from "../wire/client-requests.js";
import type { ConnectionOptions, Transport } from "./connection-types.js";
import { LOST_CLOSE_CODE } from "./reconnect-policy.js";

/** The connection, as its carrier sees it. */
export interface CarrierHost {
  /** A Hello with the current token and cursors. */
  listeningHello(): string;
  /** A Hello without cursors. */
  sendingHello(): string;
  /** Changes when the token or the set of followed conversations changes. */
  listeningKey(): string;
  pingIntervalMs(): number;
  /** `isListening` is false for the answer to an HTTP request that only sends. */
  receiveBatch(text: string, isListening: boolean): void;
  handleClose(code: number): void;
}

export interface Carrier {
  readonly transport: Transport;
  send(frames: string[]): void;
  close(): void;
  observeRequest?(frame: ClientFrame): void;
  observeFrame?(frame: ServerFrame): void;
}

export type OpenCarrier = (host: CarrierHost) => Carrier;

/** The board of a large site has several megabytes. All other batches are much smaller. */
export const MAX_BATCH_LENGTH = 16 * 1024 * 1024;
const SUBPROTOCOL = "frontdesk.v1.json";
const NORMAL_CLOSE_CODE = 1000;

export function encodeBatch(frames: string[]): string {
  return `{"frames":[${frames}]}`;
}

/** Throws if the page may not open WebSockets. */
export function openWebSocketCarrier(
  Socket: NonNullable<ConnectionOptions["WebSocket"]>,
  baseUrl: string,
  host: CarrierHost,
): Carrier {
  const socket = new Socket(`${baseUrl.replace(/^http/, "ws")}/v1/ws`, SUBPROTOCOL);
  const send = (frames: string[]) => socket.send(encodeBatch(frames));
  socket.onopen = () => send([host.listeningHello()]);
  socket.onmessage = ({ data }: MessageEvent) => {
    if (typeof data === "string") host.receiveBatch(data, true);
  };
  socket.onclose = ({ code }: CloseEvent) => host.handleClose(code);
  // Node.js sends no close event after a failed handshake.
  socket.onerror = () => host.handleClose(LOST_CLOSE_CODE);
  return {
    transport: "websocket",
    send,
    // A broken socket may never report that it has closed, so nobody waits for it.
    close() {
      socket.onopen = socket.onmessage = socket.onclose = null;
      socket.close(NORMAL_CLOSE_CODE);
    },
  };
}
