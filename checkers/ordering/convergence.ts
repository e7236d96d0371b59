/** Replicas whose reads may be stale must catch up once the faults are over. */
import type { Checker } from "../../core/checker.ts";
import { groupBy } from "../../core/history/group.ts";
import type { History, Operation } from "../../core/history/history.ts";
import type { Json } from "../../core/history/op.ts";
import { STALE } from "../durability/checker.ts";
import { lastHeal } from "../durability/losses.ts";
import { Findings } from "../findings.ts";
import { seconds } from "../properties/settling.ts";
import { mayHaveWorked, writtenBy } from "./stale-reads.ts";

const NAME = "convergence";

/** A node's last read of a key, and an acknowledged write that it lacks although another final read had it. */
interface Lag {
  readonly read: Operation;
  readonly write: Operation;
}

/** A write that every final read lacks is for the checker of durability. */
export function lagsIn(history: History): Lag[] {
  const healed = lastHeal(history)?.index ?? Infinity;
  return [...groupBy(history.client, ({ key }) => key).values()].flatMap((own) => {
    const writes = own.filter((each) => each.f !== "read" && mayHaveWorked(each));
    const write = writes.findLast(({ type, completeIndex }) => type === "ok" && completeIndex < healed);
    if (write === undefined) return [];
    const isOlder = (value: Json | undefined): boolean =>
      writes.every(
        (each) => writtenBy(each) !== value || (each.type === "ok" && each.completeIndex < write.invokeIndex),
      );
    const finals = own.filter(
      ({ f, type, invokeIndex }) => f === "read" && type === "ok" && invokeIndex > healed,
    );
    const last = [...new Map(finals.map((read) => [read.node, read])).values()];
    const lagging = last.filter(({ output }) => isOlder(output));
    return finals.every(({ output }) => isOlder(output)) ? [] : lagging.map((read) => ({ read, write }));
  });
}

export const convergence: Checker = {
  name: NAME,
  appliesTo: (history) => history.columns.unfinished !== true && lagsIn(history).length > 0,
  check(history) {
    const findings = new Findings();
    const lags = lagsIn(history);
    const healed = lastHeal(history)?.time ?? 0;
    const inWords = ({ read, write }: Lag): string =>
      `${seconds(read.invokeTime - healed)} after the faults, ${read.node} still returns ${JSON.stringify(read.output)} for ${read.key}, although ${write.f === "delete" ? "its delete" : `the write of ${JSON.stringify(writtenBy(write))}`} was acknowledged and another read has shown it`;
    for (const lag of lags.filter(({ read }) => read.invokeTime - healed >= STALE)) {
      const { read, write } = lag;
      const witness = [write.invokeIndex, write.completeIndex, read.invokeIndex, read.completeIndex];
      const facts = { key: read.key, value: read.output, newerValue: writtenBy(write) };
      findings.add("stale read", "eventual consistency", witness, () => `${inWords(lag)}.`, facts);
    }
    return findings.verdict(NAME, lags.length, "reads", { doubt: lags[0] && inWords(lags[0]) });
  },
};
