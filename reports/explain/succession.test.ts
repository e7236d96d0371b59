import { expect, it } from "vitest";
import type { ClusterEvent } from "../../core/cluster.ts";
import { parseHistory } from "../../core/history/notation.ts";
import { event } from "../testdata/trace.ts";
import { storyOf } from "./story.ts";

const elected = (seconds: number, node: string) => event(seconds, node, "logged", { event: "become-leader" });
const found = (seconds: number, node: string) => event(seconds, node, "found-leading");
const inferred = (seconds: number, node: string, leads: boolean) =>
  event(seconds, node, "role", { leads, term: 0, isInferred: true });

/** n2 is cut off, and serves a read that lacks a write on n1. */
function told(trace: ClusterEvent[], before = "") {
  const history = parseHistory(`${before}
    2s nemesis invoke start-partition
    2s nemesis ok start-partition {"cut": ["n1>n2", "n2>n1", "n3>n2", "n2>n3"]}
    6s 0@n1 invoke write 2
    7s 0@n1 ok write 2
    8s 1@n2 invoke read
    9s 1@n2 ok read 1
    10s nemesis invoke heal-partition
    10s nemesis ok heal-partition`);
  const [against, culprit] = history.client.slice(-2).map(({ completeIndex }) => completeIndex);
  const anomaly = {
    name: "stale read",
    guarantee: "g",
    explanation: "it broke",
    witness: [against, culprit],
  };
  const anomalies = [{ ...anomaly, facts: { against, culprit } }];
  const result = { verdicts: [{ checker: "c", validity: "invalid", anomalies }], nodeEnds: [] };
  const story = storyOf({ history, trace, messages: [], result } as never);
  return { headline: story?.headline, steps: story?.steps.map(({ text }) => text).join("\n") };
}

it("says that a logged leader still led after the next election, if it went on serving", () => {
  const { headline, steps } = told([elected(1, "n2"), elected(4, "n1")]);
  expect(steps).toMatch(/n1 is promoted at 4.* while n2 still leads \(inferred/);
  expect(headline).toMatch(/on the old leader/);
});

it.each([
  ["it has logged that it steps down", [event(5, "n2", "logged", { event: "step-down" })], ""],
  ["it has restarted", [event(3, "n2", "kill"), event(3.5, "n2", "start")], ""],
  ["followers serve too", [], "1s 2@n3 invoke read\n1s 2@n3 ok read 1"],
])("does not say so if %s", (_, more, before) => {
  const trace = [elected(1, "n2"), elected(4, "n1"), ...more].sort((a, b) => a.time - b.time);
  const { steps } = told(trace, before);
  expect(steps).toMatch(/n1 is promoted/);
  expect(steps).not.toMatch(/still leads/);
});

it("takes a successor from probes, and two leaders only from one round of them", () => {
  expect(told([found(1, "n2"), found(5, "n1")]).steps).toMatch(/n2 and n1 both lead \(inferred/);
  const refusing = "1s 2@n3 invoke read\n1s 2@n3 ok read 1";
  expect(told([found(1, "n2"), found(5, "n1")], refusing).steps).toMatch(/n1 has taken over from n2 by 5/);
  const both = [found(1, "n2"), found(5, "n1"), found(7, "n1"), found(7, "n2")];
  expect(told(both, refusing).steps).toMatch(/n2 and n1 both lead\./);
});

it("words inferred leaderships as inferred, and keeps them out of the headline", () => {
  const { headline, steps } = told([
    inferred(1, "n2", true),
    inferred(4, "n1", true),
    inferred(9, "n2", false),
  ]);
  expect(steps).toMatch(/\(inferred\): n1 takes over at 4.* while n2 still leads/);
  expect(headline).not.toMatch(/leader/);
  const inTurn = [inferred(1, "n2", true), inferred(4, "n2", false), inferred(4, "n1", true)];
  expect(told(inTurn).steps).toMatch(/n1 takes over from n2 at 4.* \(inferred\)/);
});
