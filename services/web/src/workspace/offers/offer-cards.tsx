// Cards that wait for the agent: offers with a countdown, and requests from colleagues.

import type { OfferPush } from "@frontdesk/client/staff";
import { Button } from "../../ui/buttons";
import { useCurrentTime } from "../../ui/observable-store";
import { formatSeconds, shortWaitText } from "../durations";
import { shortcutLabel } from "../shortcut-keys";
import { type StaffRequest, staffRequestTitle } from "../store/staff-requests";
import type { StaffStore } from "../store/staff-store";
import { t } from "../texts";
import { languageName } from "../thread/staff-notices";

export function OfferCards({ store }: { store: StaffStore }) {
  // Renders every second for the countdown. This also removes expired offers.
  useCurrentTime(1_000, true);
  return (
    <section class="offers" aria-label={t("offers")} aria-live="assertive">
      {store.offers.map((offer, index) => (
        <OfferCard key={offer.offerId} store={store} offer={offer} isFirst={index === 0} />
      ))}
      {store.staffRequests.map((request) => (
        <StaffRequestCard
          key={`${request.kind}${request.conversationId}`}
          store={store}
          request={request}
        />
      ))}
    </section>
  );
}

interface OfferCardProps {
  store: StaffStore;
  offer: OfferPush;
  isFirst: boolean;
}

function OfferCard({ store, offer, isFirst }: OfferCardProps) {
  const remainingSeconds = Math.ceil((Date.parse(offer.expiresAt) - store.serverTimeMs()) / 1000);
  const waitedMs = offer.waitingSince ? store.serverTimeMs() - Date.parse(offer.waitingSince) : 0;
  return (
    <article class="offer">
      <header>
        <strong>{offer.visitor?.name || t("newVisitor")}</strong>
        <span class="countdown" role="timer" aria-live="off" data-urgent={remainingSeconds <= 5}>
          {formatSeconds(remainingSeconds)}
        </span>
      </header>
      {offer.preview && (
        <p class="message-preview" dir="auto">
          {offer.preview}
        </p>
      )}
      {offer.transferNote && <p class="colleague-note">{offer.transferNote}</p>}
      <p class="muted">
        {[
          store.queueTitle(offer.queue),
          languageName(offer.language),
          t("waitingFor", { time: shortWaitText(waitedMs) }),
        ]
          .filter(Boolean)
          .join(" · ")}
      </p>
      <div class="actions">
        <Button
          title={isFirst ? shortcutLabel("D") : undefined}
          onClick={() => void store.declineOffer(offer)}
        >
          {t("decline")}
        </Button>
        <Button
          class="primary"
          title={isFirst ? shortcutLabel("A") : undefined}
          onClick={() => void store.acceptOffer(offer)}
        >
          {t("accept")}
        </Button>
      </div>
    </article>
  );
}

function StaffRequestCard({ store, request }: { store: StaffStore; request: StaffRequest }) {
  const isInvitation = request.kind === "invitation";
  return (
    <article class="offer staff-request">
      <header>
        <strong>{staffRequestTitle(request)}</strong>
      </header>
      {request.text && <p class="colleague-note">{request.text}</p>}
      {request.preview && (
        <p class="message-preview" dir="auto">
          {request.preview}
        </p>
      )}
      {isInvitation && (
        <p class="muted">
          {[request.visitorName, store.queueTitle(request.queue)].filter(Boolean).join(" · ")}
        </p>
      )}
      <div class="actions">
        <Button onClick={() => store.dismissStaffRequest(request)}>{t("notNow")}</Button>
        <Button onClick={() => store.openStaffRequest(request)}>{t("open")}</Button>
        {isInvitation && (
          <Button class="primary" onClick={() => void store.joinChat(request.conversationId)}>
            {t("join")}
          </Button>
        )}
      </div>
    </article>
  );
}
