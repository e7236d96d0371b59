/** A service registry that lists a dead instance, or drops a live one. */

import { skewsClocks } from "../../../core/history/declared.ts";
import { fields } from "../../../core/history/fault-spans.ts";
import type { Operation } from "../../../core/history/history.ts";
import type { Json, Nanos } from "../../../core/history/op.ts";
import { at, lasting } from "../../html/format.ts";
import { endOf } from "../operations.ts";
import type { Row } from "../row.ts";
import { eventStep, type Narrator, operationStep, workloadOptionsOf } from "./narrative.ts";

export const lingeringEntry: Narrator = ({ run, anomaly, window: { against } }, list) => {
  const { instance, revision } = anomaly.facts ?? {};
  if (against === undefined || list.f === "register") return undefined;
  const listed = (when: string): Row =>
    operationStep(
      list,
      { call: list.f, result: `with ${instance}` },
      `${when}, ${list.node ?? "the registry"} still lists instance ${instance}`,
    );
  const edges = [[against, list, "still listed"]] as const;
  if (against.f === "deregister") {
    const ended = fields(against.output ?? null).revision;
    const step = operationStep(
      against,
      { call: `deregister ${instance}`, result: `rev ${ended}` },
      `Instance ${instance} deregisters at revision ${ended}`,
    );
    return { steps: [step, listed(`At revision ${revision}`)], edges };
  }
  const later = run.history.client.filter(
    ({ process, invokeIndex }) =>
      process === against.process && invokeIndex > against.invokeIndex && invokeIndex < list.invokeIndex,
  );
  const next = later.findIndex(({ f }) => f === "register");
  const own = next < 0 ? later : later.slice(0, next);
  const time = endOf(own.findLast(({ f }) => f === "keepalive") ?? against);
  const silence = lasting(list.invokeTime - time);
  const isLeased = workloadOptionsOf(run).leased !== false;
  const stops = `It stops at ${at(time)}${own.some(({ f }) => f === "deregister") ? "" : ", without deregistering"}`;
  return {
    title: isLeased ? undefined : "Stale registration",
    clause: `instance ${instance} was still listed ${silence} after it had stopped`,
    steps: [
      registration(against, isLeased),
      eventStep(against, { time: time + 1, until: list.invokeTime, label: "stopped" }, stops),
      listed(`${silence} later`),
    ],
    edges,
    faults: isLeased ? undefined : [],
    isComplete: !isLeased,
  };
};

export const vanishedEntry: Narrator = ({ scene, anomaly, witness, window: { against } }, list) => {
  const { instance, leftNs } = anomaly.facts ?? {};
  if (leftNs === undefined || against === undefined || against.invokeIndex > list.completeIndex)
    return undefined;
  const { ids, changes } = fields(list.output ?? null);
  const isOfInstance = (change: Json): boolean => fields(change).id === instance && !fields(change).present;
  const isDeleted = Array.isArray(changes) && changes.some(isOfInstance);
  // The list with which a `follow` begins may be older than the registration.
  const isUnlisted =
    !isDeleted && Array.isArray(ids) && !ids.includes(instance) && against.completeIndex < list.invokeIndex;
  const node = list.node ?? "the registry";
  const shown = isUnlisted
    ? `At ${at(list.completeTime)}, ${node} no longer lists the instance`
    : `By ${at(list.completeTime)}, ${node} ${isDeleted ? "has sent a watch the deletion of the instance" : "has reached a revision at which the instance is gone"}`;
  const left = lasting(Number(leftNs));
  const renewal = witness.find(({ f, invokeIndex }) => f === "keepalive" && invokeIndex < list.completeIndex);
  const last = renewal ?? against;
  const isMeanwhile = (each: { from: Nanos; until: Nanos }): boolean =>
    each.from <= list.completeTime && each.until >= last.invokeTime;
  const leaders = scene.leaderships.filter(isMeanwhile).map(({ node }) => node);
  // Leases expire by the leader's clock. If the leader changed, other faults are suspects too.
  const clocks = scene.spans.filter(
    (span) => skewsClocks(span) && isMeanwhile(span) && leaders.every((node) => span.nodes.includes(node)),
  );
  return {
    clause: `live instance ${instance} vanished with at least ${left} of its lease left`,
    steps: [
      registration(against, true),
      ...(renewal
        ? [operationStep(renewal, { call: "keepalive" }, `The lease is renewed at ${at(renewal.invokeTime)}`)]
        : []),
      operationStep(list, { call: list.f, result: `without ${instance}` }, shown),
    ],
    edges: [[last, list, `${left} left`]],
    faults: leaders.length === 1 && clocks.length > 0 ? clocks : undefined,
    period: [last.invokeTime, list.completeTime],
  };
};

function registration(register: Operation, isLeased: boolean): Row {
  const { id, ttl } = { ...fields(register.input), ...fields(register.output ?? null) };
  return operationStep(
    register,
    { call: `register ${id}` },
    `Instance ${id} registers ${isLeased ? `with a lease of ${ttl} s` : "without a lease"}`,
  );
}
