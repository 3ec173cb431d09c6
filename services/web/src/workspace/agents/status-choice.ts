// The status that the agent has chosen. It survives a reload of the tab and is sent to the server
// again when the server has lost it.

import { decodeEnumName, decodeString, messageDecoder } from "@frontdesk/client/decode";
import type { AgentState, AgentStatus } from "@frontdesk/client/staff";
import { readStoredJson, removeStoredKey, writeStoredJson } from "../../ui/browser-storage";

export interface StatusChoice {
  status: AgentStatus;
  reason: string;
}

const decodeStatusChoice = messageDecoder(
  { status: decodeEnumName<AgentStatus>, reason: decodeString },
  "status",
  "reason",
);

const STATUS_CHOICE_KEY = "frontdesk:workspace:status";
/** After a longer absence the choice is not restored. */
const MAX_STATUS_RESTORE_AGE_MS = 5 * 60_000;

export class StatusChoiceStore {
  /** Time at which the connection was lost, in milliseconds since 1970. */
  #disconnectedAt: number | undefined;

  /** The agent has chosen a status. Also works without a connection. */
  saveChoice(choice: StatusChoice): void {
    writeStoredJson("sessionStorage", STATUS_CHOICE_KEY, choice);
    this.#disconnectedAt = undefined;
  }

  /** The agent's last choice, if it is still stored. */
  get storedChoice(): StatusChoice | undefined {
    return readStoredJson("sessionStorage", STATUS_CHOICE_KEY, decodeStatusChoice);
  }

  clearChoice(): void {
    removeStoredKey("sessionStorage", STATUS_CHOICE_KEY);
  }

  /** Call this when the connection is lost. Repeated calls have no effect. */
  handleDisconnect(now = Date.now()): void {
    this.#disconnectedAt ??= now;
  }

  /**
   * Call this after a reconnect with the server's `state`. Returns the choice that must be sent
   * again. Returns nothing when another connection of the agent may have set a newer status, or
   * when the agent was away for too long.
   */
  handleReconnect(state: AgentState, now = Date.now()): StatusChoice | undefined {
    const isTooOld =
      this.#disconnectedAt !== undefined && now - this.#disconnectedAt > MAX_STATUS_RESTORE_AGE_MS;
    this.#disconnectedAt = undefined;
    const choice = this.storedChoice;
    const hasOtherConnection = (state.connectionCount ?? 0) > 1;
    return isTooOld || hasOtherConnection || choice?.status === state.status ? undefined : choice;
  }
}
