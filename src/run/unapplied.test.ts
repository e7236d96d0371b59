import { expect, it } from "vitest";
import { requireTestable } from "../campaign/suite/idle.ts";
import { cellsOf, parseSuite } from "../campaign/suite/suite.ts";
import { requireApplicable } from "../campaign/tune/applicable.ts";
import { parseStudy } from "../campaign/tune/study.ts";
import { withAttached } from "../project/attached.ts";
import { builtins } from "../registry.ts";
import { assemble, testOf } from "./assemble.ts";
import { resolve, resolveAll } from "./resolve.ts";

function pods(agent = undefined) {
  const kubernetes = { statefulSet: "etcd", port: 2379 };
  const set = { name: "etcd", namespace: "db", service: "etcd", port: 2379, pods: ["a", "b", "c"], agent };
  const statefulSets = { [JSON.stringify(kubernetes)]: set };
  return withAttached(builtins, {}, { attachments: [{ kubernetes }], isConfirmed: false, statefulSets });
}
const withAgent = pods({ image: "agent" });
const base = { system: "etcd", place: "attached" };
const stop = (duration, more = {}) => ({ faultSchedule: [{ at: 1, fault: "stop", duration, ...more }] });

function unapplied(input, registry = pods()) {
  const { omissions } = assemble(resolve({ ...base, ...input }, registry), registry);
  // A campaign passes on the omissions that have a remark.
  return omissions.notTried.flatMap(({ remark = "" }) => /^The setting (\S+)/.exec(remark)?.[1] ?? []);
}

it.each(["etcd", "raftkv", "redis", "postgres", "mariadb", "zookeeper"])(
  "lists nothing for the defaults of %s",
  (system) => expect(unapplied({ system })).toEqual([]),
);

it.each([
  [{ etcd: { electionMs: 5_000 } }, ["etcd.electionMs"]],
  [{ system: "redis", redis: { downAfterMs: 900, lockMs: 500 } }, ["redis.downAfterMs"]],
  [{ docker: { baseImage: "debian" } }, ["docker.baseImage"]],
  [{ faultDuration: 9 }, ["faultDuration"]],
  [stop(1), ["faultSchedule.0.duration"]],
  [stop(12, { optional: true }), ["faultSchedule.0.duration"]],
  [{ script: [{ fault: "stop", target: "n1", duration: 12 }] }, ["script.0.duration"]],
])("has what it cannot apply of %j in the scope", (input, paths) => expect(unapplied(input)).toEqual(paths));

it("refuses a long stop of a pod, unless the agent can keep the pod down", () => {
  expect(() => unapplied(stop(12))).toThrow(/^faultSchedule\.0\.duration .* add agent/);
  expect(() => unapplied({ ...stop(undefined), faultDuration: 12 })).toThrow(/^faultDuration .* add agent/);
  expect(unapplied(stop(12), withAgent)).toEqual([]);
});

it.each([
  [stop(1), "faultSchedule.0.duration"],
  [{}, "faultDuration"],
])("refuses a study of the length of stops without the agent", (fields, path) => {
  const study = { name: "s", question: "?", metrics: ["outage"], vary: { [path]: [1, 2] } };
  const parsed = parseStudy({ ...study, base: { ...base, ...fields } }, "s");
  expect(() => requireApplicable(parsed, pods())).toThrow(/the study cannot vary it; add agent/);
  expect(() => requireApplicable(parsed, withAgent)).not.toThrow();
});

it("has an option in the scope that is set to its default, unless the plan is a stored one", () => {
  const omitted = (input) => testOf(resolveAll(input, withAgent)).omissions.notTried.map(({ what }) => what);
  const stored = resolve(base, withAgent);
  const { electionMs } = stored.etcd;
  expect(omitted({ ...base, etcd: { electionMs } })).toEqual([
    "the setting etcd.electionMs",
    ...omitted(base),
  ]);
  expect(omitted(stored)).toEqual(omitted(base));
});

it("says that the bug of a scenario was not planted", () => {
  const test = testOf({ ...resolveAll(base, withAgent), asked: { unplanted: "split-brain" } });
  expect(test.omissions.notTried).toContainEqual(
    expect.objectContaining({ what: "the bug of scenario split-brain" }),
  );
});

it("runs no test of a suite that varies an option of the servers", () => {
  const cells = (vary, required = true) => {
    const suite = parseSuite({ name: "s", base, matrices: [{ name: "m", vary, required }] }, "s");
    return cellsOf(suite, (plan, varied) => requireTestable(plan, varied, withAgent));
  };
  const refusal = /etcd\.electionMs does not reach .* the suite cannot vary it/;
  expect(() => cells({ "etcd.electionMs": [1_000, 5_000] })).toThrow(refusal);
  expect(cells({ etcd: [{ electionMs: 900 }, { electionMs: 5_000 }] }, false)[0].impossible).toMatch(refusal);
  expect(cells({ "etcd.electionMs": [5_000], workload: ["set", "register"] })).toHaveLength(2);
});
