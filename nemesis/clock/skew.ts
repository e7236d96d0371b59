/** Clock faults. Faultline's own clock is never changed. */

import { abilityOf } from "../../core/cluster/abilities.ts";
import { type Clocks, UNMOVED } from "../../core/cluster.ts";
import type { Fault } from "../../core/fault.ts";
import { fields, strings } from "../../core/history/fault-spans.ts";
import type { Json, NodeId } from "../../core/history/op.ts";
import type { Random } from "../../core/runtime/random.ts";
import { MILLISECOND } from "../../core/runtime/runtime.ts";
import { wait } from "../../core/runtime/wait.ts";
import { type Damage, goOn, spanFault } from "../spans.ts";
import { drawTarget, resolveTarget } from "../targets.ts";

export const skews = ["jump-forward", "jump-back", "strobe", "drift"] as const;

export const clock: Fault = spanFault({
  name: "clock",
  effect: "degraded",
  summary: "skews clocks: the time of day jumps once or back and forth, and clocks run fast or slow",
  needs: ["clocks"],
  colour: "#2e86ab",
  draw: (random, options) => ({
    kind: random.pick(skews),
    target: drawTarget(random, options, ["one", "minority", "majority", "leaders", "all"]),
    // Uniform in the exponent: milliseconds to minutes.
    byMs: Math.round(Math.exp(random.next() * Math.log(250_000)) * 4),
    // Up to 5 % either way, as on a bad virtual machine.
    rate: 1 + (random.below(1_001) - 500) / 10_000,
  }),
  async begin(cluster, value, random, runtime) {
    const clocks = abilityOf(cluster, "clocks");
    const nodes = await resolveTarget(String(value.target), cluster, random);
    const by = Number(value.byMs) * MILLISECOND;
    const kind = String(value.kind) as (typeof skews)[number];
    switch (kind) {
      case "jump-forward":
      case "jump-back":
        return jump(clocks, nodes, kind === "jump-forward" ? by : -by, kind);
      case "drift": {
        const rate = Number(value.rate);
        let moved = 0;
        for (const node of nodes) if (isMoved(await clocks.drift(node, rate))) moved++;
        return withReset(clocks, nodes, { kind, nodes, rate }, () => (rate === 1 ? 0 : moved));
      }
      case "strobe": {
        let strobes = 0;
        const end = goOn(async (over) => {
          for (let sign = 1; !over(); sign = -sign) {
            let moved = 0;
            for (const node of nodes) if (isMoved(await clocks.jump(node, sign * by))) moved++;
            if (moved > 0 && by !== 0) strobes++;
            await wait(runtime, strobePeriod(random));
          }
        });
        return withReset(clocks, nodes, { kind, nodes, byMs: Number(value.byMs) }, () => strobes, end);
      }
    }
  },
});

function isMoved(evidence: Json): boolean {
  return evidence !== UNMOVED;
}

function strobePeriod(random: Random): number {
  return random.between(5, 200) * MILLISECOND;
}

async function jump(clocks: Clocks, nodes: readonly NodeId[], by: number, kind: string): Promise<Damage> {
  for (const node of nodes) await clocks.jump(node, by);
  const offsets: { [node: string]: number } = {};
  for (const node of nodes) offsets[node] = await clocks.offset(node);
  return withReset(
    clocks,
    nodes,
    { kind, nodes, offsets },
    () => Object.values(offsets).filter((offset) => offset !== 0).length,
  );
}

function withReset(
  clocks: Clocks,
  nodes: readonly NodeId[],
  evidence: Damage["evidence"],
  hits: () => number,
  before: () => Promise<void> = async () => {},
): Damage {
  return {
    evidence,
    hits,
    async heal() {
      await before();
      const offsets: { [node: string]: number } = {};
      const unread: NodeId[] = [];
      const programs = new Set<string>();
      for (const node of nodes) {
        offsets[node] = await clocks.offset(node);
        const { isUnread, missed } = fields(await clocks.reset(node));
        if (isUnread) unread.push(node);
        for (const program of strings(missed)) programs.add(program);
      }
      if (unread.length > 0 && nodes.every((node) => unread.includes(node) || offsets[node] === 0)) {
        const obstacle = `${[...programs].join(", ")} ran without reading a clock through the vDSO, so ${unread.join(", ")} kept the true time; leave clock out, or use --place simulated`;
        return { evidence: { offsets, obstacle }, hits: 0 };
      }
      // A node that was down at the start may have read its clock since.
      return {
        evidence: { offsets },
        hits: hits() || Object.values(offsets).filter((offset) => offset !== 0).length,
      };
    },
  };
}
