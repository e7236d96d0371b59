import { existsSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { folder } from "../../src/project/testing/folder.ts";
import { Counts } from "./testing/counts.ts";
import { testExamples } from "./testing/examples.ts";
import { unprinted } from "./testing/output.ts";
import { blocks, read } from "./testing/pages.ts";

const counts = new Counts();
testExamples("readme", counts);

const { home, latest } = folder();

it("the demo shows on one screen a failure that needs its partition", () => {
  const { status: code, stdout: out } = counts.faultline(["demo"], home, "npx faultline demo");
  expect({ code, out }).toMatchObject({
    code: 0,
    out: expect.stringMatching(/ VALID.* INVALID.*Stale read/s),
  });
  expect(out.split("\n").length).toBeLessThanOrEqual(25);
  expect(out).toMatch(/fault: partition.*f: write.*f: read.*# returned.*Needs partition/s);
  const [shown] = blocks(read("README.md"), /^text output demo$/);
  expect(unprinted(shown.body, out)).toEqual([]);
  const [report = "", ...others] = out.match(/\S+\/report\.html/g) ?? [];
  expect([existsSync(join(home, report)), others]).toEqual([true, []]);
  expect(JSON.parse(latest("plan.json")).scriptSteps.length).toBeLessThanOrEqual(5);
});

// After a change that is meant, `npm run counts` rewrites the table.
it("these commands have made as many runs, boots and reports as the committed table says", async () => {
  await expect(counts.table).toMatchFileSnapshot("testdata/readme-counts.tsv");
});
