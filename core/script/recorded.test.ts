import { expect, it } from "vitest";
import { renumbered } from "./recorded.ts";

it("counts revisions from the one that is gone one less, in fields and in bare values that name one", () => {
  const named = ["revision", "compact"];
  const steps = [{ revision: 2 }, { revision: 3, limit: 3 }];
  expect(renumbered({ steps }, named, 3, "txn")).toEqual({
    steps: [{ revision: 2 }, { revision: 2, limit: 3 }],
  });
  expect(renumbered(5, named, 3, "compact")).toBe(4);
  expect(renumbered(5, named, 3, "write")).toBe(5);
});
