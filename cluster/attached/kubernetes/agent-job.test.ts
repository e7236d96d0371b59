import { expect, it, vi } from "vitest";
import { AGENT, agentPod, remedyFor, runJob } from "./agent-job.ts";
import { kubectl, LastingKubectl } from "./kubectl.ts";

vi.mock("./kubectl.ts");

const agent = { image: "agent:1", namespace: "faultline" };
const ended = (reason: string, exitCode: number, message?: string) => ({
  phase: "Failed",
  containerStatuses: [{ name: AGENT, state: { terminated: { reason, exitCode, message } } }],
});

it.each([
  [
    { phase: "Failed", reason: "OutOfcpu", message: "Pod was rejected" },
    /OutOfcpu: Pod was rejected/,
    /room/,
  ],
  [{ ...ended("Error", 137), reason: "Evicted", message: "low on imagefs" }, /\(Evicted: low/, /room/],
  [ended("OOMKilled", 137), /OOMKilled, exit code 137\)/, /room/],
  [ended("Error", 255, "exec /bin/node: exec format error\n"), /exec format error\)/, /--platform/],
  [ended("StartError", 128, '"node": executable file not found in $PATH'), /"node"/, /Dockerfile/],
])("names the cause of an early end of the agent's pod: %j", async (status, cause, remedy) => {
  vi.mocked(kubectl).mockResolvedValue("job");
  vi.mocked(LastingKubectl).mockImplementation(
    class {
      ended = new Promise(() => {});
      close = () => {};
      constructor(_where, _words, onLine) {
        onLine(JSON.stringify({ object: { kind: "Pod", metadata: {}, spec: {}, status } }));
      }
    },
  );
  const { message } = await runJob({ uid: "1" }, agent, "mark", agentPod(agent, "m"), 60_000).catch((e) => e);
  expect(message).toMatch(cause);
  expect(remedyFor(message, agent)).toMatch(remedy);
  const [container] = JSON.parse(vi.mocked(kubectl).mock.lastCall[2]).spec.template.spec.containers;
  expect(Object.keys(container.resources.requests)).toEqual(["cpu", "memory"]);
});
