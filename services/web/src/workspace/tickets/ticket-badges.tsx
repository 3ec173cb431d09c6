// Badges for the next due time and for the priority.

import type { DueTime } from "@frontdesk/client/staff";
import { ClockIcon, PriorityIcon } from "../../ui/icons";
import { useCurrentTime } from "../../ui/observable-store";
import type { StaffStore } from "../store/staff-store";
import { t } from "./texts";
import { getUrgency, priorityText, remainingTimeText, targetName } from "./ticket-texts";

interface DueBadgeProps {
  store: StaffStore;
  dueTime: DueTime | undefined;
  /** Leaves out the target's name, where it stands beside the badge. */
  isShort?: boolean;
}

export function DueBadge({ store, dueTime, isShort }: DueBadgeProps) {
  useCurrentTime(10_000, dueTime !== undefined);
  if (!dueTime) return null;
  const now = store.serverTimeMs();
  const time = remainingTimeText(dueTime, now);
  return (
    <span class="ticket-badge" data-urgency={getUrgency(dueTime, now)}>
      <ClockIcon />
      <span>{isShort ? time : t("targetDue", { target: targetName(dueTime.target), time })}</span>
    </span>
  );
}

export function PriorityBadge({ store, minutes = 0 }: { store: StaffStore; minutes?: number }) {
  if (minutes === 0) return null;
  return (
    <span class="ticket-badge" data-raised={minutes > 0} title={t("priority")}>
      <PriorityIcon />
      <span>{priorityText(store.welcome, minutes)}</span>
    </span>
  );
}
