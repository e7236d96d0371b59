/** Turns a system's description of a node into what a backend starts: validated, with every default filled in. */

import { constants } from "node:os";
import { isAbsolute, normalize } from "node:path";
import { z } from "zod";
import { replicaNumber } from "../../core/plan/services.ts";
import { type Plan, parse } from "../../core/plan.ts";
import { declareFile } from "../../core/secrets/declared.ts";
import { noteSetting, noteSettings } from "../../core/secrets/secrets.ts";
import { optionsOf } from "../../core/system.ts";
import { UsageError } from "../../core/usage-error.ts";
import { textOf } from "../files.ts";
import { addressesOf, portsAt, serviceAt, servicesOf } from "../services/services.ts";
import { usedIn } from "../used-files.ts";
import { writesJournals } from "./journal.ts";
import { requireOrder } from "./layout.ts";
import type { NodeContext, NumberedPeer, Peer, Program, RealSystem, ServiceNodeContext } from "./program.ts";
import { type Job, stepsOf } from "./start/job.ts";
import { withOwnNetwork } from "./start/localhost.ts";
import {
  commandsOf,
  type ImagePlace,
  inImage,
  inProject,
  jobOf,
  type Project,
  readsPwd,
} from "./start/project.ts";
import { withWorkingDirectory } from "./start/working-directory.ts";
import { planOfNode } from "./versions.ts";

const Word = z.union([z.string(), z.number()], "expected a string or a number").transform(String);
const Words = z.array(Word, 'expected a list of words, such as ["redis-server", "redis.conf"]').min(1);
const Path = z.string().refine((path) => !isAbsolute(path) && !/^\.\.?(?:\/|$)/.test(normalize(path)));

export const ProgramFields = z.strictObject({
  command: Words.optional().describe("the node's program and its arguments; no shell reads them"),
  commands: z.array(Words).default([]).describe("several programs that run side by side"),
  daemonizes: z
    .boolean()
    .optional()
    .describe("true if the command starts a daemon and exits; only in the simulator"),
  prepare: z
    .array(Words)
    .default([])
    .describe("like `init`, and before it, for commands whose result a campaign may reuse"),
  init: z.array(Words).default([]).describe("commands that run before a node's first start"),
  files: z
    .record(Path, z.string(), "expected file contents by relative paths in the node's directory")
    .default({})
    .describe("texts by their path in the node's directory"),
  setup: z.array(Words).default([]).describe("commands that run once, when the cluster is up"),
  ready: Words.optional().describe("a command that succeeds when the node serves"),
  env: z.record(z.string(), Word).default({}).describe("environment variables"),
  ports: z
    .array(z.coerce.number().int().min(1).max(65_535))
    .optional()
    .describe("the TCP ports of this node alone"),
  aliases: z
    .array(z.string().regex(/^\w[\w.-]*$/, "expected a host name"))
    .optional()
    .describe("further host names of this node"),
  startsAfter: z.array(z.string()).optional().describe("the nodes that are up before this one first starts"),
  hosts: z
    .record(
      z.string().regex(/^[a-z\d.-]+$/),
      z.string(),
      "expected URLs by lowercase host names, such as api.example.com",
    )
    .optional()
    .describe(
      "by the name of an outside host, the URL of the service that stands in for it in the simulator",
    ),
  exposesLocalhost: z.boolean().optional().describe("true to reach a server that listens only on localhost"),
  user: z.string().min(1).optional().describe("the user that commands run as, if Faultline is root"),
  stopSignal: z
    .custom<NodeJS.Signals>((name) => String(name) in constants.signals, "expected a signal, such as SIGINT")
    .default("SIGTERM")
    .describe("the signal for a graceful stop"),
  createDirectory: z.boolean().default(true).describe("false if the program makes its directory itself"),
  hides: z.array(Path).optional().describe("paths within the project that the node does not see"),
  worksIn: z
    .enum(["project", "directory"])
    .optional()
    .describe("the working directory: the node's own view of the project, or its bare directory"),
});

/** The key of a field that only the services of a compose file have, and that no definition can write. */
export const IN_IMAGE: unique symbol = Symbol.for("faultline.inImage");
export type ProgramInImage = Program & { readonly [IN_IMAGE]?: ImagePlace };

/** Marks a built-in program that writes only in the directory that it creates, wherever the program works. */
export const SPARES_PROJECT: unique symbol = Symbol.for("faultline.sparesProject");
export type SparingProgram = Program & { readonly [SPARES_PROJECT]?: true };

/** Marks a built-in program that is its node's only process, so that no other process can erase its assertions. */
export const ONLY_PROCESS: unique symbol = Symbol.for("faultline.onlyProcess");

/** A `Program` whose `command` is among its `commands`. These are empty where an image's own command is meant. */
export type Launch = Readonly<Omit<z.output<typeof ProgramFields>, "command" | "prepare">> & {
  /** How many of the first commands of `init` are the program's `prepare`. */
  readonly prepared?: number;
  /** Its working directory, if that is not its own. */
  readonly project?: Project;
  /** Set if it works in the real project, and is not known to leave the project's files alone. */
  readonly mayChangeProject?: boolean;
  /** Set for a container whose file of assertions needs no watching. */
  readonly isOnlyProcess?: true;
  /** Set if it gets the path of its journal. */
  readonly writesJournal?: true;
  /** See `jobOf`. */
  readonly jobs?: { readonly [command: string]: Job };
  /** What its commands leave out, or do not see. */
  readonly remarks?: readonly string[];
};

/** A member as it is to be started. */
export interface MemberSpec extends Peer {
  /**
   * The address that the node binds, if a proxy is in front of the node. Other nodes and clients still connect to
   * `address`.
   */
  readonly listen?: string;
  /**
   * The directory in which this node alone keeps its data. The directory does not exist before the node's first start.
   */
  readonly directory: string;
  /** The members of the cluster, itself included. */
  readonly cluster: readonly Peer[];
  /** True if the node founds the cluster with the others, and false if it was added later. */
  readonly founding: boolean;
  /** Options of the system that differ from the plan's, for this member and for now. */
  readonly options?: object | undefined;
  /** True if the node runs the version of the plan's `upgrade`. */
  readonly upgraded?: boolean;
  readonly imageVersion?: string | undefined;
}

export function nodeContext(
  system: RealSystem,
  plan: Plan,
  backend: NodeContext["backend"],
  {
    name,
    address,
    listen = address,
    directory,
    cluster,
    founding,
    options,
    upgraded,
    imageVersion,
  }: MemberSpec,
): ServiceNodeContext {
  const services = servicesOf(system, plan);
  const service = serviceAt(services, name);
  const own = planOfNode(service.definition, service.plan, backend, name, upgraded);
  const usual = optionsOf(service.definition, own);
  const numbered = (peer: Peer): NumberedPeer => ({ ...peer, id: replicaNumber(peer.name) });
  const replicas = cluster.filter((peer) => serviceAt(services, peer.name) === service);
  return {
    ...numbered({ name, address }),
    listen,
    port: portsAt(service, name)[0],
    directory,
    nodes: replicas.map(numbered) as [NumberedPeer, ...NumberedPeer[]],
    founding,
    backend,
    imageVersion,
    options: options === undefined ? usual : { ...Object(usual), ...options },
    plan: own,
    services: addressesOf(services, (node) => cluster.find((peer) => peer.name === node)?.address ?? node),
  };
}

/** Throws UsageError. */
export function launchOf(
  system: RealSystem,
  plan: Plan,
  backend: NodeContext["backend"],
  spec: MemberSpec,
): Launch {
  const service = serviceAt(servicesOf(system, plan), spec.name);
  const { label, definition } = service;
  const what = `program of ${label}`;
  const context = nodeContext(system, plan, backend, spec);
  let program: unknown;
  try {
    program = definition.program?.(context) ?? {};
  } catch (error) {
    if (error instanceof UsageError) throw error;
    // Such as the URL of a service whose name is misspelt.
    throw new UsageError(`${what}: ${Object(error).message ?? error}`, { cause: error });
  }
  const { command, commands, prepare, init, ...others } = parse(ProgramFields, program, what);
  const ports = [...portsAt(service, spec.name)];
  const rest = {
    ...others,
    ...(ports.length > 0 && { ports }),
    init: [...prepare, ...init],
    ...(writesJournals(system, plan) && { writesJournal: true as const }),
    ...(backend === "docker" && ONLY_PROCESS in Object(program) && { isOnlyProcess: true as const }),
    ...(prepare.length > 0 && { prepared: prepare.length }),
    ...(backend === "processes" &&
      !others.createDirectory &&
      !(program as SparingProgram)[SPARES_PROJECT] && { mayChangeProject: true }),
  };
  if (!rest.createDirectory && rest.init.length + Object.keys(rest.files).length > 0)
    throw new UsageError(`${what}: files and init need the node's directory; leave out createDirectory`);
  if (!rest.createDirectory && (rest.worksIn || rest.exposesLocalhost))
    throw new UsageError(
      `${what}: worksIn and exposesLocalhost need the node's directory; leave out createDirectory`,
    );
  if (rest.daemonizes && plan.place !== "simulated")
    throw new UsageError(
      `${what}: daemonizes works only with --place simulated; on ${plan.place}, let the command stay in the foreground`,
    );
  for (const [name, url] of Object.entries(rest.hosts ?? {})) {
    if (plan.place !== "simulated")
      throw new UsageError(
        `${what}: on ${plan.place} it would reach the real ${name}; use --place simulated, or pass the URL in env in place of hosts`,
      );
    if (!URL.canParse(url) || !url.startsWith("http://"))
      throw new UsageError(`${what}: hosts needs an http:// URL for ${name}; give the url of a service`);
  }
  const launch = { ...rest, commands: command === undefined ? commands : [command, ...commands] };
  // A container of an image of its own does not see the tester's files.
  const isForeign = backend === "docker" && ("image" in definition || "compose" in definition);
  const image = (program as ProgramInImage)[IN_IMAGE];
  try {
    let fitted: Launch = isForeign
      ? launch
      : image
        ? inImage(launch, plan, image)
        : withWorkingDirectory(inProject(launch, plan), plan, spec.directory);
    if (plan.place === "simulated" && fitted.project === undefined && commandsOf(launch).some(readsPwd))
      fitted = inProject({ ...launch, worksIn: "directory" }, plan);
    const unused = unusedFields(fitted, isForeign || image !== undefined);
    if (unused.length > 0) fitted = { ...fitted, remarks: [...(fitted.remarks ?? []), ...unused] };
    noteSecrets(fitted);
    if (!isForeign && !image)
      for (const text of [...commandsOf(fitted).flat(), ...Object.values(fitted.env)]) usedIn(text);
    const layout = service.layout?.() ?? new Map();
    requireOrder(layout, spec.name);
    return plan.place === "simulated" ? fitted : withOwnNetwork(fitted, layout, context);
  } catch (error) {
    throw error instanceof UsageError ? new UsageError(`${what}: ${error.message}`) : error;
  }
}

/** A sentence for each field that has no effect because of the way the node runs. */
function unusedFields({ hides = [], worksIn, createDirectory }: Launch, hasImage: boolean): string[] {
  if (hasImage)
    return worksIn === "project" ? ["worksIn has no effect, since the node sees the files of its image"] : [];
  return hides.length > 0 && !createDirectory ? ["hides has no effect, since createDirectory is false"] : [];
}

function noteSecrets(launch: Launch): void {
  const steps = commandsOf(launch).flatMap((command) => stepsOf(jobOf(launch, command)));
  for (const { env } of [launch, ...steps])
    for (const [name, value] of Object.entries(env)) noteSetting(name, value);
  for (const text of Object.values(launch.files)) noteSettings(text);
  for (const { command: words } of steps)
    for (const [i, word] of words.entries()) {
      const [, flag = "", value = flag ? words[i + 1] : word] = /^--?([\w.-]+)(?:=(.*))?$/s.exec(word) ?? [];
      if (value === undefined || value.startsWith("-")) continue;
      if (flag.startsWith("env-file")) noteEnvFile(value);
      else noteSetting(flag, value);
    }
}

/** Reports the secrets of a file that programs load by themselves. */
export function noteEnvFile(file: string): void {
  const text = textOf(file);
  if (text === undefined) return;
  declareFile(text);
  noteSettings(text);
}
