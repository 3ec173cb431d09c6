// The state of the operator's SMTP server, if there is one, and a test email.

import type { ApiResponse } from "@frontdesk/client/api";
import { useState } from "preact/hooks";
import { PAGE_LANGUAGE } from "../../../language/page-language";
import { useQuery, useStaffStore } from "../../../store/use-workspace";
import { Badge, Card, Form, LoadFailure, ProblemText, TextField } from "../../kit";
import { useSettings } from "../../settings-store";
import { t } from "./texts";
import { useEmailSending } from "./use-email-sending";

type ServerStatus = ApiResponse<"GetMailServerStatus">;

export function ServerCard() {
  const { baseUrl } = useStaffStore().session;
  const call = useQuery("GetMailServerStatus", {});
  const status = call.data;
  const hasServer = status?.hasSmtpServer || status?.usesDevMailbox;
  if (!hasServer && !call.error) return null;
  return (
    <Card title={t("server")} actions={status && <ServerBadge status={status} />}>
      <LoadFailure {...call} />
      {status?.smtpError && <ProblemText>{status.smtpError}</ProblemText>}
      {status?.usesDevMailbox && (
        <p class="muted">
          {t("trialHelp")}{" "}
          <a href={`${baseUrl}/mailbox/`} target="_blank" rel="noopener">
            {t("openMailbox")}
          </a>
        </p>
      )}
      {hasServer && <TestEmailForm />}
    </Card>
  );
}

function ServerBadge({ status }: { status: ServerStatus }) {
  if (status.usesDevMailbox) return <Badge>{t("trial")}</Badge>;
  if (status.smtpError) return <Badge tone="bad">{t("unreachable")}</Badge>;
  return <Badge tone="good">{t("connected")}</Badge>;
}

function TestEmailForm() {
  const settings = useSettings();
  const [email, setEmail] = useState<string>();
  const { send, isBusy, result } = useEmailSending();
  if (!settings.document.saved.email?.sender_address)
    return <p class="muted">{t("testNeedsSender")}</p>;
  const submit = () => {
    if (email)
      void send(email, () =>
        settings.staff.call("SendTestEmail", { email, language: PAGE_LANGUAGE }),
      );
  };
  return (
    <>
      <Form class="email-inline-form cluster" submit={submit}>
        <TextField label={t("testTo")} type="email" required value={email} onChange={setEmail} />
        <button type="submit" class="secondary" aria-disabled={isBusy}>
          {t("sendTest")}
        </button>
      </Form>
      {result}
    </>
  );
}
