// One page of a room's messages. It loads again after each change, so erased messages disappear.

import type { Room, RoomMessage } from "@frontdesk/client/api";
import { ArrowLeftIcon, PencilIcon, Trash2Icon, UserPlusIcon } from "lucide-preact";
import { useEffect, useState } from "preact/hooks";
import { formatDay, formatTimeOfDay } from "../../../ui/format";
import { MessageText } from "../../../ui/text/markdown-text";
import { useThreadScroll } from "../../../ui/thread/thread-scroll";
import {
  bindText,
  ConfirmButton,
  EmptyState,
  FormDialog,
  IconButton,
  Labeled,
  LoadFailure,
  Loading,
  Picker,
  useSeenVersion,
} from "../../kit";
import { PAGE_LANGUAGE } from "../../language/page-language";
import { navigate, usePageTitle, useRoute } from "../../navigation/router";
import { describeFailure } from "../../problems/problem-texts";
import { useQuery, useStaffStore, useWorkspace } from "../../store/use-workspace";
import { AgentAvatar } from "../agents/agent-avatar";
import { closeWorkerNotifications } from "../notifications/service-worker";
import { RoomComposer } from "./room-composer";
import { getRoomList } from "./room-list";
import { t } from "./texts";

const PAGE_SIZE = 100;

export function RoomPane(room: Room) {
  const { roomId = "", name, colleagueId } = room;
  const store = useStaffStore();
  const beforeSeq = Number(useRoute().query.get("before")) || 0;
  const deleteRoom = () => store.call("DeleteRoom", { roomId }).then(() => navigate("#/rooms"));
  usePageTitle(name);
  return (
    <section class="room" data-full-screen>
      <header class="pane-header">
        <IconButton label={t("rooms")} Icon={ArrowLeftIcon} onClick={() => navigate("#/rooms")} />
        <h2 class="grow truncated">{name}</h2>
        {store.isSupervisor && !colleagueId && <MemberPicker roomId={roomId} />}
        {store.isSupervisor && !colleagueId && <RenameButton {...room} />}
        {store.isSupervisor && !colleagueId && <DeleteButton kind="room" run={deleteRoom} />}
      </header>
      <RoomLog key={beforeSeq} room={room} beforeSeq={beforeSeq} />
      <RoomComposer {...room} />
    </section>
  );
}

/** A team without restricted agents never sees it. */
function MemberPicker({ roomId }: { roomId: string }) {
  const store = useStaffStore();
  const { data, reload } = useQuery("ListRoomMembers", { roomId });
  const agents = data?.restrictedAgents ?? [];
  if (agents.length === 0) return null;

  const memberIds = agents.flatMap((agent) => (agent.isMember && agent.colleagueId) || []);
  const toggle = (colleagueId: string) =>
    store.attempt(async () => {
      const isMember = !memberIds.includes(colleagueId);
      await store.call("SetRoomMember", { roomId, colleagueId, isMember });
      reload();
    });
  return (
    <Picker
      label={t("members")}
      class="icon-button"
      Icon={UserPlusIcon}
      options={agents.map(({ colleagueId = "", name = "" }) => ({
        value: colleagueId,
        label: name,
      }))}
      value={memberIds}
      onPick={toggle}
    />
  );
}

function RenameButton({ roomId, name: savedName = "" }: Room) {
  const store = useStaffStore();
  const [name, setName] = useState<string>();
  const readName = async () => {
    const { rooms } = await store.call("ListRooms", {});
    const text = rooms?.find((room) => room.roomId === roomId)?.name ?? "";
    return { version: text, text };
  };
  const edit = useSeenVersion(savedName, readName, name !== undefined);
  return (
    <>
      <IconButton label={t("rename")} Icon={PencilIcon} onClick={() => setName(savedName)} />
      {name !== undefined && (
        <FormDialog
          title={t("rename")}
          canSubmit={name.trim() !== ""}
          submit={() =>
            edit.save((expectedName) => store.call("RenameRoom", { roomId, name, expectedName }))
          }
          describeError={describeFailure}
          close={() => setName(undefined)}
        >
          <Labeled label={t("name")}>
            <input autofocus maxLength={80} {...bindText(name, setName)} />
          </Labeled>
          {edit.conflict}
        </FormDialog>
      )}
    </>
  );
}

function RoomLog({ room, beforeSeq }: { room: Room; beforeSeq: number }) {
  const rooms = getRoomList(useWorkspace());
  const request = { roomId: room.roomId, beforeSeq, markRead: !document.hidden };
  const page = useQuery("ReadRoom", request, { deps: [room.lastSeq, room.erasureCount] });
  const messages = page.data?.messages?.toReversed() ?? [];
  const newMessage = messages.at(-1)?.seq;
  const { scroller, onScroll } = useThreadScroll({ opensAt: "end", newMessage });
  const hasEarlier = messages.length === PAGE_SIZE && messages[0]?.seq !== 1;
  const href = `#/rooms/${room.roomId}`;
  useEffect(() => {
    if (room.unreadCount && page.data) void rooms.reload();
    if (!document.hidden) void closeWorkerNotifications(href);
  }, [page.data]);
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: the keyboard must be able to scroll it.
    <div ref={scroller} class="message-scroller" onScroll={onScroll} tabIndex={0}>
      <div role="log" aria-label={room.name} onClickCapture={keepOwnLinksInTab}>
        {hasEarlier && <a href={`${href}?before=${messages[0]?.seq}`}>{t("earlier")}</a>}
        {page.data && messages.length === 0 && <EmptyState title={t("empty")} />}
        {messages.map((message) => (
          <RoomLine key={message.seq} room={room} {...message} />
        ))}
        {beforeSeq > 0 && <a href={href}>{t("latest")}</a>}
      </div>
      {page.data || page.error ? <LoadFailure {...page} /> : <Loading />}
    </div>
  );
}

function keepOwnLinksInTab({ target }: MouseEvent): void {
  const link = (target as Element).closest("a");
  if (link?.href.startsWith(new URL("#/", location.href).href)) link.target = "";
}

function RoomLine({ room, seq, author = {}, ...message }: RoomMessage & { room: Room }) {
  const store = useStaffStore();
  const atMs = Date.parse(message.sentAt ?? "");
  const mayDelete = author.id === store.me.id || (store.isSupervisor && !room.colleagueId);
  const deleteMessage = () => store.call("DeleteRoomMessage", { roomId: room.roomId, seq });
  return (
    <article data-mentions-me={message.addressesCaller && !room.colleagueId}>
      <AgentAvatar store={store} agent={author} />
      <div class="grow">
        <strong>{author.name}</strong>{" "}
        <time class="caption">
          {formatDay(atMs, PAGE_LANGUAGE)} {formatTimeOfDay(atMs, PAGE_LANGUAGE)}
        </time>
        <MessageText text={message.text ?? ""} by={author} />
      </div>
      {mayDelete && <DeleteButton kind="message" run={deleteMessage} />}
    </article>
  );
}

function DeleteButton({ kind, run }: { kind: "room" | "message"; run(): Promise<unknown> }) {
  const store = useStaffStore();
  const texts = { label: t(`delete.${kind}`), submitLabel: t("forGood") };
  const submit = () => store.attempt(run);
  return <ConfirmButton danger class="icon-button" Icon={Trash2Icon} {...texts} submit={submit} />;
}
