import { expect, it } from "vitest";
import { messageText, textOf } from "../../core/cluster/traffic/text.ts";
import { faultSpans } from "../../core/history/fault-spans.ts";
import { parseHistory } from "../../core/history/notation.ts";
import type { FinishedRun } from "../../core/result/finished-run.ts";
import { parsePlan } from "../../systems/plan.ts";
import { addressOf, selectionAt } from "../browser/viewer/address.ts";
import { layoutOf, nameOf } from "../browser/viewer/layout.ts";
import {
  distanceOf,
  fieldsOf,
  isSpan,
  modelOf,
  operationAt,
  selectionOf,
  withoutJson,
  wordsOf,
} from "../browser/viewer/model.ts";
import { describeMatches, passing } from "../browser/viewer/search.ts";
import { viewOf } from "../browser/viewer/view.ts";
import { viewerData } from "./data.ts";

const history = parseHistory(`
  1ms  0@n1 invoke write(x) 1
  2ms  1@n2 invoke read(x)
  3ms  0@n1 ok     write(x) {"revision":2}
  4ms  2@n1 invoke read(y)
  5ms  nemesis invoke start-kill {}
  5ms  nemesis ok     start-kill {"nodes":["n2"]}
  6ms  1@n2 info   read(x) ! timeout
  7ms  0@n1 invoke write(y) 2
  8ms  0@n1 fail   write(y) 2 ! refused
  9ms  12@n2 invoke read(x)
`);
const run: FinishedRun = {
  plan: parsePlan({ concurrency: 10 }),
  history,
  torn: false,
  trace: [],
  messages: [
    { from: "n1", to: "clients", what: "revision 2", sent: 2.5e6, arrived: 3e6, process: 0, asked: 1e6 },
    { from: "n1", to: "n2", what: "append y", sent: 7.5e6, arrived: null },
  ],
  result: undefined,
};
const outages = [{ node: "n2", kind: "down", cause: "killed", from: 5e6, until: Number.POSITIVE_INFINITY }];
const scene = { nodes: ["n1", "n2"], spans: faultSpans(history), leaderships: [], losses: [], outages };
const data = viewerData({ run, scene, faults: ["kill"] }, (_, make) => make());
const model = modelOf(JSON.parse(JSON.stringify(data)) as typeof data);

it("comes back from the page as it was in the history", () => {
  expect(model.count).toBe(history.client.length);
  history.client.forEach((op, id) => {
    expect(model.from[id]).toBe(op.invokeTime / 1e3);
    expect(model.until[id]).toBe(Math.min(op.completeTime / 1e3, 9_000));
    expect(operationAt(model, op.invokeIndex)).toBe(id);
    const { f, key, node, type } = op;
    const result = type === "ok" ? JSON.stringify(op.output) : op.error;
    expect(fieldsOf(model, id)).toMatchObject({ f, key, node, type, result, process: String(op.process) });
  });
});

it("lays clients out by thread, and by node so that nothing overlaps", () => {
  const lanes = (by) =>
    layoutOf(model, by).lanes.map((lane) => `${nameOf(lane, model, { from: 0, span: 9_000 })}: ${lane.ids}`);
  expect(lanes("client")).toEqual(["client 0: 0,3", "client 1: 1", "client 2, 12: 2,4"]);
  expect(lanes("node")).toEqual(["to n1: 0,2", ": 3", "to n2: 1,4"]);
});

it.each([
  ["f:write", "", ["write x", "write y"]],
  ["type:info node:n1", "", ["read y"]],
  ["key:y", "", ["read y", "write y"]],
  ["process:12", "", ["read x"]],
  ["Process 12", "", ["read x"]],
  ["client 0 y", "", ["write y"]],
  ["REVISION", "", ["write x", "revision 2"]],
  ['"revision 2"', "", ["revision 2"]],
  ['"revision":2', "", ["write x"]],
  ["refused type:ok", "", []],
  ["y", "n2", ["append y"]],
])("searches for %s on the node '%s'", (search, node, wanted) => {
  const passed = passing(model, { search, level: 1, node });
  const said = [...model.byTime].filter((id) => passed[id]).map((id) => wordsOf(model, id).said);
  expect(said.map((text) => text.split(" ", 2).join(" "))).toEqual(wanted);
});

it("has a message with its operation, and who was down until when", () => {
  expect(data.rows).toMatchObject([
    { kind: "message", event: 0 },
    { kind: "fault", time: 5_000, took: 4_000 },
    { kind: "outage", from: "n2", time: 5_000, took: 4_000 },
    { kind: "message", isLost: true },
  ]);
});

it("has an address for every event, and selects nothing by a wrong one", () => {
  for (const id of model.byTime) {
    const selection = selectionOf(model, id);
    expect(selectionAt(model, new URLSearchParams(addressOf(model, selection)))).toEqual(selection);
  }
  for (const address of ["", "event=99", "row=-1", "row=0.5", "at=soon", "call="])
    expect(selectionAt(model, new URLSearchParams(address)), address).toBeUndefined();
});

it("selects at a moment only the event that the address names", () => {
  const trace = [{ time: 0, node: "tester", kind: "began", detail: { wall: 0 } }];
  const logs = [{ node: "n2", lines: ["one", "two"].map((text) => ({ wall: 5, text })) }];
  const own = modelOf(viewerData({ run: { ...run, trace, logs }, scene, faults: [] }, (_, make) => make()));
  const said = ["", "&kind=outage", "&kind=log", "&line=1"].map((more) => {
    const { id } = selectionAt(own, new URLSearchParams(`at=0.005&on=n2${more}`));
    return id < 0 ? "a moment" : wordsOf(own, id).said;
  });
  expect(said).toEqual(["a moment", "is killed", "a moment", "two"]);
});

it("searches all of a long value, and counts those for which the file has no room", () => {
  const searched = (count: number, length: number) => {
    const value = `${"x".repeat(length)} needle`;
    const own = parseHistory(`0 invoke read\n0 ok read "${value}"\n`.repeat(count));
    const messages = [{ from: "n1", to: "n2", what: "x…", whole: value.slice(-900), sent: 0, arrived: 1 }];
    const data = viewerData({ run: { ...run, history: own, messages }, scene, faults: [] }, (_, make) =>
      make(),
    );
    const passed = passing(modelOf(data), { search: "needle", level: 1, node: "" });
    return [passed.filter(Boolean).length, data.truncated];
  };
  expect(searched(3, 50_000)).toEqual([4, 0]);
  expect(searched(30, 100_000)).toEqual([1, 30]);
});

it("says that a search has covered the whole run only if the file has all of it", () => {
  const described = (body: string, count = 1) => {
    const message = { from: "n1", to: "n2", ...messageText(textOf(Buffer.from(body))), sent: 0, arrived: 1 };
    const messages = Array.from({ length: count }, () => ({ ...message }));
    const own = viewerData({ run: { ...run, messages }, scene, faults: [] }, (_, make) => make());
    return describeMatches(modelOf(own), 0);
  };
  expect(described("x".repeat(1_500))).toContain("whole run");
  expect(described("x", 6_010)).toMatch(/Not searched.*10 messages/);
  // Both texts have fewer characters than the bytes that were read of them.
  for (const body of ["é".repeat(1_500), "x    ".repeat(1_000)])
    expect(described(body)).toMatch(/Not searched.*1 long text/);
});

it("knows that the requests of a steady load may have waited before they were sent", () => {
  const steady = { ...run, plan: parsePlan({ arrivalProcess: "steady" }) };
  const own = viewerData({ run: steady, scene, faults: [] }, (_, make) => make());
  expect([data.isScheduled, own.isScheduled]).toEqual([false, true]);
});

it.each([
  ['{"value":31,"revision":28}', "31, revision 28"],
  ['POST /deposit {"n":5,"to":{"id":"a,b"}}', "POST /deposit n 5, to (id a,b)"],
  ['[["r","x",[1,2]]]', "[[r, x, [1, 2]]]"],
  ["partition {n1,n2} | {n3}", "partition {n1,n2} | {n3}"],
])("labels %s by its values", (text, label) => {
  expect(withoutJson(text)).toBe(label);
});

it("folds a wait that dwarfs the rest, and still finds the time of each pixel", () => {
  const viewFor = (starts: number[]) => {
    const own = parseHistory(starts.map((ms) => `${ms}ms 0 invoke read\n${ms + 10}ms 0 ok read`).join("\n"));
    const input = {
      run: { ...run, history: own, messages: [] },
      scene: { ...scene, spans: [], outages: [] },
      faults: [],
    };
    const view = Object.assign(
      viewOf(modelOf(viewerData(input, (_, make) => make())), () => {}),
      { width: 1_000 },
    );
    view.show(0, view.end);
    return view;
  };
  expect(viewFor(Array.from({ length: 30 }, (_, i) => 200 * i)).folds).toEqual([]);
  const view = viewFor([0, 35_000, 50_000]);
  expect(view.folds).toHaveLength(2);
  expect(view.x(35_010e3) - view.x(35_000e3)).toBeGreaterThan(200);
  view.zoom(0.8);
  view.pan(0.1);
  for (let x = 0; x <= 1_000; x += 10) expect(view.x(view.timeAt(x))).toBeCloseTo(x);
});

it("gives a process of the witness a lane under its own name", () => {
  const own = modelOf({ ...data, witness: [4] });
  const names = layoutOf(own, "client").lanes.map((lane) => nameOf(lane, own, { from: 0, span: 9_000 }));
  expect(names).toEqual(["client 0", "client 1", "client 2", "client 12"]);
});

it("has the cut of the recovery in force", () => {
  const history = parseHistory(`1s nemesis invoke heal-core
    9s nemesis ok heal-core {"core":["n1"]}`);
  const { rows } = viewerData({ run: { ...run, history }, scene, faults: ["kill"] }, (_, make) => make());
  expect(rows.filter(isSpan).at(-1)).toMatchObject({ from: "n2", time: 1e6, took: 8e6 });
});

it("does not count a message as near for all the time that it is held up", () => {
  const rows = (["message", "fault"] as const).map((kind) => ({
    kind,
    time: 3e6,
    took: 70e6,
    text: "",
    rank: 1,
  }));
  const held = modelOf({ ...data, rows });
  expect([0, 1].map((i) => distanceOf(held, held.count + i, 60e6, 60e6))).toEqual([57e6, 0]);
});
