// The entries of Ctrl-K for the settings: each page, and each setting that the schema names.

import { useEffect, useState } from "preact/hooks";
import { useStaffStore } from "../store/use-workspace";
import { loadSiteSchema, schemaAt, settingName, settingTexts } from "./document/site-schema";
import { listPageGroups, pageOfSection } from "./page-list";
import { openSettings } from "./routing";
import { t } from "./texts";

/** Each section and its members. Among lists, only the queues have an item to which a link can lead. */
function listSettingPaths(): string[][] {
  return Object.entries(schemaAt([]).properties ?? {}).flatMap(([section, schema]) => {
    const members = Object.keys((section === "queues" ? schema.items : schema)?.properties ?? {});
    return [[section], ...members.map((member) => [section, member])];
  });
}

export function useSettingsCommands() {
  const staff = useStaffStore();
  const [paths, setPaths] = useState(listSettingPaths);
  useEffect(() => {
    // Without the schema, the pages are still found.
    if (staff.isAdministrator)
      loadSiteSchema(staff.session.baseUrl).then(
        () => setPaths(listSettingPaths),
        () => undefined,
      );
  }, [staff]);
  const pages = listPageGroups(staff).flatMap((group) => group.pages);
  return pages.flatMap(({ path: page, title: pageTitle, Icon }) => {
    const command = (title: string, setting?: string) => ({
      id: `settings:${page}:${setting}`,
      title: setting ? `${pageTitle} › ${title}` : title,
      keywords: setting ?? t.optional(`keywords.${page}`),
      group: t("settings"),
      Icon,
      run: () => openSettings(page, setting),
    });
    const settings = paths
      .filter(
        (path) => pageOfSection(path[0] ?? "") === page && settingTexts(path).label !== pageTitle,
      )
      .map((path) => command(settingTexts(path).label, settingName(path)));
    return [command(pageTitle), ...settings];
  });
}
