import { expect, it } from "vitest";
import { requireKind } from "./settings-file.ts";

const FILES = {
  plan: { workload: "register", nodes: 3 },
  scenario: { summary: "a stale read", nodes: 3 },
  suite: { name: "s", matrices: [] },
  study: { name: "s", question: "Which?" },
};

it.each([
  ["suite", "study", "tune"],
  ["suite", "plan", "run --plan"],
  ["study", "suite", "suite"],
  ["study", "plan", "run --plan"],
  ["plan", "suite", "suite"],
  ["plan", "study", "tune"],
  ["plan", "scenario", "repro"],
  ["suite", "scenario", "repro"],
  ["scenario", "suite", "suite"],
] as const)("in the place of a %s, a %s is sent to %s", (wanted, kind, command) => {
  expect(() => requireKind(wanted, FILES[kind], "a b.yaml")).toThrow(
    `a b.yaml looks like a ${kind}, not a ${wanted}; run it with npx faultline ${command} 'a b.yaml'`,
  );
});

it.each([FILES.suite, {}, { name: "s", nodes: 3 }, { ...FILES.suite, question: "Which?" }])(
  "leaves %j to the schema of a suite",
  (settings) => expect(requireKind("suite", settings, "s.yaml")).toBe(settings),
);
