import { expect, it } from "vitest";
import { encodeCommand } from "../kv/codec.ts";
import { encodeProposal } from "../node/proposal.ts";
import { describeEntry, describeMessage } from "./describe.ts";

it("tells a read that any member may answer alone from one that is confirmed", () => {
  const asked = (request: object): string => describeMessage({ kind: "request", id: 1, request }, "client");
  expect(asked({ kind: "range", key: "k" })).toBe("range");
  expect(asked({ kind: "range", key: "k", serializable: true })).toBe("serializable range");
});

it("says what a watch is told: the revisions of events, or how far nothing is missing", () => {
  const told = (kind: string, ...revisions: readonly number[]): string => {
    const events = revisions.map((modRevision) => ({ type: "put", kv: { key: "k", modRevision } }));
    const response = { kind, events, header: { revision: 30 } };
    return describeMessage({ kind: "watch-response", id: 1, response }, "client");
  };
  expect(told("created")).toBe("watch: created");
  expect(told("events", 21, 21)).toBe("watch: events of revision 21");
  expect(told("events", 20, 20, 21)).toBe("watch: events of revision 20..21");
  expect(told("progress")).toBe("watch: progress, revision 30");
});

it("says what an entry holds and who proposed it, or that it is garbled", () => {
  const place = { index: 2, term: 2 };
  const name = (member: number) => `n${member}`;
  const told = (data: Uint8Array) => describeEntry({ ...place, kind: "normal", data }, name);
  const put = { kind: "put", key: "k", value: "v", lease: "7" } as const;
  const data = encodeProposal(
    3,
    1,
    1,
    encodeCommand({ kind: "txn", compare: [], success: [put], failure: [] }),
  );
  expect(told(data)).toBe("txn (put of k on lease 7), proposed by n3");
  expect(told(data.subarray(0, -1))).toBe("bytes that are no command");
  expect(told(new Uint8Array())).toBe("empty");
  const change = { changes: [{ type: "add-learner", member: 4 }], transition: "auto" } as const;
  expect(describeEntry({ ...place, kind: "config", change, data }, name)).toBe("n4 becomes a learner");
});
