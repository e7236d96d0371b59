import { expect, it } from "vitest";
import { layered } from "./spellings.ts";

const base = { workload: "watch", workloadOptions: { compactions: 0, keys: 2, typo: 1 } };

it.each([{ workloadOptions: { reads: 0 } }, { "workloadOptions.reads": 0 }])(
  "another workload with %j inherits no option that it would refuse, except a misspelt one",
  (own) => {
    expect(layered([base, { workload: "register", ...own }]).workloadOptions).toEqual({
      keys: 2,
      typo: 1,
      reads: 0,
    });
  },
);

it.each(["watch", "users-own"])("workload %s inherits every option", (workload) => {
  expect(layered([base, { workload, workloadOptions: {} }]).workloadOptions).toEqual(base.workloadOptions);
});

it("refuses a layer that would erase the options below it", () => {
  expect(() => layered([base, { workloadOptions: null }, { "workloadOptions.keys": 1 }])).toThrow(
    /not a map/,
  );
});
