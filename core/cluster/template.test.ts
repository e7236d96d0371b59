import { expect, it } from "vitest";
import { template } from "./template.ts";

it.each([
  ["2030-01-31 02:00:00.123 [42] n3 voted for 8e9e05c52164694d", "# [#] # voted for #"],
  ["connect ECONNREFUSED 10.0.0.2:2379\n    at main", "connect ECONNREFUSED #"],
  ['{"level":"info","message":"saved \\"a\\" at 7"}', 'saved \\"a\\" at #'],
])("the template of %j is %j", (text, expected) => {
  expect(template(text)).toBe(expected);
});
