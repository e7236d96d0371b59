/** Reads a Dockerfile into the model of its image, without building it. */
import { posix, resolve } from "node:path";
import { UsageError } from "../../../core/usage-error.ts";
import { textOf } from "../../files.ts";
import { find, withEntry, withFolder } from "../../services/image/tree.ts";
import { quoted } from "../../shell.ts";
import type { Build } from "../images/obtain.ts";
import { tcpPortsOf } from "../ports.ts";
import { type CopySource, copy } from "./copy.ts";
import { ignoredIn } from "./ignore.ts";
import { baseImage, type ImageModel } from "./image.ts";
import { localEntry } from "./local-files.ts";
import { run } from "./run.ts";
import { expanded, type Instruction, instructionsOf, type Variables, wordsOf } from "./syntax.ts";

interface Stage extends ImageModel {
  /** Its `ARG` and `ENV`, of which the later one counts. */
  variables: Variables;
  /** Whether its `CMD` is not inherited. */
  hasOwnCommand: boolean;
}

const ARCHITECTURE = process.arch === "x64" ? "amd64" : process.arch;
/** The arguments that BuildKit predefines. */
const PLATFORM = ["BUILD", "TARGET"].flatMap((side) => [
  [`${side}OS`, "linux"],
  [`${side}ARCH`, ARCHITECTURE],
  [`${side}PLATFORM`, `linux/${ARCHITECTURE}`],
]);

/** Throws UsageError. */
export function readDockerfile(build: Build): ImageModel {
  return new Dockerfile(build).image();
}

class Dockerfile {
  readonly #build: Build;
  readonly #file: string;
  readonly #text: string;
  readonly #context: CopySource;
  /** The instructions of each stage, from its `FROM` on. Only the stages that the image needs are read. */
  readonly #stages: Instruction[][] = [];
  readonly #read = new Map<number, Stage>();
  #globals: Variables = Object.fromEntries(PLATFORM);

  constructor(build: Build) {
    const { context, dockerfile } = build;
    this.#build = build;
    this.#file = resolve(context, dockerfile);
    // Docker also takes the default name in lower case.
    const text = textOf(this.#file) ?? textOf(this.#file.replace(/(?<=[\\/])Dockerfile$/, "dockerfile"));
    const files = localEntry(context, ignoredIn(context, dockerfile));
    if (text === undefined || files?.kind !== "directory")
      throw new UsageError(
        `${text === undefined ? this.#file : context} does not exist; correct the service's build`,
      );
    this.#text = text;
    this.#context = { files, origins: new Map([["/", context]]), skipped: [] };
    for (const instruction of instructionsOf(text)) {
      if (instruction.name === "FROM") this.#stages.push([]);
      if (this.#stages.length > 0) this.#stages.at(-1)?.push(instruction);
      else this.#globals = this.#withArguments(this.#globals, instruction.text);
    }
  }

  image(): ImageModel {
    const { target } = this.#build;
    const image = this.#stage(target ?? String(this.#stages.length - 1), this.#stages.length);
    if (image !== undefined) return image;
    throw new UsageError(
      `${this.#file} has no ${target ? `stage ${target}` : "FROM"}; correct the service's build`,
    );
  }

  /** The stage of this name or number, among the first `count`. */
  #stage(name: string, count: number): Stage | undefined {
    const index = this.#stages
      .slice(0, count)
      .findIndex(([from], i) =>
        [String(i), wordsOf(from?.text.toLowerCase() ?? "")[2]].includes(name.toLowerCase()),
      );
    const [from, ...instructions] = this.#stages[index] ?? [];
    if (from === undefined || this.#read.has(index)) return this.#read.get(index);
    const base = expanded(wordsOf(from.text)[0] ?? "", this.#globals);
    const below = this.#stage(base, index) ?? baseImage(base);
    const stage: Stage = { variables: below.env, ...below, hasOwnCommand: false };
    for (const instruction of instructions) {
      const other = instruction.flags.get("from");
      const source = other === undefined ? this.#context : this.#stage(other, index);
      try {
        this.#apply(stage, instruction, source);
      } catch (error) {
        if (!(error instanceof UsageError)) throw error;
        throw new UsageError(`${this.#file}:${instruction.line}: ${error.message}, or use --place docker`);
      }
    }
    this.#read.set(index, stage);
    return stage;
  }

  #apply(stage: Stage, instruction: Instruction, source: CopySource | undefined): void {
    const { name, text, list } = instruction;
    const { variables } = stage;
    const words = (): string[] => (list ?? wordsOf(text)).map((word) => expanded(word, variables));
    switch (name) {
      case "ARG":
        stage.variables = this.#withArguments(variables, text);
        break;
      case "ENV": {
        const pairs = /^[^\s=]+=/.test(text) ? words() : [expanded(text.replace(/\s+/, "="), variables)];
        const assigned = Object.fromEntries(pairs.map((pair) => [...pair.split(/=(.*)/s), ""]));
        stage.env = { ...stage.env, ...assigned };
        stage.variables = { ...variables, ...assigned };
        break;
      }
      case "WORKDIR":
        stage.workdir = posix.resolve(stage.workdir, expanded(text, variables));
        stage.files = withFolder(stage.files, stage.workdir);
        break;
      case "VOLUME":
        for (const path of words()) stage.files = withFolder(stage.files, path);
        break;
      case "EXPOSE":
        stage.ports = [...new Set([...stage.ports, ...exposedBy(words())])];
        break;
      case "CMD":
        stage.command = list ?? [...stage.shell, text];
        stage.hasOwnCommand = true;
        break;
      case "ENTRYPOINT":
        stage.entrypoint = list ?? [...stage.shell, text];
        if (!stage.hasOwnCommand) stage.command = [];
        break;
      case "SHELL":
        stage.shell = list ?? stage.shell;
        break;
      case "USER":
        [stage.user] = words();
        break;
      case "STOPSIGNAL":
        [stage.stopSignal] = words();
        break;
      case "RUN":
        this.#run(stage, instruction);
        break;
      case "COPY":
      case "ADD":
        copy(stage, source, instruction, variables);
        break;
      case "HEALTHCHECK":
      case "ONBUILD":
        stage.skipped = [...stage.skipped, { text: `${name} ${text}`, why: "unknown" }];
        break;
      case "LABEL":
      case "MAINTAINER":
        break;
      default:
        throw new UsageError(`${name} is no instruction; correct it`);
    }
  }

  /** What a command writes to one of its mounts does not stay in the image. */
  #run(stage: Stage, instruction: Instruction): void {
    const { variables, workdir, files: before } = stage;
    const mounts = instruction.flags.get("mount");
    const mounted = mounts === undefined ? undefined : this.#build.context;
    run(stage, scriptOf(instruction), { variables, dockerfile: this.#text, mounted });
    for (const [, target = ""] of mounts?.matchAll(/\b(?:target|dst|destination)=([^,]+)/g) ?? []) {
      const { entry, path } = find(stage.files, posix.resolve(workdir, expanded(target, variables)));
      if (entry !== undefined) stage.files = withEntry(stage.files, path, find(before, path).entry);
    }
  }

  #withArguments(variables: Variables, text: string): Variables {
    const pairs = wordsOf(text).flatMap((word) => {
      const [name = "", usual] = expanded(word, variables).split(/=(.*)/s);
      const value = this.#build.args[name] ?? usual ?? this.#globals[name];
      return value === undefined ? [] : [[name, value]];
    });
    return { ...variables, ...Object.fromEntries(pairs) };
  }
}

/**
 * The TCP ports of an `EXPOSE`, in which one variable may hold several. A variable of the base image has no value here,
 * so a word that does not parse may be right for Docker, and gives no port.
 */
function exposedBy(words: readonly string[]): number[] {
  const declarations = words.flatMap((word) => word.split(/\s+/));
  return declarations.flatMap((each) => tcpPortsOf(each) ?? []).map(({ port }) => port);
}

/** What a `RUN` gives to a shell. */
function scriptOf({ text, list, documents }: Instruction): string {
  if (list !== undefined)
    return list.map((word) => (/^[\w./:+=-]+$/.test(word) ? word : quoted([word]))).join(" ");
  const [document] = documents.values();
  return document && /^<<\S+$/.test(text) && !/^#!(?!.*sh\b)/.test(document.text) ? document.text : text;
}
