// The audit log: a sentence for each entry, newest first. The server filters and pages it.

import "./audit.css";
import type { AuditName } from "@frontdesk/client/api";
import { ChevronDownIcon, SearchXIcon } from "lucide-preact";
import { useState } from "preact/hooks";
import { describeTime } from "../../../language/dates";
import { PAGE_LANGUAGE } from "../../../language/page-language";
import { navigate, routeHref, useRoute } from "../../../navigation/router";
import { usePagedAnswer } from "../../../store/paged-answer";
import type { SiteDocument } from "../../document/site-document";
import {
  Button,
  bindText,
  Card,
  EmptyState,
  Labeled,
  LoadFailure,
  Loading,
  Page,
  Picker,
} from "../../kit";
import { useDocument } from "../../settings-store";
import { t as common } from "../../texts";
import { AuditDownload } from "./audit-download";
import { type AuditFilter, readAuditFilter, toAuditRequest } from "./audit-filter";
import {
  describeAction,
  describeEntry,
  describeRole,
  findNames,
  type NamedEntry,
  readDetails,
} from "./audit-sentences";
import { AUDIT_ACTIONS, t } from "./texts";

/** The address of each kind of thing, without its id. */
const PAGES_OF_KINDS: Record<string, string[]> = {
  article: ["articles", "edit"],
  conversation: ["inbox", "any"],
  customer: ["customers"],
};

export default function AuditPage() {
  const site = useDocument().saved;
  const filter = readAuditFilter(useRoute().query);
  const answer = usePagedAnswer("ListAuditEntries", toAuditRequest(filter));
  const rows = answer.pages.flatMap(({ entries = [], names = [] }) =>
    entries.map((entry) => ({ entry, names })),
  );
  const download = <AuditDownload {...{ filter, site }} />;
  return (
    <Page title={common("page.audit")} description={t("intro")} actions={download}>
      <FilterFields {...{ filter, site }} />
      {rows.length > 0 && (
        <Card>
          <ul class="disclosure-list card-rows audit-entries" aria-busy={answer.isLoading}>
            {rows.map((row) => (
              <EntryRow key={row.entry.id} {...{ row, site }} />
            ))}
          </ul>
        </Card>
      )}
      {rows.length === 0 && answer.isLoading && <Loading />}
      {rows.length === 0 && answer.status === "loaded" && (
        <EmptyState title={t("empty")} Icon={SearchXIcon} />
      )}
      <LoadFailure {...answer} />
      {answer.loadMore && (
        <div class="actions">
          <Button onClick={answer.loadMore}>{t("older")}</Button>
        </div>
      )}
    </Page>
  );
}

function FilterFields({ filter, site }: { filter: AuditFilter; site: SiteDocument }) {
  const change = (changes: AuditFilter) =>
    navigate(routeHref(["settings", "audit"], { ...filter, ...changes }), { replace: true });
  const people = (site.agents ?? []).map(({ email, name }) => ({
    value: email,
    label: name,
    hint: email,
  }));
  const actions = AUDIT_ACTIONS.map((value) => ({ value, label: describeAction(value) }));
  actions.sort((a, b) => a.label.localeCompare(b.label, PAGE_LANGUAGE));
  const choice = (name: "person" | "action", any: string, options: typeof actions) => (
    <Picker
      label={t(name)}
      class="secondary"
      options={[{ value: "", label: any }, ...options]}
      value={filter[name] ?? ""}
      onPick={(value) => change({ [name]: value })}
    >
      <span class="truncated">
        {options.find(({ value }) => value === filter[name])?.label ?? filter[name] ?? any}
      </span>
      <ChevronDownIcon />
    </Picker>
  );
  return (
    <search class="audit-filter">
      {choice("person", t("everybody"), people)}
      {choice("action", t("allActions"), actions)}
      <Labeled label={t("firstDay")}>
        <input type="date" {...bindText(filter.from ?? "", (from) => change({ from }))} />
      </Labeled>
      <Labeled label={t("lastDay")}>
        <input type="date" {...bindText(filter.to ?? "", (to) => change({ to }))} />
      </Labeled>
    </search>
  );
}

function EntryRow({ row, site }: { row: NamedEntry; site: SiteDocument }) {
  const [isOpen, setOpen] = useState(false);
  return (
    <li>
      <details onToggle={(event) => setOpen(event.currentTarget.open)}>
        <summary>
          <span class="disclosure-title">{describeEntry(row, site)}</span>
          <time class="muted" dateTime={row.entry.at}>
            {describeTime(row.entry.at)}
          </time>
          <ChevronDownIcon />
        </summary>
        {isOpen && <EntryDetails {...row} />}
      </details>
    </li>
  );
}

function EntryDetails(row: NamedEntry) {
  const { action, actorRole, networkAddress, subject } = row.entry;
  const names = findNames(row);
  const showValue = (value: unknown) => {
    const named = names.find(({ id }) => id === value);
    if (named) return <NameLink {...named} />;
    const values = Array.isArray(value) ? value : [value];
    return values.map((one) => (typeof one === "string" ? one : JSON.stringify(one))).join("\n");
  };
  const facts = [
    [t("role"), describeRole(actorRole)],
    [t("networkAddress"), networkAddress],
    [t("action"), action],
    [t("subject"), subject],
    ...Object.entries(readDetails(row.entry)),
  ];
  return (
    <dl class="disclosure-body">
      {facts.map(
        ([label, value]) =>
          `${value ?? ""}` !== "" && (
            <div key={label}>
              <dt class="muted">{label}</dt>
              <dd>{showValue(value)}</dd>
            </div>
          ),
      )}
    </dl>
  );
}

function NameLink({ id, kind = "", name }: AuditName) {
  const page = PAGES_OF_KINDS[kind];
  return page ? <a href={routeHref([...page, id])}>{name}</a> : <bdi>{name}</bdi>;
}
