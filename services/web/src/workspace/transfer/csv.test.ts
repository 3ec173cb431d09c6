import { expect, test } from "vitest";
import { formatCsv } from "../../ui/spreadsheet-csv";
import { type CsvKind, guessTargets, recordsToLines, tableToRecords } from "./csv-records";
import { type CsvTable, readCsvTable } from "./csv-table";

const encode = (text: string) => new TextEncoder().encode(text);

function readRecords(kind: CsvKind, text: string) {
  const table = readCsvTable(encode(text)) as CsvTable;
  const targets = guessTargets(kind, table.titles);
  return tableToRecords(kind, table, { targets, overwrite: false });
}

test.each([
  encode('\ufeffName,Note\r\n"Müller, Zoë",a\r\n'),
  encode("sep=;\nName;Note\r\nMüller, Zoë;a;\n;\n"),
  Uint8Array.from("Name;Note\rMüller, Zoë;a", (letter) => letter.charCodeAt(0)),
  new Uint8Array(
    Uint16Array.from("\ufeffName\tNote\nMüller, Zoë\ta", (letter) => letter.charCodeAt(0)).buffer,
  ),
])("encoding and delimiter are recognised (%#)", (bytes) => {
  const { titles, rows } = readCsvTable(bytes) as CsvTable;
  expect(titles).toEqual(["Name", "Note"]);
  expect(rows.map(({ cells }) => cells[0])).toEqual(["Müller, Zoë"]);
});

test.each([
  ["PK\x03\x04\0", { problem: "notCsv" }],
  ["name,email\n", { problem: "noRows" }],
  ['name,note\nAda,a\nBo,"b\nCy,c', { problem: "openQuote", row: 3 }],
  ["name,note\n\nKing, Ada,a", { rows: [], shiftedRows: [{ number: 3 }] }],
])("a broken file names its problem (%#)", (text, problem) => {
  expect(readCsvTable(encode(text))).toMatchObject(problem);
});

test("columns are guessed and joined, and an old id is no external id", () => {
  const text =
    "ID,First name,Last name,E-Mail,Postcode\n7,Ada,King,a@x.test; Ada K <b@x.test>,01067";
  expect(readRecords("customers", text)[0]?.customer).toMatchObject({
    customer: { name: "Ada King", externalId: undefined },
    addresses: [{ address: "a@x.test" }, { address: "b@x.test" }],
    attributes: { ID: { number: 7 }, Postcode: { text: "01067" } },
  });
});

test("an exported file gives the same customer again", () => {
  const customer = {
    customer: { name: "=Ada", externalId: "7" },
    phone: "+49 30 1",
    note: 'Two;\n"lines"',
    attributes: { email: { flag: false }, balance: { number: -1.5 } },
  };
  const addresses = [{ address: "a@x.test", channel: "email" }];

  const csv = formatCsv(
    recordsToLines("customers", [{ customer: { ...customer, addresses } }]),
    "de",
  );

  const again = readRecords("customers", csv)[0]?.customer;
  expect(again).toMatchObject(customer);
  expect(again?.addresses).toEqual([{ address: "a@x.test" }]);
});

test("a whole name and the first phone number win", () => {
  const targets = guessTargets("customers", ["First name", "Last name", "Name", "Phone", "Mobile"]);
  expect(targets).toEqual(["skip", "skip", "name", "phone", "attribute"]);
});
