// The script tag that puts the chat on a web site.

import { useAdmin } from "../admin-store";
import { CopyField } from "../kit";
import { scriptTag } from "./site-address";
import { t } from "./texts";

export function ScriptTagField({ widgetKey }: { widgetKey: string }) {
  const value = scriptTag(useAdmin().baseUrl, widgetKey);
  return <CopyField label={t("scriptTag")} help={t("scriptTagHelp")} value={value} multiline />;
}
