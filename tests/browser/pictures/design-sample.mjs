// Replaces an open page of the workspace by a sample of the design system, for the handbook.

const each = (words, render) => words.split(",").map(render).join("");
const row = (words, render) => `<div class="cluster">${each(words, render)}</div>`;
const card = (title, ...parts) => `<div class="card"><h2>${title}</h2>${parts.join("")}</div>`;
const box = (width, color) =>
  `<div data-style="width: ${width}; height: 32px; border-radius: 6px; background: var(--${color});
    box-shadow: inset 0 0 0 1px #8883"></div>`;
const swatch = (color) => `<div class="caption">${box("72px", color)}${color}</div>`;
const text = (size) => `<span data-style="font-size: var(--text-${size})">Text ${size}</span>`;
const badge = (tone) => `<span class="badge" data-tone="${tone}">${tone}</span>`;
const avatar = (name, n) =>
  `<span class="avatar" data-style="--hue: ${20 + n * 42}">${name}</span>`;

const CARDS = [
  card(
    "Type and space",
    row("2xl,xl,lg,md,sm,xs", text),
    row(
      "1,2,3,4,5,6,7,8",
      (n) => `<div class="caption">${box(`var(--space-${n})`, "line")}${n}</div>`,
    ),
  ),
  card(
    "Colours",
    row("surface,ground,selected,muted,ink", swatch),
    row("accent,good,warning,bad,info", swatch),
  ),
  card(
    "Controls",
    row(
      "primary,secondary,ghost,primary danger",
      (look) => `<button class="${look}">${look}</button>`,
    ),
    `<input placeholder="Name or email">`,
    `<label class="checkbox-option"><input type="checkbox" role="switch" checked> On call</label>`,
  ),
  card(
    "People and states",
    row("AL,BK,CM,DO,EW,FS,GH,IN", avatar),
    row("neutral,good,warning,bad,info", badge),
    `<div class="callout" data-tone="warning"><div>Three customers are waiting.</div></div>`,
  ),
];

/** Returns the element that holds the sample. */
export async function showDesignSample(page) {
  const layout = "display: grid; grid: auto / 1fr 1fr; gap: 16px; width: 1000px; padding: 16px";
  await page.evaluate(
    (html) => {
      document.body.innerHTML = html;
      // The content security policy forbids the attribute `style`.
      for (const part of document.querySelectorAll("[data-style]")) part.style = part.dataset.style;
    },
    `<main data-style="${layout}">${CARDS.join("")}</main>`,
  );
  return page.locator("main");
}
