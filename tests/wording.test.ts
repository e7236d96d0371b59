/** What users read is in the field's terms: the manual, every message in the source, and what `faultline list` prints. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { expect, it } from "vitest";
import { specifications } from "../checkers/catalogue/catalogue.ts";
import { listCheckers } from "../src/catalogue.ts";
import { builtins } from "../src/registry.ts";
import { mutants } from "../systems/raftkv/bugs/catalogue.ts";
import { pages, readmes } from "./docs/testing/pages.ts";

const root = fileURLToPath(new URL("..", import.meta.url));
const read = (path: string) => readFileSync(join(root, path), "utf8");

const sources = "bench checkers cluster core examples nemesis protocols reports src systems tests workloads"
  .split(" ")
  .flatMap((folder) =>
    readdirSync(join(root, folder), { recursive: true }).map((path) => `${folder}/${path}`),
  )
  .filter(
    (path) => path.endsWith(".ts") && !/node_modules|^(src|tests)\/(compatibility\/|wording)/.test(path),
  );

/** A private word, and what the field says. JavaScript's promises are left alone. */
const DIALECT = [
  [
    "promised|broken promises?|promises? (held|was kept|is broken)|(keeps?|kept|breaks?|broke) \\w+ promises?",
    "guarantee",
  ],
  ["judg(e|es|ed|ing|ements?)", "check"],
  ["h(olds?|eld) (\\w+ )?against", "compare"],
  ["spoil(s|t|ed)?", "inject a fault"],
  ["bites?|bitten|never bit|strikes?|struck", "take effect, hit"],
  ["chance is drawn|(drawn|draws?) by chance|(its|all|blind) chance", "randomness"],
  ["(its|of) office|reigns?", "leadership, term"],
  ["mend(s|ed)?", "fix"],
  ["weather", "network conditions"],
  ["knobs?", "setting"],
  ["harness broke", "internal error"],
  ["(not|be) a text", "a string"],
  ["deeds?", "operation, effect"],
  ["quarry", "target"],
];

function dialectIn(text: string): string[] {
  return DIALECT.flatMap(([words, better]) =>
    [...text.matchAll(new RegExp(`(?<![\\w./-])(${words})(?![\\w/-])`, "gi"))].map(
      ([found]) => `"${found}": say ${better}`,
    ),
  );
}

/** Code and the targets of links hold names, which stay. */
const proseOf = (page: string) => page.replace(/^```[\s\S]*?^```$|`[^`\n]*`|\]\([^)]*\)/gm, "");

function stringsOf(source: string): string {
  const code = source.replace(/\/\*[\s\S]*?\*\/|^\s*\/\/.*$/gm, "").replace(/\$\{[^{}]*\}/g, "");
  return (code.match(/"[^"\n]*"|`[^`]*`/g) ?? []).filter((text) => text.includes(" ")).join("\n");
}

const inFiles = (paths: readonly string[], textOf: (content: string) => string) =>
  paths.flatMap((path) => dialectIn(textOf(read(path))).map((found) => `${path}: ${found}`));

it("sees dialect in prose and strings, but not in names and comments", () => {
  expect(dialectIn(proseOf("It judges `bites`, and returns a promise."))).toEqual(['"judges": say check']);
  expect(dialectIn(stringsOf('/** a "weather map" */ judge("one knob");'))).toEqual(['"knob": say setting']);
});

it("keeps it out of the manual", () => {
  expect(inFiles([...pages, ...readmes], proseOf)).toEqual([]);
});

it("keeps it out of help, output and errors", () => {
  const shipped = sources.filter((path) => !/\.test\.ts$|\/test(ing|data)\/|^bench/.test(path));
  expect(inFiles(shipped, stringsOf)).toEqual([]);
});

it("keeps it out of what is listed", () => {
  const { workloads, faults, systems, backends } = builtins;
  const listed = [...workloads, ...faults, ...systems, ...backends, ...specifications, ...listCheckers()];
  const texts = [...listed.map(({ summary }) => summary), ...mutants.map(({ mutation }) => mutation)];
  expect(dialectIn(texts.join("\n"))).toEqual([]);
});

/** Words that were names once, and the files that keep one as a deprecated alias, a stored key or a label of a seed. */
const RETIRED: readonly (readonly [words: RegExp, keptIn?: RegExp])[] = [
  [/^(moats?|custody|casings?|judg(e|es|ed|ements?)|spoil(s|t|ed)|unspoil|bite|bitten|biting)$/],
  [/^misfits?$/, /^reports\/certificate\/evidence\.ts$/],
  [/^(blows?|deeds?|mend(s|ed)?|knobs?|condemn(s|ed)?)$/],
  [/^(quarry|quarries)$/, /^src\/campaign\/zoo\/(campaign|trial)\.ts$/],
  [/^weather$/, /^src\/campaign\/tune\//],
  [/^toothless$/, /^src\/(campaign\/suite\/|compare\/compare\.slow\.test)/],
  [/^reigns?$/, /^reports\/explain\/scene\.ts$/],
  [/^ties$/, /\/agenda\.ts$/],
  [/^parcels?$/, /^src\/campaign\/executor\/queue\/|queue\.real\.test\.ts$/],
  [/^judging$/, /^core\/runner\/(run|interfaces)\.ts$/],
  [
    /^spoil$/,
    /^core\/(cluster\/abilities|cluster|runner\/faults\/ownership)\.ts$|^nemesis\/network\/partition\.test\.ts$/,
  ],
  [
    /^bites$/,
    /\.test\.ts$|\/(fault|result|counted|confirmed|injectors|fault-spans|spans|span-schedule|upgrade|within|own-request|transfer|declarations\/calls|fault-effects|run-page)\.ts$/,
  ],
];

const wordsOf = (text: string) => new Set(text.match(/[A-Z]?[a-z]+|[A-Z]+(?![a-z])/g));

function retiredIn(path: string, content: string): string[] {
  const retired = RETIRED.filter(([, keptIn]) => !keptIn?.test(path));
  return [...wordsOf(`${path} ${content}`)]
    .filter((word) => retired.some(([words]) => words.test(word.toLowerCase())))
    .map((word) => `${path}: ${word}`);
}

it("keeps retired words out of names and comments", () => {
  expect(retiredIn("moat.ts", "isJudged(BLOWS, properties)")).toHaveLength(3);
  expect(sources.flatMap((path) => retiredIn(path, read(path)))).toEqual([]);
});
