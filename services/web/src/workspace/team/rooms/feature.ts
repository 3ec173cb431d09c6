// Registers team rooms. Every page loads this file, so it must not import the rooms' page or texts.

import { MessagesSquareIcon } from "lucide-preact";
import { navigate, routeHref } from "../../navigation/router";
import { type Feature, lazyPage } from "../../store/feature";
import { t } from "../../texts";
import { followRooms, getRoomList } from "./room-list";

export const ROOMS_FEATURE: Feature = {
  name: "rooms",
  title: t("feature.rooms"),
  Icon: MessagesSquareIcon,
  keys: "g t",
  Page: lazyPage(() => import("./rooms-page")),
  start: followRooms,
  railCount(store) {
    const unread = getRoomList(store).all?.filter((room) => room.unreadCount) ?? [];
    const urgentCount = unread.filter((room) => room.alertSeq).length;
    return { kind: "unread", count: unread.length, urgentCount };
  },
  shareCommand: (chat, link) => ({
    id: "share",
    title: t("command.share"),
    Icon: MessagesSquareIcon,
    run: () => navigate(routeHref(["rooms"], { share: `[${chat.ticket.reference}](${link})` })),
  }),
  pushTexts: { roomMention: t("roomMention"), directMessage: t("directMessage") },
};
