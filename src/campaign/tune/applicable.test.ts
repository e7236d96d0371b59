import { expect, it } from "vitest";
import { withAttached } from "../../project/attached.ts";
import { builtins } from "../../registry.ts";
import { requireApplicable } from "./applicable.ts";
import { parseStudy } from "./study.ts";

const project = withAttached(builtins, { attached: { etcd: { endpoints: ["http://127.0.0.1:2379"] } } });
const check = (fields) => () =>
  requireApplicable(parseStudy({ name: "s", question: "?", metrics: ["latency"], ...fields }, "s"), project);
const attached = { system: "etcd", place: "attached" };
const base = { system: "etcd", place: "processes" };

it.each([
  [{ base, vary: { "disk.syncMs": [1, 200] } }, /processes cannot vary it.*disk-slow/],
  [{ base, settings: { a: {}, b: { network: { latencyMs: 9 } } } }, /cannot vary it.*networks: /],
  [{ vary: { "etcd.electionMs": [500, 2000] } }, 'add "system: etcd" to base'],
  [{ settings: { a: {}, b: { "etcd.electionMs": 500 } } }, 'add "system: etcd" to base'],
  [{ base: attached, vary: { "etcd.electionMs": [500, 2000] } }, "does not reach the servers"],
  [{ vary: { electionTick: [5, 10] } }, "did you mean raftkv.electionTicks?"],
  [{ vary: { syncMs: [5, 10] } }, "did you mean disk.syncMs?"],
  [
    { base: { workload: "register" }, vary: { "options.consistency": ["serializable"] } },
    "did you mean workloadOptions.consistency?",
  ],
])("refuses %j", (fields, message) => expect(check(fields)).toThrow(message));

it.each([
  { vary: { "disk.syncMs": [1, 200] } },
  { base, vary: { "etcd.electionMs": [500, 2000] } },
  { base: { ...attached, "etcd.electionMs": 500 }, vary: { rate: [5, 10] } },
  { settings: { simulated: { "disk.syncMs": 5 }, real: base } },
  { settings: { a: {}, b: { "etcd.electionMs": 500, "raftkv.electionTicks": 5 } } },
])("accepts %j", (fields) => expect(check(fields)).not.toThrow());
