/**
 * Tools that only start other programs. A node runs those directly: a watcher or a supervisor would hide their crashes,
 * and each tool would be loaded at every start.
 */
import util from "node:util";
import { quoted } from "../../shell.ts";
import { isFile, join, resolve, textOf } from "./files.ts";
import { type Expand, type Job, joined, type Scope, variableOf, withEnv } from "./job.ts";
import { lineJob } from "./managers.ts";
import { Options, without } from "./options.ts";
import { fieldsOf, matches, packageAt, scriptsOf } from "./packages.ts";
import { ASSIGNMENT } from "./shell.ts";

/** Returns undefined for a form that the tool itself has to run. */
type Wrapper = (words: readonly string[], scope: Scope, expand: Expand) => Job | undefined;

const env: Wrapper = (words, scope, expand) => {
  const [, name, value = ""] = ASSIGNMENT.exec(words[0] ?? "") ?? [];
  if (name !== undefined) return env(words.slice(1), withEnv(scope, { [name]: value }), expand);
  return /^[^-]/.test(words[0] ?? "") ? expand(words, scope) : undefined;
};

/** The first process of a container, which passes signals on. */
const init: Wrapper = (words, scope, expand) => {
  const { rest } = new Options(words, "-p -e -r --rewrite");
  return rest.length > 0 ? expand(rest, scope) : undefined;
};

/** dotenv-cli and dotenvx. */
const dotenv: Wrapper = (words, scope, expand) => {
  const isBare = words[words.indexOf("-c") + 1] === "--";
  const options = new Options(words, `-e -f --env-file --env -v${isBare ? "" : " -c"}`);
  const given = options.all("-e -f --env-file --env -v");
  const named = given.filter((word) => !ASSIGNMENT.test(word));
  const [stage] = options.all("-c");
  const endings = stage === undefined ? [""] : [`.${stage}.local`, ".local", `.${stage}`, ""];
  const files = (named.length > 0 ? named : [".env"]).flatMap((file) =>
    endings.map((ending) => file + ending),
  );
  const loaded = withFiles(
    scope,
    files,
    options.has("-o --override --overload"),
    !options.has("--no-expand"),
  );
  if (Object.values(loaded.env).some((value) => value.startsWith("encrypted:"))) return undefined;
  return env([...given.filter((word) => ASSIGNMENT.test(word)), ...options.rest], loaded, expand);
};

const envCmd: Wrapper = (words, scope, expand) => {
  const options = new Options(words, "-f --file");
  const [file = ".env"] = options.all("-f --file");
  if (options.has("-e --environments") || /\.(json|[cm]?js)$/.test(file)) return undefined;
  return expand(options.rest, withFiles(scope, [file], !options.has("--no-override"), false));
};

function withFiles(scope: Scope, files: readonly string[], overrides: boolean, expands: boolean): Scope {
  const parsed = files.map((file) => Object.entries(util.parseEnv(textOf(resolve(scope.cwd, file)) ?? "")));
  const values = new Map(
    (overrides ? parsed : parsed.toReversed())
      .flat()
      .filter(([name]) => overrides || variableOf(scope, name) === undefined),
  );
  const expanded = (name: string, around: readonly string[]): string => {
    const value: string | undefined = values.get(name);
    if (value === undefined || around.includes(name)) return variableOf(scope, name) ?? "";
    if (!expands) return value;
    return value.replace(
      /\\\$|\$([A-Za-z_]\w*)|\$\{(\w+)(?::?-([^}]*))?\}/g,
      (all, plain, braced, fallback = "") =>
        all === "\\$" ? "$" : expanded(plain ?? braced, [...around, name]) || fallback,
    );
  };
  return withEnv(scope, Object.fromEntries([...values.keys()].map((name) => [name, expanded(name, [])])));
}

const nodemon: Wrapper = (words, scope, expand) => {
  const options = new Options(words, "-x --exec --config", true);
  const { manifest } = packageAt(scope.cwd);
  const config = {
    ...Object(manifest.nodemonConfig),
    ...fieldsOf(resolve(scope.cwd, options.all("--config")[0] ?? "nodemon.json")),
  };
  const rest = without(
    words,
    /^(-[qVLIC-]|--(quiet|verbose|legacy-watch|no-stdin|exitcrash|no-colou?rs|no-update-notifier))$/,
    /^(-[xweids]|--(exec|config|watch|ext|ignore|delay|signal))$/,
  );
  const exec = options.all("-x --exec")[0] ?? config.exec;
  const isNamed = rest.some((word) => !word.startsWith("-")) || /\s/.test(exec ?? "");
  const args = isNamed ? rest : [...rest, String(config.script ?? manifest.main ?? "index.js")];
  const ending = args.some((word) => word.endsWith(".ts")) ? "ts" : "js";
  const program = exec ?? config.execMap?.[ending] ?? (ending === "ts" ? "ts-node" : "node");
  const variables = Object.entries(Object(config.env)).map(([name, value]) => [name, String(value)]);
  return lineJob(`${program} ${quoted(args)}`, withEnv(scope, Object.fromEntries(variables)), expand);
};

const restarting =
  (program: string): Wrapper =>
  (words, scope, expand) => {
    const flags =
      /^--(respawn|poll|rs|cls|clear|quiet|exit-child|tree-kill|debug|dedupe|(no-|all-)?(deps|notify)|)$/;
    return expand([program, ...without(words, flags, /^--(watch|ignore-watch|debounce|interval)$/)], scope);
  };

const tsx: Wrapper = ([verb, ...words], scope, expand) =>
  verb === "watch"
    ? expand(["tsx", ...without(words, /^--clear-screen$/, /^--(ignore|include|exclude)$/)], scope)
    : undefined;

/** `nest start` builds, and runs the result. */
const nest: Wrapper = ([verb, ...words], scope, expand) => {
  const options = new Options(
    words,
    "-c --config -p --path -b --builder -e --exec --entryFile --env-file",
    true,
  );
  const file = resolve(scope.cwd, options.all("-c --config")[0] ?? "nest-cli.json");
  if (verb !== "start" || !isFile(file)) return undefined;
  const config = fieldsOf(file);
  const app = options.rest.slice(0, 1).filter((name) => name in Object(config.projects));
  const {
    sourceRoot = "src",
    root = "",
    entryFile = "main",
  } = { ...config, ...Object(config.projects)[app[0] ?? ""] };
  const output =
    /^[^/\n]*"outDir"\s*:\s*"([^"]+)"/m.exec(textOf(join(scope.cwd, "tsconfig.json")) ?? "")?.[1] ?? "dist";
  const entries = [sourceRoot, root].map((folder) =>
    join(output, String(folder), `${options.all("--entryFile")[0] ?? entryFile}.js`),
  );
  const entry = entries.find((each) => isFile(resolve(scope.cwd, each))) ?? (entries[1] as string);
  const flags = ["--enable-source-maps", ...options.all("--env-file").map((each) => `--env-file=${each}`)];
  return joined("&&", [
    expand(["nest", "build", ...app], scope),
    expand(["node", ...flags, entry, ...options.rest.slice(app.length)], scope),
  ]);
};

function scriptsLike(pattern: string, { cwd }: Scope): string[] {
  return pattern.includes("*")
    ? [...scriptsOf(packageAt(cwd)).keys()].filter((name) => matches(pattern, name))
    : [pattern];
}

const runAll: Wrapper = (words, scope, expand) => {
  const groups: { operator: "&" | "&&"; jobs: Job[] }[] = [{ operator: "&&", jobs: [] }];
  for (const word of words) {
    if (/^(-[ps]|--(parallel|serial|sequential))$/.test(word))
      groups.push({ operator: word.includes("-p") ? "&" : "&&", jobs: [] });
    else if (!word.startsWith("-"))
      groups
        .at(-1)
        ?.jobs.push(...scriptsLike(word, scope).map((name) => lineJob(`npm run ${name}`, scope, expand)));
  }
  return joined(
    "&&",
    groups.map(({ operator, jobs }) => joined(operator, jobs)),
  );
};

const concurrently: Wrapper = (words, scope, expand) => {
  const { rest } = new Options(
    words,
    "-n --names -c --prefix-colors -p --prefix -s --success -t --timestamp-format --restart-tries --restart-after",
    true,
  );
  const lines = rest.flatMap((line) => {
    const script = /^(?:npm|pnpm|yarn):(.*)/.exec(line)?.[1];
    return script === undefined ? [line] : scriptsLike(script, scope).map((name) => `npm run ${name}`);
  });
  return joined(
    "&",
    lines.map((line) => lineJob(line, scope, expand)),
  );
};

export const WRAPPERS: ReadonlyMap<string, Wrapper> = new Map(
  Object.entries<Wrapper>({
    env,
    "cross-env": env,
    "cross-env-shell": (words, scope, expand) =>
      env(words, scope, (rest, within) => lineJob(rest.join(" "), within, expand)),
    dotenv: (words, ...rest) => dotenv(words.slice(words[0] === "run" ? 1 : 0), ...rest),
    dotenvx: ([verb, ...words], ...rest) => (verb === "run" ? dotenv(words, ...rest) : undefined),
    "env-cmd": envCmd,
    tini: init,
    "dumb-init": init,
    nodemon,
    "node-dev": restarting("node"),
    "ts-node-dev": restarting("ts-node"),
    tsnd: restarting("ts-node"),
    tsx,
    nest,
    "typeorm-ts-node-esm": (words, scope, expand) =>
      expand(["typeorm", ...words], withEnv(scope, { NODE_OPTIONS: "--loader ts-node/esm --no-warnings" })),
    "npm-run-all": runAll,
    "run-s": runAll,
    "run-p": (words, ...rest) => runAll(["-p", ...words], ...rest),
    concurrently,
  }),
);
