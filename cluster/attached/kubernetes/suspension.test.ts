import { expect, it, onTestFinished, vi } from "vitest";
import { whyLost } from "./suspension.ts";

it.each([
  [36, 0, /itself was suspended for about 36 s/],
  [36, 2, /itself was suspended/],
  [36, 60, /agent on machine m was lost/],
  [5, 0, /agent on machine m was lost/],
])("names the cause after a suspension of %d s that ended %d s ago", async (seconds, ago, cause) => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const why = whyLost("m", Promise.resolve("the connection has closed"));
  vi.setSystemTime(Date.now() + seconds * 1_000);
  vi.advanceTimersByTime(ago * 1_000);
  expect(await why).toMatch(cause);
});
