import { expect, it } from "vitest";
import { Findings } from "./findings.ts";

it("counts in words that fit one as well as many", () => {
  const findings = new Findings();
  expect(findings.verdict("any", 1, "watches").reason).toBe("nothing wrong; watches checked: 1");
  findings.add("missed event", "reliable", [3], () => "it never came");
  expect(findings.verdict("any", 2, "watches").reason).toBe("found missed event (1); watches checked: 2");
});

it("looks for a proof only as long as it is told", () => {
  const findings = new Findings();
  let sought = 0;
  for (let i = 0; i < 100; i++)
    findings.addLazily("missed event", "reliable", () => ({ witness: [i], explanation: `${sought++}` }));
  expect(sought).toBe(findings.anomalies.length);
  expect(findings.counts).toEqual({ "missed event": 100 });
});

it("keeps an anomaly whose explanation fails", () => {
  const findings = new Findings();
  findings.add("lost element", "set", [3], () => {
    throw new TypeError("oops");
  });
  expect(findings.verdict("set", 1, "reads")).toMatchObject({
    validity: "invalid",
    anomalies: [{ witness: [3], explanation: "Could not make the explanation: oops" }],
  });
});
