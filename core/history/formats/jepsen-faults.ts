/** The events of Jepsen's nemesis under the names that fault spans are read from. */
import { History } from "../history.ts";

/** The fault of a nemesis whose functions are only `start` and `stop`. */
export const UNNAMED_FAULT = "nemesis";

/** What begins and ends the faults of Jepsen's own packages. */
const NAMES = new Map([
  ["kill", "start-kill"],
  ["pause", "start-pause"],
  ["resume", "heal-pause"],
  ["stop", `heal-${UNNAMED_FAULT}`],
]);

export function withFaultNames({ columns, nemesis, rows }: History): History {
  // Beside `kill`, `start` starts the nodes again.
  const start = nemesis.some(({ f }) => f === "kill") ? "heal-kill" : `start-${UNNAMED_FAULT}`;
  const nameOf = (f: string): string =>
    f === "start" ? start : (NAMES.get(f) ?? f.replace(/^stop-/, "heal-"));
  return new History({ columns, nemesis: nemesis.map((event) => ({ ...event, f: nameOf(event.f) })) }, rows);
}
