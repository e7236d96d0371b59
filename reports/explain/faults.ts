/** Corrects how long a fault was really active. */
import { type CoreIsolation, type FaultSpan, fields } from "../../core/history/fault-spans.ts";

/**
 * When a quorum is healed first, a fault ends for its members; the others are cut off from them in any case. That holds
 * for cuts, and for faults that take processes down, whose evidence has the `effects` on each.
 */
export function outsideOf(isolation: CoreIsolation | undefined, span: FaultSpan): FaultSpan {
  if (isolation === undefined || span.until <= isolation.from) return span;
  const { cut, nodes, did, from } = span;
  const inCore = (node: string): boolean => isolation.core.includes(node);
  const isOver =
    cut.length > 0
      ? cut.every((pair) => pair.some(inCore))
      : "effects" in fields(did) && from <= isolation.from && nodes.length > 0 && nodes.every(inCore);
  return isOver ? { ...span, until: Math.max(from, isolation.from) } : span;
}
