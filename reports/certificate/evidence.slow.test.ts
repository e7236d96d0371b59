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

const acquired = (fence: number) =>
  JSON.stringify({ lease: `${fence}`, ownership: `lock/${fence}`, fence, ttl: 2, renewed: 0 });
const counted = (before: number) => `{"before":${before},"written":true,"revision":${before + 9}}`;
const range = (revision: number, modRevision: number) =>
  `{"revision":${revision},"entries":[{"key":"x","modRevision":${modRevision}}],"count":1}`;
const guarded = (modRevision: number) =>
  `{"compare":[{"key":"x","target":"mod","operator":"=","operand":${modRevision}}],"success":[{"kind":"put","key":"x","value":1}]}`;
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
    checker: "mutual-exclusion",
    violation: "a lock given away before the lease of its holder ran out",
    guilty: `0ms 0 invoke acquire {"ttl":2}\n1ms 0 ok acquire ${acquired(5)}
      1s 1 invoke acquire {"ttl":2}\n1999ms 1 ok acquire ${acquired(6)}\n2s 2 invoke read\n2s 2 ok read 0`,
    innocent: `0ms 0 invoke acquire {"ttl":2}\n1ms 0 ok acquire ${acquired(5)}
      1s 1 invoke acquire {"ttl":2}\n2000ms 1 ok acquire ${acquired(6)}\n2s 2 invoke read\n2s 2 ok read 0`,
    right: [["read", "the lock", "taken with token 5"]],
  },
  {
    checker: "mutual-exclusion",
    violation: "two who counted on from the same number",
    guilty: `0 invoke increment {"think":0}\n1 invoke increment {"think":0}
      0 ok increment ${counted(3)}\n1 ok increment ${counted(3)}`,
    innocent: `0 invoke increment {"think":0}\n1 invoke increment {"think":0}
      0 ok increment ${counted(4)}\n1 ok increment ${counted(3)}`,
    right: [["read", "what follows 3", 4]],
  },
  {
    checker: "lease",
    violation: "a key that went before its lease",
    guilty: `0ms 0 invoke grant {"ttl":2}\n1ms 0 ok grant {"lease":"7","ttl":2}
      2ms 0 invoke put {"lease":"7","key":"x"}\n3ms 0 ok put {"revision":2,"term":1}
      1s 1 invoke read {"settled":false}\n1999ms 1 ok read {"revision":3,"term":1,"leases":{}}`,
    innocent: `0ms 0 invoke grant {"ttl":2}\n1ms 0 ok grant {"lease":"7","ttl":2}
      2ms 0 invoke put {"lease":"7","key":"x"}\n3ms 0 ok put {"revision":2,"term":1}
      1s 1 invoke read {"settled":false}\n2000ms 1 ok read {"revision":3,"term":1,"leases":{}}`,
    right: [["read", "the lease", "alive"]],
  },
  {
    checker: "etcd",
    violation: "a read that misses a change of its own revision",
    guilty: `0 invoke put {"key":"x","value":1}\n0 ok put {"revision":5}
      1 invoke range {"key":"x"}\n1 ok range ${range(5, 4)}`,
    innocent: `0 invoke put {"key":"x","value":1}\n0 ok put {"revision":5}
      1 invoke range {"key":"x"}\n1 ok range ${range(4, 4)}`,
    right: [["read", "the last change of x", 5]],
  },
  {
    checker: "etcd",
    violation: "two transactions that both found the same change to be the last",
    guilty: `0 invoke txn ${guarded(4)}\n0 ok txn {"revision":5,"succeeded":true,"results":[{"kind":"put"}]}
      1 invoke txn ${guarded(4)}\n1 ok txn {"revision":6,"succeeded":true,"results":[{"kind":"put"}]}`,
    innocent: `0 invoke txn ${guarded(4)}\n0 ok txn {"revision":5,"succeeded":true,"results":[{"kind":"put"}]}
      1 invoke txn ${guarded(5)}\n1 ok txn {"revision":6,"succeeded":true,"results":[{"kind":"put"}]}`,
    right: [["read", "the last change of x", 5]],
  },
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

it.each([
  ["kv", ["etcd", "watch"]],
  ["watch", ["watch"]],
  ["lease", ["lease"]],
  ["lock", ["mutual-exclusion"]],
])(
  "never convicts a correct cluster of the workload %s, whichever operations are taken",
  async (workload, checkers) => {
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
      for (const checker of checkers) expect(certify(history, { checker }, anomaly)).toBeUndefined();
    }
  },
);
