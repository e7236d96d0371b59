import { fileURLToPath } from "node:url";
import { expect, it } from "vitest";
import * as faultline from "./index.ts";
import { apiReference } from "./testing/api-reference.ts";

const { page, names } = apiReference(fileURLToPath(new URL("../dist", import.meta.url)), {
  "faultline/assert": "cluster/real/assert.ts",
  "faultline/fast-check": "src/arbitrary.ts",
  "faultline/checkers": "checkers/index.ts",
  faultline: "src/index.ts",
});

it("has every value that is exported", () => {
  expect(Object.keys(faultline).filter((name) => !names.has(name))).toEqual([]);
});

it("is what docs/reference/api.md says; npm run docs:api writes it", async () => {
  await expect(page).toMatchFileSnapshot("../docs/reference/api.md");
});
