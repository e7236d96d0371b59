/** Parses the flags that describe an attached cluster. */
import { dirname, resolve } from "node:path";
import { env } from "node:process";
import { Attachment } from "../../cluster/attached/definition.ts";
import { DOCTOR } from "../../cluster/attached/kubernetes/stateful-set.ts";
import { parse } from "../../core/plan.ts";
import { UsageError } from "../../core/usage-error.ts";
import { ATTACHED } from "../attached/backend.ts";
import { isCode, type Sources } from "../project/load.ts";
import { quote } from "../run/repeat-line.ts";
import { readSettings } from "../store/settings-file.ts";

export interface AttachFlags {
  readonly place?: string;
  readonly config?: string;
  readonly system?: string;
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

export const PASSWORD = "FAULTLINE_PASSWORD";

/** The backend that the flags name or imply. Throws UsageError. */
export function placeOf(flags: AttachFlags): string | undefined {
  if ((flags.endpoints ?? flags.attach) === undefined) return flags.place;
  if ((flags.place ?? ATTACHED) === ATTACHED) return ATTACHED;
  const flag = flags.attach === undefined ? "--endpoints" : "--attach";
  throw new UsageError(
    `--place ${flags.place} starts its own nodes, but ${flag} names a cluster that runs already; leave one of the two flags out`,
  );
}

/** Returns what the flags say, and flags that repeat it without a secret. Throws a UsageError that quotes no value. */
export function attachingOf(flags: AttachFlags): Pick<Sources, "attaching" | "flags"> {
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
  const attachments: Attachment[] = [...(attach === undefined ? [] : [attachmentIn(attach)]), given];
  if (attachments[0]?.kubernetes !== undefined && flags.endpoints !== undefined)
    throw new UsageError(
      `the setting kubernetes of ${attach} takes the place of --endpoints; leave one of the two out`,
    );
  const attaching = { attachments, isConfirmed: flags.yes === true, doctor: doctorFor(flags) };
  return { attaching, flags: wordsOf(flags, given) };
}

function doctorFor({ config = "", system, attach }: AttachFlags): string {
  const words = Object.entries({ config: isCode(config) ? config : undefined, system, attach }).flatMap(
    ([name, value]) => (value === undefined ? [] : `--${name} ${quote(value)}`),
  );
  return [DOCTOR, ...words].join(" ");
}

function attachmentIn(file: string): Attachment {
  const read = parse(
    Attachment,
    readSettings(file, "write a map with endpoints and commands, or with kubernetes"),
    file,
  );
  return { ...read, directory: resolve(dirname(file), read.directory ?? ".") };
}

/** A shell variable stands for whatever may be secret. Commands are never repeated, since they may hold secrets. */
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
