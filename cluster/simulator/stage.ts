/** A simulated cluster for the runner: it advances virtual time, and reports what was observed inside. */

import type { Clocks } from "../../core/cluster/waits.ts";
import { strings } from "../../core/history/fault-spans.ts";
import type { Nanos } from "../../core/history/op.ts";
import type { Observed, Stage } from "../../core/place.ts";
import type { NodeEnd } from "../../core/result.ts";
import type { Runtime } from "../../core/runtime/runtime.ts";
import { mergeScopes, type Omission } from "../../core/scope.ts";
import type { ClientContext } from "../../core/system.ts";
import { UsageError } from "../../core/usage-error.ts";
import { undelayedSyncs } from "../disk/health.ts";
import { NO_CONGESTION_CONTROL } from "../retransmission.ts";
import { SimulatedCluster } from "./cluster.ts";
import type { Machines } from "./machines.ts";
import { awaitNodes } from "./models/async-nodes.ts";
import { type CrashSite, ProgramCrash } from "./program-crash.ts";
import type { World } from "./world/world.ts";
import { WALL_EPOCH } from "./world/world.ts";

export class SimulatedStage<Api> implements Stage<Api> {
  readonly cluster: SimulatedCluster<Api>;
  readonly runtime: Runtime;
  readonly #world: World;
  readonly #machines: Machines;
  #isUp = false;
  #stopAwaiting: (() => void) | undefined;

  constructor(machines: Machines, connect: (context: ClientContext) => Api) {
    const { world } = machines;
    this.#world = world;
    this.runtime = world.tester;
    this.#machines = machines;
    this.cluster = new SimulatedCluster(this.#machines, connect);
    world.onTrace(({ kind }) => {
      if (kind !== "phase-load") return;
      this.#isUp = true;
      if (machines.plan.bootSeed !== undefined) world.random.reseed(machines.plan.seed);
    });
  }

  /** Starts the services that depend on no other. The cluster starts the rest when it is first waited for. */
  boot(): void {
    const machines = this.#machines;
    if (machines.system.simulation?.synchronous !== true && machines.hooks.run === undefined)
      this.#stopAwaiting = awaitNodes(this.#world, (node, error) => machines.host(node).crash(error));
    for (const { nodes, dependsOn } of machines.services)
      if (dependsOn.length === 0) for (const node of nodes) machines.start(node);
  }

  async drive(work: Promise<void>, limit: Nanos): Promise<string | undefined> {
    const world = this.#world;
    let settled = false;
    let failure: { readonly error: unknown } | undefined;
    const { operator } = this.cluster;
    const finished = operator === undefined ? work : work.then(operator.finish);
    finished
      .then(() => this.cluster.traceLeaders())
      .then(
        () => {
          settled = true;
        },
        (error: unknown) => {
          settled = true;
          failure = { error };
        },
      );
    const bootFailure = (): string | UsageError | undefined =>
      this.#isUp ? undefined : this.cluster.abandonBoot();
    const run = this.#machines.hooks.run ?? world.run.bind(world);
    const began = world.now;
    const end = (): Nanos => began + limit + this.cluster.overtime;
    let verdict: Awaited<ReturnType<typeof run>>;
    do verdict = await run(() => settled || bootFailure() !== undefined, end());
    while (verdict === "limit" && world.now < end());
    if (failure !== undefined) throw failure.error;
    const reason = verdict === "done" && !settled ? bootFailure() : undefined;
    if (reason instanceof UsageError) throw reason;
    const at = `after ${(world.now / 1e9).toFixed(1)} virtual seconds`;
    switch (verdict) {
      case "done":
        return settled ? undefined : `${reason} ${at}`;
      case "storm":
        return `the nodes kept each other busy without end (an event storm) ${at}`;
      case "limit":
        return `the run did not finish: no progress ${at}`;
      case "stuck":
        return `a node was in an endless loop ${at}`;
      case "idle":
        return `nothing was left to happen ${at}, though operations were under way`;
    }
  }

  bootProgress(): string | undefined {
    return this.cluster.bootProgress();
  }

  clocks(): Clocks {
    return this.#machines.clockLog.clocks;
  }

  observed(): Observed {
    const world = this.#world;
    const ends: NodeEnd[] = [
      ...world.crashes.map(({ node, time, error }) => {
        const reason = error instanceof Error ? `${error.name}: ${error.message}` : String(error);
        const stack = error instanceof ProgramCrash ? { stack: error.frames } : {};
        const thrown = error instanceof Error ? { error: error.name } : {};
        return {
          node,
          time,
          kind: "crash",
          reason,
          ...thrown,
          functions: functionsOf(error),
          ...stack,
          ...(error instanceof ProgramCrash && error.site && fieldsOfSite(error.name, error.site)),
        } as const;
      }),
      ...world.exits.map(({ node, time, reason }) => ({ node, time, kind: "exit", reason }) as const),
    ];
    const machines = this.#machines;
    const { search } = this.cluster;
    return {
      verdicts: [...machines.verdicts(), ...search.verdicts()],
      nodeEnds: ends.sort((a, b) => a.time - b.time),
      trace: machines.trace,
      ...(machines.messages?.finish() ?? { messages: [] }),
      reached: machines.reached,
      firstReached: world.firstReached,
      coverage: machines.hooks.coverage?.() ?? [],
      omissions: mergeScopes([
        { notTried: search.notTried(machines.plan), notCompared: machines.raft?.notCompared() ?? [] },
        { notCompared: machines.nodes.flatMap((node) => machines.disk(node).health.omissions(node)) },
        { notTried: undelayedSyncs(machines.nodes.map((node) => machines.disk(node).health)) },
        { notTried: [...machines.substitutions.values()] },
        machines.hooks.omissions?.(),
        { notTried: [...machines.brake.omissions(), ...sparedCaches(machines), ...movedDate(machines)] },
        { notTried: machines.links.traffic.omissions() },
        { notTried: machines.links.wasBeyondWindow ? [NO_CONGESTION_CONTROL] : [] },
      ]),
      assertions: world.assertions,
      events: world.events,
      platform: machines.hooks.platform?.(),
      traceHash: world.traceHash,
    };
  }

  async close(): Promise<void> {
    this.#stopAwaiting?.();
    for (const hooks of this.#machines.allHooks) await hooks.close?.();
    this.#world.stop();
  }

  remarks(): readonly string[] {
    return this.#machines.hooks.remarks?.() ?? [];
  }
}

/** Caches are known by their names, so the verdict says which ones a power loss has left whole. */
function sparedCaches({ trace }: Machines): Omission[] {
  return trace
    .flatMap(({ kind, detail }) => (kind === "power-lost" ? strings(detail.spared) : []))
    .map((tool) => ({
      what: `torn writes in ${tool}'s cache of compiled code`,
      why: "the cache is not the program's data",
      isRoutine: true,
    }));
}

/** Names only: paths and lines would make a result differ from one machine to the next. */
function functionsOf(error: unknown): string[] {
  const stack = (error instanceof Error && error.stack) || "";
  return [...stack.matchAll(/^ +at (.+?) \(/gm)].slice(0, 3).map(([, name = ""]) => name);
}

/** A signal may come after any line of the log, so the signature of a native crash has its function instead. */
function fieldsOfSite(name: string, { functions, signal }: CrashSite): Partial<NodeEnd> {
  const [first] = functions;
  return {
    functions: functions.slice(0, 3),
    ...(signal && { signal }),
    ...(signal && first && { signature: `${name} in ${first}` }),
  };
}

/** Says that the run's date was chosen to suit its certificates, which may have expired since. */
function movedDate({ plan, world }: Machines): Omission[] {
  if (world.epoch === WALL_EPOCH || plan.simulatedClock?.start) return [];
  const why = "the simulated clock begins just after the newest certificate was issued";
  return [
    {
      what: "the certificates on today's date",
      why,
      remedy: "Choose a date with `--set simulatedClock.start=DATE`.",
    },
  ];
}
