import { setImmediate as turn } from "node:timers/promises";
import { expect, it } from "vitest";
import { Lanes } from "./lanes.ts";

it.each([
  [false, "run 1, check 1, end 1, run 2, check 2, end 2"],
  [true, "run 1, check 1, run 2, end 1, check 2, end 2"],
])("with one job and a spare lane (%s), trials go: %s", async (spare, order) => {
  const lanes = new Lanes(1, spare);
  const log = [];
  let begun = 0;
  await lanes.saturate(async () => {
    if (begun === 2) return false;
    const [trial, release] = [++begun, lanes.occupy()];
    log.push(`run ${trial}`);
    await turn().then(() => turn());
    log.push(`check ${trial}`);
    release();
    await turn();
    log.push(`end ${trial}`);
    return true;
  });
  expect(log.join(", ")).toBe(order);
});
