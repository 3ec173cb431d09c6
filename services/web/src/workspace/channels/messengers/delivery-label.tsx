// Says below a reply whether the messenger has delivered it, and why not.

import type { DeliveryAttempted, DeliveryState } from "@frontdesk/client/api";
import { CheckCheckIcon, CheckIcon, ClockIcon, TriangleAlertIcon } from "lucide-preact";
import { t } from "./texts";

const LOOKS: Record<DeliveryState, { Icon: typeof ClockIcon; outcome: string }> = {
  DELIVERY_STATE_SENDING: { Icon: ClockIcon, outcome: "sending" },
  DELIVERY_STATE_DELAYED: { Icon: ClockIcon, outcome: "delayed" },
  DELIVERY_STATE_OVERDUE: { Icon: ClockIcon, outcome: "delayed" },
  DELIVERY_STATE_WAITING: { Icon: ClockIcon, outcome: "delayed" },
  DELIVERY_STATE_SENT: { Icon: CheckIcon, outcome: "sent" },
  DELIVERY_STATE_DELIVERED: { Icon: CheckCheckIcon, outcome: "delivered" },
  DELIVERY_STATE_READ: { Icon: CheckCheckIcon, outcome: "read" },
  DELIVERY_STATE_FAILED: { Icon: TriangleAlertIcon, outcome: "failed" },
  DELIVERY_STATE_BOUNCED: { Icon: TriangleAlertIcon, outcome: "failed" },
  DELIVERY_STATE_REJECTED: { Icon: TriangleAlertIcon, outcome: "failed" },
};

export function DeliveryLabel({
  state = "DELIVERY_STATE_SENDING",
  problem,
  reason,
}: DeliveryAttempted) {
  // A newer server may send a state that this page does not know.
  const { Icon, outcome } = LOOKS[state] ?? LOOKS.DELIVERY_STATE_SENDING;
  const facts = [t.optional(`state.${state}`), t.optional(`problem.${problem}`), reason];
  return (
    <span class="email-outcome" data-outcome={outcome}>
      <Icon /> {facts.filter(Boolean).join(" · ")}
    </span>
  );
}
