import { describe, expect, it } from "vitest";
import type { ClusterEvent } from "../../../core/cluster.ts";
import { parseHistory } from "../../../core/history/notation.ts";
import type { Json } from "../../../core/history/op.ts";
import { tellLoaded, tellState } from "./divergence.ts";

type Detail = { readonly [field: string]: Json };

/** Carried out at the second that has its number. */
function entry(index: number, did: string, more: Detail = {}, node = "n1"): ClusterEvent {
  return { time: index * 1e9, node, kind: "carried-out", detail: { index, term: 2, did, ...more } };
}

function loaded(kind: "recovered" | "installed", detail: Detail, node = "n2"): ClusterEvent {
  return { time: 8e9, node, kind, detail };
}

/** What is said of n2, which held other data after entry 9. */
function told(trace: readonly ClusterEvent[], about = ""): string {
  const run = { trace, history: parseHistory("") };
  return tellState(run, { node: "n2", index: 9, time: 9e9 }, about).join(" ");
}

describe("a node that holds other data than others", () => {
  it("did something else at that entry", () => {
    const grant = (node: string, lease: string) => entry(9, "lease-grant", { gave: lease }, node);
    expect(told([grant("n1", "lease 1"), grant("n2", "lease 2")])).toBe(
      "At entry 9 nodes did not do the same: n1 gave out lease 1; n2 gave out lease 2.",
    );
  });

  it("did the same as others, so that only the kind of the entry can be told", () => {
    const all = (did: string) => [entry(9, did), entry(9, did, {}, "n2")];
    expect(told(all("alarm"))).toBe("Entry 9 is an alarm.");
    expect(told(all("nothing"))).toBe("");
  });

  describe("after a snapshot", () => {
    const leased = [
      entry(3, "lease-grant", { lease: "70" }),
      entry(4, "lease-grant", { lease: "80" }),
      entry(5, "put", { key: "a", lease: "80" }),
    ];
    const recovered = (leases: Detail, node = "n2") => loaded("recovered", { snapshot: 6, leases }, node);

    it("lacks a lease that had been granted before it, as others may", () => {
      const without = recovered({ 80: ["a"] });
      expect(told([...leased, without])).toMatch(
        /^Entry 3 had granted lease 70, which no entry up to the snapshot had ended, so the snapshot up to entry 6 from which n2 was started again .* n2 knew of no such lease: it was not saved, or not loaded\.$/,
      );
      expect(told([...leased, recovered({ 80: ["a"] }, "n3"), without])).toMatch(/ Neither did n3, /);
      expect(told([...leased, recovered({ 70: [], 80: ["a"] }, "n3"), without])).not.toContain("n3");
    });

    it("lacks the first of several leases, or the one in question", () => {
      expect(told([...leased, recovered({})])).toContain("Entry 3 had granted lease 70");
      expect(told([...leased, recovered({})], "lease 80 was gone")).toContain("Entry 4 had granted lease 80");
    });

    it("lacks a key on a lease, unless that was put anew without one", () => {
      const without = recovered({ 70: [], 80: [] });
      expect(told([...leased, without])).toContain("Entry 5 had put key a on lease 80");
      expect(told([...leased, entry(6, "put", { key: "a" }), without])).toBe("");
    });

    it("lacks nothing that had ended, or was granted only after it", () => {
      const ended = entry(6, "lease-revoke", { lease: "70" });
      expect(told([...leased, ended, recovered({ 80: ["a"] })])).toBe("");
      const later = entry(7, "lease-grant", { lease: "90" });
      expect(told([...leased, later, recovered({ 70: [], 80: ["a"] })])).toBe("");
    });

    it("holds what came after it as well, if its revision is ahead", () => {
      const at = (revision: number) =>
        told([entry(6, "put", { revision: 4 }), loaded("installed", { index: 6, revision })]);
      expect(at(5)).toMatch(
        /^After entry 6 the store was at revision 4, but the snapshot up to entry 6 that n2 installed is at revision 5: it holds what entry 7 did /,
      );
      expect(at(4)).toBe("");
    });

    it("goes by other members than those that the snapshot names", () => {
      const members = (own: readonly string[]) =>
        told([loaded("installed", { index: 6, sent: ["n1", "n2"], members: own })]);
      expect(members(["n1", "n2", "n3"])).toMatch(
        / are n1 and n2, but n2 did not take them over: .* was n1, n2 and n3\.$/,
      );
      expect(members([])).toContain("was still empty");
      expect(members(["n1", "n2"])).toBe("");
    });
  });
});

describe("a snapshot without a lease", () => {
  const granted = entry(3, "lease-grant", { lease: "70" });
  const start = loaded("recovered", { snapshot: 5, leases: {} });

  it("may be ahead of its name, if the next entry ends that lease", () => {
    const taken = (index: number) => [
      granted,
      entry(6, "lease-revoke", { lease: "70" }),
      { ...start, kind: "snapshot-begun", detail: { index } },
      { ...start, kind: "snapshot-saved", detail: { index: 5 } },
      start,
    ];
    expect(told(taken(6))).toMatch(/^Entry 6 is a lease-revoke, .* already holds its effect/);
    expect(told(taken(5))).toContain("n2 knew of no lease at all");
  });

  it("is told of the node that answered, if that is the lease in question", () => {
    const run = { trace: [granted, start], history: parseHistory("") };
    expect(tellLoaded(run, "n2", 9e9, "Lease 70 was gone")).toMatchObject([{ time: 8e9 }]);
    expect(tellLoaded(run, "n2", 9e9, "Lease 71 was gone")).toEqual([]);
    expect(tellLoaded(run, "n1", 9e9, "Lease 70 was gone")).toEqual([]);
  });
});

it("tells of a snapshot after which there are no users, though one had been added", () => {
  const fresh = { ...loaded("recovered", { snapshot: 1, users: 11 }), time: 0 };
  const after = (users: number) =>
    told([fresh, entry(3, "user-add"), loaded("recovered", { snapshot: 5, users })]);
  expect(after(11)).toMatch(/^Entry 3 had added a user, .* n2 had no users/);
  expect(after(12)).toBe("");
});
