/**
 * An excuse never removes an acknowledgement. A correct store's history, with retries and deletes, is never invalid. If
 * the same store loses an acknowledged effect that a later read must show, every consistency level finds that invalid.
 */
import * as fc from "fast-check";
import { expect, it } from "vitest";
import { hasRepeats } from "../../checkers/repeats/requests.ts";
import { Budget } from "../../core/checker.ts";
import type { History } from "../../core/history/history.ts";
import { checkAll } from "../../core/result/compose.ts";
import { seededRandom } from "../../core/runtime/random.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import { genericCounter } from "../../workloads/generic/counter.ts";
import { genericLog } from "../../workloads/generic/log.ts";
import { genericQueue } from "../../workloads/generic/queue.ts";
import { genericRegister } from "../../workloads/generic/register.ts";
import { genericSet } from "../../workloads/generic/set.ts";
import { genericBank } from "../../workloads/transactions/bank.ts";
import { knownAt, MODELS, type Model, writesIn } from "./testing/acknowledged-effects.ts";
import { cases } from "./testing/cases.ts";
import { lives, play, REMEMBERED } from "./testing/retrying-clients.ts";

/** Each workload with its options, and the reads that must show what was acknowledged. */
const LEVELS = [
  [genericRegister, { consistency: "linearizable" }, "all"],
  [genericRegister, { consistency: "sequential" }, "final"],
  [genericRegister, { consistency: "eventual" }, "final"],
  [genericSet, { consistency: "linearizable" }, "all"],
  [genericSet, { consistency: "regular" }, "all"],
  [genericSet, { consistency: "eventual" }, "final"],
  [genericCounter, { consistency: "linearizable" }, "all"],
  [genericCounter, { consistency: "regular" }, "all"],
  [genericCounter, { consistency: "eventual" }, "final"],
  [genericQueue, { fifo: true }, "final"],
  [genericQueue, { fifo: false }, "final"],
  [genericLog, {}, "final"],
  [genericBank, { accounts: 2 }, "final"],
] as const;

const RUN = { nodes: ["n1"], concurrency: 4, timeout: SECOND, random: seededRandom(1) };

for (const [factory, options, binding] of LEVELS)
  it(`no excuse removes an acknowledgement in ${factory.name} with ${JSON.stringify(options)}`, async () => {
    const model = MODELS[factory.name] as Model;
    const { checkers } = factory.create({ ...RUN, options });
    const validitiesOf = (history: History) =>
      checkAll(checkers, history, new Budget(1_000_000)).map(({ validity }) => validity);
    const numRuns = cases({ quick: 400, long: 2_000 });
    const counts = { passes: 0, losses: 0 };
    const law = fc.property(lives, fc.nat(14), (life, from) => {
      const correct = play(model, life);
      fc.pre(hasRepeats(correct.history));
      const validities = validitiesOf(correct.history);
      expect(validities, "a correct store").not.toContain("invalid");
      if (validities.every((each) => each === "valid")) counts.passes++;
      const remembered = life.ids === "guessed and ignored" ? 0 : REMEMBERED;
      for (const serial of correct.requests.keys()) {
        const { history, requests, looks } = play(model, life, { serial, from });
        const mustShow = looks
          .filter(({ isFinal }) => isFinal || binding === "all")
          .some((look) => model.lacks(writesIn(look.applied), knownAt(look, requests, remembered)));
        if (!mustShow) continue;
        counts.losses++;
        expect(validitiesOf(history), `the loss of request ${serial}`).toContain("invalid");
      }
    });
    await fc.assert(law, { numRuns });
    expect(Math.min(counts.passes, counts.losses)).toBeGreaterThan(numRuns / 8);
  });
