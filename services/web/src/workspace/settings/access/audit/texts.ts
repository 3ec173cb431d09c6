import { loadTexts } from "../../../language/load-texts";
import en from "./texts/en.json";

export const t = await loadTexts(en, import.meta.glob(["./texts/*.json", "!./texts/en.json"]));

/** The actions that have a sentence. A key with a second dot is a variant of one. */
export const AUDIT_ACTIONS = Object.keys(en).flatMap(
  (key) => /^action\.(\w+)$/.exec(key)?.[1] ?? [],
);
