/**
 * A store whose performance is programmed, so that the true value of each metric is known. Its nodes share one copy of the
 * data, and speak the protocol of the Raft KV's clients. So only the server is a toy, and the clients are the real ones.
 */
import type { NodeHandle, Simulation } from "../../../../cluster/simulator/definition.ts";
import type { Nanos, NodeId } from "../../../../core/history/op.ts";
import {
  type Connection,
  type ConnectionHandlers,
  MILLISECOND,
  type Network,
  type NodeRuntime,
  type Protocol,
  SECOND,
} from "../../../../core/runtime/runtime.ts";
import type { ClientContext } from "../../../../core/system.ts";
import { defineSystem, type SystemDefinition } from "../../../../systems/define.ts";
import { ErrKeyNotFound, ErrNoLeader } from "../../../../systems/raftkv/kv/errors.ts";
import { connect } from "../../../../systems/raftkv/node/client.ts";
import {
  CLIENT_PORT,
  type ClientMessage,
  clientProtocol,
  type ServerMessage,
} from "../../../../systems/raftkv/node/protocol.ts";
import type { CounterClient } from "../../../../workloads/clients.ts";
import type { KvApi } from "../../../../workloads/etcd/client/api.ts";
import { isNth, type Program } from "./program.ts";
import { COUNTER, ProgrammedData } from "./programmed-data.ts";

type Link = Connection<ClientMessage | ServerMessage>;

/** With `hasOwnClient`, it has only the small client of a counter, as a user's system would. */
export function programmedStore(program: Program, hasOwnClient = false, name = "toy"): SystemDefinition {
  const etcd = (context: ClientContext): KvApi => {
    const { runtime, node, timeout } = context;
    return connect(slowToConnect(context, program.connectMs), runtime, node, { timeout, bug: "" });
  };
  const counter = async (context: ClientContext): Promise<CounterClient> => {
    const api = etcd(context);
    await api.request({ kind: "status" });
    return {
      add: (amount) => api.request({ kind: "put", key: COUNTER, value: String(amount) }),
      read: async () => Number((await api.request({ kind: "range", key: COUNTER })).kvs[0]?.value ?? 0),
      close: () => api.close(),
    };
  };
  return defineSystem({
    name,
    defaults: { nodes: 3, faults: [], workload: hasOwnClient ? "counter" : "set" },
    node() {},
    async ready(context) {
      const api = etcd(context);
      await api.request({ kind: "status" }).finally(() => api.close());
    },
    simulation: {
      attach(simulation) {
        const isOdd = (simulation.plan.seed ?? 0) % 2 === 1;
        const cluster = new Cluster(simulation, { ...program, ...(isOdd && program.withOddSeeds) });
        return { node: (runtime) => cluster.start(runtime) };
      },
    },
    clients: hasOwnClient ? { counter } : { etcd },
  });
}

/** A connection takes this long to open, as if it needed a handshake. */
function slowToConnect({ network, runtime }: ClientContext, ms = 0): Pick<Network, "dial"> {
  return {
    dial<Message>(address: string, protocol: Protocol<Message>, handlers: ConnectionHandlers<Message>) {
      const early: Message[] = [];
      let connection: Connection<Message> | undefined;
      const timer = runtime.timer(ms * MILLISECOND, () => {
        connection = network?.dial(address, protocol, handlers);
        for (const message of early) connection?.send(message);
      });
      return {
        peer: address,
        buffered: 0,
        send: (message: Message) => void (connection ? connection.send(message) : early.push(message)),
        close: () => (connection ? connection.close() : timer.cancel()),
      };
    },
  };
}

class Cluster {
  readonly #simulation: Simulation;
  readonly #usual: Program;
  readonly #data: ProgrammedData;
  readonly #runtimes = new Map<NodeId, NodeRuntime>();
  #leader: NodeId | undefined;
  #term = 0;
  #failovers = 0;
  #requests = 0;
  /** When the requests that are queued so far will have been served. */
  #busyUntil: Nanos = 0;
  /** The requests that wait for a leader. */
  #held: (() => void)[] = [];

  constructor(simulation: Simulation, program: Program) {
    this.#simulation = simulation;
    this.#usual = program;
    this.#data = new ProgrammedData(
      simulation.runtime,
      () => this.#program,
      () => this.#term,
    );
    simulation.onEvent(
      ({ kind, node }) => kind === "process-ended" && node === this.#leader && this.#failOver(),
    );
  }

  start(runtime: NodeRuntime): NodeHandle {
    const { restartMs = 0 } = this.#program;
    const readyAt = this.#now + (this.#runtimes.has(runtime.node) ? restartMs * MILLISECOND : 0);
    this.#runtimes.set(runtime.node, runtime);
    if (this.#term === 0) this.#boot(runtime.node);
    runtime.network.listen(CLIENT_PORT, clientProtocol, (link: Link) => {
      const after = (delay: Nanos, body: () => void): unknown => runtime.timer(Math.round(delay), body);
      const watches = this.#data.watchesOf((delay, message) => after(delay, () => link.send(message)));
      const receive = (message: ClientMessage): void => {
        if (message.kind !== "request") watches.receive(message);
        else this.#serve(message, (delay, response) => after(delay, () => link.send(response)));
      };
      return {
        message: (message) =>
          after(Math.max(0, readyAt - this.#now), () => receive(message as ClientMessage)),
        closed: () => watches.close(),
      };
    });
    return { leads: () => this.#leader === runtime.node && this.#term };
  }

  get #now(): Nanos {
    return this.#simulation.runtime.clock.monotonic();
  }

  #boot(first: NodeId): void {
    const { electionEveryMs, suspicionEveryMs } = this.#program;
    const repeat = (ms: number | undefined, body: () => void): void => {
      if (ms === undefined) return;
      this.#simulation.runtime.timer(ms * MILLISECOND, () => {
        if (this.#leader !== undefined) body();
        repeat(ms, body);
      });
    };
    this.#elect(first);
    repeat(electionEveryMs, () => this.#elect(this.#leader as NodeId));
    repeat(suspicionEveryMs, () => {
      for (const kind of ["suspect", "trust"]) this.#runtimes.get(this.#leader as NodeId)?.trace(kind);
    });
  }

  #failOver(): void {
    const { nodes, runtime } = this.#simulation;
    const { failoversMs = [0] } = this.#program;
    const former = this.#leader;
    this.#leader = undefined;
    runtime.timer((failoversMs[this.#failovers++ % failoversMs.length] as number) * MILLISECOND, () => {
      const isCandidate = (node: NodeId): boolean =>
        node !== former && this.#simulation.state(node) === "running";
      this.#elect(nodes.find(isCandidate) ?? (former as NodeId));
    });
  }

  #elect(node: NodeId): void {
    this.#leader = node;
    const [{ silence }, term] = [this.#program, ++this.#term];
    if (silence === undefined || (silence === "probed" && term === 1))
      this.#runtimes.get(node)?.trace(silence ? "seen-leading" : "become-leader", { term });
    for (const serve of this.#held.splice(0)) serve();
  }

  get #isWhole(): boolean {
    return this.#simulation.nodes.every((node) => this.#simulation.state(node) === "running");
  }

  get #program(): Program {
    const { whileDown } = this.#usual;
    return whileDown && !this.#isWhole ? { ...this.#usual, ...whileDown } : this.#usual;
  }

  get #untilFlush(): Nanos {
    const period = (this.#program.flushEveryMs ?? 0) * MILLISECOND;
    return this.#isWhole || period === 0 ? 0 : period - (this.#now % period);
  }

  #serve(
    message: Extract<ClientMessage, { kind: "request" }>,
    respond: (delay: Nanos, response: ServerMessage) => void,
  ): void {
    const { id, request } = message;
    const {
      latencyMs,
      stallEvery,
      stallMs = 0,
      rejectEvery,
      capacity = Infinity,
      withoutLeader,
    } = this.#program;
    if (request.kind === "status") respond(0, this.#data.respond(id, request));
    else if (this.#leader === undefined) {
      if (withoutLeader === "holds") this.#held.push(() => this.#serve(message, respond));
      else if (withoutLeader !== "drops") respond(0, { kind: "error", id, error: ErrNoLeader });
    } else {
      const count = ++this.#requests;
      const start = Math.max(this.#now, this.#busyUntil);
      this.#busyUntil = start + SECOND / capacity;
      const delay = start - this.#now + (latencyMs + (isNth(count, stallEvery) ? stallMs : 0)) * MILLISECOND;
      const isRejected = isNth(count, rejectEvery);
      respond(
        delay + this.#untilFlush,
        isRejected ? { kind: "error", id, error: ErrKeyNotFound } : this.#data.respond(id, request),
      );
    }
  }
}
