/** The user that a node's commands run as. */
import { spawnSync } from "node:child_process";
import { UsageError } from "../../core/usage-error.ts";
import { lacksCommands } from "../installation.ts";

export interface User {
  readonly uid: number;
  readonly gid: number;
  /** The prefix that runs a command as this user. */
  readonly prefix: readonly string[];
  readonly env: { readonly [name: string]: string };
}

/** Undefined for the tester's own user: none is named, or the tester is not root. Throws UsageError. */
export function userOf(name: string | undefined): User | undefined {
  if (name === undefined || process.getuid?.() !== 0) return undefined;
  const [who = "", group] = name.split(":");
  const [login, , uid = who, ownGid = uid, , home] = lookUp("passwd", who);
  const gid = group === undefined ? ownGid : (lookUp("group", group)[2] ?? group);
  if (![uid, gid].every((id) => /^\d+$/.test(id)))
    throw new UsageError(
      `user ${name} does not exist on this machine; create it, or name another, such as nobody`,
    );
  const missing = lacksCommands("setpriv");
  if (missing !== undefined) throw new UsageError(`user ${name}: ${missing}`);
  const groups = login === undefined ? "--clear-groups" : "--init-groups";
  return {
    uid: Number(uid),
    gid: Number(gid),
    prefix: ["setpriv", "--reuid", uid, "--regid", gid, groups, "--"],
    env: login === undefined ? {} : { USER: login, LOGNAME: login, HOME: home ?? "/" },
  };
}

/** Whether commands run as the tester although `name` is someone else. "nobody" only asks for a user other than root. */
export function isIgnored(name: string): boolean {
  const [own, [who = ""]] = [String(process.getuid?.()), name.split(":")];
  return own !== "0" && who !== "nobody" && (lookUp("passwd", who)[2] ?? who) !== own;
}

/** The fields of an entry; none if there is no such entry. */
function lookUp(database: "passwd" | "group", key: string): readonly string[] {
  const { status, stdout } = spawnSync("getent", [database, "--", key], { encoding: "utf8" });
  return status === 0 ? stdout.trim().split(":") : [];
}
