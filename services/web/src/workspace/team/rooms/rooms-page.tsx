// The list of team rooms and direct messages, beside the open one.

import type { EnsureRoomRequest } from "@frontdesk/client/api";
import { HashIcon, MessagesSquareIcon, PlusIcon } from "lucide-preact";
import { useEffect, useState } from "preact/hooks";
import { useOtherColleagues } from "../../conversations/composer/mention-picker";
import { EmptyState, LoadFailure, Loading, Picker } from "../../kit";
import { navigate, routeHref, useRoute } from "../../navigation/router";
import { useTeam, useWorkspace } from "../../store/use-workspace";
import { AgentAvatar } from "../agents/agent-avatar";
import { getRoomList } from "./room-list";
import { RoomPane } from "./room-pane";
import { t } from "./texts";
import "../../../ui/thread/messages.css";
import "../../conversations/composer/composer.css";
import "./rooms.css";

export default function RoomsPage() {
  const store = useWorkspace();
  const { path, query } = useRoute();
  const { all, error, reload } = getRoomList(store);
  const share = query.get("share") ?? undefined;
  const room = all?.find(({ roomId }) => roomId === path[0]);
  const listed = all?.filter((one) => !one.colleagueId || one.lastSeq || one === room);
  listed?.sort((a, b) => Number(!!a.colleagueId) - Number(!!b.colleagueId));
  const isRestricted = store.mayEdit && !store.mayPick;
  useTeam();
  const [text, setText] = useState("");
  const colleagues = useOtherColleagues(text, false);
  useEffect(() => void reload(), []);
  const open = (request: EnsureRoomRequest) =>
    store.attempt(async () => {
      const { roomId } = await store.call("EnsureRoom", request);
      await reload();
      navigate(routeHref(["rooms", roomId], { share }));
    });
  return (
    <div class="rooms">
      <h1 class="visually-hidden">{t("rooms")}</h1>
      <nav class="side-nav" aria-label={t("rooms")}>
        <Picker
          label={t("new")}
          placeholder={t("newHint")}
          Icon={PlusIcon}
          options={colleagues.map(({ id, name }) => ({ value: id, label: name }))}
          onType={setText}
          onPick={(colleagueId) => open({ colleagueId })}
          create={isRestricted ? undefined : (name) => open({ name })}
        >
          {t("new")}
        </Picker>
        {all || error ? <LoadFailure error={error} reload={reload} /> : <Loading />}
        {listed?.map(({ roomId, name, colleagueId: id, unreadCount = 0, alertSeq }) => (
          <a
            key={roomId}
            class="nav-item"
            href={routeHref(["rooms", roomId], { share })}
            aria-current={roomId === path[0] ? "page" : undefined}
          >
            {id ? <AgentAvatar store={store} agent={{ id, name }} size="xs" /> : <HashIcon />}
            <span class="grow truncated">{name}</span>
            <span class="count" data-tone={alertSeq ? "accent" : undefined}>
              {unreadCount || ""}
            </span>
          </a>
        ))}
      </nav>
      {room && <RoomPane key={room.roomId} {...room} />}
      {all && !room && (
        <EmptyState
          title={t(path[0] ? "gone" : share ? "shareHint" : "choose")}
          Icon={MessagesSquareIcon}
        />
      )}
    </div>
  );
}
