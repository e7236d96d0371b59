import { expect, it } from "vitest";
import { real } from "./real.ts";

it.each([
  ["cannot join the cluster: http://10.0.0.2:2380: no answer", true],
  [
    "cannot join the cluster: http://10.0.0.2:2380 knows of no member at http://10.0.0.3:2380: it has to be added",
    false,
  ],
  ["cannot join the cluster: there is no peer to contact", false],
  ["the log is damaged", false],
])("a member that ends with '%s' does so for want of others: %s", (reason, isAbandoned) => {
  const line = JSON.stringify({ level: 60, msg: "cannot start", reason });
  const expectedExit = real.logs?.expectedExit as RegExp;
  expect(expectedExit.test(line)).toBe(isAbandoned);
});
