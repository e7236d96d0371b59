/** A line of a log, without the parts that a report shows in its own way. */
import { unlessThrown } from "../../core/attempt.ts";
import { withoutTime } from "../../core/cluster/logged-errors.ts";
import { fields } from "../../core/history/fault-spans.ts";

/** Fields that every line of JSON has. */
const USUAL: readonly string[] = ["level", "time", "timestamp", "ts", "caller", "pid", "hostname", "name"];

/** Go's logger puts its prefix before the time, and Redis puts its process there. */
const PREFIXED_TIME = /^(\S{1,16}?) ?(?:\d{4}\/\d\d\/\d\d|\d\d \w{3} \d{4}) \d\d:\d\d:[\d.]+ /;

/** The line without its time. */
export function withFields(line: string): string {
  const text = withoutTime(line).trimEnd();
  return text.startsWith("{") ? messageOf(text) : text.replace(PREFIXED_TIME, "$1 ");
}

/** A line of JSON gives its message, and then its other fields. Any other line stays as it is. */
export function messageOf(text: string): string {
  if (!text.startsWith("{")) return text;
  const all = fields(unlessThrown(() => JSON.parse(text), null));
  const main = "msg" in all ? "msg" : "message";
  const message = all[main];
  if (typeof message !== "string") return text;
  const rest = Object.entries(all).filter(([name]) => name !== main && !USUAL.includes(name));
  return rest.length === 0 ? message : `${message} ${JSON.stringify(Object.fromEntries(rest))}`;
}
