// All figures of all groups, as a table and as a CSV file.

import { useState } from "preact/hooks";
import { DownloadIcon } from "../../ui/icons";
import { saveBlob } from "../../ui/save-blob";
import { PAGE_LANGUAGE } from "../page-language";
import { Button, Card } from "../settings/kit";
import { FIGURES, formatFigure } from "./report-figures";
import type { ReportDimension, ReportGroup } from "./report-groups";
import type { ReportPeriod } from "./report-period";
import { formatCsv } from "./spreadsheet-csv";
import { t } from "./texts";

interface ReportTableProps {
  period: ReportPeriod;
  dimension: ReportDimension;
  groups: ReportGroup[];
}

/** A month fits, and a site with thousands of tags still gets its table at once. */
const ROWS_PER_STEP = 40;
const COLUMNS = Object.values(FIGURES);

export function ReportTable(props: ReportTableProps) {
  const { dimension, groups } = props;
  const [rowCount, setRowCount] = useState(ROWS_PER_STEP);
  const download = (
    <Button onClick={() => downloadCsv(props)}>
      <DownloadIcon /> {t("downloadCsv")}
    </Button>
  );
  return (
    <Card title={t("allFigures")} description={t(`note.${dimension}`)} actions={download}>
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: people without a mouse scroll it by keys. */}
      <section class="report-table" aria-label={t("allFigures")} tabIndex={0}>
        <table>
          <thead>
            <tr>
              <th scope="col">{t(`dimension.${dimension}`)}</th>
              {COLUMNS.map(({ title }) => (
                <th key={title} scope="col">
                  {title}
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            {groups.slice(0, rowCount).map(({ label, csvLabel, row }) => (
              <tr key={row.key?.[0] ?? csvLabel}>
                <th scope="row">{label}</th>
                {COLUMNS.map(({ title, unit, read }) => (
                  <td key={title}>{formatFigure(unit, read(row))}</td>
                ))}
              </tr>
            ))}
          </tbody>
        </table>
      </section>
      {rowCount < groups.length && (
        <Button class="secondary report-more" onClick={() => setRowCount(rowCount + ROWS_PER_STEP)}>
          {t("showMore")}
        </Button>
      )}
    </Card>
  );
}

function downloadCsv({ period, dimension, groups }: ReportTableProps): void {
  const titles = COLUMNS.map(({ title, unit }) =>
    unit === "seconds" ? t("inSeconds", { title }) : title,
  );
  const lines = groups.map(({ csvLabel, row }) => [
    csvLabel,
    ...COLUMNS.map(({ read }) => read(row)),
  ]);
  const csv = formatCsv([[t(`dimension.${dimension}`), ...titles], ...lines], PAGE_LANGUAGE);
  const name = `frontdesk_${dimension}_${period.firstDay}_${period.lastDay}.csv`;
  saveBlob(new Blob([csv], { type: "text/csv;charset=utf-8" }), name);
}
