/** A request that was sent again with the same id, and whose second application explains a wrong result. */
import type { Operation } from "../../../core/history/history.ts";
import { lasting } from "../../html/format.ts";
import { callOf, firstAttemptOf, labelOf } from "../operations.ts";
import { type Narrator, operationStep } from "./narrative.ts";

const STEP_LENGTH = 44;

/** The checker has found that the history fits up to the culprit if the two `attempts` were separate requests. */
export const appliedTwice: Narrator = ({ run, anomaly, scene, window }, culprit) => {
  const { facts = {} } = anomaly;
  const [first, again] = (Array.isArray(facts.attempts) ? facts.attempts : []).map((index) =>
    run.history.client.find(({ invokeIndex }) => invokeIndex === index),
  );
  if (first === undefined || again === undefined) return undefined;
  const step = (operation: Operation, more = "") => {
    const { call, result } = labelOf(operation, facts, window.subject, STEP_LENGTH);
    const actor = `Client ${operation.process}${operation.node ? ` on ${operation.node}` : ""}`;
    return operationStep(
      operation,
      labelOf(operation, facts, window.subject),
      `${actor}: ${call} → ${result}${more}`,
    );
  };
  const overwritten =
    window.against && ![first, again, culprit].includes(window.against) ? [window.against] : [];
  const request = callOf(firstAttemptOf(again), [], STEP_LENGTH);
  const delay = lasting(again.invokeTime - first.invokeTime);
  const repeated = again.completeTime === Infinity ? culprit.invokeTime : again.completeTime;
  // A fault after the repetition may be the real cause, so the steps must not pass over it.
  const hasLaterFault = scene.spans.some(({ from }) => from > repeated && from < culprit.completeTime);
  const hasOwnFault = scene.spans.some(({ from, until }) => from <= repeated && until >= first.invokeTime);
  return {
    title: "Request applied twice",
    clause: `${request} was repeated with the same id after ${delay}, and the results fit if it took effect again`,
    steps: [
      step(first),
      ...overwritten.map((each) => step(each)),
      step(again, ", with the same id"),
      step(culprit, facts.most === undefined ? "" : `, although all requests make at most ${facts.most}`),
    ],
    edges: [
      [first, again, "same id"],
      [again, culprit, "applied again"],
    ],
    period: [first.invokeTime, hasLaterFault && !hasOwnFault ? culprit.completeTime : repeated],
  };
};
