// The script tag that puts the chat on a website.

import { CopyField } from "../../kit";
import { useSettings } from "../../settings-store";
import { scriptTag } from "./site-address";
import { t } from "./texts";

export function ScriptTagField({ widgetKey }: { widgetKey: string }) {
  const value = scriptTag(useSettings().staff.session.baseUrl, widgetKey);
  return <CopyField label={t("scriptTag")} help={t("scriptTagHelp")} value={value} multiline />;
}
