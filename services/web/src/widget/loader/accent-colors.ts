// Derives readable colours from the accent that a page has chosen. Pure.

/** Red, green and blue, from 0 to 255. */
export type Rgb = readonly [number, number, number];

const WHITE: Rgb = [255, 255, 255];
const BLACK: Rgb = [0, 0, 0];
/** The backgrounds of each theme on which coloured text has the least contrast. */
const LIGHT_GROUND: Rgb = [244, 245, 247];
const DARK_GROUND: Rgb = [42, 46, 51];
/** WCAG 2, level AA, for normal text. */
const MIN_CONTRAST = 4.5;

function luminance(color: Rgb): number {
  const [red = 0, green = 0, blue = 0] = color.map((channel) => {
    const share = channel / 255;
    return share <= 0.04045 ? share / 12.92 : ((share + 0.055) / 1.055) ** 2.4;
  });
  return 0.2126 * red + 0.7152 * green + 0.0722 * blue;
}

export function contrastRatio(first: Rgb, second: Rgb): number {
  const ratio = (luminance(first) + 0.05) / (luminance(second) + 0.05);
  return Math.max(ratio, 1 / ratio);
}

function mixColors(from: Rgb, to: Rgb, share: number): Rgb {
  const mix = (index: 0 | 1 | 2) => Math.round(from[index] + (to[index] - from[index]) * share);
  return [mix(0), mix(1), mix(2)];
}

/** The colours by the name of their CSS variable. */
export function deriveAccentColors(accent: Rgb, isDark: boolean) {
  const takesWhiteText = contrastRatio(accent, WHITE) >= MIN_CONTRAST;
  const ground = isDark ? DARK_GROUND : LIGHT_GROUND;
  let accentText = accent;
  for (let step = 1; contrastRatio(accentText, ground) < MIN_CONTRAST; step += 1)
    accentText = mixColors(accent, isDark ? WHITE : BLACK, step / 10);
  return {
    "--on-accent": takesWhiteText ? WHITE : BLACK,
    "--accent-deep": mixColors(accent, takesWhiteText ? BLACK : WHITE, 0.18),
    "--accent-text": accentText,
    "--accent-tint": mixColors(ground, accent, 0.08),
  };
}
