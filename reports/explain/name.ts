/**
 * The one name that people see for a bug: the title of its headline, such as "Stale read". Its signature, such as
 * "revisions: stale read", is only the key by which stored findings, acceptances and `known` match.
 */
import { CRASH } from "../../core/result.ts";
import { capital } from "../html/format.ts";
import { wordingOf } from "./glossary.ts";

/** A longer beginning of a headline is a part of a sentence. */
const LONGEST_NAME = 60;

/** Without a headline that has a title, the name is the standard name of the signature's anomaly. */
export function nameOf({
  signature,
  headline = "",
}: {
  readonly signature: string;
  readonly headline?: string | undefined;
}): string {
  const end = headline.indexOf(": ");
  if (end > 0 && end <= LONGEST_NAME) return headline.slice(0, end);
  const [checker = "", ...rest] = signature.split(": ");
  const anomaly = rest.join(": ") || checker;
  const kind = checker === CRASH ? CRASH : checker === "logs" ? "fatal log entry" : anomaly;
  return wordingOf(kind)?.[0] ?? capital(kind);
}
