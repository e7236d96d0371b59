import { describe, expect, it } from "vitest";
import { withoutData } from "../../checkers/details.ts";
import { Findings } from "../../checkers/findings.ts";
import { logsVerdict } from "../../cluster/services/log-patterns.ts";
import { withSignature } from "../../core/result.ts";
import { patternsFrom1 } from "../store/migrations/patterns.ts";
import { quoteIn } from "./last-words.ts";
import { isOfKind, Pattern } from "./pattern.ts";
import { isNamed, kindOf, violationsOf } from "./violation.ts";

type Row = [checker: string, name?: string, more?: object];

const kinds = (anomalies: Row[], ...crashes: object[]) => violations(anomalies, ...crashes).map(kindOf);

function violations(anomalies: Row[], ...crashes: object[]) {
  const result = {
    validity: "invalid",
    summary: "",
    nodeEnds: crashes.map((crash) => withSignature({ kind: "crash", node: "n1", reason: "E", ...crash })),
    verdicts: anomalies.map(([checker, name, more]) => ({
      checker,
      validity: "invalid",
      anomalies: name ? [{ name, explanation: "", guarantee: "", witness: [], ...more }] : [],
    })),
  };
  const history = { events: [], nemesis: [], client: [{ input: { to: "alice" }, output: ["bob"] }] };
  return violationsOf({ result, history } as never);
}

const logged = (node: string, ...messages: string[]): Row[] =>
  logsVerdict([
    { node, lines: 1, fatal: messages.map((msg) => JSON.stringify({ ts: 1, msg })) },
  ]).anomalies.map((each) => ["logs", each.name, each]);

describe("the violations of a run", () => {
  it("are all of its crashes, assertions and anomalies, also of a checker that names none", () => {
    const rows: Row[] = [
      ["assertions", "a"],
      ["invariants", "b"],
      ["set", "lost"],
      ["set", "lost"],
      ["mine"],
    ];
    const thrown = { reason: "TypeError: no entry 12", functions: ["apply", "tick"] };
    expect(kinds(rows, thrown, { node: "api-1" }, { node: "api-2" }, { node: "worker-1" })).toEqual([
      "crash: TypeError: no entry # in apply",
      "crash: E (api)",
      "crash: E (worker)",
      "assertions: a",
      "invariants: b",
      "set: lost",
      "mine: invalid",
    ]);
  });

  it("lack the outage after a crash, but no error before it", () => {
    const error: Row = ["errors", "server error", { guarantee: "liveness: errors", time: 2 }];
    expect([1, 3].map((time) => kinds([error], { time }).length)).toEqual([1, 2]);
    expect(kinds([["liveness", "no recovery"]], {})).toEqual(["crash: E"]);
  });

  it("lack what clients saw after the protocol broke, but not before", () => {
    const rows: Row[] = [
      ["watch", "gap", { time: 4 }],
      ["set", "lost", { time: 6 }],
    ];
    expect(kinds([...rows, ["raft-invariants", "x", { time: 5 }]])).toEqual([
      "watch: gap",
      "raft-invariants: x",
    ]);
  });

  it("name what has followed them, and take its size", () => {
    const lost: Row = ["set", "lost", { time: 6, facts: { affected: 4 } }];
    expect(violations([lost, ["raft-invariants", "x", { time: 5 }]])).toMatchObject([
      { consequences: ["set: lost"], size: { affected: 4 } },
    ]);
    expect(violations([["liveness", "no recovery"]], {})).toMatchObject([
      { consequences: ["liveness: no recovery"] },
    ]);
  });

  it("name each fatal log entry by its message, unless the node died of it", () => {
    const rows = [...logged("n1", "lost index 5", "unknown member"), ...logged("n2", "lost index 77")];
    expect(kinds(rows)).toEqual(["logs: lost index #", "logs: unknown member"]);
    expect(kinds(rows, {})).toEqual(["crash: E", "logs: lost index #"]);
  });

  it("have each fatal log entry, however long it is and however many came before", () => {
    const long = "the member cannot go on ".repeat(6);
    const errors = ["no space", "bad checksum"].map((error) =>
      JSON.stringify({ msg: "cannot apply", error }),
    );
    const fatal = [...errors, `${long}a`, `${long}at all`, ...Array(30).fill("full"), "corrupt"];
    const { anomalies } = logsVerdict([{ node: "n1", lines: 1, fatal }]);
    expect(kinds(anomalies.map((each) => ["logs", each.name, each]))).toHaveLength(6);
  });

  it("have each message of a check, however often another came before", () => {
    const findings = new Findings();
    const frequent = Array.from({ length: 500 }, (_, i) => `${i % 2 ? "alice" : "bob"} owes ${i}`);
    for (const [i, error] of [...frequent, "no stock", undefined].entries())
      findings.add("wrong", "", [i], () => "", { property: "p", f: "get", error });
    expect(kinds(findings.anomalies.map((each) => ["p", each.name, each]))).toEqual(
      ["get: # owes #", "get: no stock", "get"].map((detail) => `p: wrong (${detail})`),
    );
  });
});

it.each([
  [true, "the stock is -1", "the stock is 2.5"],
  [true, "lost: id-1", "lost: id-7, id-8, id-9, i…"],
  [true, "id-1 is lost", "id-1 is lost; id-2 is lost; id-3 is l…"],
  [true, "expected [] to equal [ 'x' ]", 'expected [{"ab":[true]}] to equal [ { cd: null }, { e…'],
  [true, "'red cup' is sold out", "'plate' is sold out"],
  [false, '"label" is missing', '"stock" is missing'],
  [false, "[label] wrong", "[stock] wrong"],
  [false, "[1] is not in [2]", "[1] is twice in [2]"],
  [false, "标签为空", "库存为负"],
  [false, "red cup", "plate"],
])("it is %s that %j and %j are one message", (isSame, a, b) => {
  const data = new Set(["red cup", "plate"]);
  expect(withoutData(a, data) === withoutData(b, data)).toBe(isSame);
});

it.each([
  ['Invariant violated: "p" does not hold for get: alice owes 5', [true, false, false]],
  ['Wrong final state: "p" does not hold: no stock', [false, true, false]],
  ['Invariant violated: "p" does not hold for get, which returned {"a": 1}', [false, false, true]],
  ['Invariant violated: "other" does not hold for get: no stock', [true, true, true]],
])("a pattern without a detail matches what its headline says: %s", (headline, matches) => {
  const [pattern] = patternsFrom1([Pattern.parse({ signature: "p: wrong" })], undefined, headline);
  const details = ["get: # owes #", "get: no stock", "get"];
  expect(details.map((detail) => isOfKind(pattern, { signature: "p: wrong", detail } as never))).toEqual(
    matches,
  );
});

const exited = (code: number, words: string): string => `ended by itself (exit code ${code}): ${words}`;
const LONG = "the buffer of metrics is full and nothing that was tried has made any room in it";

describe.each([
  [false, exited(1, "RuntimeError: buffer is full"), exited(1, "RuntimeError: data is corrupt")],
  [false, exited(3, "fatal: giving up"), exited(70, "fatal: giving up")],
  [false, exited(1, 'error: msg="buffer is full"'), exited(1, 'error: msg="data is corrupt"')],
  [false, exited(1, `fatal: ${LONG}`), exited(1, "fatal: the buffer of orders is full")],
  [false, "Error: fatal: buffer is full", "Error: fatal: buffer is full of holes"],
  [false, "Error: fatal: buffer is full", "Error: fatal"],
  [false, "Error: fatal", "Error: fatal: buffer is full"],
  [true, "Error: fatal: alice lacks 'cup' 12 in /a/b", "Error: fatal: bob lacks 'plate' a7f in /c/d"],
  [true, exited(1, `fatal: 5 ${LONG}`), exited(1, `fatal: 12345678 ${LONG}`)],
  [true, "ended by itself (signal SIGSEGV): GET: pay", "ended by itself (signal SIGSEGV): GET: refund"],
])("it is %s that the crashes %j and %j are one", (isSame, first, second) => {
  const [a, b] = [first, second].map((reason) => violations([], { node: "api-1", reason })[0]);

  it("as findings, though they are one to the shrinker", () => {
    expect(isOfKind(Pattern.parse({ signature: a.signature, detail: a.detail }), b)).toBe(isSame);
    expect(a.failure).toEqual(b.failure);
  });

  it("for the acceptance of an earlier release", () => {
    const headline = `Crash: api-1 ended with "${first.length > 100 ? `${first.slice(0, 99)}…` : first}" in die`;
    const [old] = patternsFrom1(
      [Pattern.parse({ signature: a.signature, detail: "api" })],
      undefined,
      headline,
    );
    expect([a, b].map((each) => isOfKind(old, each))).toEqual([true, isSame]);
  });
});

describe("a native crash", () => {
  const segfault = (line: string) => ({ node: "n1", reason: `ended by itself (signal SIGSEGV): ${line}` });
  const crashIn = (name: string, line: string) => {
    const signature = `ended by itself (signal SIGSEGV) in ${name}`;
    return violations([], { ...segfault(line), signal: "SIGSEGV", functions: [name], signature })[0];
  };
  const patternOf = ({ signature, detail }) => Pattern.parse({ signature, detail });

  it("goes by its top frame, and not by the last line of its log", () => {
    const pattern = patternOf(crashIn("apply", "now leader"));
    expect(isOfKind(pattern, crashIn("apply", "error: no peer"))).toBe(true);
    expect(isOfKind(pattern, crashIn("restore", "now leader"))).toBe(false);
  });

  it("is still the finding of a release that knew no stack", () => {
    const [old] = violations([], segfault("now leader"));
    expect(isOfKind(patternOf(old), crashIn("apply", "now leader"))).toBe(true);
    expect(isNamed(crashIn("apply", "now leader"), old.signature)).toBe(true);
  });
});

it("reads the reason of a crash back from its headline", () => {
  expect(quoteIn('Crash: api-1 ended with exit code 3: "giving up" in die')).toBe(exited(3, "giving up"));
});
