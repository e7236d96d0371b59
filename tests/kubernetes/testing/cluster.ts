/**
 * A real Kubernetes for tests, with kubelets, containerd and pods. It lives in namespaces of its own and keeps its files
 * in memory, so it ends with the process that booted it, however that process ends.
 *
 * A command *beside* the cluster runs on its control plane. It reaches pods and Services by address and by name, sees the
 * processes of all nodes, and shares the machine's files except /run. The cluster's logs are in /run/cluster/logs there.
 */
import { type ChildProcessWithoutNullStreams, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, readFileSync } from "node:fs";
import { delimiter, join, resolve } from "node:path";
import { text } from "node:stream/consumers";
import { fileURLToPath } from "node:url";
import { hasCapabilities, lacksCommands } from "../../../cluster/installation.ts";
import { allPids, signal, statusOf } from "../../../cluster/proc.ts";
import { imageArchive } from "./images.ts";

export interface CommandOptions {
  /** The default is the test's working directory. */
  readonly cwd?: string;
  /** Added to the test's environment. */
  readonly env?: NodeJS.ProcessEnv;
}

export interface Outcome {
  /** Null if a signal ended the command. */
  readonly status: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

const SUPERVISOR = fileURLToPath(new URL("supervisor.sh", import.meta.url));
const { KUBERNETES_TOOLS } = process.env;

/** The folder of this process's cgroup in each hierarchy. */
function ownCgroups(): string[] {
  const rows = readFileSync("/proc/self/cgroup", "utf8").matchAll(/^\d+:(?:name=)?([^:\n]*):(.*)$/gm);
  // The row without controllers is cgroup v2, which not every machine mounts beside v1.
  return [...rows]
    .filter(([, controllers]) => controllers !== "" || existsSync("/sys/fs/cgroup/unified"))
    .map(([, controllers, path = ""]) => join("/sys/fs/cgroup", controllers || "unified", path));
}

/** Why this machine cannot boot a cluster, for `describe.skipIf`; undefined if it can. */
export function lacksKubernetes(): string | undefined {
  if (KUBERNETES_TOOLS === undefined)
    return "KUBERNETES_TOOLS is not set: run .ci/install kubelet FOLDER, and set it to FOLDER/kubelet";
  if (process.getuid?.() !== 0 || !hasCapabilities()) return "only root can make the cluster's namespaces";
  if (!existsSync("/sys/fs/cgroup/memory/tasks") || !ownCgroups().every((folder) => existsSync(folder)))
    return "the cluster needs cgroup v1, with every hierarchy mounted in /sys/fs/cgroup";
  return lacksCommands("ip", "mount", "nft", "nsenter", "setpriv", "unshare");
}

/** Resolves when pods can start. The nodes are named `node-1`, `node-2` and so on. */
export async function bootKubernetes({ nodes = 1 }: { readonly nodes?: number } = {}): Promise<Kubernetes> {
  const lacking = lacksKubernetes();
  if (lacking !== undefined) throw new Error(`Kubernetes cannot boot: ${lacking}`);
  const tools = resolve(KUBERNETES_TOOLS as string);
  // A session of its own lets the supervisor clean up after a signal to the test's whole process group.
  const supervisor = spawn("bash", [SUPERVISOR, tools, String(nodes), ...ownCgroups()], { detached: true });
  const ended = outcomeOf(supervisor);
  const close = async (): Promise<void> => {
    supervisor.stdin.end();
    const { status, stderr } = await ended;
    if (status !== 0) throw new Error(`Kubernetes has failed:\n${stderr}`);
  };
  try {
    const ready = Promise.race([once(supervisor.stdout, "data"), ended]);
    const [images] = await Promise.all([imageArchive(tools), ready]);
    const cluster = new Kubernetes(firstProcess(supervisor.pid as number), close);
    for (let n = 1; n <= nodes; n++) {
      const socket = `/run/nodes/node-${n}/run/containerd/containerd.sock`;
      await cluster.output(["ctr", "-a", socket, "-n", "k8s.io", "images", "import", "-"], { input: images });
    }
    return cluster;
  } catch (error) {
    await close();
    throw error;
  }
}

/** Process 1 of the control plane, which is the supervisor's only grandchild. */
function firstProcess(supervisor: number): number {
  const [first] = childrenOf(supervisor).flatMap(childrenOf);
  if (first === undefined) throw new Error("the control plane has ended");
  return first;
}

function childrenOf(pid: number): number[] {
  return allPids().filter((each) => statusOf(each)?.parent === pid);
}

async function outcomeOf(child: ChildProcessWithoutNullStreams): Promise<Outcome> {
  // A command may end without reading its input.
  child.stdin.on("error", () => {});
  let stdout = "";
  child.stdout.setEncoding("utf8").on("data", (more) => {
    stdout += more;
  });
  const [stderr, [status]] = await Promise.all([text(child.stderr), once(child, "close")]);
  return { status, stdout, stderr };
}

export class Kubernetes {
  /** The words that run the command after them beside the cluster, for a test that starts its own processes. */
  readonly prefix: readonly string[];
  /** Ends the cluster and every command beside it, and resolves when nothing is left. */
  readonly close: () => Promise<void>;

  constructor(pid: number, close: () => Promise<void>) {
    this.close = close;
    const enter = ["nsenter", `--target=${pid}`, "--pid", "--net", "--mount", "--ipc", "--uts"];
    // nsenter stays outside as the command's parent, and the command is not to outlive it.
    this.prefix = [...enter, "setpriv", "--pdeathsig", "KILL"];
  }

  /** Starts a command beside the cluster. The child's `kill` signals that command, and none of its descendants. */
  spawn(command: readonly string[], { cwd = ".", env }: CommandOptions = {}): ChildProcessWithoutNullStreams {
    const [program = "", ...words] = [...this.prefix, "env", `--chdir=${resolve(cwd)}`, ...command];
    const child = spawn(program, words, { env: environment(env) });
    const killParent = child.kill.bind(child);
    child.kill = (name = "SIGTERM") => {
      const isRunning = child.exitCode === null && child.signalCode === null;
      const [pid] = isRunning ? childrenOf(child.pid as number) : [];
      if (pid === undefined) return killParent(name);
      signal(pid, name as NodeJS.Signals);
      // nsenter stops itself when its child stops.
      return name !== "SIGSTOP" && killParent("SIGCONT");
    };
    return child;
  }

  /** Runs a command beside the cluster to its end. */
  run(
    command: readonly string[],
    options: CommandOptions & { readonly input?: string | Buffer } = {},
  ): Promise<Outcome> {
    const child = this.spawn(command, options);
    const outcome = outcomeOf(child);
    child.stdin.end(options.input);
    return outcome;
  }

  /** The standard output of a command that must succeed. */
  async output(...[command, options]: Parameters<Kubernetes["run"]>): Promise<string> {
    const { status, stdout, stderr } = await this.run(command, options);
    if (status !== 0) throw new Error(`${command.join(" ")} ended with ${status}:\n${stderr}`);
    return stdout;
  }

  kubectl(...words: readonly string[]): Promise<string> {
    return this.output(["kubectl", ...words]);
  }

  async apply(yaml: string): Promise<void> {
    await this.output(["kubectl", "apply", "--server-side", "-f", "-"], { input: yaml });
  }

  /** Resolves when every pod of the StatefulSet is ready. */
  async ready(statefulSet: string, namespace = "default"): Promise<void> {
    await this.kubectl("rollout", "status", `statefulset/${statefulSet}`, "-n", namespace, "--timeout=4m");
  }
}

function environment(added: NodeJS.ProcessEnv = {}): NodeJS.ProcessEnv {
  // No proxy can be reached, and a test that itself runs in a pod must not take its cluster for this one.
  const own = Object.entries(process.env).filter(([name]) => !/_proxy$|^KUBERNETES_SERVICE_/i.test(name));
  return {
    ...Object.fromEntries(own),
    PATH: ["/run/cluster/tools/bin", process.env.PATH].join(delimiter),
    KUBECONFIG: "/run/cluster/kubeconfig",
    KUBECACHEDIR: "/run/cluster/cache",
    ...added,
  };
}
