import { expect, it } from "vitest";
import { parseHistory } from "../../core/history/notation.ts";
import { dated } from "./format.ts";

it("names operations by when they were asked", () => {
  const { events } = parseHistory("1s 0 invoke write 1\n3s 1 invoke read");
  expect(dated("the write (event 0), the read (event 1) and no other (event 2)", events)).toBe(
    "the write (asked at 1.000 s), the read (asked at 3.000 s) and no other (event 2)",
  );
  expect(dated("process 1, events 0 and 1, and not events 1 and 2", events)).toBe(
    "process 1, from 1.000 s to 3.000 s, and not events 1 and 2",
  );
});
