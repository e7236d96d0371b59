/** The names that this Node has, and what the review says of them. */
import { spawnOnHost } from "../../host-process.ts";
import { cached } from "../modules/cache.ts";
import { asTester } from "../watchdog.ts";
import { REVIEWED_NODE, REVIEWS } from "./list.ts";

/** By module, what `typeof` says of each name. */
export type Surface = { readonly [module: string]: { readonly [name: string]: string } };

export interface Names {
  /** Guests get Node's own. */
  readonly passed: readonly string[];
  readonly imitated: readonly string[];
  /** With those that this release has added since the review. */
  readonly refused: readonly string[];
  /** Added since the review, and neither functions nor objects. */
  readonly unreadable: readonly string[];
}

/** The name of a constant, if its value is a number or a string. */
export const CONSTANT = /^[A-Z][A-Z\d]*(_|$)/;

/** A program that prints the surface. It is read from the standard input, since `node -e` adds globals. */
const SURVEY = `{
  const typesOf = (owner, names) => Object.fromEntries(names.flatMap((name) => {
    const { value, get } = Object.getOwnPropertyDescriptor(owner, name);
    if (${CONSTANT}.test(name) && ["number", "string"].includes(typeof value)) return [];
    if (typeof owner === "function" && ["length", "name", "prototype"].includes(name)) return [];
    return [[name, typeof (get ? owner[name] : value)]];
  }));
  const surface = { globalThis: typesOf(globalThis, Object.getOwnPropertyNames(globalThis)) };
  for (const name of process.getBuiltinModule("module").builtinModules) {
    const exports = process.getBuiltinModule(name);
    surface[name.replace("node:", "")] = typesOf(exports, Object.getOwnPropertyNames(exports));
  }
  // It holds this program.
  delete surface.process._eval;
  console.log(JSON.stringify(surface));
}`;

const known = new Map<string, Names>();
let surface: Surface | undefined;

/** Asks a new process: in this one, libraries have added names, and loading some modules would change others. */
export function surveyNode(): Surface {
  const options = { input: SURVEY, env: {}, encoding: "utf8" } as const;
  return JSON.parse(spawnOnHost(process.execPath, ["--input-type=module"], options).stdout) as Surface;
}

/** `module` is a key of the reviews. */
export function namesOf(module: string): Names {
  const names = known.get(module) ?? readNames(module);
  known.set(module, names);
  return names;
}

function readNames(module: string): Names {
  const { pure = "", patched = "", imitated = "", refused = "" } = REVIEWS[module] ?? {};
  const listed = wordsOf(`${pure} ${patched} ${imitated} ${refused}`);
  // A test shows that the reviewed release has just the listed names.
  if (process.version !== REVIEWED_NODE) surface ??= asTester(() => cached([SURVEY], surveyNode));
  const types = surface?.[module] ?? {};
  const added = Object.keys(types).filter((name) => !listed.includes(name));
  const { refusable = [], unreadable = [] } = Object.groupBy(added, (name) =>
    ["function", "object"].includes(String(types[name])) ? "refusable" : "unreadable",
  );
  return {
    passed: wordsOf(`${pure} ${patched}`),
    imitated: wordsOf(imitated),
    refused: [...wordsOf(refused), ...refusable],
    unreadable,
  };
}

function wordsOf(text: string): string[] {
  return text.match(/\S+/g) ?? [];
}
