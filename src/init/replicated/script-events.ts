/** How the commands and texts of a traced script depend on each other, and how a node repeats a command. */
import { dirname, relative, resolve } from "node:path";
import { join as shellLine } from "shlex";
import { isInside } from "../../../cluster/services/start/project.ts";
import type { TracedCommand, TracedText } from "../../../cluster/simulator/linux/script-trace.ts";

export type Event = TracedCommand | TracedText;
type Variables = TracedCommand["env"];

/** Every shell sets these for itself. */
const OF_SHELL = /^(_|PWD|OLDPWD|SHLVL|BASH_FUNC_.*)$/;

/**
 * The servers whose machines the command needs. A Unix socket, or a file such as a generated token, exists only on the
 * machine of its server. A file that several servers write, such as a cache of their program, is on every machine.
 */
export function homesOf({ reads }: TracedCommand, servers: readonly TracedCommand[]): TracedCommand[] {
  return [...reads].flatMap((path) => {
    const owners = servers.filter(({ sockets, writes }) => sockets.has(path) || writes.has(path));
    return owners.length === 1 ? owners : [];
  });
}

export function changesOf(event: Event): string[] {
  return "path" in event ? [event.path] : [...event.writes, ...event.folders];
}

/** Whether the user has looked at a file that the event has changed, or at a file within a folder that it has made. */
export function uses(user: Event, event: Event): boolean {
  const paths = "path" in user ? [user.offset > 0 ? user.path : dirname(user.path)] : [...user.reads];
  const changes = new Set(changesOf(event));
  const isChanged = (path: string): boolean =>
    changes.has(path) || (path !== "/" && isChanged(dirname(path)));
  return paths.some(isChanged);
}

export function removedBy({ words, cwd }: TracedCommand): string[] {
  return words.slice(1).flatMap((word) => (/^-|\*/.test(word) ? [] : resolve(cwd, word)));
}

/** With a shell where the step needs an input or another folder. It inherits the variables of the node's `server`. */
export function commandOf(
  { words, env, cwd, input }: TracedCommand,
  server: TracedCommand,
  root: string,
): string[] {
  const added = addedTo(server.env, env).map((pair) => pair.join("="));
  const command = added.length > 0 ? ["env", ...added, ...words] : [...words];
  if (cwd === root && input === "") return command;
  const folder = isInside(root, cwd) ? `./${relative(root, cwd)}` : cwd;
  const entry = cwd === root ? "" : `cd ${shellLine([folder])} && `;
  return [
    "sh",
    "-c",
    ...(input === "" ? [`${entry}exec "$@"`, "sh"] : [`${entry}printf %s "$0" | "$@"`, input]),
    ...command,
  ];
}

export function addedTo(usual: Variables, env: Variables): [string, string][] {
  return Object.entries(env).filter(([name, value]) => usual[name] !== value && !OF_SHELL.test(name));
}
