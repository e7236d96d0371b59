import { expect, it } from "vitest";
import { NEMESIS, type Op } from "../../core/history/op.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import { signsIn } from "./signs.ts";

let processes = 0;
const request = (from: number, until?: number, error?: string, type = "info") => {
  const common = { process: processes++, f: "write", value: 1 };
  const completion = { ...common, at: until, ...(error ? { type, error } : { type: "ok" }) };
  return [{ ...common, at: from, type: "invoke", node: "n1" }, ...(until === undefined ? [] : [completion])];
};
const read = (at: number) => request(at, at + 0.1).map((event) => ({ ...event, f: "read" }));
const call = (at: number, f: string, value = {}) =>
  ["invoke", "ok"].map((type) => ({ at, process: NEMESIS, type, f, value }));
const failures = (error: string, type?: string) =>
  [11, 12, 13].map((at) => request(at, at + 0.1, error, type));

/** The partition lasts from 10 s to 20 s, and n1 has served at 1 s. */
function signOf(parts: readonly (readonly { at: number }[])[]): string | undefined {
  const events = [
    request(1, 1.1),
    call(10, "start-partition"),
    ...parts,
    call(20, "heal-partition").slice(0, 1),
  ]
    .flat()
    .sort((a, b) => a.at - b.at)
    .map((event, index) => ({ ...event, index, time: event.at * SECOND })) as unknown as Op[];
  const start = events.find(({ f }) => f === "start-partition");
  return signsIn(events, { start, mayClose: () => true }).stalls.get("n1");
}

it.each([
  ["a request that hangs", [request(11)]],
  ["writes that go on hanging while reads succeed", [request(11), read(14), request(15)]],
  ["failures in a row", failures("GET /a: 503")],
  [
    "a request that hangs, although its node has served under a kill",
    [call(5, "start-kill", { nodes: ["n3"] }), request(8, 8.1), request(11)],
  ],
])("takes for a sign %s", (_, parts) => expect(signOf(parts)).toContain("n1"));

it.each([
  ["no requests", []],
  ["requests that succeed", [request(11, 11.2), request(19.5)]],
  ["a latency that the requests have without faults", [request(2, 4), request(13)]],
  ["a stall that ends before the heal", [request(11, 14)]],
  ["failures that end before the heal", [...failures("GET /a: 503"), request(15, 15.1)]],
  ["a stall that begins long after the fault", [request(15, 15.1), request(16)]],
  ["a stall that is older than the fault", [request(8), request(11)]],
  ["failures that are older than the fault", [request(9, 9.1, "GET /a: 503"), ...failures("GET /a: 503")]],
  ["a lost write, after which reads succeed", [request(11), read(14)]],
  ["single failures", [...failures("GET /a: 503"), request(12.5, 12.6)]],
  ["refusals", failures("the value differs", "fail")],
  ["what follows a kill", [call(10.5, "start-kill", { nodes: ["n3"] }), request(11)]],
  ["what may be a lost reply", [call(5, "start-lost-reply"), request(8, 8.1), request(11)]],
])("finds no sign in %s", (_, parts) => expect(signOf(parts)).toBeUndefined());
