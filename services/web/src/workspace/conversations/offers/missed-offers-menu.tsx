// The rail's list of the offers that the agent did not answer in time.

import { MessageCircleOffIcon } from "lucide-preact";
import { Menu } from "../../kit";
import { PAGE_LANGUAGE } from "../../language/page-language";
import { conversationHref } from "../../navigation/router";
import { useWorkspace } from "../../store/use-workspace";
import { t } from "../../texts";

const TIME_FORMAT = new Intl.DateTimeFormat(PAGE_LANGUAGE, { timeStyle: "short" });

export function MissedOffersMenu() {
  const { offerList } = useWorkspace();
  const items = offerList.missedChats.map(({ conversationId, name, preview, atMs }) => ({
    label: `${TIME_FORMAT.format(new Date(atMs).getTime() || 0)} · ${name}`,
    hint: preview,
    href: conversationHref(conversationId),
    run: () => offerList.forgetMissedChat(conversationId),
  }));
  if (items.length === 0) return null;
  const clear = { label: t("clearList"), run: () => items.map((item) => item.run()) };
  return (
    <Menu
      class="rail-item icon-button"
      label={t("missedOffers")}
      Icon={MessageCircleOffIcon}
      placement="right-start"
      items={[...items, "separator", clear]}
    >
      <span class="visually-hidden">{t("missedOffers")}</span>
      <span class="count" data-tone="bad">
        {items.length}
      </span>
    </Menu>
  );
}
