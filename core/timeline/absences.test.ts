import { expect, it } from "vitest";
import type { History } from "../history/history.ts";
import { CLIENTS } from "../plan/regions.ts";
import { historyOf, killed, steady } from "./testing/model-server.ts";
import { trafficOf } from "./traffic.ts";

const symptomsIn = (history: History) =>
  new Set(trafficOf(history).tracks.flatMap(({ misses }) => misses.map(({ symptom }) => symptom)));

const spanOf = (fault: string, did: object): never =>
  [
    [2, `start-${fault}`, did],
    [5, `heal-${fault}`],
  ] as never;
const FAULTS = {
  kill: killed(["n1"], 2, 5),
  pause: killed(["n1"], 2, 5, "pause"),
  partition: spanOf("partition", { cut: [`${CLIENTS}>n1`] }),
  outage: spanOf("outage", { nodes: ["n1"] }),
};
const ERRORS = [
  { error: "not connected", took: 0 },
  { error: "not connected (declared)", took: 0.001 },
  { error: "access denied", took: 0.001 },
];

it.each(Object.keys(FAULTS).flatMap((fault) => ERRORS.map((response) => [fault, response] as const)))(
  "takes no error during a %s of the node for a response: %j",
  (fault, response) => {
    const history = historyOf(steady(8, 0.05), ({ at }) => (at > 2 && at < 5 ? response : {}), FAULTS[fault]);
    expect(symptomsIn(history)).not.toContain("refused");
    expect(symptomsIn(history).size).toBe(1);
  },
);

it("keeps the refusals of a client that asks other nodes while its own is down", () => {
  const history = historyOf(
    steady(8, 0.05),
    ({ at, f }) => (f === "write" && at > 2 && at < 5 ? { error: "conflict" } : {}),
    FAULTS.kill,
  );
  expect(symptomsIn(history)).toEqual(new Set(["refused"]));
});

it("keeps the refusals of a node whose connections are refused only to other nodes", () => {
  const fault = spanOf("outage", { nodes: ["n1"], from: "n2" });
  const history = historyOf(
    steady(8, 0.05),
    ({ at }) => (at > 2 && at < 5 ? { error: "conflict" } : {}),
    fault,
  );
  expect(symptomsIn(history)).toEqual(new Set(["refused"]));
});
