import { afterEach, expect, it, vi } from "vitest";
import { event } from "../../../reports/testdata/trace.ts";
import { Store } from "../kv/store.ts";
import { tellUnread } from "./crashes.ts";
import { real, story, told } from "./testdata/stories.ts";

afterEach(() => vi.restoreAllMocks());

it("tells of a crash to which no checker objects: where, upon what, and at which entry", async () => {
  const { apply } = Store.prototype;
  vi.spyOn(Store.prototype, "apply").mockImplementation(function faulty(this: Store, command) {
    if (command.kind === "put") throw new TypeError("no such thing");
    return apply.call(this, command);
  });
  const script = [{ at: 0, thread: 0, f: "write", key: "r0", value: 1 }];
  const run = await real({ nodes: 3, seed: 1, faults: [], script });
  expect(run.result?.verdicts.filter(({ validity }) => validity === "invalid")).toEqual([]);
  const found = story(run);
  expect(found?.headline).toContain("(crash)");
  expect(told(found, "What was seen")).toMatch(
    /^n\d crashed: TypeError: no such thing \(in \S*faulty, called by/,
  );
  expect(told(found, "How it came to that")).toMatch(/^The last that had reached n\d: /);
  expect(found?.tables?.[0]?.rows.at(-1)?.[2]).toMatch(/^process 0's write/);
});

it("tells what a node should have found on its disk, if it crashed before it had read that", () => {
  const trace = [
    event(1, "n1", "synced", { last: 27 }),
    event(2, "n1", "snapshot-saved", { index: 26 }),
    event(3, "n1", "process-started"),
  ];
  const crash = { node: "n1", time: 4e9 };
  expect(tellUnread({ trace }, crash)[0]).toMatch(
    /durable up to entry 27; .* snapshot went up to entry 26\.$/,
  );
  expect(tellUnread({ trace: [...trace, event(3, "n1", "recovered")] }, crash)).toEqual([]);
});

it("names no term of a member whose inside was not seen", async () => {
  const run = await real({ faults: [], script: [] });
  const nodeEnds = [{ node: "n2", time: 1e9, kind: "crash", reason: "SIGSEGV" }] as const;
  const found = story({ ...run, trace: [], messages: [], result: { ...run.result!, nodeEnds } });
  expect(told(found, "What was seen")).toBe("At 1.000 s, n2 crashed: SIGSEGV.");
});
