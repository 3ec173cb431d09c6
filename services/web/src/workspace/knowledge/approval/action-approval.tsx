// An action that the customer has confirmed, and that waits for an agent's decision.

import type { PendingAction } from "@frontdesk/client/api";
import { useState } from "preact/hooks";
import { Button } from "../../kit";
import type { ChatProps } from "../../store/chat-props";
import { t } from "./texts";
import "./approval.css";

interface ActionApprovalProps extends ChatProps {
  pending: PendingAction;
}

export default function ActionApproval({ store, chat, pending }: ActionApprovalProps) {
  const [isBusy, setBusy] = useState(false);
  const decide = async (approve: boolean) => {
    const request = { conversationId: chat.id, askSeq: pending.askSeq ?? 0, approve };
    setBusy(true);
    await store.attempt(() => store.call("DecideAction", request));
    setBusy(false);
  };
  const { action = "", fields = [] } = pending.proposal ?? {};
  const title = t("title", { name: action });
  return (
    <section class="action-approval" aria-label={title}>
      <b>{title}</b>
      {fields
        .filter(({ value }) => value)
        .map(({ name, value = "" }) => (
          <p key={name}>
            <span class="muted">{name}: </span>
            <bdi>{valueText(value)}</bdi>
          </p>
        ))}
      <div class="cluster">
        <Button class="primary" disabled={isBusy} onClick={() => decide(true)}>
          {t("approve")}
        </Button>
        <Button class="secondary" disabled={isBusy} onClick={() => decide(false)}>
          {t("deny")}
        </Button>
      </div>
    </section>
  );
}

/** Only a string is parsed, because parsing would round a long number. */
function valueText(json: string): string {
  return json.startsWith('"') ? JSON.parse(json) : json;
}
