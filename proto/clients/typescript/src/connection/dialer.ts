// Opens connections and chooses their transport. It tries WebSocket first, and adds HTTP when the
// WebSocket fails or stays silent. The first connection with a Welcome wins.

import type { Rejected } from "../errors.js";
import type { Timer } from "../times.js";
import { type OpenCarrier, openWebSocketCarrier } from "./carrier.js";
import { Connection, type ConnectionHandlers } from "./connection.js";
import type { ConnectionOptions } from "./connection-types.js";
import { openHttpCarrier } from "./http-carrier.js";
import { isServerCloseCode, LOST_CLOSE_CODE } from "./reconnect-policy.js";

export interface DialerHandlers extends ConnectionHandlers {
  /** No transport has brought a Welcome. `onClose` is only called after a Welcome. */
  onDialFailed(code: number, helloError?: Rejected): void;
}

const DEFAULT_CLIENT_NAME = "frontdesk-typescript/0.1.0";
const HEAD_START_MS = 4_000;
/** A WebSocket that is lost sooner than this after its Welcome was probably cut by a proxy. */
const SHORT_CONNECTION_MS = 120_000;
const CUTS_BEFORE_HTTP = 3;
/** After this time, the client tries WebSocket again. */
const HTTP_PREFERENCE_MS = 30 * 60_000;

export class Dialer {
  readonly #baseUrl: string;
  readonly #options: ConnectionOptions;
  readonly #handlers: DialerHandlers;
  readonly #candidates = new Set<Connection>();
  #fallbackTimer: Timer;
  #cutsInARow = 0;
  #lastCutAt = 0;

  constructor(baseUrl: string, options: ConnectionOptions, handlers: DialerHandlers) {
    this.#baseUrl = baseUrl;
    this.#options = options;
    this.#handlers = handlers;
  }

  dial(token: string): void {
    this.cancel();
    const { transport, WebSocket: Socket = globalThis.WebSocket } = this.#options;
    const carriers: OpenCarrier[] = [];
    if (Socket && transport !== "http")
      carriers.push((host) => openWebSocketCarrier(Socket, this.#baseUrl, host));
    if (transport !== "websocket") carriers.push((host) => openHttpCarrier(this.#baseUrl, host));
    if (this.#cutsInARow >= CUTS_BEFORE_HTTP && Date.now() - this.#lastCutAt < HTTP_PREFERENCE_MS)
      carriers.reverse();
    this.#tryNext(carriers, token);
  }

  /** Closes the connections that have no Welcome yet. */
  cancel(): void {
    clearTimeout(this.#fallbackTimer);
    for (const candidate of this.#candidates) candidate.close();
    this.#candidates.clear();
  }

  #tryNext(carriers: OpenCarrier[], token: string): void {
    clearTimeout(this.#fallbackTimer);
    const open = carriers.shift();
    const tryNext = () => this.#tryNext(carriers, token);
    if (!open) {
      if (this.#candidates.size === 0) this.#handlers.onDialFailed(LOST_CLOSE_CODE);
      return;
    }
    // Leaves a stream that a proxy holds back the time to change to polls.
    const delayMs = HEAD_START_MS * (this.#cutsInARow >= CUTS_BEFORE_HTTP ? 2 : 1);
    this.#fallbackTimer = setTimeout(tryNext, delayMs);
    try {
      const program = this.#options.program ?? DEFAULT_CLIENT_NAME;
      this.#candidates.add(new Connection(open, token, program, this.#watch(tryNext)));
    } catch {
      tryNext();
    }
  }

  #watch(tryNext: () => void): ConnectionHandlers {
    const handlers = this.#handlers;
    let welcomedAt = 0;
    return {
      ...handlers,
      onWelcome: (connection, welcome, cursors) => {
        if (this.#candidates.delete(connection)) {
          welcomedAt = Date.now();
          this.cancel();
        }
        handlers.onWelcome(connection, welcome, cursors);
      },
      onClose: (connection, code, helloError) => {
        if (!this.#candidates.delete(connection)) {
          if (connection.transport === "websocket") this.#countCut(code, welcomedAt);
          handlers.onClose(connection, code, helloError);
        } else if (isServerCloseCode(code)) {
          // The server would give the same answer over the other transport.
          this.cancel();
          handlers.onDialFailed(code, helloError);
        } else tryNext();
      },
    };
  }

  #countCut(code: number, welcomedAt: number): void {
    this.#lastCutAt = Date.now();
    const wasCut = !isServerCloseCode(code) && this.#lastCutAt - welcomedAt < SHORT_CONNECTION_MS;
    this.#cutsInARow = wasCut ? this.#cutsInARow + 1 : 0;
  }
}
