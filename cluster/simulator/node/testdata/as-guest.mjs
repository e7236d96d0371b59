// Runs the command of its arguments as the one guest of a simulated machine, and prints what that prints.
// Commands that ";" separates run in turn, and a NUL separates their outputs.
import { Guests } from "../../../../dist/cluster/simulator/node/guests.js";
import { simulatedBackend } from "../../../../dist/cluster/simulator/backend.js";
import { completePlan } from "../../../../dist/core/system.js";

async function run(words) {
  const lines = [];
  const { promise: ended, resolve } = Promise.withResolvers();
  const system = {
    name: "conformance",
    simulation: {
      attach(simulation) {
        const guests = new Guests(simulation);
        const program = { command: ["node", ...words], env: { GIVEN: process.env.GIVEN } };
        const handlers = {
          stdout: (line) => lines.push(line),
          stderr: (line) => lines.push(`stderr: ${line}`),
          ended: (end) => resolve((process.exitCode ||= end.code ?? 1)),
        };
        return { ...guests.hooks, node: (runtime) => guests.spawn(runtime, program, handlers) };
      },
    },
  };
  const plan = completePlan({ place: "simulated", nodes: 1, seed: 1, rate: 0 }, system);
  const stage = await simulatedBackend.place(system, () => ({})).boot(plan, { messages: false });
  try {
    const stuck = await stage.drive(ended, 3_600e9);
    if (stuck !== undefined) lines.push(stuck);
  } finally {
    await stage.close(false);
    console.log(lines.join("\n"));
  }
}

for (const [index, command] of process.argv.slice(2).join("\0").split("\0;\0").entries()) {
  if (index > 0) process.stdout.write("\0");
  await run(command.split("\0"));
}
