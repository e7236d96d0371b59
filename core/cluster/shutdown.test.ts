import { expect, it } from "vitest";
import { isPanic, kindOfShutdown } from "./shutdown.ts";

it.each([
  [[0, 2, 130, 137, 143, "SIGTERM", "SIGINT", "SIGKILL"], false, "usual"],
  [[1, 3, 101, 255, "SIGPIPE"], false, "unusual"],
  [[0, 143, "SIGTERM"], true, "unusual"],
  [[1, 2, 101, 255], true, "crash"],
  [[134, 139, "SIGABRT", "SIGSEGV"], false, "crash"],
])("a stopped program that ends with %j (panic: %s) is %s", (ends, hasPanicked, kind) =>
  expect(ends.map((how) => kindOfShutdown(how, hasPanicked))).toEqual(ends.map(() => kind)),
);

it.each([
  ["panic: close of closed channel", true],
  ["fatal error: concurrent map writes", true],
  ["thread 'main' panicked at src/main.rs:4:5:", true],
  ["kv: log.c:9: append: Assertion `index > 0' failed.", true],
  ["Error: assertion failed during shutdown", true],
  ['Exception in thread "main" java.lang.AssertionError', true],
  ["Node.js v20.20.2", true],
  ["2027/01/05 12:00:00 http: panic serving 10.0.0.1:80: recovered", false],
  ["SIGQUIT: quit", false],
  ["FATAL:  terminating connection due to administrator command", false],
  ["SAML assertion validation failed", false],
  ["listening, on Node.js v20.20.2", false],
])("%s is a panic: %s", (line, expected) => expect(isPanic(line)).toBe(expected));
