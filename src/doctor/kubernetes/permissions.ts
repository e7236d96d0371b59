/** Asks the API server which permissions of the shipped roles are missing, and says how to grant them. */
import { AGENT } from "../../../cluster/attached/kubernetes/agent-job.ts";
import { kubectl, type Where } from "../../../cluster/attached/kubernetes/kubectl.ts";
import type { AgentSetting } from "../../../cluster/attached/kubernetes/stateful-set.ts";
import { quote } from "../../run/repeat-line.ts";
import { commandAt, type Point, shipped } from "./points.ts";

type Place = Where & { readonly namespace: string };

/** A part of a role in examples/kubernetes/rbac.yaml. A permission is `VERB RESOURCE[.GROUP][/SUBRESOURCE]`. */
interface Need {
  readonly role: string;
  readonly permissions: readonly string[];
}

export const NEEDS = {
  tester: {
    role: "faultline-tester",
    permissions: ["get statefulsets.apps", ...on("pods", "get list watch delete"), "create pods/portforward"],
  },
  /** A run without them works, and says what it could not see. */
  witness: { role: "faultline-tester", permissions: ["get pods/log", "list events"] },
  /** The tester removes the finalizers that an agent has left. */
  cleaner: { role: "faultline-tester", permissions: ["patch pods"] },
  starter: {
    role: "faultline-agent-starter",
    permissions: [
      ...on("jobs.batch", "get list watch create delete"),
      ...on("pods", "get watch"),
      "create pods/exec",
    ],
  },
  agent: { role: "faultline-agent", permissions: on("pods", "patch delete") },
} as const satisfies Record<string, Need>;

function on(resource: string, verbs: string): string[] {
  return verbs.split(" ").map((verb) => `${verb} ${resource}`);
}

function applyRoles({ context }: Where): string {
  return commandAt({ context }, `apply -f ${shipped("rbac.yaml")}`);
}

/** Clusters before 1.28 do not say who the user is. */
export async function userOf(where: Where): Promise<string | undefined> {
  const words = ["auth", "whoami", "--output=jsonpath={.status.userInfo.username}"];
  return kubectl(where, words).catch(() => undefined);
}

export async function permissionsOfUser(place: Place, need: Need, user = "YOUR_NAME"): Promise<Point> {
  const binding = `${need.role}-${user.toLowerCase().replace(/[^a-z\d]+/g, "-")}`;
  return reviewed(place, need, `${binding} --user ${quote(user)}`, "SelfSubjectAccessReview", {});
}

export function permissionsOfAgent(place: Place, { namespace }: AgentSetting): Promise<Point> {
  const subject = {
    user: `system:serviceaccount:${namespace}:${AGENT}`,
    groups: ["system:authenticated", "system:serviceaccounts", `system:serviceaccounts:${namespace}`],
  };
  const binding = `${namespace}-agent --serviceaccount ${namespace}:${AGENT}`;
  return reviewed(place, NEEDS.agent, binding, "LocalSubjectAccessReview", subject);
}

/** A review stores nothing in the cluster. */
async function reviewed(
  place: Place,
  { role, permissions }: Need,
  binding: string,
  kind: string,
  subject: object,
): Promise<Point> {
  const items = permissions.map((permission) => {
    const [, verb, resource, group = "", subresource] =
      /^(\w+) (\w+)(?:\.(\w+))?(?:\/(\w+))?$/.exec(permission) ?? [];
    const resourceAttributes = { namespace: place.namespace, verb, resource, group, subresource };
    return { apiVersion: "authorization.k8s.io/v1", kind, spec: { ...subject, resourceAttributes } };
  });
  const words = ["create", "--filename=-", "--validate=false", '--output=jsonpath={.status.allowed}{" "}'];
  const remedy = [applyRoles(place), commandAt(place, `create rolebinding ${binding} --clusterrole ${role}`)];
  try {
    const answers = await kubectl(place, words, JSON.stringify({ apiVersion: "v1", kind: "List", items }));
    const missing = permissions.filter((_, i) => answers.split(" ")[i] !== "true");
    return missing.length === 0 ? { has: "" } : { lacks: `${missing.join(", ")} not allowed`, remedy };
  } catch (error) {
    return { unknown: (error as Error).message };
  }
}
