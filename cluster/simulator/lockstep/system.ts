/** A system whose nodes are real servers in lock-step, as the simulator runs it. It needs the scheduler of guests. */
import type { Watching } from "../../../core/place.ts";
import { wait } from "../../../core/runtime/wait.ts";
import type { ClientContext } from "../../../core/system.ts";
import type { SimulatedSystem } from "../definition.ts";
import { checkLockstep, type Installed } from "./check.ts";
import type { LockstepSystem } from "./definition.ts";
import { LockstepNodes } from "./nodes.ts";
import { archiveOf } from "./template.ts";

export interface Prepared extends Installed {
  /** The file of its template. */
  readonly archive: string | undefined;
}

const prepared = new Map<string, Prepared>();
const keyOf = ({ name }: LockstepSystem, options: unknown): string => JSON.stringify([name, options]);

/** Has to resolve before the world runs. Rejects with UsageError. */
export async function prepareLockstep(system: LockstepSystem, options: unknown): Promise<void> {
  const { server, program } = checkLockstep(system, options, { nodes: 1 });
  await system.loadDrivers?.();
  const archive = server.template && (await archiveOf(server, server.template, program));
  prepared.set(keyOf(system, options), { server, program, archive });
}

/** The system for one run. */
export function lockstepSystem(system: LockstepSystem, watching: Watching): SimulatedSystem {
  let nodes: LockstepNodes;
  const listens = async ({ runtime }: ClientContext, all: readonly string[]): Promise<void> => {
    // The runner makes its first probes before the simulation runs, when sockets are still real.
    await wait(runtime, 1);
    if (!all.every((node) => nodes.isUp(node))) throw new Error("its server is not up");
  };
  return {
    name: system.name,
    async setup(context) {
      await listens(context, context.nodes);
      await system.setup?.(context);
    },
    async ready(context) {
      await listens(context, [context.node]);
      await system.ready?.(context);
    },
    simulation: {
      attach(simulation) {
        const own = prepared.get(keyOf(system, simulation.options)) as Prepared;
        nodes = new LockstepNodes(simulation, system, own, watching);
        return nodes.hooks;
      },
    },
  };
}
