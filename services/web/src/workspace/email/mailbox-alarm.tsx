// Tells supervisors on every page that the mailbox cannot be read.

import { useRef } from "preact/hooks";
import { Notice } from "../kit";
import { routeHref } from "../navigation/router";
import { useQuery, useWorkspace } from "../store/use-workspace";
import { t } from "./texts";

export function MailboxAlarm() {
  const store = useWorkspace();
  const hasMailbox = useRef(true);
  const isWatched = store.isSupervisor && store.welcome?.sendsEmail && hasMailbox.current;
  const { data } = useQuery("GetMailboxStatus", isWatched ? {} : undefined, { intervalMs: 60_000 });
  if (data && !data.hasMailbox) hasMailbox.current = false;
  if (!data?.error) return null;
  const href = routeHref(["settings", store.isAdministrator ? "email" : "kept-out"]);
  return (
    <Notice tone="bad" action={<a href={href}>{t("showReason")}</a>}>
      {t("mailboxFails")}
    </Notice>
  );
}
