/** The abilities of the simulator, and the recovery of a core, which faults must then leave alone. */
import type { Abilities, ClusterEvent, LinkFault, LinkHandle, Recovery } from "../../core/cluster.ts";
import { CLOCK_RESET, CLOCK_SET } from "../../core/history/node-state.ts";
import type { Json, Nanos, NodeId } from "../../core/history/op.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import type { Stalls } from "../../core/runtime/stalls.ts";
import { altered, type Omission } from "../../core/scope.ts";
import { SPARED } from "../services/admin/nodes.ts";
import { activityOf } from "./activity.ts";
import type { Machines } from "./machines.ts";
import { CLIENTS, type Injection } from "./network/network.ts";
import type { Host } from "./world/host.ts";

const RECOVERY_BOUND: Nanos = 60 * SECOND;
const STOP_WAS_KILL = altered(
  "graceful stops",
  "The simulated nodes have no shutdown handler, so each stop was a kill.",
);

/** What the simulator can do to any system, and what this system adds. */
export function abilitiesOf(machines: Machines): Abilities {
  return new Injector(machines).abilities();
}

class Injector {
  readonly #machines: Machines;
  readonly #injections = new Set<Injection>();
  /** Nodes that no fault may touch: those that have to recover. */
  readonly #core = new Set<NodeId>();
  /** The functions that end the stalls which are active, each with its node. */
  readonly #stalls = new Map<() => void, NodeId>();
  readonly #cpuLimits = new Set<{ readonly node: NodeId; readonly share: number }>();
  /** Isolates the core from the others. */
  #isolation: Injection | undefined;

  constructor(machines: Machines) {
    this.#machines = machines;
  }

  abilities(): Abilities {
    const { hooks, system, regions, links, plan } = this.#machines;
    const { services } = plan;
    const { members, admin, maintenance, snapshots, logs, systemCalls, stalls, events } = hooks;
    const hasCore = (hooks.startCore ?? quorumOf(this.#machines)) !== undefined;
    return {
      ...this.#hardware(this.#machines),
      ...(services && { traffic: links.traffic }),
      ...(regions && { regions }),
      ...(members && { members }),
      ...(admin && { admin }),
      ...(maintenance && { maintenance }),
      ...(snapshots && { snapshots }),
      ...(logs && { logs }),
      ...(systemCalls && { systemCalls }),
      ...(stalls && { stalls: this.#sparingCore(stalls) }),
      ...(events && { events }),
      ...(system.simulation?.events && {
        events: {
          kinds: system.simulation.events.map(({ name }) => name),
          subscribe: (kinds, listener) => this.#subscribe(kinds, listener),
        },
      }),
      ...(hasCore && { recovery: this.#recovery(this.#machines) }),
    };
  }

  #hardware(machines: Machines): Abilities {
    return {
      processes: {
        kill: async (node) => this.#injectAt(node, (host) => this.#kill(host)),
        stop: async (node) => {
          const { hooks } = machines.service(node);
          if (hooks.stop === undefined || this.#core.has(node))
            return this.#injectAt(node, (host) => this.#killInstead(host, STOP_WAS_KILL));
          await hooks.stop(node);
          return { incarnation: machines.host(node).incarnations };
        },
        start: async (node) => {
          machines.host(node).resume();
          machines.start(node);
          if (machines.service(node).hooks.isRemoved?.(node) === true) return "removed";
          return { incarnation: machines.host(node).incarnations };
        },
        pause: async (node) =>
          this.#injectAt(node, (host) => {
            host.pause();
            return null;
          }),
        resume: async (node) => {
          machines.host(node).resume();
          return null;
        },
        state: (node) => machines.host(node).state,
      },
      power: {
        // Faults that choose between a kill and a power loss meet nodes that can only be killed.
        off: async (node) =>
          this.#injectAt(node, (host) => {
            const { name, lacks } = machines.service(node);
            if (lacks?.power === undefined) return this.#powerOff(host);
            const why = "each was only a kill there";
            return this.#killInstead(host, { what: `power losses of ${name}`, why, detail: lacks.power });
          }),
      },
      activity: activityOf(machines),
      packets: true,
      connections: true,
      links: {
        inject: async (pairs, fault) => this.#inject(pairs, fault),
        reset: async (a, b) => {
          if (this.#core.has(a) && this.#core.has(b)) return SPARED;
          machines.calm.disturb();
          return machines.links.reset(a, b);
        },
        resetClients: async (node) => this.#injectAt(node, () => machines.links.reset(node, CLIENTS)),
      },
      clients: {
        stall: async (node) => this.#inject([[node, CLIENTS]], { hold: true }),
      },
      cpus: { limit: async (node, share) => this.#limitCpu(node, share) },
      clocks: {
        jump: async (node, by) =>
          this.#injectAt(node, (host) => {
            host.jump(by);
            return this.#noteClock(node, { offset: host.clock.offset });
          }),
        drift: async (node, rate) =>
          this.#injectAt(node, (host) => {
            host.drift(rate);
            return this.#noteClock(node, { rate });
          }),
        reset: async (node) => {
          machines.host(node).resetClock();
          this.#noteClock(node, CLOCK_RESET);
          machines.calm.disturb();
          return null;
        },
        offset: async (node) => machines.host(node).clock.offset,
      },
      disks: {
        inject: async (node, fault) =>
          this.#injectAt(node, (host) => {
            const { hooks } = machines.service(node);
            hooks.onDiskFault?.(node, fault);
            const spared = hooks.givenFiles?.(node) ?? [];
            host.disk.health.injecting(fault);
            const evidence = host.disk.apply(fault.kind === "damage" ? { ...fault, spared } : fault);
            host.disk.health.injected(fault, evidence, machines.state(node) !== "dead");
            return evidence;
          }),
        effects: (node, only) => machines.disk(node).effects(only),
        heal: async (node, only) => {
          machines.calm.disturb();
          const effects = machines.disk(node).heal(only);
          if (!machines.disk(node).faulty) machines.service(node).hooks.onDiskFault?.(node, undefined);
          return effects;
        },
      },
    };
  }

  #limitCpu(node: NodeId, share: number): LinkHandle {
    const { throttle } = this.#machines.host(node);
    const limit = { node, share };
    const apply = (): void => {
      const own = [...this.#cpuLimits].filter((each) => each.node === node);
      throttle.limitTo(Math.min(...own.map((each) => each.share)));
      this.#machines.calm.disturb();
    };
    if (!this.#core.has(node)) this.#cpuLimits.add(limit);
    apply();
    const before = throttle.count;
    const effects = (): { throttled: number } => ({
      throttled: throttle.count + Number(throttle.holds) - before,
    });
    return {
      effects,
      heal: async () => {
        if (this.#cpuLimits.delete(limit)) apply();
        return effects();
      },
    };
  }

  #sparingCore(stalls: Stalls): Stalls {
    return {
      covers: (node) => stalls.covers(node),
      watch: (node, holds, ended) => {
        if (this.#core.has(node)) return () => {};
        const release = stalls.watch(node, holds, ended);
        this.#stalls.set(release, node);
        return () => this.#stalls.delete(release) && release();
      },
    };
  }

  #subscribe(kinds: readonly string[], listener: (event: ClusterEvent) => void): () => void {
    const wanted = new Set(kinds);
    return this.#machines.world.onTrace((event) => {
      if (!wanted.has(event.kind) || !this.#machines.nodes.includes(event.node)) return;
      listener(event);
      this.#machines.world.touch();
    });
  }

  /** Injects a fault into a node, unless it belongs to the core whose recovery is being tested. */
  #injectAt(node: NodeId, damage: (host: Host) => Json): Json {
    if (this.#core.has(node)) return SPARED;
    const evidence = damage(this.#machines.host(node));
    this.#machines.calm.disturb();
    return evidence;
  }

  /** Records a change of a clock for the report, and returns it. */
  #noteClock(node: NodeId, detail: ClusterEvent["detail"]): Json {
    const machines = this.#machines;
    if (machines.recording) machines.note({ time: machines.world.now, node, kind: CLOCK_SET, detail });
    return detail;
  }

  #kill(host: Host): Json {
    host.kill();
    return { incarnation: host.incarnations };
  }

  /** Kills a node in place of another fault, which the verdict then names as not tested. */
  #killInstead(host: Host, omission: Omission): Json {
    this.#machines.substitutions.set(omission.what, omission);
    return this.#kill(host);
  }

  #powerOff(host: Host): Json {
    const lost = host.powerOff();
    return { incarnation: host.incarnations, lost };
  }

  #inject(pairs: readonly (readonly [NodeId, NodeId])[], fault: LinkFault): LinkHandle {
    const spared = (node: NodeId) => this.#core.has(node) || node === CLIENTS;
    const hit = this.#core.size === 0 ? pairs : pairs.filter(([from, to]) => !(spared(from) && spared(to)));
    const injection = this.#machines.links.inject(hit, fault);
    this.#injections.add(injection);
    this.#machines.calm.disturb();
    return {
      effects: () => injection.effects(),
      heal: async () => {
        this.#machines.calm.disturb();
        this.#injections.delete(injection);
        return injection.heal();
      },
    };
  }

  #recovery(machines: Machines): Recovery {
    return {
      bound: machines.hooks.recoveryBound ?? RECOVERY_BOUND,
      healCore: async () => {
        const core = machines.hooks.startCore?.() ?? startQuorum(machines);
        for (const node of core) {
          const host = machines.host(node);
          host.disk.endFaults();
          host.throttle.limitTo(Infinity);
          host.resetClock();
          this.#noteClock(node, CLOCK_RESET);
          host.resume();
          this.#core.add(node);
        }
        for (const limit of this.#cpuLimits) if (core.includes(limit.node)) this.#cpuLimits.delete(limit);
        for (const [release, node] of this.#stalls)
          if (core.includes(node) && this.#stalls.delete(release)) release();
        const inside = new Set<string>([...core, CLIENTS]);
        for (const injection of this.#injections) injection.heal(inside);
        const outside = machines.nodes.filter((node) => !inside.has(node));
        const isolation = core.flatMap((a) => outside.flatMap((b) => [[a, b] as const, [b, a] as const]));
        this.#isolation = machines.links.inject(isolation, { cut: true });
        machines.calm.disturb();
        return { core };
      },
      releaseCore: async () => {
        this.#isolation?.heal();
        this.#core.clear();
        machines.calm.disturb();
      },
    };
  }
}

/** How many nodes are enough to serve, if the system says so. */
function quorumOf({ nodes, system, options }: Machines): number | undefined {
  if (system.simulation?.quorum !== undefined)
    return Math.ceil(system.simulation.quorum(nodes.length, options));
  return system.quorum === "majority" && system.services === undefined
    ? Math.floor(nodes.length / 2) + 1
    : undefined;
}

/** A random quorum with the essential nodes. Nodes that ended themselves come last: starting them again may not help. */
function startQuorum(machines: Machines): readonly NodeId[] {
  const { nodes, plan } = machines;
  const essential = nodes.filter((node) => plan.essentialNodes?.includes(node));
  const rank = (node: NodeId): number => (essential.includes(node) ? 0 : machines.hasExited(node) ? 2 : 1);
  const ranked = machines.runtime.random
    .fork("core")
    .shuffle(nodes)
    .toSorted((a, b) => rank(a) - rank(b));
  const chosen = ranked.slice(0, Math.max(quorumOf(machines) ?? nodes.length, essential.length));
  const core = nodes.filter((node) => chosen.includes(node));
  for (const node of core) {
    machines.disk(node).endFaults();
    machines.start(node);
  }
  return core;
}
