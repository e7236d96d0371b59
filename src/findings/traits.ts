/** The traits of a run: what happened in it, as far as that distinguishes bugs with the same signature. */

import { z } from "zod";
import { faultSpans } from "../../core/history/fault-spans.ts";
import type { Run } from "../../core/runner/run.ts";
import { type Outage, outagesOf } from "../../core/timeline/node-outages.ts";
import { faults as builtinFaults } from "../../nemesis/index.ts";
import { lastStageFault } from "../search/shrink/ending.ts";

/** Each list is sorted. */
export const Traits = z
  .object({
    /**
     * The faults by their effect, so that a kill counts the same whichever fault made it: kill, power, pause, network,
     * disk, clock, …
     */
    faults: z.array(z.string()).readonly(),
    /** The services whose nodes were killed or paused. */
    services: z.array(z.string()).readonly(),
    functions: z.array(z.string()).readonly(),
  })
  .readonly();
export type Traits = z.infer<typeof Traits>;

export const NO_TRAITS: Traits = { faults: [], services: [], functions: [] };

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
  return {
    faults: sorted([
      ...spans.flatMap(({ fault }) => effectOf(fault) ?? []),
      ...outages.flatMap(({ cause }) => EFFECTS[cause]),
      ...(run.trace.some(({ kind }) => kind === "fault-cut") || lastStageFault(run) === "partition"
        ? ["network"]
        : []),
    ]),
    services: sorted(outages.flatMap(({ node }) => serviceOf(node) ?? [])),
    functions: sorted(run.history.client.map(({ f }) => f)),
  };
}

/** Undefined for a fault that may kill, pause or isolate a node: the trace says what it did. */
export function effectOf(name: string): string | undefined {
  const { needs = [] } = builtinFaults.find((fault) => fault.name === name) ?? {};
  if (needs.includes("disks")) return "disk";
  if (needs.includes("processes")) return undefined;
  return needs.includes("links") ? "network" : name;
}

/** The trait that a run has if this fault has taken effect in it. Undefined if the fault has several ways to do so. */
export function traitOf(name: string): string | undefined {
  const { effect, needs = [] } = builtinFaults.find((fault) => fault.name === name) ?? {};
  if (effect === "down") return needs.includes("power") ? "power" : "kill";
  return effect === "paused" ? "pause" : effectOf(name);
}

export function serviceOf(node: string): string | undefined {
  return /^(.+)-\d+$/.exec(node)?.[1];
}

export function sorted(names: readonly string[]): string[] {
  return [...new Set(names)].sort();
}
