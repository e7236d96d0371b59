/** Generated sequences of `net` and `dgram` calls give the same results in a guest as under plain Node on loopback. */
import * as fc from "fast-check";
import { expect, it } from "vitest";
import { projectOf } from "../../../src/project/config.ts";
import { runInMemory } from "../../../src/run/stored-run.ts";
import { defineSystem } from "../../../systems/define.ts";
import { asGuest, plain, testdata } from "./testing/conformance.ts";

/** A loopback address that no other test has. */
const HOST = `127.83.${(process.pid >> 7) % 256}.${1 + (process.pid % 128)}`;
/** Milliseconds in which a step has settled for certain. They are virtual for a guest. */
const SETTLED = { guest: 500, plain: 100 };
/** `SOCKET_SEED=N` explores further. */
const SEED = Number(process.env.SOCKET_SEED ?? 1);

const index = fc.nat(5);
const often = <Value>(weight: number, arbitrary: fc.Arbitrary<Value>) => ({ weight, arbitrary });
const step = (name: string, fields: { [field: string]: fc.Arbitrary<unknown> } = {}): fc.Arbitrary<object> =>
  fc.record({ do: fc.constant(name), index, ...fields });
const call = fc.oneof(
  often(10, fc.constant("write")),
  often(20, fc.constantFrom("writeNothing", "end", "destroy", "reset", "pause", "resume", "keepAlive")),
  often(1, fc.constant("flood")),
);
/** Whether the peer reads data before a reset that follows at once is a race on any real network. */
const calls = fc
  .array(call, { minLength: 1, maxLength: 2 })
  .filter(([first, second]) => first !== "flood" || second === undefined)
  .filter(([first, second]) => first !== "write" || (second !== "reset" && second !== "destroy"));
const server = { allowHalfOpen: fc.boolean(), paused: fc.boolean() };
const listen = step("listen", { ...server, unix: fc.boolean() });
const connect = step("connect", {
  allowHalfOpen: fc.boolean(),
  onread: fc.constantFrom(0, 0, 4_096),
  calls: fc.subarray(["keepAlive", "write", "end"]),
});
const streamStep = fc.oneof(
  often(12, step("use", { calls: calls })),
  often(2, connect),
  often(3, fc.oneof(listen, step("listenAgain", server), step("closeServer"), step("unlink"))),
);
const bind = step("bind", { again: fc.boolean() });
const datagramStep = fc.oneof(
  often(1, bind),
  often(
    8,
    step("useUdp", {
      call: fc.constantFrom("sendTo", "sendTo", "send", "send", "connect", "disconnect", "close", "resize"),
      peer: index,
      size: fc.constantFrom(0, 1, 1_500, 65_507, 65_508),
    }),
  ),
);
const sequenceOf = (first: fc.Arbitrary<object>[], then: fc.Arbitrary<object>): fc.Arbitrary<object[]> =>
  fc
    .tuple(fc.tuple(...first), fc.array(then, { minLength: 4, maxLength: 10 }))
    .map(([start, rest]) => [...start, ...rest]);

/** For each sequence, what was seen after each of its steps. */
async function play(run: typeof plain, settleMs: number, sequences: object[][]): Promise<unknown[][]> {
  const stdout = await run([testdata("socket-calls.mjs"), HOST, String(settleMs), JSON.stringify(sequences)]);
  const lines = stdout.trim().split("\n");
  expect(lines).toHaveLength(sequences.length);
  return lines.map((line) => JSON.parse(line));
}

const kinds = [
  { kind: "net", sequence: sequenceOf([listen, connect], streamStep), numRuns: 150 },
  { kind: "dgram", sequence: sequenceOf([bind, step("bind")], datagramStep), numRuns: 80 },
];

it.each(kinds)("$kind behaves as under plain Node", async ({ sequence, numRuns }) => {
  const sequences = await fc.sample(sequence, { seed: SEED, numRuns, plugins: [fc.unbiased()] });
  const real = await play(plain, 0, sequences);
  const guest = await play(asGuest, SETTLED.guest, sequences);
  for (const [i, steps] of sequences.entries()) {
    if (JSON.stringify(guest[i]) === JSON.stringify(real[i])) continue;
    // The kernel may not have been done when plain Node looked.
    const [settled] = await play(plain, SETTLED.plain, [steps]);
    const told = (looks: unknown[] = []) => steps.map((step, j) => ({ step, seen: looks[j] }));
    expect(told(guest[i])).toEqual(told(settled));
  }
});

it("a socket is reached only where it is bound", async () => {
  const words = [testdata("bound-addresses.mjs"), "203.0.113.1"];
  const interfaces = 'ip link set lo up && ip address add 203.0.113.1 dev lo && exec "$@"';
  const real = await plain(
    ["-rn", "/bin/sh", "-c", `PATH=/usr/sbin:/usr/bin; ${interfaces}`, "sh", process.execPath, ...words],
    "/usr/bin/unshare",
  );
  expect(real).toContain("tcp 127.0.0.1 at 203.0.113.1: ECONNREFUSED");
  expect(await asGuest(words)).toBe(real);
});

it("says why a node that listens on localhost does not come up", async () => {
  const server = 'require("http").createServer().listen(8080, "localhost")';
  const system = defineSystem({
    name: "local",
    ports: [8080],
    program: () => ({ command: ["node", "-e", server] }),
    clients: { "unique-ids": ({ http }) => ({ generate: () => http.get("/") }) },
  });
  const run = runInMemory({ system: "local", place: "simulated" }, projectOf({ systems: [system] }, "test"));
  await expect(run).rejects.toThrow(/n1 listens on TCP port 8080 only at 127\.0\.0\.1, .* let it listen on/);
});

it.each([
  ["half-open.cjs", { faults: ["power"], target: "n1", seed: 2 }],
  ["stale-socket.cjs", { faults: ["kill"], seed: 1 }],
])("%s fails as it does on Linux, and passes with its remedy", async (file, plan) => {
  const validity = async (hasRemedy: boolean): Promise<string> => {
    const system = defineSystem({
      name: "faulty",
      defaults: { place: "simulated", nodes: 2, concurrency: 2, rate: 5, duration: 10, faultInterval: 1 },
      ports: [8080],
      program: ({ name, nodes }) => ({
        command: ["node", testdata(`faulty/${file}`), name, String(nodes[0]?.address), String(hasRemedy)],
      }),
      clients: { "unique-ids": ({ http }) => ({ generate: () => http.get("/") }) },
    });
    const project = projectOf({ systems: [system] }, "test");
    return (await runInMemory({ system: system.name, ...plan }, project)).result.validity;
  };
  expect([await validity(false), await validity(true)]).toEqual(["invalid", "valid"]);
});
