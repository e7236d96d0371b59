/**
 * The paths at which a simulated node sees this machine's files. They differ only on Windows. There the drive of the
 * working directory is the root, so `C:\app` is `/app`, and another drive is a folder, so `D:\app` is `/D:/app`.
 */
import { parse } from "node:path";

const ROOT = parse(process.cwd()).root;

/** A path that is already a guest's stays as it is. */
export function guestPath(path: string, root = ROOT): string {
  if (root === "/") return path;
  const slashed = path.replaceAll("\\", "/");
  return slashed.toLowerCase().startsWith(root.toLowerCase().replaceAll("\\", "/"))
    ? slashed.slice(root.length - 1)
    : slashed.replace(/^[a-z]:\//i, "/$&");
}

/** Anything but a guest's absolute path stays as it is. */
export function hostPath(path: string, root = ROOT): string {
  if (root === "/" || !path.startsWith("/")) return path;
  return path
    .replace(/^\/(?:([a-z]:)(?:\/|$))?/i, (_, drive) => (drive ? `${drive}/` : root))
    .replaceAll("/", "\\");
}

/**
 * An argument or a variable that this machine's `node:path` may have made: an absolute path, or one that was joined to
 * the node's `directory`, alone or as the value of an option. Backslashes in any other text are the user's.
 */
export function guestWord(word: string, directory: string, root = ROOT): string {
  const [option = ""] = /^--?[\w.-]+=/.exec(word) ?? [];
  const value = word.slice(option.length);
  const isPath =
    /^[a-z]:(\\|\/(?!\/))/i.test(value) ||
    [root, directory.replaceAll("/", "\\")].some((start) => value.startsWith(start));
  return isPath ? option + guestPath(value, root) : word;
}
