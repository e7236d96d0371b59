/**
 * The tester's side of one run of Maelstrom nodes, in virtual or in real time. Whoever runs the nodes reports their
 * starts, ends and lines here. The first violation of the protocol ends the run.
 */

import type { Verdict } from "../../core/checker.ts";
import type { Nanos, NodeId, Process } from "../../core/history/op.ts";
import { longestRoundTripMs } from "../../core/plan/regions.ts";
import type { Plan } from "../../core/plan.ts";
import type { MessageRecord } from "../../core/result.ts";
import { MILLISECOND, type Runtime, SECOND } from "../../core/runtime/runtime.ts";
import { acknowledged, type Body, type MaelstromClient } from "../../workloads/maelstrom/client.ts";
import { Client } from "./client.ts";
import { Network } from "./network.ts";
import { Node } from "./node.ts";
import { type MaelstromOptions, maelstromOptions, nodeNames } from "./options.ts";
import { parseMessage, quoted } from "./protocol.ts";
import { Router } from "./router.ts";
import {
  LastWriteWinsKv,
  LinearizableKv,
  SERVICES,
  SequentialKv,
  type Service,
  TimestampOracle,
} from "./services.ts";
import { topologyOf } from "./topology.ts";
import { networkVerdict, protocolVerdict, type Violation } from "./verdicts.ts";

const DIED = "node died";
const INIT_TIMEOUT: Nanos = 10 * SECOND;
/** A run ends so long after a violation, for stderr to catch up. */
const LAST_WORDS: Nanos = SECOND / 10;
/** The line of a stack trace that says what went wrong, in most languages. */
const COMPLAINT = /^(?!\\t)\S*(?:error|exception|panic|fatal)/i;

export interface SessionOptions {
  readonly runtime: Runtime;
  readonly plan: Plan;
  /** The run is stored: its messages are kept, and what the plan asks for is logged to the terminal. */
  readonly isWatched: boolean;
  /** About the least time that a message takes. */
  readonly transit: Nanos;
  /** By what the time for `init` is longer, where many nodes start on few cores. */
  readonly crowding?: number;
  /** When the tester last stood still for long enough to upset nodes; minus infinity if never. */
  lastStall(): Nanos;
}

const sessions = new WeakMap<Runtime, Session>();

export class Session {
  readonly names: readonly NodeId[];
  readonly network: Network;
  /** Resolves at the first violation of the protocol. */
  readonly violated: Promise<void>;
  readonly #settings: SessionOptions;
  readonly #options: MaelstromOptions;
  readonly #router: Router;
  readonly #nodes: ReadonlyMap<NodeId, Node>;
  readonly #seqKv: SequentialKv;
  readonly #uninitialised: Set<Node>;
  /** Resolves when every node has answered its first `init`. */
  readonly #initialised = signal();
  readonly #stop = signal();
  #violation: Violation | undefined;
  #lines = 0;
  #operations = 0;

  /** The session whose clients have this runtime. */
  static of(runtime: Runtime): Session {
    const session = sessions.get(runtime);
    if (session === undefined) throw new Error("no Maelstrom nodes run on this runtime");
    return session;
  }

  constructor(settings: SessionOptions) {
    const { runtime, plan, isWatched, transit } = settings;
    this.#settings = settings;
    this.#options = maelstromOptions(plan);
    this.names = nodeNames(plan);
    this.#nodes = new Map(this.names.map((name) => [name, new Node(name)]));
    this.#uninitialised = new Set(this.#nodes.values());
    this.network = new Network(runtime, plan, this.#options, transit);
    this.#seqKv = new SequentialKv(runtime.random.fork("seq-kv"), this.#options.staleReads);
    this.#router = new Router({
      runtime,
      network: this.network,
      nodes: this.names,
      services: new Map<string, Service>([
        ["lin-kv", new LinearizableKv()],
        ["seq-kv", this.#seqKv],
        ["lww-kv", new LastWriteWinsKv(runtime.random.fork("lww-kv"))],
        ["lin-tso", new TimestampOracle()],
      ]),
      keepsMessages: isWatched,
      followsStall: () => this.#followsStall(),
      log: this.#options.log.length === 0 ? undefined : (event, line) => this.#log(event, event, line),
    });
    this.violated = this.#stop.promise;
    sessions.set(runtime, this);
  }

  get messages(): readonly MessageRecord[] {
    return this.#router.records;
  }

  client(node: NodeId, process: Process | undefined, timeout: Nanos): MaelstromClient {
    return this.#client(this.#node(node), process, timeout);
  }

  async ready(nodes: readonly NodeId[]): Promise<void> {
    await Promise.all(nodes.map((node) => this.#node(node).ready()));
  }

  /** An incarnation begins; `write` takes a line to its stdin. */
  started(name: NodeId, write: (line: string) => void): void {
    const node = this.#node(name);
    this.#router.attach(name, node.start(write));
    void this.#initialise(node);
  }

  killed(name: NodeId): void {
    this.#router.detach(name);
    this.#node(name).end();
  }

  paused(name: NodeId): void {
    this.#node(name).pausedUntil = Number.POSITIVE_INFINITY;
  }

  resumed(name: NodeId): void {
    this.#node(name).pausedUntil = this.#settings.runtime.clock.monotonic();
  }

  exited(name: NodeId, code: number | null, signal: string | null): void {
    this.died(name, code === null ? `was ended by ${signal}` : `exited with code ${code}`);
  }

  /** Called when a node ended by itself. `how` continues a sentence after its name. */
  died(name: NodeId, how: string): void {
    const { stderr, lastInput } = this.#node(name);
    const relevant = stderr.findLast((line) => COMPLAINT.test(line)) ?? stderr.at(-1);
    const logged = relevant === undefined ? "" : ` It logged: ${relevant}.`;
    this.violate(name, DIED, `${name} ${how}.${logged} The last message to it was ${quoted(lastInput)}`);
  }

  stdout(name: NodeId, line: string): void {
    if (this.#violation !== undefined || line.trim() === "") return;
    this.#lines++;
    const parsed = parseMessage(line);
    const complain = (problem: string): void =>
      this.violate(name, "malformed message", `${name} printed a line that ${problem}: ${quoted(line)}`);
    if (typeof parsed === "string") complain(parsed);
    else if (!this.#router.knows(parsed.src)) complain(`has an unknown "src" (its own name is "${name}")`);
    else if (!this.#router.knows(parsed.dest))
      complain(`has a "dest" that is not a node, client or service (${SERVICES.join(", ")})`);
    else this.#router.send(name, parsed);
  }

  stderr(name: NodeId, line: string): void {
    this.#node(name).logged(line);
    this.#log("stderr", name, line);
  }

  violate(node: NodeId, name: string, explanation: string): void {
    const { runtime } = this.#settings;
    if (this.#violation !== undefined) return;
    // A node may give up when a request of its own times out.
    const isExcused = name === DIED && this.#node(node).state === "ready" && this.#followsStall();
    this.#violation = { node, name, explanation, time: runtime.clock.monotonic(), isExcused };
    runtime.timer(LAST_WORDS, this.#stop.resolve);
  }

  verdicts(): readonly Verdict[] {
    const violation = this.#violation;
    const { plan } = this.#settings;
    const protocol = protocolVerdict(
      this.#lines,
      violation,
      violation ? this.#node(violation.node).stderr : [],
    );
    if (violation !== undefined || this.#operations === 0) return [protocol];
    const traffic = {
      ...this.#router.counts,
      operations: this.#operations,
      // The few operations of a script say nothing of the rate under load.
      limit: plan.script === undefined ? this.#options.maxMsgsPerOp : undefined,
      stale: this.#seqKv.stale,
    };
    return [protocol, networkVerdict(traffic)];
  }

  async #initialise(node: Node): Promise<void> {
    const { name, incarnations } = node;
    const client = this.#client(node, undefined, INIT_TIMEOUT * (this.#settings.crowding ?? 1));
    const isCurrent = (): boolean => node.incarnations === incarnations && node.state === "starting";
    const accepts = async (body: Body): Promise<boolean> => {
      const response = await client.request(body, acknowledged);
      if (response.type !== "ok" && isCurrent()) {
        const hint = client.hasTimedOut ? ". Does it end each message with a newline, and flush stdout?" : "";
        this.violate(
          name,
          "failed start",
          `${name} did not answer ${body.type} with ${body.type}_ok: ${response.error}${hint}`,
        );
      }
      return response.type === "ok" && isCurrent();
    };
    if (!(await accepts({ type: "init", node_id: name, node_ids: this.names }))) return;
    this.#uninitialised.delete(node);
    if (this.#uninitialised.size === 0) this.#initialised.resolve();
    if (this.#settings.plan.workload === "broadcast") {
      // A node that knows its neighbours may begin to send to them.
      await this.#initialised.promise;
      const topology = topologyOf(this.#options.topology, this.names);
      if (!isCurrent() || !(await accepts({ type: "topology", topology }))) return;
    }
    client.close();
    node.becomeReady();
  }

  #client(node: Node, process: Process | undefined, timeout: Nanos): Client {
    const { runtime, lastStall } = this.#settings;
    return new Client({
      runtime,
      router: this.#router,
      node,
      timeout,
      process,
      lastStall,
      wrongReply: (explanation) => this.violate(node.name, "wrong reply", explanation),
      ...(process !== undefined && { invoked: () => void this.#operations++ }),
    });
  }

  /** Whether nodes may still be dealing with what piled up, or timed out, while the tester stood still. */
  #followsStall(): boolean {
    const { runtime, plan, lastStall } = this.#settings;
    const stall = lastStall();
    const aftermath = SECOND + (4 * plan.network.latencyMs + 2 * longestRoundTripMs(plan)) * MILLISECOND;
    return Number.isFinite(stall) && runtime.clock.monotonic() - stall <= aftermath;
  }

  #node(name: NodeId): Node {
    const node = this.#nodes.get(name);
    if (node === undefined) throw new Error(`no node is called ${name}`);
    return node;
  }

  #log(kind: MaelstromOptions["log"][number], label: string, line: string): void {
    const { runtime, isWatched } = this.#settings;
    if (!isWatched || !this.#options.log.includes(kind)) return;
    const seconds = (runtime.clock.monotonic() / SECOND).toFixed(3).padStart(8);
    process.stderr.write(`${seconds} ${label} ${quoted(line, 10_000)}\n`);
  }
}

function signal(): { readonly promise: Promise<void>; readonly resolve: () => void } {
  let resolve = (): void => {};
  const promise = new Promise<void>((given) => {
    resolve = given;
  });
  return { promise, resolve };
}
