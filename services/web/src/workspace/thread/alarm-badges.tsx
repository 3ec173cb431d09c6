// Shows the alarms of a conversation as badges.

import type { AlarmKind } from "@frontdesk/client/staff";
import { t } from "./texts";
import { alarmName, alarmText } from "./staff-notices";

/** A rule with the action `notify` has asked for a supervisor. */
export function RuleFlagBadge({ rule }: { rule: string | undefined }) {
  if (!rule) return null;
  return (
    <span class="alarm-badge" title={t("flaggedByRule", { rule })}>
      {rule}
    </span>
  );
}

export function AlarmBadges({ alarms }: { alarms: readonly AlarmKind[] }) {
  return (
    <>
      {alarms.map((kind) => (
        <span key={kind} class="alarm-badge" title={alarmText(kind)}>
          {alarmName(kind)}
        </span>
      ))}
    </>
  );
}
