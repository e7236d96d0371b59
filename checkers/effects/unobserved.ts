/** A leader that cannot reach the effects service has no effects, so the record says nothing about that time. */
import { takesNodesOut } from "../../core/fault.ts";
import { type FaultSpan, faultSpans, tookEffect } from "../../core/history/fault-spans.ts";
import { groupBy } from "../../core/history/group.ts";
import type { History } from "../../core/history/history.ts";
import { CLIENTS, type NodeId } from "../../core/history/op.ts";
import type { ServiceNodes } from "../../core/plan/services.ts";
import { seconds } from "../../core/runtime/runtime.ts";
import type { Omission } from "../../core/scope.ts";

export const HIDDEN_LEADERS = "leaders that could not reach the effects service";

export interface Unobserved {
  readonly omission: Omission;
  /** Set if this time is all the evidence under some kind of cut, or under all faults. */
  readonly doubt: string | undefined;
}

/** Without `services` that say who calls the effects service, any node may lead. */
export function unobservedIn(history: History, services: readonly ServiceNodes[]): Unobserved | undefined {
  const recorder =
    services.find(({ isObserver }) => isObserver)?.nodes[0] ??
    history.client.find(({ type }) => type === "ok")?.node;
  if (recorder === undefined) return undefined;
  const name = services.find(({ nodes }) => nodes.includes(recorder))?.name ?? "";
  const callers = services.flatMap((service) =>
    service.nodes.filter(
      (node) => service.dependsOn.includes(name) || service.addressedBy?.(node).includes(recorder),
    ),
  );
  const mayLead = (node: NodeId): boolean =>
    node !== recorder && node !== CLIENTS && (callers.length === 0 || callers.includes(node));
  const cutOffBy = ({ cut }: FaultSpan): NodeId[] => [
    ...new Set(cut.flatMap((pair) => (pair.includes(recorder) ? pair.filter(mayLead) : []))),
  ];
  const isCut = (span: FaultSpan): boolean => cutOffBy(span).length > 0;
  const isBlind = (span: FaultSpan): boolean =>
    isCut(span) || (span.cut.length === 0 && takesNodesOut(span.effect) && span.nodes.includes(recorder));
  const spans = faultSpans(history).filter(tookEffect);
  const blind = spans.filter(isBlind);
  // A fault that hits only the effects service is not meant to test the election, unless there is no other fault.
  const untested =
    [...groupBy(spans, ({ fault }) => fault).values()].find((all) => all.every(isCut)) ??
    (blind.length === spans.length ? blind : []);
  const example = untested[0] ?? blind[0];
  if (example === undefined) return undefined;
  const when = `from ${seconds(example.from, 1)} to ${seconds(example.until, 1)}`;
  const hidden = isCut(example)
    ? `${example.fault} cut ${cutOffBy(example).join(", ")} off from ${recorder} ${when}`
    : `${example.fault} took out ${recorder} ${when}`;
  const remedy = isCut(example)
    ? `Leave ${recorder} out of the sides of the partition, as in the target "NODE|STORE", or use the target isolate-zone.`
    : `Aim the fault at another service than that of ${recorder}.`;
  return {
    omission: {
      what: HIDDEN_LEADERS,
      why: "only their effects show that they lead",
      detail: `${blind.length} of ${spans.length} faults; ${hidden}`,
      remedy,
    },
    doubt:
      untested.length > 0
        ? `a second leader could not have been seen, since ${hidden}. ${remedy}`
        : undefined,
  };
}
