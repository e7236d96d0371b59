/** Why a node took the rights of a user for others than they were. */
import { fields } from "../../../core/history/fault-spans.ts";
import type { Operation } from "../../../core/history/history.ts";
import type { Deed } from "../../../reports/explain/scene.ts";
import { at, listed, whose } from "../../../reports/html/format.ts";
import { tellHaste } from "./operation-traces.ts";
import type { Told } from "./told.ts";

export function tellRights(told: Told): Deed[] {
  const { run, witness, anomaly, answeredAt, exchanges, journeys, placeOf } = told;
  const act = witness.findLast(({ f }) => f === "act");
  const setup = run.history.client.find(({ f, type }) => f === "setup" && type === "ok");
  if (act === undefined) return [];
  const since =
    setup === undefined
      ? []
      : [
          {
            time: setup.completeTime,
            sentence: `By ${at(setup.completeTime)} ${whose(setup)} had switched authentication on, by an entry of the log.`,
          },
        ];
  const before = setup === undefined ? witness : [setup, ...witness];
  const reasons =
    anomaly.name === "refused right"
      ? tellRefusal(told, act)
      : [...tellConsent(told, act, setup), ...tellHaste(exchanges, journeys, act, before, placeOf)];
  return [...since, ...reasons.map((sentence) => ({ time: answeredAt(act), sentence }))];
}

/** That the node knew all that speaks against what it allowed. */
function tellConsent(
  { witness, placeOf, journeys, exchanges, run }: Told,
  act: Operation,
  setup?: Operation,
): string[] {
  const place = placeOf(act);
  // An enrol gives no right, so that one which is still under way makes no difference.
  const known = witness.filter(
    (op) => op !== act && (op.f !== "enrol" || op.completeIndex < act.invokeIndex),
  );
  const entries = known.flatMap((operation) => placeOf(operation)?.entries.at(-1) ?? []);
  const on = setup && placeOf(setup)?.entries.at(-1);
  const last = Math.max(0, ...entries, on ?? 0);
  const { node = "", reached = 0 } = place ?? {};
  const isRestored = run.trace.some(
    ({ kind, node: by, time }) =>
      by === node && time > 0 && (kind === "process-started" || kind === "installed"),
  );
  // What it learnt after it had been asked may have come too late for it.
  const answer = exchanges.lastAnswerTo(act);
  const taken = answer && exchanges.requestOf(answer)?.arrived;
  if (typeof taken === "number" && Number(journeys.reached(node, taken)) < last) return [];
  // After a restart it may know less than it had carried out.
  if (place === undefined || last === 0 || reached < last || isRestored || journeys.entriesOf(act).length > 1)
    return [];
  return [
    `When ${node} allowed ${whose(act)}, it had carried out ${listed([...(on === undefined ? [] : [`the switch (entry ${on})`]), ...known.flatMap((operation) => placeOf(operation)?.entries.map((entry) => `${whose(operation)} (entry ${entry})`) ?? [])])}: it was not behind, so the mistake is in how such a request is checked.`,
  ];
}

/** Whether the node knew of the right that it denied, and by what it may have gone instead. */
function tellRefusal({ run, witness, placeOf, exchanges }: Told, act: Operation): string[] {
  const place = placeOf(act);
  const grant = witness.findLast(({ f }) => f === "grant");
  const entry = grant && placeOf(grant)?.entries.at(-1);
  if (place === undefined || grant === undefined || entry === undefined) return [];
  const { node, entries, reached = 0 } = place;
  const isWrite = fields(act.input).access !== "read";
  const answer = exchanges.lastAnswerTo(act);
  if (entries.length === 0 && isWrite && reached < entry && answer !== undefined)
    return [
      `${node} refused ${whose(act)} by itself, at ${at(answer.sent)}, by the rights that it knew then: the request never came into the log. Rights to write have to be judged when an entry is carried out: there it would have come after ${whose(grant)}, entry ${entry}, and been allowed.`,
    ];
  if (reached < entry) return [];
  const earlier = run.history.client.filter(
    (op) =>
      op.f === "act" &&
      op.type === "ok" &&
      (op.completeIndex < grant.invokeIndex ||
        Number(placeOf(op)?.entries.at(-1) ?? placeOf(op)?.reached) < entry) &&
      fields(op.input).user === fields(act.input).user,
  );
  const before =
    earlier.length === 0
      ? ""
      : ` That fits a cache that is not cleared: the user's rights had been looked up before the grant, for ${listed(earlier.slice(-2).map((op) => `${whose(op)} of ${at(op.invokeTime)}`))}${earlier.some((op) => op.node !== node) ? " (for a write, every node does so when it carries it out)" : ""}.`;
  return [
    `When ${node} refused ${whose(act)}, it had carried out ${whose(grant)}, entry ${entry}, already, so it was not behind; yet its refusal fits the rights that ${String(fields(act.input).user)} had before that.${before}`,
  ];
}
