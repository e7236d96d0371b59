import { expect, it } from "vitest";
import { parseHistory } from "../../core/history/notation.ts";
import { sqlRequest } from "../../protocols/wire/sql.ts";
import { storyOf } from "../explain/story.ts";
import { exchange, served, site } from "../testdata/calls.ts";
import { event } from "../testdata/trace.ts";
import { routeWithin } from "./focus.ts";
import { accountTable } from "./table.ts";
import { accountLines, lesserSteps } from "./text.ts";

function found(lines, anomaly, run = {}, result = {}) {
  const history = parseHistory(lines.join("\n"));
  const culprit = history.client.at(-1)?.completeIndex;
  const whole = { name: "wrong", guarantee: "", explanation: "", witness: [culprit], ...anomaly };
  const verdicts = [{ checker: "check", validity: "invalid", anomalies: [whole] }];
  const plan = { services: {}, script: [] };
  return storyOf({
    plan,
    history,
    trace: [],
    messages: [],
    ...run,
    result: { verdicts, nodeEnds: [], ...result },
  });
}

const LOST = ["0ms nemesis invoke start-lost-reply {}", '0ms nemesis ok start-lost-reply {"nth":"1"}'];
const LIKE = ["10ms 0@api-1 invoke like", "900ms 0@api-1 ok like"];
const READ = ["1s 0@api-1 invoke read", "2s 0@api-1 ok read 2"];
const TWICE = { facts: { path: "likes", actual: 2, expected: [1] } };
const UPDATE = 'update "posts" set n = n + $1 [$1 = 1]';
const HUNG = { name: "no recovery", guarantee: "liveness" };

it("shows the call that a fault hit, its retry, their lines, and the result beside the expected one", () => {
  const messages = served(11, 900, [20, UPDATE, "UPDATE 1", true], [30, UPDATE, "UPDATE 1"]);
  expect(accountLines(found([...LOST, ...LIKE, ...READ], TWICE, { messages }))).toEqual([
    "! 1  like  update posts set n = n + 1  db.ts:5 ← posts.ts:34  UPDATE 1; the reply is lost",
    "  2        update posts set n = n + 1  db.ts:5 ← posts.ts:34  UPDATE 1",
    "  3        succeeds",
    "✗ 4  read  likes: 2; expected 1",
  ]);
});

it("keeps those rows among hundreds of calls, and leaves out a worker's polls", () => {
  const reads = Array.from({ length: 200 }, (_, i) => [30 + 4 * i, `select ${i}`, "SELECT 0"]);
  const polls = reads.flatMap(([ms]) =>
    exchange("api-1", "db-1", ms, "delete from jobs", "DELETE 2", ms + 3, { serves: null }),
  );
  const messages = [
    ...polls,
    ...served(11, 900, [20, UPDATE, "UPDATE 1", true], ...reads, [880, UPDATE, "UPDATE 1"]),
  ];
  const lines = accountLines(found([...LOST, ...LIKE, ...READ], TWICE, { messages }));
  expect(lines.length).toBeLessThanOrEqual(12);
  expect(lines.join("\n")).toMatch(/reply is lost.*update posts.*expected 1.*steps are left out/s);
  expect(lines.join()).not.toContain("jobs");
});

it("offers the least important steps first for leaving out, and keeps the line that names a caller", () => {
  const call = (who, rank, role) => ({ who, rank, role, text: "", outcome: "ok" });
  const steps = [
    call("a", 4),
    call("a", 2),
    call("a", 3.5),
    call("b", 3),
    call("c", 4),
    call("c", 0, "fault"),
    call("d", 0, "wrong"),
  ];
  expect(lesserSteps({ steps })).toEqual([0, 1, 3, 2]);
});

it("gives no call to an operation by its time alone, but by a line that is known to serve requests", () => {
  const [own] = served(11, 900, [20, UPDATE, "UPDATE 1"]).slice(2);
  const messages = [
    ...served(11, 900, [20, UPDATE, "UPDATE 1"]),
    ...exchange("api-1", "db-1", 30, "delete from holds", "DELETE 1", 33, { site: site("sweep.py", 3) }),
    ...exchange("api-1", "db-1", 40, "delete from jobs", "DELETE 1", 43),
    ...exchange("api-1", "db-1", 50, UPDATE, "UPDATE 1", 53, { site: own.site }),
  ];
  const { steps } = found([...LIKE, ...READ], TWICE, { messages });
  expect(steps.flatMap(({ who, outcome }) => (outcome ? who : []))).toEqual([
    "like",
    "api-1",
    "api-1",
    "like",
  ]);
});

it("shows the work in the background that touches an operation's rows, however often it runs", () => {
  const polls = [100, 300, 500, 700, 950, 2_100].flatMap((ms) =>
    [
      "update posts set n = 0 where id = 1",
      "update posts set n = 0 where id = 2",
      "delete from jobs",
    ].flatMap((what, i) => exchange("api-1", "db-1", ms + i, what, "UPDATE 1", ms + 9, { serves: null })),
  );
  const messages = [...polls, ...served(11, 900, [20, `update posts set n = 2 where id = 1`, "UPDATE 1"])];
  const { steps } = found([...LIKE, ...READ], TWICE, { messages });
  expect(
    steps.flatMap(({ who, text, time, outcome }) => (outcome ? `${time / 1e6} ${who}: ${text}` : [])),
  ).toEqual([
    "20 like: update posts set n = 2 where id = 1",
    "950 api-1: update posts set n = 0 where id = 1",
  ]);
});

it("names the read of a wrong end state, which is not the last one", () => {
  const reads = ["/routes", "/table"].flatMap((path, i) =>
    ["api-1", "api-2"].flatMap((node) =>
      exchange("clients", node, 5_000 + 10 * i, `GET ${path}`, "200", 5_005 + 10 * i),
    ),
  );
  const facts = { replica: "api-1", limitNs: 60e9, readAt: 5_005e6 };
  const lines = [...LIKE, "4s nemesis invoke probe"];
  const anomaly = { guarantee: "end state", witness: [2], time: 5_015e6, facts };
  const { steps } = found(lines, anomaly, { messages: reads });
  expect(steps.at(-1)).toMatchObject({ role: "wrong", exchange: reads[0].decoded.exchange });
});

it("says how long after the last operation a timer's call comes", () => {
  const sweep = exchange("api-1", "db-1", 600_000, "delete from holds", "DELETE 1", 600_003, {
    serves: null,
  });
  const read = ["700s 0@api-1 invoke read", "701s 0@api-1 ok read 2"];
  const lines = accountLines(found([...LIKE, ...read], TWICE, { messages: sweep }));
  expect(lines.join("\n")).toMatch(/delete from holds.*DELETE 1; 10.0 min after like/);
});

it("gives each call of a race to its operation", () => {
  const race = [LIKE[0], "11ms 1@api-1 invoke like", "100ms 1@api-1 ok like", LIKE[1]];
  const both = (read, write) => [
    [read, "select n", "0"],
    [write, UPDATE, "UPDATE 1"],
  ];
  const messages = [...served(13, 900, ...both(20, 200)), ...served(12, 100, ...both(30, 40))];
  const { steps: rows } = found([...race, ...READ], TWICE, { messages });
  expect(rows.flatMap(({ who, outcome }) => (outcome ? who.at(-1) : [])).join("")).toBe("1221");
});

it("does so for a handler's calls whose request is not known, while one operation is held up", () => {
  const race = [LIKE[0], "50ms 1@api-1 invoke like", "100ms 1@api-1 ok like", LIKE[1]];
  const messages = [
    [20, 400],
    [60, 63],
    [70, 73],
    [410, 413],
  ].flatMap(([ms, end]) => exchange("api-1", "db-1", ms, UPDATE, "UPDATE 1", end, { isAsked: true }));
  const { steps: rows } = found([...race, ...READ], TWICE, { messages });
  expect(rows.filter(({ who, outcome }) => outcome && who === "like #2")).toHaveLength(2);
});

it("quotes the error of a service that no longer serves, and the line at which it waits", () => {
  const lines = [
    { wall: 1500, text: "timeout exceeded <b>" },
    { wall: 1600, text: "[INFO] no error" },
  ];
  const [request] = exchange("clients", "api-1", 1001, "GET /", "", null, { waitsAt: site("db.ts", 4) });
  const run = {
    trace: [event(0, "tester", "began", { wall: 0 })],
    logs: [{ node: "api-1", lines }],
    messages: [request],
  };
  const account = found([...LOST, READ[0], "2s 0@api-1 fail read ! timed out"], HUNG, run);
  expect(accountLines(account).join()).toMatch(/logs: timeout exceeded <b>.*db\.ts:4 +never returns.*fails/);
  expect(JSON.stringify(accountTable(account))).toContain("exceeded &lt;b");
});

it("quotes the last error of a node that has refused everything since, and one of the refusals", () => {
  const refusals = [1, 2, 3, 8].flatMap((s) => [
    `${s}s 0@api-1 invoke read`,
    `${s}001ms 0@api-1 fail read ! refused`,
  ]);
  const textAfter = (wall) => {
    const logs = [{ node: "api-1", lines: [{ wall, text: "OperationalError: gone" }] }];
    const run = { trace: [event(0, "tester", "began", { wall: 0 })], logs };
    return found([...LIKE, ...refusals], HUNG, run).steps.map(({ text }) => text);
  };
  const failures = ["fails: refused", "fails: refused, with no fault active"];
  expect(textAfter(950)).toEqual(["succeeds", "logs: OperationalError: gone", ...failures]);
  expect(textAfter(500)).toEqual(["succeeds", ...failures]);
});

it("leaves out another operation's call that arrived after the failure", () => {
  const lines = [LIKE[0], "20ms 1@api-1 invoke read", "50ms 1@api-1 fail read ! 500", LIKE[1]];
  const messages = served(11, 900, [30, "select early", "0"], [49.5, "select late", "0"]);
  const { steps: rows } = found(lines, { witness: [2] }, { messages });
  expect(rows.flatMap(({ text, outcome }) => (outcome ? text : []))).toEqual(["select early"]);
});

it("leaves out what the replicas of a dependency ask each other", () => {
  const messages = ["db", "api"].flatMap((name) =>
    exchange(`${name}-1`, `${name}-2`, 950, `GET /${name}`, "200", 953),
  );
  const { steps: rows } = found([...LIKE, ...READ], TWICE, { messages });
  expect(rows.flatMap(({ text, outcome }) => (outcome ? text : []))).toEqual(["GET /api"]);
});

it("heads a crash as one, with the user's own frame", () => {
  const stack = ["Client.query (node_modules/pg/client.js:1:1)", "async load (src/db.ts:7:3)"];
  const nodeEnds = [{ kind: "crash", node: "api-1", time: 5e8, reason: "Error: gone", stack }];
  const account = found([...LOST, ...READ], HUNG, {}, { nodeEnds });
  expect([account.title, accountLines(account).at(-1)]).toEqual([
    "Crash",
    "✗ 2  api-1  crashes: Error: gone  src/db.ts:7",
  ]);
});

it("states only what experiments have decided", () => {
  const note = (failed) => {
    const faults = [
      { fault: "kill", isNeeded: failed > 0, with: { runs: 5, failed }, without: { runs: 5, failed: 0 } },
    ];
    const cause = { failure: { checker: "check", anomaly: "wrong" }, faults, removed: ["pause"] };
    return found([...LOST, ...READ], TWICE, {}, { cause }).note;
  };
  expect([note(0), note(5)]).toEqual(["", expect.stringMatching(/^Needs kill[^.]*\.$/)]);
});

it("leaves out an ORM's prefixes, and the first segments of a long route", () => {
  const messages = served(11, 900, [
    20,
    'DELETE FROM "public"."Post" WHERE "Post"."id" = 1',
    "DELETE 1",
    true,
  ]);
  const [row] = found([...LOST, ...LIKE, ...READ], TWICE, { messages }).steps;
  expect(row.text).toBe("DELETE FROM Post WHERE id = 1");
  expect(routeWithin("POST /api/articles/{id}/like", 22)).toBe("POST …/{id}/like");
});

it("gives a call without a line to the operation of its transaction, and shows its table", () => {
  const race = [LIKE[0], "50ms 1@api-1 invoke like", "100ms 0@api-1 ok like", "900ms 1@api-1 ok like"];
  const { text } = sqlRequest("postgres", `select ${"a, ".repeat(200)}b from posts where id = $1`, ["1"]);
  const messages = [
    [20, 60, 70],
    [55, 80, 200],
  ].flatMap((times, i) =>
    ["begin", text, "commit"]
      .flatMap((what, step) =>
        exchange("api-1", "db-1", times[step], what, "OK", times[step] + 3, {
          isAsked: step === 0 || undefined,
        }),
      )
      .map((message) => ({ ...message, connection: i })),
  );
  const { steps: rows } = found([...race, ...READ], TWICE, { messages });
  const selects = rows.filter((row) => row.text === "select … from posts where id = 1");
  expect(selects.map(({ who }) => who)).toEqual(["like #1", "like #2"]);
});

it("prefers the program's own line to the error of a library", () => {
  const library = '{"level":"warn","logger":"etcd-client","msg":"retrying of unary invoker failed"}';
  const lines = [
    { wall: 1400, text: "giving up" },
    ...[1, 2, 3, 4].map((n) => ({ wall: 1450, text: `request ${n} took ${n} ms` })),
    { wall: 1500, text: library },
  ];
  const run = { trace: [event(0, "tester", "began", { wall: 0 })], logs: [{ node: "api-1", lines }] };
  const { steps } = found([...LOST, READ[0], "2s 0@api-1 fail read ! 503"], HUNG, run);
  const logged = steps.filter(({ text }) => text.startsWith("logs: ")).sort((a, b) => a.rank - b.rank);
  expect(logged.map(({ text }) => text)).toEqual(["logs: giving up", expect.stringContaining("retrying")]);
});

it("leaves out the reads that look like the wrong one", () => {
  const reads = [1, 2, 3].flatMap((s) => [`${s}s 0@api-1 invoke read`, `${s}s 0@api-1 ok read 2`]);
  expect(found([...LIKE, ...reads], TWICE).steps.map(({ who }) => who)).toEqual(["like", "read"]);
});

const injected = (second, fault, did = { nodes: ["db-1"] }) => [
  `${second}s nemesis invoke start-${fault} {}`,
  `${second}s nemesis ok start-${fault} ${JSON.stringify(did)}`,
  `${second + 1}s nemesis invoke heal-${fault}`,
  `${second + 1}s nemesis ok heal-${fault} {"hits":1}`,
];

it.each([
  ["a service", { services: {} }],
  ["a cluster", {}],
])("names a restore, and the fault that experiments need, long before the failure of %s", (_, plan) => {
  const later = [58, 60, 62, 64].flatMap((second) => injected(second, "slowdown"));
  const stepsAfter = (fault, cause?) =>
    found(
      [...injected(1, fault), ...later, "66s 0@api-1 invoke read", "67s 0@api-1 ok read 2"],
      TWICE,
      { plan },
      { cause },
    )
      .steps.map(({ text }) => text)
      .join();
  const faults = [
    { fault: "compact", isNeeded: true, with: { runs: 5, failed: 5 }, without: { runs: 5, failed: 0 } },
  ];
  expect(stepsAfter("restore")).toContain("restore");
  expect(stepsAfter("compact")).not.toContain("compact");
  expect(
    stepsAfter("compact", { failure: { checker: "check", anomaly: "wrong" }, faults, removed: [] }),
  ).toContain("compact");
});

it("leaves out the polls of clients and workers, although their results change", () => {
  const seconds = [1, 2, 3, 4];
  const polls = seconds.flatMap((s) => [`${s}s 0@api-1 invoke count`, `${s}010ms 0@api-1 ok count ${s}`]);
  const stepsWith = (method) => {
    const messages = seconds.flatMap((s) => [
      ...exchange("clients", "api-1", s * 1e3, `${method} /count`, "200", s * 1e3 + 10),
      ...exchange("api-1", "db-1", s * 1e3 + 500, "select now()", `${s}`, s * 1e3 + 503, { serves: null }),
    ]);
    const lines = [...LIKE, ...polls, "6s 0@api-1 invoke read", "7s 0@api-1 ok read 2"];
    return found(lines, TWICE, { messages }).steps.map(({ who }) => who);
  };
  expect(stepsWith("GET")).toEqual(["like", "read"]);
  expect(stepsWith("POST")).toEqual(["like", ...seconds.map(() => "count"), "read"]);
});

it("shows where a node that responds from memory has last read, with the end of a long path", () => {
  const list = (to, ms) =>
    exchange("api-1", to, ms, "GET /api/v1/namespaces/default/configmaps?a=0", "200 OK", ms + 3, {
      serves: null,
    }).map((message) => ({ ...message, decoded: { ...message.decoded, protocol: "http" } }));
  const linesWith = (...queries) => {
    const messages = [...list("db-1", 100), ...list("db-2", 200), ...served(1_001, 2_000, ...queries)];
    return accountLines(found(READ, TWICE, { messages })).join("\n");
  };
  expect(linesWith()).toMatch(/^ {2}1 {2}api-1 {2}to db-2: GET …\S*\/configmaps\?a=0 {2}200 OK\n✗ 2/);
  expect(linesWith([1_100, "select 1", "SELECT 1"])).not.toContain("GET");
});
