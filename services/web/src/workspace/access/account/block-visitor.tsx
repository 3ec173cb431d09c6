// The dialog with which the staff blocks the visitor of a chat.

import { useState } from "preact/hooks";
import { bindText, FormDialog, LoadFailure, Switch } from "../../kit";
import { PAGE_LANGUAGE } from "../../language/page-language";
import type { ChatDialogProps } from "../../store/chat-props";
import { useQuery } from "../../store/use-workspace";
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

export function BlockDialog({ store, chat, close }: ChatDialogProps) {
  const [reason, setReason] = useState("");
  const [seconds, setSeconds] = useState(DAY_SECONDS);
  const [filterNewEmails, setFilterNewEmails] = useState(false);
  const trial = useQuery("BlockVisitor", { conversationId: chat.id, dryRun: true });
  const address = trial.data?.senderAddress;
  const { problem, run } = useSubmission();
  const name = chat.visitorName;
  const block = async () => {
    await store.call("BlockVisitor", {
      conversationId: chat.id,
      reason,
      duration: `${seconds}s`,
      filterNewEmails,
    });
    store.showToast(address ? t("blockedConversation") : t("blocked", { name }));
  };
  return (
    <FormDialog
      title={t("blockVisitor")}
      submitLabel={t("block")}
      canSubmit={Boolean(trial.data && reason.trim())}
      danger
      close={close}
      submit={() => run(block)}
    >
      <LoadFailure {...trial} />
      {trial.data && <p class="muted">{address ? t("blockDoubt") : t("blockEffect", { name })}</p>}
      {address && (
        <Switch
          label={t("blockEmails", { address })}
          checked={filterNewEmails}
          onChange={setFilterNewEmails}
        />
      )}
      {filterNewEmails && <p class="muted">{t("blockEmailsHelp")}</p>}
      <FormProblem text={problem} />
      <FieldWithHelp label={t("blockReason")} help={t("blockReasonHelp")}>
        {(control) => (
          <input {...control} maxLength={MAX_REASON_LENGTH} {...bindText(reason, setReason)} />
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
