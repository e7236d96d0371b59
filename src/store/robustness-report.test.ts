import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { specifications } from "../../checkers/catalogue/catalogue.ts";
import { guess } from "../../checkers/catalogue/recognition.ts";
import { Budget } from "../../core/checker.ts";
import { extracted } from "../../reports/html/html.ts";
import { faultline } from "../cli/testing/history-commands.ts";
import { readHistory } from "./history-file.ts";

let directory: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "robustness-"));
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

/** As etcd's tests write them: indented values, one after another. */
function write(client: number, file: string, ...values: readonly object[]): void {
  const folder = join(directory, `client-${client}`);
  mkdirSync(folder, { recursive: true });
  const text = values.map((value) => `${JSON.stringify(value, null, 2)}\n`).join("");
  // More than a number holds.
  writeFileSync(join(folder, file), text.replaceAll('"LEASE"', "7587862094800512345"));
}

const operation = (client: number, call: number, end: number, input: object, output: object) => ({
  ClientId: client,
  Input: input,
  Call: call,
  Output: {
    ClientError: "",
    Persisted: false,
    PersistedRevision: 0,
    Error: "",
    "member-id": "8e9e05c52164694d",
    ...output,
  },
  Return: end,
  Metadata: {},
});
const txn = (...operations: readonly object[]) => ({
  Type: "txn",
  Txn: { Conditions: [], OperationsOnSuccess: operations, OperationsOnFailure: [] },
});
const put = (key: string, value: string, lease: number | string = 0) =>
  txn({ Type: "put-operation", Put: { Key: key, Value: { Value: value }, LeaseID: lease } });
const done = (revision: number, ...results: readonly object[]) => ({
  Txn: { Failure: false, Results: results.length === 0 ? [{ KVs: null, Count: 0, Deleted: 0 }] : results },
  Revision: revision,
});
const list = { Type: "range", Range: { Start: "k", End: "l", Limit: 0, KeysOnly: false, Revision: 0 } };
const found = (revision: number, ...entries: readonly (readonly [string, object, number])[]) => ({
  Range: {
    KVs: entries.map(([Key, Value, ModRevision]) => ({ Key, Value, ModRevision, Version: 1 })),
    Count: entries.length,
  },
  Revision: revision,
});
const event = (type: "put" | "delete", key: string, value: object, revision: number, more: object = {}) => ({
  Type: `${type}-operation`,
  Key: key,
  Value: value,
  Revision: revision,
  IsCreate: type === "put",
  ...more,
});
const watch = (responses: readonly object[]) => ({
  Request: { Key: "", Revision: 2, WithPrefix: true, WithProgressNotify: true, WithPrevKV: false },
  Responses: responses,
});

/** A value of 20 bytes or more: recorded whole where it is put in a transaction, and as its hash elsewhere. */
const LONG = "a".repeat(20);
const HASH = { Hash: 932_493_001 };

function report(lastEvent: object, listed: readonly (readonly [string, object, number])[]): void {
  write(
    1,
    "operations.json",
    operation(1, 10, 20, put("k1", "1"), done(2)),
    operation(1, 30, 40, put("k2", LONG), done(3)),
    operation(1, 50, 60, put("k3", "3"), { Error: "etcdserver: request timed out" }),
    operation(
      4,
      70,
      80,
      { Type: "leaseGrant", LeaseGrant: { LeaseID: "LEASE" } },
      { LeaseGrant: {}, Revision: 4 },
    ),
    operation(4, 90, 95, put("k4", "4", "LEASE"), done(5)),
    operation(4, 100, 110, list, found(5, ...listed)),
    operation(
      4,
      120,
      130,
      { Type: "compact", Compact: { Revision: 9 } },
      { ClientError: "mvcc: required revision is a future revision" },
    ),
    operation(4, 140, 150, { Type: "defragment", Defragment: {} }, { Defragment: {}, Revision: -1 }),
  );
  write(
    2,
    "watch.json",
    watch([
      { Events: [event("put", "k1", { Value: "1" }, 2), event("put", "k2", HASH, 3)], Revision: 3, Time: 45 },
      { Events: [lastEvent, event("put", "k4", { Value: "4" }, 5)], Revision: 5, Time: 97 },
      { IsProgressNotify: true, Revision: 5, Time: 99 },
    ]),
  );
}

function verdictOf() {
  const { history, format } = readHistory(directory);
  expect(format).toBe("report of etcd's robustness tests");
  const specification = guess(history);
  expect(specification?.name).toBe("etcd");
  return specifications
    .find(({ name }) => name === "etcd")
    ?.checker({ nilIsUnknown: false, init: null })
    .check(history, new Budget(10_000));
}

const all = [
  ["k1", { Value: "1" }, 2],
  ["k2", HASH, 3],
  ["k3", { Value: "3" }, 4],
  ["k4", { Value: "4" }, 5],
] as const;

describe("a report of etcd's robustness tests", () => {
  it("is checked, its watches telling what became of the write that timed out", () => {
    report(event("put", "k3", { Value: "3" }, 4), all);
    expect(verdictOf()).toMatchObject({
      reason: "all of etcd, watch hold",
      validity: "valid",
      anomalies: [],
    });
  });

  it.each([
    [[{ Events: [event("put", "k1", { Value: "1" }, 2)], Revision: 2, Time: 45 }], "revision 2 of 5"],
    [[], "revision 1 of 5"],
  ])("names a watch that ends before the last write: %j", (responses, detail) => {
    report(event("put", "k3", { Value: "3" }, 4), all);
    expect(verdictOf()?.notCompared).toBeUndefined();
    write(3, "watch.json", watch(responses));
    expect(verdictOf()).toMatchObject({
      validity: "valid",
      excused: [],
      notCompared: [{ what: "whether 1 of 2 watches stalled", detail: expect.stringContaining(detail) }],
    });
  });

  it("is invalid if a list lacks a key", () => {
    report(event("put", "k3", { Value: "3" }, 4), all.slice(1));
    expect(verdictOf()?.anomalies).toMatchObject([{ name: "lost write", guarantee: "reads at a revision" }]);
  });

  it("is invalid if a watch reports a change that nobody made", () => {
    report(event("put", "k3", { Value: "7" }, 4), all);
    expect(verdictOf()?.anomalies.map(({ name }) => name)).toContain("phantom event");
  });

  it("is checked without the versions and creations that older reports lack", () => {
    const old = (value: object) =>
      JSON.parse(
        JSON.stringify(value, (name, inner) => (/^(Version|IsCreate)$/.test(name) ? undefined : inner)),
      );
    const PrevValue = { Value: { Value: "1" }, ModRevision: 2 };
    const events = [
      event("put", "k1", { Value: "1" }, 2),
      event("put", "k1", { Value: "2" }, 3, { PrevValue }),
    ];
    const { Request, Responses } = watch([{ Events: events, Revision: 3, Time: 45 }]);
    write(2, "watch.json", old({ Request: { ...Request, WithPrevKV: true }, Responses }));
    const listing = (value: string, revision: number) => {
      write(
        1,
        "operations.json",
        operation(1, 10, 20, put("k1", "1"), { Error: "etcdserver: request timed out" }),
        operation(3, 30, 40, put("k1", "2"), done(3)),
        old(operation(3, 50, 60, list, found(3, ["k1", { Value: value }, revision]))),
      );
      return verdictOf()?.validity;
    };
    expect([listing("2", 3), listing("1", 2)]).toEqual(["valid", "invalid"]);
  });

  it("is refused, by the name of the file, if it is something else", () => {
    write(1, "operations.json", operation(1, 10, 20, { Type: "move" }, {}));
    expect(() => readHistory(directory)).toThrow(/not "move"/);
  });
});

describe("the watches of a report", () => {
  const lease = (Type: string, field: string) => ({ Type, [field]: { LeaseID: 7 } });
  const anomalies = () => verdictOf()?.anomalies.map(({ name }) => name);
  const from = (Revision: number, events: readonly object[], Time = 99) => {
    const { Request, Responses } = watch([{ Events: events, Revision: 5, Time }]);
    return { Request: { ...Request, Revision, WithPrevKV: true }, Responses };
  };
  const rewrites = [2, 3, 4, 5].map((n) => {
    const PrevValue = { Value: { Value: `${n - 1}` }, ModRevision: n - 1, Version: n - 2 };
    return event("put", "k", { Value: `${n}` }, n, n === 2 ? {} : { IsCreate: false, PrevValue });
  });
  const writeRewrites = () =>
    write(
      1,
      "operations.json",
      operation(1, 1, 2, list, found(1)),
      ...[2, 3, 4, 5].map((n) => operation(1, 10 * n, 10 * n + 5, put("k", `${n}`), done(n))),
    );

  it("are valid, whichever parts of a key's life they have seen", () => {
    writeRewrites();
    const parts = [0, 1, 2, 3].flatMap((i) =>
      [1, 2, 3, 4].flatMap((j) => (i < j ? [from(i + 2, rewrites.slice(i, j))] : [])),
    );
    for (const one of parts)
      for (const other of parts) {
        write(2, "watch.json", one, other);
        expect(anomalies()).toEqual([]);
      }
  });

  it.each([0, 1, 2, 3])(
    "are invalid if event %i has the wrong create flag, whatever another watch says",
    (i) => {
      writeRewrites();
      const wrong = from(i + 2, [{ ...rewrites[i], IsCreate: i > 0 }]);
      for (const others of [[], [from(2, rewrites)]]) {
        write(2, "watch.json", wrong, ...others);
        expect(anomalies()).toContain("wrong create flag");
      }
    },
  );

  it("lack a create flag if it is false, unless the report has no flags at all", () => {
    write(
      1,
      "operations.json",
      operation(1, 1, 2, list, found(1)),
      ...[2, 3].map((n) => operation(1, 10 * n, 10 * n + 5, put(`k${n}`, "1"), done(n))),
    );
    const flagged = (...flags: readonly (true | undefined)[]) => {
      const events = flags.map((IsCreate, i) =>
        event("put", `k${i + 2}`, { Value: "1" }, i + 2, { IsCreate }),
      );
      write(2, "watch.json", from(2, events));
      return [anomalies(), verdictOf()?.notCompared?.map(({ why }) => why)];
    };
    expect(flagged(true, true)).toEqual([[], undefined]);
    expect(flagged(undefined, true)).toEqual([["wrong create flag"], undefined]);
    expect(flagged(undefined, undefined)).toEqual([[], ["the history does not record that"]]);
  });

  it.each([2, 3, 4])(
    "from now on must deliver what follows a first progress notification at %i",
    (Revision) => {
      writeRewrites();
      const progress = (Revision: number) => ({ IsProgressNotify: true, Revision, Time: 98 });
      const { Request, Responses } = from(0, rewrites.slice(3));
      write(2, "watch.json", { Request, Responses: [progress(Revision), ...Responses] });
      expect(new Set(anomalies())).toEqual(new Set(Revision < 4 ? ["missed event"] : []));
      write(2, "watch.json", { Request, Responses: [progress(Revision), progress(4)] });
      expect(verdictOf()?.anomalies.length).toBe(4 - Revision);
    },
  );

  it("are invalid if an event arrives before its write has begun", () => {
    writeRewrites();
    write(2, "watch.json", from(2, rewrites, 49));
    expect(anomalies()).toEqual(["revision did not grow", "phantom event"]);
  });

  const timedOut = { Error: "etcdserver: request timed out" };
  const revoke = lease("leaseRevoke", "LeaseRevoke");
  it.each([
    ["a revocation", "delete", [[revoke, { Revision: 3 }]]],
    [
      "a revocation that timed out, and a read",
      "delete",
      [
        [revoke, timedOut],
        [list, found(3)],
      ],
    ],
    [
      "a put that timed out, and a read",
      "put",
      [
        [put("k1", "2"), timedOut],
        [
          { ...list },
          { Range: { KVs: [{ Key: "k1", Value: { Value: "2" }, ModRevision: 3 }], Count: 1 }, Revision: 3 },
        ],
      ],
    ],
  ] as const)("must deliver a change that is known only from %s", (_, type, calls) => {
    const all = [
      [lease("leaseGrant", "LeaseGrant"), { Revision: 1 }],
      [put("k1", "1", 7), done(2)],
      ...calls,
      [put("k2", "3"), done(4)],
    ];
    write(
      1,
      "operations.json",
      ...all.map(([input, output], i) => operation(i, 10 * i, 10 * i + 5, input, output)),
    );
    const events = [
      event("put", "k1", { Value: "1" }, 2),
      event(type, "k1", { Value: "2" }, 3, { IsCreate: false }),
      event("put", "k2", { Value: "3" }, 4),
    ];
    const delivering = (...positions: number[]) => {
      write(2, "watch.json", watch([{ Events: positions.map((i) => events[i]), Revision: 4, Time: 99 }]));
      return anomalies();
    };
    expect([delivering(0, 1, 2), delivering(0), delivering(0, 2)]).toEqual([[], [], ["missed event"]]);
  });
});

it("calls the streams and watches of a finding by the folders of their clients", async () => {
  write(
    3,
    "operations.json",
    ...[2, 3, 4].map((n) => operation(7, 10 * n, 10 * n + 5, put("k", `${n}`), done(n))),
  );
  const events = [2, 4].map((n) => event("put", "k", { Value: `${n}` }, n, { IsCreate: n === 2 }));
  write(1, "watch.json", watch([{ Events: events, Revision: 4, Time: 50 }]));
  const { text } = await faultline("check", directory);
  expect(text).toMatch(/a watch of client-1 \(process 8\).*acknowledged to client-3 \(process 7\)/);
});

it("names only the clients that the report has on its page", async () => {
  write(
    3,
    "operations.json",
    ...[2, 3, 4].map((n) => operation(7, 10 * n, 10 * n + 5, put("k", `${n}`), done(n))),
  );
  const events = [2, 4].map((n) => event("put", "k", { Value: `${n}` }, n, { IsCreate: n === 2 }));
  write(1, "watch.json", watch([{ Events: events, Revision: 4, Time: 50 }]));
  const file = join(directory, "page.html");
  await faultline("check", directory, "--page", file);
  const page = readFileSync(file, "utf8");
  const data = extracted(page, "viewer-data", 1e6);
  expect(page).toContain("client-1 watches");
  expect(data).toMatchObject({ clients: { 7: "client-3", 8: "client-1" } });
  expect(page + JSON.stringify(data)).not.toMatch(/client [78]/i);
});
