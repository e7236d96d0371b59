/** The faults that apply to any node, whatever it runs: those of its processes, links, clock, disk and power. */

import { normalize } from "node:path";
import type {
  Abilities,
  Ability,
  Clients,
  Clocks,
  Cpus,
  Disks,
  Links,
  Power,
  Processes,
} from "../../core/cluster.ts";
import { LINKS_BROKEN, LINKS_HEALED } from "../../core/history/fault-spans.ts";
import type { Json, NodeId } from "../../core/history/op.ts";
import { percentOf } from "../../core/plan/quantities.ts";
import { DESTRUCTIVE } from "../disk/faults.ts";
import { SPARED } from "../services/admin/nodes.ts";
import { tracedClocks } from "./clock/traced.ts";
import type { NodeDisks, Outage, RealLinks } from "./machines.ts";
import type { Nodes } from "./nodes/nodes.ts";
import type { TookEffect } from "./runtime.ts";

/** `lacks` returns the reason why an ability is missing here, or undefined. */
export function machineAbilities(nodes: Nodes, lacks: (ability: Ability) => string | undefined): Abilities {
  const { links, clients, disks, outage, preloaded } = nodes.machines;
  return {
    processes: processesOf(nodes),
    ...(links !== undefined && { links: linksOf(nodes, links) }),
    ...(clients !== undefined && { clients: clientsOf(nodes, clients) }),
    ...(lacks("packets") === undefined && { packets: true }),
    // Links that the machine itself lacks are those of proxies, which see every connection.
    ...(links !== undefined &&
      (lacks("connections") === undefined || lacks("links") !== undefined) && { connections: true }),
    ...(nodes.regions !== undefined && { regions: nodes.regions }),
    ...((preloaded !== undefined || lacks("clocks") === undefined) && { clocks: clocksOf(nodes) }),
    ...(lacks("cpus") === undefined &&
      nodes.names.every((node) => nodes.get(node).member.limitCpu) && { cpus: cpusOf(nodes) }),
    ...(disks !== undefined && { disks: disksOf(nodes, disks) }),
    ...(disks !== undefined && outage !== undefined && { power: powerOf(nodes, outage, disks) }),
  };
}

function processesOf(nodes: Nodes): Processes {
  return {
    kill: (node) => nodes.inject(node, "kill", (member, tookEffect) => member.kill(tookEffect)),
    stop: (node) => nodes.inject(node, "stop", (member) => member.stop()),
    start: async (node) => (nodes.replacing.has(node) ? "left to the restore" : nodes.start(node)),
    pause: (node) =>
      nodes.inject(node, "process-paused", (member) => nodes.clocks.exclusively(node, () => member.pause())),
    resume: (node) => nodes.runtime.traceEffect(node, "process-resumed", () => nodes.resume(node)),
    state: (node) => nodes.get(node).member.state,
  };
}

function clocksOf({ clocks: own, core, runtime }: Nodes): Clocks {
  const clocks = tracedClocks(own, runtime);
  return {
    jump: async (node, by) => (core.has(node) ? SPARED : clocks.jump(node, by)),
    drift: async (node, rate) => (core.has(node) ? SPARED : clocks.drift(node, rate)),
    reset: (node) => clocks.reset(node),
    offset: (node) => clocks.offset(node),
  };
}

function cpusOf(nodes: Nodes): Cpus {
  const { cpuLimits } = nodes;
  const lowest = (node: NodeId): number =>
    Math.min(...[...cpuLimits].flatMap((limit) => (limit.node === node ? limit.share : [])));
  const apply = async (node: NodeId): Promise<number> =>
    (await nodes.get(node).member.limitCpu?.(lowest(node))) ?? 0;
  const enforced = (node: NodeId): number | undefined => nodes.get(node).member.enforcedCpu?.();
  const noteRounding = (node: NodeId): void => {
    const [asked, got] = [lowest(node), enforced(node)];
    if (got !== undefined && got > asked && percentOf(got) !== percentOf(asked))
      nodes.roundedCpuLimits.add(
        `The container runtime has changed the CPU limit from ${percentOf(asked)} to ${percentOf(got)}.`,
      );
    // runc with systemd rounds a limit up to a whole percent.
    if (got === undefined && asked < Infinity && !/^\d+%$/.test(percentOf(asked)))
      nodes.roundedCpuLimits.add(
        `The CPU limit of ${percentOf(asked)} could not be read back, and the container runtime may have rounded it up to a whole percent.`,
      );
  };
  return {
    enforced,
    async limit(node, share) {
      if (nodes.core.has(node)) return { heal: async () => ({}) };
      const limit = { node, share };
      let before = 0;
      let throttled: number | undefined;
      const heal = async (): Promise<{ throttled: number }> => {
        if (cpuLimits.has(limit)) noteRounding(node);
        cpuLimits.delete(limit);
        throttled ??= (await apply(node)) - before;
        return { throttled };
      };
      cpuLimits.add(limit);
      nodes.linkFaults.push({ heal });
      before = await apply(node);
      return { heal };
    },
  };
}

function linksOf(nodes: Nodes, links: RealLinks): Links {
  const { core, linkFaults, runtime } = nodes;
  return {
    async inject(pairs, fault) {
      const hit = pairs.filter(([from, to]) => !core.has(from) || !core.has(to));
      const handle = await runtime.traceEffect("tester", LINKS_BROKEN, () => links.inject(hit, fault));
      linkFaults.push(handle);
      return {
        async heal() {
          const { beyondWindow, ...effects } = await runtime.traceEffect(
            "tester",
            LINKS_HEALED,
            (tookEffect) => handle.heal(tookEffect),
          );
          nodes.wasRelayOverloaded ||= "relayOverloaded" in effects;
          nodes.wasBeyondWindow ||= beyondWindow !== undefined;
          return effects;
        },
      };
    },
    reset: async (a, b) => (core.has(a) && core.has(b) ? SPARED : links.reset(a, b)),
    resetClients: async (node) => (core.has(node) ? SPARED : links.resetClients(node)),
    peersOf: async (node, others) => (await links.peersOf?.(node, others)) ?? [],
  };
}

function clientsOf({ core, linkFaults }: Nodes, clients: Clients): Clients {
  return {
    async stall(node) {
      if (core.has(node)) return { heal: async () => ({}) };
      const handle = await clients.stall(node);
      linkFaults.push(handle);
      return handle;
    },
  };
}

function disksOf(nodes: Nodes, disks: NodeDisks): Disks {
  return {
    inject: (node, fault) =>
      nodes.inject(node, "disk fault", async (member) => {
        const { disk } = nodes.get(node);
        if (fault.kind === "loss" || DESTRUCTIVE.includes(fault.kind))
          await nodes.journals?.end(`disk fault (${fault.kind})`);
        disk.injecting(fault);
        if (fault.kind === "loss") await nodes.wipe(node);
        const evidence = await disks.inject(
          node,
          fault.kind === "damage"
            ? { ...fault, spared: Object.keys(nodes.launch(node).files).map(normalize) }
            : fault,
        );
        disk.injected(fault, evidence, member.state !== "dead");
        return evidence;
      }),
    // A node that has got an error may live on. If it exits later, the recovery starts it (`core/runner/faults/revival.ts`).
    async heal(node, only) {
      const effects = await disks.heal(node, only);
      nodes.get(node).disk.healed(effects, only);
      return effects;
    },
  };
}

function powerOf(nodes: Nodes, outage: Outage, disks: NodeDisks): Power {
  async function end(node: NodeId): Promise<Json> {
    await disks.powerOff(node);
    const ended = await nodes.get(node).member.kill();
    await outage.hangUp(node);
    await disks.powerOn(node);
    return ended;
  }
  async function off(node: NodeId, tookEffect: TookEffect): Promise<Json> {
    const own = nodes.get(node);
    const others = nodes.names.filter((other) => other !== node);
    const loss = await disks.powerFails(node);
    own.silence ??= await outage.silence(node, others);
    tookEffect();
    // From here until its death, the node's syncs succeed without effect, and so its journal is wrong.
    const ended = await (nodes.journals?.without(node, () => end(node)) ?? end(node));
    return { ended, ...loss };
  }
  return {
    off: (node) =>
      nodes.inject(node, "power off", (_, tookEffect) => {
        const own = nodes.get(node);
        // Two at once would each silence the node, and a start would end only one of the two.
        own.losingPower ??= off(node, tookEffect).finally(() => {
          own.losingPower = undefined;
        });
        return own.losingPower;
      }),
  };
}
