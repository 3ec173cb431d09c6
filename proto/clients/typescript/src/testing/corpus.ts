// For tests: loads the stored inputs in the folder `corpus`. Add each input that breaks a decoder
// there, with the reason.

interface CorpusEntry {
  reason: string;
  input: unknown;
}

// Loaded as text, because the build's JSON reader does not accept half a surrogate pair.
const files = import.meta.glob<string>("./corpus/*.json", {
  eager: true,
  query: "?raw",
  import: "default",
});

export function loadCorpus(file: string): unknown[] {
  const entries = JSON.parse(files[`./corpus/${file}.json`] ?? "[]") as CorpusEntry[];
  if (entries.length === 0) throw new Error(`the corpus has no file ${file}.json`);
  return entries.map((entry) => entry.input);
}

/** Converts inputs to examples of a property with one argument. */
export function toExamples<T>(...inputs: T[]): [T][] {
  return inputs.map((input) => [input]);
}
