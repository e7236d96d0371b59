import { expect, it } from "vitest";
import { parseDuration } from "./go-duration.ts";

it.each([
  ["0", 0],
  ["250ms", 250],
  ["2000µs", 2],
  [".5s", 500],
  ["1h1.5m", 3_690_000],
  ["", undefined],
  ["5", undefined],
  ["1d", undefined],
])("reads '%s' as %s milliseconds", (text, milliseconds) => expect(parseDuration(text)).toBe(milliseconds));
