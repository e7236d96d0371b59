/** The options that tune Node. A guest follows each, or the run says that it did not. */
import { UsageError } from "../../../core/usage-error.ts";
import type { NodeCommand } from "../../services/command.ts";
import { spawnOnHost } from "../host-process.ts";
import type { Guest } from "./guest.ts";
import { warningsOf } from "./warnings.ts";
import { asTester } from "./watchdog.ts";

/** The loader follows them, or they switch on what guests always have, or choose among addresses where each name has one. */
const IN_EFFECT =
  /^((no-)?(experimental-)?strip-types|experimental-(require-module|detect-module|fetch)|dns-result-order|input-type)$/;
const MEMORY = /^max-.*(space|heap)-size/;
/** What V8 adds to the old space for the young generation. */
const YOUNG_MB = 48;
/** Node's exit code. */
const BAD_OPTION = 9;

const EFFECTS = new Map(
  Object.entries<(guest: Guest, value: string) => unknown>({
    "disable-warning": (guest, value) => guest.local(warningsOf).disabled.push(value),
    "enable-source-maps": (guest) => guest.loader.mapStacks(),
    "expose-gc": (guest) => guest.realm.define("gc", () => {}),
    "max-http-header-size": (guest, value) => Object.assign(guest, { maxHeaderSize: Number(value) }),
    "no-deprecation": ({ process }) => Object.assign(process, { noDeprecation: true }),
    "no-warnings": ({ process }) => process.removeAllListeners("warning"),
    "stack-trace-limit": ({ globals }, value) =>
      Object.assign(globals.Error, { stackTraceLimit: Number(value) }),
    "throw-deprecation": ({ process }) => Object.assign(process, { throwDeprecation: true }),
    "trace-deprecation": ({ process }) => Object.assign(process, { traceDeprecation: true }),
    "trace-warnings": ({ process }) => Object.assign(process, { traceProcessWarnings: true }),
    "unhandled-rejections": (guest, value) => Object.assign(guest, { rejectionMode: value }),
  }),
);

/** What Node has said against a set of options. It is empty if Node accepts them. */
const complaints = new Map<string, string>();

/** Node has no list of the options that it passes on to V8, so it is asked. Throws UsageError. */
function requireAccepted({ command, process: { env }, runtime }: Guest): void {
  const [words, NODE_OPTIONS] = [
    [...command.flags.map(([name, value]) => `--${name}${value && `=${value}`}`), "--version"],
    env.NODE_OPTIONS,
  ];
  const key = JSON.stringify([words, NODE_OPTIONS]);
  if (!complaints.has(key)) {
    const { status, stderr } = asTester(() =>
      spawnOnHost(process.execPath, words, { env: { NODE_OPTIONS } }),
    );
    complaints.set(key, status === BAD_OPTION ? (/: (.*)/.exec(String(stderr))?.[1] ?? "") : "");
  }
  const complaint = complaints.get(key) ?? "";
  if (complaint === "") return;
  const remedy = complaint.includes("transform-types")
    ? "start the program with tsx, or compile it beforehand"
    : "leave the option out";
  throw new UsageError(
    `Node ${process.versions.node} does not start the program of ${runtime.node} (${complaint}); ${remedy}`,
  );
}

/** Before the program's first module. Throws UsageError. */
export function applyFlags(guest: Guest, flags: NodeCommand["flags"]): void {
  if (flags.some(([name]) => !process.allowedNodeEnvironmentFlags.has(`--${name}`))) requireAccepted(guest);
  if (guest.process.env.NODE_NO_WARNINGS !== "1")
    guest.process.on("warning", (warning) => guest.local(warningsOf).onWarning(warning));
  for (const [name, value] of flags) {
    if (name === "max-old-space-size") guest.heapLimit = (Number(value) + YOUNG_MB) * 2 ** 20;
    const effect = EFFECTS.get(name);
    if (effect !== undefined) effect(guest, value);
    else if (!IN_EFFECT.test(name))
      guest.ignore(
        `Node's option --${name}`,
        MEMORY.test(name) ? "the memory limit was not enforced" : "it has an effect only on a real backend",
      );
  }
}
