import { expect, it } from "vitest";
import { faultSpans } from "../fault-spans.ts";
import { withFaultNames } from "./jepsen-faults.ts";
import { Recorder } from "./recorder.ts";

/** Operation i of the nemesis runs at time i, and the history ends at time 9. */
function spansOf(functions: string, events: number): string {
  const recorder = new Recorder();
  functions.split(" ").forEach((f, time) => {
    for (let i = 0; i < events; i++) recorder.add({ type: "info", process: "nemesis", f, value: null, time });
  });
  recorder.add({ type: "info", process: "nemesis", f: "idle", value: null, time: 9 });
  recorder.add({ type: "invoke", process: 0, f: "read", value: null, time: 9 });
  const history = withFaultNames(recorder.finish().history);
  const timeOf = (time: number) => (9 * time) / history.end;
  return faultSpans(history)
    .map(({ fault, from, until, refused }) => `${fault} ${timeOf(from)}-${timeOf(until)}${refused ?? ""}`)
    .join(", ");
}

it.each([
  ["start stop", "nemesis 0-1"],
  ["kill pause start resume", "kill 0-2, pause 1-3"],
  ["kill", "kill 0-9"],
  ["stop-partition start-partition stop-partition", "partition 1-2"],
  ["start-kill start-pause stop-kill stop-pause", "kill 0-2, pause 1-3"],
  ["partition-start partition-stop", "partition 0-1"],
  ["isolate-primary kill-primary rejoin-primary start-primary", "isolate-primary 0-2, kill-primary 1-3"],
  ["kill-pd kill-kv start-pd start-kv", "kill-pd 0-2, kill-kv 1-3"],
  ["stop-node start-node", "stop-node 0-1"],
  ["bump-clock strobe-clock reset-clock", "bump-clock 0-2, strobe-clock 1-2"],
  ["isolate kill recover", "isolate 0-2, kill 1-2"],
  ["splitBrain healNetwork", "splitBrain 0-1"],
  ["mount-disk unmount-disk", "mount-disk 0-1"],
  ["wobble start-partition leave stop-partition", "wobble 0-0, partition 1-3, leave 2-2"],
  ["start-flapping flip-flapping heal-flapping start-kill heal-all", "flapping 0-2, kill 3-4"],
])("reads %s", (functions, spans) => {
  expect([spansOf(functions, 2), spansOf(functions, 1)]).toEqual([spans, spans]);
});
