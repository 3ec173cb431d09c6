// Loads the libraries that read Markdown and find links, when the first text needs them. They would
// make the widget half as large again.

import { useMemo, useState } from "preact/hooks";

let parsers: typeof import("./markdown-lexer") | undefined;

/** `parsers` is undefined while they load, and if that has failed. */
export function useTextParsers() {
  const [isSettled, setSettled] = useState(parsers !== undefined);
  useMemo(async () => {
    if (isSettled) return;
    parsers = await import("./markdown-lexer").catch(() => parsers);
    setSettled(true);
  }, []);
  return { parsers, isSettled };
}
