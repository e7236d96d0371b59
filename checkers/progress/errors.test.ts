import { expect, it } from "vitest";
import { parseHistory } from "../../core/history/notation.ts";
import { errors, failedWithoutFault } from "./errors.ts";

it("names a server error before any number of refusals", () => {
  const lines = [404, 400, 404, 409, 500].flatMap((status, i) => [
    `0 invoke f${i}`,
    `0 fail f${i} ! GET /: ${status}`,
  ]);
  const verdict = errors({ reads: [], failOn: [], timeout: 1e9 }).check(parseHistory(lines.join("\n")));
  expect(failedWithoutFault(verdict)).toMatch(/fault: f4 1 of 1 \(500 x1\), f0 .* and 1 more$/);
});
