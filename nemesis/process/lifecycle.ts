/** Process faults: kills, stops, pauses, restarts and power losses. */

import { abilityOf } from "../../core/cluster/abilities.ts";
import type { Cluster } from "../../core/cluster.ts";
import { type Fault, type FaultOptions, NotInjectedError } from "../../core/fault.ts";
import type { Json, Nanos, NodeId } from "../../core/history/op.ts";
import { rosterOf } from "../../core/runner/members.ts";
import type { Random } from "../../core/runtime/random.ts";
import { MILLISECOND, type Runtime, SECOND } from "../../core/runtime/runtime.ts";
import { wait } from "../../core/runtime/wait.ts";
import { atSystemCall, drawAim, namedCall } from "../aimed/system-calls.ts";
import { compactionEvidence } from "../consensus/admin.ts";
import { type Damage, goOn, type SpanFault, spanFault } from "../spans.ts";
import { drawTarget, namesNodes, resolveTarget, type Target } from "../targets.ts";
import { together } from "../together.ts";
import { restartAtCall } from "./crash-point.ts";

/**
 * Takes the victims down by `down`, brings them back by `up`; each victim that was up counts as an effect. `done` are
 * the effects on victims that have just been taken down.
 */
async function outage(
  cluster: Cluster<unknown>,
  victims: readonly NodeId[],
  down: (node: NodeId) => Promise<Json>,
  done: { readonly [node: string]: Json } = {},
  up = (node: NodeId): Promise<Json> => abilityOf(cluster, "processes").start(node),
): Promise<Damage> {
  const ability = abilityOf(cluster, "processes");
  const hit = victims.filter((node) => node in done || ability.state(node) === "running");
  const effects = { ...done };
  const left = hit.filter((node) => !(node in done));
  try {
    if (ability.haltsTogether === true)
      await together(left, async (node) => Object.assign(effects, { [node]: await down(node) }));
    else for (const node of left) effects[node] = await down(node);
  } catch (error) {
    // A start that fails has no heal.
    if (error instanceof NotInjectedError) for (const node of Object.keys(effects)) await up(node);
    throw error;
  }
  return {
    evidence: { nodes: hit, effects },
    hits: () => hit.length,
    async heal() {
      const back: { [node: string]: Json } = {};
      for (const node of hit) back[node] = await up(node);
      if (ability.untilStarted !== undefined) await Promise.all(hit.map(ability.untilStarted));
      return { evidence: { back }, hits: hit.length };
    },
  };
}

/** Kills the victims; the heal starts them again. */
export function killAll(cluster: Cluster<unknown>, victims: readonly NodeId[]): Promise<Damage> {
  return outage(cluster, victims, (node) => abilityOf(cluster, "processes").kill(node));
}

/** A pause also holds a node that another fault has paused already. */
async function pauseAll(cluster: Cluster<unknown>, victims: readonly NodeId[]): Promise<Damage> {
  const ability = abilityOf(cluster, "processes");
  const shared: { [node: string]: Json } = {};
  for (const node of victims) if (ability.state(node) === "paused") shared[node] = await ability.pause(node);
  return outage(
    cluster,
    victims,
    (node) => ability.pause(node),
    shared,
    (node) => ability.resume(node),
  );
}

function stopAll(cluster: Cluster<unknown>, victims: readonly NodeId[]): Promise<Damage> {
  return outage(cluster, victims, (node) => abilityOf(cluster, "processes").stop(node));
}

function takingDown(down: typeof stopAll): SpanFault["begin"] {
  return async (cluster, value, random) =>
    down(cluster, await resolveTarget(String(value.target), cluster, random));
}

const anyone: readonly Target[] = ["one", "one", "minority", "majority", "leaders", "leaders", "all"];

/** How long a node stays down before the startup that is to be interrupted. */
const REBOOT: Nanos = 10 * MILLISECOND;

/**
 * A fault that ends processes at once. If system calls are reported, it may wait for one: a timer cannot fire between
 * two synchronous calls, and would rarely fire between others. `ofGuests` are its targets in that case.
 */
function abrupt(
  down: (cluster: Cluster<unknown>, node: NodeId) => Promise<Json>,
  ofGuests = anyone,
): Pick<SpanFault, "draw" | "begin"> {
  return {
    draw: (random, options) => ({
      target: drawTarget(random, options, options.hasSystemCalls === true ? ofGuests : anyone),
      ...drawAim(random.fork("aim"), options),
    }),
    async begin(cluster, value, random, runtime) {
      const victims = await resolveTarget(String(value.target), cluster, random);
      const fire = (done = {}): Promise<Damage> =>
        outage(cluster, victims, (node) => down(cluster, node), done);
      const { systemCalls } = cluster.can;
      if (systemCalls === undefined || value.aimMs === undefined) return fire();
      const since = runtime.clock.monotonic();
      if (value.atStartup === true) {
        const { heal } = await fire();
        await wait(runtime, REBOOT);
        await heal();
      }
      const patience = Number(value.aimMs) * MILLISECOND;
      const aim = { victims, patience, random: random.fork("aim"), named: namedCall(value) };
      const hit = await atSystemCall(systemCalls, aim, runtime, (node) => down(cluster, node));
      const { evidence, ...damage } = await fire(hit && { [hit.call.node]: await hit.effect });
      const waitedMs = Math.round((runtime.clock.monotonic() - since) / MILLISECOND);
      return {
        ...damage,
        evidence: { ...evidence, waitedMs, ...(hit && { afterSystemCall: { ...hit.call } }) },
      };
    },
  };
}

export const kill: Fault = spanFault({
  name: "kill",
  effect: "down",
  summary: "kills processes (SIGKILL) and restarts them later; the page cache survives",
  needs: ["processes"],
  colour: "#c0392b",
  stretch: 0.5,
  ...abrupt((cluster, node) => abilityOf(cluster, "processes").kill(node)),
});

/** A compaction is acknowledged before it is applied. */
export const compactKill: Fault = spanFault({
  name: "compact-kill",
  summary: "compacts the store at its newest revision, and kills nodes during the compaction",
  needs: ["admin", "processes"],
  colour: "#cb4335",
  stretch: 0.5,
  draw: (random, options) => ({
    target: drawTarget(random, options, anyone),
    // Log-uniform between 5 and 640 ms.
    afterMs: 5 * Math.exp(7 * random.next() * Math.LN2),
  }),
  async begin(cluster, value, random, runtime) {
    const compaction = (await cluster.can.admin?.compact(0)) ?? null;
    await wait(runtime, Number(value.afterMs) * MILLISECOND);
    const victims = await resolveTarget(String(value.target), cluster, random);
    const { evidence, ...damage } = await killAll(cluster, victims);
    return { ...damage, evidence: { compaction, ...compactionEvidence(compaction), ...evidence } };
  },
});

export const stop: Fault = spanFault({
  name: "stop",
  effect: "down",
  isGraceful: true,
  summary: "stops processes gracefully and restarts them later",
  needs: ["processes"],
  colour: "#d98880",
  stretch: 0.5,
  draw: (random, options) => ({ target: drawTarget(random, options, ["one", "minority", "leaders"]) }),
  begin: takingDown(stopAll),
});

export const pause: Fault = spanFault({
  name: "pause",
  effect: "paused",
  summary: "pauses processes (SIGSTOP) and resumes them; their clocks keep running",
  needs: ["processes"],
  colour: "#7d6fb3",
  draw: (random, options) => ({ target: drawTarget(random, options, anyone) }),
  begin: takingDown(pauseAll),
});

export const power: Fault = spanFault({
  name: "power",
  effect: "down",
  summary: "power loss: unsynced writes are lost or torn, and connections are not closed",
  needs: ["processes", "power"],
  colour: "#641e16",
  stretch: 0.5,
  // A majority hides what one node forgets, and a run of guests is too costly for many tries.
  ...abrupt(
    (cluster, node) => abilityOf(cluster, "power").off(node),
    ["one", "minority", "leaders", "majority", "all", "all", "all"],
  ),
});

/**
 * Kills and restarts a node within milliseconds, several times in a span. That is faster than a message, so the node
 * can receive responses to its previous incarnation: to a vote that it forgot, or an append that it acknowledged.
 */
export const restart: Fault = spanFault({
  name: "restart",
  summary: "kills and restarts processes within milliseconds, repeatedly",
  needs: ["processes"],
  colour: "#e67e22",
  stretch: 0.5,
  draw: (random, options) => ({
    target: drawTarget(random, options, ["one", "minority", "leaders", "followers"]),
    downMs: random.between(1, 40),
    everyMs: random.between(50, 2_000),
    power: random.chance(0.5) && options.allowsPowerLoss === true,
  }),
  async begin(cluster, value, random, runtime) {
    const ability = abilityOf(cluster, "processes");
    const power = value.power === true ? abilityOf(cluster, "power") : undefined;
    const target = String(value.target);
    if (value.afterSystemCall !== undefined)
      return restartAtCall(cluster, await resolveTarget(target, cluster, random), value, runtime);
    const down = Number(value.downMs) * MILLISECOND;
    const every = Number(value.everyMs) * MILLISECOND;
    const victimsHit: NodeId[] = [];
    const end = goOn(async (over) => {
      for (let count = 0; !over(); count++) {
        const victims = await resolveTarget(target, cluster, random.fork(count));
        for (const node of victims) {
          if (ability.state(node) !== "running") continue;
          await (power ? power.off(node) : ability.kill(node));
          victimsHit.push(node);
        }
        await wait(runtime, down);
        for (const node of victims) await ability.start(node);
        await wait(runtime, every);
      }
    });
    return {
      evidence: {
        target,
        downMs: Number(value.downMs),
        everyMs: Number(value.everyMs),
        power: power !== undefined,
      },
      hits: () => victimsHit.length,
      async heal() {
        await end();
        return { evidence: { struck: victimsHit }, hits: victimsHit.length };
      },
    };
  },
});

const LEAST_DOWN_MS = 10;
/** The time that the schedule of a rolling restart allows each node for its shutdown and its boot. */
const BOOT: Nanos = SECOND;
const POLL: Nanos = 50 * MILLISECOND;

/** Restarts one node after the other, each once the previous one serves again, as an operator does to deploy. */
export const rollingRestart: Fault = spanFault({
  name: "rolling-restart",
  summary: "stops (SIGTERM) and restarts every node, or every replica of a service, in turn",
  needs: ["processes"],
  colour: "#f0b27a",
  draw(random, options) {
    const downMs = random.between(LEAST_DOWN_MS, 2_000);
    const deployment = drawDeployment(random, options);
    // Only a whole rolling restart counts, so it has to fit into the load and into the longest span.
    const { load, mostSpan = Infinity } = options;
    const room = Math.min(mostSpan, load ? load.until - load.from : Infinity);
    const mostMs = (room / countOf(deployment.target, options) - BOOT) / 2 / MILLISECOND;
    return { downMs: Math.min(downMs, Math.max(LEAST_DOWN_MS, Math.floor(mostMs))), ...deployment };
  },
  leastLength: ({ downMs, target }, _, options) =>
    countOf(target, options) * (2 * Number(downMs) * MILLISECOND + BOOT),
  async begin(cluster, { downMs, target }, random, runtime, calls) {
    const ability = abilityOf(cluster, "processes");
    const down = Number(downMs) * MILLISECOND;
    const nodes = await resolveTarget(String(target ?? "all"), cluster, random);
    const order = random.shuffle(nodes);
    let restarted = 0;
    /** The nodes whose restart has ended before the load did. */
    const done: NodeId[] = [];
    const left = (): NodeId[] =>
      order.filter((node) => !done.includes(node) && rosterOf(cluster).standing(node) !== "removed");
    const end = goOn(async (isHealed) => {
      const over = (): boolean => isHealed() || calls?.isLoadOver === true;
      while (left().length > 0 && !over()) {
        // A node that another fault holds is left for later.
        const node = left().find((each) => ability.state(each) === "running");
        if (node === undefined) {
          await wait(runtime, POLL);
          continue;
        }
        await ability.stop(node);
        await wait(runtime, down);
        if (calls?.isLoadOver !== true) done.push(node);
        await ability.start(node);
        restarted++;
        await wait(runtime, down);
        await untilReady(cluster, node, runtime, over);
      }
    });
    return {
      evidence: { downMs: Number(downMs), ...(target !== undefined && { nodes }) },
      hits: () => restarted,
      progress: () =>
        left().length === 0 ? undefined : `${done.length} of ${done.length + left().length} nodes restarted`,
      async heal() {
        await end();
        return { evidence: { restarted }, hits: restarted };
      },
    };
  },
});

/** The most nodes that a rolling restart of this target reaches. */
function countOf(target: Json | undefined, { nodes, services }: FaultOptions): number {
  return (services?.find(({ name }) => name === String(target).split(":")[0])?.nodes ?? nodes).length;
}

/** The plan's target, or else a service, preferably one with replicas. */
function drawDeployment(random: Random, options: FaultOptions): { readonly target?: string } {
  const { services = [] } = options;
  if (namesNodes(options)) return { target: drawTarget(random, options, ["all"]) };
  const replicated = services.filter(({ nodes }) => nodes.length > 1);
  return services.length === 0
    ? {}
    : { target: random.pick(replicated.length > 0 ? replicated : services).name };
}

/** Another fault may keep the node from serving, so the wait ends with the span. */
async function untilReady(
  cluster: Cluster<unknown>,
  node: NodeId,
  runtime: Runtime,
  over: () => boolean,
): Promise<void> {
  if (over()) return;
  let isWaiting = true;
  const stop = (): void => {
    isWaiting = false;
  };
  cluster.ready([node]).then(stop, stop);
  while (isWaiting && !over()) await wait(runtime, POLL);
}
