/** The evidence that a group of nodes did not serve while the others were away. */
import type { Operation } from "../../core/history/history.ts";
import type { NodeId } from "../../core/history/op.ts";

/** An operation that the group did not serve, with the reason. */
export interface Refusal {
  readonly operation: Operation;
  readonly error: string;
}

/** Why the group has not served the operation; undefined if it has. A client may be sent on to a node that is away. */
export function whyUnserved({ node = "", error }: Operation, away: readonly NodeId[]): string | undefined {
  if (!away.includes(node)) return error;
  return `it sends its clients to ${node}${error === undefined ? "" : ` (${error})`}`;
}

/** The last refusal of each of the nodes. Followers only say that they do not lead, so the rarest error comes first. */
export function lastRefusals(
  operations: readonly Operation[],
  nodes: readonly NodeId[],
  away: readonly NodeId[],
): Refusal[] {
  const timesOf = ({ error }: Refusal): number =>
    operations.filter((each) => whyUnserved(each, away) === error).length;
  return nodes
    .flatMap((node) => {
      const operation = operations.findLast(({ askedNode }) => askedNode === node);
      const error = operation && whyUnserved(operation, away);
      return operation === undefined || error === undefined ? [] : [{ operation, error }];
    })
    .sort((a, b) => timesOf(a) - timesOf(b));
}
