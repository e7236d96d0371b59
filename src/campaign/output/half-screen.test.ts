import { expect, it } from "vitest";
import { withNotes } from "../../findings/steps/script-notes.ts";
import { fitted, scriptBlocks } from "./half-screen.ts";

const SETTINGS = ["system: tiny", "nodes: 3", "timeout: 10", "seed: 1", "script:"];
const steps = (length: number): string[] => Array.from({ length }, (_, i) => `  - { wait: ${i} }`);
const shown = (lines: readonly string[]): string => fitted(scriptBlocks(lines, ""), "more", 11).join("\n");

it("does not call a script with all its steps incomplete", () => {
  const text = shown([...SETTINGS, ...steps(7), "# a comment"]);
  expect(text).toContain(steps(7).join("\n"));
  expect(text).toContain("settings are not shown");
  expect(text).not.toContain("left out");
});

it("shortens a script to the last steps that its run reached", () => {
  const text = shown(withNotes([...SETTINGS, ...steps(40)], { unreached: 20, comments: ["a comment"] }));
  expect(text).toMatch(/first steps are left out.*wait: 19 }\n\(20 later steps are left out.*# a comment/s);
});

it("keeps the faults of a shortened script, and the steps that have a comment", () => {
  const script = ["  - { f: write }", "  - { fault: kill }", ...steps(20), "  - { heal: all }", ...steps(20)];
  const text = shown(withNotes(script, { steps: new Map([[script.length - 1, "succeeded"]]), comments: [] }));
  expect(text).toMatch(/left out.*\n.*f: write }.*succeeded\n.*fault: kill.*\n.*heal: all/);
  expect(text).not.toContain("wait: 0 ");
});
