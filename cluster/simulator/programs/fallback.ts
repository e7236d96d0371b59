/** Only its start shows whether a Node program can be a guest. If it cannot, the run boots again with it as a Linux program. */

import type { Nanos } from "../../../core/history/op.ts";
import type { Plan } from "../../../core/plan.ts";
import { BootAgain } from "../../../core/runner/boot-again.ts";
import { altered } from "../../../core/scope.ts";
import { UsageError } from "../../../core/usage-error.ts";
import { lacksSupervisor } from "../linux/supervisor/sandbox.ts";
import type { GuestNodes } from "../node/nodes.ts";
import type { RunVerdict } from "../world/world.ts";

/** For each plan, the services that were refused as guests, and for what. A replay finds them out anew. */
const refusals = new WeakMap<Plan, ReadonlyMap<string, string>>();

/** The services that are to run as Linux programs even if their commands are Node's. */
export function supervisedIn(plan: Plan): string[] {
  return [...(plan.linuxPrograms ?? []), ...(refusals.get(plan)?.keys() ?? [])];
}

export async function runOrFallBack(
  nodes: GuestNodes,
  isDone: () => boolean,
  limit: Nanos,
): Promise<RunVerdict | "stuck"> {
  const { guests } = nodes;
  const { machines, surroundings } = guests;
  const { plan } = machines;
  const { needs } = surroundings.scheduler;
  for (const [name, what] of refusals.get(plan) ?? [])
    surroundings.remarks.omit(
      altered(
        `${name} as a guest`,
        `${name} ran as a Linux program, without call sites or coverage, since it uses ${what}; --set linuxPrograms=${supervisedIn(plan)} saves trying it as a guest.`,
      ),
    );
  // Clients and servers in lock-step are refused things too.
  const refused = (): string[] => [...needs.keys()].filter((host) => nodes.logs.latest(host) !== undefined);
  const couldHelp = (): boolean => needs.size > 0 && refused().length > 0 && lacksSupervisor() === undefined;
  try {
    const verdict = await guests.hooks.run(() => isDone() || couldHelp(), limit);
    if (!nodes.isUp) guests.requireAddons();
    return verdict;
  } catch (error) {
    if (!(error instanceof UsageError) || refused().length === 0) throw error;
    const lack = lacksSupervisor();
    if (lack !== undefined)
      throw new UsageError(
        `${error.message}\nIt could be simulated unchanged as a Linux program, but not on this machine: ${lack}`,
      );
    const found = new Map(refused().map((node) => [machines.service(node).name, String(needs.get(node))]));
    const message = `${error.message}; it can also be simulated as a Linux program: --set linuxPrograms=${[...supervisedIn(plan), ...found.keys()]}`;
    if (nodes.isUp) throw new UsageError(message);
    refusals.set(plan, new Map([...(refusals.get(plan) ?? []), ...found]));
    throw new BootAgain(message);
  }
}
