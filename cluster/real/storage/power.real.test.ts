/** What a loss of power takes from members that trust their disk too early, and from those whose disk lies. */
import fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import type { DiskFault, Disks, Power, Processes } from "../../../core/cluster.ts";
import type { Place } from "../../../core/place.ts";
import { SECOND } from "../../../core/runtime/runtime.ts";
import { completePlan } from "../../../core/system.ts";
import { parsePlan } from "../../../systems/plan.ts";
import type { KvApi, KvRequest } from "../../../workloads/etcd/client/api.ts";
import { processBackend } from "../../processes/backend.ts";
import { places } from "../testing/built-in-places.ts";

const place = places.find(({ name }) => name === "processes") as Place<KvApi>;
const missing = place.lacks?.("power") ?? place.lacks?.("disks");
if (missing !== undefined) console.warn(`SKIPPED: losses of power, because ${missing}`);

const home = fs.mkdtempSync(join(tmpdir(), "faultline-power-"));
afterAll(() => fs.rmSync(home, { recursive: true }));

/** Of unsynced pages some survive, but not all of so many. */
const LARGE = "x".repeat(100_000);
/** Time enough to take the power away before a sync is done. */
const slow: DiskFault = { kind: "slow", latency: SECOND };

/** Whether a lone member has lost what it had acknowledged when its power fails, or refuses to start from what is left. */
async function loses(bug: string, fault: DiskFault): Promise<boolean> {
  const raftkv = { segmentBytes: 4096, requestTimeoutMs: 60_000 };
  const plan = parsePlan({ place: "processes", nodes: 1, timeout: 60, bug, raftkv });
  const stage = await place.boot(plan, { messages: false, remains: home }, new Set(["disks", "power"]));
  const { can } = stage.cluster;
  const [disks, power, processes] = [can.disks as Disks, can.power as Power, can.processes as Processes];
  const ask = async <R extends KvRequest>(request: R) => {
    const api = stage.cluster.api("n1");
    return api.request(request).finally(() => api.close());
  };
  try {
    // Each is a file of the log, whose name may be lost.
    for (let i = 0; i < 20; i++) await ask({ kind: "put", key: "before", value: `${i}`.padEnd(5_000) });
    // A small one comes after the last of these files has been begun, and needs no other: the disk has nothing to do.
    await ask({ kind: "put", key: "before", value: "small" });
    await disks.inject("n1", fault);
    // The second comes while the first is on its way to the disk, which takes a second or more, and not along with it.
    const first = ask({ kind: "put", key: "first", value: "small" });
    await new Promise((resolve) => setTimeout(resolve, 300));
    await Promise.all([first, ask({ kind: "put", key: "second", value: LARGE })]);
    await power.off("n1");
    await disks.heal("n1");
    await processes.start("n1");
    let serves = false;
    const ready = stage.cluster.ready(["n1"]).then(() => {
      serves = true;
    });
    while (!serves && processes.state("n1") !== "dead")
      await Promise.race([ready, new Promise((resolve) => setTimeout(resolve, 50))]);
    if (!serves) return true;
    return (await ask({ kind: "range", key: "second" })).kvs[0]?.value !== LARGE;
  } finally {
    await stage.close(false);
  }
}

it.skipIf(missing !== undefined)("a run that needs only faulty disks cannot lose power", async () => {
  const plan = parsePlan({ place: "processes", nodes: 1 });
  const stage = await place.boot(plan, { messages: false, remains: home }, new Set(["disks"]));
  const { disks, power } = stage.cluster.can;
  await stage.close(false);
  expect([disks, power]).toEqual([expect.anything(), undefined]);
});

it.skipIf(missing !== undefined).each<[string, DiskFault, boolean]>([
  ["", slow, false],
  ["ack-before-fsync", slow, true],
  ["group-commit-overreaches", slow, true],
  ["directory-not-synced", slow, true],
  ["", { kind: "lying-sync" }, true],
])("bug %j, fault of the disk %j: loses what it acknowledged: %j", async (bug, fault, lost) => {
  expect(await loses(bug, fault)).toBe(lost);
});

it.skipIf(missing !== undefined).each([true, false])(
  "keeps what the boot wrote only with durableBoot: %s",
  async (durableBoot) => {
    const program = () => ({
      command: ["sh", "-c", "touch a; sync a; seq 99999 >a; touch up; exec sleep 999"],
      ready: ["test", "-e", "up"],
    });
    const system = { name: "unsynced", program, durableBoot };
    const plan = completePlan({ place: "processes", nodes: 1, seed: 1 }, system);
    const stage = await processBackend
      .place(system, () => undefined)
      .boot(plan, { messages: false, remains: home }, new Set(["power"]));
    try {
      expect(await stage.cluster.can.power.off("n1")).toMatchObject({
        files: durableBoot ? [] : ["n1/a"],
      });
    } finally {
      await stage.close(false);
    }
  },
);

/** Boots one node that runs a script on a disk that can lose power. */
function bootScript(script: string): ReturnType<Place<undefined>["boot"]> {
  const program = () => ({ command: ["sh", "-ec", script], ready: ["test", "-e", "up"] });
  const system = { name: "files", program };
  const plan = completePlan({ place: "processes", nodes: 1, seed: 1 }, system);
  return processBackend
    .place(system, () => undefined)
    .boot(plan, { messages: false, remains: home }, new Set(["power"]));
}

const SETXATTR = `python3 -c 'import os; os.setxattr(".", "user.a", b"1")'`;

it.skipIf(missing !== undefined)("has links and reserves room, as a real disk does", async () => {
  const stage = await bootScript(`
    printf abc >a; ln a b; ln -s b c; test $(stat -c %h a) = 2; rm a; test $(stat -c %h%s b) = 13
    test $(readlink c) = b; test $(cat c) = abc; cp -a b d
    fallocate -l 8192 b; fallocate -p -o 1 -l 1 b; test $(stat -c %s b) = 8192; test $(tr -d '\\0' <b) = ac
    touch up; exec sleep 999`);
  const { handicap } = stage.observed();
  await stage.close(false);
  expect(handicap).toBeUndefined();
});

it.skipIf(missing !== undefined)("names a refused operation if the node does not start", async () => {
  await expect(bootScript(SETXATTR)).rejects.toThrow("has refused setxattr on n1");
});

it.skipIf(missing !== undefined)("does not count a crash after a refused operation", async () => {
  const stage = await bootScript(`touch up; sleep 1; ${SETXATTR}`);
  await expect.poll(() => stage.observed().nodeEnds, { timeout: 10_000 }).toHaveLength(1);
  const { nodeEnds, hindrance } = stage.observed();
  await stage.close(false);
  expect(nodeEnds[0]?.kind).toBe("exit");
  expect(hindrance).toContain("refused setxattr on n1");
});

it.skipIf(missing !== undefined).each([
  ["sync -f .", true],
  ["true", false],
])("after %j, a loss by a power loss is in doubt: %s", async (sync, isInDoubt) => {
  const stage = await bootScript(`seq 99999 >a; ${sync}; touch up; exec sleep 999`);
  const before = stage.observed().handicap;
  const loss = await stage.cluster.can.power.off("n1");
  const { handicap } = stage.observed();
  await stage.close(false);
  expect(loss).not.toMatchObject({ files: [], gone: [] });
  expect([before, handicap?.losesData === true]).toEqual([undefined, isInDoubt]);
});
