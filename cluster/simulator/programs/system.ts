/** A system with programs or servers in lock-step, as the simulator runs it. Its clients have simulated sockets. */

import { mayInject } from "../../../core/cluster/activity.ts";
import type { ContextWithGuests, StartChild } from "../../../core/cluster/child.ts";
import type { Ability } from "../../../core/cluster.ts";
import type { Watching } from "../../../core/place.ts";
import { patienceOf } from "../../../core/plan/patience.ts";
import { nodesOf } from "../../../core/plan/services.ts";
import type { Plan } from "../../../core/plan.ts";
import { SECOND } from "../../../core/runtime/runtime.ts";
import { wait } from "../../../core/runtime/wait.ts";
import { optionsOf, type ServiceContext } from "../../../core/system.ts";
import { fileEventOf } from "../../../protocols/raft/file-events.ts";
import { Stuck } from "../../services/boot.ts";
import { isNodeCommand } from "../../services/command.ts";
import type { Launch } from "../../services/launch.ts";
import { thrownAtOnce } from "../../services/mistakes.ts";
import { accepts } from "../../services/probes.ts";
import { type Service, servicesOf } from "../../services/services.ts";
import type { SimulatedSystem } from "../definition.ts";
import { afterTheCall } from "../events.ts";
import type { Neighbourhood } from "../linux/computer.ts";
import { LinuxNodes } from "../linux/nodes.ts";
import { lockstepSystem, prepareLockstep } from "../lockstep/system.ts";
import { addressAt, directoryOf } from "../network/addresses.ts";
import { describeBytes } from "../node/describe.ts";
import { directTransport } from "../node/fetch/direct.ts";
import type { Guests } from "../node/guests.ts";
import { GuestNodes } from "../node/nodes.ts";
import { runTool, startTool } from "../node/tools.ts";
import { runOrFallBack } from "./fallback.ts";
import {
  hasGuestEvents,
  isOperated,
  kindOf,
  launchesOf,
  needsOperator,
  type System,
  withLimits,
} from "./launch.ts";
import { eventsOfGuests } from "./logged-events.ts";
import { SimulatedNodes } from "./managed.ts";
import { OBSERVER, type Observed } from "./observer.ts";
import { omissionsOf } from "./omissions.ts";
import { operatorHooks } from "./operator.ts";
import { stallsOf } from "./stalls.ts";
import { interiors } from "./visit/interior.ts";

const SETUP_TIMEOUT = 30 * SECOND;

/** For one run. */
export interface GuestSystem {
  /** What all services share: the scheduler of guests, and the addresses. */
  readonly host: SimulatedSystem;
  readonly services: readonly Service<System>[];
}

/** Rejects with UsageError. */
export async function guestSystem(
  system: System,
  plan: Plan,
  watching: Watching,
  needs: ReadonlySet<Ability> = new Set(),
): Promise<GuestSystem> {
  let guests: GuestNodes;
  let linux: LinuxNodes;
  let managed: SimulatedNodes | undefined;
  const names = nodesOf(plan);
  const addressOf = (node: string): string => addressAt(names.indexOf(node));
  const startChild: StartChild = (settings, handlers) =>
    isNodeCommand(settings.command)
      ? startTool(guests.guests, settings, handlers)
      : linux.startClient(settings, handlers);
  // Loaded late: a search keeps no messages.
  const recording = watching.messages ? await import("../node/recording/record.ts") : undefined;
  const host: SimulatedSystem = {
    name: system.name,
    ...(system.options && { options: system.options }),
    ...(system.bootTimeoutMs !== undefined && { bootTimeoutMs: system.bootTimeoutMs }),
    ...(system.protocol && { protocol: system.protocol }),
    ...(system.durable !== undefined && { durable: system.durable }),
    simulation: {
      ...system.simulation,
      ...(system.quorum === "majority" && { quorum: (size) => Math.floor(size / 2) + 1 }),
      describe: (message, protocol) => describeBytes(message, protocol, system.simulation?.describe),
      attach(simulation) {
        const launches = launchesOf(system, simulation.plan);
        guests = new GuestNodes(simulation, system, launches, needs.has("stalls"));
        for (const omission of omissionsOf(system, plan, needs, launches))
          guests.guests.surroundings.remarks.omit(omission);
        const ofLinux = new Map<string, Launch>([...launches].filter(([, { isLinux }]) => isLinux));
        const { [OBSERVER]: observer } = system as Observed;
        observer?.attach(guests.guests.surroundings.addresses, names);
        const around = { ...neighbourhoodOf(guests.guests), watcher: observer?.watcher };
        linux = new LinuxNodes(around, ofLinux, needs.has("stalls"));
        const isAdministered = needsOperator(system, plan, needs) || isOperated(system, launches);
        const watched = [...(isAdministered ? launches : ofLinux).keys()];
        managed =
          watched.length > 0 ? new SimulatedNodes(system, guests, linux, ofLinux, watched) : undefined;
        const { machines } = guests.guests;
        const others = [...launches.keys()].filter((node) => !watched.includes(node));
        const logged = eventsOfGuests(system, machines, others);
        const hasEvents = hasGuestEvents(system, launches);
        const reported = hasEvents ? logged : managed?.events;
        guests.launcher = linux;
        interiors.set(simulation, (node) => ({
          wire: guests.guests.surroundings,
          launch: launches.has(node) ? guests.launch(node) : undefined,
          computer: linux.computer(node),
        }));
        recording?.record(guests.guests, system, watching);
        const writeLogs = (): void => {
          if (watching.remains !== undefined) guests.logs.write(watching.remains);
        };
        const isStore = simulation.plan.services === undefined && simulation.plan.nodes > 1;
        const transport = isStore ? directTransport(simulation.plan.scriptSteps !== undefined) : undefined;
        return {
          isRevived: (node) => launches.has(node),
          ...(managed && isAdministered && operatorHooks(managed)),
          ...(hasEvents && { events: afterTheCall(logged, machines) }),
          platform: () => linux.platform(),
          isLinux: (node) => linux.runs(node),
          context: (context): ContextWithGuests => ({
            ...context,
            address: addressOf(context.node),
            addressOf,
            startChild,
            transport,
            ...(reported && { report: (event, at) => reported.report(context.node, event, at) }),
          }),
          systemCalls: guests.guests.hooks.systemCalls,
          // Each kind of node whose threads can be held has a watcher here, and a case in `canStall`.
          stalls: stallsOf(machines, [linux.stalls, guests.stalls]),
          coverage: guests.guests.hooks.coverage,
          remarks: guests.guests.hooks.remarks,
          omissions: guests.guests.hooks.omissions,
          bootLog: (node) => guests.logs.latest(node)?.tail,
          bootNotes: (node) => guests.bootNotes(node),
          loggedAt: () => guests.logs.loggedAt,
          openPorts: (node) => (launches.has(node) ? guests.openPorts(node) : undefined),
          checkedLogs: () => guests.logs.checked(),
          run: (isDone, limit) => runOrFallBack(guests, isDone, limit),
          async close() {
            await guests.guests.hooks.close().finally(() => linux.close());
            writeLogs();
          },
        };
      },
    },
  };
  const services: Service<System>[] = [];
  // Clients belong to the system, and not to a service.
  await system.loadDrivers?.();
  for (const service of servicesOf(system, plan)) {
    const { definition } = service;
    const kind = kindOf(service);
    if (kind === "lockstep") await prepareLockstep(definition, optionsOf(definition, service.plan));
    else await definition.loadDrivers?.();
    const simulated = {
      native: () => definition,
      lockstep: () => lockstepSystem(definition, watching),
      guest: () =>
        programOf(
          definition,
          () => guests,
          () => linux,
          (node) => managed?.isRemoved(node) === true,
        ),
    }[kind]();
    services.push({ ...withLimits(system, plan, service), definition: { ...definition, ...simulated } });
  }
  return { host, services };
}

function neighbourhoodOf(guests: Guests): Neighbourhood {
  const { machines, surroundings } = guests;
  return {
    machines,
    wire: surroundings,
    abort: (error) => guests.abort(error),
    recorder: () => surroundings.recorder,
    isAiming: () => surroundings.callListeners.size > 0 && [...surroundings.callListeners].some(mayInject),
    called(node, name, target) {
      for (const listener of surroundings.callListeners) listener({ node, name, target });
      const directory = `${directoryOf(node)}/`;
      if (!machines.recording || !target.startsWith(directory)) return;
      const path = target.slice(directory.length);
      const kind = fileEventOf(name, path);
      if (kind !== undefined) machines.note({ time: machines.world.now, node, kind, detail: { path } });
    },
  };
}

/** Calls a function of the definition. */
async function own({ runtime: { clock } }: ServiceContext, call: () => unknown): Promise<void> {
  const began = clock.monotonic();
  try {
    await call();
  } catch (error) {
    throw clock.monotonic() === began ? thrownAtOnce(error) : error;
  }
}

function programOf(
  definition: System,
  guests: () => GuestNodes,
  linux: () => LinuxNodes,
  isRemoved: (node: string) => boolean,
): Partial<SimulatedSystem> {
  const portAt = (node: string): number => guests().launch(node).ports?.[0] ?? 0;
  const isOpen = (node: string): boolean =>
    guests().guests.surroundings.addresses.isOpen(node, `tcp/${portAt(node)}`);
  /** `later` are the nodes that are probed after this one. */
  const listens = async (
    { runtime, addressOf }: ServiceContext,
    node: string,
    later: readonly string[] = [],
  ): Promise<void> => {
    // The runner makes its first probes before the simulation runs, when sockets are still real.
    await wait(runtime, 0);
    const port = portAt(node);
    if (port === 0) return;
    await accepts(addressOf(node), port).catch((error: unknown) => {
      const closed = later.filter((other) => !isOpen(other));
      throw new Stuck([node, ...closed], (each) => `has not opened its port ${portAt(each)}`, error);
    });
  };
  const exec = (node: string, command: readonly string[], timeout: number): Promise<void> =>
    linux().runs(node)
      ? linux().exec(node, command, timeout)
      : runTool(guests().guests, guests().launch(node), command, timeout);
  const done = new Set<readonly string[]>();
  return {
    async setup(context: ServiceContext) {
      for (const [i, node] of context.nodes.entries())
        await listens(context, node, context.nodes.slice(i + 1));
      for (const node of context.nodes)
        for (const command of guests()
          .launch(node)
          .setup.filter((each) => !done.has(each))) {
          await exec(node, command, patienceOf(context.plan, SETUP_TIMEOUT)).catch((error: unknown) => {
            throw new Stuck([node], "fails its setup", error);
          });
          done.add(command);
        }
      await own(context, () => definition.setup?.(context));
    },
    async ready(context: ServiceContext) {
      // The kernel accepts at any open port, and an empty connection costs a Linux program as much as its probe.
      const isNeedless = definition.ready !== undefined && linux().runs(context.node) && isOpen(context.node);
      if (!isNeedless) await listens(context, context.node);
      const { ready } = guests().launch(context.node);
      if (ready !== undefined) await exec(context.node, ready, context.timeout);
      await own(context, () => definition.ready?.(context));
    },
    simulation: { attach: () => ({ ...guests().hooks, isRemoved }) },
  };
}
