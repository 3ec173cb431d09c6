// The site's name, the web sites that may show the chat, and the keys for programs.

import { useAdmin } from "../admin-store";
import { Card, CopyField, LoadFailure, Page, StringListField, TextField } from "../kit";
import { t as common } from "../texts";
import { ApiKeysCard } from "./api-keys-card";
import { IdentitySecretsCard } from "./identity-secrets-card";
import { ScriptTagField } from "./script-tag-field";
import { SeenSites, useSetupStatus } from "./seen-sites";
import { toOrigin } from "./site-address";
import { t } from "./texts";

export function SitesPage() {
  const { document } = useAdmin();
  const status = useSetupStatus();
  const widgetKey = status.data?.widgetKey;
  return (
    <Page title={common("page.sites")} description={t("intro")}>
      <LoadFailure {...status} />
      <Card title={t("yourSite")}>
        <TextField label={t("siteName")} maxLength={80} {...document.bind<string>(["title"])} />
        <StringListField
          label={common("field.origins")}
          help={t("originsHelp")}
          placeholder="www.shop.example"
          normalize={toOrigin}
          {...document.bind<string[]>(["origins"])}
        />
        {status.data && <SeenSites origins={status.data.seenOrigins} />}
      </Card>
      {widgetKey && (
        <Card title={t("installation")}>
          <ScriptTagField widgetKey={widgetKey} />
          <CopyField label={t("widgetKey")} help={t("widgetKeyHelp")} value={widgetKey} />
        </Card>
      )}
      <ApiKeysCard />
      <IdentitySecretsCard />
    </Page>
  );
}
