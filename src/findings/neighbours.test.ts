import { expect, it } from "vitest";
import { resolve } from "../run/resolve.ts";
import { neighboursOf } from "./neighbours.ts";

const script = [
  { fault: "kill", target: "follower" },
  { wait: 2 },
  { heal: "all" },
  { f: "write", times: 5 },
];
const stepsNear = (plan) => neighboursOf(resolve(plan)).flatMap(({ scriptSteps }) => scriptSteps);

it("has shorter and longer waits, and more calls", () => {
  expect(stepsNear({ script })).toEqual(
    expect.arrayContaining([{ wait: 0.2 }, { wait: 20 }, { f: "write", times: 20 }]),
  );
});

it("has the script after one earlier write, and after many", () => {
  const scripts = neighboursOf(resolve({ script })).map(({ scriptSteps }) => scriptSteps);
  for (const times of [1, 100]) expect(scripts).toContainEqual([{ f: "write", times }, ...script]);
});

it("lets a follower miss the snapshot", () => {
  const restart = { fault: "kill", target: "all", duration: 0 };
  const scripts = neighboursOf(resolve({ script: [{ fault: "snapshot", target: "all" }, restart] }));
  expect(scripts.map(({ scriptSteps }) => scriptSteps.slice(1))).toContainEqual([
    { fault: "kill", target: "follower", as: "missing" },
    { f: "write" },
    { fault: "snapshot", target: "rest" },
    { heal: "missing" },
    { wait: 2 },
    restart,
  ]);
});

it("hits no more than the script does, while a random load may hit any node", () => {
  const hitsNear = (plan) => [
    ...new Set(stepsNear(plan).flatMap(({ fault, target }) => (fault ? `${fault} ${target}` : []))),
  ];
  expect(hitsNear({ script })).toEqual(["kill follower"]);
  expect(hitsNear({ faults: ["kill"] })).toEqual(["kill leader", "kill follower", "kill all"]);
});

it("keeps the limits of the plan", () => {
  const during = neighboursOf(resolve({ script, maxFaultDuration: 3 })).map(({ scriptSteps: steps }) =>
    steps.slice(
      steps.findIndex(({ fault }) => fault) + 1,
      steps.findIndex(({ heal }) => heal),
    ),
  );
  expect(new Set(during.map((steps) => steps.map(({ wait }) => wait).join()))).toEqual(
    new Set(["0.2", "2", "3"]),
  );
  expect(stepsNear({ script, availability: { outage: 5 } })).toEqual([]);
});
