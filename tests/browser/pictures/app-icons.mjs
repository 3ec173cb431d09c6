// Makes the icons of the installed app from the workspace's logo.

import { readFile } from "node:fs/promises";
import { fileURLToPath } from "node:url";

const WORKSPACE = fileURLToPath(new URL("../../../services/web/src/workspace/", import.meta.url));
const ICONS = [
  { name: "192", size: 192 },
  { name: "512", size: 512 },
  // The telephone cuts its own shape out of this one.
  { name: "maskable", size: 512, style: "rect { rx: 0 } path { scale: 0.85 }" },
  // Android's status bar shows only the outline.
  { name: "badge", size: 96, style: "rect { display: none } path { scale: 1.5 }" },
];

export async function saveAppIcons(page) {
  const logo = await readFile(`${WORKSPACE}icon.svg`, "utf8");
  for (const { name, size, style = "" } of ICONS) {
    await page.setViewportSize({ width: size, height: size });
    await page.setContent(
      `<style>* { margin: 0; transform-origin: center } ${style}</style>${logo}`,
    );
    await page.screenshot({ path: `${WORKSPACE}public/icons/${name}.png`, omitBackground: true });
  }
}
