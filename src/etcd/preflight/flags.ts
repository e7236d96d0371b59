/** The options of a preflight, from its flags. */
import fs from "node:fs";
import { type Certificates, readCertificates } from "../../../cluster/attached/certificates.ts";
import { parseDuration } from "../../../cluster/services/go-duration.ts";
import { UsageError } from "../../../core/usage-error.ts";
import {
  type Access,
  CHECK_NAMES,
  type CheckName,
  type Endpoint,
  type PreflightOptions,
  parseEndpoint,
} from "./options.ts";

/** Texts by commander's names; `true` for a switch without a value. */
export type PreflightFlags = { readonly [attribute: string]: string | true | undefined };

/** What the file of `--attach` and the flags say together. It takes the place of the flags' own connection. */
export interface Declared extends Certificates {
  readonly endpoints: readonly Endpoint[];
  readonly skipVerify: boolean;
  readonly user: string | undefined;
  readonly password: string | undefined;
}

/** Throws UsageError, whose message never holds a password. */
export async function preflightOptions(
  flags: PreflightFlags,
  askPassword?: () => Promise<string>,
  declared?: Declared,
): Promise<PreflightOptions> {
  const text = (name: string): string | undefined => {
    const value = flags[name.replace(/-(\w)/g, (_, letter: string) => letter.toUpperCase())];
    // As for etcdctl, an empty variable is none.
    return value === undefined || value === "" ? undefined : String(value);
  };
  const read = <T>(name: string, parse: (text: string) => T | undefined, expected: string): T | undefined => {
    const given = text(name);
    const value = given === undefined ? undefined : parse(given);
    if (given === undefined || value !== undefined) return value;
    throw new UsageError(`--${name} ${JSON.stringify(given)} must be ${expected}`);
  };
  const time = (name: string, least: number, fallback: number): number =>
    read(
      name,
      (given) => within(parseDuration(given), least, 3_600_000),
      "a time such as 500ms or 5s, at most 1h",
    ) ?? fallback;
  const count = (name: string, least: number): number | undefined =>
    read(
      name,
      (given) => (/^\d+$/.test(given) ? within(Number(given), least, 2 ** 53) : undefined),
      `an integer from ${least}`,
    );
  const toggle = (name: string): boolean | undefined =>
    read(
      name,
      (given) => (/^(true|1)$/i.test(given) ? true : /^(false|0)$/i.test(given) ? false : undefined),
      "true or false",
    );

  const { ca, cert, key } = declared ?? readCertificates(text);
  const pem = { ca, cert, key };
  const skipVerify = declared?.skipVerify ?? toggle("insecure-skip-tls-verify") ?? false;
  const secure = (pem.ca ?? pem.cert) !== undefined || skipVerify || toggle("insecure-transport") === false;
  const options = {
    endpoints: declared?.endpoints ?? endpointsOf(text("endpoints"), secure),
    cluster: flags.cluster === true,
    checks: checksOf(text("checks")),
    readOnly: flags.readOnly === true,
    prefix: text("prefix") ?? "",
    clients: {
      timeout: time("client-timeout", 1e-3, 5_000),
      retries: count("client-retries", 0) ?? 0,
      backoff: time("client-backoff", 0, 0),
    },
    heartbeat: count("heartbeat-interval", 1),
    election: count("election-timeout", 1),
    quotaBytes: count("quota-backend-bytes", 1),
    etcdBinary: text("etcd-binary"),
  };
  if (options.etcdBinary?.includes("/") === true && !fs.existsSync(options.etcdBinary))
    throw new UsageError(`--etcd-binary: ${options.etcdBinary} does not exist`);
  const timeouts = {
    dialTimeout: time("dial-timeout", 1, 2_000),
    commandTimeout: time("command-timeout", 1, 5_000),
  };
  const login = declared ?? { user: text("user"), password: text("password") };
  const user = await userOf(login.user, login.password, askPassword);
  return { ...options, access: { ...pem, skipVerify, user, ...timeouts } };
}

function within(value: number | undefined, least: number, most: number): number | undefined {
  return value !== undefined && value >= least && value <= most ? value : undefined;
}

function endpointsOf(list: string | undefined, secure: boolean): Endpoint[] {
  if (list === undefined)
    throw new UsageError(
      "--endpoints is required, such as --endpoints https://10.0.0.1:2379,https://10.0.0.2:2379, unless you give --attach",
    );
  if (list.includes("@")) throw new UsageError("--endpoints must not hold a user or password; give --user");
  const endpoints = list.split(",").map((text) => {
    const endpoint = parseEndpoint(text.trim(), secure);
    if (endpoint !== undefined) return endpoint;
    throw new UsageError(
      `--endpoints: ${JSON.stringify(text)} must be host:port, http://host:port or https://host:port`,
    );
  });
  return [...new Map(endpoints.map((endpoint) => [endpoint.url, endpoint])).values()];
}

function checksOf(list: string | undefined): readonly CheckName[] {
  return (list?.split(",") ?? CHECK_NAMES).map((name) => {
    const found = CHECK_NAMES.find((each) => each === name);
    if (found !== undefined) return found;
    throw new UsageError(
      `--checks: there is no check ${JSON.stringify(name)}; there are ${CHECK_NAMES.join(", ")}`,
    );
  });
}

/** As for etcdctl: with --password, all of --user is the name. */
async function userOf(
  user: string | undefined,
  password: string | undefined,
  ask: (() => Promise<string>) | undefined,
): Promise<Access["user"]> {
  if (user === undefined) {
    if (password === undefined) return undefined;
    throw new UsageError("--password needs --user");
  }
  if (password !== undefined) return { name: user, password };
  const colon = user.indexOf(":");
  if (colon >= 0) return { name: user.slice(0, colon), password: user.slice(colon + 1) };
  if (ask === undefined)
    throw new UsageError("--user has no password; set ETCDCTL_PASSWORD, or give --user name:password");
  return { name: user, password: await ask() };
}
