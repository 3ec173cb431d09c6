// Watches the page and shows the site's invitations. The loader imports this file only for sites that
// have some. It needs no token, and its counts name no visitor.

import { type InvitationStep, methods } from "@frontdesk/client/api";
import type { Inviter, InviterHost } from "../loader-contract";
import { postAnonymously } from "../post-anonymously";
import { SiteStorage } from "../site-storage";
import { chooseTranslation } from "../widget-texts";
import { InvitationBubble } from "./invitation-bubble";
import { addShowing, type InvitationHistory, resumeHistory, settle } from "./invitation-history";
import {
  chooseVariant,
  decodeInvitationRules,
  findDueRule,
  type InvitationRule,
  type InvitationVariant,
  matchesPage,
} from "./invitation-rules";

/** Polling finds every kind of navigation, without a change to the page's `history`. */
const CHECK_INTERVAL_MS = 500;
/** The stored end of a visit may be this much too early. It saves writes. */
const ACTIVITY_PRECISION_MS = 60_000;

export function startInviter(host: InviterHost): Inviter {
  return host.preview ? createPreviewInviter(host) : new PageInviter(host);
}

function createPreviewInviter(host: InviterHost): Inviter {
  const bubble = new InvitationBubble(
    host,
    () => host.open(),
    () => bubble.show(undefined),
  );
  const update = () => bubble.show(host.isOpen ? undefined : host.preview?.invitation);
  return { update, countStartedChat() {}, forgetPerson() {} };
}

class PageInviter implements Inviter {
  readonly #host: InviterHost;
  readonly #storage: SiteStorage;
  readonly #bubble: InvitationBubble;
  #shown: { rule: InvitationRule; variant: InvitationVariant } | undefined;
  #url = location.href;
  #visibleMs = 0;
  #checkedAtMs = Date.now();
  #wasVisible = !document.hidden;
  #allowsVisitRules = true;
  #isConfirming = false;
  /** After a logout or a failure, nothing is stored or shown until the next address. */
  #isPaused = false;

  constructor(host: InviterHost) {
    this.#host = host;
    this.#storage = new SiteStorage(host.siteKey);
    this.#bubble = new InvitationBubble(
      host,
      () => this.#accept(),
      () => this.#dismiss(),
    );
    setInterval(() => this.update(), CHECK_INTERVAL_MS);
    document.addEventListener("visibilitychange", () => this.update());
  }

  update(): void {
    this.#followPage();
    if (this.#host.isInUse) {
      this.#allowsVisitRules = false;
      this.#host.eventTimesMs.clear();
      this.#shown = undefined;
    }
    this.#bubble.show(this.#shownText);
    if (this.#isPaused || document.hidden) return;
    this.#recordActivity();
    if (!this.#isConfirming && this.#findDueRule()) void this.#confirmAndShow();
  }

  countStartedChat(): void {
    const history = this.#readHistory();
    const awaiting = history.showings.filter(({ awaitsChat }) => awaitsChat);
    for (const { rule, variant } of awaiting) this.#count(rule, variant, "INVITATION_STEP_STARTED");
    if (awaiting.length > 0) this.#writeHistory(settle(history));
  }

  forgetPerson(): void {
    this.#shown = undefined;
    this.#isPaused = true;
  }

  get #rules(): InvitationRule[] {
    return decodeInvitationRules(this.#host.siteDocument.invitations) ?? [];
  }

  get #shownText(): string | undefined {
    return chooseTranslation(this.#shown?.variant.text ?? {}, this.#host.wantedLanguages);
  }

  #followPage(): void {
    const nowMs = Date.now();
    if (this.#wasVisible) this.#visibleMs += Math.max(0, nowMs - this.#checkedAtMs);
    this.#checkedAtMs = nowMs;
    this.#wasVisible = !document.hidden;
    if (location.href === this.#url) return;
    this.#url = location.href;
    this.#visibleMs = 0;
    this.#allowsVisitRules = true;
    this.#isPaused = false;
    if (this.#shown && !matchesPage(this.#shown.rule, this.#url)) this.#shown = undefined;
  }

  /** Stores nothing before the first invitation, unless a rule depends on the number of visits. */
  #recordActivity(): void {
    const stored = this.#storage.read("invitations");
    const countsVisits = (rule: InvitationRule) => rule.min_visits || rule.max_visits;
    if (!stored && !this.#rules.some(countsVisits)) return;
    const nowMs = Date.now();
    const history = resumeHistory(stored, nowMs);
    const isNewVisit = history.activeAtMs === nowMs;
    if (isNewVisit || nowMs - history.activeAtMs >= ACTIVITY_PRECISION_MS)
      this.#writeHistory(history);
  }

  #findDueRule(): InvitationRule | undefined {
    if (this.#shown || this.#host.isInUse) return undefined;
    const view = {
      nowMs: Date.now(),
      url: this.#url,
      language: this.#host.wantedLanguages.find((tag) => tag) ?? "",
      visibleMs: this.#visibleMs,
      allowsVisitRules: this.#allowsVisitRules,
      eventTimesMs: this.#host.eventTimesMs,
    };
    return findDueRule(this.#rules, view, this.#readHistory());
  }

  /** The team may have gone home since the page loaded, so a fresh document decides. */
  async #confirmAndShow(): Promise<void> {
    this.#isConfirming = true;
    if (!(await this.#host.loadDocument())) this.#isPaused = true;
    this.#isConfirming = false;
    const rule = this.#isPaused || document.hidden ? undefined : this.#findDueRule();
    if (rule) this.#show(rule);
  }

  #show(rule: InvitationRule): void {
    const history = this.#readHistory();
    const variant = chooseVariant(rule, history, Math.random());
    const showing = variant && { rule: rule.rule, variant: variant.name, atMs: Date.now() };
    // A browser that cannot remember the invitation would see it on every page.
    this.#isPaused = !showing || !this.#writeHistory(addShowing(history, showing));
    if (!variant || this.#isPaused) return;
    this.#allowsVisitRules = false;
    for (const name of rule.event ?? []) this.#host.eventTimesMs.delete(name);
    this.#count(rule.rule, variant.name, "INVITATION_STEP_SHOWN");
    void this.#host.visits?.then((visits) => visits?.goals.noteGreeting(rule.rule, variant.name));
    this.#shown = variant.text && { rule, variant };
    this.#bubble.show(this.#shownText);
  }

  #accept(): void {
    const text = this.#shownText;
    if (!this.#shown || !text) return;
    const { rule, variant } = this.#shown;
    this.#count(rule.rule, variant.name, "INVITATION_STEP_CLICKED");
    this.#host.invitation = { rule: rule.rule, variant: variant.name, text };
    this.#host.open();
  }

  #dismiss(): void {
    this.#shown = undefined;
    this.#writeHistory({ ...this.#readHistory(), isDismissed: true });
    this.update();
  }

  #count(rule: string, variant: string, step: InvitationStep): void {
    void postAnonymously(this.#host, methods.CountInvitation, { rule, variant, step });
  }

  /** Another tab may have changed the history. */
  #readHistory(): InvitationHistory {
    return resumeHistory(this.#storage.read("invitations"), Date.now());
  }

  /** Returns whether the browser has stored it. */
  #writeHistory(history: InvitationHistory): boolean {
    const text = JSON.stringify({ ...history, activeAtMs: Date.now() });
    this.#storage.write("invitations", text);
    return this.#storage.read("invitations") === text;
  }
}
