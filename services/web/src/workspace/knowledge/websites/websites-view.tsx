// Takes the address of a help site, and shows each website with its last crawl.

import type { CrawlWebsiteRequest, Website } from "@frontdesk/client/api";
import { useEffect, useState } from "preact/hooks";
import {
  Button,
  bindText,
  Card,
  Form,
  FormDialog,
  LoadFailure,
  Menu,
  Notice,
  ProblemText,
  useUnloadWarning,
} from "../../kit";
import { describeTime } from "../../language/dates";
import { routeHref } from "../../navigation/router";
import { describeFailure } from "../../problems/problem-texts";
import { useQuery, useStaffStore } from "../../store/use-workspace";
import { CrawlFailure, CrawlReport } from "./crawl-report";
import { t } from "./texts";
import "./websites.css";

const POLL_INTERVAL_MS = 2_000;

export default function WebsitesView() {
  const [intervalMs, setIntervalMs] = useState(0);
  const list = useQuery("ListWebsites", {}, { intervalMs });
  const websites = list.data?.websites ?? [];
  const isCrawling = websites.some(({ crawling }) => crawling);
  useEffect(() => setIntervalMs(isCrawling ? POLL_INTERVAL_MS : 0), [isCrawling]);

  return (
    <>
      <AddressCard reload={list.reload} />
      <LoadFailure {...list} />
      {websites.map((website) => (
        <WebsiteCard key={website.url} website={website} reload={list.reload} />
      ))}
    </>
  );
}

function AddressCard({ reload }: { reload(): void }) {
  const store = useStaffStore();
  const [url, setUrl] = useState("");
  const [problem, setProblem] = useState("");
  useUnloadWarning(url !== "");
  const submit = async () => {
    setProblem("");
    try {
      await store.call("CrawlWebsite", { url });
      setUrl("");
      reload();
    } catch (error) {
      setProblem(describeFailure(error));
    }
  };

  return (
    <Card title={t("enter")} description={t("enterHelp")}>
      <Form class="cluster" submit={submit}>
        <input
          required
          class="grow"
          type="text"
          inputMode="url"
          placeholder="help.example.com"
          aria-label={t("address")}
          {...bindText(url, setUrl)}
        />
        <button type="submit" class="primary">
          {t("read")}
        </button>
      </Form>
      {problem && (
        <div role="alert">
          <ProblemText>{problem}</ProblemText>
        </div>
      )}
    </Card>
  );
}

function WebsiteCard({ website, reload }: { website: Website; reload(): void }) {
  const { url = "", crawling, failure, copy, sourceCount = 0, progress = 0 } = website;
  const time = describeTime(website.crawledAt);
  const next = (
    <a class="secondary" href={routeHref(["articles", copy ? "" : "assistant"])}>
      {t(copy ? "showArticles" : "try")}
    </a>
  );

  return (
    <div class="website">
      <Card
        title={url}
        description={time && t("lastCrawl", { time })}
        actions={<WebsiteActions website={website} reload={reload} />}
      >
        {crawling ? (
          <Notice>{t("crawling", { count: progress })}</Notice>
        ) : failure ? (
          <CrawlFailure failure={failure} sourceCount={sourceCount} />
        ) : (
          <Notice tone="good" action={next}>
            {copy ? t("copied") : t("sources", { count: sourceCount })}
          </Notice>
        )}
        <CrawlReport groups={website.report ?? []} />
      </Card>
    </div>
  );
}

function WebsiteActions({ website, reload }: { website: Website; reload(): void }) {
  const store = useStaffStore();
  const { url = "", excludedPaths = [], copy = false } = website;
  const [dialog, setDialog] = useState<"copy" | "exclude" | "remove">();
  const [paths, setPaths] = useState(excludedPaths.join("\n"));
  const crawl = (change?: Partial<CrawlWebsiteRequest>) =>
    store.call("CrawlWebsite", { url, excludedPaths, copy, ...change }).then(reload);
  const submits = {
    copy: () => crawl({ copy: true }),
    exclude: () => crawl({ excludedPaths: paths.split("\n") }),
    remove: () => store.call("RemoveWebsite", { url }).then(reload),
  };
  const items = [
    { label: t("exclude"), run: () => setDialog("exclude") },
    !copy && { label: t("copy"), run: () => setDialog("copy") },
    { label: t("remove"), danger: true, run: () => setDialog("remove") },
  ];

  return (
    <>
      <Button onClick={() => store.attempt(() => crawl())}>{t(copy ? "copyNew" : "again")}</Button>
      <Menu label={t("moreActions")} items={items} />
      {dialog && (
        <FormDialog
          title={t(dialog)}
          danger={dialog === "remove"}
          submit={submits[dialog]}
          describeError={describeFailure}
          close={() => setDialog(undefined)}
        >
          <p>{t(`help.${dialog}`)}</p>
          {dialog === "exclude" && (
            <textarea rows={5} aria-label={t("exclude")} {...bindText(paths, setPaths)} />
          )}
        </FormDialog>
      )}
    </>
  );
}
