/** What campaigns do with accepted findings, and with odd characters in a finding. */
import { describe, expect, it } from "vitest";
import { projectsOf } from "./testing/cases.ts";
import { findingsIn } from "./testing/expectation.ts";
import { UNHURRIED } from "./testing/searches.ts";

const open = projectsOf("services");
const HUNT = `hunt -f none -d 1s -s 1 --shrink-budget 0 ${UNHURRIED}`;
const WRONG_ITEM = "invariant of item: invariant violation";

describe.each([`${HUNT} --trials 2`, "suite suite.yaml --jobs 1"])("%s", (command) => {
  it.each([
    ["crash", "crash: Error: no log to rotate", "no log to rotate"],
    ["label", WRONG_ITEM, "the label is empty"],
  ])("an accepted %s hides no other bug", async (bug, anomaly, text) => {
    const project = open();
    const [args, env] = [`${command} -c accepted.config.mjs`, { MODE: bug }];
    const { result } = await project.check({ args, env, code: 1, anomaly, prints: [text] });
    const ids = findingsIn(result)
      .map(({ id }) => id)
      .join(" ");
    expect(await project.run({ args: `accept ${ids} --reason known`, env })).toMatchObject({ code: 0 });
    await project.check({
      args,
      env: { MODE: `${bug},stock` },
      code: 1,
      anomaly: WRONG_ITEM,
      prints: [/new in .*the stock is negative/],
    });
  });
});

it("junit.xml has no character that XML forbids", async () => {
  const project = open();
  await project.check({
    args: `${HUNT} --system ./checks.mjs --trials 1`,
    env: { MODE: "noncharacter" },
    code: 1,
    anomaly: "invariant of look: invariant violation",
  });
  const [xml] = project.readAll("store/hunts", "junit.xml");
  expect(xml).toContain("no key below");
  expect(xml).not.toMatch(/[\ufffe\uffff]/);
});
