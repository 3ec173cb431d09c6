// The button and the dialog with which the staff blocks the visitor of a chat.

import { useState } from "preact/hooks";
import { Button } from "../../ui/buttons";
import { FormDialog } from "../dialog";
import { PAGE_LANGUAGE } from "../page-language";
import type { ChatDialogProps, ChatProps } from "../store/chat-props";
import { useSubmission } from "./account-calls";
import { FieldWithHelp, FormProblem } from "./account-fields";
import { t } from "./texts";

const DAY_SECONDS = 86_400;
const DURATIONS = [
  ["hour", 3_600],
  ["day", DAY_SECONDS],
  ["week", 7 * DAY_SECONDS],
  ["month", 30 * DAY_SECONDS],
  ["year", 365 * DAY_SECONDS],
] as const;
/** The server accepts 500 bytes. */
const MAX_REASON_LENGTH = 166;

export function BlockVisitorButton({ store, chat }: ChatProps) {
  const [isOpen, setOpen] = useState(false);
  const lastAgent = chat.events.findLast((event) => event.assigned)?.assigned?.agent;
  const isOwnChat = chat.role === "assignee" || (chat.isResolved && lastAgent?.id === store.me.id);
  if (!isOwnChat && !store.isSupervisor) return null;
  return (
    <div>
      <Button class="secondary block-visitor-button" onClick={() => setOpen(true)}>
        {t("blockVisitor")}
      </Button>
      {isOpen && <BlockDialog store={store} chat={chat} close={() => setOpen(false)} />}
    </div>
  );
}

function BlockDialog({ store, chat: shownChat, close }: ChatDialogProps) {
  // The page may select another chat while the dialog is open.
  const [chat] = useState(shownChat);
  const [reason, setReason] = useState("");
  const [seconds, setSeconds] = useState(DAY_SECONDS);
  const { problem, run } = useSubmission();
  const name = chat.visitorName;
  const block = async () => {
    await store.session.call("BlockVisitor", {
      conversationId: chat.id,
      reason,
      duration: `${seconds}s`,
    });
    store.showToast(t("blocked", { name }));
  };
  return (
    <FormDialog
      title={t("blockVisitor")}
      submitLabel={t("block")}
      canSubmit={reason.trim() !== ""}
      close={close}
      submit={() => run(block)}
    >
      <p class="muted">{t("blockEffect", { name })}</p>
      <FormProblem text={problem} />
      <FieldWithHelp label={t("blockReason")} help={t("blockReasonHelp")}>
        {(control) => (
          <input
            {...control}
            maxLength={MAX_REASON_LENGTH}
            value={reason}
            onInput={(event) => setReason(event.currentTarget.value)}
          />
        )}
      </FieldWithHelp>
      <label>
        {t("blockDuration")}
        <select value={seconds} onChange={(event) => setSeconds(Number(event.currentTarget.value))}>
          {DURATIONS.map(([unit, length]) => (
            <option key={unit} value={length}>
              {(1).toLocaleString(PAGE_LANGUAGE, { style: "unit", unit, unitDisplay: "long" })}
            </option>
          ))}
        </select>
      </label>
    </FormDialog>
  );
}
