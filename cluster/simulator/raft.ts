/** Shows an observer of Raft what simulated nodes write to each other. Reading takes no turn of the world. */
import type { Verdict } from "../../core/checker.ts";
import type { ClusterEvent, Events } from "../../core/cluster.ts";
import type { NodeId } from "../../core/history/op.ts";
import { MEMBER_STANDING } from "../../core/runner/members.ts";
import type { Omission } from "../../core/scope.ts";
import { UsageError } from "../../core/usage-error.ts";
import { raftOf } from "../../protocols/raft/declaration.ts";
import { RaftObserver } from "../../protocols/raft/observer.ts";
import { RAFT_EVENTS } from "../../protocols/raft/roles.ts";
import { LOG_SHOWN } from "../../protocols/raft/shown-log.ts";
import { ProtoFiles } from "../../protocols/wire/proto-files.ts";
import { DESTRUCTIVE } from "../disk/faults.ts";
import { textOf } from "../files.ts";
import type { RealSystem } from "../services/program.ts";
import { afterTheCall } from "./events.ts";
import type { Machines } from "./machines.ts";
import type { End } from "./network/stream.ts";

export class SimulatedRaft {
  readonly events: Events;
  readonly #observer: RaftObserver;
  readonly #listeners = new Set<(event: ClusterEvent) => void>();

  /** Throws UsageError. */
  constructor(machines: Machines) {
    const { system, nodes, world, links } = machines;
    const { logs }: Pick<RealSystem, "logs"> = Object(machines.services[0]?.definition);
    const declared = raftOf(system);
    const observer = new RaftObserver({
      nodes,
      protocol: declared,
      schema: new ProtoFiles([declared.proto ?? []].flat().map((file) => protoAt(file, system.name))),
      now: () => world.now,
      emit: (event) => {
        if (event.kind === LOG_SHOWN) return void (machines.recording && machines.note(event));
        if (event.kind !== "role" || logs?.role === undefined) machines.note(event);
        if (event.kind !== "role") machines.reach(event.kind);
        for (const listener of [...this.#listeners]) listener(event);
      },
    });
    this.#observer = observer;
    this.events = afterTheCall({ kinds: RAFT_EVENTS, subscribe: this.#subscribe }, machines);
    const connections = new WeakMap<End, ReturnType<RaftObserver["connection"]>>();
    links.traffic.onWrite = (end, bytes) => {
      const { dialler } = end;
      const [from, to] = [dialler.endpoint.name, dialler.peer];
      if (from === to || !nodes.includes(from) || !nodes.includes(to)) return;
      const write =
        connections.get(dialler) ??
        observer.connection(from, to, Number(/\d+$/.exec(dialler.port)?.[0] ?? 0));
      connections.set(dialler, write);
      write(end === dialler ? "client" : "server", bytes);
    };
    machines.onEvent(({ node, kind, detail }) => {
      if (kind === MEMBER_STANDING) observer.membership(String(detail.member), detail.standing === "member");
      if (kind !== "process-ended" && kind !== "power-lost") return;
      observer.ended(node);
      if (system.durable === false) observer.forgets("restart without a disk");
    });
    for (const node of nodes)
      machines.disk(node).onFault = (kind) => {
        if (kind === "loss") observer.wiped(node);
        else if (DESTRUCTIVE.includes(kind)) observer.forgets(`disk fault (${kind})`);
        else if (kind !== "slow") observer.mayRefuse(node);
      };
  }

  /** The term that each of `nodes` leads, if it does. Undefined until the messages have shown a leader. */
  terms(nodes: readonly NodeId[]): (number | undefined)[] | undefined {
    const { roles, showsLeaders } = this.#observer;
    return showsLeaders ? nodes.map((node) => roles.termLedBy(node)) : undefined;
  }

  /** None if the messages could not be read. */
  verdicts(): Verdict[] {
    return [this.#observer.verdict()].filter((each) => "checker" in each);
  }

  /** Why there is no verdict, if that is so. */
  notCompared(): Omission[] {
    return [this.#observer.verdict()].filter((each) => "why" in each);
  }

  readonly #subscribe: Events["subscribe"] = (kinds, listener) => {
    const filtered = (event: ClusterEvent): void => void (kinds.includes(event.kind) && listener(event));
    this.#listeners.add(filtered);
    return () => void this.#listeners.delete(filtered);
  };
}

function protoAt(file: string, system: string): string {
  const text = textOf(file);
  if (text !== undefined && /\b(message|service)\s+\w+\s*\{/.test(text)) return text;
  const why = text === undefined ? "cannot be read" : "defines no message and no service";
  throw new UsageError(
    `system ${system}: protocol.proto: ${file} ${why}; give the path of the .proto file from the project's folder`,
  );
}
