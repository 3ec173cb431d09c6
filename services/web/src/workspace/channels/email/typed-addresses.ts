// Reads a typed or pasted list of recipients, with or without their names. Pure.

const ADDRESS = /^[^@]+@[\p{L}\p{M}\d-]+(\.[\p{L}\p{M}\d-]+)+$/u;

/** `rest` has the entries that are no addresses. */
export function parseTypedAddresses(text: string): { addresses: string[]; rest: string } {
  const addresses: string[] = [];
  const rest: string[] = [];
  // A Chinese input method types ＠, 。 and ，.
  const plain = text.normalize("NFKC").replaceAll("。", ".");
  for (const entry of plain.replace(/"[^"]*"(?=\s*<)/g, "").split(/[,;、]/)) {
    const words = entry
      .toLowerCase()
      .split(/[\s<>]+/)
      .filter((word) => word.includes("@"));
    if (words.length > 0 && words.every((word) => ADDRESS.test(word))) addresses.push(...words);
    else if (entry.trim()) rest.push(entry.trim());
  }
  return { addresses, rest: rest.join(", ") };
}
