import { expect, it } from "vitest";
import { History } from "../../../core/history/history.ts";
import { parseHistory } from "../../../core/history/notation.ts";
import { NEMESIS } from "../../../core/history/op.ts";
import { CONCLUDE } from "../../../core/plan.ts";
import { SECOND } from "../../../core/runtime/runtime.ts";
import { parsePlan } from "../../../systems/plan.ts";
import { focus } from "./focus.ts";
import { shrink } from "./shrink.ts";
import { Shrinking } from "./shrinking.ts";

it("takes out the writes after the one that the final state lacks", async () => {
  const adds = Array.from({ length: 20 }, (_, value) => ({ at: value, thread: 0, f: "add", value }));
  const plan = parsePlan({ script: [...adds, { at: 20, f: CONCLUDE, value: null }] });
  const failure = { checker: "set", anomaly: "lost element" };
  // The third add is lost if the two before it were made.
  const run = async ({ script }) => {
    const calls = script.filter(({ thread }) => thread === 0);
    const history = parseHistory(calls.map(({ value }) => `0 invoke add ${value}\n0 ok add`).join("\n"));
    const validity = calls[2]?.value === 2 ? "invalid" : "valid";
    const anomalies =
      validity === "valid" ? [] : [{ name: failure.anomaly, guarantee: "g", witness: [4, 5] }];
    return {
      history,
      result: {
        validity,
        counts: { events: 1 },
        nodeEnds: [],
        phases: {},
        verdicts: [{ checker: "set", validity, anomalies }],
      },
    };
  };
  const shrinking = new Shrinking({ run, spent: () => 0, costly: true }, [failure], {
    plan,
    failure,
    run: await run(plan),
  });
  await focus(shrinking, shrinking.best);
  expect(shrinking.plan.script.map(({ value }) => value)).toEqual([0, 1, 2, null]);
  expect(shrinking.runs.count).toBeLessThan(20);
});

it("finds the moment at which a fault must hit an operation, once the earlier calls are gone", async () => {
  const transfers = Array.from({ length: 20 }, (_, at) => ({ at, thread: 0, f: "transfer", value: at }));
  const kill = { at: 19.01, f: "start-kill", value: {} };
  const plan = parsePlan({ script: [...transfers, kill, { at: 20, thread: 0, f: "read", value: null }] });
  const failure = { checker: "bank", anomaly: "wrong total" };
  // A transfer takes 20 ms. The moment at which it can be torn depends on the calls before it.
  const run = async ({ script }) => {
    const events = script.flatMap(({ at, thread: process = NEMESIS, f, value }) => [
      { time: at * SECOND, process, type: "invoke", f, value },
      { time: (process === NEMESIS ? at : at + 0.02) * SECOND, process, type: "ok", f, value },
    ]);
    const history = new History(events.map((event, index) => ({ ...event, index })));
    const [all, [read]] = [history.byFunction("transfer"), history.byFunction("read")];
    const moment = all.length === 20 ? 0.01 : 0.004;
    const torn = all.find(({ invokeTime }) => Math.abs(kill.at - invokeTime / SECOND - moment) < 0.001);
    const anomalies = torn
      ? [{ name: failure.anomaly, guarantee: "g", witness: [torn.invokeIndex, read.completeIndex] }]
      : [];
    const validity = torn ? "invalid" : "valid";
    const verdicts = [{ checker: "bank", validity, anomalies }];
    return { history, result: { validity, counts: { events: 1 }, nodeEnds: [], phases: {}, verdicts } };
  };
  const first = { plan, failure, run: await run(plan) };
  const shrinking = new Shrinking({ run, spent: () => 0, costly: true }, [failure], first);
  await focus(shrinking, first);
  expect(shrinking.plan.script.map(({ f }) => f)).toEqual(["transfer", "start-kill", "read"]);
});

it("shrinks a crash of a costly run without repeating the operations long before it", async () => {
  const events = Array.from({ length: 50 }, (_, value) => [
    { process: 0, type: "invoke", f: "add", value },
    { process: 0, type: "ok", f: "add", value },
  ]);
  const kill = ["invoke", "ok"].map((type) => ({ process: NEMESIS, type, f: "start-kill", value: {} }));
  const ops = events.toSpliced(40, 0, kill).flat();
  const history = new History(ops.map((op, index) => ({ ...op, index, time: index * SECOND })));
  const crash = { kind: "crash", node: "app", reason: "no database", time: 82.5 * SECOND };
  const lengths = [];
  const run = async ({ script }) => {
    if (script) lengths.push(script.length);
    const crashes = script?.some(({ f }) => f === "start-kill") ?? true;
    const [validity, nodeEnds] = crashes ? ["invalid", [crash]] : ["valid", []];
    return {
      history,
      trace: [],
      result: { validity, counts: { events: 1 }, nodeEnds, verdicts: [], phases: {} },
    };
  };
  const { size } = await shrink(parsePlan({ faults: ["kill"] }), { run, spent: () => 0, costly: true });
  expect(size).toEqual({ faults: 1, operations: 0 });
  expect(Math.max(...lengths)).toBeLessThan(10);
});
