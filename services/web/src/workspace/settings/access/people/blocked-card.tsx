// Lists the blocked visitors and lifts their blocks.

import type { VisitorBlock } from "@frontdesk/client/api";
import { describeTime } from "../../../language/dates";
import { useCustomerName } from "../../../store/chat/customer-name";
import { useQuery } from "../../../store/use-workspace";
import { Button, Card, LoadFailure, Loading } from "../../kit";
import { useSettings } from "../../settings-store";
import { t as common } from "../../texts";
import { t } from "./texts";

export function BlockedCard() {
  const { data, error, reload } = useQuery("ListVisitorBlocks", {});
  const blocks = data?.blocks ?? [];
  return (
    <Card title={common("blockedVisitors")} description={t("blocksIntro")}>
      <LoadFailure error={error} reload={reload} />
      {!data && !error && <Loading />}
      {data && blocks.length === 0 && <p class="muted">{t("noBlocks")}</p>}
      {blocks.length > 0 && (
        <ul class="row-list">
          {blocks.map((block) => (
            <BlockRow
              key={`${block.conversationId} ${block.reach}`}
              block={block}
              reload={reload}
            />
          ))}
        </ul>
      )}
    </Card>
  );
}

function BlockRow({ block, reload }: { block: VisitorBlock; reload(): void }) {
  const settings = useSettings();
  const name = useCustomerName(block.visitor);
  const reach = t.optional(`reach.${block.reach}`);
  const lift = async () => {
    if (await settings.tryCall("LiftVisitorBlock", { visitorId: block.visitor?.id }))
      settings.staff.showToast(t("lifted", { name }));
    reload();
  };
  return (
    <li>
      <div class="row-text">
        <strong>{name}</strong>
        <span>{block.reason}</span>
        {reach && <span class="muted">{reach}</span>}
        <span class="muted">
          {t("blockedByUntil", {
            name: block.blockedByName ?? "",
            time: describeTime(block.endsAt),
          })}
        </span>
      </div>
      <Button aria-label={t("liftVisitor", { name })} onClick={lift}>
        {t("lift")}
      </Button>
    </li>
  );
}
