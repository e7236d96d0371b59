import { expect, it } from "vitest";
import { builtins } from "../../../registry.ts";
import { shortfallsIn } from "./results.ts";
import { ScriptRuns } from "./script-runs.ts";

const session = { project: builtins };
const HEAD = { hash: "a".repeat(40), isDirty: false };

function bug(id, backend, fields = {}) {
  const record = {
    id,
    backend,
    campaigns: 1,
    plans: [{}],
    reproducers: [{ plan: { id }, failed: 8, runs: 8 }],
    ...fields,
  };
  return { record, stored: record };
}

it("gives fifty simulated scripts at most 200 CPU-seconds, and what is left to the rarest bug", async () => {
  const rare = bug("rare", "simulated", { reproducers: [{ plan: {}, failed: 1, runs: 100 }] });
  const runs = new ScriptRuns(
    [rare, ...Array.from({ length: 49 }, (_, i) => bug(`${i}`, "simulated"))],
    HEAD,
    0,
    session,
  );
  const shares = [];
  const simulator = { recheck: async (_, { cpuSeconds }) => shares.push(cpuSeconds) };
  for (const each of runs.bugs) await runs.run(each, {}, simulator);
  expect([shares[0], shares.at(-1), runs.bugs.at(-1)]).toEqual([4, 60, rare]);
});

const passed = (id, checked, fields) => bug(id, "docker", { gone: "2030-01-01", checked, ...fields });

it("runs the real scripts that failed last first, and then those that have waited longest", () => {
  const all = [
    passed("yesterday", "2030-02-09"),
    passed("last week", "2030-02-03"),
    passed("failed on this commit", "2030-02-09", { failedAt: HEAD.hash }),
    bug("open", "docker", { checked: "2030-02-09" }),
  ];
  expect(new ScriptRuns(all, HEAD, 0, session).bugs.map(({ record }) => record.id)).toEqual([
    "failed on this commit",
    "open",
    "last week",
    "yesterday",
  ]);
});

it("lets only a real script that has passed before wait, and names it", async () => {
  const [open, fixed] = [bug("F-000001", "docker"), passed("F-000002", "2030-02-03")];
  const runs = new ScriptRuns([open, fixed], HEAD, 0, session);
  const simulator = { withFurtherScripts: (_bug, _terms, own) => own };
  expect(await runs.run(open, { passes: 9 }, simulator)).toMatchObject({
    state: "unknown",
    counted: 9,
    needed: 10,
  });
  expect(await runs.run(open, { passes: 10 }, simulator)).toMatchObject({ state: "gone" });
  const evidence = await runs.run(fixed, {}, simulator);
  expect(shortfallsIn([{ id: "F-000002", state: evidence.state, evidence }])).toMatchObject([
    { what: "the scripts of F-000002" },
  ]);
});
