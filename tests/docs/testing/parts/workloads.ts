/** The built-in workloads, with their options and checkers. The test spies on `parseOptions`, which shows their schemas. */
import { vi } from "vitest";
import { seededRandom } from "../../../../core/runtime/random.ts";
import { builtins, clientOf } from "../../../../src/registry.ts";
import { parseOptions } from "../../../../workloads/options.ts";
import { names } from "../pages.ts";
import { fieldRow, type JsonSchema, jsonSchemaOf, propertiesOf } from "./fields.ts";
import { capitalized, code, codes, type Parts, paragraphs, requireNames, table } from "./markdown.ts";
import { WORKLOADS } from "./notes/workloads.ts";

/** A workload for one kind of client. Several may share a name. */
interface Variant {
  readonly name: string;
  readonly summary: string;
  readonly client: string;
  readonly checkers: readonly string[];
  readonly options: JsonSchema;
}

export const variants: readonly Variant[] = builtins.workloads.map((factory) => {
  const { mock } = vi.mocked(parseOptions).mockClear();
  const { checkers } = factory.create({
    nodes: ["n1"],
    concurrency: 10,
    timeout: 5e9,
    random: seededRandom(0),
    options: {},
  });
  const [, schema] = mock.calls[0] ?? [];
  if (schema === undefined) throw new Error(`workload ${factory.name} does not parse its options`);
  const { name, summary } = factory;
  return {
    name,
    summary,
    client: clientOf(factory),
    checkers: checkers.map(({ name }) => name),
    options: jsonSchemaOf(schema),
  };
});

export function workloadParts(): Parts {
  // Maelstrom's have a page of their own.
  const listed = variants.filter(({ client }) => client !== "maelstrom");
  requireNames(WORKLOADS, names(listed));
  const entries: string[] = [];
  const earlier = new Map<string, readonly string[]>();
  for (const name of new Set(listed.map((each) => each.name))) {
    const all = listed.filter((each) => each.name === name);
    const rows = optionRows(all);
    const sharedWith = (others: readonly string[]) => rows.filter((row) => others.includes(row.join()));
    const [like, others = []] = [...earlier].find(([, others]) => sharedWith(others).length > 3) ?? [];
    const shared = sharedWith(others);
    const entry = paragraphs(
      `## ${name}`,
      summaries(all),
      WORKLOADS[name] ?? "",
      table(
        ["Option", "Default", "Meaning", "Only for client"],
        rows.filter((row) => !shared.includes(row)),
      ),
      like === undefined
        ? ""
        : `It takes ${shared.map(([option]) => option).join(", ")} as [${like}](#${like}) does.`,
    );
    entries.push(entry);
    earlier.set(
      name,
      rows.map((row) => row.join()),
    );
  }
  return { workloads: paragraphs(...entries) };
}

/** For each of the `texts` of any variant, the clients whose variants have it. */
function clientsBy(all: readonly Variant[], texts: (variant: Variant) => string[]): [string, string[]][] {
  return [...new Set(all.flatMap(texts))].map((text) => [
    text,
    all.filter((each) => texts(each).includes(text)).map(({ client }) => client),
  ]);
}

function summaries(all: readonly Variant[]): string {
  const lines = clientsBy(all, ({ summary, checkers }) => {
    const links = checkers.map((name) => `[${name}](checkers.md#${name})`).join(", ");
    return [`${capitalized(summary)}.${links === "" ? "" : ` Checkers: ${links}.`}`.replace("….", "…")];
  });
  return paragraphs(...lines.map(([text, clients]) => `${text} Client: ${clients.map(code).join(" or ")}.`));
}

function optionRows(all: readonly Variant[]): string[][] {
  const rows = clientsBy(all, ({ options }) =>
    propertiesOf(options).map((field) => fieldRow(field).join("\n")),
  );
  return rows.map(([row, clients]) => [
    ...row.split("\n"),
    clients.length === all.length ? "" : codes(clients),
  ]);
}
