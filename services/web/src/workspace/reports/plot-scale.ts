// Chooses the range and the grid lines of a plot. Pure.

import type { FigureUnit } from "./report-figures";

export interface PlotScale {
  /** The values of the grid lines, lowest first. */
  ticks: number[];
  /** The place of a value between the lowest (0) and the highest (1) line. */
  share(value: number): number;
}

const MAX_STEPS = 4;
const ROUND_SECONDS = [1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1_800];

export function choosePlotScale(unit: FigureUnit, maxValue: number): PlotScale {
  if (unit === "stars") return createScale(0, 1, 5);
  if (unit === "nps") return createScale(-100, 50, 4);
  const minStep = maxValue / MAX_STEPS;
  const step =
    unit === "count"
      ? roundStepUp(minStep)
      : (ROUND_SECONDS.find((seconds) => seconds >= minStep) ??
        roundStepUp(minStep / 3_600) * 3_600);
  return createScale(0, step, Math.max(1, Math.ceil(maxValue / step)));
}

/** The next of 1, 2, 5, 10, 20, 50 and so on. */
function roundStepUp(minStep: number): number {
  const power = 10 ** Math.floor(Math.log10(Math.max(1, minStep)));
  return power * ([1, 2, 5].find((factor) => factor * power >= minStep) ?? 10);
}

function createScale(min: number, step: number, stepCount: number): PlotScale {
  return {
    ticks: Array.from({ length: stepCount + 1 }, (_, index) => min + index * step),
    share: (value) => (value - min) / (step * stepCount),
  };
}
