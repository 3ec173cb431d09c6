// The conversations offered to this agent. The page rings while there is an offer, and remembers
// the offers that expired unanswered.

import {
  type Decoded,
  decodeDouble,
  decodeId,
  decodeString,
  listDecoder,
  messageDecoder,
} from "@frontdesk/client/decode";
import type { OfferPush } from "@frontdesk/client/staff";
import { readStoredJson, removeStoredKey, writeStoredJson } from "../../../ui/browser-storage";
import type { Notifier } from "../../team/notifications/notifier";
import { t } from "../../texts";
import { getCustomerName } from "../chat/customer-name";

const RING_INTERVAL_MS = 3_000;
const MAX_MISSED_CHATS = 20;
const MISSED_CHATS_KEY = "frontdesk:workspace:missed-chats";

const decodeMissedChat = messageDecoder(
  { conversationId: decodeId, name: decodeString, preview: decodeString, atMs: decodeDouble },
  "conversationId",
  "name",
  "atMs",
);
export type MissedChat = Decoded<typeof decodeMissedChat>;

interface OfferListOptions {
  notifier: Pick<Notifier, "ring" | "notifyAboutRequest">;
  serverTimeMs(): number;
  onChange(): void;
}

export class OfferList {
  readonly #offers = new Map<string, { offer: OfferPush; closeNotification(): void }>();
  readonly #options: OfferListOptions;
  #ringTimer: ReturnType<typeof setInterval> | undefined;
  /** The newest comes first. */
  missedChats =
    readStoredJson("sessionStorage", MISSED_CHATS_KEY, listDecoder(decodeMissedChat)) ?? [];

  constructor(options: OfferListOptions) {
    this.#options = options;
  }

  /** Offers that have not expired by the server's clock. The most urgent comes first. */
  get openOffers(): OfferPush[] {
    return [...this.#offers.values()]
      .map(({ offer }) => offer)
      .filter((offer) => !this.#hasExpired(offer))
      .sort((a, b) => Date.parse(a.expiresAt) - Date.parse(b.expiresAt));
  }

  addOffer(offer: OfferPush): void {
    const closeNotification =
      this.#offers.get(offer.offerId)?.closeNotification ??
      this.#options.notifier.notifyAboutRequest({
        title: t("isWaiting", { name: getCustomerName(offer.visitor) }),
        body: offer.preview ?? "",
        tag: offer.conversationId,
      });
    this.#offers.set(offer.offerId, { offer, closeNotification });
    this.#ringTimer ??= setInterval(() => this.#ringAgain(), RING_INTERVAL_MS);
  }

  removeOffer(offerId: string): void {
    this.#offers.get(offerId)?.closeNotification();
    this.#offers.delete(offerId);
    if (this.#offers.size === 0) {
      clearInterval(this.#ringTimer);
      this.#ringTimer = undefined;
    }
    this.#options.onChange();
  }

  /** Removes an offer that the agent has not answered in time. */
  markAsMissed(offerId: string): void {
    const offer = this.#offers.get(offerId)?.offer;
    if (!offer) return;
    const { conversationId, visitor, preview } = offer;
    const name = getCustomerName(visitor);
    const others = this.missedChats.filter((chat) => chat.conversationId !== conversationId);
    const atMs = this.#options.serverTimeMs();
    this.#setMissedChats([{ conversationId, name, preview, atMs }, ...others]);
    this.removeOffer(offerId);
  }

  forgetMissedChat(conversationId: string): void {
    this.#setMissedChats(this.missedChats.filter((chat) => chat.conversationId !== conversationId));
    this.#options.onChange();
  }

  /** Call this when the agent signs out. */
  clear(): void {
    for (const offerId of this.#offers.keys()) this.removeOffer(offerId);
    removeStoredKey("sessionStorage", MISSED_CHATS_KEY);
  }

  #setMissedChats(chats: MissedChat[]): void {
    this.missedChats = chats.slice(0, MAX_MISSED_CHATS);
    writeStoredJson("sessionStorage", MISSED_CHATS_KEY, this.missedChats);
  }

  #hasExpired(offer: OfferPush): boolean {
    return Date.parse(offer.expiresAt) <= this.#options.serverTimeMs();
  }

  #ringAgain(): void {
    // Without a connection the server cannot report the end of an offer.
    for (const { offer } of this.#offers.values())
      if (this.#hasExpired(offer)) this.markAsMissed(offer.offerId);
    if (this.#offers.size > 0) this.#options.notifier.ring();
  }
}
