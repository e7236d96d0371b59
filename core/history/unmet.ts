/** The record of a condition that a script has waited for in vain. It is a call of the nemesis, and ends the script. */
import { fields, strings } from "./fault-spans.ts";
import type { History } from "./history.ts";
import type { Nanos, NodeId, Op } from "./op.ts";

export const UNMET = "unmet";

export type Unmet = {
  /** The position of the step in its script. */
  readonly step: number;
  /** What did not happen, as a clause. */
  readonly lack: string;
  readonly waited: Nanos;
  /** The function that no node served, if that is what it lacked. */
  readonly f?: string;
  /** The nodes that were asked, and the others. */
  readonly nodes: readonly NodeId[];
  readonly away: readonly NodeId[];
  /** Whether the system had promised to serve all that time. */
  readonly isOwed: boolean;
  /** The nodes that the majority needed, and that had returned so recently that they may have had no vote yet. */
  readonly rejoining?: readonly NodeId[];
};

export function unmetIn({ nemesis }: Pick<History, "nemesis">): (Unmet & { readonly event: Op }) | undefined {
  const event = nemesis.find(({ f }) => f === UNMET);
  if (event === undefined) return undefined;
  const { step, lack, waited, f, nodes, away, isOwed, rejoining } = fields(event.value);
  return {
    event,
    step: Number(step),
    lack: String(lack),
    waited: Number(waited),
    ...(typeof f === "string" && { f }),
    nodes: strings(nodes),
    away: strings(away),
    isOwed: isOwed === true,
    ...(rejoining !== undefined && { rejoining: strings(rejoining) }),
  };
}

/** Says that no node served the function, as in "no node served an add". */
export function unservedWords(f: string | undefined): string {
  return `no node served ${/^[aeio]/.test(f ?? "") ? "an" : "a"} ${f}`;
}
