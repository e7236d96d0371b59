/** The traits of a run: what happened in it, as far as that distinguishes bugs with the same signature. */

import { z } from "zod";
import type { Ability } from "../../core/cluster.ts";
import { type Fault, haltsNodes, takesShape } from "../../core/fault.ts";
import { faultSpans, tookEffect } from "../../core/history/fault-spans.ts";
import { workloadOperations } from "../../core/history/probe-records.ts";
import type { Run } from "../../core/runner/run.ts";
import { takesDown } from "../../core/timeline/in-force.ts";
import { type Outage, outagesOf } from "../../core/timeline/node-outages.ts";
import { faults as builtinFaults } from "../../nemesis/index.ts";
import { lastStageFault } from "../search/shrink/ending.ts";

/** Each list is sorted. */
export const Traits = z
  .object({
    /**
     * The faults by their effect, so that a kill counts the same whichever fault made it: kill, power, pause, network,
     * disk-damage, clock, …
     */
    faults: z.array(z.string()).readonly(),
    /** The names of the project's own faults that count by their effect. Patterns and experiments may use these names. */
    aliases: z.array(z.string()).readonly().exactOptional(),
    /** Set if every `kill` of the run was a graceful stop. */
    isGraceful: z.literal(true).exactOptional(),
    /** The services whose nodes were killed or paused. */
    services: z.array(z.string()).readonly(),
    functions: z.array(z.string()).readonly(),
  })
  .readonly();
export type Traits = z.infer<typeof Traits>;

export const NO_TRAITS: Traits = { faults: [], services: [], functions: [] };

/** The faults that stop a node gracefully. */
export const STOPS: readonly unknown[] = ["stop", "rolling-restart"];

const EFFECTS: { readonly [cause in Outage["cause"]]: readonly string[] } = {
  down: ["kill"],
  killed: ["kill"],
  stopped: ["kill"],
  "power lost": ["kill", "power"],
  paused: ["pause"],
  crashed: [],
  exited: [],
};

export function traitsOf(run: Pick<Run, "history" | "trace" | "result">): Traits {
  const spans = faultSpans(run.history).filter(({ refused }) => refused === undefined);
  const outages = spans.length === 0 ? [] : outagesOf(run);
  const traits = spans.map((span) => {
    const { fault: name, effect, nodes } = span;
    const trait = effectOf({
      name,
      effect,
      needs: builtin(name)?.needs ?? (takesDown(span) ? ["processes"] : (span.needs ?? [])),
    });
    const hasHalted = haltsNodes(effect) && nodes.length > 0 && tookEffect(span);
    return hasHalted ? (effect === "down" ? "kill" : "pause") : trait;
  });
  const aliases = sorted(
    spans.flatMap(({ fault }, i) => (builtin(fault) || traits[i] === fault ? [] : fault)),
  );
  const mayKill = spans.filter(
    (span) =>
      span.effect !== "paused" && (takesDown(span) || builtin(span.fault)?.needs.includes("processes")),
  );
  return {
    ...(mayKill.length > 0 && mayKill.every(({ fault }) => STOPS.includes(fault)) && { isGraceful: true }),
    ...(aliases.length > 0 && { aliases }),
    faults: sorted([
      ...traits.flatMap((trait) => trait ?? []),
      ...outages.flatMap(({ cause }) => EFFECTS[cause]),
      ...(run.trace.some(({ kind }) => kind === "fault-cut") || lastStageFault(run) === "partition"
        ? ["network"]
        : []),
    ]),
    services: sorted(outages.flatMap(({ node }) => serviceOf(node) ?? [])),
    functions: sorted(workloadOperations(run.history).map(({ f }) => f)),
  };
}

/** The traits of the faults that need only one of the abilities which a history records. */
const OF_ABILITIES: { readonly [ability in Ability]?: string } = {
  backups: "restore",
  clocks: "clock",
  memberChanges: "membership",
  quotas: "quota",
  admin: "compact",
};

/** The traits of the faults of a disk. A correct system may lose writes to the last three, but not to `bit-flip`. */
const OF_DISKS: ReadonlyMap<string, string> = new Map([
  ["disk-slow", "disk-slow"],
  ["disk-error", "disk-refusal"],
  ["disk-full", "disk-refusal"],
  ["sync-error", "disk-refusal"],
  ["bit-flip", "disk-damage"],
  ["lying-sync", "synced-data-loss"],
  ["truncate", "synced-data-loss"],
  ["disk-loss", "synced-data-loss"],
]);

/**
 * Undefined for a fault that may kill, pause or isolate a node: the trace says what it did. A fault whose declaration says
 * nothing of its kind is a kind of its own.
 */
function effectOf({ name, effect, needs }: Pick<Fault, "name" | "effect" | "needs">): string | undefined {
  if (needs.includes("disks")) return OF_DISKS.get(name) ?? name;
  if (haltsNodes(effect) || needs.includes("processes")) return undefined;
  // Every other fault of links only delays or drops messages. Even a corrupted message is never delivered.
  if (name === "duplicate") return name;
  if (takesShape(effect) || needs.includes("links")) return "network";
  if (effect === "stalled") return "stall";
  const [only, ...others] = needs;
  return (only && others.length === 0 && OF_ABILITIES[only]) || name;
}

/** The same for one of these faults, with "kill" or "pause" for a fault that declares it. */
export function declaredEffect(name: string, faults: readonly Fault[]): string | undefined {
  const fault = faults.find((each) => each.name === name);
  return fault?.effect === "down" ? "kill" : fault?.effect === "paused" ? "pause" : fault && effectOf(fault);
}

/** The trait or alias that a run has if this fault has taken effect in it. Undefined if the fault has several ways to do so. */
export function traitOf(name: string): string | undefined {
  const fault = builtin(name);
  if (fault === undefined) return name;
  if (fault.effect === "down") return fault.needs.includes("power") ? "power" : "kill";
  return fault.effect === "paused" ? "pause" : effectOf(fault);
}

/** Every word by which a pattern may refer to the faults of a run. */
export function faultsIn({ faults, aliases = [] }: Traits): string[] {
  return [...faults, ...aliases];
}

function builtin(name: string): Fault | undefined {
  return builtinFaults.find((fault) => fault.name === name);
}

export function serviceOf(node: string): string | undefined {
  return /^(.+)-\d+$/.exec(node)?.[1];
}

export function sorted(names: readonly string[]): string[] {
  return [...new Set(names)].sort();
}
