import fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { defineSystem, defineWorkload, runPlan } from "faultline";
import { expect, it, onTestFinished } from "vitest";

it("names a heal that a slow stop has delayed in the simulator", async () => {
  const store = fs.mkdtempSync(join(tmpdir(), "faultline-late-heals-"));
  onTestFinished(() => fs.rmSync(store, { recursive: true }));
  const file = join(store, "server.cjs");
  const server = 'require("node:http").createServer((_, response) => response.end()).listen(8080);';
  fs.writeFileSync(file, `process.on("SIGTERM", () => {}); ${server}`);
  const workload = defineWorkload({
    name: "gets",
    operations: ({ read }) => ({ get: read({ run: ({ http }) => http.get("/") }) }),
  });
  const system = defineSystem({
    name: "stubborn",
    services: { api: { replicas: 3, ports: [8080], program: () => ({ command: ["node", file] }) } },
    workloads: [workload],
  });
  const faultSchedule = [
    { at: 1, fault: "clock", duration: 2 },
    { at: 2, fault: "stop", duration: 1 },
  ];
  const { result } = await runPlan(
    { system, place: "simulated", seed: 1, duration: 20, rate: 2, faultSchedule },
    { store },
  );
  expect(result.remarks).toContainEqual(expect.stringMatching(/clock .* 2\.0 s.* start-stop/));
});
