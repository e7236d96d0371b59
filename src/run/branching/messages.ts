/** What passes between a thread and the process that holds its snapshot. Each message has its length before it. */
import { deserialize, serialize } from "node:v8";
import type { Op } from "../../../core/history/op.ts";
import type { Plan } from "../../../core/plan.ts";
import type { Run, Test } from "../../../core/runner/run.ts";
import type { Sources } from "../../project/load.ts";

/** The process's descriptor for both directions. */
export const CHANNEL = 3;
export const HEADER = 4;

/** The first request: what to boot. */
export interface Trunk {
  readonly sources: Sources;
  readonly plan: Plan;
}

/** Each further request: the data of a test with the same boot. */
export type Branch = Pick<Test<unknown>, "plan" | "omissions" | "remarks" | "skipped">;

export function branchOf({ plan, omissions, remarks, skipped }: Branch): Branch {
  return { plan, ...(omissions && { omissions }), ...(remarks && { remarks }), ...(skipped && { skipped }) };
}

export interface Reply {
  /** Those since the last reply, each with the CPU-seconds that the branch had used until then. */
  readonly events: readonly (readonly [Op, number])[];
  readonly cpuSeconds: number;
  /** begun: the snapshot is restored. round: it awaits the result of `isEnough`. */
  readonly state: "begun" | "round" | Finished;
}

export interface Finished {
  readonly run: Omit<Run, "history">;
  readonly history: readonly Op[];
  readonly isUnfinished: boolean;
  readonly secrets: readonly string[];
}

export function encoded(message: Trunk | Branch | boolean | Reply): Buffer {
  const body = serialize(message);
  const header = Buffer.alloc(HEADER);
  header.writeUInt32LE(body.length);
  return Buffer.concat([header, body]);
}

export function decoded<Message>(body: Buffer): Message {
  return deserialize(body);
}
