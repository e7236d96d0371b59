/** What was so in a simulated run, read from its links, hosts and nodes before every event. It uses no history and no trace. */

import type { ActiveFault } from "../../../cluster/link-faults.ts";
import type { NodeHandle } from "../../../cluster/simulator/definition.ts";
import type { WorldWatching } from "../../../cluster/simulator/divergence.ts";
import type { Machines } from "../../../cluster/simulator/machines.ts";
import type { Nanos, NodeId } from "../../../core/history/op.ts";
import type { PlanInput } from "../../../core/plan.ts";
import type { FinishedRun } from "../../../core/result/finished-run.ts";
import { run } from "../../../core/runner/run.ts";
import { parsePlan } from "../../../systems/plan.ts";
import { assemble } from "../assemble.ts";

interface NodeState {
  readonly node: NodeId;
  readonly process: "running" | "paused" | "dead";
  readonly offset: Nanos;
  readonly rate: number;
  /** The term that it believes to lead. */
  readonly leads: number | undefined;
  /** Its keys, as its own store lists them. */
  readonly keys: string | undefined;
}

interface LinkState {
  readonly from: NodeId;
  readonly to: NodeId;
  readonly faults: readonly ActiveFault[];
  /** The messages that wait on its open connections. */
  readonly queued: number;
}

/** The state after all events of one instant. */
export interface Sample {
  readonly time: Nanos;
  readonly nodes: readonly NodeState[];
  /** Those between nodes that have a fault. */
  readonly links: readonly LinkState[];
}

/** `until` is infinite if it was still so at the end. */
export interface Period<Fact> {
  readonly fact: Fact;
  readonly from: Nanos;
  until: Nanos;
}

export async function runWithTruth(input: PlanInput): Promise<{ run: FinishedRun; samples: Sample[] }> {
  const plan = parsePlan(input);
  const test = assemble(plan);
  const samples: Sample[] = [];
  let last = (): void => {};
  const machines: WorldWatching["machines"] = (booted) => {
    let now: Nanos = 0;
    last = () => void samples.push(sampleOf(booted, now));
    booted.world.record((time) => {
      if (time > now) last();
      now = time;
    });
  };
  const boot: typeof test.place.boot = (own, watching, needs) =>
    test.place.boot(own, { ...watching, machines } as WorldWatching, needs);
  const finished = await run(
    { ...test, place: { ...test.place, boot } },
    { messages: true, record() {}, onChecking: () => last() },
  );
  return { run: { ...finished, plan, torn: false }, samples };
}

function sampleOf(machines: Machines, time: Nanos): Sample {
  const nodes = machines.nodes.map((node): NodeState => {
    const { state, clock } = machines.host(node);
    const isUp = state !== "dead";
    const term = isUp && (machines.handle(node) as NodeHandle | undefined)?.leads?.();
    return {
      node,
      process: state,
      // The world's time has already moved on to the next event.
      offset: clock.offset - (clock.rate - 1) * (machines.world.now - time),
      rate: clock.rate,
      leads: typeof term === "number" ? term : undefined,
      keys: isUp ? machines.hooks.listKeys?.(node) : undefined,
    };
  });
  const links = machines.nodes.flatMap((from) =>
    machines.links.endpoint(from).links.flatMap((link) => {
      if (!link?.faulty || !machines.nodes.includes(link.to)) return [];
      const open = [...link.pipes].filter(({ source }) => source.open && source.other.open);
      return {
        from,
        to: link.to,
        faults: link.faults,
        queued: open.reduce((sum, { length }) => sum + length, 0),
      };
    }),
  );
  return { time, nodes, links };
}

/** For how long each fact held, by beginning. Pauses of up to `maxPause` do not end a period. */
export function periodsOf<Fact>(
  samples: readonly Sample[],
  factsIn: (sample: Sample) => readonly Fact[],
  maxPause: Nanos = 0,
): Period<Fact>[] {
  const periods: Period<Fact>[] = [];
  for (const sample of samples) {
    const facts = new Set(factsIn(sample));
    for (const period of periods.filter(({ until }) => until + maxPause >= sample.time))
      period.until = facts.delete(period.fact) ? Infinity : Math.min(period.until, sample.time);
    for (const fact of facts) periods.push({ fact, from: sample.time, until: Infinity });
  }
  return periods;
}
