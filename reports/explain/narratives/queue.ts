/** An element of a queue that a consumer received without acknowledging it, and that was never delivered again. */
import { literal } from "../values.ts";
import { type Narrator, operationStep } from "./narrative.ts";

export const neverRedelivered: Narrator = ({ run, witness }, empty) => {
  const enqueue = witness.find(({ f }) => f === "enqueue");
  const delivery = witness.find(({ f, output }) => f === "dequeue" && output !== null);
  if (enqueue === undefined || delivery === undefined) return undefined;
  const element = literal(enqueue.input);
  const next = run.history.client.find(
    ({ process, invokeIndex }) => process === delivery.process && invokeIndex > delivery.invokeIndex,
  );
  const ending = next?.f === "abandon" ? "and disconnects without an ack" : "and no ack of it succeeds";
  return {
    steps: [
      operationStep(enqueue, { call: `enqueue ${element}` }, `Client ${enqueue.process} enqueues ${element}`),
      operationStep(
        delivery,
        { call: "dequeue", result: `${element}, no ack` },
        `Client ${delivery.process} dequeues ${element}, ${ending}`,
      ),
      operationStep(
        empty,
        { call: "dequeue", result: "null" },
        `Client ${empty.process} finds the queue empty, although ${element} was not delivered again`,
      ),
    ],
    edges: [[delivery, empty, "never redelivered"]],
  };
};
