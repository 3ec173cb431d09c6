// Writes what the server needs for `/help/` and `/docs/`: the texts, and the handbook as articles.

import { cpSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { posix } from "node:path";

/** By folder. The numbers give the order. */
const CATEGORIES = {
  start: "1. Start",
  guides: "2. Guides",
  channels: "3. Messengers",
  assistant: "4. Knowledge base and assistant",
  api: "5. API",
  operate: "6. Operate",
  zh: "8. 中文 (Chinese)",
};

export function writeHelpTexts(root) {
  const files = readdirSync(`${root}/src/widget/texts`).filter((file) => file.endsWith(".json"));
  const languages = files.map((file) => {
    const tag = posix.basename(file, ".json");
    const languageName = new Intl.DisplayNames(tag, { type: "language" }).of(tag);
    return [tag, { ...JSON.parse(readFileSync(`${root}/src/widget/texts/${file}`)), languageName }];
  });
  writeFileSync(
    `${root}/dist/widget/help-texts.json`,
    JSON.stringify(Object.fromEntries(languages)),
  );
}

export function writeHandbook(root) {
  const read = (file) => readFileSync(`${root}/../docs/${file}`, "utf8");
  const contents = read("README.md");
  const rank = (file) => contents.indexOf(`(${file})`) + 1 || contents.length;
  const files = readdirSync(`${root}/../docs`, { recursive: true }).sort(
    (a, b) => rank(a) - rank(b),
  );
  const pages = files
    // The recipes for developers need a checkout, and would get in the way of a team's searches.
    .filter((file) => file.endsWith(".md") && !file.startsWith("develop/"))
    .map((file) => {
      const [, title, body] = /^# (.*)([\s\S]*)/m.exec(read(file));
      const category = CATEGORIES[file.split("/")[0]] ?? "7. Reference";
      return [file.slice(0, -".md".length), category, title, rewriteLinks(file, body)];
    });
  cpSync(`${root}/../docs/pictures`, `${root}/dist/docs/pictures`, { recursive: true });
  writeFileSync(`${root}/dist/docs/pages.json`, JSON.stringify(pages));
}

/** The binary has no other files of the repository, so a link to one becomes its path. */
function rewriteLinks(file, markdown) {
  const codeOrLink = /```[\s\S]*?```|`[^`\n]*`|\[([^[\]]*)\]\(([\w./-]+)(#[^)]*)?\)/g;
  return markdown.replace(codeOrLink, (whole, label, target, anchor = "") => {
    if (!target) return whole;
    const path = posix.join("services/docs", posix.dirname(file), target);
    if (!/^services\/docs\/(?!develop\/)(pictures\/|.*\.md$)/.test(path))
      return `${label} (\`${path}\` in the source code)`;
    return `[${label}](${target.replace(/\.md$/, "")}${anchor})`;
  });
}
