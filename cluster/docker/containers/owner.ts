/** Whom a container runs as, in numbers: its volumes and files have to belong to that user. */
import type Docker from "dockerode";
import { UsageError } from "../../../core/usage-error.ts";
import { type Owner, ROOT, readText } from "../daemon/archive.ts";

/** `user` is `name-or-uid[:group-or-gid]`, and empty for root. Throws UsageError. */
export async function ownerOf(container: Docker.Container, user: string): Promise<Owner> {
  const [name = "", group] = user.split(":");
  if (["", "root", "0"].includes(name)) return ROOT;
  const [uid, ownGroup] = await lookUp(container, "/etc/passwd", name);
  const [gid] = group === undefined ? [ownGroup ?? 0] : await lookUp(container, "/etc/group", group);
  return { uid, gid };
}

/** The third and fourth field of an entry. A number needs no entry. */
async function lookUp(container: Docker.Container, file: string, name: string): Promise<[number, number?]> {
  const entries = ((await readText(container, file)) ?? "").split("\n").map((line) => line.split(":"));
  const numeric = /^\d+$/.test(name);
  const found = entries.find((fields) => fields[numeric ? 2 : 0] === name);
  if (found !== undefined) return [Number(found[2]), Number(found[3])];
  if (numeric) return [Number(name)];
  throw new UsageError(`user: the image's ${file} has no ${name}; give a number, or a name that it has`);
}
