// The code of the widget, the websites that may show it, how they vouch for their customers, and the
// relay that calls need.

import { CallsCard } from "../../channels/voice-calls/calls-card";
import { Card, CopyField, LoadFailure, Page, Setting } from "../../kit";
import { t as common } from "../../texts";
import { IdentitySecretsCard } from "./identity-secrets-card";
import { ScriptTagField } from "./script-tag-field";
import { SeenSites, useSetupStatus } from "./seen-sites";
import { toOrigin } from "./site-address";
import { t } from "./texts";

export default function InstallationPage() {
  const status = useSetupStatus();
  const widgetKey = status.data?.widgetKey;
  return (
    <Page title={common("page.installation")} description={t("intro")}>
      <LoadFailure {...status} />
      {widgetKey && (
        <Card>
          <ScriptTagField widgetKey={widgetKey} />
          <CopyField label={t("widgetKey")} help={t("widgetKeyHelp")} value={widgetKey} />
        </Card>
      )}
      <Card>
        <Setting path={["origins"]} placeholder="www.shop.example" normalize={toOrigin} />
        {status.data && <SeenSites origins={status.data.seenOrigins} />}
      </Card>
      <IdentitySecretsCard />
      <CallsCard />
    </Page>
  );
}
