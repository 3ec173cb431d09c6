// All figures of all groups, as a table and as a CSV file.

import type { StatisticsRow } from "@frontdesk/client/api";
import { DownloadIcon } from "lucide-preact";
import { useState } from "preact/hooks";
import { saveBlob } from "../../../ui/files/save-blob";
import { formatCsv } from "../../../ui/files/spreadsheet-csv";
import { Button, Card, LoadFailure, Loading, Segments, Table } from "../../kit";
import { PAGE_LANGUAGE } from "../../language/page-language";
import { useStaffStore } from "../../store/use-workspace";
import {
  changeQuery,
  conversationsHref,
  GROUP_DIMENSIONS,
  type ReportScope,
  readChoice,
} from "./report-address";
import { FIGURES, type FigureName, figureTitle, formatFigure, hasValue } from "./report-figures";
import { groupName, listGroups, type ReportGroup, timeDimensionOf } from "./report-groups";
import { t } from "./texts";
import { type ComparedReport, useReport } from "./use-report";

/** A month fits, and a site with thousands of tags still gets its table at once. */
const ROWS_PER_STEP = 40;
const DIMENSIONS = [...GROUP_DIMENSIONS, "company", "day", "hour_of_day"] as const;

interface GroupTableProps {
  dimension: (typeof DIMENSIONS)[number];
  groups: (ReportGroup & { label: string })[];
  names: FigureName[];
}

export function ReportTable({ report, names }: { report: ComparedReport; names: FigureName[] }) {
  const { scope, present } = report;
  const store = useStaffStore();
  const dimension = readChoice("by", DIMENSIONS);
  const isLoaded = [...GROUP_DIMENSIONS, timeDimensionOf(scope.period)].includes(dimension);
  const request = { ...scope.request, breakdowns: [dimension] };
  const own = useReport("GetStatistics", isLoaded ? undefined : request);
  const { data, isLoading } = isLoaded ? present : own;
  // Every day and hour has its row, but an agent or a tag needs a figure in this table.
  const isTime = dimension === "day" || dimension === "hour_of_day";
  const isShown = ({ row }: ReportGroup) => isTime || names.some((name) => hasValue(name, row));
  const groups = listGroups(data, dimension, scope.period)
    .filter(isShown)
    .map((group) => ({
      ...group,
      label: groupName(group.filter, store, data),
    }));
  const describeFilter = (filter: string) =>
    `${t.optional(`dimension.${filter.split("=")[0]}`)}: ${groupName(filter, store, present.data)}`;
  const download = () => {
    const conditions = scope.filters.map(describeFilter);
    if (scope.businessHours) conditions.push(t("businessHours"));
    downloadCsv({ dimension, groups, names }, scope, conditions, data?.rows?.[0] ?? {});
  };
  const actions = (
    <>
      <Segments
        label={t("groupBy")}
        value={dimension}
        options={DIMENSIONS.map((value) => ({ value, label: t(`dimension.${value}`) }))}
        onChange={(by) => changeQuery({ by })}
      />
      <Button disabled={isLoading || !data} onClick={download}>
        <DownloadIcon /> {t("downloadCsv")}
      </Button>
    </>
  );
  return (
    <Card title={t("allFigures")} description={t(`note.${dimension}`)} actions={actions}>
      <LoadFailure {...own} />
      {own.isLoading ? (
        <Loading />
      ) : (
        data && <GroupTable key={dimension} {...{ dimension, groups, names }} />
      )}
    </Card>
  );
}

/** It hides empty columns. The CSV file keeps them, because a spreadsheet may refer to their places. */
function GroupTable({ dimension, groups, names: allNames }: GroupTableProps) {
  const [rowCount, setRowCount] = useState(ROWS_PER_STEP);
  // A figure such as "New" counts for no agent, so it would be a column of zeros beside their names.
  const agents = dimension === "agent" ? groups.filter(({ key }) => key) : [];
  const compared = agents.length > 0 ? agents : groups;
  const names = allNames.filter((name) => compared.some(({ row }) => hasValue(name, row)));
  const figures = names.map((name) => ({
    title: figureTitle(name),
    hint: t.optional(`meaning.${name}`),
  }));
  return (
    <div class="stack report-table">
      <Table label={t("allFigures")} columns={[t(`dimension.${dimension}`)]} figures={figures}>
        {groups.slice(0, rowCount).map(({ label, filter, row }) => (
          <tr key={filter}>
            <th scope="row">{label}</th>
            {names.map((name) => {
              const { unit, list, read } = FIGURES[name];
              return (
                <td key={name} class="numeric">
                  <a href={hasValue(name, row) ? conversationsHref(list, filter) : undefined}>
                    {formatFigure(unit, read(row))}
                  </a>
                </td>
              );
            })}
          </tr>
        ))}
      </Table>
      {rowCount < groups.length && (
        <Button onClick={() => setRowCount(rowCount + ROWS_PER_STEP)}>{t("showMore")}</Button>
      )}
    </div>
  );
}

/** The total is the server's, because medians and shares do not add up, and neither do tags. */
function downloadCsv(
  { dimension, groups, names }: GroupTableProps,
  { period }: ReportScope,
  conditions: string[],
  total: StatisticsRow,
): void {
  const titles = names.map((name) => {
    const title = figureTitle(name);
    return FIGURES[name].unit === "seconds" ? t("inSeconds", { title }) : title;
  });
  const lines = groups.map(({ key, label, row }) => {
    // A spreadsheet recognises days and hours in this form.
    const times: Record<string, string> = { day: key, hour_of_day: `${key}:00` };
    return [times[dimension] ?? label, ...names.map((name) => FIGURES[name].read(row))];
  });
  const totalLabel = [t("total"), ...conditions].join(" · ");
  lines.push([totalLabel, ...names.map((name) => FIGURES[name].read(total))]);
  const csv = formatCsv([[t(`dimension.${dimension}`), ...titles], ...lines], PAGE_LANGUAGE);

  const parts = ["frontdesk", dimension, period.firstDay, period.lastDay, ...conditions];
  const name = `${parts.map((part) => part.replace(/[^\p{L}\p{M}\p{N}_]+/gu, "-")).join("_")}.csv`;
  saveBlob(new Blob([csv], { type: "text/csv;charset=utf-8" }), name);
}
