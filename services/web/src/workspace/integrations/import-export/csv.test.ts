import { expect, test } from "vitest";
import { formatCsv } from "../../../ui/files/spreadsheet-csv";
import { recordsToLines } from "./csv-records";

test("an export has the form that the server's reader expects", () => {
  const customer = {
    customer: { name: "=Ada", externalId: "7" },
    addresses: [{ address: "a@x.test", channel: "email" }],
    phone: "+49 30 1",
    note: 'Two;\n"lines"',
    attributes: { email: { flag: false }, balance: { number: -1.5 } },
  };

  const csv = formatCsv(recordsToLines("customers", [{ customer }]), "de");

  expect(csv.split("\r\n")).toEqual([
    "\ufeffname;email;unverified_email;phone;company;external_id;note;frontdesk_id;balance;attribute:email",
    `'=Ada;;a@x.test;'+49 30 1;;7;"Two;\n""lines""";;'-1.5;false`,
    "",
  ]);
});
