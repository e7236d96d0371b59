import { expect, it } from "vitest";
import { NodeJournals } from "./journals.ts";

/** One node, whose journal a test writes. */
function single() {
  let [text, process, n] = ["", 0, 0];
  const journals = new NodeJournals(["n1"], async () => text);
  const write = (record: object): void => {
    text += `${JSON.stringify({ process, n: n++, time: 0, ...record })}\n`;
  };
  const start = (term: number): void => {
    [process, n] = [process + 1, 0];
    write({ kind: "start", member: "a", term, entries: [] });
  };
  const vote = (): void => write({ kind: "vote", term: 5, to: "b" });
  const verdict = async () => {
    await journals.collect();
    return journals.check(1).verdicts[0];
  };
  return { journals, write, start, vote, verdict };
}

it("holds a restarted node to its vote", async () => {
  const { start, vote, verdict } = single();
  start(1);
  vote();
  start(1);
  expect(await verdict()).toMatchObject({
    anomalies: [{ name: "promise-survives-restart", facts: { node: "n1" } }],
  });
});

it("does not after a wipe", async () => {
  const { journals, start, vote, verdict } = single();
  start(1);
  vote();
  await journals.wiping("n1");
  start(1);
  expect(await verdict()).toMatchObject({ validity: "valid" });
});

it("does not after a destructive fault, and says so", async () => {
  const { journals, start, vote, verdict } = single();
  start(1);
  vote();
  await journals.end("disk fault (truncate)");
  start(1);
  const { validity, notCompared } = (await verdict()) ?? {};
  expect([validity, notCompared?.[0]?.what]).toEqual([
    "valid",
    "Raft's invariants after a disk fault (truncate)",
  ]);
});

it("passes over what a node writes without power, and checks its next process", async () => {
  const { journals, start, vote, verdict } = single();
  start(1);
  await journals.without("n1", async () => {
    start(1);
    vote();
  });
  start(1);
  expect(await verdict()).toMatchObject({ validity: "valid" });
  vote();
  start(1);
  expect(await verdict()).toMatchObject({ validity: "invalid" });
});

it.each<[string, (node: ReturnType<typeof single>) => void]>([
  ["is empty", () => {}],
  ["has a line that is no record", ({ start, write }) => [start(1), write({ kind: "vote", term: "5" })]],
  ["has a gap", ({ start, write }) => [start(1), write({ kind: "synced", n: 2 })]],
])("is not valid if a journal %s", async (_, act) => {
  const node = single();
  act(node);
  expect(await node.verdict()).toMatchObject({ validity: "unknown" });
});

it("lets no run pass whose journal could not be read", async () => {
  const journals = new NodeJournals(["n1"], () => Promise.reject(new Error("gone")));
  await journals.collect();
  expect(journals.check(1).verdicts[0]).toMatchObject({
    validity: "unknown",
    reason: expect.stringContaining("gone"),
  });
});

it("reports a stall that a node has found", async () => {
  const { journals, start, write } = single();
  start(1);
  write({ kind: "stall", name: "missing heartbeat", explanation: "n1 has sent none." });
  await journals.collect();
  expect(journals.check(1).verdicts[1]).toMatchObject({
    checker: "progress-invariants",
    anomalies: [{ name: "missing heartbeat" }],
  });
});
