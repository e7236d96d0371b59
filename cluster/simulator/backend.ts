/** The simulated backend: one process, virtual time, nothing to install. */

import type { Backend } from "../../core/backend.ts";
import type { Ability } from "../../core/cluster.ts";
import type { Place } from "../../core/place.ts";
import { type Plan, reseedsOf } from "../../core/plan.ts";
import { MILLISECOND, SECOND } from "../../core/runtime/runtime.ts";
import type { ClientContext } from "../../core/system.ts";
import { type Service, servicesOf } from "../services/services.ts";
import { startFor } from "../services/tls/declaration.ts";
import type { SimulatedSystem } from "./definition.ts";
import type { WorldWatching } from "./divergence.ts";
import { Machines } from "./machines.ts";
import { SimulatedStage } from "./stage.ts";
import { WALL_EPOCH, World } from "./world/world.ts";

const NAME = "simulated";
const SUMMARY = "one process in virtual time, deterministic: the same plan gives the same bytes";

/** What a system must provide for each ability that the simulator does not have by itself. */
const SOURCES: { readonly [ability in Ability]?: string } = {
  events: "declare simulation.events",
  traffic: "have services",
  recovery: 'say quorum: "majority", or give simulation.quorum',
  members: "return members from simulation.attach",
  memberChanges: "return members from simulation.attach",
  transfers: "return members from simulation.attach",
  admin: "return admin from simulation.attach",
  maintenance: "return maintenance from simulation.attach",
  snapshots: "return snapshots from simulation.attach",
  logs: "return logs from simulation.attach",
};

/** The backend that simulates any {@link SimulatedSystem}. */
export const simulatedBackend: Backend<SimulatedSystem> = {
  name: NAME,
  summary: SUMMARY,
  deterministic: true,
  runs: (system) => system.node !== undefined || system.simulation?.attach !== undefined,
  place: (system, connect) => simulatedPlace(system, connect, (plan) => servicesOf(system, plan)),
};

/** `system` has what all nodes share, and `services` say how they run. */
export function simulatedPlace<Api>(
  system: SimulatedSystem,
  connect: (context: ClientContext) => Api,
  services: (plan: Plan) => readonly Service<SimulatedSystem>[],
): Place<Api> {
  const stageOf = (
    world: World,
    plan: Plan,
    watching: WorldWatching,
    needs?: ReadonlySet<Ability>,
  ): SimulatedStage<Api> => {
    const machines = new Machines(world, system, plan, watching.messages, services(plan));
    watching.machines?.(machines);
    if (needs?.has("traffic")) machines.decodeTraffic();
    return new SimulatedStage(machines, connect);
  };
  return {
    name: NAME,
    summary: SUMMARY,
    systems: [system.name],
    abilities(plan) {
      const { can } = stageOf(worldOf(plan, system, services(plan)), plan, { messages: false }).cluster;
      return new Set((Object.keys(can) as Ability[]).filter((ability) => can[ability] !== undefined));
    },
    lacks: (ability) => SOURCES[ability] && `the system has to ${SOURCES[ability]}`,
    async boot(plan, watching: WorldWatching, needs) {
      const world = worldOf(plan, system, services(plan));
      watching.world?.(world);
      for (const { at, seed } of reseedsOf(plan)) world.reseedAt(Math.round(at * SECOND), seed);
      const stage = stageOf(world, plan, watching, needs);
      stage.boot();
      return stage;
    },
  };
}

/**
 * The limits for event storms allow for normal load. An operation takes some tens of events, and an idle cluster some
 * hundreds per second. A node that catches up over half a millisecond of reordered datagrams takes 200,000 in one
 * second, but not for long.
 */
function worldOf(plan: Plan, { simulation }: SimulatedSystem, services: readonly Service[]): World {
  const usual = plan.rate > 0 ? 20_000 + 100 * plan.rate : 10_000_000;
  return new World(plan.bootSeed ?? plan.seed, {
    eventsPerSecond: simulation?.eventsPerSecond?.(plan) ?? usual,
    burst: 1_000_000,
    epoch: startOf(plan, services) * MILLISECOND,
  });
}

/** The date at which a run begins, in milliseconds. */
export function startOf({ simulatedClock: clock }: Plan, services: readonly Service[]): number {
  return clock?.start ? Date.parse(clock.start) : startFor(services, WALL_EPOCH / MILLISECOND);
}
