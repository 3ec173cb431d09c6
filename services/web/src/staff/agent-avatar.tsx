// An agent's picture. The initials show until it has loaded, and when the agent has none.

import type { Participant } from "@frontdesk/client/staff";
import { useState } from "preact/hooks";
import { Avatar } from "../ui/avatar";
import type { StaffStore } from "./staff-store";

export function AgentAvatar({
  store,
  agent,
}: {
  store: StaffStore;
  agent: Participant | undefined;
}) {
  const [loadedUrl, setLoadedUrl] = useState<string>();
  const url = agent?.id && store.site && getPictureUrl(store, agent.id);
  return (
    <span class="agent-avatar">
      <Avatar name={agent?.name} />
      {url && (
        <img src={url} alt="" data-loaded={loadedUrl === url} onLoad={() => setLoadedUrl(url)} />
      )}
    </span>
  );
}

function getPictureUrl({ session, site }: StaffStore, agentId: string): string {
  // `encodeURIComponent` throws at half a surrogate pair, and a real id has only these characters.
  const segment = (id: string) => id.replace(/[^\w.-]/g, "");
  return `${session.baseUrl}/v1/sites/${segment(site)}/agents/${segment(agentId)}/picture`;
}
