import { expect, it } from "vitest";
import { connectAhead } from "../core/runtime/connectable.ts";
import { connection } from "./connection.ts";

/** A connection to a store whose clients open as the `openings` say, one after another. */
function connectionWith(...openings) {
  const source = { kind: "counter", methods: ["read"], setUp: true, factory: () => openings.shift()() };
  const runtime = { timer: () => ({ cancel() {} }) };
  return connection(source, { runtime, timeout: 1e9 });
}

const read = (client) => client.read();

it("a request uses the client that was opened ahead, also while that client is still opening", async () => {
  const own = connectionWith(async () => ({ read: () => 1 }));
  const [, outcome] = await Promise.all([connectAhead(own), own.read(read)]);
  expect([outcome, await own.read(read)]).toEqual(Array(2).fill({ type: "ok", value: 1 }));
});

it("a client that could not be opened ahead is opened again for the first request", async () => {
  const own = connectionWith(
    () => Promise.reject(new Error("connection refused")),
    () => ({ read: () => 2 }),
  );
  await connectAhead(own);
  expect(await own.read(read)).toEqual({ type: "ok", value: 2 });
});
