import { readFileSync } from "node:fs";
import { expect, it, vi } from "vitest";
import { seededRandom } from "../core/runtime/random.ts";
import { genericWorkloads } from "./index.ts";
import { parseOptions } from "./options.ts";

vi.mock("./options.ts", { spy: true });

const page = readFileSync(new URL("../docs/guides/clients.md", import.meta.url), "utf8");
const rows = (page.split("## Options")[1] ?? "").split("\n").map((line) => line.split(" | "));

it.each(genericWorkloads)(
  "docs/guides/clients.md has the options of $name, with their defaults",
  (factory) => {
    factory.create({ nodes: ["n1"], concurrency: 2, timeout: 1, random: seededRandom(0), options: {} });
    const documented = rows
      .filter(([workloads = "", option]) => option !== undefined && workloads.includes(`\`${factory.name}\``))
      .map((cells) => cells.map((cell) => cell.replaceAll("`", "")))
      .map(([, option, value = ""]) => [option, JSON.parse(value)]);
    expect(parseOptions).toHaveLastReturnedWith(Object.fromEntries(documented));
  },
);
