// Decides which of the first steps are done. Pure.

import type { SetupStatus } from "@frontdesk/client/api";
import { getAtPath } from "../../document/document-path";
import type { SiteDocument } from "../../document/site-document";

export const SETUP_STEPS = ["install", "mailbox", "hours", "people", "greeting", "chat"] as const;

export type SetupStep = (typeof SETUP_STEPS)[number];

export function findDoneSteps(document: SiteDocument, status: SetupStatus): SetupStep[] {
  const people = (document.agents ?? []).filter(({ bot, disabled }) => !bot && !disabled);
  const isSample = (address: string) => address.endsWith(`@${status.site}.example`);
  const isGreeting = (rule: unknown) =>
    ["visit", "event"].includes(`${getAtPath(rule, ["on"])}`) && !getAtPath(rule, ["disabled"]);
  const isDone: Record<SetupStep, boolean | undefined> = {
    install: status.seenOrigins?.some(({ allowed }) => allowed),
    mailbox: document.email?.addresses?.some(({ address }) => !isSample(address)),
    hours: document.queues?.some(({ hours }) => hours),
    people: people.length > 1 && !people.every(({ email }) => isSample(email)),
    greeting: Array.isArray(document.rules) && document.rules.some(isGreeting),
    chat: status.hasConversations,
  };
  return SETUP_STEPS.filter((step) => isDone[step]);
}
