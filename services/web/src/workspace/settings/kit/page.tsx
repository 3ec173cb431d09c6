// The frame of one settings page. It names the tab, and puts the focus where a link has pointed.

import type { ComponentProps } from "preact";
import { useEffect } from "preact/hooks";
import { Page as PlainPage } from "../../kit";
import { usePageTitle } from "../../navigation/router";
import { useWantedSetting } from "../routing";

/** Moves to the field of the setting, or to the first one with a problem. */
export function focusField(setting?: string): void {
  const named = setting ? `[data-setting^="${CSS.escape(setting)}"]` : undefined;
  const field = document.querySelector(named ?? ".page .field-problem")?.closest(".field, .card");
  field?.closest("details")?.setAttribute("open", "");
  const control = field?.querySelector<HTMLElement>("[aria-invalid=true]");
  (control ?? field?.querySelector<HTMLElement>("input, textarea, select, button"))?.focus();
  (control ?? field)?.scrollIntoView({ block: "center" });
}

export function Page(props: ComponentProps<typeof PlainPage> & { title: string }) {
  const setting = useWantedSetting();
  usePageTitle(props.title);
  useEffect(() => focusField(setting), [setting]);
  return <PlainPage {...props} />;
}
