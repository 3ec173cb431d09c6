// Lists the emails that did not become messages, and moves one to the inbox.

import type { ApiResponse } from "@frontdesk/client/api";
import { ChevronDownIcon, MailXIcon } from "lucide-preact";
import { useState } from "preact/hooks";
import { VerificationMark } from "../../customers/addresses/verification-mark";
import { Badge, Button, EmptyState, LoadFailure, Loading } from "../../kit";
import { describeTime } from "../../language/dates";
import { conversationHref } from "../../navigation/router";
import { useQuery, useStaffStore } from "../../store/use-workspace";
import { t } from "./texts";
import "./kept-out.css";

type KeptOutEmail = NonNullable<ApiResponse<"ListKeptOutEmails">["emails"]>[number];

/** With any other reason, a person may be waiting for an answer. */
const HARMLESS_REASONS = ["bounce", "automatic_reply", "own_email"];

export default function KeptOutList() {
  const [pageToken, setPageToken] = useState("");
  const call = useQuery("ListKeptOutEmails", { pageToken });
  const { emails, nextPageToken } = call.data ?? {};
  return (
    <>
      <p class="muted">{t("keptOutIntro")}</p>
      <LoadFailure {...call} />
      {!call.data && !call.error && <Loading />}
      {call.data && !emails && <EmptyState title={t("nothingKeptOut")} Icon={MailXIcon} />}
      {emails && (
        <ul class="row-list">
          {emails.map((email) => (
            <EmailRow key={email.id} email={email} reload={call.reload} />
          ))}
        </ul>
      )}
      {pageToken && <Button onClick={() => setPageToken("")}>{t("newestEmails")}</Button>}
      {nextPageToken && (
        <Button onClick={() => setPageToken(nextPageToken)}>{t("olderEmails")}</Button>
      )}
    </>
  );
}

function EmailRow({ email, reload }: { email: KeptOutEmail; reload(): void }) {
  const store = useStaffStore();
  const { id, reason = "" } = email;
  const restore = async () => {
    const restored = await store.attempt(() => store.call("RestoreKeptOutEmail", { id }));
    reload();
    if (restored) store.showToast(t("restored"));
    if (restored?.conversationId) store.openConversation(restored.conversationId, "all");
  };
  return (
    <li>
      <details class="kept-out-email">
        <summary>
          <span class="row-text">
            <strong dir="auto">{email.subject || t("noSubject")}</strong>
            <span class="muted">
              <VerificationMark verification={email.verification} />{" "}
              {[email.sender, describeTime(email.receivedAt)].filter(Boolean).join(" · ")}
            </span>
          </span>
          <Badge tone={HARMLESS_REASONS.includes(reason) ? "neutral" : "warning"}>
            {t.optional(`reason.${reason}`)}
          </Badge>
          <ChevronDownIcon />
        </summary>
        <p dir="auto">{email.text}</p>
        <Button onClick={restore}>{t("restore")}</Button>
        {email.conversationId && (
          <a href={conversationHref(email.conversationId)}>{t("openConversation")}</a>
        )}
      </details>
    </li>
  );
}
