import { expect, it, vi } from "vitest";
import { unexplainedExits } from "../../../core/result/clean-exit.ts";
import { Exits } from "./exits.ts";
import { listed } from "./kubectl.ts";

vi.mock("./kubectl.ts");

const killing = (container, message, lastTimestamp = "2") => ({
  involvedObject: { fieldPath: `spec.containers{${container}}` },
  message,
  lastTimestamp,
});

it.each([
  ["by itself", {}, 1],
  ["when the events cannot be read", { events: null }, 1],
  ["after a sidecar was stopped", { events: [killing("proxy", "Stopping container proxy")] }, 1],
  ["after an earlier container was stopped", { events: [killing("store", "Stopping container", "0")] }, 1],
  ["for a failed probe", { events: [killing("store", "Container store failed liveness probe")] }, 0],
  ["for a new sandbox", { events: [killing("store", "Stopping container store")] }, 0],
  ["as its log announces", { isExpected: true }, 0],
  ["after its removal", { mayExit: true }, 0],
])(
  "a store that exits with 0 %s",
  async (_, { events = [], isExpected = false, mayExit = false }, unknown) => {
    vi.mocked(listed).mockImplementation(async () => events ?? Promise.reject(new Error("forbidden")));
    const pod = { name: "store-0", uid: "a", running: "first", otherExits: [] };
    const subscribe = vi.fn();
    const exits = new Exits({
      set: { pods: [pod.name], container: "store", probed: ["store"] },
      pods: { get: () => pod, subscribe },
      logs: { lastWords: async () => ({ words: "", isExpected }) },
      runtime: { clock: { monotonic: () => 0 } },
      nodeOf: () => "n1",
      ...{ isTakenDown: () => false, isStarting: () => false, hasFault: () => false, mayExit: () => mayExit },
    });
    const exit = { containerID: "first", exitCode: 0, startedAt: "1" };
    subscribe.mock.calls[0][0]({ ...pod, running: undefined, exit });
    await exits.settled();
    expect(exits.ends()).toMatchObject([{ kind: "exit" }]);
    expect(unexplainedExits(exits.ends())).toHaveLength(unknown);
  },
);
