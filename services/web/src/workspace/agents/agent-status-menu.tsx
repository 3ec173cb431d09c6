// Shows the agent's status and lets the agent change it with a reason.

import type { AgentStatus } from "@frontdesk/client/staff";
import { useEffect, useRef, useState } from "preact/hooks";
import { PROFILE_TITLE, ProfileDialog } from "../account/profile-dialog";
import type { StaffStore } from "../store/staff-store";
import { t } from "../texts";

/** The most available comes first. */
export const AGENT_STATUSES: readonly AgentStatus[] = [
  "AGENT_STATUS_ONLINE",
  "AGENT_STATUS_BUSY",
  "AGENT_STATUS_AWAY",
  "AGENT_STATUS_OFFLINE",
];

/** Also handles statuses of newer servers. */
export function agentStatusName(status: AgentStatus): string {
  return t.optional(`status.${status}`) ?? t("unknownStatus");
}

export function AgentStatusMenu({ store }: { store: StaffStore }) {
  const [open, setOpen] = useState(false);
  const [showsProfile, setShowsProfile] = useState(false);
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
        <div class="status-menu popup">
          {AGENT_STATUSES.map((choice) => (
            <button
              key={choice}
              type="button"
              aria-pressed={choice === status}
              onClick={() => choose(choice)}
            >
              <span class="status-dot" data-status={choice} />
              <span>
                <b>{agentStatusName(choice)}</b>
                <small>{t(`statusHint.${choice}`)}</small>
              </span>
            </button>
          ))}
          <label>
            {t("reason")}
            <input
              maxLength={60}
              placeholder={t("reasonExamples")}
              value={reason}
              onInput={(event) => setReason(event.currentTarget.value)}
            />
          </label>
          <button
            type="button"
            onClick={() => {
              menu.current?.querySelector("button")?.focus();
              setOpen(false);
              setShowsProfile(true);
            }}
          >
            {PROFILE_TITLE}
          </button>
          <button type="button" class="sign-out-button" onClick={() => store.signOut()}>
            {t("signOut")}
          </button>
        </div>
      )}
      {showsProfile && <ProfileDialog store={store} close={() => setShowsProfile(false)} />}
    </div>
  );
}
