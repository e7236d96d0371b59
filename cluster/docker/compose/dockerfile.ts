/** Reads a Dockerfile without building it: what the image runs, and which files of this machine it has where. */
import { dirname, join, posix, resolve } from "node:path";
import { split } from "shlex";
import { unlessThrown } from "../../../core/attempt.ts";
import { UsageError } from "../../../core/usage-error.ts";
import { statsOf, textOf } from "../../files.ts";
import type { Build } from "../images/obtain.ts";
import { interpolate } from "./variables.ts";

type Variables = { readonly [name: string]: string };

const BUILDING =
  /^(\w+=\S* +)*((npm run|pnpm( run)?|yarn( run)?) \S*(build|compile|proto|generate|tsc)|((npx|pnpm|yarn) )?(tsc|tsup|esbuild)\b|(go|cargo) build\b|make( build)?$)/;

/** A stage of the build. */
export interface Stage {
  workdir: string;
  env: Variables;
  entrypoint: readonly string[];
  command: readonly string[];
  ports: readonly number[];
  /** The folders that it declares as volumes, or creates. */
  folders: readonly string[];
  /** Paths of this machine by their paths in the image. A later one covers an earlier one. */
  copies: readonly (readonly [inside: string, local: string])[];
  /** The lines of its `RUN` instructions, and of the stages that it copies from, each with its folder on this machine. */
  steps: readonly { readonly line: string; readonly folder: string | undefined }[];
}

export const EMPTY: Stage = {
  workdir: "/",
  env: {},
  entrypoint: [],
  command: [],
  ports: [],
  folders: [],
  copies: [],
  steps: [],
};

/** The stage that becomes the image. Throws UsageError. */
export function readDockerfile({ context, dockerfile, args, target }: Build): Stage {
  const file = resolve(context, dockerfile);
  // Docker also takes the default name in lower case.
  const text = textOf(file) ?? textOf(file.replace(/(?<=[\\/])Dockerfile$/, "dockerfile"));
  if (text === undefined) throw new UsageError(`${file} does not exist; correct the service's build`);
  const stages = new Map<string, Stage>();
  let variables: Variables = {};
  let stage = { ...EMPTY };
  let count = 0;
  for (const [instruction, rest] of instructionsOf(text)) {
    const expand = (word: string): string =>
      unlessThrown(() => interpolate(word, { ...variables, ...stage.env }), word);
    const listed = jsonList(rest);
    const words = (listed ?? unlessThrown(() => split(rest), [])).map(expand);
    const operands = words.filter((word) => !word.startsWith("--"));
    const inside = (path: string): string => posix.resolve(stage.workdir, path);
    switch (instruction) {
      case "FROM":
        if (target !== undefined && stages.has(target.toLowerCase())) return stage;
        stage = { ...(stages.get(operands[0]?.toLowerCase() ?? "") ?? EMPTY) };
        stages.set(String(count++), stage).set(operands[2]?.toLowerCase() ?? "", stage);
        break;
      case "ARG":
        variables = { ...variables, ...assigned(words.filter((word) => word.includes("="))), ...args };
        break;
      case "ENV": {
        const [name = "", ...value] = words;
        stage.env = {
          ...stage.env,
          ...assigned(name.includes("=") ? words : [`${name}=${value.join(" ")}`]),
        };
        break;
      }
      case "WORKDIR":
        stage.workdir = inside(words.join(" "));
        break;
      case "EXPOSE":
        stage.ports = [...stage.ports, ...words.flatMap((word) => Number(word.replace("/tcp", "")) || [])];
        break;
      case "VOLUME":
        stage.folders = [...stage.folders, ...words.map(inside)];
        break;
      case "CMD":
        stage.command = listed ?? ["sh", "-c", rest];
        break;
      case "ENTRYPOINT":
        stage.entrypoint = listed ?? ["sh", "-c", rest];
        break;
      case "RUN":
        run(stage, expand(listed?.join(" ") ?? rest.replace(/^(--\S+\s+)+/, "")), context);
        break;
      case "COPY":
      case "ADD": {
        const from = words.find((word) => word.startsWith("--from="))?.slice("--from=".length);
        const source =
          from === undefined
            ? { ...EMPTY, copies: [["/", context] as const] }
            : stages.get(from.toLowerCase());
        if (source !== undefined) copy(stage, source, operands);
      }
    }
  }
  return stage;
}

/** The path on this machine of a path in the image; undefined if it is none of the project's. */
export function localPathIn({ copies }: Pick<Stage, "copies">, path: string): string | undefined {
  const found = copies.flatMap(([inside, local]) =>
    isWithin(inside, path) ? join(local, posix.relative(inside, path)) : [],
  );
  return found.findLast((local) => statsOf(local) !== undefined) ?? found.at(-1);
}

/** The steps that compile the project. The others install packages, or prepare the image. */
export function buildStepsOf({ steps }: Stage): Stage["steps"] {
  return steps.filter(({ line, folder }) => folder !== undefined && BUILDING.test(line));
}

/** A folder is within itself. */
export function isWithin(folder: string, path: string): boolean {
  return posix.join(path, "/").startsWith(posix.join(folder, "/"));
}

function instructionsOf(text: string): (readonly [instruction: string, rest: string])[] {
  const joined = text.replace(/^[ \t]*#.*\r?\n/gm, "").replace(/\\[ \t]*\r?\n/g, " ");
  return [...joined.matchAll(/^[ \t]*([A-Za-z]+)[ \t]+(.*\S)/gm)].map(([, name = "", rest = ""]) => [
    name.toUpperCase(),
    rest,
  ]);
}

function jsonList(text: string): string[] | undefined {
  const value: unknown = unlessThrown(() => JSON.parse(text));
  return Array.isArray(value) ? value.map(String) : undefined;
}

function assigned(words: readonly string[]): Variables {
  return Object.fromEntries(words.map((word) => word.split(/=(.*)/s, 2)));
}

/** A compiler's output may lie anywhere in an image, so on this machine it is a file beside the sources. */
function run(stage: Stage, whole: string, context: string): void {
  let inside = stage.workdir;
  // A build step runs on this machine, so it must not bring along what follows it, such as `; rm -r src`.
  for (const part of whole.split(/&&|[;|]/).map((each) => each.replace(/\s[\d&]?>.*|\s&\s.*/, "").trim())) {
    inside = posix.resolve(inside, /^cd (\S+)$/.exec(part)?.[1] ?? ".");
    const folder = localFolderIn(stage, inside);
    const [, made = ""] = /^mkdir (.*)/.exec(part) ?? [];
    stage.folders = [
      ...stage.folders,
      ...(made.match(/(?<!\S)[^-\s]\S*/g) ?? []).map((path) => posix.resolve(inside, path)),
    ];
    const line = part.replace(/(?<=\bgo build\b.* -o[ =])\S+/, (output) => {
      const name = `faultline-${posix.basename(output)}`;
      stage.copies = [...stage.copies, [posix.resolve(inside, output), join(folder ?? context, name)]];
      return name;
    });
    stage.steps = [...stage.steps, { line, folder }];
  }
}

/** A folder of the image may have been filled file by file. */
function localFolderIn(stage: Stage, folder: string): string | undefined {
  const [, file] = stage.copies.find(([inside]) => posix.dirname(inside) === folder) ?? [];
  return localPathIn(stage, folder) ?? (file && dirname(file));
}

function copy(stage: Stage, source: Stage, operands: readonly string[]): void {
  const destination = operands.at(-1) ?? ".";
  const to = posix.resolve(stage.workdir, destination);
  const isIntoFolder = /(^|\/)\.?$/.test(destination) || to === stage.workdir || operands.length > 2;
  for (const from of operands.slice(0, -1).map((path) => posix.resolve("/", path))) {
    const local = localPathIn(source, from.includes("*") ? posix.dirname(from) : from);
    if (local === undefined) continue;
    // What is not built yet is taken for a folder, unless its name is that of a file.
    const isFile = !from.includes("*") && (statsOf(local)?.isFile() ?? /\.\w+$|faultline-[^/]+$/.test(local));
    const inside = isFile && isIntoFolder ? posix.join(to, posix.basename(from)) : to;
    const within = source.copies.flatMap(([path, file]) =>
      path !== from && isWithin(from, path)
        ? [[posix.join(to, posix.relative(from, path)), file] as const]
        : [],
    );
    stage.copies = [...stage.copies, [inside, local], ...within];
  }
  stage.steps = [...new Set([...source.steps, ...stage.steps])];
}
