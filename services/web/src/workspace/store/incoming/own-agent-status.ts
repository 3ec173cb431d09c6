// The agent's own status: the one on the server, and the one that the agent has chosen. The choice
// survives a reload of the tab, and is sent again when the server has lost it.

import { decodeEnumName, decodeString, messageDecoder } from "@frontdesk/client/decode";
import type { AgentState, AgentStatus } from "@frontdesk/client/staff";
import { readStoredJson, removeStoredKey, writeStoredJson } from "../../../ui/browser-storage";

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

export class OwnAgentStatus {
  agentState: AgentState = {};
  /** The server has set the agent to Away, and the agent has not responded yet. */
  wasSetToAway = false;
  /** Time at which the connection was lost, in milliseconds since 1970. */
  #disconnectedAt: number | undefined;

  /** The agent has chosen a status. Also works without a connection. */
  chooseStatus(choice: StatusChoice): void {
    this.wasSetToAway = false;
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
  handleReconnect(state: AgentState | undefined, now = Date.now()): StatusChoice | undefined {
    this.applyAgentState(state);
    const isTooOld =
      this.#disconnectedAt !== undefined && now - this.#disconnectedAt > MAX_STATUS_RESTORE_AGE_MS;
    this.#disconnectedAt = undefined;
    const choice = this.storedChoice;
    const { status, connectionCount = 0 } = this.agentState;
    return isTooOld || connectionCount > 1 || choice?.status === status ? undefined : choice;
  }

  /** Handles the state that the server sends. */
  applyAgentState(state: AgentState | undefined): void {
    if (!state) return;
    this.agentState = state;
    const isAway = state.status === "AGENT_STATUS_AWAY";
    const hasChosenAway = this.storedChoice?.status === "AGENT_STATUS_AWAY";
    this.wasSetToAway = isAway && !hasChosenAway && (state.missedOffers ?? 0) > 0;
    // Forget the earlier choice. Otherwise a reload would set the agent online again.
    if (this.wasSetToAway) this.clearChoice();
    // Another tab may have chosen it. An older choice must not return after the next reconnect.
    else if (state.status && (state.connectionCount ?? 0) > 1)
      this.chooseStatus({ status: state.status, reason: state.statusReason ?? "" });
  }
}
