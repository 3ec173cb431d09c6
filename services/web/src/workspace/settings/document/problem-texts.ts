// Rewords the server's reasons, which are in English and name settings as the document does. A
// reason that no pattern knows is shown as it is.

import { PAGE_LANGUAGE } from "../../page-language";
import { describeDuration, parseDuration } from "../kit/durations";
import { t } from "../texts";

function describeBound(bound: string): string {
  const seconds = parseDuration(bound);
  return seconds === undefined ? bound : describeDuration(seconds, PAGE_LANGUAGE);
}

export function describeProblem(reason: string): string {
  const [, least, most] = / is not within (.+) to (.+)$/.exec(reason) ?? [];
  if (least && most)
    return t("problem.range", { least: describeBound(least), most: describeBound(most) });
  if (reason.includes(" ends before it begins")) return t("problem.endsBeforeStart");
  if (/ the shifts .+ overlap$/.test(reason)) return t("problem.overlap");
  if (reason.endsWith(": never opens")) return t("problem.neverOpens");
  return reason;
}
