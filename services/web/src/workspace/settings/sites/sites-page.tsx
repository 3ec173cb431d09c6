// The websites that may show the chat, and how they vouch for their customers.

import { Card, CopyField, LoadFailure, Page, Setting } from "../kit";
import { t as common } from "../texts";
import { IdentitySecretsCard } from "./identity-secrets-card";
import { ScriptTagField } from "./script-tag-field";
import { SeenSites, useSetupStatus } from "./seen-sites";
import { toOrigin } from "./site-address";
import { t } from "./texts";

export default function SitesPage() {
  const status = useSetupStatus();
  const widgetKey = status.data?.widgetKey;
  return (
    <Page title={common("page.sites")} description={t("intro")}>
      <LoadFailure {...status} />
      <Card>
        <Setting path={["origins"]} placeholder="www.shop.example" normalize={toOrigin} />
        {status.data && <SeenSites origins={status.data.seenOrigins} />}
      </Card>
      {widgetKey && (
        <Card title={t("installation")}>
          <ScriptTagField widgetKey={widgetKey} />
          <CopyField label={t("widgetKey")} help={t("widgetKeyHelp")} value={widgetKey} />
        </Card>
      )}
      <IdentitySecretsCard />
    </Page>
  );
}
