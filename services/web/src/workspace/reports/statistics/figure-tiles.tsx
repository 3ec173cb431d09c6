// A row of large figures, for Reports and Live.

import { Badge, type Tone } from "../../kit";
import "./figure-tiles.css";

export interface FigureTile {
  title: string;
  value: string;
  href?: string;
  /** Says how the figure is measured. */
  hint?: string;
  note?: string;
  change?: { text: string; tone?: Tone };
  isAlarming?: boolean;
}

export function FigureTiles({ tiles }: { tiles: FigureTile[] }) {
  return (
    <div class="figure-tiles" data-count={tiles.length}>
      {tiles.map(({ title, value, href, hint, note, change, isAlarming }) => (
        <a key={title} href={href} data-tooltip={hint}>
          <span class="muted">{title}</span>
          <strong data-alarming={isAlarming}>{value}</strong>
          <span class="cluster caption">
            {change && <Badge tone={change.tone}>{change.text}</Badge>} {note}
          </span>
        </a>
      ))}
    </div>
  );
}
