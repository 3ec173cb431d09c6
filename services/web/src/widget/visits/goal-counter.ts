// Remembers the groups that this browser belongs to, and reports its goals for them. Neither the
// storage nor a report names the visitor or a conversation.

import { methods, type RuleVariant } from "@frontdesk/client/api";
import * as decode from "@frontdesk/client/decode";
import type { WidgetHost } from "../loader-contract";
import { postAnonymously } from "../post-anonymously";
import { SiteStorage } from "../site-storage";

export type VisitsHost = Pick<WidgetHost, "baseUrl" | "siteKey" | "siteDocument">;

const MEMBERSHIP_MS = 7 * 86_400_000;
/** The server takes 32 groups, of which `all` is one. */
const MAX_MEMBERSHIPS = 31;
const MAX_STORED_LENGTH = 64 * 1024;

const decodeMembership = decode.messageDecoder({
  rule: decode.decodeString,
  variant: decode.decodeString,
  untilMs: decode.decodeDouble,
  reached: decode.listDecoder(decode.decodeString),
});

export class GoalCounter {
  readonly #host: VisitsHost;
  readonly #storage: SiteStorage;

  constructor(host: VisitsHost) {
    this.#host = host;
    this.#storage = new SiteStorage(host.siteKey);
  }

  noteGreeting(rule: string, variant: string): void {
    this.#join(rule, variant);
    this.#join("", variant === "nothing" ? variant : "greeted");
  }

  /** All tabs get the message at once, so the hidden ones let the visible one count it. */
  noteMessage(from: string, { rule, name: variant = "" }: RuleVariant = {}): void {
    const join = () => (rule ? this.#join(rule, variant) : this.#join("", "chatted"));
    if (!rule && from !== "visitor") return;
    if (!document.hidden) join();
    else document.addEventListener("visibilitychange", join, { once: true });
  }

  reach(goal: string, value: number): void {
    const memberships = this.#readMemberships();
    const groups = memberships.map((membership) => {
      const { rule = "", variant = "", reached = [] } = membership;
      membership.reached = [...new Set([...reached, goal])];
      return { rule, variant, isRepeat: reached.includes(goal) };
    });
    this.#storage.write("goals", memberships[0] ? JSON.stringify(memberships) : "");
    const request = { goal, value, groups: [{ variant: "all" }, ...groups] };
    void postAnonymously(this.#host, methods.CountGoal, request);
  }

  /** A browser stays with the first variant of a rule that it got. */
  #join(rule: string, variant: string): void {
    const memberships = this.#readMemberships();
    const isMember = memberships.some(
      (one) => one.rule === rule && (rule || one.variant === variant),
    );
    if (isMember || memberships.length >= MAX_MEMBERSHIPS || !this.#host.siteDocument.goals?.[0])
      return;
    memberships.push({ rule, variant, untilMs: Date.now() + MEMBERSHIP_MS });
    const text = JSON.stringify(memberships);
    this.#storage.write("goals", text);
    // A browser that cannot remember the group would join it again and again.
    if (this.#storage.read("goals") === text)
      void postAnonymously(this.#host, methods.CountGoal, { groups: [{ rule, variant }] });
  }

  #readMemberships() {
    const decoder = decode.listDecoder(decodeMembership);
    const stored = decode.decodeJson(this.#storage.read("goals"), decoder, MAX_STORED_LENGTH);
    return (stored ?? []).filter(({ untilMs = 0 }) => untilMs > Date.now());
  }
}
