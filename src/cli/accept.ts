/** `faultline accept`: a finding that the project lives with, and why. */
import { stdout } from "node:process";
import { Command } from "commander";
import { UsageError } from "../../core/usage-error.ts";
import { ACCEPTED, type Acceptance, readAccepted, writeAccepted } from "../project/accepted.ts";
import { FindingRecords } from "../store/finding-records.ts";
import { storeOption } from "./plan-options.ts";
import { printable } from "./terminal.ts";

const EXAMPLES = `
The finding is written to ${ACCEPTED} in the working directory; commit that file. Hunts, sweeps and
suites then show the finding, and do not fail for it. To withdraw it, delete its entry.

Examples:
  npx faultline accept F-3fa9c1 --reason "fixed upstream in 3.5.18"`;

/** Ids that an error lists. */
const NAMED = 10;

export function acceptCommand(): Command {
  return new Command("accept")
    .description("accept a finding: it is still shown, but fails nothing")
    .argument("<ids...>", "ids of findings, as a hunt, sweep or suite prints them")
    .option("--reason <text>", "why it is accepted (required)")
    .addOption(storeOption())
    .addHelpText("after", EXAMPLES)
    .action((names: readonly string[], { reason = "", store }: { reason?: string; store: string }) => {
      const records = new FindingRecords(store);
      const accepted = readAccepted();
      const ids = new Set(names.map((name) => `F-${name.trim().toLowerCase().replace(/^f-/, "")}`));
      const entries = [...ids].map((id) => accepted.find((each) => each.id === id) ?? entryFor(id, records));
      if (reason.trim() === "")
        throw new UsageError('--reason: say why the finding is accepted, such as --reason "fixed upstream"');
      writeAccepted(entries.map((entry) => ({ ...entry, reason: reason.trim() })));
      for (const { id, headline = "" } of entries) stdout.write(`accepted ${id}: ${printable(headline)}\n`);
      stdout.write(`wrote ${ACCEPTED}; commit it\n`);
    });
}

function entryFor(id: string, records: FindingRecords): Acceptance {
  const known = records.ids();
  if (!known.includes(id))
    throw new UsageError(
      known.length === 0
        ? `${records.path} has no findings; run a hunt first, or name its store with --store`
        : `${records.path} has no finding ${id}; it has ${known.slice(0, NAMED).join(", ")}${known.length > NAMED ? " and more" : ""}`,
    );
  const { headline, system, backend, patterns, plans } = records.read(id);
  return {
    id,
    reason: "",
    date: new Date().toISOString().slice(0, 10),
    headline,
    system,
    backend,
    patterns,
    plan: plans[0],
  };
}
