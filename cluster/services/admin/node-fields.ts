/**
 * Beside its data, the result of `admin.state` may have fields that describe the node, such as its role, and further
 * replicated state, such as a table of locks. A field may differ between nodes only if something shows that it describes
 * the node. The scope of the verdict names each such field.
 */
import type { NodeId } from "../../../core/history/op.ts";
import type { Replica } from "./node-state.ts";

/** The patterns match the words of a name, in lower case and with spaces between them. */
const QUALIFIERS = /^(?:(?:is|has|last|first|current|known|num|total|my|local) )+/;
/** What a node reports of itself, as a value of any shape. */
const OF_NODE =
  /^(?:(?:node|self|raft|leader|followers?|peers?|progress|next index|match|log|wal|snapshots?|stats|metrics|status|memory|disk|pending|votes?)\b|(?:state|store)$)/;
/** These describe the node only as single values. A map of `requests` may well be replicated. */
const SINGLE_OF_NODE =
  /^(?:(?:role|primary|master|leads|leading|learner|voter|term|voted|commit|committed|applied|index|included|compact\w*|uptime|start\w*|restarts?|boots?|heartbeats?|contact|elections?|lag|zone|region|host|hostname|pid|port|addr|address|url|server|replica|member id|db size)\b|(?:id|me|name|mode|version|time|timestamp|now|ready|healthy|requests|reads|served|connections)$)/;
const ROLE =
  /^(?:state)?(?:leader|follower|candidate|learner|primary|secondary|backup|standby|master|replica|head|middle|tail)$/i;

export class NodeFields {
  readonly #last = new Map<NodeId, Replica>();
  /** For each field, the nodes on which it has changed while their position stayed the same. */
  readonly #changing = new Map<string, Set<NodeId>>();

  note(replicas: readonly Replica[]): void {
    for (const replica of replicas) {
      const { node, position, others } = replica;
      const last = this.#last.get(node);
      this.#last.set(node, replica);
      if (last === undefined || last.position !== position) continue;
      for (const [name, value] of Object.entries(others))
        if (JSON.stringify(value) !== JSON.stringify(last.others[name]))
          this.#changing.set(name, (this.#changing.get(name) ?? new Set<NodeId>()).add(node));
    }
  }

  /** Whether a field that differs between these nodes is no replicated state. */
  describesNode(name: string, replicas: readonly Replica[]): boolean {
    const holds = (test: (value: unknown, node: NodeId) => unknown): boolean =>
      replicas.every(({ others, node }) => test(others[name], node));
    // Replicated state changes only with the position.
    if (holds((_, node) => this.#changing.get(name)?.has(node))) return true;
    if (
      holds(
        (value, node) => typeof value === "string" && (ROLE.test(value) || value.split(/\W/).includes(node)),
      )
    )
      return true;
    const words = name
      .replace(/([a-z])([A-Z])/g, "$1 $2")
      .toLowerCase()
      .replace(/[^a-z\d]+/g, " ")
      .trim()
      .replace(QUALIFIERS, "");
    return (
      OF_NODE.test(words) ||
      (SINGLE_OF_NODE.test(words) && holds((value) => value === null || typeof value !== "object"))
    );
  }
}
