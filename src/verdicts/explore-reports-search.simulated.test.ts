/** What an exploration says of its limits, of accepted findings and of an interruption. */
import { expect, it } from "vitest";
import { NODE } from "../cli/testing/command-line.ts";
import { projectsOf, testCases } from "./testing/cases.ts";
import { UNHURRIED } from "./testing/searches.ts";

const open = projectsOf("explore");
const explore = (system: string, flags: string): string =>
  `explore --system ./${system}.mjs ${flags} ${UNHURRIED}`;
const WRONG_STATE = { code: 1, anomaly: "serial runs: wrong state" };

it.each([
  ["three or more requests", explore("three", "--set mistake=three --faults none"), {}],
  [
    "checkout",
    explore("saga", "--set mistake=stock --faults lost-reply"),
    { INTENDED: '{"partial":["checkout"]}' },
  ],
])("a mistake that it cannot see is among what it has left out: %s", async (what, args, env) => {
  const { result } = await open().check({ args, env, code: 0 });
  expect(result.coverage.leftOut).toContainEqual(expect.stringContaining(what));
});

it("an accepted finding hides no other mistake of the operation", async () => {
  const project = open();
  const [args, env] = [explore("ledger", "--faults kill"), { METHODS: "giftcard" }];
  // The audit log records attempts that fail.
  const { result } = await project.check({ args, env, ...WRONG_STATE, prints: [/intended: .*audit/] });
  const ids = result.findings.map(({ id }) => id).join(" ");
  expect(await project.run({ args: `accept ${ids} --reason intended`, env })).toMatchObject({ code: 0 });
  await project.check({
    args: `${args} --set mistake=giftcard`,
    env,
    ...WRONG_STATE,
    prints: [/✗.*(paid|due)/],
  });
});

testCases(open, {
  "an account gives the sweeper's query no line but its own": {
    args: explore("saga", "--faults lost-reply"),
    ...WRONG_STATE,
    prints: [/saga\.api\.mjs:\d/],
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
    const [{ id }] = result.findings;
    for (const text of [
      out,
      project.read(`store/findings/${id}.json`),
      project.readAll("store", "index.html").join(),
    ])
      expect(text).toContain(id);
  },
);
