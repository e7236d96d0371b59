import { expect, it, vi } from "vitest";
import { completePlan } from "../../core/system.ts";
import { launchesOf } from "./programs/launch.ts";

vi.mock("./linux/supervisor/sandbox.ts", () => ({
  lacksSupervisor: () => "it needs ptrace; allow that, or use --place processes",
}));

function check(fields) {
  const system = { name: "kv", program: () => ({ command: ["perl", "kv.pl"], ports: [7001], ...fields }) };
  return () => launchesOf(system, completePlan({ place: "simulated", nodes: 1 }, system));
}

it("recommends processes before the boot if the nodes can run there", () => {
  expect(check({})).toThrow(/allow that, or use --place processes$/);
});

it.each([
  [{ exposesLocalhost: true }, "replace `exposesLocalhost`"],
  [{ daemonizes: true }, "stay in the foreground"],
  [{ hosts: { "example.com": "http://127.0.0.1:1" } }, "URLs of `hosts`"],
])("says what must change if a program has %j", (fields, change) => {
  expect(check(fields)).toThrow(/allow that\nThe definition runs only in the simulator/);
  expect(check(fields)).toThrow(change);
});
