import { expect, it } from "vitest";
import { podOf } from "./pods.ts";

it("a pod has the exits of all other containers, except for an init container that has done its work", () => {
  const ended = (name, exitCode) => ({
    name,
    state: { terminated: { exitCode, containerID: `cri://${name}` } },
  });
  const spec = {
    initContainers: [{ name: "done" }, { name: "failed" }, { name: "native", restartPolicy: "Always" }],
  };
  const status = {
    initContainerStatuses: [ended("done", 0), ended("failed", 1), ended("native", 0)],
    containerStatuses: [
      ended("store", 2),
      { name: "restarted", state: { running: {} }, lastState: ended("restarted", 0).state },
    ],
  };
  const { otherExits } = podOf({ metadata: {}, spec, status }, "store");
  expect(otherExits.map(({ exit }) => exit.containerID)).toEqual(["failed", "native", "restarted"]);
});
