import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect, it } from "vitest";
import { systemTest } from "../../core/testing/thorough.ts";
import { isLinearizable, underPartitions } from "../../examples/from-code.ts";
import quorum from "../../examples/starter-simulated/system.ts";
import { assemble, defineSystem, parsePlan, run, runPlan, serve, UsageError } from "../index.ts";
import { projectOf } from "../project/config.ts";
import { assemble as assembleIn } from "./assemble.ts";
import { resolve } from "./resolve.ts";

const store = mkdtempSync(join(tmpdir(), "faultline-api-"));
afterAll(() => rmSync(store, { recursive: true }));
const sink = { record() {}, messages: false };

describe("from code", () => {
  it("a plan is run, stored and reported", async () => {
    const [validity, report] = (await underPartitions(store)).split(": ");
    expect([validity, existsSync(report)]).toEqual(["valid", true]);
  });

  systemTest("an assertion passes, or fails with the shrunk run and its report", async () => {
    await isLinearizable(false, store);
    const { message } = await isLinearizable(true, store).catch((error) => error);
    expect(message).toMatch(
      /^Stale read: .*\n +1 .* on n\d: write[\s\S]*\n +✗ \d .* on n\d: read .*→[\s\S]*\n +Seed +0, shrunk to /,
    );
    expect(existsSync(/^ +Report +(.*)$/m.exec(message)[1])).toBe(true);
  });

  it.each([
    [{ faults: ["kil"] }, /did you mean kill\?/],
    [{ options: { bgu: true } }, /quorum: there is no "bgu"/],
    [{ workload: "bank" }, /needs the client .*bank, which system quorum lacks/],
    [{ place: "docker" }, /add --place simulated/],
  ])("%o is refused", async (plan, message) => {
    await expect(runPlan({ system: quorum, ...plan }, { store })).rejects.toThrow(message);
  });
});

describe("a test that is put together by hand", () => {
  const byHand = (input) => ({
    ...assemble(parsePlan({})),
    plan: parsePlan({ duration: 5, nodes: 3, ...input }),
    faults: [],
    checkers: [],
  });

  it.each([{ faults: ["kil"] }, { system: "mine" }, { place: "docker" }, { bug: "vote-twise" }])(
    "is refused with %o",
    async (input) => {
      await expect(run(byHand(input), sink)).rejects.toThrow(UsageError);
    },
  );

  it("gets the faults that its plan names", async () => {
    const { result } = await run(byHand({ faults: ["kill"] }), sink);
    expect(result.faults).toMatchObject([{ fault: "kill" }]);
    expect(result.faults[0].hits).toBeGreaterThan(0);
  });

  it("is not valid if the system never comes back after a kill", async () => {
    const booted = new Set();
    const mortal = defineSystem({
      ...quorum,
      node(runtime, context) {
        if (booted.has(runtime.node))
          return serve(runtime, {
            read: () => new Promise(() => {}),
            write: () => new Promise(() => {}),
            get: () => new Promise(() => {}),
            put: () => new Promise(() => {}),
          });
        booted.add(runtime.node);
        return quorum.node(runtime, context);
      },
    });
    const project = projectOf({ systems: [mortal] }, "test");
    const test = assembleIn(resolve({ nodes: 1, faults: ["kill"], duration: 5 }, project), project);
    const { result } = await run({ ...test, checkers: [] }, sink);
    expect(result.verdicts.find(({ checker }) => checker === "liveness").validity).toBe("invalid");
  });
});
