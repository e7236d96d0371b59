import { describe, expect, it } from "vitest";
import { Budget } from "../../core/checker.ts";
import { parseHistory } from "../../core/history/notation.ts";
import { liveness } from "./liveness.ts";

function check(text: string) {
  return liveness.check(parseHistory(text), new Budget(0));
}
const healed = `
  10s nemesis invoke heal-core
  11s nemesis ok     heal-core {"core": ["n1", "n2"], "bound": 20000000000, "recovered": 1000000000}
  12s nemesis invoke heal-all
  13s nemesis ok     heal-all {"nodes": ["n1", "n2", "n3"], "bound": 20000000000, "recovered": 500000000}`;

describe("liveness", () => {
  it("accepts a system that serves again after each heal", () => {
    const verdict = check(`${healed}
      14s 0 invoke read
      14s 0 ok     read 1`);
    expect(verdict).toMatchObject({ validity: "valid", checked: 3, anomalies: [] });
    expect(verdict.evidence).toEqual({
      "heal-core": { recovered: 1_000_000_000 },
      "heal-all": { recovered: 500_000_000 },
    });
    expect(check(healed)).toMatchObject({
      validity: "valid",
      reason: expect.stringContaining("no operation"),
    });
  });

  it.each(["heal-core", "heal-all"])("rejects a system that does not recover after %s", (heal) => {
    const broken = healed.replace(new RegExp(`(ok +${heal} .*"recovered": )\\d+`), "$1null");
    const witness = heal === "heal-core" ? [0, 1] : [2, 3];
    expect(check(broken)).toMatchObject({
      validity: "invalid",
      anomalies: [{ name: "no recovery", witness }],
    });
  });

  it("does not reject a system that served nothing even without a fault", () => {
    const broken = healed.replace("500000000}", "null}");
    const [failed, served] = ["info read ! timed out", "ok read 1"].map(
      (end) => `1s 0 invoke read\n1s 0 ${end}\n`,
    );
    const fault = "0s nemesis invoke start-kill\n0s nemesis ok start-kill\n";
    expect(check(failed + broken).validity).toBe("unknown");
    expect(check(served + failed + broken).validity).toBe("invalid");
    expect(check(fault + failed + broken).validity).toBe("invalid");
  });

  it("lets a follower refuse late reads only if it has refused them all, and another node serves them", () => {
    const read = (time: string, who: string, outcome: string) =>
      `\n${time} ${who} invoke read\n${time} ${who} ${outcome}`;
    const [served, late] = [
      read("14s", "0@n1", "ok read 1"),
      read("50s", "1@n2", "fail read ! not the leader"),
    ];
    const refused = read("20s", "1@n2", "fail read ! not the leader") + late;
    const histories = [served + refused, refused, served + read("14s", "1@n2", "ok read 1") + refused];
    expect(histories.map((text) => check(healed + text).validity)).toEqual(["valid", "invalid", "invalid"]);
  });

  it("names who does not serve, if the history tells", () => {
    const told = (more: string) =>
      check(healed.replace("13s", "33s").replace('"recovered": 500000000', `"recovered": null${more}`))
        .anomalies[0]?.explanation;
    expect(told(', "unserving": ["n1", "n3"]')).toContain(
      "by 13.000 s every fault had been healed, but 20.000 s later n1, n3 did not serve.",
    );
    expect(told("")).toContain("raise --timeout");
    expect(told("")).toContain(
      "by 13.000 s every fault had been healed, but 20.000 s later not all nodes served.",
    );
  });

  it("asks nothing of operations before everything was healed", () => {
    const verdict = check(`
      1s 0 invoke read
      9s 0 fail   read ! UNAVAILABLE
      1s 1 invoke write 1 ${healed}
      40s 1 info write 1 ! timeout`);
    expect(verdict.validity).toBe("valid");
  });

  /** Each attempt is a second, a node, and "+" for a success or "-" for a failure. A key may follow. */
  function attempts(text: string, end = "") {
    const lines = text.split(" ").map((attempt) => {
      const [, second, node, outcome, key] = /(\d+)n(\d)([+-])(\w*)/.exec(attempt) as RegExpExecArray;
      const [who, read] = [`${second}s ${node}@n${node}`, key ? `read(${key})` : "read"];
      return `${who} invoke ${read}\n${who} ${outcome === "+" ? `ok ${read} 1` : `fail ${read} ! timed out`}`;
    });
    return check([healed, ...lines, end].join("\n"));
  }

  it.each([
    ["fails within the bound", "14n1+ 32n1-", "valid"],
    ["fails once, long after the heal", "14n1+ 140n1- 141n1+", "valid"],
    ["fails now and then for longer than the bound", "14n1- 20n1+ 30n1- 40n1+ 50n1- 60n1+", "valid"],
    ["is first tried after the bound, and fails for less than the bound", "90n1- 109n1- 110n1+", "valid"],
    ["ends with failures that last for less than the bound", "14n1+ 90n1- 109n1-", "unknown"],
    ["keeps failing from the heal on", "14n1- 24n1- 34n1-", "invalid"],
    ["keeps failing for the bound, and then recovers", "14n1+ 90n1- 110n1- 111n1+", "invalid"],
    ["keeps failing on one node after another", "14n1- 24n2- 34n3-", "invalid"],
    ["keeps failing on one node", "14n1- 24n2+ 34n1-", "invalid"],
    ["keeps failing for one key", "14n1-a 24n1+b 34n1-a 35n1+b", "invalid"],
  ])("an operation that %s (%s) is %s", (_, text, validity) => {
    expect(attempts(text).validity).toBe(validity);
  });

  it("leaves a last failure to the probes", () => {
    const probe = `91s nemesis invoke probe
      92s nemesis ok probe {"bound": 20000000000, "pairs": 1, "unserved": []}`;
    expect(attempts("14n1+ 90n1-", probe).validity).toBe("valid");
    expect(attempts("14n1- 34n1-", probe).anomalies).toMatchObject([
      { name: "no progress", witness: [3, 6, 7] },
    ]);
  });

  it("tells a missing API from one that has stopped serving", () => {
    const refused = `${healed}
      40s 0 invoke read
      40s 0 fail   read ! UNIMPLEMENTED: no method /v3lockpb.Lock/Lock
      41s 0 invoke release
      41s 0 fail   release ! not holding
      60s 0 invoke read
      60s 0 fail   read ! UNIMPLEMENTED: no method /v3lockpb.Lock/Lock`;
    expect(check(refused)).toMatchObject({
      validity: "unknown",
      reason: expect.stringContaining("lacks an API"),
    });
    expect(check(`0s 1 invoke read\n0s 1 ok read 1\n${refused}`).validity).toBe("invalid");
  });

  it("rejects an answer that takes longer than the bound, or never comes", () => {
    const late = check(`${healed}
      14s 0 invoke read
      35s 0 ok     read 1`);
    expect(late).toMatchObject({
      validity: "invalid",
      anomalies: [{ name: "no progress", witness: [3, 4, 5] }],
    });
    const open = check(`${healed}
      14s 0 invoke read`);
    expect(open).toMatchObject({
      validity: "invalid",
      anomalies: [{ name: "no progress", witness: [3, 4] }],
    });
  });

  it("is unknown if nothing was healed, or nothing had to succeed and nothing did", () => {
    expect(check("0 invoke read\n0 ok read 1").validity).toBe("unknown");
    const verdict = check(`${healed}
      14s 0 invoke read
      14s 0 fail   read ! UNAVAILABLE`);
    expect(verdict.validity).toBe("unknown");
  });
});

it("names the error of the last readiness probe of a node that did not serve", () => {
  const history = parseHistory(`1s nemesis invoke heal-all
    61s nemesis ok heal-all {"bound":60000000000,"recovered":null,"unserving":["n1"],"probeError":"500 no table"}`);
  expect(liveness.check(history, new Budget(0)).anomalies[0]).toMatchObject({
    explanation: expect.stringContaining("n1 did not serve; the last readiness probe failed: 500 no table"),
    facts: { lastError: "500 no table" },
  });
});
