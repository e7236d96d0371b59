import { describe, expect, it } from "vitest";
import { Budget } from "../../core/checker.ts";
import { parseHistory, printHistory } from "../../core/history/notation.ts";
import { isolationChecker, talliesIn } from "./checker.ts";
import { PHENOMENA, type Phenomenon } from "./phenomena.ts";
import { parseStatement } from "./schedules.ts";
import type { StatementSignature } from "./statements.ts";

/**
 * A schedule with its results: r1[x]=0 read 0, w1[x]=7 wrote 7, s1=x0,y0 found two rows. A statement that ends in ! fails,
 * in ? times out, in … is pending until the same one follows with a leading +.
 */
function historyOf(schedule: string, key: string) {
  const lines = `b0 w0[x] w0[y] c0 b1 b2 ${schedule}`.split(" ").flatMap((word) => {
    const [, late, head = "", result, end] = /^(\+?)([^=!?…]+)(?:=([^!?…]*))?(.?)$/.exec(word) ?? [];
    const { transaction, call } = parseStatement(head, 10);
    const input = call.f === "write" && result !== undefined ? [call.value[0], Number(result)] : call.value;
    const rows = result
      ?.split(",")
      .filter(Boolean)
      .map((row) => [11 + "xyzu".indexOf(row[0] as string), Number(row[1])]);
    const output = { read: result, scan: JSON.stringify(rows) }[call.f as string] ?? "null";
    const line = (type: string, value: string) => `${transaction} ${type} ${call.f}("${key}") ${value}`;
    const given = JSON.stringify(input);
    const completion =
      end === "" ? line("ok", output) : line(end === "!" ? "fail" : "info", `${given} ! error`);
    return [...(late === "" ? [line("invoke", given)] : []), ...(end === "…" ? [] : [completion])];
  });
  return parseHistory<StatementSignature>(lines.join("\n"));
}

function check(
  phenomenon: Phenomenon,
  schedule: string,
  allow: Phenomenon[] = [],
  key = `${phenomenon.replaceAll(" ", "-")}#1`,
) {
  return isolationChecker({ phenomena: [phenomenon], allow }).check(historyOf(schedule, key), new Budget(0));
}

const textbook: [Phenomenon, string][] = [
  ["dirty write", "w1[x] w2[x] w2[y] c2 w1[y] c1 b3 r3[x]=2 r3[y]=1 c3"],
  ["dirty read", "w1[x] r2[x]=1 a1 c2"],
  ["dirty read", "w1[x] r2[x]=1 c2 c1!"],
  ["dirty read", "w1[x]=7 r2[x]=7 w1[x]=8 c1 c2"],
  ["dirty read", "w1[z] s2=x0,y0,z1 a1 c2"],
  ["non-repeatable read", "r1[x]=0 w2[x] c2 r1[x]=2 c1"],
  ["phantom", "s1=x0,y0 w2[z] c2 s1=x0,y0,z2 c1"],
  ["phantom", "s1=x0,y0 s1=x0 c1 c2"],
  ["lost update", "r1[x]=0 r2[x]=0 w2[x] c2 w1[x] c1"],
  ["read skew", "r1[x]=0 w2[x] w2[y] c2 r1[y]=2 c1"],
  ["read skew", "r1[z]=null w2[z] w2[y] c2 r1[y]=2 c1"],
  ["write skew", "r1[x]=0 r2[y]=0 w1[y] w2[x] c1 c2"],
  ["predicate write skew", "s1=x0,y0 s2=x0,y0 w1[z] w2[u] c1 c2"],
];

describe("the isolation checker", () => {
  it.each(textbook)("finds a %s, and nothing else, in %s", (phenomenon, schedule) => {
    const { validity, anomalies } = check(phenomenon, schedule, [], "any");
    expect([validity, anomalies.map(({ name }) => name)]).toEqual(["invalid", [phenomenon]]);
  });

  it("has a textbook history for every phenomenon", () => {
    expect(new Set(textbook.map(([name]) => name))).toEqual(new Set(PHENOMENA));
  });

  it("names the rows and the statements that prove a phantom", () => {
    expect(check("phantom", "s1=x0,y0 w2[z] c2 s1=x0,y0,z2 c1").anomalies).toMatchObject([
      {
        name: "phantom",
        guarantee: "snapshot-isolation",
        facts: { row: 13 },
        witness: [13, 15, 17, 19],
      },
    ]);
  });

  it.each([
    ["the writers took turns", "w1[x] w1[y] c1 w2[x] w2[y] c2 b3 r3[x]=2 r3[y]=2 c3"],
    ["the writers wrote different rows", "w1[y] w2[x] c2 c1 b3 r3[x]=2 r3[y]=1 c3"],
    ["the writer committed after all", "w1[x] r2[x]=1 c1 c2"],
    ["the writer may have committed", "w1[x] r2[x]=1 c1? c2"],
    ["the writer is still open", "w1[x] r2[x]=1 c2"],
    ["the reader was aborted", "w1[x] r2[x]=1 a1 c2!"],
    ["a transaction reads its own write", "r1[x]=0 w1[x] r1[x]=1 c1 c2"],
    ["a scan finds the transaction's own insert", "s1=x0,y0 w1[z] s1=x0,y0,z1 c1 c2"],
    ["the scans are of two transactions", "s1=x0,y0 c1 w2[z] c2 b3 s3=x0,y0,z2 c3"],
    ["the second update saw the first", "r2[x]=0 w2[x] c2 r1[x]=2 w1[x] c1"],
    ["one update was blind", "r1[x]=0 w1[x] c1 w2[x] c2"],
    ["the writer did not touch the older row", "r1[x]=0 w2[y] c2 r1[y]=2 c1"],
    ["only one read what the other wrote", "r1[x]=0 r2[x]=0 w1[y] w2[x] c1 c2"],
    ["the second scan found the first insert", "s1=x0,y0 w1[z] c1 s2=x0,y0,z1 w2[u] c2"],
  ])("finds nothing if %s", (_, schedule) => {
    expect(check("phantom", schedule, [], "any")).toMatchObject({ validity: "unknown", anomalies: [] });
  });

  it.each([
    ["isolated", "phantom", "s1=x0,y0 w2[z] c2 s1=x0,y0 c1"],
    ["blocked", "phantom", "s1=x0,y0 w2[z]… s1=x0,y0 c1 +w2[z] c2"],
    ["aborted", "lost update", "r1[x]=0 r2[x]=0 w2[x] c2 w1[x]!"],
    ["aborted", "write skew", "r1[x]=0 r2[y]=0 w1[y] w2[x] c1 c2!"],
    ["aborted", "write skew", "r1[x]=0 r2[y]=0 w1[y]… w2[x]! +w1[y] c1"],
  ] as const)("counts as %s: %s, %s", (prevention, phenomenon, schedule) => {
    const verdict = check(phenomenon, schedule);
    expect(verdict).toMatchObject({ validity: "valid", checked: 1 });
    expect(talliesIn([verdict])?.[phenomenon]).toMatchObject({ occurred: 0, [prevention]: 1 });
  });

  it.each([
    ["the insert timed out", "s1=x0,y0 w2[z]? s1=x0,y0 c1"],
    ["a commit has no response", "s1=x0,y0 w2[z] c2? s1=x0,y0 c1"],
    ["both were aborted", "s1=x0,y0 w2[z]! s1!"],
    ["the insert was merely late", "s1=x0,y0 w2[z]… s1=x0,y0 +w2[z] c2 c1"],
    ["the scans find nothing at all", "s1= w2[z] c2 s1= c1"],
    ["the second scan is missing", "s1=x0,y0 w2[z] c2 c1"],
    ["the history ends early", "s1=x0,y0 w2[z] c2"],
  ])("does not count a phantom as prevented if %s", (_, schedule) => {
    expect(check("phantom", schedule)).toMatchObject({ validity: "unknown", checked: 0, anomalies: [] });
  });

  it("is unknown while one phenomenon was not exercised", () => {
    const history = historyOf("s1=x0,y0 w2[z] c2 s1=x0,y0 c1", "phantom#1");
    const verdict = isolationChecker({ phenomena: ["phantom", "read skew"], allow: [] }).check(
      history,
      new Budget(0),
    );
    expect(verdict).toMatchObject({ validity: "unknown", reason: "not exercised: read skew" });
  });

  it("counts what is allowed, and is valid", () => {
    const verdict = check("dirty read", "w1[x] r2[x]=1 a1 c2", ["dirty read"]);
    expect(verdict).toMatchObject({
      validity: "valid",
      reason: expect.stringContaining("allowed: dirty read"),
    });
    expect(talliesIn([verdict])).toMatchObject({ "dirty read": { allowed: true, occurred: 1 } });
  });

  it("never allows a value that nobody wrote", () => {
    const { anomalies } = check("dirty read", "w1[x] r2[x]=9 a1 c2", [...PHENOMENA]);
    expect(anomalies).toMatchObject([{ name: "garbage read" }]);
  });
});

it.each<[string, string, Phenomenon[], string[]]>([
  ["w1[x] c1", "[11,1]", [], []],
  ["w1[x] c1?", "[11,1]", [], []],
  ["w1[x] c1", "[19,666]", [...PHENOMENA], ["garbage read"]],
  ["w1[x] c1!", "[11,1]", [], ["dirty read"]],
  ["w1[x] a1", "[11,1]", ["dirty read"], ["dirty read"]],
  ["w1[x] a1?", "[11,1]", ["dirty read"], []],
])("after %s, a last scan with the row %s, if %j are allowed, shows %j", (schedule, row, allow, names) => {
  const scan = `9 invoke begin\n9 ok begin\n9 invoke scan [0,20]\n9 ok scan [${row}]\n9 invoke commit\n9 ok commit`;
  const history = parseHistory<StatementSignature>(`${printHistory(historyOf(schedule, "a"))}\n${scan}`);
  const { anomalies } = isolationChecker({ phenomena: [], allow }).check(history, new Budget(0));
  expect(anomalies.map(({ name }) => name)).toEqual(names);
});
