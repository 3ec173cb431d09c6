// Draws Lucide's icons in the widget, where they take no properties. The build puts it in the place
// of the library's own component, which is almost 1 KB larger.

import { h } from "preact";

const ATTRIBUTES = {
  class: "lucide",
  viewBox: "0 0 24 24",
  fill: "none",
  stroke: "currentColor",
  "stroke-width": 2,
  "stroke-linecap": "round",
  "stroke-linejoin": "round",
  "aria-hidden": "true",
} as const;

export default function createIcon({ node }: { node: [tag: string, attributes: object][] }) {
  return () => h("svg", ATTRIBUTES, ...node.map(([tag, attributes]) => h(tag, attributes)));
}
