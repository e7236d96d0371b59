/** Maelstrom nodes as processes, in real time. All their messages pass the tester, so faults need no privileges. */

import fs from "node:fs";
import { availableParallelism } from "node:os";
import { processBackend } from "../../../cluster/processes/backend.ts";
import { RunResources } from "../../../cluster/real/host/resources.ts";
import type { Ability, Processes } from "../../../core/cluster.ts";
import type { NodeId } from "../../../core/history/op.ts";
import type { Place } from "../../../core/place.ts";
import { withRegions } from "../../../core/plan/regions.ts";
import { SECOND } from "../../../core/runtime/runtime.ts";
import { altered, type Omission } from "../../../core/scope.ts";
import type { ClientContext } from "../../../core/system.ts";
import { UsageError } from "../../../core/usage-error.ts";
import { NAME } from "../options.ts";
import { Session } from "../session.ts";
import { type Hosts, ROUTED, routed, stageOf } from "../stage.ts";
import { NodeProcess } from "./process.ts";
import type { Program } from "./program.ts";
import { StallFreeRuntime } from "./runtime.ts";

const REAPER = "cluster/processes/reaper";
/** This many nodes can start on one core within the protocol's time limit. */
const STARTS_PER_CORE = 3;
const SIMULATED: readonly Ability[] = ["clocks", "disks", "power"];

export function processPlace<Api>(program: Program, connect: (context: ClientContext) => Api): Place<Api> {
  return {
    name: processBackend.name,
    summary: processBackend.summary,
    systems: [NAME],
    adapt: routed,
    abilities(plan) {
      if (process.platform === "win32")
        throw new UsageError("backend processes needs Linux or macOS; on Windows, use WSL");
      if (plan.future !== undefined)
        throw new UsageError("future: only a simulated run can take another course from a moment on");
      program.command();
      return withRegions(plan, [...ROUTED, "processes"]);
    },
    lacks: (ability) =>
      SIMULATED.includes(ability) ? "a Node program has that with --place simulated" : undefined,
    async boot(plan, { messages: isWatched, remains: logs }) {
      const command = program.command();
      if (logs !== undefined) fs.mkdirSync(logs, { recursive: true });
      const resources = new RunResources(REAPER);
      const runtime = new StallFreeRuntime(plan.seed);
      const session = new Session({
        runtime,
        plan,
        isWatched,
        transit: 0,
        crowding: Math.ceil(plan.nodes / (STARTS_PER_CORE * availableParallelism())),
        lastStall: () => runtime.lastStall,
      });
      const nodes = new Map(
        session.names.map((name, index) => [
          name,
          new NodeProcess({ name, index, command, resources, session, runtime, logs }),
        ]),
      );
      return stageOf(session, hostsOf(nodes, runtime, resources), plan, connect);
    },
  };
}

const STOP_WAS_KILL = altered(
  "graceful stops",
  "Maelstrom's protocol has no shutdown, so each stop was a kill.",
);

function hostsOf(
  nodes: ReadonlyMap<NodeId, NodeProcess>,
  runtime: StallFreeRuntime,
  resources: RunResources,
): Hosts {
  const node = (name: NodeId): NodeProcess => nodes.get(name) as NodeProcess;
  let notTried: readonly Omission[] = [];
  const processes: Processes = {
    kill: (name) => node(name).kill(),
    stop(name) {
      notTried = [STOP_WAS_KILL];
      return node(name).kill();
    },
    start: async (name) => node(name).start(),
    pause: (name) => node(name).pause(),
    resume: async (name) => node(name).resume(),
    state: (name) => node(name).state,
  };
  const stop = (): void => {
    runtime.stop();
    for (const each of nodes.values()) each.close();
  };
  return {
    runtime,
    can: { processes },
    drive(work, limit) {
      // Only now, so that the times of messages and of the history begin together.
      for (const each of nodes.values()) each.start();
      const overdue = new Promise<string>((resolve) =>
        runtime.timer(limit, () =>
          resolve(`the run did not finish within ${Math.round(limit / SECOND)} seconds`),
        ),
      );
      // Nodes are not left running while the checkers work.
      return Promise.race([work.then(() => undefined), overdue]).finally(stop);
    },
    observed: () => ({
      verdicts: [],
      nodeEnds: [],
      trace: runtime.events,
      messages: [],
      omissions: { notTried },
      reached: {},
      events: 0,
      traceHash: "",
    }),
    async close() {
      stop();
      await resources.close();
    },
  };
}
