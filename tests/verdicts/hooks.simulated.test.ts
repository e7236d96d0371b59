/** An operator's own requests, and the parts of a definition that would otherwise be ignored in silence. */
import { it } from "vitest";
import { blocks, read } from "../docs/testing/pages.ts";
import { projectsOf, testCases } from "./testing/cases.ts";

const open = projectsOf("hooks");
const QUICK = "--seed 1 --shrink-budget 0";
const INTERRUPTED = {
  script: [
    { f: "write", key: "r0" },
    { fault: "move", target: "n1", value: "r0" },
    { fault: "kill", target: "n1", duration: 0.1 },
    { f: "read" },
  ],
};

it.each([
  ["TypeScript", "--system moving --set mistake=forgetful-move"],
  ["YAML", "--system ./moving.yaml"],
])("a crash meets a request of %s while it is under way", async (_, flags) => {
  await open()
    .write("plan.json", INTERRUPTED)
    .check({ args: `run ${flags} --plan plan.json ${QUICK}`, code: 1, anomaly: "durability: lost write" });
});

const OVERLAPPING = {
  script: [{ f: "write" }, ...Array(2).fill({ fault: "move", duration: 0 }), { f: "read" }],
};

it.each([
  ["the same script", INTERRUPTED],
  ["two requests that overlap", OVERLAPPING],
])("a right store passes %s", async (_, plan) => {
  await open()
    .write("plan.json", plan)
    .check({ args: `run --system moving --plan plan.json ${QUICK}`, code: 0 });
});

const example = (info: RegExp): string => blocks(read("docs/guides/admin.md"), info)[0]?.body ?? "";

it("runs the requests of the guide", async () => {
  const imports = 'import { defineSystem } from "faultline"; import { store } from "./store.mjs";';
  const admin = example(/^js requests$/);
  await open()
    .write("guide.mjs", `${imports} export default defineSystem({ ...store, ${admin} });`)
    .write("plan.yaml", example(/^yaml requests$/))
    .check({ args: `run --system ./guide.mjs --plan plan.yaml ${QUICK}`, code: 0, prints: ["moveShard x1"] });
});

it("compares the replicas as the guide does, also after the scripts of a hunt", async () => {
  const imports = 'import { defineSystem } from "faultline"; import { store } from "./store.mjs";';
  const admin = example(/^js replicas$/);
  await open()
    .write("guide.mjs", `${imports} export default defineSystem({ ...store, ${admin} });`)
    .check({
      args: `hunt --system ./guide.mjs --set mistake=digests-differ --nodes 3 --trials 1 --jobs 1 --no-corpus ${QUICK}`,
      code: 1,
      anomaly: "final-state: replicas differ in digest",
      prints: ["n2 differs from"],
    });
});

it("runs the requests that the guide has in YAML", async () => {
  const admin = example(/^yaml admin$/);
  await open()
    .write("plan.json", {
      script: [{ f: "write" }, { fault: "repair" }, { fault: "moveShard" }, { f: "read" }],
    })
    .check({
      edits: [["moving.yaml", "admin:\n  move: POST /move/{{ value }}\n", `${admin.trimEnd()}\n`]],
      args: `run --system ./moving.yaml --plan plan.json ${QUICK}`,
      code: 0,
      prints: ["repair x1", "moveShard x1"],
    });
});

testCases(open, {
  "a request is a fault of a random run": {
    args: `run --system moving --faults move ${QUICK}`,
    code: 0,
    prints: ["move x"],
  },
  "a request that is always refused has not been tested": {
    args: `run --system refusing --faults compact ${QUICK}`,
    code: 2,
    reason: /fault compact failed \(.*POST \/compact: 404/,
  },
  "a setup and a request that are slow get as long as --timeout": {
    args: `run --system slow --faults compact --timeout 45s ${QUICK}`,
    code: 0,
    prints: ["compact x"],
  },
  "a hunt draws a request by default, and does not pass if that has a defect": {
    args: `hunt --system defective --trials 10 --duration 1.5s --rate 5 --jobs 1 --no-corpus ${QUICK}`,
    edits: [["store.mjs", ", faults: []", ', faults: ["pause"]']],
    code: 2,
    reason: /admin\.move threw TypeError/,
  },
  "admin.state has http, and shows replicas that differ": {
    args: `run --system compared --set mistake=digests-differ ${QUICK}`,
    code: 1,
    anomaly: "final-state: replicas differ in digest",
  },
  "what nothing calls is named, and the run stays valid": {
    args: `run --system misspelt --verbose ${QUICK}`,
    code: 0,
    prints: [
      /lead \(.*did you mean .*leads/,
      /admin\.stat \(.*did you mean state/,
      /clients\.registre \(.*did you mean register/,
      /clients\.register\.compareAndSet \(.*read, write, cas/,
    ],
  },
  "the further methods of a class are not named": {
    args: `run --system classy --verbose ${QUICK}`,
    code: 0,
    omits: ["ping"],
  },
  "a watch follows a redirect": { args: `run --system watched ${QUICK}`, code: 0, omits: ["307"] },
});
