import { expect, it } from "vitest";
import { scopeOfChecks } from "./result.ts";

it.each([
  ["pass", true],
  ["fail", false],
])("if the peers %s the check of TLS, the scope names their unread certificates: %s", (status, isNamed) => {
  const { notTried } = scopeOfChecks([{ name: "tls", findings: [{ subject: "peers", status }] }]);
  expect(notTried.some(({ what }) => what.includes("peer ports"))).toBe(isNamed);
});
