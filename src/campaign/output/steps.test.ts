import { expect, it } from "vitest";
import { withNotes } from "../../findings/steps/script-notes.ts";
import { shortScript } from "./steps.ts";
import { plain } from "./table.ts";

const SETTINGS = ["system: tiny", "nodes: 3", "timeout: 10", "seed: 1", "script:"];
const steps = (length: number): string[] => Array.from({ length }, (_, i) => `  - { wait: ${i} }`);
const shown = (lines: readonly string[]): string[] => shortScript(lines).map(plain);

it("prints all steps of a short script, without the settings of its plan", () => {
  const lines = [...steps(7), "# a comment"];
  expect(shown([...SETTINGS, ...lines])).toEqual(lines.map((line) => line.trim()));
  expect(shown([...SETTINGS.slice(0, -1), "script: []"])).toEqual([]);
});

it("shortens a script to the last steps that its run reached", () => {
  const lines = shown(withNotes([...SETTINGS, ...steps(40)], { unreached: 20, comments: ["a comment"] }));
  expect(lines.join("\n")).toMatch(/^- \{ wait: 11 }.*wait: 19 }\n# a comment\n\(31 steps are left out/s);
});

it("keeps the faults of a shortened script, and the steps that have a comment", () => {
  const script = ["  - { f: write }", "  - { fault: kill }", ...steps(20), "  - { heal: all }", ...steps(20)];
  const lines = shown(
    withNotes(script, { steps: new Map([[script.length - 1, "succeeded"]]), comments: [] }),
  );
  expect(lines.join("\n")).toMatch(/^.*f: write }.*succeeded\n.*fault: kill.*\n.*heal: all.*\n.*wait: 14 /);
  expect(lines).toHaveLength(10);
});

it("gives up the steps after the wrong result first", () => {
  const lines = shown([...steps(8), "  - { f: read }  # returned null", ...steps(8)]);
  expect(lines.slice(0, 9)).toEqual(
    [...steps(8), "- { f: read }  # returned null"].map((line) => line.trim()),
  );
});
