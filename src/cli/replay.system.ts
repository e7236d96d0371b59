import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { copyOf, faultline } from "../compatibility/testing/command-line.ts";

it("replay says when a run came from another build", async () => {
  const home = copyOf("0.1.0");
  const replay = async (...run: string[]) => (await faultline(["replay", ...run], home)).stdout;
  expect(await replay("store/register/2025-01-31-040000-seed7")).toContain("another build");
  await faultline(["run", "-c", "plan.yaml"], home);
  expect(await replay()).not.toContain("another build");
  writeFileSync(join(home, "store/latest/build.json"), '{ "version": "0.0.9", "hash": "abc" }');
  expect(await replay()).toMatch(/^IDENTICAL.*another build, 0\.0\.9 \(abc\)/s);
});
