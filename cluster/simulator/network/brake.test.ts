import { expect, it } from "vitest";

import { Tally } from "../../../core/result/livelock/tally.ts";
import { MILLISECOND, SECOND } from "../../../core/runtime/runtime.ts";
import { Brake } from "./brake.ts";

/** n1 sends a request as soon as it has the last reply, for a minute. Returns how many it sent, and the last delay. */
function converse(requestOf, { faultAt = 0, latency = MILLISECOND, releasedAt = Infinity } = {}) {
  let now = 0;
  const brake = new Brake(new Tally(), () => now >= faultAt);
  const [out, back] = [
    { from: "n1", to: "n2", drag: 0 },
    { from: "n2", to: "n1", drag: 0 },
  ];
  const send = (link, text) => {
    now += latency + link.drag;
    brake.delivered(now, link, { data: Buffer.from(text) });
  };
  let sent = 0;
  for (; now < 60 * SECOND; sent++) {
    if (sent === releasedAt) brake.release();
    send(out, requestOf(sent, now));
    send(back, "ok");
  }
  return { sent, drag: out.drag, remarks: brake.omissions().map(({ what }) => what) };
}

const UNSLOWED = 30_000;

it("slows a cycle of requests down, and says so", () => {
  const { sent, remarks } = converse((i) => `append ${i % 40}`);
  expect(sent).toBeLessThan(UNSLOWED / 10);
  expect(remarks).toEqual([expect.stringContaining("n1 and n2")]);
});

it.each([
  ["new entries with the same reply", (i) => `append ${i}`],
  ["new entries among repeated requests", (i) => (i % 6 === 0 ? `append ${i}` : "ping")],
])("never slows %s", (_name, requestOf) => {
  expect(converse(requestOf)).toEqual({ sent: UNSLOWED, drag: 0, remarks: [] });
});

it("stops with the first new message", () => {
  const { sent, drag } = converse((i, now) => (now < 10 * SECOND ? "again" : `append ${i}`));
  expect(drag).toBe(0);
  expect(sent).toBeGreaterThan((UNSLOWED * 5) / 6);
});

it("costs a transfer that is made twice only a few seconds", () => {
  const { sent } = converse((i) => `chunk ${i < 900 ? i : i - 900}`);
  expect(sent).toBeGreaterThan((UNSLOWED * 55) / 60);
});

it("leaves heartbeats alone, and whatever the nodes did before the first fault", () => {
  expect(converse(() => "ping", { latency: 5 * MILLISECOND }).remarks).toEqual([]);
  expect(converse(() => "ping", { faultAt: SECOND }).sent).toBe(UNSLOWED);
});

it("slows no loop once it is released", () => {
  expect(converse(() => "ping", { releasedAt: 0 })).toEqual({ sent: UNSLOWED, drag: 0, remarks: [] });
  expect(converse(() => "ping", { releasedAt: 100 }).sent).toBeGreaterThan(0.9 * UNSLOWED);
});
