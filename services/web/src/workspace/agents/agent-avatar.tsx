// An agent's picture. The initials show until it has loaded, and when the agent has none.

import type { Participant } from "@frontdesk/client/staff";
import { useState } from "preact/hooks";
import { Avatar } from "../../ui/avatar";
import type { StaffStore } from "../store/staff-store";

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

export function getPictureUrl(store: StaffStore, agentId: string): string {
  // `encodeURIComponent` throws at half a surrogate pair, and a real id has only these characters.
  const segment = (id: string) => id.replace(/[^\w.-]/g, "");
  const url = `${store.session.baseUrl}/v1/sites/${segment(store.site)}/agents/${segment(agentId)}/picture`;
  return agentId === store.me.id && store.ownPictureChangedAt
    ? `${url}?${store.ownPictureChangedAt}`
    : url;
}
