/** What is declared of a cluster that somebody else runs. None of it is part of a plan, so no stored run has it. */
import { z } from "zod";
import type { Endpoint } from "../../core/cluster/endpoint.ts";
import { positive } from "../../core/plan/bounds.ts";
import type { SystemBase } from "../../core/system.ts";
import type { SystemOfServices } from "../services/definition.ts";

export interface AttachedSystem<Options = unknown> extends SystemOfServices<Options> {
  /**
   * Describes a cluster that is already running, which Faultline tests if you pass `--place attached`. A system that is
   * tested only in this way needs no `program`.
   */
  readonly attached?: Attachment;
  /** Keeps a built-in system within its namespace on an attached cluster. */
  readonly tenancy?: Tenancy<Options>;
}

/** Text, or the environment variable that holds it. */
export type Secret = string | { readonly env: string };

/**
 * A command that injects or heals a fault. A string is run by `sh`, and a list is a program with its arguments.
 * Faultline replaces `{{ node }}`, `{{ name }}`, `{{ host }}`, `{{ port }}`, `{{ id }}` (counted from 1) and
 * `{{ index }}` (counted from 0) with the values of the node that the fault hits.
 */
export type FaultCommand = string | readonly (string | number)[];

/** A StatefulSet in Kubernetes, whose pods are the nodes. Faultline reaches the cluster through your `kubectl`. */
export interface KubernetesAttachment {
  readonly statefulSet: string;
  /** The port of a pod that clients connect to. */
  readonly port: number;
  /** By default, the namespace of the context. */
  readonly namespace?: string | undefined;
  /** By default, kubectl's current context. */
  readonly context?: string | undefined;
  /** The container that runs the store. It is required if a pod has several containers. */
  readonly container?: string | undefined;
  /**
   * Lets Faultline run its agent beside the pods, which is as powerful as root on their machines. Without the agent, pods
   * can only be stopped gracefully. The agent's `namespace` is `faultline` by default.
   */
  readonly agent?: { readonly image: string; readonly namespace?: string | undefined } | undefined;
}

/** A running cluster: how to reach it, and how to inject faults into it. */
export interface Attachment {
  /** One endpoint for each node: `URL` or `HOST:PORT`, optionally after `NAME=`. */
  readonly endpoints?: readonly Secret[] | undefined;
  /** Takes the place of `endpoints`, and of the commands that kill, stop, pause and partition nodes. */
  readonly kubernetes?: KubernetesAttachment | undefined;
  readonly user?: string | undefined;
  readonly password?: Secret | undefined;
  /** Headers for every request of the `http` client. */
  readonly headers?: { readonly [name: string]: Secret } | undefined;
  /** The path of a PEM file with the certificate authority that signed the endpoints' certificates. */
  readonly cacert?: string | undefined;
  /** The path of a PEM file with the client's certificate. Give it together with `key`. */
  readonly cert?: string | undefined;
  /** The path of a PEM file with the private key of `cert`. */
  readonly key?: string | undefined;
  readonly insecureSkipTlsVerify?: boolean | undefined;
  /**
   * The commands that inject and heal faults, by name: `kill`, `stop`, `start`, `pause`, `resume`, `partition`, `heal`,
   * `cleanup`, and pairs of `NAME` and `heal-NAME`. A command `confirm-NAME`, such as `confirm-partition`, exits with 0
   * if that fault has taken effect.
   */
  readonly commands?: { readonly [name: string]: FaultCommand } | undefined;
  /** The prefix of the run's namespace; `faultline_` by default. */
  readonly prefix?: string | undefined;
  /**
   * How many seconds a command may take, and the cluster may take to serve again after the last fault; 120 by default.
   */
  readonly patience?: number | undefined;
  /** Where commands run and relative paths start; by default the working directory. */
  readonly directory?: string | undefined;
}

// No error message of these schemas quotes the value, which may be a secret.
const text = z.union([z.string()], "expected text; put it in quotes");
const secret = z.union(
  [z.string(), z.strictObject({ env: z.string() })],
  "expected text in quotes, or { env: NAME }",
);
const words = z.array(z.union([z.string(), z.number()]));
const command = z.union([z.string(), words], "expected a line for the shell, or a list of words");

const objectName = z.string().regex(/^[a-z\d][a-z\d.-]{0,252}$/, "expected the name of a Kubernetes object");
const kubernetes = z.strictObject({
  statefulSet: objectName.describe("the StatefulSet whose pods are the nodes"),
  port: z.int().min(1).max(65_535).describe("the port of a pod that clients connect to"),
  namespace: objectName.optional().describe("by default, the namespace of the context"),
  context: z.string().min(1).optional().describe("by default, kubectl's current context"),
  container: objectName.optional().describe("the store's container, if a pod has several"),
  agent: z
    .strictObject({
      image: z
        .string()
        .regex(/^\S+$/, "expected the name of an image")
        .describe("an image with node, nft and nsenter"),
      namespace: objectName.optional().describe("where the agent runs; by default `faultline`"),
    })
    .optional()
    .describe("allows the agent, which all faults but a graceful stop need"),
});

export const Attachment = z.strictObject({
  endpoints: z
    .union([z.array(secret)], "expected a list of URLs")
    .optional()
    .describe("one URL or `HOST:PORT` for each node; `api=URL` names the node, or its service"),
  kubernetes: kubernetes.optional().describe("a StatefulSet, in place of endpoints"),
  user: text.optional().describe("the user to log in as, unless an endpoint's URL has one"),
  password: secret.optional().describe("its password, or `{ env: NAME }`"),
  headers: z
    .union([z.record(z.string(), secret)], "expected a map of strings")
    .optional()
    .describe("headers for every HTTP request"),
  cacert: text.optional().describe("PEM file with the endpoints' certificate authority"),
  cert: text.optional().describe("PEM file with the client's certificate"),
  key: text.optional().describe("PEM file with that certificate's key"),
  insecureSkipTlsVerify: z.boolean().optional().describe("connect although a certificate does not verify"),
  commands: z
    .union([z.record(z.string(), command)], "expected a map of commands by name")
    .optional()
    .describe(
      "by name, the commands that inject and heal faults: each is a line for `sh`, or a list of words",
    ),
  prefix: z
    .string()
    .regex(/^[\w/][\w/:.-]{0,31}$/, "use at most 32 letters, digits and _/:.-")
    .optional()
    .describe("what the run's namespace begins with; `faultline_` by default"),
  patience: positive(600)
    .optional()
    .describe("seconds for each command and for the recovery; 120 by default"),
  directory: text
    .optional()
    .describe("where commands run and relative paths start; by default the folder of `--attach`'s file"),
}) satisfies z.ZodType<Attachment>;

/**
 * Lets a built-in system be tested on a running cluster that also holds other data. Each run keeps its data in a
 * namespace, which is a unique prefix for the names of its keys or tables. On the backend `attached`, Faultline calls
 * the `ready`, `setup` and `leads` of this object instead of the system's functions of the same names.
 */
export interface Tenancy<Options = unknown> extends Pick<SystemBase<Options>, "setup" | "ready" | "leads"> {
  /** The name by which the cleanup process finds this tenancy. */
  readonly name: string;
  /** The schemes of the system's URLs, the usual one first. */
  readonly schemes: readonly string[];
  /** If so, a start that fails examines the handshake, since gRPC reports every failure to connect alike. */
  readonly speaksGrpc?: boolean;
  readonly port: number;
  /** What the system stores, for messages: "keys", "tables". */
  readonly holds: string;
  /** Restricts the namespace's prefix, if not every prefix gives valid names. */
  readonly prefixes?: { readonly pattern: RegExp; readonly advice: string };
  /** The options that affect the system's clients. A hunt draws no others. */
  readonly clientOptions: readonly string[];
  /** Removes the endpoints' namespace, if it exists. */
  remove(endpoints: readonly Endpoint[], timeoutMs: number): Promise<void>;
}
