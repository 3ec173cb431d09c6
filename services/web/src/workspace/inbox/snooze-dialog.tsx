// Asks until when a chat is put aside.

import { useState } from "preact/hooks";
import { Dialog } from "../dialog";
import type { ChatDialogProps } from "../store/chat-props";
import { formatMoment, snoozedText } from "../tickets/ticket-texts";
import type { ConsoleStore } from "./console-store";
import { listSnoozeTimes, toLocalDateTime } from "./snooze-times";
import { t } from "./texts";

/** The server's limit. */
const MAX_SNOOZE_MS = 365 * 86_400_000;

export function SnoozeDialog({ store, chat: shownChat, close }: ChatDialogProps<ConsoleStore>) {
  // The page may select another chat while the dialog is open.
  const [chat] = useState(shownChat);
  const now = store.serverTimeMs();
  const snooze = async (untilMs?: number) => {
    // The reason of a failure, and a new message, appear behind the dialog.
    close();
    const until = untilMs === undefined ? undefined : new Date(untilMs).toISOString();
    if (await store.snoozeChat(chat, untilMs)) store.showToast(snoozedText({ until }, now));
  };
  return (
    <Dialog title={t("snoozeTitle", { name: chat.visitorName })} close={close}>
      <p class="muted">{t("snoozeHint")}</p>
      <fieldset class="snooze-choices" aria-label={t("snoozeUntil")} onKeyDown={moveFocusByArrows}>
        <button type="button" autofocus onClick={() => void snooze()}>
          {t("untilReply")}
        </button>
        {listSnoozeTimes(now).map(({ name, untilMs }) => (
          <button key={name} type="button" onClick={() => void snooze(untilMs)}>
            {t(`snoozeTime.${name}`)} <span class="muted">{formatMoment(untilMs, now)}</span>
          </button>
        ))}
      </fieldset>
      <ChosenTimeForm now={now} snooze={snooze} />
    </Dialog>
  );
}

function moveFocusByArrows({ key, target }: KeyboardEvent): void {
  const { nextElementSibling: next, previousElementSibling: previous } = target as HTMLElement;
  const neighbour = key === "ArrowDown" ? next : key === "ArrowUp" ? previous : null;
  (neighbour as HTMLElement | null)?.focus();
}

function ChosenTimeForm({ now, snooze }: { now: number; snooze(untilMs: number): unknown }) {
  const [chosen, setChosen] = useState("");
  const untilMs = new Date(chosen).getTime();
  return (
    <form
      class="snooze-time"
      onSubmit={(event) => {
        event.preventDefault();
        snooze(untilMs);
      }}
    >
      <label>
        {t("chosenTime")}
        <input
          type="datetime-local"
          required
          min={toLocalDateTime(now + 60_000)}
          max={toLocalDateTime(now + MAX_SNOOZE_MS)}
          onInput={(event) => setChosen(event.currentTarget.value)}
        />
      </label>
      <button type="submit" class="primary" disabled={Number.isNaN(untilMs)}>
        {t("snooze")}
      </button>
    </form>
  );
}
