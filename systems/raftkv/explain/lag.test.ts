import { describe, expect, it } from "vitest";
import type { ClusterEvent } from "../../../core/cluster.ts";
import { event } from "../../../reports/testdata/trace.ts";
import { tellWhyBehind } from "./lag.ts";

const disk = (seconds: number, node: string, kind: string, of = 2) =>
  event(seconds, node, kind, { first: 7, last: 7, of });
const leads = (node: string, term = 2) => event(1, node, "become-leader", { term });
const done = (node: string) => event(3, node, "carried-out", { index: 7, term: 2 });

/** Of n2 at 5 s; n1 has carried out entry 7. */
function told(...more: readonly ClusterEvent[]): string {
  const trace = [disk(2, "n1", "written"), done("n1"), ...more].sort((a, b) => a.time - b.time);
  return tellWhyBehind({ trace }, "n2", 7, 5e9).join(" ");
}

describe("a node that had not carried out an entry", () => {
  const written = disk(2, "n2", "written");
  const synced = disk(2.5, "n2", "synced");

  it("did not have it yet, unless it is its own", () => {
    for (const lacking of [told(), told(disk(0.5, "n2", "written", 1)), told(disk(6, "n2", "written"))])
      expect(lacking).toContain("Entry 7 of term 2 was not in n2's log");
    expect(told(leads("n2"))).toBe("");
  });

  it("was still writing it, as even a leader may be", () => {
    expect(told(written)).toMatch(/still writing entry 7 .* since 2\.000 s.* A node carries out/);
    const others = [disk(2, "n3", "written"), disk(2.5, "n1", "synced")];
    expect(told(written, ...others)).not.toContain("no mistake");
    expect(told(written, ...others, disk(2.5, "n3", "synced"))).toContain("no mistake");
    expect(told(leads("n2"), written)).toContain("Even the leader");
    expect(told(written, synced)).not.toContain("still writing");
  });

  it("had not learnt that it is committed, or had forgotten that in a restart", () => {
    expect(told(event(1, "n2", "recovered", { last: 6 }), written, synced)).toContain("had not learnt");
    expect(told(written, synced, event(4, "n2", "recovered", { last: 7 }))).toContain("after its restart");
    expect(told(written, synced, done("n2"))).toBe("");
  });

  it("was more than behind if the entry's term had two leaders", () => {
    expect(told(leads("n1"), leads("n2"))).toContain("term 2 had several leaders");
    expect(told(leads("n1"), leads("n2", 3))).not.toContain("several leaders");
  });

  it("is not explained where no disk was seen, or nobody had carried it out", () => {
    for (const only of [done("n1"), written])
      expect(tellWhyBehind({ trace: [only] }, "n2", 7, 5e9)).toEqual([]);
  });
});
