// Addresses within the settings. A path such as `queues/sales` follows `#/settings/`.

import { currentRoute, navigate, type Route, routeHref, useRoute } from "../navigation/router";

/** The field of `setting`, such as `retention.resolved`, gets the focus. */
export function settingsHref(path: string, setting?: string): string {
  const [page = "", ...name] = path.split("/");
  return routeHref(["settings", page, name.join("/")], { setting });
}

export function openSettings(path: string, setting?: string): void {
  navigate(settingsHref(path, setting));
}

/** The setting that a link or Ctrl+K has pointed to. */
export function useWantedSetting(): string | undefined {
  return useRoute().query.get("setting") ?? undefined;
}

/** Ctrl+K names a setting, but no item. Among several items, the person must choose. */
export function useOnlyItemWithSetting<Item>(list: string, items: Item[] = []): Item | undefined {
  return useWantedSetting()?.startsWith(`${list}.`) && items.length === 1 ? items[0] : undefined;
}

const namesBeforeRenaming = new WeakMap<Route, string>();

/** `rest` stays while its item is being renamed, so that the form keeps the focus. */
export function useSettingsRoute() {
  const route = useRoute();
  return { name: route.path[0], rest: namesBeforeRenaming.get(route) ?? route.path[1] ?? "" };
}

export function renameInAddress(rest: string, name: string): void {
  navigate(settingsHref(`${currentRoute().path[0]}/${name}`), { replace: true });
  namesBeforeRenaming.set(currentRoute(), rest);
}
