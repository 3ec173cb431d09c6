// Whether the operator's mailbox can be read, and how many emails wait there.

import { describeTime } from "../../../language/dates";
import { useQuery } from "../../../store/use-workspace";
import { Badge, Card, LoadFailure, Notice, ProblemText } from "../../kit";
import { t } from "./texts";

export function MailboxCard({ onlyProblems }: { onlyProblems?: boolean }) {
  const call = useQuery("GetMailboxStatus", {}, { intervalMs: 10_000 });
  const { hasMailbox, readAt, error, postponedCount = 0 } = call.data ?? {};
  if ((onlyProblems || !(hasMailbox || call.error)) && !error && !postponedCount) return null;
  let badge = <Badge>{t("checking")}</Badge>;
  if (error) badge = <Badge tone="bad">{t("unreachable")}</Badge>;
  else if (readAt) badge = <Badge tone="good">{t("connected")}</Badge>;
  return (
    <Card title={t("mailbox")} actions={!call.error && badge}>
      <LoadFailure {...call} />
      {error && <ProblemText>{t("mailboxError", { error })}</ProblemText>}
      {readAt && <p class="muted">{t("readAt", { time: describeTime(readAt) })}</p>}
      {postponedCount > 0 && (
        <Notice tone="warning">{t("postponed", { number: postponedCount })}</Notice>
      )}
    </Card>
  );
}
