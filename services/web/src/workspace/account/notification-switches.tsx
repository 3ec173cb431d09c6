// The switches with which people choose their emails about conversations.

import type { ApiRequest } from "@frontdesk/client/api";
import { LoadFailure, Switch } from "../kit";
import { useQuery } from "../store/use-workspace";
import { t } from "./texts";

export type MutedNotifications = ApiRequest<"SetOwnNotifications">["muted"];

const KINDS = [
  "NOTIFICATION_KIND_ASSIGNED",
  "NOTIFICATION_KIND_MENTIONED",
  "NOTIFICATION_KIND_LATE",
  "NOTIFICATION_KIND_FOLLOWED",
] as const;

interface NotificationSwitchesProps {
  /** Undefined until the person changes a switch. */
  value: MutedNotifications;
  onChange(muted: MutedNotifications): void;
}

export function NotificationSwitches({ value, onChange }: NotificationSwitchesProps) {
  const saved = useQuery("GetOwnNotifications", {});
  const muted = value ?? saved.data?.muted ?? [];
  return (
    <fieldset class="field">
      <legend class="field-label">{t("notifyMe")}</legend>
      <LoadFailure {...saved} />
      {KINDS.map((kind) => (
        <Switch
          key={kind}
          label={t(`notify.${kind}`)}
          checked={!muted.includes(kind)}
          disabled={!saved.data}
          onChange={(isOn) =>
            onChange(isOn ? muted.filter((one) => one !== kind) : [...muted, kind])
          }
        />
      ))}
    </fieldset>
  );
}
