// Folds texts for comparisons as the server does: case and accents make no difference.

const PLAIN_LETTERS: Record<string, string> = {
  ß: "ss",
  æ: "ae",
  œ: "oe",
  ø: "o",
  ł: "l",
  đ: "d",
  ı: "i",
  ς: "σ",
};
/** Accents, Hebrew and Arabic vowel signs, and invisible characters inside words. */
const IGNORED =
  /[\u0300-\u036f\u05b0-\u05bd\u064b-\u065f]|[\ufe00-\ufe0f]|[\u00ad\u0640\u200c\u200d]/g;

export function foldText(text: string): string {
  const letters = text.normalize("NFKD").toLowerCase().replace(IGNORED, "");
  return Array.from(letters, (letter) => PLAIN_LETTERS[letter] ?? letter).join("");
}
