// Lists the mails that did not become messages, each with its reason and its text.

import type { ApiResponse } from "@frontdesk/client/api";
import { ChevronDownIcon, MailXIcon } from "lucide-preact";
import { describeTime } from "../../dates";
import { conversationHref, routeHref, useRoute } from "../../navigation/router";
import { useQuery } from "../../store/use-workspace";
import { Badge, Card, EmptyState, LoadFailure, Loading, Page } from "../kit";
import { t as common } from "../texts";
import { MailboxCard } from "./mailbox-card";
import { t } from "./texts";
import "./email.css";

type KeptOutEmail = NonNullable<ApiResponse<"ListKeptOutEmails">["emails"]>[number];

/** With any other reason, a person may be waiting for an answer. */
const HARMLESS_REASONS = ["bounce", "automatic_reply", "own_email"];

export default function KeptOutPage() {
  const call = useQuery("ListKeptOutEmails", { pageToken: useRoute().query.get("page") ?? "" });
  const { emails, nextPageToken: page } = call.data ?? {};
  return (
    <Page title={common("page.kept-out")} description={t("keptOutIntro")}>
      <MailboxCard onlyProblems />
      <Card>
        <LoadFailure {...call} />
        {!call.data && !call.error && <Loading />}
        {call.data && !emails && <EmptyState title={t("nothingKeptOut")} Icon={MailXIcon} />}
        {emails && (
          <ul class="row-list">
            {emails.map((email) => (
              <EmailRow key={email.id} email={email} />
            ))}
          </ul>
        )}
        {page && <a href={routeHref(["settings", "kept-out"], { page })}>{t("olderEmails")}</a>}
      </Card>
    </Page>
  );
}

function EmailRow({ email: { reason = "", ...email } }: { email: KeptOutEmail }) {
  return (
    <li>
      <details class="kept-out-email">
        <summary>
          <span class="row-text">
            <strong dir="auto">{email.subject || t("noSubject")}</strong>
            <span class="muted">
              {[email.sender, describeTime(email.receivedAt)].filter(Boolean).join(" · ")}
            </span>
          </span>
          <Badge tone={HARMLESS_REASONS.includes(reason) ? "neutral" : "warning"}>
            {t.optional(`reason.${reason}`)}
          </Badge>
          <ChevronDownIcon />
        </summary>
        <p dir="auto">{email.text}</p>
        {email.conversationId && (
          <a href={conversationHref(email.conversationId)}>{t("openConversation")}</a>
        )}
      </details>
    </li>
  );
}
