// Shows the differences between two documents.

import { useAdmin } from "../admin-store";
import { Badge } from "../kit";
import { t } from "../texts";
import { describePlace, describeValue, isImagePlace } from "./change-texts";
import { type DocumentChange, listChanges, type NamedPath } from "./document-changes";
import { isJsonObject } from "./document-path";
import type { SiteDocument } from "./site-document";

export function ChangeList({ before, after }: { before: SiteDocument; after: SiteDocument }) {
  const changes = listChanges(before, after);
  if (changes.length === 0) return <p class="muted">{t("noDifference")}</p>;
  return (
    <ul class="change-list">
      {changes.map((change) => (
        <ChangeLine
          key={JSON.stringify(change.path)}
          change={change}
          document={change.after === undefined ? before : after}
        />
      ))}
    </ul>
  );
}

function ChangeLine({ change, document }: { change: DocumentChange; document: SiteDocument }) {
  const { path, before, after } = change;
  const item = typeof path.at(-1) === "object" ? (before ?? after) : undefined;
  const place = <span class="change-place">{describePlace(path, document)}</span>;
  if (isJsonObject(item)) {
    const { name: _name, title: _title, ...settings } = item;
    return (
      <li>
        <div>
          {place}{" "}
          {after ? (
            <Badge tone="good">{t("added")}</Badge>
          ) : (
            <Badge tone="bad">{t("removed")}</Badge>
          )}
        </div>
        <div class="muted">{describeValue(settings, undefined, document)}</div>
      </li>
    );
  }
  return (
    <li>
      {place}
      <div class="change-values">
        <del data-absent={before === undefined}>
          <DocumentValue value={before} {...{ path, document }} />
        </del>
        <span aria-hidden="true">→</span>
        <span class="visually-hidden">{t("becomes")}</span>
        <ins data-absent={after === undefined}>
          <DocumentValue value={after} {...{ path, document }} />
        </ins>
      </div>
    </li>
  );
}

export function DocumentValue(props: { value: unknown; path: NamedPath; document: SiteDocument }) {
  const { value, path, document } = props;
  const { baseUrl } = useAdmin();
  if (typeof value === "string" && isImagePlace(path))
    return <img class="change-image" src={`${baseUrl}/v1/images/${value}`} alt={t("picture")} />;
  return (
    <>
      {typeof value === "string" && path.at(-1) === "color" && (
        <span class="change-color" style={{ background: value }} />
      )}
      {describeValue(value, path.at(-1), document)}
    </>
  );
}
