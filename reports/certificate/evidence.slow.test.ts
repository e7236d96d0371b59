import { describe, expect, it } from "vitest";
import { parseHistory } from "../../core/history/notation.ts";
import { run } from "../../core/runner/run.ts";
import { seededRandom } from "../../core/runtime/random.ts";
import { assemble } from "../../src/run/assemble.ts";
import { parsePlan } from "../../systems/plan.ts";
import { type Certificate, certify } from "./certificate.ts";
import { contradictory, type Step } from "./verifier.ts";

/** A certificate from a whole history. */
function certified(checker: string, text: string): Certificate | undefined {
  const history = parseHistory(text);
  const witness = history.client.flatMap(({ invokeIndex, completeIndex }) => [invokeIndex, completeIndex]);
  return certify(history, { checker }, { name: "", guarantee: "", explanation: "", witness });
}

const WATCH = JSON.stringify({
  watches: [{ key: "x", end: "", start: 2, previous: false, progress: false, fragment: false, filters: [] }],
  lifetime: 1,
  ask: [],
  until: 0,
  continues: false,
  keep: false,
});
const told = (upTo: number, ...revisions: readonly number[]) => {
  const events = revisions.map((revision) => ({ type: "put", key: "x", revision, value: "" }));
  const response = { at: 0, compactRevision: 0, fragment: false };
  const responses = [
    { ...response, kind: "events", revision: upTo, events },
    { ...response, kind: "progress", revision: upTo, events: [] },
  ];
  return JSON.stringify({ watches: [{ responses, ended: "" }] });
};

describe.each<{
  readonly checker: string;
  readonly violation: string;
  readonly guilty: string;
  readonly innocent: string;
  /** What the last operation would have had to find. */
  readonly right: readonly Step[];
}>([
  {
    checker: "watch",
    violation: "a change that a watch went past",
    guilty: `0 invoke put {"key":"x","value":"1"}\n0 ok put {"revision":3}
      1 invoke watch ${WATCH}\n1 ok watch ${told(3, 2)}`,
    innocent: `0 invoke put {"key":"x","value":"1"}\n0 ok put {"revision":3}
      1 invoke watch ${WATCH}\n1 ok watch ${told(2, 2)}`,
    right: [["list", "the watch's events of revision 3", ["put x at revision 3"]]],
  },
  {
    checker: "watch",
    violation: "a change that a watch told twice",
    guilty: `1 invoke watch ${WATCH}\n1 ok watch ${told(3, 2, 3, 3)}`,
    innocent: `1 invoke watch ${WATCH}\n1 ok watch ${told(3, 2, 3)}`,
    right: [["list", "the watch's events of revision 3", ["put x at revision 3"]]],
  },
])("$violation", ({ checker, guilty, innocent, right }) => {
  it("is certified, and what is almost one is not", () => {
    expect(certified(checker, guilty)).toBeDefined();
    expect(certified(checker, innocent)).toBeUndefined();
  });

  it("is not believed of a certificate in which everything fits", () => {
    const operations = certified(checker, guilty)?.operations ?? [];
    const accused = operations.findLastIndex(
      ({ completed, steps }) => completed !== null && steps[0]?.[0] !== "write",
    );
    expect(contradictory(operations.with(accused, { ...operations[accused]!, steps: right }))).toBe(false);
  });
});

it.each(["kv", "watch"])(
  "never convicts a correct cluster of the workload %s, whichever operations are taken",
  async (workload) => {
    const plan = parsePlan({ workload, duration: 4, faults: ["kill"] });
    const { history } = await run(assemble(plan), { record: () => {}, messages: false });
    const random = seededRandom(1);
    for (let i = 0; i < 200; i++) {
      const first = random.below(history.client.length);
      const witness = history.client
        .slice(first, first + 30)
        .filter(() => random.chance(0.15))
        .flatMap(({ invokeIndex, completeIndex }) => [invokeIndex, completeIndex]);
      const anomaly = { name: "", guarantee: "", explanation: "", witness };
      expect(certify(history, { checker: "watch" }, anomaly)).toBeUndefined();
    }
  },
);
