/** Finds the environment variables that an application reads. No value of a real `.env` file leaves this module. */
import { interpolate } from "../../../cluster/docker/compose/variables.ts";
import { unlessThrown } from "../../../core/attempt.ts";
import { secretsInSetting } from "../../../core/secrets/recognition.ts";
import { partOf } from "../../../workloads/openapi/parts.ts";
import type { Setting } from "./server.ts";
import type { Survey } from "./survey.ts";

const EXAMPLE =
  /^(\.?env([.-]\w+)?[.-](example|sample|template|dist|defaults)([.-]\w+)?|\.?(example|sample)\.env)$/;
const REAL = ["", ".development", ".production", ".test"].flatMap((mode) => [
  `.env${mode}`,
  `.env${mode}.local`,
]);
const ASSIGNMENT = /^[ \t]*(?:export +)?([A-Za-z_]\w*)[ \t]*=[ \t]*(?:"([^"]*)"|'([^']*)'|(.*))/gm;
const SECRET = /(^|_)(SECRET|PASS(WORD|PHRASE)?|PWD|TOKEN|KEYS?|SALT)$/i;
/** Secrets without which few programs start. Others switch on a feature, so they stay unset. */
const SIGNING =
  /^(SECRET(_KEY)?|APP_KEY|(DJANGO|FLASK)_SECRET_KEY|(JWT|SESSION|COOKIE|APP|(NEXT)?AUTH|(ACCESS_|REFRESH_)?TOKEN)_(ACCESS_|REFRESH_)?SECRET(_KEY)?)$/;
const PEM = /(^|_)(PEM|(JWT|RSA|TLS|SSL)_\w*(PRIVATE|PUBLIC)_KEY)$/;
const LOCAL = /^(\w+:\/\/)?(localhost|127\.0\.0\.1|0\.0\.0\.0)(:\d+)?(\/[\w/-]*)?$/;

export function variablesOf({ files, text, variables, containers, notes }: Survey): Setting[] {
  const found = new Map<string, Setting>();
  const ifNeeded = (name: string): Setting["holds"] => {
    const isRequired = variables.some((each) => each.name === name && each.isRequired);
    if (isRequired && PEM.test(name)) return "key";
    return SIGNING.test(name) || (isRequired && (SECRET.test(name) || name.endsWith("_ID")))
      ? "secret"
      : undefined;
  };
  for (const variable of variables) {
    const { name, fallback = found.get(name)?.fallback } = variable;
    found.set(name, { ...found.get(name), ...variable, fallback, holds: ifNeeded(name) });
  }

  const examples = files.filter((file) => EXAMPLE.test(file));
  const file = examples.find((each) => /postgres/.test(text(each))) ?? examples[0];
  if (file !== undefined) notes.push(["settings", `from ${file}`]);
  const { environment } = containers.find(({ build, environment }) => build && environment) ?? {};
  const composed = Array.isArray(environment)
    ? pairsIn(environment.join("\n"))
    : Object.entries(partOf(environment)).map(([name, value]) => [name, String(value ?? "")] as const);
  const values: { [name: string]: string } = {};
  for (const [name, written] of [...composed, ...pairsIn(file === undefined ? "" : text(file))]) {
    const example = expanded(written, values) || (found.get(name)?.example ?? "");
    values[name] = example;
    const listed = listedSetting(name, example);
    found.set(name, { ...found.get(name), ...listed, holds: listed.holds ?? ifNeeded(name) });
  }

  // The program may load these files itself, so the definition has to override their addresses and secrets.
  const real = REAL.flatMap((name) => pairsIn(text(name)));
  for (const [name, value] of real) {
    const known = found.get(name);
    if (!known?.example)
      found.set(name, {
        ...known,
        name,
        isListed: true,
        scheme: schemeOf(value) ?? known?.scheme,
        holds: kindOf(name, value) ?? known?.holds,
      });
  }
  if (real.length > 0)
    notes.push([
      ".env",
      "no value is copied; the definition overrides what looks like an address or a secret",
    ]);
  return [...found.values()];
}

/** A setting with the value that a file gives it. */
export function listedSetting(name: string, example: string): Setting {
  return { name, example, isListed: true, scheme: schemeOf(example), holds: kindOf(name, example) };
}

/** Examples often have lines that no parser accepts, which are skipped. */
function pairsIn(text: string): (readonly [string, string])[] {
  return [...text.matchAll(ASSIGNMENT)].map(([, name = "", double, single, bare = ""]) => [
    name,
    double ?? single ?? bare.replace(/(^|\s)#.*/, "").trim(),
  ]);
}

function expanded(text: string, values: { readonly [name: string]: string }): string {
  return unlessThrown(() => interpolate(text, values), "");
}

export function schemeOf(value: string): string | undefined {
  return /^([a-z][a-z\d+]*):\/\//.exec(value)?.[1];
}

function kindOf(name: string, value: string): Setting["holds"] {
  if (value.includes("-----BEGIN ") || (value !== "" && PEM.test(name))) return "key";
  if (/^(true|false|\d{0,5})$/i.test(value) || LOCAL.test(value)) return undefined;
  // A file, or a key of etcd.
  if (/^file:\/\/|^(\/[a-z][\w-]{0,20})+\/?$/.test(value)) return undefined;
  if (/:\/\/|@tcp\(|^\d+(\.\d+){3}|^[\w.-]+\.(com|net|org|io|internal)\b|^[a-z][\w.-]+:\d{2,5}\b/.test(value))
    return "address";
  if (/(HOST(NAME|S)?|DOMAIN|BROKERS?|SERVERS?|ADDR)$/i.test(name)) return "address";
  return SECRET.test(name) || secretsInSetting(name, value).length > 0 ? "secret" : undefined;
}
