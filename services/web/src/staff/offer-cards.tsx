// Cards that wait for the agent: offers with a countdown, and requests from colleagues.

import type { OfferPush } from "@frontdesk/client/staff";
import { formatElapsedTime } from "../ui/format";
import { useCurrentTime } from "../ui/observable-store";
import type { StaffRequest } from "./staff-requests";
import type { StaffStore } from "./staff-store";

export function OfferCards({ store }: { store: StaffStore }) {
  // Renders every second for the countdown. This also removes expired offers.
  useCurrentTime(1_000, true);
  return (
    <section class="offers" aria-label="Offers" aria-live="assertive">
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
        <strong>{offer.visitor?.name || "New visitor"}</strong>
        <span class="countdown" role="timer" aria-live="off" data-urgent={remainingSeconds <= 5}>
          {remainingSeconds} s
        </span>
      </header>
      {offer.preview && (
        <p class="message-preview" dir="auto">
          {offer.preview}
        </p>
      )}
      {offer.transferNote && <p class="colleague-note">{offer.transferNote}</p>}
      <p class="muted">
        {[offer.queue, offer.language, `waiting ${shortWaitText(waitedMs)}`]
          .filter(Boolean)
          .join(" · ")}
      </p>
      <div class="actions">
        <button
          type="button"
          class="secondary"
          title={isFirst ? "Alt+D" : undefined}
          onClick={() => void store.declineOffer(offer)}
        >
          Decline
        </button>
        <button
          type="button"
          class="primary"
          title={isFirst ? "Alt+A" : undefined}
          onClick={() => void store.acceptOffer(offer)}
        >
          Accept
        </button>
      </div>
    </article>
  );
}

function StaffRequestCard({ store, request }: { store: StaffStore; request: StaffRequest }) {
  const isInvitation = request.kind === "invitation";
  return (
    <article class="offer staff-request">
      <header>
        <strong>
          {request.colleagueName} {isInvitation ? "asks you to join" : "mentions you"}
        </strong>
      </header>
      {request.text && <p class="colleague-note">{request.text}</p>}
      {request.preview && (
        <p class="message-preview" dir="auto">
          {request.preview}
        </p>
      )}
      {isInvitation && (
        <p class="muted">{[request.visitorName, request.queue].filter(Boolean).join(" · ")}</p>
      )}
      <div class="actions">
        <button type="button" class="secondary" onClick={() => store.dismissStaffRequest(request)}>
          Not now
        </button>
        <button type="button" class="secondary" onClick={() => store.openStaffRequest(request)}>
          Open
        </button>
        {isInvitation && (
          <button
            type="button"
            class="primary"
            onClick={() => void store.joinChat(request.conversationId)}
          >
            Join
          </button>
        )}
      </div>
    </article>
  );
}

/** Formats a waiting time for a list. */
export function shortWaitText(ms: number): string {
  return ms < 60_000 ? "<1 m" : formatElapsedTime(ms);
}
