/** Disk faults: slow, failing, full, lying and corrupt disks. */

import { abilityOf, disksOf } from "../../core/cluster/abilities.ts";
import { type DiskFault, LEFT_TO_ANOTHER_FAULT } from "../../core/cluster.ts";
import type { Fault } from "../../core/fault.ts";
import type { Json } from "../../core/history/op.ts";
import { asGiven } from "../../core/runner/faults/unused.ts";
import type { Random } from "../../core/runtime/random.ts";
import { MILLISECOND } from "../../core/runtime/runtime.ts";
import { requireSettled, withAbsence } from "../consensus/absence.ts";
import { isNone, spanFault, total } from "../spans.ts";
import { drawTarget, oneOfTarget, resolveTarget, type Target } from "../targets.ts";
import { damaging, losing, refuses } from "./damage.ts";

type Drawn = { readonly [field: string]: Json };

/**
 * Injects a fault into the victims' disks for a span. A node whose disk fails exits by itself, and the heal starts it
 * again. `blackout` ends the span with a power loss, which exposes a disk that lied about its syncs.
 */
function diskFault(
  name: string,
  summary: string,
  colour: string,
  usual: readonly Target[],
  draw: (random: Random) => Drawn,
  fault: (value: Drawn) => DiskFault,
  blackout = false,
): Fault {
  return spanFault({
    name,
    summary,
    needs: blackout ? ["disks", "processes", "power"] : ["disks", "processes"],
    destructive: blackout,
    colour,
    draw: (random, options) => ({ ...draw(random), target: drawTarget(random, options, usual) }),
    async begin(cluster, value, random) {
      const [disks, processes] = [disksOf(cluster), abilityOf(cluster, "processes")];
      const nodes = await resolveTarget(String(value.target), cluster, random);
      for (const node of nodes) await disks.inject(node, fault(value));
      return {
        evidence: { ...asGiven(value), nodes },
        isIneffective: () => nodes.every((node) => isNone(cluster.can.disks?.effects?.(node))),
        async heal() {
          const effects: { [node: string]: { readonly [effect: string]: number } } = {};
          let hits = 0;
          let wasExposed = false;
          for (const node of nodes) {
            if (blackout) await abilityOf(cluster, "power").off(node);
            const hit = await disks.heal(node);
            effects[node] = hit;
            const { spared = 0, ...felt } = hit;
            hits += total(felt);
            wasExposed ||= spared > 0;
            await processes.start(node);
          }
          // A fault that has spared every sync by chance still counts, once. A study that left out such runs would
          // overstate what rare stalls do. The run's scope says that no sync was delayed (`cluster/disk/health.ts`).
          return { evidence: { effects }, hits: hits === 0 && wasExposed ? 1 : hits };
        },
      };
    },
  });
}

export const diskFaults: readonly Fault[] = [
  diskFault(
    "disk-slow",
    "slows fsyncs and synchronous writes",
    "#a3b18a",
    ["one", "minority", "leaders", "all"],
    (random) => ({ latencyMs: random.pick([20, 100, 500, 2_000]) }),
    ({ latencyMs, probability }) => ({
      kind: "slow",
      latency: Number(latencyMs) * MILLISECOND,
      ...(probability !== undefined && { probability: Number(probability) }),
    }),
  ),
  diskFault(
    "disk-error",
    "writes and fsyncs fail with EIO",
    "#588157",
    ["one", "minority", "leaders"],
    (random) => ({ probability: random.pick([0.01, 0.1, 1]) }),
    (value) => ({ kind: "error", probability: Number(value.probability) }),
  ),
  diskFault(
    "disk-full",
    "one write is short, and the others fail with ENOSPC",
    "#3a5a40",
    ["one", "minority", "leaders"],
    () => ({}),
    () => ({ kind: "full" }),
  ),
  diskFault(
    "sync-error",
    "one fsync fails, the next reports success without having written (fsyncgate)",
    "#344e41",
    ["one", "minority", "leaders"],
    () => ({}),
    () => ({ kind: "sync-error" }),
  ),
  // Beyond what a cluster is meant to survive: safety may be lost, and a checker should say so.
  diskFault(
    "lying-sync",
    "fsyncs report success and do nothing, then the power fails (beyond what Raft survives)",
    "#1b4332",
    ["majority", "all"],
    () => ({}),
    () => ({ kind: "lying-sync" }),
    true,
  ),
];

/**
 * Corrupts the durable data of one node, and restarts it so that it reads them. It may repair a torn tail; otherwise it
 * must refuse to start, and is then replaced by a new member with an empty disk.
 */
function rot(
  name: string,
  summary: string,
  colour: string,
  draw: (random: Random) => Drawn,
  fault: (value: Drawn) => DiskFault,
  destructive = false,
): Fault {
  return spanFault({
    name,
    summary,
    needs: ["disks", "processes", "members"],
    leastNodes: 3,
    destructive,
    colour,
    stretch: 0.3,
    draw: (random, options) => ({ ...draw(random), target: drawTarget(random, options, ["one", "leaders"]) }),
    begin: (cluster, value, random, runtime) =>
      withAbsence(cluster, async () => {
        const [disks, processes] = [disksOf(cluster), abilityOf(cluster, "processes")];
        const members = abilityOf(cluster, "members");
        await requireSettled(cluster, runtime);
        const nodes = await resolveTarget(String(value.target), cluster, random);
        const node = oneOfTarget(value, nodes, random.fork("victim"));
        if (processes.state(node) !== "running") throw new Error("the victim is not running");
        await processes.kill(node);
        await disks.inject(node, fault(value));
        await processes.start(node);
        let hit: { readonly [effect: string]: number } = {};
        let refused = false;
        let asked = false;
        let removed = false;
        return {
          evidence: { ...asGiven(value), nodes: [node] },
          async heal() {
            if (!refused) {
              hit = { ...hit, ...(await disks.heal(node)) };
              if ((await processes.start(node)) === LEFT_TO_ANOTHER_FAULT)
                throw new Error(
                  `another fault halts ${node}, so it is not known whether ${node} can read its disk`,
                );
              refused = await refuses(cluster, node, runtime);
            }
            if (refused && !removed) {
              // An earlier request may have taken effect without a response. Before the first request, a stale list
              // would mislead.
              const gone = asked && !(await members.list()).voters.includes(node);
              asked = true;
              if (!gone) await members.remove(node);
              removed = true;
            }
            if (refused) await members.add(node, false);
            return { evidence: { hit, refused }, hits: total(hit) };
          },
        };
      }),
  });
}

/**
 * Each of these faults hits one node at a time. Checksums detect flipped bits, and the member is replaced. A log that
 * lost its durable tail looks like one that a power loss has torn, so its entries are silently lost.
 */
const bitFlip = rot(
  "bit-flip",
  "flips bits in a file on a node's disk",
  "#4a4e69",
  (random) => ({ file: random.pick(["wal", "snap"]), bits: random.pick([1, 8]) }),
  ({ file = "wal", bits }) => ({ kind: "bit-flip", file: String(file), bits: Number(bits) }),
);
const truncate = rot(
  "truncate",
  "cuts the end off a node's file, which looks like a torn write (beyond what Raft survives)",
  "#22223b",
  (random) => ({ bytes: random.pick([1, 100, 10_000]) }),
  ({ file = "wal", bytes }) => ({ kind: "truncate", file: String(file), bytes: Number(bytes) }),
  true,
);
export const rotFaults: readonly Fault[] = [bitFlip, truncate];

export const diskLoss: Fault = rot(
  "disk-loss",
  "restarts a node with an empty disk (beyond what Raft survives)",
  "#14142b",
  () => ({}),
  () => ({ kind: "loss" }),
  true,
);

const FORMS: ReadonlyMap<Fault, Fault> = new Map([
  [bitFlip, damaging(bitFlip, "bits", [1, 8])],
  [truncate, damaging(truncate, "bytes", [1, 100, 10_000])],
  [diskLoss, losing(diskLoss)],
]);

export const formsWithoutMembers: readonly Fault[] = [...FORMS.values()];

/** The form of a fault for a cluster that cannot replace a node. Most faults have only one. */
export function withoutMembers(fault: Fault): Fault {
  return FORMS.get(fault) ?? fault;
}
