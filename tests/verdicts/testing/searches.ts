/**
 * The tests of planted mistakes. A search is costly, so the plan that it finds is stored in testdata/plans/, and replayed
 * by a cheap test. Where shrinking is slow, the plan is a written script. To store a plan anew, run its search so:
 *
 *   STORE_PLANS=1 npm run test:system -- tests/verdicts -t "finds idle-drop$"
 */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { Document, isMap, isSeq, parse, visit } from "yaml";
import { type Command, type Open, testdata } from "./cases.ts";
import { anomaliesIn } from "./expectation.ts";
import type { Form, Mistake, Mistakes } from "./planted/mistake.ts";

/** No search ends by its budget, so none depends on the machine's speed. */
export const UNHURRIED = "--jobs 1 --budget 2h";
const REPLAY = "run --plan stored.json --shrink-budget 0";
const IS_STORING = process.env.STORE_PLANS === "1";

const planFile = (name: string): string => testdata(`plans/${name}.yaml`);

function commandOf(args: string, { system, cwd, env }: Mistake, form: Form = {}): Command {
  const set = form.set === undefined ? "" : ` --set ${form.set}`;
  return { args: `${args} --system ${system}${set}`, cwd, env: { ...env, ...form.env } };
}

/** The stored plan of each mistake shows its anomaly, and is valid with the fix. */
export function testReplays(open: Open, mistakes: Mistakes): void {
  for (const [name, mistake] of Object.entries(mistakes))
    it(`the plan of ${name} fails, and passes with the fix`, async () => {
      const { cwd = "", broken, fixed, fixedCall, isFaultAvoided, prelude, anomaly, prints } = mistake;
      const plan = parse(readFileSync(planFile(name), "utf8"));
      if (prelude !== undefined)
        plan.script = [
          { at: 0, thread: 0, ...prelude },
          ...plan.script.map((step: { at: number }) => ({ ...step, at: step.at + 1 })),
        ];
      const file = join(cwd, "stored.json");
      await open()
        .write(file, plan)
        .check({ ...commandOf(REPLAY, mistake, broken), code: 1, anomaly, prints });
      if (fixedCall !== undefined)
        Object.assign(plan.exploredCase.faults.at(-1), { operation: fixedCall, nth: 1 });
      const valid = isFaultAvoided ? { code: 2, reason: /^VALID, BUT VACUOUS/m } : { code: 0 };
      await open()
        .write(file, plan)
        .check({ ...commandOf(REPLAY, mistake, fixed), ...valid });
    });
}

/** The search of each mistake finds its anomaly. */
export function testSearches(open: Open, mistakes: Mistakes): void {
  for (const [name, mistake] of Object.entries(mistakes))
    it(`finds ${name}`, async () => {
      const { search, cwd = "", broken, prints = [], searchPrints = [], maxOperations } = mistake;
      const anomaly = mistake.searchAnomaly ?? mistake.anomaly;
      const shrinking = search.startsWith("hunt") && !IS_STORING ? "--shrink-budget 0" : "";
      const command = commandOf(`${search} ${UNHURRIED} ${shrinking}`, mistake, broken);
      const project = open();
      const { result } = await project.check({
        ...command,
        code: 1,
        anomaly,
        prints: [...prints, ...searchPrints],
      });
      if (IS_STORING) {
        const found = result.findings?.find((each) => anomaliesIn({ findings: [each] }).includes(anomaly));
        store(
          name,
          mistake,
          JSON.parse(project.read(join(cwd, `store/findings/${found?.id}.json`))).plans[0],
        );
      }
      if (maxOperations !== undefined) expect(result.operations).toBeLessThanOrEqual(maxOperations);
    });
}

/** A search of the fixed form raises no false alarm. Unlike a replay, it need not meet what the mistake takes. */
export function testCleanSearch(open: Open, name: string, mistake: Mistake, search = mistake.search): void {
  it(`finds nothing once ${name} is fixed`, () =>
    open().check({ ...commandOf(`${search} ${UNHURRIED}`, mistake, mistake.fixed), code: 0 }));
}

/** Writes each step and each fault on one line. */
function store(name: string, { search }: Mistake, plan: object): void {
  expect(plan, "a seed alone holds for one build only; write a script").toHaveProperty("script");
  const document = new Document(plan);
  visit(document, {
    Collection(_, node, path) {
      node.flow = isSeq(node) ? !node.items.some(isMap) : path.some(isSeq);
    },
  });
  writeFileSync(planFile(name), `# Found by: ${search}\n${document.toString({ lineWidth: 0 })}`);
}
