// Reads the code and the arguments of a problem. It loads no texts.

import { HttpError, type ProblemCause } from "@frontdesk/client/api";
import type english from "./texts/en.json";

type CodeOfKey<Key> = Key extends `code.${infer Code}` ? Code : never;
type ProblemCode = CodeOfKey<keyof typeof english>;

export function causeOfError(error: unknown): ProblemCause | undefined {
  if (!(error instanceof HttpError)) return undefined;
  return error.problems[0]?.cause ?? { code: error.reason, arguments: error.details };
}

/** A code that the server does not declare is a type error. */
export function hasCode(cause: ProblemCause | undefined, ...codes: ProblemCode[]): boolean {
  return codes.some((code) => code === cause?.code);
}
