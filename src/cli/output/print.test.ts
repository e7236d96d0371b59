import { expect, it } from "vitest";
import { reasonOf, violatedIn } from "./print.ts";

it("does not present the last log line as the cause of a segmentation fault", () => {
  expect(reasonOf({ signal: "SIGSEGV", reason: "ended (SIGSEGV): elected" })).toBe(
    "ended (SIGSEGV). Its last log line, which may be unrelated: elected",
  );
});

it.each([
  { signal: "SIGABRT", reason: "ended (SIGABRT): assertion failed" },
  { signal: "SIGSEGV", reason: "ended (SIGSEGV): it logged nothing" },
  { reason: "ended (code 1): bad checksum" },
])("leaves $reason as it is", (crash) => {
  expect(reasonOf(crash)).toBe(crash.reason);
});

it.each([
  ["valid", "no errors without a fault"],
  ["invalid", "liveness"],
])("names liveness as violated only if its checker has not passed: %s", (validity, line) => {
  const anomalies = [{ guarantee: "liveness: no errors without a fault" }];
  const verdicts = [
    { checker: "liveness", validity, anomalies: [] },
    { checker: "errors", validity: "invalid", anomalies },
  ];
  expect(violatedIn(verdicts)).toBe(line);
});
