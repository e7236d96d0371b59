/** What an exploration says of its limits, of accepted findings and of an interruption. */
import { expect, it } from "vitest";
import { NODE } from "../../src/cli/testing/command-line.ts";
import { projectsOf, testCases } from "./testing/cases.ts";
import { findingsIn } from "./testing/expectation.ts";
import { UNHURRIED } from "./testing/searches.ts";

const open = projectsOf("explore");
const explore = (system: string, flags: string): string =>
  `explore --system ./${system}.mjs ${flags} ${UNHURRIED}`;
const WRONG_STATE = { code: 1, anomaly: "serial runs: wrong state" };

it("a race that it cannot find is among what it has left out", async () => {
  const { result } = await open().check({
    args: explore("three", "--set mistake=three --faults none"),
    code: 0,
  });
  expect(result.coverage.leftOut).toContainEqual(expect.stringContaining("three or more requests"));
});

it("an accepted finding hides no other mistake of the operation", async () => {
  const project = open();
  const [args, env] = [explore("ledger", "--faults kill"), { METHODS: "giftcard" }];
  // The audit log records attempts that fail.
  const { result } = await project.check({ args, env, ...WRONG_STATE, prints: [/intended: .*audit/] });
  const ids = findingsIn(result)
    .map(({ id }) => id)
    .join(" ");
  expect(await project.run({ args: `accept ${ids} --reason intended`, env })).toMatchObject({ code: 0 });
  await project.check({
    args: `${args} --set mistake=giftcard`,
    env,
    ...WRONG_STATE,
    prints: [/✗.*(paid|due)/],
  });
});

testCases(open, {
  "an operation that may be partial must still give its stock back": {
    args: explore("saga", "--set mistake=stock --faults lost-reply"),
    env: { INTENDED: '{"partial":["checkout"]}' },
    ...WRONG_STATE,
    prints: ["shop.sold too low"],
  },
  "an account gives the sweeper's query no line but its own": {
    args: explore("saga", "--faults lost-reply --verbose"),
    ...WRONG_STATE,
    prints: ["select id from orders"],
    omits: [/select id from orders(?!.*saga\.api\.mjs:41).*saga\.api\.mjs:/],
  },
});

it.each(["explore --keep-going --set mistake=lost --faults none", "suite interrupted-suite.yaml"])(
  "Ctrl-C after a failure leaves the finding printed, stored and on a page: %s",
  async (command) => {
    const project = open();
    const { out, result } = await project.check({
      args: `${command} --config interrupting.config.mjs ${UNHURRIED}`,
      env: { FIELD: "wrong" },
      node: NODE,
      code: 130,
      reason: "interrupted",
      anomaly: "serial runs: race condition",
    });
    const [{ id }] = findingsIn(result);
    for (const text of [
      out,
      project.read(`store/findings/${id}.json`),
      project.readAll("store", "index.html").join(),
    ])
      expect(text).toContain(id);
  },
);
