import { expect, it } from "vitest";
import { Counts } from "./testing/counts.ts";
import { testExamples } from "./testing/examples.ts";

const counts = new Counts();
testExamples("tutorials", counts);

it("these commands have made as many runs, boots and reports as the committed table says", async () => {
  await expect(counts.table).toMatchFileSnapshot("testdata/tutorial-counts.tsv");
});
