import { existsSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { folder } from "../project/testing/folder.ts";
import { testExamples } from "./testing/examples.ts";

testExamples("readme");

const { home, cli, latest } = folder();

it("the demo shows on one screen a failure that needs its partition", async () => {
  const { status: code, stdout: out } = await cli("demo");
  expect({ code, out }).toMatchObject({
    code: 0,
    out: expect.stringMatching(/ VALID.* INVALID.*Stale read/s),
  });
  expect(out.split("\n").length).toBeLessThanOrEqual(25);
  expect(out).toMatch(/start-partition.*write r0.*read r0.*Needs partition/s);
  const [report = "", ...others] = out.match(/\S+\/report\.html/g) ?? [];
  expect([existsSync(join(home, report)), others]).toEqual([true, []]);
  expect(JSON.parse(latest("plan.json")).script.length).toBeLessThanOrEqual(5);
});
