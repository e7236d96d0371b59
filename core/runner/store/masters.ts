/**
 * Tells a store in which every node accepts writes from a store whose followers pass writes on to a leader. A follower
 * cannot acknowledge a write *alone*, that is, without an exchange of messages with a peer. A master can, and its later
 * messages to its peers look like the heartbeats of a leader.
 */
import type { NodeId } from "../../history/op.ts";

/** So many changes of the node that acknowledges writes alone, while no fault is in force, are no failovers. */
const CALM_CHANGES = 2;

export class Masters {
  readonly #converges: boolean;
  readonly #servers = new Set<NodeId>();
  #hasRedirected = false;
  #hasServedAlone = false;
  /** The node of the last write, if it served that write alone while no fault was in force. */
  #last: NodeId | undefined;
  #changes = 0;

  /** A store that `converges` is known to let its replicas differ, so less evidence suffices. */
  constructor(converges: boolean) {
    this.#converges = converges;
  }

  get areSeveral(): boolean {
    if (this.#hasRedirected) return false;
    return (
      this.#changes >= CALM_CHANGES || (this.#converges && this.#hasServedAlone && this.#servers.size > 1)
    );
  }

  /** A write was sent to `asked`, and `server` acknowledged it. */
  recordWrite(asked: NodeId, server: NodeId, isAlone: boolean, isCalm: boolean): void {
    this.#hasRedirected ||= asked !== server;
    this.#hasServedAlone ||= isAlone;
    this.#servers.add(server);
    if (isAlone && isCalm && (this.#last ?? server) !== server) this.#changes++;
    if (isAlone || !isCalm) this.#last = isCalm ? server : undefined;
  }
}
