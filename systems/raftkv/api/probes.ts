/** What monitors ask a member: /health, and since etcd 3.5 /livez and /readyz, whose checks have names. */
import type { MemberClient } from "./member.ts";
import { RpcError } from "./rpc.ts";

/** Why a check fails; "" if it does not. */
type Check = (member: MemberClient) => Promise<string>;

const CHECKS: { readonly [path: string]: { readonly [name: string]: Check } } = {
  "/livez": { serializable_read: (member) => read(member, true) },
  "/readyz": {
    data_corruption: async ({ local }) =>
      local.node.store.alarms("corrupt").length === 0 ? "" : "alarm activated: CORRUPT",
    serializable_read: (member) => read(member, true),
    linearizable_read: (member) => read(member, false),
  },
};

export const PROBES: readonly string[] = Object.keys(CHECKS);

/** Runs the checks of a path, but for those that the query excludes. */
export async function probe(
  member: MemberClient,
  { pathname, searchParams }: URL,
): Promise<{ readonly sound: boolean; readonly text: string }> {
  const excluded = searchParams.getAll("exclude");
  let sound = true;
  let details = "";
  for (const [name, check] of Object.entries(CHECKS[pathname] ?? {})) {
    if (excluded.includes(name)) continue;
    const reason = await check(member);
    if (reason !== "") sound = false;
    details += reason === "" ? `[+]${name} ok\n` : `[-]${name} failed: ${reason}\n`;
  }
  if (!sound) return { sound, text: details };
  return { sound, text: searchParams.has("verbose") ? `${details}ok\n` : "ok\n" };
}

/** Why the member is not well; "" if it is. The query may exclude alarms, and be content with a member cut off. */
export async function health(member: MemberClient, { searchParams }: URL): Promise<string> {
  const excluded = searchParams.getAll("exclude");
  const serializable = searchParams.get("serializable") === "true";
  const { store, leader } = member.local.node;
  const alarms = store.alarms().map(({ alarm }) => alarm.toUpperCase());
  const alarm = alarms.find((name) => !excluded.includes(name));
  if (alarm !== undefined) return `ALARM ${alarm}`;
  if (!serializable && leader === 0) return "RAFT NO LEADER";
  const reason = await read(member, serializable);
  return reason === "" ? "" : `RANGE ERROR:${reason}`;
}

async function read(member: MemberClient, serializable: boolean): Promise<string> {
  try {
    await member.request({ kind: "range", key: "\0", limit: 1, keysOnly: true, serializable });
    return "";
  } catch (thrown) {
    return RpcError.from(thrown).message;
  }
}
