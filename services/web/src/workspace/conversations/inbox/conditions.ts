// The conditions that the filter offers, and their words.

import type { Company } from "@frontdesk/client/api";
import type { AgentState, ConversationState } from "@frontdesk/client/staff";
import { channelTitle, listChannelNames } from "../../channels/messengers/site-channels";
import { PAGE_LANGUAGE } from "../../language/page-language";
import { customerCache } from "../../store/chat/customer-name";
import { findColleague } from "../../store/colleagues";
import type { StaffStore } from "../../store/staff-store";
import { agentName } from "../../team/agents/agent-name";
import { OUTCOMES, outcomeName } from "../tickets/outcomes";
import { titleOf } from "../tickets/ticket-texts";
import type { Condition, ConditionName } from "./list-query";
import { t } from "./texts";

export function listByName(staff: AgentState[]): { id: string; name: string }[] {
  return staff
    .map(({ agent }) => ({ id: agent?.id ?? "", name: agentName(agent) }))
    .sort((a, b) => a.name.localeCompare(b.name));
}

export function listTags(rows: ConversationState[]): string[] {
  return [...new Set(rows.flatMap((row) => row.tags ?? []))].sort();
}

export function offerConditions(
  store: StaffStore,
  rows: ConversationState[],
  staff: AgentState[],
  companies: Company[],
  tags: string[],
): Condition[] {
  const colleagues = listByName(staff).flatMap(({ id }) => (id === store.me.id ? [] : id));
  const midnight = (daysAgo: number) =>
    new Date(new Date().setHours(-24 * daysAgo, 0, 0, 0)).toJSON();
  const offered: Partial<Record<ConditionName, string[]>> = {
    needsAttention: ["true"],
    queue: store.team?.queues ?? [],
    channel: [...new Set([...listChannelNames(), ...rows.flatMap((row) => row.channel ?? [])])],
    priority: store.welcome?.priorities?.map(({ name }) => name) ?? [],
    sla: ["SLA_STATE_RUNNING", "SLA_STATE_MET", "SLA_STATE_MISSED"],
    state: ["LISTED_STATE_OPEN", "LISTED_STATE_SNOOZED", "LISTED_STATE_RESOLVED"],
    assignee: ["me", "none", ...colleagues],
    companyId: companies.map(({ companyId = "" }) => companyId),
    tags,
    ratings: ["1", "2", "3", "4", "5", "0"],
    outcome: [...OUTCOMES],
    startedFrom: [0, 7, 30].map(midnight),
    startedBefore: [0, 7, 30].map(midnight),
  };
  return Object.entries(offered).flatMap(([name, values]) =>
    values.map((value): Condition => [name as ConditionName, value]),
  );
}

/** Such as "Queue", "Billing" and "Queue: Billing". */
export function describeCondition(
  store: StaffStore,
  condition: Condition,
  companies: Company[] = [],
) {
  const name = t.optional(`filter.${condition[0]}`) ?? "";
  const value =
    t.optional(`value.${condition.join(".")}`) ?? valueText(store, condition, companies);
  return { name, value, text: value ? t("condition", { name, value }) : name };
}

function valueText(
  store: StaffStore,
  [name, value]: Condition,
  companies: Company[],
): string | undefined {
  switch (name) {
    case "queue":
      return store.queueTitle(value);
    case "outcome":
      return outcomeName(value);
    case "channel":
      return channelTitle(value);
    case "priority":
      return titleOf(
        store.welcome?.priorities?.find((one) => one.name === value) ?? { name: value },
      );
    case "assignee":
    case "follower":
    case "mentioned": {
      const colleague = findColleague(store, value);
      return value === "me" ? t("me") : colleague && agentName(colleague);
    }
    case "companyId":
      return companies.find(({ companyId }) => companyId === value)?.name;
    case "customerId":
      return customerCache.get(value)?.displayName;
    case "startedFrom":
    case "startedBefore": {
      const time = new Date(value);
      const timeStyle = time.getHours() || time.getMinutes() ? "short" : undefined;
      return time.toLocaleString(PAGE_LANGUAGE, { dateStyle: "medium", timeStyle });
    }
    default:
      return name === "needsAttention" || name === "phases" ? undefined : value;
  }
}
