// The composer's line for a messenger: its reply window, its limits, its templates, and the link
// that joins a customer's records.

import { Link2Icon } from "lucide-preact";
import { useEffect, useState } from "preact/hooks";
import { useCurrentTime } from "../../../ui/observable-store";
import { Button, Menu } from "../../kit";
import type { ChatProps } from "../../store/chat-props";
import { useQuery } from "../../store/use-workspace";
import { readDelivery } from "./deliveries";
import { describeLength, describeWindow } from "./reply-limits";
import { ChannelIcon, channelTitle, findChannel, reloadChannels } from "./site-channels";
import { TemplateDialog } from "./template-dialog";
import { t } from "./texts";

type DestinationProps = ChatProps & { name: string; insert(text: string): void };

export default function MessengerDestination(props: DestinationProps) {
  const { store, chat, name } = props;
  const [channel, title] = [findChannel(name), channelTitle(name)];
  const [isChecked, setChecked] = useState(false);
  const [showsTemplates, setShowsTemplates] = useState(false);
  const deliveries = chat.events.map(readDelivery).filter((one) => one !== undefined);
  const deps = [deliveries.length, chat.events.findLast((event) => event.message)?.seq];
  const request = channel && { conversationId: chat.id };
  const limits = useQuery("GetReplyWindow", request, { deps }).data ?? {};
  useCurrentTime(15_000);
  useEffect(() => {
    void reloadChannels(store).then(() => setChecked(true));
  }, [deliveries.at(-1)?.problem]);
  const { text, warns } = describeWindow(limits, store.serverTimeMs());
  const problem = channel
    ? channel.error && t("broken", { count: 1, names: title })
    : isChecked && t("removed", { name: title });
  const facts = [title, text, describeLength(limits, chat.draft)];
  return (
    <div class="messenger-destination">
      <p id="reply-destination" data-warns={warns || Boolean(problem)}>
        <ChannelIcon name={name} />
        <span>{problem || facts.filter(Boolean).join(" · ")}</span>
      </p>
      {limits.hasTemplates && !limits.isOptedOut && (
        <Button
          class={`${warns ? "secondary" : "ghost"} small`}
          onClick={() => setShowsTemplates(true)}
        >
          {t("template")}
        </Button>
      )}
      {channel && <CustomerLinkMenu {...props} />}
      {showsTemplates && <TemplateDialog {...props} close={() => setShowsTemplates(false)} />}
    </div>
  );
}

function CustomerLinkMenu({ store, chat, insert }: DestinationProps) {
  const items = (["emailUrl", "pageUrl", "code"] as const).map((way) => ({
    label: t(`link.${way}`),
    run: () =>
      store.attempt(async () => {
        const link = await store.call("CreateCustomerLink", { conversationId: chat.id });
        // Messengers do not open the subject of a `mailto:` link.
        const address = link.emailUrl?.split(/[:?]/)[1] ?? "";
        if (link[way]) insert(t(`invitation.${way}`, { ...link, address }));
        else store.showToast(t(way === "emailUrl" ? "needsEmail" : "needsWebSite"));
      }),
  }));
  return (
    <Menu label={t("continueElsewhere")} class="icon-button small" Icon={Link2Icon} items={items} />
  );
}
