import { expect, it } from "vitest";
import { compareStates } from "./final-state.ts";
import { stateIn } from "./node-state.ts";

/** Each node returns its state, or what a function makes of the number of the look. */
function compared(...states: unknown[]) {
  const names = states.map((_, i) => `n${i + 1}`);
  let looks = 0;
  let time = 0;
  const sleep = async (delay: number) => {
    looks++;
    time += delay;
  };
  const nodes = { names, system: {}, failover: 2e9, get: () => ({}), now: () => time, sleep };
  const send = async (node: string) => {
    const state = states[names.indexOf(node)];
    return typeof state === "function" ? state(looks) : state;
  };
  return compareStates(nodes as never, { send } as never, undefined as never);
}

it.each([
  ["declared parts", (x) => ({ position: 7, parts: { keys: x } })],
  ["a digest", (x) => ({ position: 7, digest: x })],
  ["data", (x) => ({ last_applied: "7", data: { a: 1, b: x } })],
  ["a flat map with a digest", (x) => ({ "#index": 7, "#digest": x, r1: 3 })],
  ["a Map", (x) => ({ applied: 7n, values: new Map([["a", x]]) })],
  ["bytes", (x) => ({ applied: 7, digest: Uint8Array.of(x).buffer })],
  ["JSON as text", (x) => `{"index":7,"hash":${x}}`],
])("names the node that differs in %s", async (_, state) => {
  expect(await compared(state(1), state(1), state(1))).toMatchObject({ validity: "valid", checked: 3 });
  expect(await compared(state(1), state(2), state(1))).toMatchObject({
    validity: "invalid",
    anomalies: [{ time: 8e8, facts: { node: "n2", peers: ["n1", "n3"], index: 7 } }],
  });
});

it("names the first key that differs, and no node if two disagree", async () => {
  const verdict = await compared({ position: 7, data: { a: 1, b: 2 } }, { position: 7, data: { a: 1 } });
  expect(verdict?.anomalies[0]?.explanation).toMatch(/the nodes differ in data\.b: n1 has 2; n2 has nothing/);
  expect(verdict?.anomalies[0]?.facts?.node).toBeUndefined();
});

it("convicts two nodes that differ while a third fails, but passes none without the third", async () => {
  const [state, failing] = [(digest) => ({ position: 7, digest }), () => Promise.reject(new Error("down"))];
  expect((await compared(state(1), failing, state(2)))?.validity).toBe("invalid");
  expect(await compared(state(1), failing, state(1))).toBeUndefined();
});

it("takes the field store for the data only if there is no digest", async () => {
  const verdictWith = (more) =>
    compared(...["a", "b"].map((path) => ({ applied: 7, store: { path }, ...more })));
  expect((await verdictWith({}))?.validity).toBe("invalid");
  expect(await verdictWith({ digest: 1 })).toMatchObject({ validity: "valid", notCompared: [{}] });
});

it("finds no state in an object whose contents cannot be seen", () => {
  for (const digest of [Promise.resolve(1), new Map([[1, 2]]).values(), new Blob(["a"])])
    expect(stateIn({ position: 1, digest })).toBeUndefined();
});

it("ignores the order of keys", async () => {
  const states = [
    { a: 1, b: 2 },
    { b: 2, a: 1 },
  ].map((data) => ({ position: 1, parts: { data } }));
  expect((await compared(...states))?.validity).toBe("valid");
});

it("leaves out what a response says of its node, and says so", async () => {
  const verdict = await compared(
    ...["leader", "follower"].map((state) => ({ applied: 7, digest: 1, state })),
  );
  expect(verdict).toMatchObject({
    validity: "valid",
    notCompared: [{ what: expect.stringMatching(/state/) }],
  });
});

it.each([
  ["plain values", "abc", "abd"],
  ["data without a position", { data: { a: 1 } }, { data: { a: 2 } }],
  ["fields that may describe the node", { applied: 7, role: "leader" }, { applied: 7, role: "follower" }],
  ["the order of a list", { applied: 7, keys: ["a", "b"] }, { applied: 7, keys: ["b", "a"] }],
])("neither passes nor convicts for a difference in %s", async (_, one, other) => {
  expect((await compared(one, one))?.validity).toBe("valid");
  expect((await compared(one, other))?.validity).toBe("unknown");
});

it("waits for a node without a position to catch up", async () => {
  expect((await compared("new", (look) => (look < 60 ? "old" : "new")))?.validity).toBe("valid");
});

it("gives the positions if a node stays behind, and still compares the others", async () => {
  const behind = { position: 3, digest: 9 };
  expect(await compared({ position: 7, digest: 1 }, behind, { position: 7, digest: 1 })).toMatchObject({
    validity: "unknown",
    notCompared: [{ isRequired: true }],
    evidence: { positions: { n1: 7, n2: 3, n3: 7 } },
  });
  const verdict = await compared({ position: 7, digest: 1 }, behind, { position: 7, digest: 2 });
  expect(verdict?.validity).toBe("invalid");
});

it.each([undefined, null, "", { position: 1 }, { position: 1, parts: {} }])(
  "finds no state in %j",
  (result) => {
    expect(stateIn(result)).toBeUndefined();
  },
);

it.each([{ digest: null }, { digest: "" }, { data: null }, { parts: { keys: null } }])(
  "does not call replicas equal that all return %j",
  async (blank) => {
    const state = { position: 7, ...blank };
    expect(await compared(state, state, state)).toMatchObject({ validity: "unknown", checked: 0 });
  },
);

const at = (position: number, more = {}) => ({ position, digest: position, ...more });
const down = () => Promise.reject(new Error("down"));

it.each([
  ["catches up at once after 45 s", "valid", at(900), (look) => at(look < 60 ? 3 : 900)],
  ["catches up slowly for five minutes", "valid", at(900), (look) => at(Math.min(900, 3 * look))],
  [
    "is away for a while as it catches up",
    "valid",
    at(9),
    (look) => (look < 5 ? at(3) : look < 15 ? down() : at(9)),
  ],
  [
    "catches up late, with wrong data",
    "invalid",
    at(9),
    (look) => (look < 40 ? at(3) : at(9, { digest: 0 })),
  ],
  ["trails nodes that keep writing", undefined, (look) => at(look + 5), (look) => at(look)],
  ["stops while the others keep writing", "unknown", (look) => at(look + 5), (look) => at(Math.min(look, 8))],
  ["begins again and again", "unknown", at(9), (look) => at(look % 5)],
  ["differs while all keep writing", "unknown", (look) => at(look), (look) => at(look, { digest: -1 })],
])("gives a replica that %s the verdict %s", async (_, validity, others, own) => {
  expect((await compared(others, others, own))?.validity).toBe(validity);
});

it("does not pass a replica that stays behind while a third fails", async () => {
  expect((await compared(at(7), down, at(3)))?.validity).toBe("unknown");
});

it.each([
  ["locks", "unknown", { a: 1 }, {}],
  ["requests", "unknown", { c1: 4 }, { c1: 3 }],
  ["nextLeaseId", "unknown", 4, 3],
  ["holder", "unknown", "n1", null],
  ["requests", "valid", 4, 3],
  ["is_leader", "valid", false, true],
  ["matchIndex", "valid", {}, { n1: 7 }],
  ["rolle", "valid", "follower", "leader"],
])("gives replicas whose further field %s differs the verdict %s", async (name, validity, usual, odd) => {
  const states = [usual, usual, odd].map((value) => at(7, { [name]: value }));
  expect((await compared(...states))?.validity).toBe(validity);
});

it("passes a field of any name that changes while the position does not", async () => {
  const states = [1, 2].map((offset) => (look) => at(7, { ticks: look + offset }));
  expect((await compared(...states))?.validity).toBe("valid");
});
