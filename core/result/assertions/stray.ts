/** Turns an assertion that fails outside any operation into a verdict: in a setup, or where nobody awaits it. */
import type { Verdict } from "../../checker.ts";
import { UsageError } from "../../usage-error.ts";
import { assertionMessage, FAILED_ASSERTION } from "./thrown.ts";

/** A setup failed an assertion until it was given up. Only outside a run is that a usage error. */
export class SetupAssertion extends UsageError {}

/** The runs that are under way in this thread, each as the function that takes its assertions. */
const runs = new Set<(error: unknown) => void>();

/** Whether a run reports this uncaught error. With several runs at once, it is unknown whose it is. */
export function isReportedByRun(error: unknown): boolean {
  return runs.size === 1 && usersAssertion(error) !== undefined;
}

/** Has no `result` if an assertion ended the work. */
export async function catchingAssertions<Result>(
  work: () => Promise<Result>,
): Promise<{ readonly result: Result | undefined; readonly verdicts: readonly Verdict[] }> {
  const messages: string[] = [];
  const note = (error: unknown): undefined => {
    const message = usersAssertion(error);
    if (message === undefined) throw error;
    messages.push(message);
  };
  if (runs.add(note).size === 1) process.on("uncaughtExceptionMonitor", monitor);
  try {
    const result = await work().catch(note);
    return { result, verdicts: messages.slice(0, 1).map(strayVerdict) };
  } finally {
    runs.delete(note);
    if (runs.size === 0) process.off("uncaughtExceptionMonitor", monitor);
  }
}

/** A standing listener of `uncaughtException` would swallow all other errors too. */
function monitor(error: unknown): void {
  if (isReportedByRun(error)) for (const note of runs) process.once("uncaughtException", note);
}

/** The message of a failed assertion. Those within Node and within drivers say nothing about the system. */
export function usersAssertion(error: unknown): string | undefined {
  if (error instanceof SetupAssertion) return error.message;
  const { code, stack } = Object(error) as NodeJS.ErrnoException;
  const frame = /^ +at .*/m.exec(stack ?? "")?.[0] ?? "";
  return code === "ERR_ASSERTION" && /node:internal\/deps|node_modules/.test(frame)
    ? undefined
    : assertionMessage(error);
}

export function strayVerdict(error: string): Verdict {
  const guarantee = "an assertion outside the operations";
  const anomaly = {
    name: FAILED_ASSERTION,
    guarantee,
    explanation: error,
    witness: [],
    facts: { f: "setup or a callback", error },
  };
  return {
    checker: "client-assertions",
    validity: "invalid",
    reason: error,
    checked: 1,
    anomalies: [anomaly],
  };
}
