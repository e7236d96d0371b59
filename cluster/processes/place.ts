/** Real processes on this machine, in real time. */
import { join } from "node:path";
import type { Ability } from "../../core/cluster.ts";
import type { NodeId } from "../../core/history/op.ts";
import type { Place } from "../../core/place.ts";
import { type Plan, UsageError } from "../../core/plan.ts";
import type { ServedDisks } from "../fuse/disks.ts";
import { lacksFuse } from "../fuse/mounts.ts";
import { lacksClocks } from "../real/clocks.ts";
import type { Machines } from "../real/machines.ts";
import { lacksDetour } from "../real/packet-tunnel.ts";
import { Custody } from "../real/resources.ts";
import { bootReal, nodesOf, requireReal } from "../real/stage.ts";
import { disksFor, inDirectory, onDisk } from "../real/storage.ts";
import type { System } from "../real/system.ts";
import type { Fabric } from "./fabric.ts";
import { loopback } from "./loopback.ts";
import { lacksNamespaces, Namespaces } from "./namespaces.ts";
import { ProcessMember } from "./process.ts";

/** The place where members are processes of this machine. It needs Linux. */
export function processPlace<Api>(systems: readonly System<Api>[]): Place<Api> {
  const systemOf = (plan: Plan): System<Api> =>
    systems.find(({ name }) => name === plan.system) as System<Api>;
  return {
    name: "processes",
    summary:
      "a process per member on this machine, in real time: real crashes, real disks, nothing repeats exactly",
    systems: systems.map(({ name }) => name),
    abilities(plan) {
      if (process.platform !== "linux")
        throw new UsageError(`place processes needs Linux, and this is ${process.platform}`);
      requireReal(plan);
      const system = systemOf(plan);
      system.check(plan);
      system.program(plan);
      const machine = MACHINE.filter(
        (ability) => lacks(ability) === undefined || (ability === "links" && system.ports !== undefined),
      );
      return new Set<Ability>(["processes", "recovery", ...machine, ...system.can]);
    },
    lacks,
    async boot(plan, watching, needs = new Set()) {
      const system = systemOf(plan);
      const custody = new Custody(REAPER);
      const remains = watching.remains ?? join(custody.directory, "remains");
      return bootReal(plan, system, await machinesFor(plan, system, custody, needs), lacks, remains);
    },
  };
}

const REAPER = "cluster/processes/reaper";
/** What depends on the machine. */
const MACHINE: readonly Ability[] = ["links", "packets", "clocks", "disks", "power"];

function lacks(ability: Ability): string | undefined {
  if (ability === "links") return lacksNamespaces();
  if (ability === "packets") return lacksNamespaces() ?? lacksDetour();
  if (ability === "clocks") return lacksClocks();
  if (ability === "disks") return lacksFuse();
  // Peers of a machine without power must not hear from it.
  if (ability === "power") return lacksFuse() ?? lacksNamespaces();
  return undefined;
}

/** Rejects with nothing left behind. */
async function machinesFor(
  plan: Plan,
  system: System<unknown>,
  custody: Custody,
  needs: ReadonlySet<Ability>,
): Promise<Machines> {
  const nodes = nodesOf(plan);
  let disks: ServedDisks | undefined;
  let fabric: Fabric;
  try {
    disks = await disksFor(plan, system, needs, custody);
    fabric =
      lacks("links") === undefined
        ? await Namespaces.create(nodes, custody.mark)
        : await loopback(nodes, custody.mark, system.ports);
  } catch (error) {
    await custody.close();
    throw error;
  }
  const directory = (node: NodeId): string => join(disks?.path(node) ?? custody.directory, node);
  return {
    address: (node) => fabric.address(node),
    directory,
    mark: custody.mark,
    scratch: custody.directory,
    storage: (node) => (disks === undefined ? inDirectory(directory(node)) : onDisk(disks, node)),
    ...(fabric.links === undefined ? {} : { links: fabric.links }),
    ...(fabric.outage === undefined ? {} : { outage: fabric.outage }),
    disks,
    member: (node, options) =>
      new ProcessMember(
        custody.mark,
        (spec) => {
          const listen = fabric.listen?.(node) ?? spec.address;
          const { words, environment = {} } = system.invocation({ ...spec, listen }, plan);
          return { command: fabric.inside(node, [...system.program(plan), ...words]), environment };
        },
        options,
      ),
    async close() {
      await fabric.close();
      await custody.close();
    },
  };
}
