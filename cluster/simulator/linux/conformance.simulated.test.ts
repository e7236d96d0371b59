/** The same programs print the same on Linux and in the simulator. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { compiled, onLinux, simulated } from "./testing/run.ts";

/** `KERNEL_SEEDS=N` explores further. */
const SEEDS = Number(process.env.KERNEL_SEEDS ?? 40);
const folder = mkdtempSync(join(tmpdir(), "faultline-conformance-"));
const [calls, generated] = [compiled("calls", folder), compiled("generated", folder)];
afterAll(() => rmSync(folder, { recursive: true }));

it.each(["signals", "processes", "locks", "timers", "pipes", "local", "internet", "aio"])(
  "agrees on %s, in several schedules",
  (family) => {
    const expected = onLinux([calls, family]);
    expect(expected.at(-1)).toBe("done");
    for (const seed of [1, 2, 3]) expect(simulated([calls, family], seed)).toEqual(expected);
  },
);

it.each([
  ["pipes", "p"],
  ["eventfd and nested epoll", "eE"],
  ["Unix streams", "s"],
  ["Unix messages", "dq"],
  ["TCP", "t"],
  ["UDP", "u"],
  ["new TCP sockets", "C"],
  ["new Unix sockets", "U"],
  ["signals", "S"],
  ["timers", "T"],
  ["processes", "P"],
  ["futexes", "F"],
])("agrees on generated calls on %s", (_, kinds) => {
  const command = (first: number, last: number, pause: number) =>
    [generated, kinds, first, last, pause].map(String);
  const bySeed = (lines: string[]) => lines.join("\n").split(/\n(?=seed)/);
  const expected = bySeed(onLinux(command(1, SEEDS, 0)));
  const found = bySeed(simulated(command(1, SEEDS, /[tuC]/.test(kinds) ? 50_000 : 0)));
  expect(found).toHaveLength(SEEDS);
  // A busy Linux may deliver a packet after the next call.
  for (const [i, text] of found.entries())
    if (text !== expected[i]) expect(text).toBe(onLinux(command(i + 1, i + 1, 20_000)).join("\n"));
});

it("agrees on the timeouts of TCP", () => {
  const expected = onLinux([calls, "timeouts"]);
  expect(expected.filter((line) => line.endsWith("ETIMEDOUT 1"))).toHaveLength(7);
  const found = simulated([calls, "timeouts"], 1, (line, { links }) => {
    if (line === "cut") links.inject([["n1", "n1"]], { cut: true });
  });
  expect(found).toEqual(expected);
});

it("agrees on the sockets that ss lists, and numbers them the same in each run", () => {
  const expected = onLinux([calls, "listed"]);
  expect(expected).toHaveLength(6);
  expect(simulated([calls, "listed"])).toEqual(expected);
  const inodes = () =>
    simulated(["bash", "-c", "exec 3<>/dev/udp/127.0.0.1/9; cat /proc/net/udp; ls -l /proc/$$/fd/"]);
  expect(inodes()).toEqual(inodes());
});

it("slows a program that polls, and not one that works", () => {
  expect(Number(simulated([calls, "works"])[0])).toBeLessThan(130);
  expect(Number(simulated([calls, "overwrites"])[0])).toBeLessThan(160);
  expect(Number(simulated([calls, "polls"])[0])).toBeGreaterThan(1_000);
});

it("names the options and flags that have no effect, and no others", () => {
  const named: string[] = [];
  simulated([calls, "settings"], 1, undefined, { ignored: (setting) => named.push(setting) });
  expect(named).toEqual([
    ...["SO_RCVLOWAT", "TCP_DEFER_ACCEPT", "socket option 16 of level 6"],
    ...["SO_LINGER with a timeout", "O_ASYNC", "O_DIRECT"],
  ]);
});

it("resolves names, and serves both families on one socket", () => {
  expect(simulated([calls, "ipv6"])).toEqual(["::1", "::ffff:127.0.0.1", "::ffff:203.0.113.1", "done"]);
});

it("takes all randomness and the order of threads from the seed", () => {
  const [first, again, other] = [1, 1, 2].map((seed) => simulated([calls, "chance"], seed));
  expect(again).toEqual(first);
  expect(other.filter((line) => first.includes(line))).toEqual(["done"]);
});

it.each([
  ["unsupported", /n1 cannot be simulated: it uses the system call msgget/],
  ["spins", /thread calls is in a busy loop, at offset 0x\w+ of .*calls/],
])("ends the run with an error for %s", (family, message) => {
  expect(() => simulated([calls, family])).toThrow(message);
});
