/**
 * The Job that runs the agent on one machine. Its image has no code of Faultline: the pod's first program waits for the
 * agent's code, and a `kubectl exec` relays the tester's connection to it. `kubectl attach` would copy the clients'
 * traffic into the pod's log.
 */
import { UsageError } from "../../../core/usage-error.ts";
import { kubectl, listed } from "./kubectl.ts";
import { type Pod, type PodObject, podOf, watchPods, whyDown } from "./pods.ts";
import type { AgentSetting, StatefulSet } from "./stateful-set.ts";

/** The labels of the Job, and the beginning of the finalizer. The run's mark follows that beginning. */
export const [RUN_LABEL, SET_LABEL, FINALIZER] = ["run", "stateful-set", "held-by-"].map(
  (name) => `faultline.test/${name}`,
) as [string, string, string];

/** The name of the service account in the shipped manifest, and of the agent's container. */
export const AGENT = "faultline-agent";

const SOCKET = "/dev/shm/agent";
/** A pod to which no tester connects ends after this time. */
const LONELY_MS = 25_000;
/** A Job that has no pod after this time is asked for the reason. */
const CREATION_MS = 3_000;
const HOPELESS = /Image|^Create|^Run/;

const LOADER = `
const timer = setTimeout(process.exit, ${LONELY_MS});
const server = require("net").createServer((socket) => {
  server.close();
  let code = Buffer.alloc(0);
  socket.on("error", () => {}).on("data", function read(chunk) {
    const end = (code = Buffer.concat([code, chunk])).indexOf(10);
    if (end < 0) return;
    socket.off("data", read).pause().unshift(code.subarray(end + 1));
    import("data:text/javascript;base64," + code.subarray(0, end)).then(({ serve }) => serve(socket));
    clearTimeout(timer);
  });
}).listen("${SOCKET}");`;

export const RELAY = `
(function connect() {
  const socket = require("net").connect("${SOCKET}").on("error", () => setTimeout(connect, 50));
  socket.on("connect", () => process.stdin.pipe(socket.on("close", () => process.exit())).pipe(process.stdout));
})();`;

/** What the agent's pod may do. It has the machine's network, so that no NetworkPolicy stands between it and a pod. */
export function agentPod({ image }: AgentSetting, machine: string | undefined): object {
  const securityContext = {
    runAsUser: 0,
    capabilities: { add: ["NET_ADMIN", "SYS_ADMIN", "SYS_PTRACE"] },
    appArmorProfile: { type: "Unconfined" },
    seccompProfile: { type: "Unconfined" },
    seLinuxOptions: { type: "spc_t" },
  };
  return {
    nodeName: machine,
    hostPID: true,
    hostNetwork: true,
    serviceAccountName: AGENT,
    restartPolicy: "Never",
    tolerations: [{ operator: "Exists" }],
    containers: [agentContainer(image, LOADER, securityContext)],
  };
}

/** A container of the agent's image that runs a script. */
export function agentContainer(image: string, script: string, securityContext: object): object {
  return {
    name: AGENT,
    image,
    imagePullPolicy: "IfNotPresent",
    command: ["node", "-e", script],
    // A pod without requests is the first to starve and to be evicted. A limit could end the agent before it has healed.
    resources: { requests: { cpu: "100m", memory: "128Mi" } },
    terminationMessagePolicy: "FallbackToLogsOnError",
    securityContext,
  };
}

/**
 * Resolves to the name of the Job's pod once that runs. The Job removes itself after its pod. Rejects with an Error, also
 * if a Job has the `fixedName` already.
 */
export async function runJob(
  set: StatefulSet,
  agent: AgentSetting,
  mark: string,
  pod: object,
  patienceMs: number,
  fixedName?: string,
): Promise<string> {
  const labels = { [RUN_LABEL]: mark, [SET_LABEL]: set.uid };
  const job = {
    ...{
      apiVersion: "batch/v1",
      kind: "Job",
      metadata: { name: fixedName, generateName: `${AGENT}-`, labels },
    },
    spec: { backoffLimit: 0, ttlSecondsAfterFinished: 0, template: { metadata: { labels }, spec: pod } },
  };
  // Older clusters do not know every field of the security context.
  const words = ["create", "--filename=-", "--validate=false", "--output=jsonpath={.metadata.name}"];
  const name = await kubectl(agent, words, JSON.stringify(job));
  const over = new AbortController();
  const timers: NodeJS.Timeout[] = [];
  let state = "does not exist";
  return new Promise<string>((resolve, reject) => {
    const fail = (why: string): void => reject(new UsageError(why));
    timers.push(
      setTimeout(() => fail(`its pod ${state} after ${patienceMs / 1_000} s`), patienceMs),
      setInterval(async () => {
        const refusal = await refusalOf(agent, name);
        if (refusal !== undefined) fail(refusal);
      }, CREATION_MS),
    );
    void watchPods(
      agent,
      `job-name=${name}`,
      over.signal,
      (object) => {
        const seen = podOf(object, AGENT);
        clearInterval(timers[1]);
        state = whyDown(seen);
        if (seen.running !== undefined) resolve(seen.name);
        else if (seen.isDeleted || seen.exit) fail(`its pod has ended (${whyEnded(object, seen)})`);
        else if (HOPELESS.test(seen.waiting?.reason ?? "")) fail(`its pod ${state}`);
      },
      fail,
    );
  }).finally(() => {
    over.abort();
    for (const timer of timers) clearTimeout(timer);
  });
}

/** The pod's own reason comes first, since an eviction also ends the container. */
function whyEnded({ status }: PodObject, { exit }: Pod): string {
  const { reason = "it was deleted", message } = status.reason ? status : (exit ?? {});
  const code = !status.reason && exit ? `, exit code ${exit.exitCode}` : "";
  const words = message?.replace(/[\s\p{Cc}]+/gu, " ").trim();
  return `${reason}${code}${words ? `: ${words}` : ""}`;
}

/** Why the Job may not create its pod, as under a pod security level that forbids the agent. */
async function refusalOf(agent: AgentSetting, job: string): Promise<string | undefined> {
  const selector = `--field-selector=involvedObject.name=${job},reason=FailedCreate`;
  const [event] = await listed<{ readonly message: string }>(agent, "events", selector).catch(() => []);
  return event?.message.replace(/^Error creating: /, "");
}

/** What to do about the reason for which the agent cannot start or act. */
export function remedyFor(reason: string, { image, namespace }: AgentSetting): string {
  if (/PodSecurity/.test(reason))
    return `label namespace ${namespace} with pod-security.kubernetes.io/enforce=privileged`;
  if (/quota/.test(reason)) return `change the ResourceQuota of namespace ${namespace}`;
  if (/OutOf|Evicted|OOMKilled/.test(reason)) return "make room for the agent's pod on that machine";
  if (/image|nsenter|nft|executable file|exec format/i.test(reason))
    return `build ${image} from examples/kubernetes/Dockerfile with the machine's --platform, such as linux/amd64, and push it to where the cluster can pull it`;
  return /forbidden|not found/i.test(reason)
    ? "apply examples/kubernetes/rbac.yaml and bind its roles, as docs/guides/kubernetes.md shows"
    : "leave out kubernetes.agent to test with graceful stops only";
}
