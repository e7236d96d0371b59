/**
 * The final reads of a replicated store. Nodes that are up may still lack a leader, or lose it again. So a key that no
 * node has served is read anew.
 */
import type { Op } from "../../history/op.ts";
import type { OngoingRun } from "../ongoing-run.ts";
import type { RunStage } from "../stage.ts";
import type { Store } from "../store/store.ts";
import { finalReads, readUntilSettled } from "./final-reads.ts";

/** The share of a recovery's bound for which the final reads of a store wait. They need the rest for themselves. */
const AWAITING_LEADER = 3 / 4;
/** How often they are made at most. */
const MOST_PASSES = 3;

export function storeReads(run: OngoingRun): RunStage {
  return finalReads(run, readEveryKey);
}

async function readEveryKey(run: OngoingRun): Promise<void> {
  const store = run.store as Store;
  const { events, driver } = run.recording;
  const deadline = run.recording.now() + AWAITING_LEADER * run.healer.bound;
  if (store.readsNeedLeader) await store.awaitService(deadline);
  for (let pass = 1; ; pass++) {
    await driver.drain();
    const from = events.length;
    await readUntilSettled(run, 0);
    const outcomes = events.slice(from);
    if (pass === MOST_PASSES || !outcomes.some(isUnread(outcomes))) return;
    if (!(await store.awaitService(deadline))) return driver.drain();
  }
}

/** Whether no operation on the key of an event has succeeded. */
function isUnread(outcomes: readonly Op[]): (event: Op) => boolean {
  const read = new Set(outcomes.filter(({ type }) => type === "ok").map(({ key }) => key));
  return ({ key }) => !read.has(key);
}
