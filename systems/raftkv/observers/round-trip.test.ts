import { expect, it } from "vitest";
import { Store } from "../kv/store.ts";
import { RoundTrips } from "./round-trip.ts";

function failures(bug: string) {
  const store = new Store({ bug });
  const trips = new RoundTrips();
  const put = { kind: "put", key: "k", value: "v" } as const;
  return [put, put, { kind: "lease-grant", id: "1", ttl: 5 } as const].map((command, i) => {
    store.apply(command);
    return trips.check(100 + i, store);
  });
}

it("reads a snapshot back as soon as the state has a new part", () => {
  expect(failures("")).toEqual([undefined, undefined, undefined]);
  expect(failures("snapshot-omits-leases")).toEqual([
    undefined,
    undefined,
    expect.stringMatching(/snapshot/),
  ]);
});
