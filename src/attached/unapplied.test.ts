import { expect, it } from "vitest";
import { requireApplicable } from "../campaign/tune/applicable.ts";
import { parseStudy } from "../campaign/tune/study.ts";
import { builtins } from "../registry.ts";
import { assemble } from "../run/assemble.ts";
import { resolve } from "../run/resolve.ts";
import { withAttached } from "./project.ts";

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
