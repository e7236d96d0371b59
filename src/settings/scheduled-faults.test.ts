import { expect, it } from "vitest";
import { planOf } from "./spellings.ts";

const faultSchedule = [
  { at: 1, fault: "kill" },
  { at: 2, fault: "disk-slow", value: { latencyMs: 10, nodes: ["n1", "n2"] } },
];

it.each([
  ["0.duration", "2s", 0, { at: 1, fault: "kill", duration: 2 }],
  ["0.value.wipe", true, 0, { at: 1, fault: "kill", value: { wipe: true } }],
  ["1.value.latencyMs", 50, 1, { ...faultSchedule[1], value: { latencyMs: 50, nodes: ["n1", "n2"] } }],
  ["1.value.nodes.1", "n3", 1, { ...faultSchedule[1], value: { latencyMs: 10, nodes: ["n1", "n3"] } }],
])("changes only faultSchedule.%s, from the same layer or a higher one", (path, value, entry, changed) => {
  const change = { [`faultSchedule.${path}`]: value };
  for (const layers of [[{ faultSchedule }, change], [{ ...change, faultSchedule }]])
    expect(planOf(layers, "s").faultSchedule).toEqual(faultSchedule.with(entry, changed));
});

it.each(["2", "kill", "-1", "01", "length"])("lists the entries if there is no entry %s", (entry) => {
  expect(() => planOf([{ faultSchedule }, { [`faultSchedule.${entry}.at`]: 1 }], "s")).toThrow(
    new RegExp(`^s: faultSchedule.${entry}: there is no such entry.* 0 \\(kill\\), 1 \\(disk-slow\\)$`),
  );
});

it("refuses a path into a schedule that does not exist", () => {
  expect(() => planOf([{ "faultSchedule.0.at": 1 }], "s")).toThrow("there is no schedule to change");
});
