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
import "./mail.css";

type KeptOutMail = NonNullable<ApiResponse<"ListKeptOutMails">["mails"]>[number];

/** With any other reason, a person may be waiting for an answer. */
const HARMLESS_REASONS = ["bounce", "automatic_reply", "own_mail"];

export default function KeptOutPage() {
  const call = useQuery("ListKeptOutMails", { pageToken: useRoute().query.get("page") ?? "" });
  const { mails, nextPageToken: page } = call.data ?? {};
  return (
    <Page title={common("page.kept-out")} description={t("keptOutIntro")}>
      <MailboxCard onlyProblems />
      <Card>
        <LoadFailure {...call} />
        {!call.data && !call.error && <Loading />}
        {call.data && !mails && <EmptyState title={t("nothingKeptOut")} Icon={MailXIcon} />}
        {mails && (
          <ul class="row-list">
            {mails.map((mail) => (
              <MailRow key={mail.id} mail={mail} />
            ))}
          </ul>
        )}
        {page && <a href={routeHref(["settings", "kept-out"], { page })}>{t("olderMails")}</a>}
      </Card>
    </Page>
  );
}

function MailRow({ mail: { reason = "", ...mail } }: { mail: KeptOutMail }) {
  return (
    <li>
      <details class="kept-out-mail">
        <summary>
          <span class="row-text">
            <strong dir="auto">{mail.subject || t("noSubject")}</strong>
            <span class="muted">
              {[mail.sender, describeTime(mail.receivedAt)].filter(Boolean).join(" · ")}
            </span>
          </span>
          <Badge tone={HARMLESS_REASONS.includes(reason) ? "neutral" : "warning"}>
            {t.optional(`reason.${reason}`)}
          </Badge>
          <ChevronDownIcon />
        </summary>
        <p dir="auto">{mail.text}</p>
        {mail.conversationId && (
          <a href={conversationHref(mail.conversationId)}>{t("openConversation")}</a>
        )}
      </details>
    </li>
  );
}
