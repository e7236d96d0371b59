import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import * as fc from "fast-check";
import { afterAll, expect, it } from "vitest";
import { locateHistory } from "./history-location.ts";

const home = mkdtempSync(join(tmpdir(), "faultline-location-"));
afterAll(() => rmSync(home, { recursive: true }));

/** The tests of a store, in the order in which they are copied there. */
const TESTS = fc.uniqueArray(
  fc.record({
    folder: fc.constantFrom("", "append", "register"),
    day: fc.integer({ min: 10, max: 28 }),
    name: fc.constantFrom("203001DDT120000.000Z", "2030-01-DD-120000-seed1"),
    file: fc.constantFrom("history.jsonl", "history.edn", "history.edn.gz", "history.txt"),
  }),
  { selector: ({ day }) => day, minLength: 1, maxLength: 4 },
);

it("a store without a working link to its latest test stands for its newest test", async () => {
  const property = fc.property(TESTS, fc.boolean(), (tests, hasBrokenLink) => {
    const store = mkdtempSync(join(home, "store-"));
    const byDay: string[] = [];
    for (const { folder, day, name, file } of tests) {
      const directory = join(store, folder, name.replace("DD", String(day)));
      mkdirSync(directory, { recursive: true });
      byDay[day] = join(directory, file);
      writeFileSync(byDay[day], "{}");
    }
    if (hasBrokenLink) symlinkSync(join(home, "deleted"), join(store, "latest"), "junction");
    expect(locateHistory(store)).toMatchObject({ path: byDay.at(-1), others: tests.length - 1 });
  });
  await fc.assert(property, { numRuns: 30 });
});
