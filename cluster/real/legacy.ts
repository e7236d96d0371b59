/** The older `System` type as a definition. */

import { z } from "zod";
import type { Nanos } from "../../core/history/op.ts";
import type { Place } from "../../core/place.ts";
import type { Plan } from "../../core/plan.ts";
import { MILLISECOND } from "../../core/runtime/runtime.ts";
import type { ClientContext } from "../../core/system.ts";
import { UsageError } from "../../core/usage-error.ts";
import type { MemberSpec } from "../services/launch.ts";
import type { AdminOperations, NodeContext, OperatorRequests, RealSystem } from "../services/program.ts";
import type { Control, Membership, System } from "./system.ts";

export function definitionOf(system: System<unknown>): RealSystem {
  const { name, summary, ports, syncsNames = false } = system;
  return {
    name,
    summary,
    // Such a system validates its options itself.
    options: z.unknown(),
    ...(ports !== undefined && { ports }),
    syncsDirectories: syncsNames,
    quorum: "majority",
    check: (plan) => system.check(plan),
    failoverMs: (_, plan) => system.electionTimeout(plan) / MILLISECOND,
    program(node) {
      const { plan, backend } = node;
      const { words, environment = {} } = system.invocation(specOf(node), plan);
      const start = backend === "docker" ? system.packed(plan).command : system.program(plan);
      return { command: [...start, ...words], env: environment, createDirectory: false };
    },
    ready: (context) => withControl(system, context, (control) => control.probe()),
    leads: (context) => withControl(system, context, (control) => control.leads()),
    logs: { fatal: (line) => system.finding(line), expectedExit: (line) => system.abandoned?.(line) },
    admin: adminOf(system),
  };
}

export function connectOf<Api>(system: System<Api>): (context: ClientContext) => Api {
  return ({ address, timeout }) => system.api(address, timeout);
}

/** One place for several systems, of which a plan names one. */
export function placeOfSystems<Api>(
  general: Pick<Place<Api>, "name" | "summary" | "lacks">,
  systems: readonly System<Api>[],
  placeOf: (system: System<Api>) => Place<Api>,
): Place<Api> {
  const names = systems.map(({ name }) => name);
  function chosen(plan: Plan): Place<Api> {
    const system = systems.find(({ name }) => name === plan.system);
    if (system === undefined)
      throw new UsageError(`system ${plan.system} is unknown here; use ${names.join(", ")}`);
    return placeOf(system);
  }
  return {
    ...general,
    systems: names,
    abilities: (plan) => chosen(plan).abilities(plan),
    boot: async (plan, watching, needs) => chosen(plan).boot(plan, watching, needs),
  };
}

function specOf({ name, address, listen, directory, nodes, founding }: NodeContext): MemberSpec {
  return { name, address, listen, directory, founding, cluster: nodes };
}

async function withControl<T>(
  system: System<unknown>,
  { address, timeout }: { readonly address: string; readonly timeout: Nanos },
  request: (control: Control) => Promise<T> | undefined,
): Promise<T> {
  const control = system.control(address, timeout);
  try {
    return await present(request(control));
  } finally {
    control.close();
  }
}

function adminOf(system: System<unknown>): AdminOperations {
  const can = (ability: System<unknown>["can"][number]): boolean => system.can.includes(ability);
  const members = <T>(context: ClientContext, request: (members: Membership) => Promise<T>): Promise<T> =>
    withControl(system, context, (control) => request(present(control.members)));
  const admin: Required<Omit<AdminOperations, keyof OperatorRequests<unknown> | "quota" | "state" | "keys">> =
    {
      compact: (context, keep) => withControl(system, context, (control) => control.compact?.(keep)),
      defragment: (context) => withControl(system, context, (control) => control.defragment?.()),
      progress: (context) => withControl(system, context, (control) => control.progress?.()),
      keptEntries: (_, plan) => present(system.keptEntries?.(plan)),
      members: {
        list: (context) => members(context, (own) => own.list()),
        add: (context, address, learner) => members(context, (own) => own.add(address, learner)),
        promote: (context, id) => members(context, (own) => own.promote(id)),
        remove: (context, id) => members(context, (own) => own.remove(id)),
        transferLeader: (context, id) => members(context, (own) => own.transferLeader(id)),
      },
      backup: {
        save: ({ address, plan }, file) => present(system.backups?.(plan)).save(address, file),
        restore: (node, file) => present(system.backups?.(node.plan)).restore(specOf(node), file),
      },
    };
  return {
    progress: admin.progress,
    ...(can("admin") && { compact: admin.compact }),
    ...(can("maintenance") && { defragment: admin.defragment }),
    ...(can("logs") && { keptEntries: admin.keptEntries }),
    ...(can("members") && { members: admin.members }),
    ...(can("backups") && { backup: admin.backup }),
  };
}

function present<T>(ability: T | undefined): T {
  if (ability === undefined) throw new Error("the system's control lacks what the system says it can");
  return ability;
}
