// The view "All": finds any chat of the site.

import type { ConsoleStore } from "../console-store";

export function AllChatsView(_props: { store: ConsoleStore }) {
  return null;
}
