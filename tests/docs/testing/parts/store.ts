/** The built-in store's planted bugs, and the settings of its server. */

import { planFlags } from "../../../../src/run/repeat-line.ts";
import { equivalentMutants, plantedBugs } from "../../../../systems/raftkv/bugs/catalogue.ts";
import { serverBugs } from "../../../../systems/raftkv/bugs/server.ts";
import { settings } from "../../../../systems/raftkv/server/settings.ts";
import { code, type Parts, table } from "./markdown.ts";

export const storeParts = (): Parts => ({
  bugs: table(
    ["Bug", "Area", "Mutation", "Modelled on", "Checker", "Flags"],
    plantedBugs.map(({ name, area, mutation, reference, workload, checker, plan }) => [
      code(name),
      area,
      mutation,
      reference,
      checker,
      code(planFlags({ workload, ...plan })),
    ]),
  ),
  "server-bugs": table(
    ["Bug", "Mutation", "Workload", "Checker"],
    serverBugs.map(({ name, mutation, workload, checker }) => [
      code(name),
      mutation,
      code(workload),
      checker,
    ]),
  ),
  mutants: table(
    ["Mutant", "Mutation", "Why nothing breaks"],
    equivalentMutants.map(({ name, mutation, argument }) => [code(name), mutation, argument]),
  ),
  "server-settings": table(
    ["Setting", "Meaning", "Default"],
    settings.map(({ name, value, summary, default: fallback }) => [
      code(value === undefined ? `--${name}` : `--${name} ${value}`),
      summary,
      fallback === undefined ? "" : code(fallback),
    ]),
  ),
});
