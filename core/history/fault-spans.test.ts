import { expect, it } from "vitest";
import { faultSpans } from "./fault-spans.ts";
import { parseHistory } from "./notation.ts";

it.each([
  ["janitor", '{"instant":true}', 2e9],
  ["janitor", "{}", 6e9],
  ["compact", "{}", 2e9],
])("a span of %s that reports %s ends at %i", (fault, did, until) => {
  const history = parseHistory(`
    1s nemesis invoke start-${fault} {}
    2s nemesis ok     start-${fault} ${did}
    5s nemesis invoke heal-${fault}
    6s nemesis ok     heal-${fault} {"hits":1}
  `);
  expect(faultSpans(history)).toMatchObject([{ until, hits: 1 }]);
});
