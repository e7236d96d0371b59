import os from "node:os";
import { promisify } from "node:util";
import { expect, it, vi } from "vitest";
import { refuser, withReviewed } from "./exports.ts";

// As if an older release had been reviewed, which had fewer names and one more.
vi.mock("./list.ts", () => ({ REVIEWED_NODE: "v26.0.0", REVIEWS: { os: { pure: "arch tmpDir" } } }));
vi.mock("../modules/cache.ts", () => ({ cached: (_, make) => make() }));

const user = {
  refuse(what: string): never {
    throw new Error(`refused ${what}`);
  },
};

it("refuses the names that Node has added since the review, and lacks those that it has removed", () => {
  const own = withReviewed(user, "os", {}) as typeof os;
  expect(own.arch).toBe(os.arch);
  expect(own).not.toHaveProperty("tmpDir");
  expect(() => own.hostname()).toThrow("refused os.hostname");
  expect(() => own.devNull).toThrow("refused os.devNull");
});

it("lets a library test for, wrap and extend what is refused", async () => {
  const refused = await refuser(user, "a");
  class Own extends Object(refused) {}
  expect([typeof promisify(refused), {} instanceof refused]).toEqual(["function", false]);
  expect(() => new Own()).toThrow("refused a");
  expect(() => Object(refused).b.c()).toThrow("refused a.b.c");
});
