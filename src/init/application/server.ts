/** What the reader of a language finds out about a project's server. Everything else is the same for all languages. */
import type { Field, Word } from "./source.ts";
import type { Tree } from "./tree.ts";

/** A line of the output: what was guessed. The subjects "unsure" and "to do" have lists of their own. */
export type Note = readonly [subject: string, text: string];

/** Something that a program is told from outside: an environment variable, a flag, or a key of a settings file. */
export interface Setting {
  /** As an environment variable is spelled, so ETCD_ENDPOINTS for `--etcd-endpoints` or `etcd.endpoints`. */
  readonly name: string;
  /** Its value in an example, a settings file or the Compose file. The items of a list are joined by commas. */
  readonly example?: string | undefined;
  /** Its default in the code, which shows only what form its value has. */
  readonly fallback?: string | undefined;
  /** The scheme of its URL. */
  readonly scheme?: string | undefined;
  /** What kind of value it has, if that must be replaced. A key is one in PEM. */
  readonly holds?: "address" | "secret" | "key" | undefined;
  /** Whether a file gives it a value, rather than only the code naming it. */
  readonly isListed?: boolean;
  /** Whether the program refuses to start without it. */
  readonly isRequired?: boolean;
  readonly isList?: boolean;
}

export interface Server {
  readonly language: "Node" | "Go" | "Python";
  readonly name: string;
  /** Whether it may as well be the tooling of a front end, which does not count beside code in another language. */
  readonly isDoubtful?: boolean;
  /** The libraries that it uses. */
  readonly packages: readonly string[];
  readonly sources: readonly string[];
  readonly command: readonly Word[];
  readonly worker?: readonly string[] | undefined;
  /** The words after `command` that make it listen at the node's address. */
  binding?(port: number): readonly Word[];
  readonly ports: {
    /** The port in its start command. */
    readonly given?: string | undefined;
    /** The port in its code. */
    readonly written?: string | undefined;
    readonly usual: number;
  };
  readonly listensOnLocalhost?: boolean;
  /** The environment variables that its code reads. */
  readonly variables: readonly Setting[];
  readonly flags?: readonly (Setting & { readonly flag: string })[];
  /** The names, or ends of paths, of the settings files that its code opens. */
  readonly settingsFiles?: readonly string[];
  /** The command that creates its tables, or "itself" if it does that when it starts. */
  readonly migration?: readonly Word[] | "itself" | undefined;
  /** The route at which it serves its OpenAPI document. */
  readonly document?: string | undefined;
  /** What its programs need beyond its own settings. `db` is the export that defines its SQL server. */
  extras?(db: string | undefined): Extras;
  /** The `defaults` of its system. */
  readonly defaults: readonly Field[];
  /** Lines that the definition needs at its top. */
  readonly preamble?: readonly string[];
  readonly toolchain: Toolchain;
  readonly notes: readonly Note[];
}

export interface Extras {
  readonly env?: readonly Field[];
  readonly files?: readonly Field[];
  /** Whether they tell the program where its SQL server is. */
  readonly reachesDb?: boolean;
}

/** How a checkout becomes something that runs. */
export interface Toolchain {
  /** A line for the shell. */
  readonly build?: string | undefined;
  /** What the build writes, for .gitignore. */
  readonly outputs?: readonly string[];
  /** The step of a workflow that installs the language: an action, and its inputs. */
  readonly action?: readonly [uses: string, inputs: string];
}

/** Gives the server, or a sentence that says why there is none; undefined for a project in another language. */
export type Reader = (tree: Tree) => Server | string | undefined;

/** The first group of each match. */
export function allIn(text: string, pattern: RegExp): string[] {
  return [...text.matchAll(pattern)].map(
    (match) => match.slice(1).find((group) => group !== undefined) ?? "",
  );
}

/** `etcd.dialTimeout` as ETCD_DIAL_TIMEOUT. */
export function settingName(name: string): string {
  return name
    .replace(/My(?=SQL|Sql)/g, "my")
    .replace(/(?<=[a-z\d])(?<!\bmy)(?=[A-Z])|[^A-Za-z\d]+/g, "_")
    .toUpperCase();
}
