// Sends one email at a time, and shows the result. A mail server's reason is shown as it is.

import "./email.css";
import { HttpError } from "@frontdesk/client/staff";
import { useState } from "preact/hooks";
import { causeOfError, hasCode } from "../../../problems/problem-cause";
import { describeFailure } from "../../../problems/problem-texts";
import { ProblemText } from "../../kit";
import { t } from "./texts";

interface Sending {
  isBusy?: boolean;
  sentTo?: string;
  problem?: string;
}

export function useEmailSending() {
  const [{ isBusy = false, sentTo, problem }, setSending] = useState<Sending>({});
  const send = async (email: string, call: () => Promise<unknown>) => {
    if (isBusy) return;
    setSending({ isBusy: true });
    try {
      await call();
      setSending({ sentTo: email });
    } catch (error) {
      // A mail server's words may be longer than the argument of a problem.
      const hasOwnWords =
        error instanceof HttpError && hasCode(causeOfError(error), "other_server_failed");
      const reason = hasOwnWords ? error.message : describeFailure(error);
      setSending({ problem: t("notSent", { reason }) });
    }
  };
  const result = (
    <div role="status" class="email-result">
      {sentTo && <p>{t("sent", { email: sentTo })}</p>}
      {problem && <ProblemText>{problem}</ProblemText>}
    </div>
  );
  return { send, isBusy, result };
}
