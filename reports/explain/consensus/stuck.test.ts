import { expect, it } from "vitest";
import { parseHistory } from "../../../core/history/notation.ts";
import { event } from "../../testdata/trace.ts";
import { storyOf } from "../story.ts";

const NODES = ["n1", "n2", "n3"];

/** A turn of the last stage without one node, in which n1 serves a write or does not. */
function turn(seconds: number, away: string, serves: boolean): string {
  const entry = NODES.filter((node) => node !== away);
  const stage = { service: "kv", away: [away], entry, fault: "partition", bound: 3e9, isOwn: true };
  const end = seconds + (serves ? 1 : 3);
  return `${seconds}s nemesis invoke await-majority
    ${seconds}s nemesis ok await-majority ${JSON.stringify(stage)}
    ${seconds}s ${seconds}@n1 invoke write ${seconds}
    ${end}s ${seconds}@n1 ${serves ? "ok" : "info"} write ${seconds}${serves ? "" : " ! timed out"}
    ${end}s nemesis invoke end-minority
    ${end}s nemesis ok end-minority {}`;
}

/** n1 and n2 do not recover together, and only their leader n1 is seen not to serve. */
function told(
  before: string,
  { trace = [], verdicts = [], files = [], livelocks = [] }: Record<string, unknown[]> = {},
) {
  const history = parseHistory(`${before}
    20s nemesis invoke heal-core
    80s nemesis ok heal-core {"core":["n1","n2"],"recovered":null,"unserving":["n1"]}`);
  const witness = history.nemesis.slice(-2).map(({ index }) => index);
  const facts = { limitNs: 60e9, nodes: ["n1"] };
  const anomalies = [{ name: "no recovery", guarantee: "liveness", explanation: "", witness, facts }];
  const result = {
    verdicts: [{ checker: "liveness", validity: "invalid", anomalies }, ...verdicts],
    nodeEnds: [],
    livelocks,
  };
  const started = NODES.map((node) => event(0, node, "process-started"));
  return storyOf({ plan: {}, history, trace: [...started, ...trace], messages: [], files, result } as never);
}

const SERVED_WITHOUT_N2 = `${turn(10, "n2", true)}\n${turn(12, "n3", false)}`;

it("names the node without which the others serve, and not the leader on which requests fail", () => {
  const story = told(SERVED_WITHOUT_N2);
  expect(story?.headline).toMatch(/n2 is stuck, and a majority \(n1 and n2\) did not serve/);
  expect(story?.steps.map(({ text }) => text)).toContainEqual(
    expect.stringMatching(/n1 and n3 serve without n2/),
  );
});

it("names the node that admin.state shows behind", () => {
  const evidence = { positions: { n1: 9, n2: 4, n3: 9 } };
  const verdicts = [{ checker: "final-state", validity: "valid", anomalies: [], evidence }];
  expect(told(turn(12, "n3", false), { verdicts })?.stuck).toMatch(/^n2 stays at position 4/);
});

it.each([
  ["no majority has served", turn(12, "n3", false)],
  ["both nodes have served in a majority", `${turn(8, "n3", true)}\n${turn(10, "n2", true)}`],
])("names no node if %s", (_, before) => {
  expect(told(before)?.headline).toMatch(/: a majority \(n1 and n2\) did not serve/);
});

it("keeps the restarts, truncations and snapshots of the stuck node, in order", () => {
  const logged = (seconds: number, node: string, name: string) =>
    event(seconds, node, "logged", { event: name });
  const trace = [
    logged(1, "n2", "snapshot-begun"),
    event(2, "n2", "kill"),
    event(3, "n2", "process-started"),
    logged(4, "n2", "log-truncated"),
    logged(4, "n1", "snapshot-begun"),
    ...[5, 6, 7, 90].map((seconds) => logged(seconds, "n2", "snapshot-restored")),
  ];
  expect(told(SERVED_WITHOUT_N2, { trace })?.pasts).toMatchObject([
    {
      node: "n2",
      text: expect.stringMatching(
        /took a snapshot.*killed.*restarted.*truncated its log.*installed a snapshot 3 times/,
      ),
    },
  ]);
});

it("keeps the damage for which a fault has restarted the stuck node", () => {
  const damage = `1s nemesis invoke start-bit-flip
    2s nemesis ok start-bit-flip {"nodes":["n2"],"effects":{"n2":{"file":"wal","hits":1}}}
    3s nemesis invoke heal-bit-flip
    3s nemesis ok heal-bit-flip {"hits":1}`;
  const trace = [event(1, "n2", "process-ended"), event(1, "n2", "process-started")];
  expect(told(`${damage}\n${SERVED_WITHOUT_N2}`, { trace })?.pasts[0]?.text).toMatch(/bit-flip in wal/);
});

it("says which node the recovery kept cut off", () => {
  const story = told(SERVED_WITHOUT_N2);
  expect(story?.headline).toMatch(/for 60 s with n3 cut off$/);
  expect(story?.steps.at(-1)?.text).toMatch(/^From 20.000 s, Faultline keeps n3 cut off/);
});

it("marks a loop at its first repetition, and nowhere if that time is unknown", () => {
  const livelocks = [
    { node: "n2", kind: "event", what: "snapshot-restored", count: 9, from: 20e9, until: 80e9 },
  ];
  const marks = (trace: unknown[]): unknown =>
    told(SERVED_WITHOUT_N2, { trace, livelocks })?.steps.find(({ text }) => text.includes("9 times"))?.marks;
  const trace = [5, 24, 30].map((seconds) => event(seconds, "n2", "logged", { event: "snapshot-restored" }));
  expect(marks(trace)).toMatchObject([{ time: 24e9 }]);
  expect(marks([])).toEqual([]);
});

it("names the election during the faults if replicas differ, and not that of the minority test", () => {
  const history = parseHistory(`2s nemesis invoke start-pause {}
    2s nemesis ok start-pause {"nodes":["n3"]}
    ${turn(10, "n2", true)}`);
  const anomalies = [
    {
      name: "replicas differ",
      guarantee: "g",
      explanation: "",
      witness: [],
      time: 12e9,
      facts: { node: "n3" },
    },
  ];
  const result = { verdicts: [{ checker: "final-state", validity: "invalid", anomalies }], nodeEnds: [] };
  const trace = [
    ...NODES.map((node) => event(0, node, "process-started")),
    event(5, "n2", "logged", { event: "become-leader" }),
    event(10.5, "n1", "logged", { event: "become-leader" }),
  ];
  const story = storyOf({ plan: {}, history, trace, messages: [], result } as never);
  expect(story?.pasts.at(-1)?.text).toMatch(/n2 became leader at 5.000 s/);
});

it("names an earlier kill before an outage, although the node has served since", () => {
  const history = parseHistory(`1s nemesis invoke start-kill
    1s nemesis ok start-kill {"nodes":["n1"]}
    2s nemesis invoke heal-kill
    2s nemesis ok heal-kill {"hits":1}
    9s 0@n1 invoke add 1
    9s 0@n1 ok add
    10s 0@n1 invoke add 2
    10s 0@n1 fail add ! file corrupted`);
  const facts = { culprit: 7, lastRight: 5, f: "add", replica: "n1", error: "file corrupted", limitNs: 60e9 };
  const anomalies = [{ name: "no recovery", guarantee: "liveness", explanation: "", witness: [6, 7], facts }];
  const result = { verdicts: [{ checker: "liveness", validity: "invalid", anomalies }], nodeEnds: [] };
  const steps = storyOf({ plan: {}, history, trace: [], messages: [], result } as never)?.steps;
  expect(steps?.map(({ text }) => text)).toContainEqual(expect.stringMatching(/^Earlier fault.*kill on n1/));
});
