/** A simulated cluster as the runner and the faults see it: its clients, its leaders, and when it is ready. */

import type { Abilities, Cluster, NodeRequests } from "../../core/cluster.ts";
import { FOUND_LEADING } from "../../core/history/fault-spans.ts";
import type { Nanos, NodeId, Process } from "../../core/history/op.ts";
import { patienceOf } from "../../core/plan/patience.ts";
import type { ServiceAddresses, ServiceNodes } from "../../core/plan/services.ts";
import type { Tally } from "../../core/result/livelock/tally.ts";
import { MILLISECOND, SECOND } from "../../core/runtime/runtime.ts";
import { wait } from "../../core/runtime/wait.ts";
import { type ClientContext, type ServiceContext, withTimeout } from "../../core/system.ts";
import type { UsageError } from "../../core/usage-error.ts";
import { LeaderSearch } from "../services/admin/leaders.ts";
import { REVIVALS } from "../services/admin/recovery.ts";
import { bounded } from "../services/admin/requests.ts";
import {
  BOOT_MS,
  bootFailure,
  bootLimitOf,
  inOrder,
  openPortsInWords,
  Setups,
  Stuck,
} from "../services/boot.ts";
import { Mistakes } from "../services/mistakes.ts";
import type { RealSystem } from "../services/program.ts";
import { addressesOf, contextIn, entryOf } from "../services/services.ts";
import { abilitiesOf } from "./abilities.ts";
import type { NodeHandle, SimulationHooks } from "./definition.ts";
import { joined } from "./events.ts";
import type { Machines } from "./machines.ts";
import type { SimulatedService } from "./services.ts";

/** A node that has not said within this time whether it leads is taken to hang. */
const HANGING: Nanos = 100 * MILLISECOND;

/** The pause between two attempts of a probe. */
const PAUSE: Nanos = 100 * MILLISECOND;
/** The same in the script of a store, since its nodes refuse every read during an election. */
const ELECTION_PAUSE: Nanos = 500 * MILLISECOND;
/** Linux programs get that longer pause too once the boot has taken this long, since a follower may never serve a read. */
const SLOW_BOOT: Nanos = 2 * SECOND;
/** The most that an attempt may take during the boot. */
const LONGEST_ATTEMPT: Nanos = 30 * SECOND;
const USUAL_BOOT: Nanos = BOOT_MS * MILLISECOND;

export class SimulatedCluster<Api> implements Cluster<Api> {
  readonly nodes: readonly NodeId[];
  readonly services: readonly ServiceNodes[] | undefined;
  readonly entry: readonly NodeId[];
  readonly can: Abilities;
  readonly operator: ReturnType<Required<SimulationHooks>["operate"]> | undefined;
  readonly search: LeaderSearch = new LeaderSearch();
  readonly tally: Tally;
  readonly #machines: Machines;
  readonly #connect: (context: ClientContext) => Api;
  /** Each node has one context for all its probes, so that they can share a connection. */
  readonly #probeContexts = new Map<NodeId, ServiceContext>();
  /** For each node, the step that is being retried, with its last error. */
  readonly #failing = new Map<NodeId, Stuck>();
  readonly #bootTimeout: Nanos;
  readonly #setups = new Setups();
  readonly #mistakes: Mistakes;
  /** The error for a mistake of the definition, which ends the boot. */
  #mistake: UsageError | undefined;
  #addresses: ServiceAddresses | undefined;
  #setup: Promise<void> | undefined;
  #readyAt: Nanos | undefined;
  /** During a recovery, how often each node was started again after it had exited. */
  #revivals: Map<NodeId, number> | undefined;

  constructor(machines: Machines, connect: (context: ClientContext) => Api) {
    this.#machines = machines;
    this.#connect = connect;
    this.tally = machines.tally;
    const { limitMs, isStated } = bootLimitOf(machines.system, machines.services);
    this.#bootTimeout = limitMs * MILLISECOND;
    this.#mistakes = new Mistakes(isStated);
    this.nodes = machines.nodes;
    this.services = machines.plan.services && machines.services;
    this.entry = entryOf(machines.services).nodes;
    machines.onEvent(({ kind }) => {
      if (kind === "phase-recovery") this.#revivals = new Map();
      else if (kind === "phase-round") this.#revivals = undefined;
    });
    const can = abilitiesOf(machines);
    this.operator = machines.hooks.operate?.(
      can,
      (node) => this.#context(node, undefined, machines.service(node)),
      () => {
        const terms = machines.raft?.terms(this.nodes);
        return terms ? new LeaderSearch().claimed(this.nodes, terms) : this.search.inferred();
      },
    );
    const requests: NodeRequests = {
      send: (node, request, timeout) =>
        bounded(machines.runtime, patienceOf(machines.plan, timeout), () =>
          request(withTimeout(this.#context(node, undefined, machines.service(node)), timeout)),
        ),
    };
    const all = { ...can, ...this.operator?.can, requests };
    this.can = machines.raft ? { ...all, events: joined(all.events, machines.raft.events) } : all;
  }

  canIn(service: string): Abilities {
    return this.operator?.canIn(service) ?? {};
  }

  /** Clients belong to the system, whichever service they talk to. */
  api(node: NodeId, process?: Process, servedBy?: (node: NodeId) => void): Api {
    return this.#connect({ ...this.#context(node, process, this.#machines), ...(servedBy && { servedBy }) });
  }

  /** A node's handle knows even while the node is paused or cut off; `leads` has to ask it over the network. */
  async leaders(): Promise<readonly NodeId[]> {
    const machines = this.#machines;
    const live = this.nodes.filter((node) => machines.state(node) !== "dead");
    const terms = machines.raft?.terms(live);
    // Between two leaders there is none, whichever node was last seen to serve.
    if (terms !== undefined)
      return terms.some((term) => term !== undefined) ? this.search.claimed(live, terms) : [];
    // A paused node cannot answer, and waiting for its answer would delay the caller, which may be about to resume it.
    const running = live.filter((node) => machines.state(node) === "running");
    const handles = live.map((node) => machines.handle(node) as NodeHandle | null | undefined);
    const leaders = handles.some((handle) => handle?.leads !== undefined)
      ? this.search.claimed(
          live,
          handles.map((handle) => handle?.leads?.()),
        )
      : machines.services.every(({ definition }) => definition.leads === undefined)
        ? this.search.claimed(
            live,
            live.map((node) => isLastElected(machines, node)),
          )
        : await this.search.among(running, (node) => this.#claimOf(node));
    for (const node of leaders.filter((each) => isOnlyAsked(machines.service(each))))
      machines.note({ time: machines.world.now, node, kind: FOUND_LEADING, detail: {} });
    return leaders;
  }

  /** Asks a node whether it leads. A node that hangs is waited for only until the logs show that another one was elected. */
  #claimOf(node: NodeId): Promise<unknown> {
    const machines = this.#machines;
    const { nodes, definition } = machines.service(node);
    const claim = this.#attempt(node, (context) => definition.leads?.(context));
    if (!logsLeaders(definition as RealSystem)) return claim;
    return new Promise((resolve, reject) => {
      const hasRival = (): boolean => nodes.some((other) => other !== node && isLastElected(machines, other));
      const look = (isFirst: boolean): void => {
        if (!hasRival()) timer = machines.runtime.timer(HANGING, () => look(false));
        else {
          if (!isFirst) this.search.vacancies++;
          resolve(undefined);
        }
      };
      let timer = machines.runtime.timer(HANGING, () => look(true));
      claim.finally(() => timer.cancel()).then(resolve, reject);
    });
  }

  /** Asks for the leaders after the last operation, where nothing else shows a failover, or if none was found so far. */
  async traceLeaders(): Promise<void> {
    const { plan, services } = this.#machines;
    if (this.search.isInVain || (plan.faults.length > 0 && services.some(isOnlyAsked))) await this.leaders();
  }

  async ready(nodes: readonly NodeId[]): Promise<void> {
    const { services } = this.#machines;
    this.#setup ??= inOrder(services, (service) => this.#setUp(service));
    await this.#setup;
    await this.#serve(nodes);
    this.#readyAt ??= this.#machines.world.now;
  }

  logOf(node: NodeId): readonly string[] | undefined {
    return this.#machines.hooks.bootLog?.(node);
  }

  onMessage(listener: Parameters<Machines["links"]["onMessage"]>[0]): void {
    this.#machines.links.onMessage(listener);
  }

  async stop(): Promise<void> {
    this.#machines.world.stop();
  }

  /** The reason to abandon the boot, if there is one: a finding as text, or a mistake in the setup. */
  abandonBoot(): string | UsageError | undefined {
    const { hooks, world } = this.#machines;
    if (hooks.abandonBoot !== undefined) return hooks.abandonBoot();
    if (this.#setup === undefined || this.#readyAt !== undefined) return undefined;
    const [crash] = world.crashes;
    if (crash !== undefined) return this.#bootFailure(crash.node, `crashed at boot: ${String(crash.error)}`);
    if (this.#mistake !== undefined || world.now < this.#bootLimit) return this.#mistake;
    const [[node, why] = [this.nodes[0] as NodeId, undefined], ...others] = this.#stuck();
    const waited = `waited ${this.#bootLimit / SECOND} virtual seconds; bootTimeoutMs sets the limit`;
    const also = [
      ...(others.length > 0 ? [`Also, ${inWords(others)}.`] : []),
      ...openPortsInWords(this.nodes, (each) => hooks.openPorts?.(each)),
    ];
    return (
      this.#setups.violation() ??
      this.#bootFailure(node, `${why?.message ?? "is not ready"} (${waited})`, also)
    );
  }

  /** How far the boot is, and what it waits for; undefined once it is over. */
  bootProgress(): string | undefined {
    if (this.#readyAt !== undefined) return undefined;
    const limit = Number.isFinite(this.#bootLimit) ? ` of at most ${this.#bootLimit / SECOND}` : "";
    const seconds = (this.#machines.world.now / SECOND).toFixed(1);
    return `booting  ${seconds} s${limit} virtual  ${inWords(this.#stuck())}`.trimEnd();
  }

  /** How much longer the boot has taken than the limit of a run allows for. */
  get overtime(): Nanos {
    const took = Math.min(this.#readyAt ?? this.#machines.world.now, this.#bootLimit);
    return Math.max(0, took - USUAL_BOOT);
  }

  /**
   * When the boot is given up. A timeout below the usual one counts from the last line of a log, since definitions
   * that state one have been simulated with the usual time, and may need more than they state.
   */
  get #bootLimit(): Nanos {
    if (this.#bootTimeout >= USUAL_BOOT) return this.#bootTimeout;
    const fromLastLine = Math.floor(this.#loggedAt / SECOND) * SECOND + this.#bootTimeout;
    return Math.max(this.#bootTimeout, Math.min(fromLastLine, USUAL_BOOT));
  }

  get #loggedAt(): Nanos {
    return this.#machines.hooks.loggedAt?.() ?? 0;
  }

  /** Each node that the boot waits for, with the reason. */
  #stuck(): (readonly [NodeId, Stuck])[] {
    const all = this.nodes.flatMap((node) => this.#failing.get(node) ?? []);
    return [...new Map(all.flatMap((why) => why.nodes.map((node) => [node, why] as const)))];
  }

  #bootFailure(node: NodeId, what: string, also: readonly string[] = []): UsageError {
    const { system, hooks, allHooks } = this.#machines;
    const log = allHooks.map((each) => each.bootLog?.(node)).find((lines) => lines !== undefined);
    return bootFailure(system.name, node, what, log, [
      ...(hooks.bootNotes?.(node) ?? []),
      ...also,
      ...(hooks.remarks?.() ?? []),
    ]);
  }

  /** A service that others depend on has to serve before they start. */
  async #setUp({ name, nodes, dependsOn, definition }: SimulatedService): Promise<void> {
    const machines = this.#machines;
    if (dependsOn.length > 0) for (const node of nodes) machines.start(node);
    if (definition.setup !== undefined)
      await this.#retry("fails its setup", nodes[0] as NodeId, (context) =>
        this.#setups.attempt(context.node, () => definition.setup?.(context)),
      );
    if (machines.services.some((other) => other.dependsOn.includes(name))) await this.#serve(nodes);
  }

  async #serve(nodes: readonly NodeId[]): Promise<void> {
    await Promise.all(
      nodes.map((node) => this.#machines.service(node).hooks.ready?.(node) ?? this.#probe(node)),
    );
  }

  /** Without a probe, all that can be seen is that the node runs. */
  #probe(node: NodeId): Promise<void> {
    const machines = this.#machines;
    return this.#retry("is not ready", node, (context) => {
      const state = machines.state(node);
      if (state === "running") return machines.service(node).definition.ready?.(context);
      const exit = machines.hasExited(node) && machines.world.exits.findLast((each) => each.node === node);
      if (exit) this.#revive(node);
      throw new Error(exit ? `it exited: ${exit.reason}` : `it is ${state}`);
    });
  }

  #revive(node: NodeId): void {
    const count = this.#revivals?.get(node) ?? 0;
    if (this.#revivals === undefined || count === REVIVALS || !this.#machines.hooks.isRevived?.(node)) return;
    this.#revivals.set(node, count + 1);
    this.#machines.start(node);
  }

  async #retry(what: string, node: NodeId, action: (context: ServiceContext) => unknown): Promise<void> {
    const { world, system } = this.#machines;
    for (let timeout = 0; ;) {
      const began = world.now;
      this.tally.probes.count(began, true);
      try {
        if (this.operator !== undefined) await this.operator.help(node);
        await this.#attempt(node, action, timeout);
        this.#failing.delete(node);
        return;
      } catch (error) {
        // A hunt draws the plan's timeout for operations, and it may be too short for a setup.
        if (this.#readyAt === undefined) {
          timeout = Math.min(Math.max(timeout, 2 * (world.now - began)), LONGEST_ATTEMPT);
          const mistake = this.#mistakes.in(error, node, world.now, this.#loggedAt);
          if (mistake !== undefined) this.#mistake ??= bootFailure(system.name, node, `${what}: ${mistake}`);
        }
        this.#failing.set(node, error instanceof Stuck ? error : new Stuck([node], what, error));
        await wait(this.#machines.runtime, this.#pauseFor(node));
      }
    }
  }

  #pauseFor(node: NodeId): Nanos {
    const { plan, hooks, world } = this.#machines;
    if (plan.services !== undefined) return PAUSE;
    const isSlowBoot = this.#readyAt === undefined && world.now >= SLOW_BOOT && hooks.isLinux?.(node);
    return plan.scriptSteps !== undefined || isSlowBoot ? ELECTION_PAUSE : PAUSE;
  }

  /** Rejects if `action` has not settled well after the timeout of a request. */
  #attempt<Result>(
    node: NodeId,
    action: (context: ServiceContext) => Result,
    timeout = 0,
  ): Promise<Awaited<Result>> {
    const usual =
      this.#probeContexts.get(node) ?? this.#context(node, undefined, this.#machines.service(node));
    this.#probeContexts.set(node, usual);
    const context = withTimeout(usual, timeout);
    return new Promise((resolve, reject) => {
      const result = Promise.resolve(action(context));
      const timer = context.runtime.timer(context.timeout + SECOND, () => reject(new Error("no response")));
      result.finally(() => timer.cancel()).then(resolve, reject);
    });
  }

  #context(
    node: NodeId,
    process: Process | undefined,
    { options, plan }: Pick<ClientContext, "options" | "plan">,
  ): ServiceContext {
    const { network, messages, runtime, hooks, services } = this.#machines;
    const service = this.#machines.service(node);
    const timeout = Math.round(plan.timeout * SECOND);
    const tracked = process === undefined ? undefined : messages?.requests.dialledFor(process, network);
    const plain: ClientContext = {
      node,
      nodes: service.nodes,
      address: node,
      addressOf: (other) => other,
      timeout,
      timeoutMs: timeout / MILLISECOND,
      options,
      plan,
      process,
      runtime,
      network: tracked ?? network,
    };
    const context = hooks.context?.(plain) ?? plain;
    this.#addresses ??= addressesOf(services, context.addressOf);
    return contextIn(service, this.#addresses, context);
  }
}

function inWords(stuck: readonly (readonly [NodeId, Stuck])[]): string {
  return stuck.map(([node, { stepOf }]) => `${node} ${stepOf(node)}`).join(", ");
}

/** Whether the node was the last of its service to log that it leads, and has not restarted since. */
function isLastElected(machines: Machines, node: NodeId): boolean {
  const { nodes, definition } = machines.service(node);
  if (!logsLeaders(definition as RealSystem)) return false;
  const last = machines.trace.findLast((event) =>
    event.kind === "process-started"
      ? event.node === node
      : nodes.includes(event.node) &&
        ((event.kind === "logged" && event.detail.event === "become-leader") ||
          (event.kind === "role" && event.detail.leads === true)),
  );
  return last?.node === node && last.kind !== "process-started";
}

/** Whether a service of programs has a leader that its logs do not name. */
function isOnlyAsked({ nodes, definition }: SimulatedService): boolean {
  const { leads, program } = definition as RealSystem;
  return nodes.length > 1 && !!leads && !!program && !logsLeaders(definition as RealSystem);
}

function logsLeaders({ logs }: RealSystem): boolean {
  return !!(logs?.role ?? logs?.events?.["become-leader"]);
}
