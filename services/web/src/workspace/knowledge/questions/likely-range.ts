// The range in which a share probably lies, when it was measured with few questions.

/** For a confidence of 95 %. */
const Z = 1.96;

/** Wilson's interval, which also has a width at 0 % and at 100 %. */
export function likelyRange(part: number, whole: number): [number, number] {
  const total = whole + Z ** 2;
  const centre = (part + Z ** 2 / 2) / total;
  const margin = (Z * Math.sqrt((part * (whole - part)) / whole + Z ** 2 / 4)) / total;
  return [Math.max(0, centre - margin), Math.min(1, centre + margin)];
}
