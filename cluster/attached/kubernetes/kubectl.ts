/** Calls the user's `kubectl`, which knows the login to the cluster. */
import {
  type ChildProcessWithoutNullStreams,
  type ExecFileException,
  execFile,
  spawn,
  spawnSync,
} from "node:child_process";
import { createInterface } from "node:readline";
import { UsageError } from "../../../core/usage-error.ts";

/** Where a call goes. There is no context in a pod that uses its service account. */
export interface Where {
  readonly context?: string | undefined;
  readonly namespace?: string | undefined;
}

const LIMITS = { timeout: 60_000, maxBuffer: 1 << 26, encoding: "utf8" } as const;
/** Characters of kubectl's own messages that an error repeats. */
const KEPT = 600;
/** Ends kubectl when the input of the shell closes, which also happens if this process is killed. */
const UNTIL_INPUT_ENDS =
  'exec 3<&0; kubectl "$@" </dev/null 3<&- & child=$!; { read -r _ <&3; kill $child; } >/dev/null 2>&1 & wait $child';

/** Resolves to what kubectl prints. Rejects with UsageError. */
export function kubectl(where: Where, words: readonly string[], input = ""): Promise<string> {
  return new Promise((resolve, reject) => {
    const child = execFile("kubectl", wordsAt(where, words), LIMITS, (error, stdout, stderr) =>
      error === null ? resolve(stdout) : reject(failure(error, stderr)),
    );
    child.stdin?.on("error", () => {}).end(input);
  });
}

/** Throws UsageError. */
export function kubectlSync(where: Where, words: readonly string[]): string {
  const { error, status, stdout, stderr } = spawnSync("kubectl", wordsAt(where, words), LIMITS);
  if (status === 0) return stdout;
  throw failure(error, stderr ?? "");
}

/** The objects that `kubectl get` lists. Rejects with UsageError. */
export async function listed<Item>(where: Where, ...words: readonly string[]): Promise<readonly Item[]> {
  return JSON.parse(await kubectl(where, ["get", ...words, "--output=json"])).items;
}

/** Deletes gracefully and without a question, whatever defaults the user's kuberc sets. Rejects with UsageError. */
export async function remove(where: Where, ...words: readonly string[]): Promise<void> {
  const plain = [
    "--interactive=false",
    "--dry-run=none",
    "--force=false",
    "--now=false",
    "--grace-period=-1",
  ];
  await kubectl(where, ["delete", ...words, ...plain]);
}

/** A kubectl that keeps running, and that does not outlive this process. */
export class LastingKubectl {
  readonly child: ChildProcessWithoutNullStreams;
  /** Resolves to its last message. */
  readonly ended: Promise<string>;

  /** With `onLine`, kubectl only prints. Otherwise it has to end by itself when its input closes. */
  constructor(where: Where, words: readonly string[], onLine?: (line: string) => void) {
    const all = wordsAt(where, words);
    // Ctrl-C goes to all processes of a terminal, but an interrupted run still needs its agents.
    const apart = { detached: true };
    this.child = onLine
      ? spawn("sh", ["-c", UNTIL_INPUT_ENDS, "sh", ...all], apart)
      : spawn("kubectl", all, apart);
    const { stdin, stdout, stderr } = this.child;
    let messages = "";
    stdin.on("error", () => {});
    stderr.on("data", (bytes: Buffer) => {
      messages = (messages + bytes.toString()).slice(-KEPT);
    });
    if (onLine) createInterface({ input: stdout }).on("line", onLine);
    this.ended = new Promise((resolve) => {
      this.child.once("exit", () => stdin.end());
      this.child.once("error", (error) => resolve(failure(error, "").message));
      this.child.once("close", () => resolve(lastMessage(messages)));
    });
  }

  close(): Promise<string> {
    this.child.stdin.end();
    return this.ended;
  }
}

function wordsAt({ context, namespace }: Where, words: readonly string[]): string[] {
  const flags = Object.entries({ context, namespace }).flatMap(([name, value]) =>
    value === undefined ? [] : `--${name}=${value}`,
  );
  return [...flags, ...words];
}

function failure(error: Partial<ExecFileException> | undefined, stderr: string): UsageError {
  if (error?.code === "ENOENT") return new UsageError("kubectl is not on the PATH; install it");
  if (error?.code === "ETIMEDOUT" || error?.killed)
    return new UsageError(`kubectl did not end within ${LIMITS.timeout / 1_000} s`);
  return new UsageError(lastMessage(stderr) || "kubectl failed");
}

function lastMessage(stderr: string): string {
  return (stderr.trim().split("\n").at(-1) ?? "")
    .replace(/^error(?: from server(?: \(\w+\))?)?: /i, "")
    .replace(/^error when creating "STDIN": /, "")
    .replace(/\p{Cc}+/gu, " ")
    .replace(/\.$/, "")
    .slice(0, KEPT);
}
