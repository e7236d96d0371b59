/** The smallest histories of the kinds that sabotage has found to pass the checkers of etcd's and ZooKeeper's workloads. */
import { expect, it } from "vitest";
import { Budget } from "../../core/checker.ts";
import { History } from "../../core/history/history.ts";
import { builtins } from "../../src/registry.ts";
import { checkersOfPlan } from "../../src/run/assemble.ts";
import { resolve } from "../../src/run/resolve.ts";

const FAIL = Symbol("fail");
const INFO = Symbol("info");
/** In place of a result, this completes the operation only after all others. */
const late = (result) => ({ isLate: true, result });

/** Each line is an operation `[process, function, argument, result]`, and the operations follow one another. */
function anomaliesOf(variant: string, lines) {
  const end = ([process, f, value], result) =>
    typeof result === "symbol"
      ? { process, f, key: "k", type: result.description, value, error: "no" }
      : { process, f, key: "k", type: "ok", value: result };
  const events = [
    ...lines.flatMap((line) => {
      const [process, f, value, result] = line;
      return [
        { process, f, key: "k", type: "invoke", value },
        ...(result?.isLate ? [] : [end(line, result)]),
      ];
    }),
    ...lines.flatMap((line) => (line[3]?.isLate ? [end(line, line[3].result)] : [])),
  ];
  const history = new History(events.map((event, index) => ({ ...event, index, time: index })));
  const [workload, client = "etcd"] = variant.split("/");
  const plan = { ...resolve({}, builtins), workload, client };
  const verdicts = checkersOfPlan(plan)
    .workload.filter((checker) => checker.appliesTo?.(history) ?? true)
    .map((checker) => checker.check(history, new Budget(1e6)));
  return verdicts.flatMap(({ anomalies }) => anomalies.map(({ name }) => name));
}

const held = (fence) => ({ lease: `${fence}`, ownership: "o", fence, ttl: 5, renewed: 0 });
const elected = (term, revision = term) => ({ term, revision, ttl: 5, renewed: 0 });
const led = (revision, value, changed, term = 2) => ({ revision, leader: { term, value, changed } });
const GRANT = [0, "grant", { ttl: 5 }, { lease: "7", ttl: 5 }];
const leased = (key, result) => [
  0,
  "put",
  { lease: "7", key },
  typeof result === "number" ? { revision: result, term: 1 } : result,
];
const keys = (revision, leases) => ({ revision, term: 1, leases });
const registered = (id, revision) => [id, "register", { id, ttl: 5 }, { revision, ttl: 5, term: 1 }];
const followed = (...changes) => ({
  revision: 1,
  ids: [],
  changes: changes.map(([revision, id, present = true]) => ({ revision, id, present })),
  reached: changes.at(-1)[0],
});
const seen = (value, revision, modRevision) => ({ value, revision, modRevision });
const backup = (revision, createRevision, version) => ({
  revision,
  entries: [{ key: "k00", value: 2, modRevision: 3, createRevision, version }],
});
const WATCH = {
  watches: [{ key: "a", end: "", start: 2, previous: false, progress: false, fragment: false, filters: [] }],
  ...{ lifetime: 1, ask: [], until: 0, continues: false, keep: false },
};
const delivered = (...events) => ({
  watches: [
    {
      ended: "",
      responses: [{ kind: "events", at: 0, revision: 3, events, fragment: false, compactRevision: 0 }],
    },
  ],
});
const PUT_A = { type: "put", key: "a", value: "1", created: 2, revision: 2, version: 1 };
const DELETE_A = { type: "delete", key: "a", value: "", created: 0, revision: 3, version: 0 };
const ENTRY_A = { key: "a", value: "1", createRevision: 2, modRevision: 2, version: 1, lease: "" };

/** Each case gives a history for a parameter, a value of the parameter that is legal, and one that is not. */
it.each([
  [
    "lock",
    "fencing token went back",
    9,
    5,
    (fence) => [
      [1, "acquire", { ttl: 5 }, late(held(fence))],
      [0, "acquire", { ttl: 5 }, held(8)],
      [0, "release", null, null],
    ],
  ],
  [
    "lock/lock",
    "fencing token went back",
    9,
    5,
    (token) => [
      [1, "acquire", null, late({ token, leaseMs: null })],
      [0, "acquire", null, { token: 8, leaseMs: null }],
      [0, "release", null, null],
    ],
  ],
  [
    "lock",
    "counted twice",
    0,
    1,
    (before) => [
      [0, "acquire", { ttl: 5 }, held(2)],
      [0, "increment", { think: 0 }, { before, written: true, revision: 3 }],
    ],
  ],
  [
    "lock",
    "lost update under lock",
    1,
    0,
    (last) => [
      [0, "acquire", { ttl: 5 }, held(2)],
      [0, "increment", { think: 0 }, INFO],
      [1, "read", null, 1],
      [1, "read", null, last],
    ],
  ],
  [
    "election",
    "wrong proclamation",
    3,
    2,
    (revision) => [
      [0, "campaign", { ttl: 5, value: 1 }, INFO],
      [1, "observe", null, led(revision, 1, 3, 3)],
    ],
  ],
  [
    "election",
    "stale observation",
    4,
    2,
    (revision) => [
      [0, "campaign", { ttl: 5, value: 1 }, elected(2)],
      [1, "follow", { lifetime: 1 }, [led(3, 1, 2), led(revision, 1, 2)]],
    ],
  ],
  [
    "election",
    "leader lost early",
    INFO,
    FAIL,
    (outcome) => [
      [0, "campaign", { ttl: 5, value: 1 }, elected(2)],
      [0, "resign", null, outcome],
      [1, "observe", null, { revision: 3, leader: null }],
    ],
  ],
  [
    "lease",
    "stale read",
    keys(2, { a: "7" }),
    keys(1, {}),
    (result) => [GRANT, leased("a", 2), [1, "read", { settled: false }, result]],
  ],
  [
    "lease",
    "aborted read",
    INFO,
    FAIL,
    (outcome) => [GRANT, leased("a", outcome), [1, "read", { settled: false }, keys(2, { a: "7" })]],
  ],
  [
    "registry",
    "stale read",
    [2, [0]],
    [1, []],
    ([revision, ids]) => [registered(0, 2), [1, "list", { settled: false }, { revision, term: 1, ids }]],
  ],
  [
    "registry",
    "event out of order",
    [
      [2, 0],
      [3, 1],
    ],
    [
      [3, 1],
      [2, 0],
      [3, 1],
    ],
    (changes) => [
      [2, "follow", { lifetime: 1 }, late(followed(...changes))],
      registered(0, 2),
      registered(1, 3),
    ],
  ],
  ["registry", "revision did not grow", 2, 1, (revision) => [registered(0, revision)]],
  [
    "registry",
    "wrong answer",
    [0],
    [0, 0],
    (ids) => [registered(0, 2), [1, "list", { settled: false }, { revision: 2, term: 1, ids }]],
  ],
  ["lease", "revision did not grow", 2, 1, (revision) => [GRANT, leased("a", revision)]],
  [
    "watch",
    "revision did not grow",
    [["a"], []],
    [[], ["a"]],
    (results) => [
      [0, "put", { key: "a", value: "1" }, { revision: 2 }],
      ...results.map((deleted) => [0, "delete", { key: "a", end: "" }, { revision: 3, deleted }]),
    ],
  ],
  [
    "watch",
    "lost write",
    INFO,
    FAIL,
    (outcome) => [
      [0, "put", { key: "a", value: "1" }, { revision: 2 }],
      [1, "delete", { key: "a", end: "" }, outcome],
      [0, "delete", { key: "a", end: "b" }, { revision: 3, deleted: [] }],
    ],
  ],
  ...["txn", "put", "delete"].map((wrong) => [
    "kv",
    "wrong answer",
    "range",
    wrong,
    (kind) => [
      [
        0,
        "txn",
        { success: [{ kind: "txn", success: [{ kind: "range", key: "a" }] }] },
        {
          revision: 1,
          succeeded: true,
          results: [{ kind: "txn", succeeded: true, results: [{ kind, entries: [], count: 0 }] }],
        },
      ],
    ],
  ]),
  [
    "config",
    "version without an update",
    1,
    2,
    (version) => [
      [0, "update", { token: 0 }, { version }],
      [1, "update", { token: 1 }, INFO],
    ],
  ],
  [
    "register",
    "revision without a write",
    2,
    3,
    (revision) => [
      [0, "write", 1, { revision: 2 }],
      [0, "read", null, seen(1, revision, 2)],
    ],
  ],
  [
    "register",
    "wrong revision",
    2,
    3,
    (modRevision) => [
      [1, "write", 1, INFO],
      [2, "write", 2, INFO],
      [0, "read", null, seen(1, 2, 2)],
      [0, "read", null, seen(1, modRevision, modRevision)],
    ],
  ],
  [
    "snapshot",
    "impossible version",
    backup(3, 2, 2),
    backup(3, 3, 1),
    (result) => [
      [0, "put", { key: "k00", value: 1 }, { revision: 2 }],
      [0, "put", { key: "k00", value: 2 }, { revision: 3 }],
      [1, "backup", { id: 1 }, result],
    ],
  ],
  [
    "mirror",
    "revision without a write",
    false,
    true,
    (deleted) => [[0, "delete", { key: "k0" }, { revision: 2, deleted }]],
  ],
  [
    "watch",
    "phantom event",
    INFO,
    FAIL,
    (outcome) => [
      [0, "put", { key: "a", value: "1" }, { revision: 2 }],
      [0, "delete", { key: "a", end: "" }, outcome],
      [1, "watch", WATCH, delivered(PUT_A, DELETE_A)],
    ],
  ],
  [
    "kv",
    "revision without a write",
    [PUT_A],
    [PUT_A, DELETE_A],
    (events) => [
      [0, "put", { key: "a", value: "1" }, { revision: 2 }],
      [1, "watch", WATCH, delivered(...events)],
    ],
  ],
  [
    "kv",
    "wrong answer",
    [],
    [ENTRY_A],
    (entries) => [
      [0, "put", { key: "a", value: "1" }, { revision: 2 }],
      [0, "range", { key: "a", countOnly: true }, { revision: 2, count: 1, entries }],
    ],
  ],
  [
    "mirror",
    "lost write",
    3,
    2,
    (revision) => [
      [0, "put", { key: "k0", value: 1 }, { revision: 2 }],
      [0, "delete", { key: "k0" }, INFO],
      [1, "look", null, { revision, entries: [] }],
    ],
  ],
  [
    "sequential",
    "value never written",
    INFO,
    FAIL,
    (outcome) => [
      [0, "write", 1, outcome],
      [1, "read", null, [null, "1"]],
    ],
  ],
  [
    "monotonic",
    "value never written",
    INFO,
    FAIL,
    (outcome) => [
      [0, "inc", null, outcome],
      [1, "read", null, [2, 1]],
    ],
  ],
  [
    "causal",
    "aborted read",
    INFO,
    FAIL,
    (outcome) => [
      [0, "write", 1, outcome],
      [1, "read", null, { value: 1, revision: 2 }],
    ],
  ],
  [
    "sequential/zookeeper-server",
    "one value, two zxids",
    2,
    3,
    (zxid) => [
      [0, "write", 1, { zxid: 2 }],
      [1, "read", null, { value: 1, zxid }],
    ],
  ],
  [
    "watch/zookeeper-server",
    "value never written",
    2,
    3,
    (version) => [
      [0, "write", 1, { version: 1 }],
      [0, "write", 2, { version }],
    ],
  ],
  [
    "session/zookeeper-server",
    "value never written",
    INFO,
    FAIL,
    (outcome) => [
      [0, "open", 1, outcome],
      [1, "list", null, [1]],
    ],
  ],
])("%s reports: %s", (variant, anomaly, legal, illegal, linesFor) => {
  expect(anomaliesOf(variant, linesFor(legal))).toEqual([]);
  expect(anomaliesOf(variant, linesFor(illegal))).toContain(anomaly);
});
