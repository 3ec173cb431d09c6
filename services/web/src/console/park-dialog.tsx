// Asks until when a chat is put aside.

import { useState } from "preact/hooks";
import { Dialog } from "../staff/dialog";
import type { ChatDialogProps } from "../staff/store/chat-props";
import { formatMoment, parkedText } from "../staff/tickets/ticket-texts";
import type { ConsoleStore } from "./console-store";
import { listParkTimes, toLocalDateTime } from "./park-times";
import { t } from "./texts";

/** The server's limit. */
const MAX_PARKING_MS = 365 * 86_400_000;

export function ParkDialog({ store, chat: shownChat, close }: ChatDialogProps<ConsoleStore>) {
  // The page may select another chat while the dialog is open.
  const [chat] = useState(shownChat);
  const now = store.serverTimeMs();
  const park = async (untilMs?: number) => {
    // The reason of a failure, and a new message, appear behind the dialog.
    close();
    const until = untilMs === undefined ? undefined : new Date(untilMs).toISOString();
    if (await store.parkChat(chat, untilMs)) store.showToast(parkedText({ until }, now));
  };
  return (
    <Dialog title={t("parkTitle", { name: chat.visitorName })} close={close}>
      <p class="muted">{t("parkHint")}</p>
      <fieldset class="park-choices" aria-label={t("parkUntil")} onKeyDown={moveFocusByArrows}>
        <button type="button" autofocus onClick={() => void park()}>
          {t("untilReply")}
        </button>
        {listParkTimes(now).map(({ name, untilMs }) => (
          <button key={name} type="button" onClick={() => void park(untilMs)}>
            {t(`parkTime.${name}`)} <span class="muted">{formatMoment(untilMs, now)}</span>
          </button>
        ))}
      </fieldset>
      <ChosenTimeForm now={now} park={park} />
    </Dialog>
  );
}

function moveFocusByArrows({ key, target }: KeyboardEvent): void {
  const { nextElementSibling: next, previousElementSibling: previous } = target as HTMLElement;
  const neighbour = key === "ArrowDown" ? next : key === "ArrowUp" ? previous : null;
  (neighbour as HTMLElement | null)?.focus();
}

function ChosenTimeForm({ now, park }: { now: number; park(untilMs: number): unknown }) {
  const [chosen, setChosen] = useState("");
  const untilMs = new Date(chosen).getTime();
  return (
    <form
      class="park-time"
      onSubmit={(event) => {
        event.preventDefault();
        park(untilMs);
      }}
    >
      <label>
        {t("chosenTime")}
        <input
          type="datetime-local"
          required
          min={toLocalDateTime(now + 60_000)}
          max={toLocalDateTime(now + MAX_PARKING_MS)}
          onInput={(event) => setChosen(event.currentTarget.value)}
        />
      </label>
      <button type="submit" class="primary" disabled={Number.isNaN(untilMs)}>
        {t("park")}
      </button>
    </form>
  );
}
