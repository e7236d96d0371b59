/** The effects service in the simulator, with the workloads that read it: each passes, and catches planted bugs. */
import { describe, expect, it } from "vitest";
import { project } from "./testing/project.ts";

const run = project();
/** The application mostly waits for a response when it is killed. */
const IN_DOUBT = "-f kill --target app --set mail.latencyMs=150";

describe.each([
  ["jobs", `${IN_DOUBT} --set workloadOptions.retries=3`, "no-key", "Duplicate effect"],
  ["jobs", "-f kill --target mail --set workloadOptions.withinMs=5000", "no-retry", "Lost effect"],
  [
    "outbox",
    `${IN_DOUBT} -w outbox --set workloadOptions.withinMs=5000`,
    "send-first",
    "Effect without commit",
  ],
  ["one-leader", "--system cron --target worker --duration 20", "outlived", "Two leaders"],
])("%s with %s", (_checker, flags, bug, heading) => {
  it("passes a correct system", async () => {
    expect(await run(flags)).toMatchObject({ status: 0 });
  });

  it(`finds the planted bug ${bug}`, async () => {
    expect(await run(`${flags} --set bug=${bug}`)).toMatchObject({
      status: 1,
      stdout: expect.stringContaining(`INVALID  ${heading}:`),
    });
  });
});

describe("an effects service", () => {
  it("keeps its record through power losses", async () => {
    expect(await run("-f power --target mail --fault-interval 0.5")).toMatchObject({ status: 0 });
  });

  it("ignores idempotency keys unless it is asked to honour them", async () => {
    expect(await run(`${IN_DOUBT} --set mail.idempotency=false`)).toMatchObject({
      status: 1,
      stdout: expect.stringContaining("Duplicate effect"),
    });
  });

  it.each([
    ["--set mail.replicas=2", "one replica"],
    ["-f lying-sync --target mail", "never loses its record"],
    ["--set workloadOptions.effects=mails", "did you mean mail?"],
  ])("refuses %s", async (flags, message) => {
    expect(await run(flags)).toMatchObject({ status: 254, stderr: expect.stringContaining(message) });
  });
});
