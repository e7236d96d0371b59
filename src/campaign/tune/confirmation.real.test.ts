/** `--confirm` with the Raft KV on real processes. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { inProcess } from "../../cli/testing/in-process.ts";

const home = mkdtempSync(join(tmpdir(), "faultline-confirm-"));
afterAll(() => rmSync(home, { recursive: true, force: true }));

it("runs the best two configurations on processes, and finds the simulator's order", async () => {
  const faultSchedule = [{ at: 0.5, fault: "kill", target: "leaders" }];
  const study = {
    name: "s",
    question: "?",
    // Some clients have to be free when the outage ends, while the others wait for the dead leader.
    base: { workload: "set", nodes: 3, rate: 10, concurrency: 60, duration: 2, faultSchedule },
    vary: { "raftkv.electionTicks": [5, 25] },
    metrics: ["outage"],
    goal: "outage",
    seeds: 7,
  };
  writeFileSync(join(home, "s.json"), JSON.stringify(study));
  const { code, out, err } = await inProcess(
    ["tune", "s.json", "--confirm", "processes", "--json=out.json"],
    home,
  );
  expect(code, out + err).toBe(0);
  const { rated, contradicted, isIncomplete } = JSON.parse(
    readFileSync(join(home, "out.json"), "utf8"),
  ).confirmation;
  expect([contradicted, isIncomplete]).toEqual([undefined, undefined]);
  expect(rated.map(({ plan, readings }) => [plan.place, plan.raftkv.electionTicks, readings.length])).toEqual(
    [
      ["processes", 5, 4],
      ["processes", 25, 4],
    ],
  );
  // No follower stands for election before 25 ticks of 100 ms.
  expect(rated[1].figures.outage.value).toBeGreaterThan(2);
}, 300_000);
