/** Whether the agent could start. Nothing here runs with the agent's powers. */
import { randomBytes } from "node:crypto";
import {
  AGENT,
  agentContainer,
  agentPod,
  remedyFor,
  runJob,
} from "../../../cluster/attached/kubernetes/agent-job.ts";
import { kubectl } from "../../../cluster/attached/kubernetes/kubectl.ts";
import { deleteJobs } from "../../../cluster/attached/kubernetes/leftovers.ts";
import type { AgentSetting, StatefulSet } from "../../../cluster/attached/kubernetes/stateful-set.ts";
import { LEAST_NODE } from "../../../core/version.ts";
import { quote } from "../../run/repeat-line.ts";
import { commandAt, type Point, shipped } from "./points.ts";

/** The pod that shows the image ends by itself, in case `doctor` is killed. */
const LIFE_SECONDS = 25;
const WAIT = `process.on("SIGTERM", process.exit); setTimeout(process.exit, ${LIFE_SECONDS}e3);`;
const LOOK = `
const lacks = (name) => require("child_process").spawnSync(name, ["--version"]).error;
console.log(JSON.stringify({ missing: ["nft", "nsenter"].filter(lacks), node: process.versions.node, arch: process.arch }));`;

interface Contents {
  readonly missing: readonly string[];
  readonly node: string;
  readonly arch: string;
}

/** A dry run of the agent's pod passes all of the cluster's admission, which a dry run of its Job would not. */
export async function admissionOf(agent: AgentSetting): Promise<Point> {
  const { namespace, context } = agent;
  const pod = { apiVersion: "v1", kind: "Pod", metadata: { generateName: `${AGENT}-` } };
  const words = ["create", "--filename=-", "--validate=false", "--dry-run=server"];
  const label = commandAt(
    { context },
    `label namespace ${namespace} pod-security.kubernetes.io/enforce=privileged --overwrite`,
  );
  const account = commandAt(agent, `create serviceaccount ${AGENT}`);
  try {
    await kubectl(agent, words, JSON.stringify({ ...pod, spec: agentPod(agent, undefined) }));
    return { has: `is admitted to namespace ${namespace}` };
  } catch (error) {
    const { message } = error as Error;
    const [, level] = /violates PodSecurity "(\w+)/.exec(message) ?? [];
    if (level !== undefined)
      return {
        lacks: `the pod security level ${level} of namespace ${namespace} forbids it`,
        remedy: [label],
      };
    if (/namespaces? "[^"]*" not found/.test(message))
      return {
        lacks: `there is no namespace ${namespace}`,
        remedy: [commandAt({ context }, `create namespace ${namespace}`), label, account],
      };
    if (/serviceaccount "[^"]*" not found/.test(message))
      return { lacks: `namespace ${namespace} has no service account ${AGENT}`, remedy: [account] };
    return /cannot create resource "pods"/.test(message)
      ? { unknown: `its dry run needs the permission create pods in namespace ${namespace}` }
      : { lacks: message };
  }
}

/** Starts the image on each machine. `others` are the machines that are not x86-64. */
export async function imageOf(
  set: StatefulSet,
  agent: AgentSetting,
  machines: readonly string[],
  patienceMs: number,
): Promise<{ readonly image: Point; readonly others: readonly string[] }> {
  const mark = randomBytes(6).toString("hex");
  const { image } = agent;
  const platform = `--platform ${await platformsOf(agent, machines)}`;
  const remedy = [
    `docker build ${platform} --tag ${quote(image)} ${shipped("")}`,
    `docker push ${quote(image)}`,
  ];
  const others: string[] = [];
  const lookOn = async (machine: string): Promise<Point | undefined> => {
    // A machine keeps the image that it has pulled, so the same tag would change nothing.
    const lacking = (why: string): Point => ({
      lacks: `on machine ${machine}, ${why}; build ${shipped("Dockerfile")} with ${platform}, push it under a new tag, and name that in agent.image`,
    });
    try {
      const name = await runJob(set, agent, mark, harmlessPod(agent, machine, patienceMs), patienceMs);
      const output = await kubectl(agent, ["exec", name, `--container=${AGENT}`, "--", "node", "-e", LOOK]);
      const { missing, node, arch }: Contents = JSON.parse(output);
      if (arch !== "x64") others.push(machine);
      if (missing.length > 0) return lacking(`it has no ${missing.join(" and no ")} on its PATH`);
      return Number.parseInt(node, 10) < LEAST_NODE
        ? lacking(`it has Node ${node}, and the agent needs ${LEAST_NODE} or newer`)
        : undefined;
    } catch (error) {
      const { message } = error as Error;
      if (/exec format error/.test(message)) return lacking("it is built for another processor");
      if (/executable file.* not found/.test(message)) return lacking("it has no node on its PATH");
      if (message.startsWith("its pod has ended"))
        return { lacks: `on machine ${machine}, ${message}; ${remedyFor(message, agent)}` };
      const [, reason] = /in the state (\w*Image.*)/.exec(message) ?? [];
      if (reason === undefined) return { unknown: message };
      return {
        lacks: `on machine ${machine}, it cannot be pulled: ${reason}; check its name, and the imagePullSecrets of service account ${AGENT}, or push it`,
        remedy,
      };
    }
  };
  const flaws = (await Promise.all(machines.map(lookOn))).filter((each) => each !== undefined);
  await deleteJobs(agent, mark).catch(() => {});
  const flaw = flaws.find((each) => "lacks" in each) ?? flaws[0];
  return { image: flaw ?? { has: `has node, nft and nsenter on ${machines.join(", ")}` }, others };
}

/** As `docker build` takes them. The shipped roles may not read machines, and most machines are x86-64. */
async function platformsOf(agent: AgentSetting, machines: readonly string[]): Promise<string> {
  const words = ["get", "nodes", ...machines, "--output=jsonpath={..nodeInfo.architecture}"];
  const architectures = await kubectl(agent, words).catch(() => "amd64");
  return [...new Set(architectures.split(" "))].map((each) => `linux/${each}`).join(",");
}

/** Every pod security level admits it. It has the agent's service account for its pull secrets, but not for its token. */
function harmlessPod({ image }: AgentSetting, machine: string, patienceMs: number): object {
  const securityContext = {
    ...{ runAsNonRoot: true, runAsUser: 65_534, allowPrivilegeEscalation: false },
    capabilities: { drop: ["ALL"] },
    seccompProfile: { type: "RuntimeDefault" },
  };
  return {
    nodeName: machine,
    serviceAccountName: AGENT,
    automountServiceAccountToken: false,
    restartPolicy: "Never",
    activeDeadlineSeconds: Math.ceil(patienceMs / 1_000) + LIFE_SECONDS,
    tolerations: [{ operator: "Exists" }],
    containers: [agentContainer(image, WAIT, securityContext)],
  };
}
