/**
 * Tells a store whose nodes each own some keys from a store with one leader. Both kinds redirect a client to the node that
 * must serve it. But a leader changes only through an election, which takes a fault or makes requests fail.
 */
import { fields } from "../../history/fault-spans.ts";
import type { NodeId, Op } from "../../history/op.ts";

/** So many changes of the serving node, without any fault or failure, are no elections. */
const CALM_CHANGES = 2;
/** Under faults, nodes that serve writes must have sent clients to each other so many times in turn. */
const MUTUAL_REDIRECTS = 3;

export class Owners {
  /** Whether the redirects have shown that several nodes own keys. */
  areSeveral = false;
  /** The faults so far, apart from an operator's own requests. */
  #faults = 0;
  #hasHadRequest = false;
  /** The node of the last acknowledged write, unless an operation has failed since. */
  #last: NodeId | undefined;
  #changes = 0;
  /** Since the last event of the nemesis: the nodes that served writes, and those of them that redirected one. */
  readonly #servers = new Set<NodeId>();
  #redirecting: NodeId[] = [];

  recordFault({ f, type, value }: Op): void {
    this.#servers.clear();
    this.#redirecting = [];
    if (!f.startsWith("start-")) return;
    const isRequest = type === "ok" && fields(value).outcome !== undefined;
    this.#faults += Number(type === "invoke") - Number(isRequest);
    this.#hasHadRequest ||= isRequest;
  }

  recordFailure(): void {
    if (!this.#hasHadRequest) this.#last = undefined;
  }

  /** A write was sent to `asked`, and `server` acknowledged it. */
  recordWrite(asked: NodeId, server: NodeId, hasHeartbeats: boolean): void {
    if (asked !== server) {
      if (this.#faults === 0 && (this.#last ?? server) !== server) this.#changes++;
      if (this.#servers.has(asked) && this.#redirecting.at(-1) !== asked) this.#redirecting.push(asked);
    }
    this.#last = server;
    this.#servers.add(server);
    // A request may have moved a shard, but it may also have made a leader step down.
    const enough = this.#hasHadRequest && !hasHeartbeats ? 1 : CALM_CHANGES;
    this.areSeveral ||= this.#changes >= enough || this.#redirecting.length >= MUTUAL_REDIRECTS;
  }
}
