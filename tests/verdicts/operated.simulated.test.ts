/** An operator's requests to a store of programs, and the searches that need them or many writes. */
import { expect, it } from "vitest";
import { projectsOf } from "./testing/cases.ts";
import { type Edit, plant } from "./testing/styled.ts";

const open = projectsOf("styled");
const QUICK = "--seed 1 --shrink-budget 0";
const CONFIG = "faultline.config.mjs";
const FORGETS_SNAPSHOT: Edit = [
  "src/storage.mjs",
  "JSON.stringify(snapshot)",
  "JSON.stringify({ ...snapshot, data: {} })",
];
const without = (request: string): Edit => [CONFIG, `  ${request}: (`, "  // ("];

function planted(...edits: Edit[]) {
  const project = open();
  plant(project.path(), edits);
  return project;
}

it.each<[string, string, Edit[]]>([
  ["all requests", "snapshot,transfer,membership", []],
  ["only transfers", "transfer", [without("add"), without("remove")]],
  ["removals, which leave two members", "membership", [without("add")]],
  ["removals, which leave three members", "membership --nodes 4 --fault-interval 20s", [without("add")]],
  [
    "members that join empty",
    "membership",
    [
      [CONFIG, "({ id, nodes,", "({ id, founding, nodes,"],
      [CONFIG, "ID: id,", "ID: id, FOUNDS: String(founding),"],
      // A leader must then forget what the member had matched.
      ["src/raft.mjs", "const others =", "this.progress.delete(member);\nconst others ="],
    ],
  ],
])("passes the right store with %s", async (_, faults, edits) => {
  await planted(...edits).check({
    args: `run --system operated --faults ${faults} --duration 15s --rate 5 ${QUICK}`,
    code: 0,
  });
});

const IGNORES_TRANSFERS: Edit = ["src/raft.mjs", "if (to === this.id) return {};", "return {};"];
const LEADS: Edit = [
  CONFIG,
  "operated: { ...programs,",
  'operated: { ...programs, leads: async (node) => (await ready(node)).role === "leader",',
];
const ASK = { fault: "transfer", target: "follower", on: "old", duration: 0 };
const KILL = { fault: "kill", target: "old" };

it.each<[string, object[], object]>([
  ["is the last step", [ASK], { code: 2, reason: "no handover was seen" }],
  [
    "a kill follows later",
    [ASK, { wait: 0.5 }, KILL, { wait: 3 }],
    { code: 2, reason: "another fault could" },
  ],
  ["a kill interrupts", [ASK, KILL], { code: 0, prints: ["whether a transfer with `on` moves"] }],
])(
  "passes a real transfer that %s, and does not confirm one that the store ignores",
  async (_, steps, ignored) => {
    const script = [{ f: "write" }, { fault: "snapshot", target: "leader", as: "old" }, ...steps];
    const args = `run --system operated --plan moved.json ${QUICK}`;
    await planted(LEADS).write("moved.json", { script }).check({ args, code: 0 });
    await planted(LEADS, IGNORES_TRANSFERS)
      .write("moved.json", { script })
      .check({ args, ...ignored });
  },
);

const UNCHANGED = { code: 2, reason: /membership \(never took effect/ };

it("refuses changes of members for a store that cannot remove one", async () => {
  const args = `run --system operated --faults membership --duration 15s --rate 5 ${QUICK}`;
  await planted(without("remove")).check({ args, code: 254, reason: "has to declare admin.remove" });
});

it.each([
  ["at the end", [], UNCHANGED],
  [
    "before the script needs that member",
    [{ fault: "kill", target: "leader" }, { f: "write" }],
    { code: 2, reason: "no node served a write" },
  ],
])("accuses no store whose forwarded removal undoes an addition %s", async (_, rest, expected) => {
  const script = [
    { f: "write" },
    { fault: "partition", target: "follower", as: "cut" },
    { fault: "membership", target: "follower", on: "cut", duration: 1 },
    { wait: 3 },
    { heal: "cut" },
    { wait: 8 },
    ...rest,
  ];
  const args = `run --system operated --set followers=forward --plan late.json ${QUICK}`;
  await open()
    .write("late.json", { script })
    .check({ args, ...expected });
});

it("sends requests to nodes that run as Linux programs too", async () => {
  const flags = "--set linuxPrograms=operated --nodes 1 --faults snapshot --duration 4s --rate 5";
  await open().check({ args: `run --system operated ${flags} ${QUICK}`, code: 0, prints: ["snapshot x"] });
});

it("finds in a single run that an early snapshot loses the data", async () => {
  const script = [{ f: "write" }, { wait: 2 }, { fault: "kill", target: "all", duration: 0 }];
  const args = `run --system programs --set snapshotEvery=1 --plan early.json ${QUICK}`;
  const project = planted(FORGETS_SNAPSHOT).write("early.json", { script });
  await project.check({ args, code: 1, anomaly: "linearizable: stale read" });
});

it("a night draws scripts, and its pass says what they never reached", async () => {
  const base = {
    system: "raftkv",
    nodes: 3,
    duration: 1,
    rate: 10,
    faults: ["kill", "transfer"],
    // Entries and bytes can each make a snapshot due.
    raftkv: { snapshotEvery: 1e6, catchUpBytes: 2 ** 24 },
  };
  const project = open().write("night.json", {
    name: "night",
    base,
    matrices: [{ name: "hunt", hunt: true, seeds: 101 }],
  });
  const { code, out } = await project.run({ args: "suite night.json --jobs 1 --json" });
  const { checked, notTried } = JSON.parse(out).scope;
  expect(code).toBe(0);
  expect(checked.map(({ what }) => what)).toEqual(expect.arrayContaining(["drawn", "transfer"]));
  expect(notTried).toContainEqual(
    expect.objectContaining({ what: "a snapshot", why: expect.stringMatching(/^none seen in/) }),
  );
});

it("names the line that a fault needs", async () => {
  const { code, err } = await open().run({ args: "run --system programs --faults transfer" });
  expect([code, err]).toEqual([254, expect.stringContaining("admin.transfer")]);
});

it.each([
  ["on request", "operated --faults kill,snapshot --set snapshotEvery=1000000"],
  ["after 1,000 writes", "programs --faults kill --set snapshotEvery=1000"],
])("finds that a snapshot %s loses the data", async (_, flags) => {
  const args = `explore --system ${flags} --set messages=one-way --trials 40 --jobs 1 ${QUICK}`;
  await planted(FORGETS_SNAPSHOT).check({ args, code: 1, anomaly: "linearizable: stale read" });
});

it("explores changes of members", async () => {
  const args = `explore --system raftkv --faults membership,transfer --trials 8 --jobs 1 ${QUICK}`;
  const { result } = await open().check({ args, code: 0 });
  expect(JSON.stringify(result)).toContain('"what":"membership","count"');
});

it("the Raft KV fails over after a power loss that follows an addition", async () => {
  await open().check({ args: `run --system raftkv --plan restart-after-join.yaml ${QUICK}`, code: 0 });
});
