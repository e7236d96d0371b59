/** Stacks as a finding shows them: the program's own frames, with paths from the working directory. */
import { fileURLToPath } from "node:url";
import { inspect, types } from "node:util";
import { code } from "../../installation.ts";
import { guestPath } from "../files/host-paths.ts";
import { ProgramCrash } from "../program-crash.ts";
import { mapFrame, mapped } from "./modules/source-maps.ts";

/** The folders of the simulator. */
const OWN = ["cluster/disk/", "cluster/simulator/", "core/runtime/", "bundle/"].flatMap((folder) => {
  const url = new URL(folder, code.root);
  return [url.href, fileURLToPath(url)];
});
const MOST_FRAMES = 12;

/** Each frame is "function (file:line:column)" or "file:line:column". */
export function programFrames(frames: readonly string[], isMapped = false): string[] {
  const isOwn = (frame: string): boolean =>
    (OWN.some((folder) => frame.includes(folder)) && !frame.includes("/testdata/")) ||
    /node:vm:|node:internal\/(process|timers)|\(<anonymous>\)$/.test(frame);
  const slice = frames.findIndex((frame) => frame.includes("faultline:slice"));
  return frames
    .slice(0, slice < 0 ? undefined : slice)
    .filter((frame) => !isOwn(frame))
    .slice(0, MOST_FRAMES)
    .map((frame) => (isMapped ? frame : mapFrame(frame)))
    .map((frame) => frame.replace("file://", "").replace(`${guestPath(process.cwd())}/`, ""));
}

/** The innermost frame that is not Node's. */
export function placeOf(frames: readonly string[]): string | undefined {
  return frames.find((frame) => !/(^|\()node:/.test(frame));
}

export function crashOf(thrown: unknown): ProgramCrash {
  if (!types.isNativeError(thrown) && !(thrown instanceof Error))
    return new ProgramCrash("Uncaught", inspect(thrown), []);
  const frames = [...String(thrown.stack).matchAll(/^ {4}at (.+)$/gm)].map(([, frame = ""]) => frame);
  const cause = thrown.cause instanceof Error ? `: ${thrown.cause.message}` : "";
  return new ProgramCrash(
    String(thrown.name),
    `${thrown.message}${cause}`,
    programFrames(frames, mapped.has(thrown)),
  );
}
