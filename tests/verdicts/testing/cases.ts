/** Runs the packed package on the small services of testdata/, whose right verdicts are known. */
import {
  chmodSync,
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { isDeepStrictEqual } from "node:util";
import { split } from "shlex";
import { afterAll, beforeAll, it } from "vitest";
import { CommandLine, type Ended, NODE } from "../../../src/cli/testing/command-line.ts";
import { install } from "../../testing/installation.ts";
import { type Expectation, type Outcome, verify } from "./expectation.ts";
import { goProgram } from "./go-program.ts";
import { type Edit, plant } from "./styled.ts";

export interface Command {
  /** The arguments of `faultline`. Quotes group words, and nothing is expanded. */
  readonly args: string;
  readonly env?: NodeJS.ProcessEnv | undefined;
  /** The folder in the project. */
  readonly cwd?: string | undefined;
  /** The words that start Node, if the command needs a process of its own. */
  readonly node?: readonly string[];
}

/** `edits` are made in the project first. */
export type Case = Command & Expectation & { readonly edits?: readonly Edit[] };

/** Returns a new copy of a folder of testdata/. */
export type Open = () => Project;

const LIBRARIES = ["pg", "mariadb", "ioredis", "knex", "typeorm", "expect"];

export function testdata(path: string): string {
  return fileURLToPath(new URL(`../testdata/${path}`, import.meta.url));
}

/**
 * Installs the package, for one warm process that serves all copies of the folder. They share the program of its
 * `main.go`, as `service`. Accounts have no lines of a program that was built elsewhere, so a test of those builds its own.
 */
export function projectsOf(folder: string, { sharesGo = true } = {}): Open {
  let home: string;
  let commands: CommandLine;
  let service: string | undefined;
  let copies = 0;
  beforeAll(() => {
    home = mkdtempSync(join(tmpdir(), "faultline-verdicts-"));
    // PostgreSQL runs as another user.
    chmodSync(home, 0o755);
    commands = new CommandLine(install(home, LIBRARIES));
    const source = testdata(`${folder}/main.go`);
    if (sharesGo && existsSync(source)) service = goProgram(source);
  });
  afterAll(async () => {
    await commands?.close();
    rmSync(home, { recursive: true });
  });
  return () => {
    const project = new Project(join(home, `project-${++copies}`), commands);
    cpSync(testdata(folder), project.path(), { recursive: true });
    project.write("package.json", '{ "type": "module" }');
    if (service !== undefined) cpSync(service, project.path("service"));
    return project;
  };
}

/** Declares a test for each case, which has a project to itself. */
export function testCases(open: Open, cases: { readonly [name: string]: Case }): void {
  for (const [name, each] of Object.entries(cases)) it(name, () => open().check(each));
}

export class Project {
  readonly #root: string;
  readonly #commands: CommandLine;
  /** The variables with which the warm process has evaluated its modules. */
  #env: NodeJS.ProcessEnv | undefined;

  constructor(root: string, commands: CommandLine) {
    this.#root = root;
    this.#commands = commands;
  }

  /** Runs a command that gives a verdict, and fails unless that is the expected one. */
  async check(given: Case): Promise<Outcome> {
    plant(this.#root, given.edits ?? []);
    const file = `${this.#root}.json`;
    rmSync(file, { force: true });
    const ended = await this.run({ ...given, args: `${given.args} --json='${file}'` });
    const outcome = { ...ended, result: existsSync(file) ? JSON.parse(readFileSync(file, "utf8")) : {} };
    verify(outcome, given);
    return outcome;
  }

  run({ args, env = {}, cwd, node }: Command): Promise<Ended> {
    this.#env ??= env;
    const own = node ?? (isDeepStrictEqual(env, this.#env) ? undefined : NODE);
    return this.#commands.run(split(args), { cwd: this.path(cwd), env, node: own });
  }

  path(file = ""): string {
    return join(this.#root, file);
  }

  read(file: string): string {
    return readFileSync(this.path(file), "utf8");
  }

  readJsonLines<Line>(file: string): Line[] {
    return this.read(file)
      .trim()
      .split("\n")
      .map((line) => JSON.parse(line));
  }

  /** The contents of the files below a folder whose names have that ending. */
  readAll(folder: string, ending = ""): string[] {
    return readdirSync(this.path(folder), { recursive: true, encoding: "utf8" })
      .map((file) => join(folder, file))
      .filter((file) => file.endsWith(ending) && statSync(this.path(file)).isFile())
      .sort()
      .map((file) => this.read(file));
  }

  /** Writes an object as JSON. */
  write(file: string, content: string | object): this {
    mkdirSync(dirname(this.path(file)), { recursive: true });
    writeFileSync(this.path(file), typeof content === "string" ? content : JSON.stringify(content));
    return this;
  }
}
