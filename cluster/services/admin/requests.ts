/** The tester's own requests to nodes: who leads, and whatever an admin operation sends. */
import { unlessThrown } from "../../../core/attempt.ts";
import type { Json, Nanos, NodeId } from "../../../core/history/op.ts";
import { patienceOf } from "../../../core/plan/patience.ts";
import { extraRoundTrip } from "../../../core/plan/regions.ts";
import { MILLISECOND, type Runtime, SECOND } from "../../../core/runtime/runtime.ts";
import type { ServiceContext } from "../../../core/system.ts";
import { LeaderSearch, termOf } from "./leaders.ts";
import type { ManagedNodes } from "./nodes.ts";

export const PROBE_PAUSE: Nanos = 100 * MILLISECOND;
export const TIMEOUT: Nanos = 2 * SECOND;
/** The timeout of a request to many nodes, some of which may be down. */
const SHORT_TIMEOUT: Nanos = SECOND;
/** A probe may be several requests, and a command has to start first. */
export const TIMEOUTS_PER_PROBE = 3;
/** Round trips of a slow network on top of each timeout: handshakes, the request, forwarding, replication. */
const ROUND_TRIPS = 6;

type Request<T> = (context: ServiceContext) => Promise<T>;

export abstract class Requests {
  readonly search: LeaderSearch = new LeaderSearch();
  readonly #nodes: ManagedNodes;

  constructor(nodes: ManagedNodes) {
    this.#nodes = nodes;
  }

  abstract context(node: NodeId, timeout?: Nanos): ServiceContext;

  /** Rejects with the reason why the node does not serve. */
  abstract serves(node: NodeId): Promise<void>;

  /** The same requests, for which only these nodes exist. */
  within(nodes: ManagedNodes): Requests {
    const all = this;
    const own = new (class extends Requests {
      context = all.context.bind(all);
      serves = all.serves.bind(all);
    })(nodes);
    own.search.inferred = () => all.search.inferred().filter((node) => nodes.running().includes(node));
    return own;
  }

  /** A slow system gets longer than `usual`. */
  send<T>(node: NodeId, request: Request<T>, usual: Nanos = TIMEOUT): Promise<T> {
    return this.sendWithin(node, request, patienceOf(this.#nodes.plan, usual));
  }

  /** For a request that is repeated, or sent to nodes that may hang, so that a long wait would do harm. */
  sendWithin<T>(node: NodeId, request: Request<T>, local: Nanos): Promise<T> {
    const timeout = this.acrossRegions(local);
    return bounded(this.#nodes.runtime, timeout, () => request(this.context(node, timeout)));
  }

  /** Tries the running nodes, leaders first. */
  async sendToAny<T>(request: Request<T>, except?: NodeId): Promise<T> {
    const nodes = [...(await this.#leading()), ...this.#nodes.running()].filter((node) => node !== except);
    return firstResponse(nodes, (node) => this.send(node, request));
  }

  /** Retries for a while, since busy nodes respond late and an election takes time. */
  async leaders(): Promise<readonly NodeId[]> {
    const nodes = this.#nodes;
    if (nodes.services.every(({ definition }) => definition.leads === undefined))
      return this.search.claimed([], []);
    const deadline = nodes.now() + nodes.failover;
    const longest = patienceOf(nodes.plan, SHORT_TIMEOUT);
    for (;;) {
      const leading = await this.#leading();
      if (leading.length > 0 || nodes.running().length === 0) return leading;
      this.search.vacancies++;
      // Only the last attempt allows for a slow system, since it waits as long for a node that hangs.
      if (nodes.now() > deadline) return longest > SHORT_TIMEOUT ? this.#leading(longest) : leading;
      await nodes.sleep(PROBE_PAUSE);
    }
  }

  /** Rejects if there is none. */
  async leader(): Promise<NodeId> {
    const [leader] = await this.leaders();
    if (leader === undefined) throw new Error("there is no leader");
    return leader;
  }

  /** The term that a node believes to lead in; undefined if it does not lead. */
  async term(
    node: NodeId,
    timeout: Nanos = patienceOf(this.#nodes.plan, TIMEOUT),
  ): Promise<number | undefined> {
    const { definition } = this.#nodes.get(node).service;
    const leads = await this.sendWithin(node, async (context) => definition.leads?.(context), timeout);
    const term = termOf(leads);
    if (term !== undefined) this.#nodes.traceAt(node, "seen-leading", { term });
    return term;
  }

  #leading(timeout: Nanos = SHORT_TIMEOUT): Promise<readonly NodeId[]> {
    return this.search.among(this.#nodes.running(), (node) => this.term(node, timeout));
  }

  protected acrossRegions(timeout: Nanos): Nanos {
    return timeout + ROUND_TRIPS * extraRoundTrip(this.#nodes.plan);
  }
}

/** Asks each node once, until one responds. Rejects with the first refusal. */
export async function firstResponse<T>(
  nodes: readonly NodeId[],
  ask: (node: NodeId) => Promise<T>,
): Promise<T> {
  let refusal: unknown;
  for (const node of new Set(nodes)) {
    try {
      return await ask(node);
    } catch (error) {
      refusal ??= error;
    }
  }
  throw refusal ?? new Error("no node is running");
}

/** The outcome of a request for a snapshot, as JSON. A user's function may resolve to anything, such as a driver's response. */
export async function snapshotEvidence(request: Promise<unknown>): Promise<Json> {
  const result = await request.catch(unlessCutShort);
  return unlessThrown(() => JSON.parse(JSON.stringify(result))) ?? "taken";
}

/** A request whose connection breaks has been sent, as when its node crashes amid the work. */
function unlessCutShort(error: unknown): Json {
  if (!/ECONNRESET|socket hang up/.test(String(error))) throw error;
  return { unknown: String(error) };
}

/** Always settles, even if the system's code ignores its `timeout`. */
export async function bounded<T>(runtime: Runtime, timeout: Nanos, request: () => Promise<T>): Promise<T> {
  const limit = TIMEOUTS_PER_PROBE * timeout;
  let cancel = (): void => {};
  const late = new Promise<never>((_, reject) => {
    const timer = runtime.timer(limit, () => reject(new Error(`no response after ${limit / SECOND} s`)));
    cancel = () => timer.cancel();
  });
  try {
    return await Promise.race([request(), late]);
  } finally {
    cancel();
  }
}
