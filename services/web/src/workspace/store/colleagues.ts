// Finds colleagues. The workspace knows all of a small team, and asks the server about a large one.

import type { AgentState, Participant, Team } from "@frontdesk/client/staff";
import { useEffect, useState } from "preact/hooks";
import type { StaffStore } from "./staff-store";
import { isWellFormedId, useWorkspace } from "./use-workspace";

export const TYPING_PAUSE_MS = 150;
/** No name is longer. */
export const MAX_NAME_QUERY_LENGTH = 80;
/** As in the schema. */
const MAX_REQUESTED_IDS = 50;
const LARGE_TEAM_SPREAD_MS = 60_000;

/** The results of all searches, by id. */
const foundColleagues = new Map<string | undefined, Participant | undefined>();

type TeamMember = AgentState & { isCollaborator?: boolean };

function listMembers({
  agents = [],
  offlineAgents = [],
  collaboratorIds = [],
}: Team = {}): TeamMember[] {
  const asOffline = (agent: Participant): TeamMember => ({
    agent,
    status: "AGENT_STATUS_OFFLINE",
    isCollaborator: collaboratorIds.includes(agent.id ?? ""),
  });
  return [...agents, ...offlineAgents.map(asOffline)];
}

/** In a large team, it knows only the colleagues that a hook of this file has loaded. */
export function findColleague(store: StaffStore, id: string | undefined): Participant | undefined {
  if (id === store.me.id) return store.me;
  const listed = listMembers(store.team).find(({ agent }) => agent?.id === id);
  return listed?.agent ?? foundColleagues.get(id);
}

/** The last answer stays while the next one loads. A small team needs none. */
function useTeamSearch(listTeam: { query?: string; agentIds?: string[] } | undefined) {
  const store = useWorkspace();
  const [found, setFound] = useState<Team>();
  const key = store.team?.hasMore && JSON.stringify(listTeam);

  useEffect(() => {
    if (!key || !listTeam) return;
    let isCurrent = true;
    const timer = setTimeout(async () => {
      const team = (await store.actions.sendUntilAnswered({ listTeam }))?.team;
      for (const { agent } of listMembers(team)) foundColleagues.set(agent?.id, agent);
      if (isCurrent) setFound(team);
    }, TYPING_PAUSE_MS);
    return () => {
      isCurrent = false;
      clearTimeout(timer);
    };
  }, [key, store.welcome]);
  return key ? found : undefined;
}

/** The most available first. The caller must still filter them by the text. */
export function useColleagues(text: string): TeamMember[] {
  const { team } = useWorkspace();
  const query = [...text.trim()].slice(0, MAX_NAME_QUERY_LENGTH).join("");
  return listMembers(useTeamSearch(query ? { query } : undefined) ?? team);
}

/** Loads these colleagues for `findColleague`. */
export function useColleagueNames(ids: readonly (string | undefined)[]): void {
  const agentIds = ids.flatMap((id) => (id && isWellFormedId(id) ? id : []));
  useTeamSearch(agentIds[0] ? { agentIds: agentIds.slice(0, MAX_REQUESTED_IDS) } : undefined);
}

/** A delay for a call that all workspaces of the site would otherwise make at the same moment. */
export function spreadOverTeamMs({ team }: StaffStore): number {
  return team?.hasMore ? Math.random() * LARGE_TEAM_SPREAD_MS : 0;
}
