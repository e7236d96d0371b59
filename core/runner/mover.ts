/** With `clientFailover`, a client that holds a lease or a watch takes it to another node if its own node fails. */
import type { NodeId } from "../history/op.ts";
import type { Runtime } from "../runtime/runtime.ts";

/** Moves the clients of one run away from nodes that are dead or cut off. It never sends a request twice. */
export interface Mover<Api> {
  /** Clients move from now on. Resolves once the state of the nodes is known. */
  start(): Promise<void>;
  /** Sends every client back to its own node, where it stays. */
  stop(): void;
  /** The API of a client whose own node is `home`. It calls `servedBy` if it moves in the middle of an operation. */
  open(home: NodeId, apiOf: (node: NodeId) => Api, servedBy: (node: NodeId) => void): Routed<Api>;
}

export interface Routed<Api> {
  readonly api: Api;
  /** Chooses the node for the next operation. */
  route(): NodeId;
}

export type MoverFactory<Api> = (
  nodes: readonly NodeId[],
  apiOf: (node: NodeId) => Api,
  runtime: Runtime,
) => Mover<Api>;
