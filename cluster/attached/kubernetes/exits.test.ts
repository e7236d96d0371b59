import { expect, it, vi } from "vitest";
import { unexplainedExits } from "../../../core/result/clean-exit.ts";
import { Exits } from "./exits.ts";
import { listed } from "./kubectl.ts";
import { podOf } from "./pods.ts";

vi.mock("./kubectl.ts");

const POD = { name: "store-0", uid: "a", running: "first", otherExits: [] };
const sandbox = (status, lastTransitionTime) => [
  { type: "PodReadyToStartContainers", status, lastTransitionTime },
];

/** The containers run from second 1 to second 3. */
const killing = (container, message, lastTimestamp = "2") => ({
  involvedObject: { fieldPath: `spec.containers{${container}}` },
  message,
  lastTimestamp,
});
const probe = (time) => [killing("store", "Container store failed liveness probe", time)];

function watched({
  events = [],
  probed = ["store"],
  mayExit = false,
  isStarting = () => false,
  conditions = sandbox("True", "2"),
  ...last
}) {
  vi.mocked(listed).mockImplementation(async () => events ?? Promise.reject(new Error("forbidden")));
  const subscribe = vi.fn();
  const exits = new Exits({
    set: { pods: [POD.name], container: "store", probed },
    pods: { get: () => POD, subscribe },
    logs: { lastWords: async () => ({ words: "", isExpected: false, hasPanicked: false, ...last }) },
    runtime: { clock: { monotonic: () => 0 } },
    nodeOf: () => "n1",
    ...{ isTakenDown: () => false, isStarting, hasFault: () => false, mayExit: () => mayExit },
  });
  const end = (exitCode, containerID = "first") =>
    subscribe.mock.calls[0][0]({
      ...podOf({ metadata: POD, spec: {}, status: { conditions } }, "store"),
      exit: { containerID, exitCode, startedAt: "1", finishedAt: "3" },
    });
  return { exits, end };
}

async function verdictOf(exits) {
  await exits.settled();
  if (exits.ends().some(({ kind }) => kind === "crash")) return "invalid";
  return [...exits.doubts(), ...unexplainedExits(exits.ends())][0]?.validity ?? "valid";
}

it.each([
  [0, "by itself", "unknown", { probed: [] }],
  [0, "when the events cannot be read", "unknown", { events: null }],
  [0, "after a sidecar was stopped", "unknown", { events: [killing("proxy", "Stopping container proxy")] }],
  [0, "after an earlier container was stopped", "unknown", { events: probe("0") }],
  [0, "for a failed probe", "valid", { events: probe("2") }],
  [0, "for a new sandbox", "valid", { events: [killing("store", "Stopping container store")] }],
  [0, "as its log announces", "valid", { isExpected: true }],
  [0, "after its removal", "valid", { mayExit: true }],
  [2, "in the second of a failed probe", "valid", { events: probe("3") }],
  [2, "without the event of its probe", "unknown", {}],
  [2, "when the events cannot be read", "unknown", { events: null }],
  [2, "without a probe", "invalid", { probed: [] }],
  [2, "while its sandbox is gone", "unknown", { probed: [], conditions: sandbox("False", "2") }],
  [2, "before its sandbox is replaced", "unknown", { probed: [], conditions: sandbox("True", "3") }],
  [2, "where no sandbox is reported", "unknown", { probed: [], conditions: [] }],
  [139, "while its sandbox is gone", "invalid", { probed: [], conditions: sandbox("False", "2") }],
  [2, "after a panic, whatever the kubelet did", "invalid", { events: probe("2"), hasPanicked: true }],
  [255, "after an event in the second of its start", "unknown", { events: probe("1") }],
  [255, "after that event and a panic", "invalid", { events: probe("1"), hasPanicked: true }],
  [255, "before a later container was stopped", "unknown", { events: probe("4") }],
  [137, "for a failed probe", "valid", { events: probe("2") }],
  [137, "without a probe", "unknown", { probed: [] }],
  [139, "without the event of its probe", "invalid", {}],
])("a store that exits with %i %s is %s", async (code, _, verdict, circumstances) => {
  const { exits, end } = watched(circumstances);
  end(code);
  expect(await verdictOf(exits)).toBe(verdict);
  expect(exits.ends()).toHaveLength(1);
});

it.each([
  [139, {}, "invalid", "invalid"],
  [2, { hasPanicked: true }, "invalid", "invalid"],
  [1, {}, "unknown", "invalid"],
  [1, { probed: ["store"] }, "unknown", "unknown"],
  [137, {}, "unknown", "unknown"],
  [1, { isExpected: true }, "valid", "valid"],
  [2, { events: probe("2") }, "valid", "valid"],
])(
  "a start that ends with %i and %j is %s if the store comes back, and else %s",
  async (code, circumstances, ifBack, otherwise) => {
    const isStarting = vi.fn(() => true);
    const { exits, end } = watched({ probed: [], isStarting, ...circumstances });
    end(code);
    expect(await verdictOf(exits)).toBe(otherwise);
    isStarting.mockReturnValue(false);
    expect([await verdictOf(exits), exits.hasCrash]).toEqual([ifBack, ifBack === "invalid"]);
  },
);

it("counts the restarts of a pod", async () => {
  const { exits, end } = watched({ events: probe("2") });
  for (const container of ["first", "second"]) end(2, container);
  await exits.settled();
  expect(exits.unplanned()).toMatchObject([{ what: expect.stringMatching(/^2 .*store-0/) }]);
});

it.each([
  [2, {}, "valid", 0],
  [255, {}, "valid", 1],
  [137, {}, "valid", 1],
  [255, { hasPanicked: true }, "invalid", 0],
  [255, { hasPanicked: true, isExpected: true }, "valid", 0],
])("a stopped store that exits with %i and %j is %s", async (exitCode, last, verdict, named) => {
  const { exits } = watched(last);
  exits.noteStop("n1", POD, { containerID: "first", exitCode }, 0);
  expect([await verdictOf(exits), exits.unusualShutdowns.size]).toEqual([verdict, named]);
});
