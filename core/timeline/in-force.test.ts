import { expect, it } from "vitest";
import { event } from "../../reports/testdata/trace.ts";
import { parseHistory } from "../history/notation.ts";
import { faultsInForce } from "./in-force.ts";

/** A fault whose start takes from 1 s to 2 s, and whose heal from 5 s to 6 s. */
const fault = (name: string, did: object, healed = 'ok heal-NAME {"hits":1}'): string =>
  `1s nemesis invoke start-NAME {}
   2s nemesis ok start-NAME ${JSON.stringify(did)}
   5s nemesis invoke heal-NAME
   6s nemesis ${healed}
   9s nemesis invoke heal-all
   9s nemesis ok heal-all {}`.replaceAll("NAME", name);
const down = { nodes: ["n1", "n2"], effects: {} };
const cut = { cut: ["n1>n2", "n2>n1"] };
const links = [event(1.5, "tester", "links-broken"), event(5.5, "tester", "links-healed")];
const outages = (kind: string, back: number) => [
  event(1.25, "n1", kind),
  event(1.75, "n2", kind),
  event(back - 0.25, "n1", "start"),
  event(back, "n2", "start"),
];
const clocks = [
  event(1.25, "n1", "clock-set", { offset: 9 }),
  event(1.75, "n2", "clock-set", { offset: 9 }),
  event(5.25, "n1", "clock-set", { offset: 0, rate: 1 }),
  event(5.75, "n2", "clock-set", { offset: 0, rate: 1 }),
];
const quorum = `1s nemesis invoke start-partition {}
  1s nemesis ok start-partition ${JSON.stringify(cut)}
  3s nemesis invoke heal-core
  4s nemesis ok heal-core {"core":["n1"]}
  4s nemesis invoke heal-all
  5s nemesis ok heal-all {}`;

it.each([
  ["a kill, from the first death to the last start", fault("kill", down), outages("kill", 5.5), 1.25, 5.5],
  ["a kill whose victims another fault starts", fault("kill", down), outages("kill", 3), 1.25, 3],
  ["a kill of which nothing is traced", fault("kill", down), [], 1, 6],
  ["a stop, from its signal", fault("stop", down), outages("process-ended", 5.5), 1, 5.5],
  ["a real partition", fault("partition", cut), links, 1.5, 5.5],
  ["a real delay", fault("delay", {}), links, 1.5, 5.5],
  ["a real jump of clocks", fault("clock", { nodes: ["n1", "n2"] }), clocks, 1.25, 5.75],
  ["a fault at a call", fault("at-call", {}), [event(3, "tester", "fault-call", { fault: "at-call" })], 3, 6],
  ["a simulated partition", fault("partition", cut), [], 1, 5],
  ["a partition whose heal failed", fault("partition", cut, "info heal-NAME ! busy"), [], 1, 9],
  ["a partition that the recovery replaces", quorum, [], 1, 3],
])("times %s", (_, history, trace, from, until) => {
  expect(faultsInForce({ history: parseHistory(history), trace })).toMatchObject([
    { from: from * 1e9, until: until * 1e9 },
  ]);
});
