/** The flags of `--place attached`, and the question before the first fault. */
import { dirname, resolve } from "node:path";
import { env, stderr, stdin } from "node:process";
import { createInterface } from "node:readline/promises";
import { type Command, Option } from "commander";
import { awaitReapers } from "../../cluster/attached/claims.ts";
import { Attachment } from "../../cluster/attached/definition.ts";
import { type PlanInput, parse } from "../../core/plan.ts";
import { UsageError } from "../../core/usage-error.ts";
import { ATTACHED } from "../attached/backend.ts";
import { intentions } from "../attached/intentions.ts";
import { attachedIn } from "../attached/project.ts";
import type { Project } from "../project/config.ts";
import type { Sources } from "../project/load.ts";
import { quote } from "../run/repeat-line.ts";
import { placeIn } from "../run/resolve.ts";
import { readSettings } from "../store/settings-file.ts";
import { printable } from "./terminal.ts";

export interface AttachFlags {
  readonly place?: string;
  readonly attach?: string;
  readonly endpoints?: string;
  readonly user?: string;
  readonly password?: string;
  readonly header?: readonly string[];
  readonly cacert?: string;
  readonly cert?: string;
  readonly key?: string;
  readonly insecureSkipTlsVerify?: boolean;
  readonly command?: readonly string[];
  readonly yes?: boolean;
}

const PASSWORD = "FAULTLINE_PASSWORD";
const HEADING = "A cluster that runs already (--place attached):";

const OPTIONS: readonly (readonly [flags: string, help: string, isRepeated?: true])[] = [
  ["--endpoints <urls>", "one URL for each node, separated by commas"],
  ["--attach <file>", "the endpoints, login and commands as YAML; flags override it"],
  ["--user <name[:password]>", "user to log in as"],
  ["--password <password>", `its password (or set ${PASSWORD})`],
  ["--header <name: value>", "header for every HTTP request", true],
  ["--cacert <file>", "certificate authority of the endpoints"],
  ["--cert <file>", "client certificate"],
  ["--key <file>", "its key"],
  ["--insecure-skip-tls-verify", "connect although a certificate does not verify"],
  [
    "--command <name=line>",
    "how to inject or heal a fault, such as kill='kubectl delete pod {{ name }}'",
    true,
  ],
  ["-y, --yes", "inject the faults without asking"],
];

export function addAttachOptions(command: Command): Command {
  for (const [flags, help, isRepeated] of OPTIONS) {
    const option = new Option(flags, help).helpGroup(HEADING);
    if (isRepeated) option.argParser((value: string, earlier: readonly string[] = []) => [...earlier, value]);
    command.addOption(option);
  }
  return command;
}

/** No campaign stores these, so they are given again when it is resumed. */
export function isAttachOption({ helpGroupHeading }: Option): boolean {
  return helpGroupHeading === HEADING;
}

/** The backend that the flags name or imply. Throws UsageError. */
export function placeOf(flags: AttachFlags): string | undefined {
  if ((flags.endpoints ?? flags.attach) === undefined) return flags.place;
  if ((flags.place ?? ATTACHED) === ATTACHED) return ATTACHED;
  throw new UsageError(`--place ${flags.place} starts its own nodes; leave it out, or else the endpoints`);
}

/** What the command's flags say, and words that say it again without a secret. Throws UsageError, which quotes no value. */
export function attachingOf(command: Command): Pick<Sources, "attaching" | "flags"> {
  if (!command.options.some(({ long }) => long === "--attach")) return {};
  const flags = command.opts<AttachFlags>();
  const { attach, cacert, cert, key, insecureSkipTlsVerify } = flags;
  const [, user, inline] = flags.password === undefined ? (/^(.*?):(.*)$/s.exec(flags.user ?? "") ?? []) : [];
  const pairs = (
    flag: string,
    texts: readonly string[] = [],
    pattern: RegExp,
    form: string,
  ): Record<string, string> =>
    Object.fromEntries(
      texts.map((text) => {
        const [, name, value = ""] = pattern.exec(text) ?? [];
        if (name === undefined) throw new UsageError(`${flag}: write ${form}`);
        return [name, value];
      }),
    );
  const given = {
    ...{ cacert, cert, key, insecureSkipTlsVerify },
    endpoints: flags.endpoints?.split(","),
    user: user ?? flags.user,
    password: flags.password ?? inline ?? (env[PASSWORD] || undefined),
    headers: pairs("--header", flags.header, /^([\w-]+): *(.*)$/s, "'NAME: VALUE'"),
    commands: pairs(
      "--command",
      flags.command,
      /^([\w-]+)=(.*)$/s,
      "NAME=LINE, such as kill='docker kill db'",
    ),
  } satisfies Attachment;
  const attachments = [...(attach === undefined ? [] : [attachmentIn(attach)]), given];
  return { attaching: { attachments, isConfirmed: flags.yes === true }, flags: wordsOf(flags, given) };
}

function attachmentIn(file: string): Attachment {
  const read = parse(Attachment, readSettings(file, "write a map with endpoints and commands"), file);
  return { ...read, directory: resolve(dirname(file), read.directory ?? ".") };
}

/** A shell variable stands for whatever may be secret. Commands are never repeated: nobody knows what is in them. */
function wordsOf(
  flags: AttachFlags,
  given: Attachment & { readonly endpoints: string[] | undefined },
): string[] {
  const variable = (name: string): string => `$${name.toUpperCase().replaceAll("-", "_")}`;
  const endpoints = flags.endpoints?.replace(/(:\/\/[^:/,]*):[^,]*@/g, "$1@");
  // The user of an HTTP URL may be a token, and so may a parameter.
  const hasSecret = /https?:\/\/[^:,]*@|\?(?!sslmode=[\w-]+(?:,|$))/i.test(endpoints ?? "");
  const hasPassword =
    flags.password !== undefined ||
    given.user !== flags.user ||
    (endpoints !== flags.endpoints && !hasSecret);
  const plain = {
    attach: flags.attach,
    user: given.user,
    cacert: flags.cacert,
    cert: flags.cert,
    key: flags.key,
  };
  return [
    ...(endpoints === undefined ? [] : [`--endpoints ${hasSecret ? '"$ENDPOINTS"' : quote(endpoints)}`]),
    ...Object.entries(plain).flatMap(([name, value]) =>
      value === undefined ? [] : `--${name} ${quote(value)}`,
    ),
    ...(hasPassword ? ['--password "$PASSWORD"'] : []),
    ...(flags.insecureSkipTlsVerify ? ["--insecure-skip-tls-verify"] : []),
    ...Object.keys(given.headers ?? {}).map((name) => `--header "${name}: ${variable(name)}"`),
    ...Object.keys(given.commands ?? {}).map((name) => `--command ${name}="${variable(name)}"`),
  ];
}

/** Shows what the plans will do to attached clusters, and asks. Rejects with UsageError unless the user agrees. */
export async function confirmFaults(
  plans: readonly PlanInput[],
  registry: Project,
  queue?: string,
): Promise<void> {
  if (!plans.some((plan) => placeIn(plan, registry) === ATTACHED)) {
    const [flag] = registry.flags?.[0]?.split(" ") ?? [];
    if (flag === undefined) return;
    throw new UsageError(`${flag} is for a cluster that runs already; add --endpoints or --place attached`);
  }
  if (queue !== undefined)
    throw new UsageError(
      "--queue: an attached cluster takes one trial at a time, from this machine; leave it out",
    );
  process.once("exit", awaitReapers);
  const lines = intentions(plans, registry);
  if (lines.length === 0) return;
  stderr.write(lines.map((line) => `${printable(line)}\n`).join(""));
  const { attaching } = attachedIn(registry);
  if (attaching.isConfirmed) return;
  if (!(stdin.isTTY && stderr.isTTY))
    throw new UsageError(
      "there is no terminal to ask on; add --yes to inject these faults, or --faults none",
    );
  const prompt = createInterface({ input: stdin, output: stderr, terminal: false });
  const closed = new Promise<string>((done) => prompt.once("close", () => done("")));
  const answer = await Promise.race([prompt.question("Go on? [y/N] "), closed]).finally(() => prompt.close());
  if (!/^y(?:es)?$/i.test(answer.trim())) throw new UsageError("not confirmed; nothing was done");
  attaching.isConfirmed = true;
}
