import { expect, it } from "vitest";
import { conditionsOf } from "./conditions.ts";
import { Pattern } from "./pattern.ts";

const patterns = [
  Pattern.parse({ signature: "a: b", faults: ["kill", "network"], settings: ["kv.lease=5"] }),
];
const [needed, open, spare] = [
  [true, 0],
  [false, 0],
  [false, 1],
].map(([isNeeded, failed]) => ({ isNeeded, without: { failed } }));
const after = (cause, cases = []) => conditionsOf({ patterns, experiments: cause && { cause } }, cases, []);

it("claims nothing without experiments", () => {
  expect(after(undefined)).toEqual({
    needed: "",
    needless: "",
    untested: "a restart and a network fault, and kv.lease=5",
  });
});

it("says of each fault and setting what its own runs have shown", () => {
  const faults = [
    { fault: "partition", ...needed },
    { fault: "kill", ...open },
  ];
  expect(after({ faults, settings: [{ setting: "kv.lease=5", ...spare }] })).toEqual({
    needed: "a partition",
    needless: "kv.lease=5",
    untested: "a restart",
  });
  expect(after({ faults }).untested).toBe("a restart, and kv.lease=5");
});

it("needs no fault that one of its trials lacked", () => {
  const cause = { faults: [{ fault: "partition", ...needed }] };
  expect(after(cause, [{ traits: { faults: ["kill"] } }]).needed).toBe("");
});

it("needs no setting that only its shrunk plan has", () => {
  const settings = ["kv.lease=5", "disk.syncMs=50"].map((setting) => ({ setting, ...needed }));
  expect(after({ faults: [], settings })).toMatchObject({ needed: "kv.lease=5", untested: "disk.syncMs=50" });
  const drawn = [{ plans: [{ disk: { syncMs: 50 } }] }];
  expect(after({ faults: [], settings }, drawn).needed).toBe("kv.lease=5 and disk.syncMs=50");
});

it("names the fault at the end of a run", () => {
  expect(after({ faults: [], ending: "partition" }).untested).toMatch(/^a partition at the end/);
});

it("calls a setting needless only after a run that has changed no other setting of the user", () => {
  const cause = { faults: [], settings: [{ setting: "kv.lease=5", ...spare }] } as never;
  const spared = (...needless: string[]): string =>
    conditionsOf({ patterns, needless, experiments: { cause, traceHash: "" } }, [], []).needless;
  expect([spared(), spared("kv.a=1"), spared("kv.a=1", "kv.b=2")]).toEqual(["kv.lease=5", "kv.a=1", ""]);
});
