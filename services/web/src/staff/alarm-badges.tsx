// Shows the alarms of a conversation as badges.

import type { AlarmKind } from "@frontdesk/client/staff";
import { alarmName, alarmText } from "./staff-notices";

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
