/** An operator's own request as a fault: a function of the system's `admin`, such as one that moves a shard. */

import { unlessThrown } from "../../core/attempt.ts";
import { isDefinite } from "../../core/client.ts";
import { abilityOf } from "../../core/cluster/abilities.ts";
import type { Cluster } from "../../core/cluster.ts";
import type { Fault, Injector } from "../../core/fault.ts";
import { faultCall } from "../../core/history/fault-call.ts";
import type { Fields } from "../../core/history/fault-spans.ts";
import { isObject } from "../../core/history/json.ts";
import type { Json, Nanos, NodeId } from "../../core/history/op.ts";
import { noteNarrowing } from "../../core/runner/faults/unused.ts";
import { describeError } from "../../core/runner/worker.ts";
import type { Random } from "../../core/runtime/random.ts";
import { type Runtime, SECOND } from "../../core/runtime/runtime.ts";
import type { ServiceContext } from "../../core/system.ts";
import { type Damage, spanFault } from "../spans.ts";
import { drawTarget, namesNodes } from "../targets.ts";
import { briefly, candidatesOf } from "./requests.ts";

/** What an operator's own request gets in its context, beside what a client gets. */
export interface RequestInput {
  /** Random numbers that follow from the run's seed, for example to choose a shard or a destination. */
  readonly random: Random;
  /** The `value` of the step that makes the request; undefined in a random run, or if the step has none. */
  // biome-ignore lint/suspicious/noExplicitAny: only the author of the script knows its type.
  readonly value: any;
}

export interface OwnRequest {
  /** The name of the fault. */
  readonly name: string;
  /** The name of the function in `admin`. */
  readonly method: string;
  /** The services that declare the function; undefined in a system without services. */
  readonly services: readonly string[] | undefined;
  send(context: ServiceContext & RequestInput): Promise<unknown>;
}

/** The timeout in the request's context. A migration takes much longer than a client's operation. */
const TIMEOUT: Nanos = 60 * SECOND;
const LONGEST_RESULT = 200;

/** The requests of one injector. They go on after their span has ended, so that later faults can meet them. */
class Sent {
  hits = 0;
  firstError: string | undefined;
  readonly #pending = new Set<Promise<unknown>>();

  add(request: Promise<unknown>): void {
    const settled: Promise<unknown> = request
      .catch((error: unknown) => {
        this.firstError ??= describeError(error);
      })
      .then(() => this.#pending.delete(settled));
    this.#pending.add(settled);
  }

  settle(): Promise<void> | undefined {
    return this.#pending.size > 0 ? Promise.all(this.#pending).then(() => {}) : undefined;
  }
}

export function ownRequest(request: OwnRequest): Fault {
  const faultWith = (sent: Sent): Fault =>
    spanFault({
      name: request.name,
      summary: `calls the system's admin.${request.method} for one node, while the load and other faults go on`,
      needs: ["requests"],
      colour: "#5d6d7e",
      stretch: 0.05,
      draw: (random, options) =>
        namesNodes(options) && request.services === undefined
          ? { target: drawTarget(random, options, ["one"]) }
          : {},
      begin: (cluster, value, random, runtime) => begin(request, sent, cluster, value, random, runtime),
    });
  return {
    ...faultWith(new Sent()),
    compacts: request.method === "compact",
    open(cluster, runtime, calls): Injector {
      const sent = new Sent();
      const spans = faultWith(sent).open(cluster, runtime, calls);
      return {
        invoke: (f, value) =>
          spans.invoke(f, faultCall(f).verb === "start" && !isObject(value ?? {}) ? { value } : value),
        heal: () => spans.heal(),
        settle: () => sent.settle(),
        hits: () => sent.hits,
        idle: () => 0,
        lateError: () => (sent.hits === 0 ? sent.firstError : undefined),
      };
    },
  };
}

async function begin(
  request: OwnRequest,
  sent: Sent,
  cluster: Cluster<unknown>,
  given: Fields,
  random: Random,
  runtime: Runtime,
): Promise<Damage> {
  const nodes = await recipientsOf(request, cluster, given, random);
  const value = argumentIn(given);
  let returned: string | undefined;
  let isUnderWay = false;
  let isMeantToBreak = false;
  const requests = nodes.map(async (node) => {
    const send = (context: ServiceContext): Promise<unknown> => {
      isMeantToBreak = context.plan.script !== undefined && context.plan.faults.length > 1;
      return request.send({ ...context, random: random.fork(node), value: structuredClone(value) });
    };
    try {
      const result = await abilityOf(cluster, "requests").send(node, send, TIMEOUT);
      returned ??= textOf(result);
    } catch (error) {
      // A script that interrupts a request with its next fault has done what it says.
      if (isUnderWay && isMeantToBreak && !isDefinite(error)) sent.hits++;
      throw error;
    }
    sent.hits++;
    return "succeeded";
  });
  for (const each of requests) sent.add(each);
  const first = Promise.any(requests).catch(({ errors }: AggregateError) => {
    if (errors.every(isDefinite)) throw errors[0];
    // The node may have done a part of the work, so the request remains a suspect in reports.
    return describeError(errors[0]);
  });
  const outcome = await briefly(first, runtime);
  isUnderWay = true;
  const whom: Fields = nodes.length === 1 ? { victim: nodes[0] as NodeId } : { nodes };
  const evidence = { ...whom, outcome, ...(returned && { returned }), instant: true };
  return { evidence, heal: async () => ({ evidence: {}, hits: 1 }) };
}

/** What a request has returned, for reports; undefined if that is nothing, or no data. */
function textOf(result: unknown): string | undefined {
  const text = typeof result === "string" ? result.trim() : unlessThrown(() => JSON.stringify(result));
  return text === undefined || ["", "null", "{}"].includes(text) ? undefined : text.slice(0, LONGEST_RESULT);
}

/** The running nodes of the target, or else one random running node. Rejects if there is none. */
async function recipientsOf(
  { method, services }: OwnRequest,
  cluster: Cluster<unknown>,
  given: Fields,
  random: Random,
): Promise<readonly NodeId[]> {
  const declaring = cluster.services?.filter(({ name }) => services?.includes(name));
  const able = declaring?.flatMap(({ nodes }) => nodes) ?? cluster.nodes;
  const targeted = await candidatesOf(given, cluster, random.fork("target"));
  const running = (targeted ?? able).filter(
    (node) => able.includes(node) && (cluster.can.processes?.state(node) ?? "running") === "running",
  );
  if (running.length === 0)
    throw new Error(`no node${targeted ? " of the target" : ""} that has admin.${method} is running`);
  noteNarrowing(given, running, targeted ?? []);
  return targeted ? running : [random.fork("node").pick(running)];
}

/** The step's own value, without the fields that Faultline has added. A value that is no map is in the field `value`. */
function argumentIn({ target: _, round: __, span: ___, ...own }: Fields): Json | undefined {
  const names = Object.keys(own);
  return names.every((name) => name === "value") ? own.value : own;
}
