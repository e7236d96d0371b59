/** The events of Jepsen's nemesis under the names that fault spans are read from. */
import { History } from "../history.ts";

/** What begins and ends the faults of Jepsen's own packages. */
const NAMES = new Map([
  ["kill", "start-kill"],
  ["pause", "start-pause"],
  ["resume", "heal-pause"],
  ["stop", "heal-nemesis"],
]);

export function withFaultNames({ columns, nemesis, rows }: History): History {
  // Beside `kill`, `start` starts the nodes again.
  const start = nemesis.some(({ f }) => f === "kill") ? "heal-kill" : "start-nemesis";
  const nameOf = (f: string): string =>
    f === "start" ? start : (NAMES.get(f) ?? f.replace(/^stop-/, "heal-"));
  return new History({ columns, nemesis: nemesis.map((event) => ({ ...event, f: nameOf(event.f) })) }, rows);
}
