import { expect, it } from "vitest";
import { REVIEWS } from "./list.ts";
import { surveyNode } from "./names.ts";

it("lists each export and each global of this Node once, and no other name", () => {
  const listed = Object.entries(REVIEWS).flatMap(([module, review]) =>
    Object.values(review).flatMap((names) => names.split(/\s+/).map((name) => `${module}.${name}`)),
  );
  const present = Object.entries(surveyNode()).flatMap(([module, types]) =>
    Object.keys(types).map((name) => `${module}.${name}`),
  );
  expect(listed.sort()).toEqual(present.sort());
});
