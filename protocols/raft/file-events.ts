/** The calls on files that show a snapshot or a truncated log, for a store that declares no such events. */

const SNAPSHOT_FILE = "snapshot-file";
const TRUNCATED_FILE = "log-file-truncated";
/** An `open` is reported only if it creates its file. */
const CALLS: readonly string[] = ["open", "create", "rename", "truncate"];

/** The kind of event that a call is, going by the path within the node's directory. */
export function fileEventOf(call: string, path: string): string | undefined {
  if (!CALLS.includes(call)) return undefined;
  if (/snap|checkpoint|\.rdb$/i.test(path)) return call === "truncate" ? undefined : SNAPSHOT_FILE;
  return call === "truncate" && /(?:log|wal|journal|segment)[^/]*$/i.test(path) ? TRUNCATED_FILE : undefined;
}
