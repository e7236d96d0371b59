/** The options of a preflight for the cluster that the file of `--attach` describes, as it does for runs. */
import { setTimeout as sleep } from "node:timers/promises";
import { type Attached, attach } from "../../../cluster/attached/attachment.ts";
import type { Attachment } from "../../../cluster/attached/definition.ts";
import { foreignFaults } from "../../../cluster/attached/kubernetes/leftovers.ts";
import { whyDown } from "../../../cluster/attached/kubernetes/pods.ts";
import { reaching } from "../../../cluster/attached/kubernetes/reach.ts";
import { findStatefulSet } from "../../../cluster/attached/kubernetes/stateful-set.ts";
import { type Address, shown, type Target } from "../../../cluster/attached/targets.ts";
import { UsageError } from "../../../core/usage-error.ts";
import type { Attaching } from "../../attached/backend.ts";
import { type AttachFlags, attachingOf } from "../../flags/attached.ts";
import { systemOf } from "../../registry.ts";
import { type Declared, type PreflightFlags, preflightOptions } from "./flags.ts";
import { type Endpoint, type ForwardedPod, type PreflightOptions, parseEndpoint } from "./options.ts";

/** Added to the timeout for connecting, because a connection may first have to start its port-forward. */
const FORWARD_MS = 15_000;
/** kubectl reports a refused connection a moment after it has closed ours. */
const REPORT_MS = 1_000;

export interface Terminal {
  readonly askPassword: (() => Promise<string>) | undefined;
  /** Whether `--prefix` is only its default. */
  readonly hasDefaultPrefix: boolean;
  warn(message: string): void;
}

/** The endpoints of pods last until `work` ends. Rejects with UsageError. */
export async function withAttachedOptions<Result>(
  flags: PreflightFlags,
  terminal: Terminal,
  work: (options: PreflightOptions) => Promise<Result>,
): Promise<Result> {
  const file = String(flags.attach);
  const [other] = [
    flags.endpoints && "--endpoints",
    flags.insecureTransport && "--insecure-transport",
  ].filter(Boolean);
  if (other !== undefined)
    throw new UsageError(`--attach takes the place of ${other}; leave one of the two out`);
  const skips = flags.insecureSkipTlsVerify;
  const given = { ...flags, insecureSkipTlsVerify: skips && /^(true|1)$/i.test(String(skips)) };
  const { attachments, doctor } = attachingOf(given as AttachFlags).attaching as Attaching;
  const read = attachments[0] as Attachment;
  if ((read.endpoints ?? read.kubernetes) === undefined)
    throw new UsageError(`${file} names no cluster; add endpoints or kubernetes`);
  if (read.kubernetes !== undefined && flags.cluster)
    throw new UsageError(
      "--cluster: every pod is contacted, and the URLs that members advertise are for clients in Kubernetes; leave the flag out",
    );
  const unused = Object.entries({
    headers: read.headers,
    commands: read.commands,
    patience: read.patience,
    agent: read.kubernetes?.agent,
  }).flatMap(([name, value]) => (value === undefined ? [] : name));
  if (unused.length > 0)
    terminal.warn(`preflight does not use these settings of ${file}: ${unused.join(", ")}`);

  const layers = attachments.map((layer) => ({ ...layer, headers: undefined }));
  const attached = attach(systemOf({ system: "etcd" }), layers, (setting) =>
    findStatefulSet(setting, doctor),
  );
  // A user may be allowed to write only below the file's prefix.
  const prefix =
    read.prefix !== undefined && terminal.hasDefaultPrefix
      ? `${read.prefix}faultline-preflight/`
      : flags.prefix;
  const declared = declaredBy(attached);
  const options = await preflightOptions({ ...flags, prefix }, terminal.askPassword, declared);
  const set = attached.kubernetes;
  if (set === undefined) return work(options);
  return reaching(set, (fronts, pods, failureOf) => {
    const foreign = foreignFaults(set.pods.map((name) => pods.get(name)));
    if (foreign !== undefined) throw new UsageError(`kubernetes: ${foreign}`);
    const forwarded = (name: string, front: Address): ForwardedPod => ({
      front,
      machine: pods.get(name)?.machine,
      variables: pods.get(name)?.variables ?? [],
      async whyUnreached() {
        if (pods.get(name)?.running === undefined)
          return {
            problem: `its pod ${whyDown(pods.get(name))}`,
            remedy: `see kubectl describe pod ${name} --namespace ${set.namespace}`,
          };
        await sleep(REPORT_MS);
        const problem = failureOf(name);
        if (problem === undefined || !/forbidden|refused/i.test(problem)) return undefined;
        return /forbidden/i.test(problem)
          ? { problem: "you may not forward a port to its pod", remedy: `run ${set.doctor}` }
          : {
              problem: `nothing listens on port ${set.port} of its pod's localhost`,
              remedy: "check kubernetes.port",
            };
      },
    });
    const endpoints = options.endpoints.map((endpoint, i) => ({
      ...endpoint,
      pod: forwarded(set.pods[i] as string, fronts[i] as Address),
    }));
    const access = { ...options.access, dialTimeout: options.access.dialTimeout + FORWARD_MS };
    return work({ ...options, endpoints, access });
  });
}

function declaredBy({ targets }: Attached): Declared {
  const { user, password } = targets[0] as Target;
  if (targets.some((each) => each.user !== user || each.password !== password))
    throw new UsageError(
      "preflight has one login for all endpoints; move it from their URLs to user and password",
    );
  const endpoints = targets.map((target, i): Endpoint => {
    const endpoint = parseEndpoint(shown({ ...target, scheme: target.tls ? "https" : "http" }), false);
    if (endpoint === undefined)
      throw new UsageError(`endpoint ${i + 1} has a path, which preflight cannot use; leave it out`);
    return endpoint;
  });
  const { tls } = targets.find((each) => each.tls !== undefined) ?? {};
  return { skipVerify: false, ...tls, endpoints, user, password };
}
