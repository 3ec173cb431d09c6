// Says below a reply whether the messenger has delivered it, and why not.

import { CheckCheckIcon, CheckIcon, ClockIcon, TriangleAlertIcon } from "lucide-preact";
import { t } from "./texts";

const ICONS = new Map([
  ["sent", CheckIcon],
  ["delivered", CheckCheckIcon],
  ["read", CheckCheckIcon],
  ["failed", TriangleAlertIcon],
]);

export function DeliveryLabel({ state = "sending", problem, reason }: Record<string, string>) {
  const Icon = ICONS.get(state) ?? ClockIcon;
  const facts = [t.optional(`state.${state}`), t.optional(`problem.${problem}`), reason];
  return (
    <span class="email-outcome" data-outcome={/waiting|overdue/.test(state) ? "delayed" : state}>
      <Icon /> {facts.filter(Boolean).join(" · ")}
    </span>
  );
}
