/** Guesses the commands that start an application. */
import { posix } from "node:path";
import type { Survey } from "./survey.ts";

/** Production's come first. */
const STARTS = [
  "start:prod",
  "start:production",
  "start",
  "serve",
  "start:server",
  "server",
  "start:dev",
  "dev",
];
/** They hand the program to a daemon, or serve only a front end. */
const UNFIT =
  /\b(pm2|forever|docker|react-scripts|vite|ng serve|expo|electron|faultline)\b(?![-/.]node| build)/;

export function scriptCommand({ files, workspace, manifest }: Survey, script: string): string[] {
  const manager = files.some((file) => /^pnpm-(lock|workspace)\.yaml$/.test(file))
    ? "pnpm"
    : files.includes("yarn.lock")
      ? "yarn"
      : "npm";
  const selection = {
    npm: ["-w", workspace],
    pnpm: ["--dir", workspace],
    yarn: ["workspace", String(manifest.name)],
  };
  return [
    manager,
    ...(workspace === "" ? [] : selection[manager]),
    ...(script === "start" ? [] : ["run"]),
    script,
  ];
}

export interface Start {
  readonly command: readonly string[];
  /** The text of its script. */
  readonly line: string;
}

/** Undefined if the project has no server. */
export function startOf(project: Survey): Start | undefined {
  const { scripts, files, workspace, manifest, code } = project;
  for (const name of STARTS) {
    const line = scripts.get(name);
    if (line !== undefined && !UNFIT.test(line)) return { command: scriptCommand(project, name), line };
  }
  const entry = [
    String(manifest.main),
    ...["server", "app", "index"].flatMap((name) => [`${name}.js`, `src/${name}.js`]),
  ]
    .map((file) => posix.join(workspace, file))
    .find((file) => files.includes(file));
  return entry !== undefined && /\.listen\(/.test(code) ? { command: ["node", entry], line: "" } : undefined;
}

export function workerOf(project: Survey): string[] | undefined {
  const name = [...project.scripts.keys()].find((each) =>
    /^(start[:-])?(workers?|consumer)(:start|:prod)?$/.test(each),
  );
  return name === undefined ? undefined : scriptCommand(project, name);
}

/** The settings files that these commands' scripts require, and that the project lacks. */
export function envFilesOf(
  { scripts, workspace, files }: Survey,
  commands: readonly (readonly string[])[],
): string[] {
  const names = new Set(commands.flat());
  const found = new Set<string>();
  for (const name of names) {
    const line = [`pre${name}`, name].map((each) => scripts.get(each) ?? "").join(" ");
    for (const word of line.split(/\s+/)) if (scripts.has(word)) names.add(word);
    for (const [, file = ""] of line.matchAll(/--env-file[= ]["']?([\w.][\w./-]*)/g))
      found.add(posix.join(workspace, file));
  }
  return [...found].filter((file) => !file.startsWith("..") && !files.includes(file));
}

/** A seed may need settings or drop data, so it is only suggested. */
export function seedOf(project: Survey): string[] | undefined {
  const name = [...project.scripts.keys()].find(
    (each) => /\bseeds?\b/.test(each) && !/create|make|generate|undo|revert|^post|^pre/.test(each),
  );
  return name === undefined ? undefined : scriptCommand(project, name);
}

/** Fastify does so unless it is given a host. */
export function listensOnLocalhost({ code, packages }: Survey): boolean {
  const calls = code.match(/\.listen\([^;]{0,160}/g) ?? [];
  const isFastify = packages.some((name) => /(^|-)fastify$/.test(name));
  return calls.some(
    (call) =>
      /["'](localhost|127\.0\.0\.1)["']/.test(call) ||
      (isFastify && !/\bhost\b|0\.0\.0\.0|["']::/i.test(call)),
  );
}
