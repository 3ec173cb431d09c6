// Shows the agent's status and lets the agent change it with a reason.

import type { AgentStatus } from "@frontdesk/client/staff";
import { useEffect, useRef, useState } from "preact/hooks";
import type { StaffStore } from "./staff-store";

const AGENT_STATUS_NAMES: Record<AgentStatus, string> = {
  AGENT_STATUS_ONLINE: "Online",
  AGENT_STATUS_BUSY: "Busy",
  AGENT_STATUS_AWAY: "Away",
  AGENT_STATUS_OFFLINE: "Offline",
};

/** Also handles statuses of newer servers. */
export function agentStatusName(status: AgentStatus): string {
  return AGENT_STATUS_NAMES[status] ?? "Unknown";
}

const AGENT_STATUS_DESCRIPTIONS: Record<AgentStatus, string> = {
  AGENT_STATUS_ONLINE: "New chats are offered to you",
  AGENT_STATUS_BUSY: "At work, no new chats",
  AGENT_STATUS_AWAY: "Not at the desk",
  AGENT_STATUS_OFFLINE: "Not working",
};

const AGENT_STATUSES = Object.keys(AGENT_STATUS_NAMES) as AgentStatus[];

export function AgentStatusMenu({ store }: { store: StaffStore }) {
  const [open, setOpen] = useState(false);
  const [reason, setReason] = useState(store.agentState.statusReason ?? "");
  const menu = useRef<HTMLDivElement>(null);
  useEffect(() => {
    if (!open) return;
    const onPointerDown = (event: PointerEvent) => {
      if (!menu.current?.contains(event.target as Node)) setOpen(false);
    };
    document.addEventListener("pointerdown", onPointerDown);
    return () => document.removeEventListener("pointerdown", onPointerDown);
  }, [open]);
  const status = store.agentState.status ?? "AGENT_STATUS_OFFLINE";
  const choose = (next: AgentStatus) => {
    setOpen(false);
    void store.setStatus(next, next === "AGENT_STATUS_ONLINE" ? "" : reason.trim());
  };
  return (
    // biome-ignore lint/a11y/noStaticElementInteractions: Esc is heard from any control inside.
    <div
      ref={menu}
      class="agent-status"
      onKeyDown={(event) => {
        if (event.key === "Escape") setOpen(false);
      }}
    >
      <button
        type="button"
        class="status-button"
        aria-expanded={open}
        aria-haspopup="true"
        onClick={() => setOpen(!open)}
      >
        <span class="status-dot" data-status={status} />
        {agentStatusName(status)}
        {store.agentState.statusReason && (
          <span class="muted"> · {store.agentState.statusReason}</span>
        )}
      </button>
      {open && (
        <div class="status-menu">
          {AGENT_STATUSES.map((choice) => (
            <button
              key={choice}
              type="button"
              aria-pressed={choice === status}
              onClick={() => choose(choice)}
            >
              <span class="status-dot" data-status={choice} />
              <span>
                <b>{AGENT_STATUS_NAMES[choice]}</b>
                <small>{AGENT_STATUS_DESCRIPTIONS[choice]}</small>
              </span>
            </button>
          ))}
          <label>
            Reason
            <input
              maxLength={60}
              placeholder="Lunch, training…"
              value={reason}
              onInput={(event) => setReason(event.currentTarget.value)}
            />
          </label>
          <button type="button" class="sign-out-button" onClick={() => store.signOut()}>
            Sign out
          </button>
        </div>
      )}
    </div>
  );
}
