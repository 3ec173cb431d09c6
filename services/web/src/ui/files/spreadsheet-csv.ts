// Writes CSV that Excel opens correctly with a double click. Pure.

export type CsvCell = string | number | undefined;

/** Without it, Excel does not read the file as UTF-8. */
const BYTE_ORDER_MARK = "\ufeff";
/** Excel for Chinese and Japanese also takes the wide forms as the start of a formula. */
const FORMULA_START = /^[\s=+\-@＝＋－＠]/;

/** Excel expects the decimal mark and the list separator of its user's language and region. */
export function formatCsv(lines: readonly (readonly CsvCell[])[], language: string): string {
  const hasDecimalComma = new Intl.NumberFormat(language).format(0.5).includes(",");
  const isSwiss = ["CH", "LI"].includes(new Intl.Locale(language).region ?? "");
  const separator = hasDecimalComma || isSwiss ? ";" : ",";
  const formatCell = (cell: CsvCell) => {
    if (typeof cell !== "number") return formatText(cell ?? "");
    const digits = String(Number(cell.toFixed(4)));
    return hasDecimalComma ? digits.replace(".", ",") : digits;
  };
  const formatLine = (cells: readonly CsvCell[]) => `${cells.map(formatCell).join(separator)}\r\n`;
  return BYTE_ORDER_MARK + lines.map(formatLine).join("");
}

function formatText(text: string): string {
  const harmless = FORMULA_START.test(text) ? `'${text}` : text;
  return /[",;\t\r\n]/.test(harmless) ? `"${harmless.replaceAll('"', '""')}"` : harmless;
}
