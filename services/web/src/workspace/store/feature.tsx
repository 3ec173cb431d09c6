// How a feature plugs into the workspace. Lower layers reach it only through this interface.

import type { ComponentType } from "preact";
import { Loading } from "../kit";
import type { UngroupedCommand } from "../navigation/commands";
import { type LoadComponent, lazyComponent } from "../navigation/lazy";
import type { StaffChat } from "./chat/staff-chat";
import type { StaffStore } from "./staff-store";

export interface Feature {
  /** The first segment of its addresses. */
  name: string;
  title: string;
  Icon: ComponentType;
  /** The rail lists the features that have a shortcut. */
  keys?: string;
  needsSupervisor?: boolean;
  Page: ReturnType<typeof lazyPage>;
  /** Runs once for each sign-in, before the connection opens. */
  start?(store: StaffStore): void;
  railCount?(store: StaffStore): RailCount;
  /** An entry in a conversation's menu that passes its `link` on. */
  shareCommand?(chat: StaffChat, link: string): UngroupedCommand;
  /** The titles of its push notifications, by their kind. */
  pushTexts?: Record<string, string>;
}

export interface RailCount {
  kind?: "unread" | "open" | "waiting" | "unsaved";
  count?: number;
  /** Adds to the number in the tab's title. */
  urgentCount?: number;
}

export const lazyPage = (load: LoadComponent) => lazyComponent(load, <Loading />);
