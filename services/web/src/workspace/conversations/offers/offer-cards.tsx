// Cards that wait for the agent on every page: offers with a countdown, and requests from colleagues.

import "./offers.css";
import type { OfferPush } from "@frontdesk/client/staff";
import { BellOffIcon } from "lucide-preact";
import { useEffect } from "preact/hooks";
import { useCurrentTime } from "../../../ui/observable-store";
import { useOfferedCustomer } from "../../customers/records/use-customer";
import { Avatar, Badge, Button } from "../../kit";
import { foreignLanguage } from "../../knowledge/copilot/chat-facts";
import { formatSeconds } from "../../language/durations";
import { languageName } from "../../language/page-language";
import { keysLabel, useCommands } from "../../navigation/commands";
import { useCustomerName } from "../../store/chat/customer-name";
import { type StaffRequest, staffRequestTitle } from "../../store/incoming/staff-requests";
import { useWorkspace } from "../../store/use-workspace";
import { t } from "../../texts";

export function OfferCards() {
  const { offers, staffRequestList, notifier, agentState } = useWorkspace();
  // Renders every second for the countdown. This also removes expired offers.
  useCurrentTime(1_000, offers.length > 0);
  // A request does not expire, so it can wait for the offers and for the requests before it.
  const request = offers.length === 0 && staffRequestList.requests[0];
  return (
    <section class="offers" aria-label={t("offers")} aria-live="assertive">
      {offers.map((offer, index) => (
        <OfferCard key={offer.offerId} offer={offer} isFirst={index === 0} />
      ))}
      {request && (
        <StaffRequestCard key={request.kind + request.conversationId} request={request} />
      )}
      {notifier.isMutedByBrowser && agentState.status === "AGENT_STATUS_ONLINE" && (
        <Button onClick={() => notifier.ring()}>
          <BellOffIcon /> {t("soundsAreOff")}
        </Button>
      )}
    </section>
  );
}

function OfferCard({ offer, isFirst }: { offer: OfferPush; isFirst: boolean }) {
  const store = useWorkspace();
  useOfferedCustomer(offer);
  const name = useCustomerName(offer.visitor);
  const remainingSeconds = Math.ceil((Date.parse(offer.expiresAt) - store.serverTimeMs()) / 1000);
  const facts = [store.queueTitle(offer.queue), languageName(foreignLanguage(offer.language))];
  const transfer = describeTransfer(offer, store.me.id);
  const answers = [
    { id: "decline", keys: ["alt+d"], run: () => store.declineOffer(offer) },
    { id: "accept", keys: ["alt+a"], run: () => store.acceptOffer(offer) },
  ] as const;
  useCommands(
    t("offers"),
    answers.map((answer) => isFirst && { ...answer, title: t(`offer.${answer.id}`) }),
  );
  return (
    <article class="offer">
      <header>
        <Avatar name={name} />
        <div class="row-text">
          <strong>{name}</strong>
          <span class="caption" aria-live="off">
            {facts.filter(Boolean).join(" · ")}
          </span>
        </div>
        <span class="countdown" role="timer" aria-live="off">
          <Badge tone={remainingSeconds <= 5 ? "bad" : "neutral"}>
            {formatSeconds(remainingSeconds)}
          </Badge>
        </span>
      </header>
      {offer.preview && <p dir="auto">{offer.preview}</p>}
      {transfer && (
        <p class="colleague-note" title={transfer}>
          {transfer}
        </p>
      )}
      <div class="actions">
        {answers.map(({ id, keys, run }) => (
          <Button
            key={id}
            class={id === "accept" ? "primary" : "secondary"}
            data-tooltip={isFirst ? keysLabel(keys[0]) : undefined}
            onClick={run}
          >
            {t(id)}
          </Button>
        ))}
      </div>
    </article>
  );
}

function describeTransfer({ transferredBy, transferNote: note }: OfferPush, ownId = "") {
  if (!transferredBy) return note;
  if (transferredBy.id === ownId) return t("transferCameBack");
  const name = transferredBy.name ?? "";
  return note ? t("transferNote", { name, note }) : t("transferredBy", { name });
}

function StaffRequestCard({ request }: { request: StaffRequest }) {
  const store = useWorkspace();
  const { conversationId, visitorName, queue } = request;
  const isInvitation = request.kind === "invitation";
  const dismiss = () => {
    store.staffRequestList.dismissRequest(request);
    store.notifyChange();
  };
  const open = () => {
    dismiss();
    store.openConversation(conversationId);
  };
  const isRead = !isInvitation && store.chats.selected?.id === conversationId && !document.hidden;
  useEffect(() => void (isRead && dismiss()), [isRead]);
  return (
    <article class="offer staff-request">
      <header>
        <Avatar name={request.colleagueName} />
        <div class="row-text">
          <strong>{staffRequestTitle(request)}</strong>
          <span class="caption">
            {[visitorName, store.queueTitle(queue)].filter(Boolean).join(" · ")}
          </span>
        </div>
      </header>
      {request.text && <p class="colleague-note">{request.text}</p>}
      {request.preview && <p dir="auto">{request.preview}</p>}
      <div class="actions">
        <Button onClick={dismiss}>{t("notNow")}</Button>
        <Button onClick={open}>{t("open")}</Button>
        {isInvitation && (
          <Button class="primary" onClick={() => store.joinChat(conversationId)}>
            {t("join")}
          </Button>
        )}
      </div>
    </article>
  );
}
