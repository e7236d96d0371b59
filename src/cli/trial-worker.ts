/** What a worker thread of an executor does. */
import { type Assignment, type Completion, carryOut } from "../campaign/executor/threads.ts";
import { trialKinds } from "../campaign/trial-kinds.ts";
import { project } from "./project.ts";

export default function work(assignment: Assignment): Promise<Completion> {
  return carryOut(assignment, trialKinds, project());
}
