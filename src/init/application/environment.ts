/** Gives an application's settings their values for a test: its variables, its flags and its settings files alike. */
import { digestOf } from "../../../cluster/digest.ts";
import { connectionOf, locationOf } from "./connections.ts";
import { type Database, databasesOf, leadsTo } from "./databases.ts";
import type { Setting } from "./server.ts";
import { rewritten, settingsFilesOf } from "./settings-files.ts";
import { type Code, type Field, joined, literal, type Word } from "./source.ts";
import type { Survey } from "./survey.ts";
import { variablesOf } from "./variables.ts";

/** The expressions may use `listen`, `address` and `services`. */
export interface Environment {
  readonly port: number;
  readonly databases: readonly Database[];
  readonly env: readonly Field[];
  readonly flags: readonly Word[];
  readonly files: readonly Field[];
}

const OWN = "((APP|API|HTTP|SERVER|SERVICE|SYSTEM|WEB|REST|LISTEN|BIND|NODE|BACKEND|FASTIFY|GIN)_?){0,3}";
const PORT = new RegExp(`^${OWN}PORT$`);
const HOST = new RegExp(`^${OWN}(HOST|ADDR(ESS)?|LISTEN(_ON)?|BIND|HTTP)$`);
/** Where a service tells a registry that it is. */
const ADVERTISED = /(^|_)ADVERTISED?(_(ADDR(ESS)?|HOST|IP|URL))?$/;
const LOCAL = /^(?:localhost|127\.0\.0\.1|0\.0\.0\.0|\[::\])?:(\d+)$/;
/** The domain is reserved, and never resolves. */
const NOWHERE = "unreachable.invalid";

const shownOf = ({ example, fallback }: Setting): string => example || fallback || "";
const portIn = (setting: Setting): string | undefined =>
  (PORT.test(setting.name) ? /^:?(\d+)$/ : LOCAL).exec(shownOf(setting))?.[1];

export function environmentOf(project: Survey): Environment {
  const { notes, flags = [], language } = project;
  const variables = variablesOf(project);
  const files = settingsFilesOf(project);
  const settings = [...flags, ...variables, ...files.flatMap(({ entries }) => entries)];
  const databases = databasesOf(project, settings);
  const own = settings.filter(
    (each) => (PORT.test(each.name) || HOST.test(each.name)) && !databases.some((db) => leadsTo(each, db)),
  );
  const port = portOf(project, own);
  const extras = project.extras?.(databases.find(({ service }) => service === "db")?.use) ?? {};

  const located = new Set(extras.reachesDb ? ["db"] : []);
  const wired = (setting: Setting): Word | undefined => {
    if (own.includes(setting)) return listening(setting, port, language);
    // Clients name a node by its address.
    if (setting.name.endsWith("ALLOWED_HOSTS") && setting.holds !== undefined) return "*";
    if (ADVERTISED.test(setting.name)) return advertised(setting, port);
    for (const database of databases) {
      const connection = connectionOf(setting, database, project);
      if (connection?.locates) located.add(database.service);
      if (connection !== undefined) return connection.value;
    }
    return undefined;
  };
  const replaced = new Set<Setting>();
  const valueFor = (setting: Setting): Word | undefined => {
    const value = wired(setting);
    if (value === undefined && setting.holds !== undefined) replaced.add(setting);
    return value ?? standInFor(setting);
  };

  const env = new Map<string, string>();
  if (language === "Node" && !own.some(({ name }) => PORT.test(name))) env.set("PORT", String(port));
  for (const variable of variables) {
    const value = valueFor(variable) ?? (variable.example || undefined);
    if (value !== undefined) env.set(variable.name, literal(value));
  }
  const given = flags.flatMap((each) => {
    const value = wired(each);
    return value === undefined ? [] : joined(`--${each.flag}=`, value);
  });
  const copies = files
    .filter(({ entries }) => entries.some((entry) => wired(entry) !== undefined))
    .map((file): Field => [file.path, rewritten(file, valueFor).code]);
  for (const [path] of copies)
    notes.push(["settings", `the program gets a copy of ${path}, with the test's addresses`]);

  for (const database of databases.filter(({ service }) => !located.has(service))) {
    const { usualVariable: name, service } = database;
    env.set(name, locationOf({ name }, database, project).code);
    const line = writtenAddress(project, database);
    notes.push([
      "to do",
      line === undefined
        ? `check that the program reads ${name}; no setting for ${service} was found`
        : `make the program read ${name}; ${line} has the address of ${service} written in`,
    ]);
  }
  const lacking = variables.filter(
    ({ name, isRequired, isListed }) => isRequired && !isListed && !env.has(name),
  );
  const note = (subject: string, named: readonly Setting[], text: (names: string) => string): void => {
    if (named.length > 0) notes.push([subject, text([...new Set(named.map(({ name }) => name))].join(", "))]);
  };
  const holding = (kind: Setting["holds"]): Setting[] => [...replaced].filter(({ holds }) => holds === kind);
  note("secrets", holding("secret"), (names) => `made up for ${names}`);
  note("to do", holding("key"), (names) => `put a test key in PEM into ${names}, if the program needs one`);
  note("to do", lacking, (names) => `give a value to ${names}, which the program requires`);
  note(
    "to do",
    holding("address"),
    (names) => `nothing responds at ${names}; effects() can stand in for an HTTP service`,
  );
  return {
    port,
    databases,
    env: [...new Map([...env, ...(extras.env ?? [])])],
    flags: [...(project.binding?.(port) ?? []), ...given],
    files: [...copies, ...(extras.files ?? [])],
  };
}

function portOf({ ports, text, binding, language, notes }: Survey, own: readonly Setting[]): number {
  const isHttp = ({ name }: Setting): number => Number(name.includes("HTTP"));
  const port = [
    ports.given,
    ...[...own].sort((one, other) => isHttp(other) - isHttp(one)).map(portIn),
    ports.written,
    /^EXPOSE (\d+)/m.exec(text("Dockerfile"))?.[1],
  ]
    .map(Number)
    .find((each) => Number.isInteger(each) && each > 0 && each < 65_536);
  if (port === undefined && binding === undefined && own.length === 0)
    notes.push([
      "unsure",
      `no port was found, so ${ports.usual} was taken${language === "Node" ? ", and given as PORT" : ""}`,
    ]);
  return port ?? ports.usual;
}

/** Undefined for a setting with another port, which is that of another listener or of another service. */
function listening(setting: Setting, port: number, language: Survey["language"]): Word | undefined {
  const [shown, listen] = [shownOf(setting), { code: "listen" }];
  if (setting.scheme !== undefined || /^(true|false)$|:\/\//.test(shown)) return undefined;
  if (PORT.test(setting.name)) {
    if (Number(portIn(setting) ?? port) !== port) return undefined;
    return shown.startsWith(":") ? `:${port}` : { code: String(port) };
  }
  if (/^\d+$/.test(shown)) return undefined;
  if (shown.includes(":")) return Number(portIn(setting)) === port ? joined(listen, `:${port}`) : undefined;
  // Go's servers take their host and port as one address.
  return shown === "" && language === "Go" && !setting.name.endsWith("HOST")
    ? joined(listen, `:${port}`)
    : listen;
}

function advertised(setting: Setting, port: number): Code {
  const [shown, address] = [shownOf(setting), { code: "address" }];
  if (shown.includes("://") || setting.name.endsWith("URL")) return joined("http://", address, `:${port}`);
  return shown.includes(":") || (shown === "" && !/(HOST|IP)$/.test(setting.name))
    ? joined(address, `:${port}`)
    : address;
}

/** What replaces an outside address or a secret; undefined for any other setting. */
function standInFor({ name, example = "", scheme, holds }: Setting): string | undefined {
  if (holds === "key") return "";
  // Keys are often required to differ, and to have 32 characters or 32 bytes in hex.
  if (holds === "secret") return digestOf(name, example.length < 64 ? 32 : 64);
  if (holds !== "address") return undefined;
  return scheme === undefined ? NOWHERE + (/:\d+$/.exec(example)?.[0] ?? "") : `${scheme}://${NOWHERE}`;
}

/** The file and line at which the source has an address with the database's usual port. */
function writtenAddress({ sources, text }: Survey, { usualPort }: Database): string | undefined {
  const address = new RegExp(`^(?![ \\t]*(//|#)).*(\\w:|\\bport *[=:] *)${usualPort}\\b`, "i");
  for (const file of sources) {
    const line = text(file)
      .split("\n")
      .findIndex((each) => address.test(each));
    if (line >= 0) return `${file}:${line + 1}`;
  }
  return undefined;
}
