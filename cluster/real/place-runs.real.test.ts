/** Places of real members, each with every system: whole runs there. */

import { spawnSync } from "node:child_process";
import fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect, it } from "vitest";
import type { Ability } from "../../core/cluster.ts";
import type { PlanInput } from "../../core/plan.ts";
import { run } from "../../core/runner/run.ts";
import { NO_ANSWER } from "../../core/runner/worker.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import { UsageError } from "../../core/usage-error.ts";
import { MAIN } from "../../src/cli/testing/main.ts";
import { assemble } from "../../src/run/assemble.ts";
import { parsePlan } from "../../systems/plan.ts";
import { inspect } from "../../systems/raftkv/server/inspect.ts";
import { base, combinations, places } from "./testing/places.ts";

const home = fs.mkdtempSync(join(tmpdir(), "faultline-place-"));
afterAll(() => fs.rmSync(home, { recursive: true }));

/** What not every machine has for its members. */
const ABILITIES: readonly Ability[] = ["links", "clocks", "disks"];
const missing = places
  .flatMap((place) => ABILITIES.map((ability) => place.lacks?.(ability)))
  .filter((reason) => reason !== undefined);
if (missing.length > 0) console.warn(`SKIPPED: faults of links or clocks, because ${missing.join("; ")}`);

describe.each(combinations)("a whole run of $system at place $place.name", ({ place, system }) => {
  // What differs between places is the same for all workloads.
  const played =
    place.name === "processes"
      ? ["register", "watch", "lock", "kv"]
      : [system === "etcd" ? "lock" : "register"];

  it.each(played)("of %s holds under faults that take effect", async (workload) => {
    const plan = parsePlan({
      ...base,
      place: place.name,
      system,
      workload,
      faults: missing.length > 0 ? ["kill", "pause"] : ["kill", "pause", "partition", "loss", "clock"],
      faultInterval: 2,
      duration: 8,
      rate: 25,
    });
    const { result } = await run(assemble(plan), { record: () => {}, messages: false });
    expect(result.nodeEnds).toEqual([]);
    const broken = result.verdicts.filter(({ validity }) => validity !== "valid");
    // etcd 3.4 has bugs of its own, which this finds more often than not: in watches (etcd-io/etcd#15220, #18089,
    // #20221), and in transactions that fail, after which members count revisions differently (#18667).
    const known = system === "etcd" ? ["watch", "etcd", "final-state"] : [];
    // It also gives a lock to a waiter whose lease has expired (#11456).
    const isKnown = ({ checker, anomalies }) =>
      known.includes(checker) ||
      (system === "etcd" &&
        anomalies.length > 0 &&
        anomalies.every(({ name }) => name === "lock without ownership"));
    expect(broken.filter((verdict) => !isKnown(verdict))).toEqual([]);
    expect(result.faults.reduce((sum, { hits }) => sum + hits, 0)).toBeGreaterThan(0);
  });
});

it.skipIf(missing.length > 0)("a follower is cut off until it has to be sent a snapshot", async () => {
  const raftkv = { snapshotEvery: 20, catchUpEntries: 10 };
  const plan = { ...base, place: "processes", workload: "register", faults: ["outrun"], raftkv };
  const test = assemble(parsePlan({ ...plan, faultInterval: 2, duration: 10, rate: 50 }));
  const { result } = await run(test, { record: () => {}, messages: false });
  expect(result.faults[0]?.hits).toBeGreaterThan(0);
  expect(result.validity).toBe("valid");
});

it("members have networks of their own without root, where users may make namespaces", () => {
  const words = [
    "run",
    "--place",
    "processes",
    "-w",
    "register",
    "-f",
    "partition",
    "--fault-interval",
    "1s",
  ];
  const main = [process.execPath, ...MAIN, ...words, "-n", "3", "-d", "5s", "--rate", "20"].join(" ");
  const own = ["-Urnm", "--map-root-user", "sh", "-c"];
  const script = `mount -t tmpfs run /run && ip link set lo up && exec ${main}`;
  const { status, stdout, stderr } = spawnSync("unshare", [...own, script], { cwd: home, encoding: "utf8" });
  expect({ status, stderr, stdout }).toMatchObject({ status: 0 });
  expect(stdout).toMatch(/Faults +partition x\d/);
});

describe.each(places)("what a run at place $name cannot have", ({ name }) => {
  it.each<[PlanInput, RegExp]>([
    [{ faults: ["snapshot"] }, /fault snapshot needs snapshots, .*admin\.snapshot; or leave the fault out/],
    [{ network: { loss: 0.1 } }, /network\.loss describes simulated machines/],
    [{ bug: "timeout-is-fail" }, /simulator's client/],
    [{ system: "etcd", bug: "vote-twice" }, /planted in raftkv/],
    [{ system: "etcd", etcd: { binary: "/no/such/etcd" } }, /etcd\.binary: \/no\/such\/etcd cannot be run/],
    [{ system: "etcd", etcd: { binary: "true" } }, /no etcd/],
    [{ raftkv: { peerTransport: "datagram" } }, /peerTransport/],
  ])("is refused before anything starts: %o", (input, message) => {
    const attempt = () => assemble(parsePlan({ ...base, place: name, ...input }));
    expect(attempt).toThrow(UsageError);
    expect(attempt).toThrow(message);
  });
});

it.each(places)("a planted bug is found at place $name", async ({ name }) => {
  const planted = { workload: "bank", bug: "txn-sees-own-puts", duration: 10, failFast: true };
  const plan = parsePlan({ ...base, place: name, ...planted });
  const remains = join(home, `found-${name}`);
  const { result } = await run(assemble(plan), { record: () => {}, messages: false, remains });
  const found = result.verdicts.filter(({ validity }) => validity === "invalid");
  expect(found.map(({ checker }) => checker)).toContain("bank");
  // What is left can be looked into.
  expect(inspect(join(remains, "n1"))).toMatchObject({ damage: undefined });
});

it.each(places)("a run at place $name ends while faults go on that nobody has healed", ({ name }) => {
  const script = [
    { at: 0.1, f: "start-restart", value: { target: "one", downMs: 5, everyMs: 50 } },
    { at: 0.2, f: "start-reset", value: { everyMs: 20, clients: true } },
    { at: 1, f: "read", thread: 0, key: "k", value: null },
  ];
  const plan = join(home, `unhealed-${name}.json`);
  fs.writeFileSync(plan, JSON.stringify({ ...base, place: name, faults: ["restart", "reset"], script }));
  const words = [...MAIN, "run", "-c", plan, "--store", home];
  const { status, stderr } = spawnSync(process.execPath, words, { encoding: "utf8" });
  // One read proves nothing.
  expect(status, stderr).toBe(2);
});

it("a run of a study waits for no swallowed request, no quorum alone, and only a few final reads", async () => {
  const plan = parsePlan({
    ...base,
    place: "processes",
    workload: "set",
    rate: 10,
    duration: 3,
    timeout: 20,
    concurrency: 60,
    arrivalProcess: "steady",
    clientFailover: true,
    availability: { awaits: "outage" },
    faults: ["pause"],
    faultSchedule: [{ at: 1, fault: "pause", target: "follower" }],
  });
  const { result, history } = await run(assemble(plan), { record: () => {}, messages: false });
  expect(result.validity, result.summary).toBe("valid");
  const waits = history.client.flatMap(({ error, invokeTime, completeTime }) =>
    error === NO_ANSWER ? (completeTime - invokeTime) / SECOND : [],
  );
  expect(Math.min(...waits)).toBeLessThan(plan.timeout);
  expect(history.nemesis.map(({ f }) => f)).not.toContain("heal-core");
  expect(result.scope.notTried).toContainEqual(
    expect.objectContaining({ what: expect.stringMatching(/quorum/) }),
  );
  const healed = history.nemesis.findLast(({ f }) => f === "heal-all").index;
  const readers = history.client.filter(({ type, invokeIndex }) => type === "ok" && invokeIndex > healed);
  expect(readers.map(({ node }) => node).sort()).toEqual(["n1", "n1", "n2", "n2", "n3", "n3"]);
});
