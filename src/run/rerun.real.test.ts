import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { faultline } from "../../tests/testing/command-line.ts";
import { JOURNAL, journal } from "./testing/journal.ts";

/** A folder with a journal that refuses the simulator, and the command line for that system. */
function onlyReal() {
  const { home } = journal();
  const check = `(plan) => { if (plan.place === "simulated") throw new Error("needs real nodes"); }`;
  const source = `import journal from ${JSON.stringify(JOURNAL)};\nexport default { ...journal, check: ${check} };`;
  writeFileSync(join(home, "system.mjs"), source);
  return { home, command: (...words) => faultline([...words, "--system", "./system.mjs"], home) };
}

/** Runs a plan as processes, and gives what `shrink` makes of it if the simulator is no help. */
async function shrunk(plan: object, mistake: string) {
  const { home, command } = onlyReal();
  writeFileSync(join(home, "plan.json"), JSON.stringify({ place: "processes", seed: 1, ...plan }));
  await command("run", "--plan", "plan.json", "--set", `mistake=${mistake}`, "--shrink-budget", "0");
  const { status, stdout, stderr } = await command("shrink", "--json");
  expect(status, stderr).toBe(1);
  expect(JSON.parse(stdout).crossCheck).toMatchObject({ simulated: { failed: 0 }, isConfirmed: false });
  // Of the new runs, only the result is kept.
  expect(readdirSync(join(home, "store/set"))).toHaveLength(2);
  return JSON.parse(stdout);
}

it("shrinks a real failure that needs no fault", async () => {
  expect(await shrunk({ faults: ["pause"], duration: 2 }, "filter")).toMatchObject({
    plan: { faults: [], duration: 1 },
    cause: { faults: [], removed: ["pause"], repeated: { runs: 3, failed: 3 } },
  });
});

it("keeps the fault that a real failure needs", async () => {
  const script = [
    { at: 0, thread: 0, f: "add", value: 1 },
    { at: 1, f: "start-kill", value: { target: "all" } },
    { at: 1, f: "conclude", value: null },
  ];
  expect((await shrunk({ faults: ["kill"], script }, "recovery")).cause).toMatchObject({
    faults: [{ fault: "kill", isNeeded: true, with: { failed: 3 }, without: { runs: 3, failed: 0 } }],
  });
});

it("shrinks a real failure in the simulator, and every report says where its runs took place", async () => {
  const { home, command } = journal();
  const { status, stdout, stderr } = await command(
    ..."run --place processes -f none -d 1 -s 1 --set mistake=filter --shrink-budget 6 --json".split(" "),
  );
  expect(status, stderr).toBe(1);
  const original = JSON.parse(stdout);
  const runs = [original, original.simulated, original.shrunk];
  expect(
    runs.map((run) => run?.plan.place),
    JSON.stringify(original.crossCheck),
  ).toEqual(["processes", "simulated", "processes"]);
  for (const { report } of runs)
    expect(readFileSync(join(home, report), "utf8")).toContain(
      "shrunk in the simulator, and confirmed on processes",
    );
});

it("shows a bug of both backends as one finding, which one id accepts", async () => {
  const { home, command } = journal();
  const base = { faults: [], duration: 1, journal: { mistake: "filter" } };
  const matrices = [{ name: "real", reruns: 0, base: { place: "processes" } }, { name: "simulated" }];
  writeFileSync(join(home, "s.json"), JSON.stringify({ name: "s", base, matrices }));
  const night = async () =>
    JSON.parse((await command(..."suite s.json --jobs 1 --shrink-budget 6 --json".split(" "))).stdout);
  const { tracked } = await night();
  expect(tracked).toMatchObject([
    {
      fails: true,
      trials: 2,
      cells: ["simulated", "real"],
      onRealBackends: [{ crossCheck: { isConfirmed: true } }],
    },
  ]);
  expect(await faultline(["accept", tracked[0].id, "--reason", "planted"], home)).toMatchObject({
    status: 0,
  });
  expect(await night()).toMatchObject({
    state: "valid",
    tracked: [{ id: tracked[0].id, accepted: "planted" }],
  });
});
