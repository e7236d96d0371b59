/** The credentials that `docker login` or `podman login` has stored. */
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { configDirectory, homeOf, readConfig } from "../daemon/endpoint.ts";

/** The name under which Docker keeps the credentials of its own registry. */
const HUB = "https://index.docker.io/v1/";
const HELPER_TIMEOUT_MS = 60_000;

/** Credentials in the form that the daemon's API takes. */
interface Credentials {
  readonly serveraddress: string;
  readonly username?: string;
  readonly password?: string;
  readonly identitytoken?: string;
}

/** A public image needs no credentials, so a helper that fails is worth reporting only if the pull does. */
export interface Login {
  readonly credentials?: Credentials;
  readonly trouble?: string;
}

interface Config {
  readonly auths?: { readonly [server: string]: Stored };
  readonly credsStore?: string;
  readonly credHelpers?: { readonly [registry: string]: string };
}

type Stored = Omit<Credentials, "serveraddress"> & { readonly auth?: string };

/** The host of an image's registry. */
export function registryOf(image: string): string {
  const [first = "", ...rest] = image.split("/");
  return rest.length > 0 && /[.:]|^localhost$/.test(first) ? hostOf(first) : "docker.io";
}

function hostOf(server: string): string {
  const [host = ""] = server.replace(/^https?:\/\//, "").split("/");
  return host.replace(/^(index|registry-1)\.docker\.io$/, "docker.io");
}

/** Throws UsageError if a configuration file is broken. */
export function loginFor(image: string, env: NodeJS.ProcessEnv = process.env): Login {
  const registry = registryOf(image);
  const serveraddress = registry === "docker.io" ? HUB : registry;
  const among = <T>(table: { readonly [server: string]: T } = {}): T | undefined =>
    table[serveraddress] ?? Object.entries(table).find(([server]) => hostOf(server) === registry)?.[1];
  let login: Login = {};
  for (const file of configFiles(env)) {
    const config = readConfig<Config>(file) ?? {};
    const helper = among(config.credHelpers) ?? config.credsStore;
    if (helper) login = { ...login, ...askHelper(helper, serveraddress, env) };
    const credentials = login.credentials ?? decode(among(config.auths), serveraddress);
    if (credentials !== undefined) return { credentials };
  }
  return login;
}

function configFiles(env: NodeJS.ProcessEnv): string[] {
  const { REGISTRY_AUTH_FILE: named, XDG_RUNTIME_DIR: runtime, XDG_CONFIG_HOME: config } = env;
  return [
    ...(named ? [named] : []),
    join(configDirectory(env), "config.json"),
    ...(runtime ? [join(runtime, "containers/auth.json")] : []),
    join(config || join(homeOf(env), ".config"), "containers/auth.json"),
  ];
}

function decode(stored: Stored | undefined, serveraddress: string): Credentials | undefined {
  if (stored?.identitytoken) return { serveraddress, identitytoken: stored.identitytoken };
  const pair = /^([^:]*):(.*)$/s.exec(Buffer.from(stored?.auth ?? "", "base64").toString("utf8"));
  const [, username = stored?.username, password = stored?.password] = pair ?? [];
  return username && password ? { serveraddress, username, password } : undefined;
}

function askHelper(helper: string, serveraddress: string, env: NodeJS.ProcessEnv): Login {
  const program = `docker-credential-${helper}`;
  const options = { input: serveraddress, encoding: "utf8", env, timeout: HELPER_TIMEOUT_MS } as const;
  const { status, stdout, stderr, error } = spawnSync(program, ["get"], options);
  if (status === null)
    return { trouble: `${program} cannot be run (${(error as NodeJS.ErrnoException)?.code})` };
  if (status !== 0)
    return /not found/i.test(stdout) ? {} : { trouble: `${program} failed: ${(stdout + stderr).trim()}` };
  try {
    const { Username: username, Secret: secret } = JSON.parse(stdout) as { Username: string; Secret: string };
    if (!secret) return {};
    const proof = username === "<token>" ? { identitytoken: secret } : { username, password: secret };
    return { credentials: { serveraddress, ...proof } };
  } catch {
    return { trouble: `${program} printed no JSON` };
  }
}
