/**
 * Tells a store whose nodes each own some keys from a store with one leader. Both kinds redirect a client to the node that
 * must serve it. But a leader changes only through an election, which takes a fault or makes requests fail.
 */
import { faultCall } from "../../history/fault-call.ts";
import { fields } from "../../history/fault-spans.ts";
import type { NodeId, Op } from "../../history/op.ts";

/** So many changes of the serving node, while no fault is in force and no request fails, are no elections. */
const CALM_CHANGES = 2;
/** Under faults, nodes that serve writes must have sent clients to each other so many times in turn. */
const MUTUAL_REDIRECTS = 3;

export class Owners {
  /** Whether the redirects have shown that several nodes own keys. */
  areSeveral = false;
  /** The faults that are in force, and those that have turned out to be an operator's own requests. */
  readonly #active = new Set<string>();
  readonly #requests = new Set<string>();
  /** This field and the next two describe the time since a fault last started or ended. */
  #hasHadRequest = false;
  /** The node of the last acknowledged write, unless an operation has failed since. */
  #last: NodeId | undefined;
  #changes = 0;
  /** Since the last event of the nemesis: the nodes that served writes, and those of them that redirected one. */
  readonly #servers = new Set<NodeId>();
  #redirecting: NodeId[] = [];

  /** Whether no fault is in force. */
  get isCalm(): boolean {
    return this.#active.size === 0;
  }

  recordFault({ f, type, value }: Op): void {
    this.#servers.clear();
    this.#redirecting = [];
    const { verb, fault } = faultCall(f);
    if (type === "invoke") return;
    if (verb === "start" && fields(value).outcome !== undefined) this.#requests.add(fault);
    if (this.#requests.has(fault)) {
      this.#hasHadRequest ||= verb === "start";
      return;
    }
    if (verb === "start") this.#active.add(fault);
    else if (f === "heal-all") this.#active.clear();
    else this.#active.delete(fault);
    [this.#hasHadRequest, this.#last, this.#changes] = [false, undefined, 0];
  }

  recordFailure(): void {
    if (!this.#hasHadRequest) this.#last = undefined;
  }

  /** A write was sent to `asked`, and `server` acknowledged it. */
  recordWrite(asked: NodeId, server: NodeId, hasHeartbeats: boolean): void {
    if (asked !== server) {
      if (this.#active.size === 0 && (this.#last ?? server) !== server) this.#changes++;
      if (this.#servers.has(asked) && this.#redirecting.at(-1) !== asked) this.#redirecting.push(asked);
    }
    this.#last = server;
    this.#servers.add(server);
    // A request may have moved a shard, but it may also have made a leader step down.
    const enough = this.#hasHadRequest && !hasHeartbeats ? 1 : CALM_CHANGES;
    this.areSeveral ||= this.#changes >= enough || this.#redirecting.length >= MUTUAL_REDIRECTS;
  }
}
