/** Examples beside the law of nights: neither an edit of the suite's file nor a kill turns a failure into a pass. */
import { readdirSync, rmSync, writeFileSync } from "node:fs";
import { expect, it } from "vitest";
import { accept } from "../../src/findings/accept.ts";
import { expectVerdict, NightlyProject } from "./testing/nightly-project.ts";

it("keeps a baseline however the settings are written, until a compareSince that is not in the future", () => {
  let [ms, first] = [10, 0];
  return NightlyProject.open(
    () => ({ ms }),
    async (project) => {
      const night = (base: object, compareSince?: string) => {
        project.write({
          maxSlowdown: { latency: 20 },
          compareSince,
          matrices: [{ name: "m", seeds: 9, base: { rate: 6, ...base } }],
        });
        first += 100;
        return project.night("whole", { first });
      };
      await night({ duration: 3, concurrency: 2 });
      ms = 200;
      const slow = await night({ duration: "3s", nodes: 1, concurrency: "2n" });
      expect(expectVerdict(slow, "invalid")).toMatch(/latency\s+from\s+1\d\s+ms\s+to\s+2\d\d\s+ms/);
      project.prune(slow.directory);
      expectVerdict(await night({ duration: 3, "retry.backoff": 1 }), "invalid");
      expect((await night({ duration: 4 })).trend.compared).toEqual([]);
      const inHours = (hours: number) => new Date(Date.now() + hours * 3_600_000).toISOString();
      for (const since of [inHours(1), inHours(48).slice(0, 10)])
        await expect(night({ duration: 3 }, since)).rejects.toThrow("is in the future");
      await night({ duration: 3 }, inHours(14).slice(0, 10));
      expect(expectVerdict(await night({ duration: 3 }, inHours(0)), "valid")).toMatch(
        /compareSince\s+excludes/,
      );
    },
  );
});

it("takes neither a removed limit nor a raised limit for a fix, and shows what was accepted", () => {
  return NightlyProject.open(
    () => ({}),
    async (project) => {
      const night = (availability: object, duration = 3) => {
        const faultSchedule = [{ at: 1, fault: "pause", target: "n1", duration }];
        project.write({
          matrices: [
            { name: "m", seeds: 2, base: { duration: 8, timeout: 0.2, faultSchedule, availability } },
          ],
        });
        return project.night("whole", {});
      };
      const [{ id, headline }] = (await night({ outage: 1 })).tracked;
      expect(expectVerdict(await night({}), "unknown")).toMatch(/availability.outage\s+is\s+not\s+set/);
      accept([id], "short", "store");
      expect(expectVerdict(await night({ outage: 1 }, 5), "valid").replace(/\s+/g, " ")).toContain(
        `it was "${headline}"`,
      );
      expect(expectVerdict(await night({ outage: 30 }), "valid")).toContain("after a limit was raised");
    },
  );
});

it.each([true, false])("checks the real run that a killed night had under way (wrong: %s)", (isWrong) =>
  NightlyProject.open(
    ({ seed }) => ({ isWrong: isWrong && seed !== 100 }),
    async (project) => {
      project.write({ matrices: [{ name: "m", reruns: 0, base: { place: "processes" } }] });
      await project.night("killed", {});
      writeFileSync(`store/suites/nightly/${readdirSync("store/suites/nightly")[0]}/trials.jsonl`, "");
      rmSync(`store/counter/${readdirSync("store/counter")[0]}/result.json`);
      expectVerdict(await project.night("whole", { first: 100 }), isWrong ? "invalid" : "valid");
    },
  ),
);
