/** `faultline init`: a small working project in the working directory. */

import { stdout } from "node:process";
import { Argument, Command } from "commander";
import pc from "picocolors";
import { type Starter, starters, writeStarter } from "../project/starter.ts";

const NEXT = `
Next:
  npx faultline run                  valid: the system keeps its guarantee under faults
  npx faultline run --set bug=true   invalid: finds the planted bug
  npx faultline suite suite.yaml     many runs; the workflow does this every night

Then put your own system into system.ts.
`;

const NEXT_WITH_SERVICE = `
Next:
  npm install pg ioredis              the service's drivers; faultline doctor looks for the servers
  npx faultline run                   valid: no deposit is lost or booked twice under faults
  npx faultline hunt --set bug=true   invalid: finds the planted mistake, and shrinks the run
  npx faultline suite suite.yaml      many runs; the workflow does this every night

Then put your own services into system.ts.
`;

const TEST =
  "npx faultline maelstrom test -w broadcast --bin ./broadcast.mjs --time-limit 20 --nemesis partition";
const NEXT_WITH_MAELSTROM = `
Next:
  ${TEST}
      valid: every message reaches every node
  ${TEST} --test-count 20 -- --bug
      invalid: finds the planted bug, and shrinks the run
  npx faultline sweep
      many seeds, each with its own sizes and faults

Then put your own node, in any language, into faultline.config.ts and after --bin.
`;

export function initCommand(): Command {
  return new Command("init")
    .description("create a project: a config, a system, a suite and a CI workflow")
    .addArgument(new Argument("[kind]", "how its nodes run").choices(starters).default("simulated"))
    .action((starter: Starter) => {
      for (const path of writeStarter(starter)) stdout.write(`${pc.green("wrote")} ${path}\n`);
      const own: { [kind in Starter]?: string } = {
        service: NEXT_WITH_SERVICE,
        maelstrom: NEXT_WITH_MAELSTROM,
      };
      stdout.write(own[starter] ?? NEXT);
    });
}
