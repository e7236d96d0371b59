/** The stored plans of mistakes that take a particular fault, date or timing, and one small hunt. */
import { expect, it } from "vitest";
import { projectsOf } from "./testing/cases.ts";
import { WITH_SERVERS, WITHOUT_SERVERS } from "./testing/planted/missed.ts";
import { testReplays, testSearches } from "./testing/searches.ts";

const open = projectsOf("missed");
const RUN = "run --seed 1 --shrink-budget 0";

testReplays(open, { ...WITHOUT_SERVERS, ...WITH_SERVERS });
testSearches(open, { "http-error": WITHOUT_SERVERS["http-error"] });

it("the line that repeats a failure keeps the duration that it takes", async () => {
  const project = open();
  const expired = {
    code: 1,
    anomaly: "the reply is right: invariant violation",
    prints: ["the key has expired"],
  };
  const { out } = await project.check({
    args: `${RUN} --system expiring --faults none --duration 60s --rate 1`,
    ...expired,
  });
  const [, again] = /Repeat +npx faultline (.*)/.exec(out);
  await project.check({ args: `${again} --shrink-budget 0`, ...expired });
});

it("the title of a report names a crash", async () => {
  const project = open();
  await project.check({
    args: `${RUN} --system crash --faults kill --target database --duration 5s --rate 5`,
    code: 1,
    anomaly: "crash: Error: Connection terminated unexpectedly",
  });
  expect(project.read("store/latest/report.html")).toMatch(/<title>(Crash|[^<]*crashed)/);
});

it("a script that does not conclude is told so", () =>
  open().check({
    args: "run --plan no-conclude.yaml --shrink-budget 0",
    code: 2,
    reason: /(^|[^-])conclude/,
    omits: ["did not recover"],
  }));
