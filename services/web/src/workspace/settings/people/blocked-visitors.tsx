// Lists the blocked visitors and lifts their blocks.

import type { VisitorBlock } from "@frontdesk/client/api";
import { PersonIcon } from "../../../ui/icons";
import { useAdmin } from "../admin-store";
import { Button, Card, LoadFailure, Page } from "../kit";
import type { AdminPage } from "../page-list";
import { useAdminCall } from "../use-admin-call";
import { formatEnd } from "./format-end";
import { t } from "./texts";

/** The part of the page People that a supervisor may use. */
export const BLOCKS_PAGE: AdminPage = {
  path: "people",
  title: () => t("people"),
  Icon: PersonIcon,
  View: () => (
    <Page title={t("people")}>
      <BlockedVisitors />
    </Page>
  ),
};

export function BlockedVisitors() {
  const { data, error, reload } = useAdminCall("ListVisitorBlocks", {});
  const blocks = data?.blocks ?? [];
  return (
    <Card title={t("blocks")}>
      <LoadFailure error={error} reload={reload} />
      {data && blocks.length === 0 && <p class="muted">{t("noBlocks")}</p>}
      {blocks.length > 0 && (
        <ul class="row-list">
          {blocks.map((block) => (
            <BlockRow key={block.visitor?.id} block={block} reload={reload} />
          ))}
        </ul>
      )}
    </Card>
  );
}

function BlockRow({ block, reload }: { block: VisitorBlock; reload(): void }) {
  const admin = useAdmin();
  const name = block.visitor?.name || t("unnamedVisitor");
  const lift = async () => {
    if (await admin.attempt(() => admin.call("LiftVisitorBlock", { visitorId: block.visitor?.id })))
      admin.showToast(t("lifted", { name }));
    reload();
  };
  return (
    <li>
      <div class="row-text">
        <strong>{name}</strong>
        <span>{block.reason}</span>
        <span class="muted">
          {t("blockedByUntil", { name: block.blockedByName ?? "", time: formatEnd(block.endsAt) })}
        </span>
      </div>
      <Button aria-label={t("liftVisitor", { name })} onClick={lift}>
        {t("lift")}
      </Button>
    </li>
  );
}
