// An agent's picture. The initials show until it has loaded, and when the agent has none.

import type { Participant } from "@frontdesk/client/staff";
import type { ComponentProps } from "preact";
import { Avatar } from "../../kit";
import type { StaffStore } from "../../store/staff-store";

interface AgentAvatarProps extends Pick<ComponentProps<typeof Avatar>, "size" | "status"> {
  store: StaffStore;
  agent: Participant | undefined;
}

export function AgentAvatar({ store, agent, ...props }: AgentAvatarProps) {
  // The operator has no account, and an id of zeros.
  const src = agent?.id?.match(/[^0-]/) ? getPictureUrl(store, agent.id) : undefined;
  return <Avatar name={agent?.name} src={src} {...props} />;
}

export function getPictureUrl(store: StaffStore, agentId: string): string {
  // `encodeURIComponent` throws at half a surrogate pair, and a real id has only these characters.
  const segment = (id: string) => id.replace(/[^\w.-]/g, "");
  const url = `${store.session.baseUrl}/v1/sites/${segment(store.site)}/agents/${segment(agentId)}/picture`;
  return agentId === store.me.id && store.ownPictureChangedAt
    ? `${url}?${store.ownPictureChangedAt}`
    : url;
}
