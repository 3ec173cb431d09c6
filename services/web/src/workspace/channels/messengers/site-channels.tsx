// The site's channels, with the name and the icon that every page shows for them.

import type { CustomerAddress, SiteChannel } from "@frontdesk/client/api";
import {
  ClipboardListIcon,
  MailIcon,
  MessageCircleIcon,
  PlugIcon,
  SmartphoneIcon,
} from "lucide-preact";
import type { StaffStore } from "../../store/staff-store";
import { t } from "./texts";
import "./channels.css";

const ICONS = new Map([
  ["email", MailIcon],
  ["form", ClipboardListIcon],
  ["twilio", SmartphoneIcon],
  ["generic", PlugIcon],
]);
const KINDS_WITH_LOGO = /^(telegram|whatsapp|messenger|instagram|wechat|wecom|qq)$/;

/** Undefined until they are loaded. */
export let siteChannels: SiteChannel[] | undefined;

export async function reloadChannels(store: StaffStore): Promise<void> {
  const answer = await store.call("ListChannels", {}).catch(() => undefined);
  if (answer) siteChannels = answer.channels ?? [];
  store.notifyChange();
}

export const findChannel = (name?: string) => siteChannels?.find((one) => one.name === name);

export function listChannelNames(): string[] {
  return ["web", "email", "form", ...(siteChannels ?? []).flatMap(({ name }) => name ?? [])];
}

export const kindTitle = (kind = "") => t.optional(`kind.${kind}`) ?? kind;

/** An imported or removed channel is often named after its kind. */
export const channelTitle = (name?: string) => findChannel(name)?.title || kindTitle(name || "web");

/** A messenger's id tells a reader nothing, so the messenger's name stands for it. */
export const addressTitle = ({ channel = "email", address }: CustomerAddress = {}) =>
  channel === "email" ? address : channelTitle(channel);

export function ChannelIcon(props: { name?: string; kind?: string }) {
  const kind = props.kind ?? findChannel(props.name)?.kind ?? props.name ?? "";
  const Icon = ICONS.get(kind) ?? MessageCircleIcon;
  return KINDS_WITH_LOGO.test(kind) ? <span class="lucide" data-logo={kind} /> : <Icon />;
}
