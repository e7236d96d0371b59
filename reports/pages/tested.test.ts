import { expect, it } from "vitest";
import { History } from "../../core/history/history.ts";
import { NEMESIS } from "../../core/history/op.ts";
import { parsePlan } from "../../systems/plan.ts";
import { textOf } from "../html/html.ts";
import { testedSummary } from "./tested.ts";

const logOf = (node: string, ...texts: string[]) => ({
  node,
  lines: texts.map((text) => ({ wall: 0, text })),
});

it("has the versions that servers have logged, and the share of probes in a check", () => {
  const logs = [
    logOf(
      "n1",
      "I | etcdmain: etcd Version: 3.4.23",
      '{"msg":"starting an etcd server","etcd-version":"3.5.16"}',
    ),
    logOf("n2", "I | etcdmain: etcd Version: 3.4.23"),
    logOf("db-1", "[1] LOG:  starting PostgreSQL 15.8 (Debian 15.8-0+deb12u1) on x86_64"),
    logOf("api-1", "connected to PostgreSQL 9.6"),
  ];
  const verdicts = [{ checker: "positive", validity: "valid", checked: 30, evidence: { probes: 5 } }];
  const run = { plan: parsePlan({}), logs, result: { verdicts, faults: [] } };
  const text = textOf(testedSummary(run, { repeat: "" }, String).text);
  expect(text).toContain("n1, n2etcd 3.4.23n1etcd 3.5.16db-1PostgreSQL 15.8");
  expect(text).not.toContain("9.6");
  expect(text).toContain("30 checked, 5 of them from probes");
});

it.each([
  [{ probability: 0.001 }, /×1, with a chance of delaying each sync$/],
  [{}, /×1, 1 visible effect$/],
])("counts the effects of disk-slow with %j only if each hit is one", (given, wanted) => {
  const value = { latencyMs: 100, nodes: ["n1"], ...given };
  const history = new History(
    ["invoke", "ok"].map((type, index) => ({
      index,
      time: index,
      process: NEMESIS,
      type,
      f: "start-disk-slow",
      value,
    })),
  );
  const result = { verdicts: [], faults: [{ fault: "disk-slow", starts: 1, hits: 1 }] };
  const page = testedSummary({ plan: parsePlan({}), history, result }, { repeat: "" }, String);
  expect(textOf(page.text).trim()).toMatch(wanted);
});
