// The site's messengers, and the kinds that it can add. They are saved at once, outside the document.

import { useEffect } from "preact/hooks";
import { ChannelIcon, kindTitle, reloadChannels } from "../../../channels/messengers/site-channels";
import { useQuery, useStaffStore } from "../../../store/use-workspace";
import { ItemRow } from "../../conversations/rules/list-parts";
import { Card, LoadFailure, Loading, Page } from "../../kit";
import { settingsHref } from "../../routing";
import { t as common } from "../../texts";
import { ChannelBadge, ChannelPage } from "./channel-page";
import { t } from "./texts";
import "./channels.css";

const STATE_INTERVAL_MS = 5_000;

/** `rest` is the name of a channel, or `new.KIND`. */
export default function ChannelsPage({ rest }: { rest: string }) {
  const store = useStaffStore();
  const kinds = useQuery("ListChannelKinds", {});
  const list = useQuery("ListChannels", {}, { intervalMs: STATE_INTERVAL_MS });
  useEffect(() => () => void reloadChannels(store), []);
  const channels = list.data?.channels ?? [];
  const deleted = list.data?.deletedChannels ?? {};
  const saved = channels.find(({ name }) => name === rest);
  const kind = kinds.data?.kinds?.find(
    ({ kind }) => kind === saved?.kind || rest === `new.${kind}`,
  );
  if (kind && list.data)
    return <ChannelPage key={rest} {...{ kind, saved, channels, deleted }} reload={list.reload} />;
  return (
    <Page title={common("page.channels")} description={t("description")}>
      {kinds.isLoading || list.isLoading ? (
        <Loading />
      ) : (
        <LoadFailure {...(list.error ? list : kinds)} />
      )}
      {channels.length > 0 && (
        <Card>
          <ul class="card-rows">
            {channels.map((channel) => (
              <ItemRow
                key={channel.name}
                route={`channels/${channel.name}`}
                path={["channels"]}
                leading={<ChannelIcon kind={channel.kind} />}
                title={channel.title ?? ""}
                summary={channel.error ?? channel.account ?? kindTitle(channel.kind)}
              >
                <ChannelBadge {...channel} />
              </ItemRow>
            ))}
          </ul>
        </Card>
      )}
      <Card title={t("add")}>
        <div class="rule-templates channel-kinds">
          {kinds.data?.kinds?.map(({ kind }) => (
            <a key={kind} href={settingsHref(`channels/new.${kind}`)}>
              <ChannelIcon kind={kind} />
              <strong>{kindTitle(kind)}</strong>
              <span class="muted">{t.optional(`about.${kind}`)}</span>
            </a>
          ))}
        </div>
      </Card>
    </Page>
  );
}
