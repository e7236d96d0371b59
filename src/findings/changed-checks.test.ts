import { expect, it } from "vitest";
import { builtins } from "../registry.ts";
import { whyUnchecked } from "./changed-checks.ts";
import type { FindingRecord } from "./records.ts";

it.each([
  ["raftkv", "raft-invariants: vote-kept", "docker", true],
  ["raftkv", "progress-invariants: missing heartbeat", "processes", true],
  ["raftkv", "progress-invariants: missing checkpoint", "processes", false],
  ["raftkv", "linearizable: stale read", "docker", true],
  ["raftkv", "ground-truth: lost write", "simulated", true],
  ["raftkv", "ground-truth: lost write", "docker", false],
  ["etcd", "raft-invariants: vote-kept", "docker", false],
  ["raftkv", "raft-invariants: double vote", "docker", false],
])("a simulated finding of %s with %s can be checked on %s: %s", (system, signature, place, isChecked) => {
  const record = { system, backend: "simulated", patterns: [{ signature, settings: [] }], plans: [] };
  expect(whyUnchecked(record as unknown as FindingRecord, { place }, builtins) === undefined).toBe(isChecked);
});
