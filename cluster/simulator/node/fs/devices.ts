/** The special files of a guest. */
import { StringDecoder } from "node:string_decoder";
import { SDK_FILE } from "../../../../core/result/assertions/antithesis.ts";
import type { Random } from "../../../../core/runtime/random.ts";
import { type Device, STANDARD_STREAMS } from "../../files/descriptors.ts";

/** For `sdkEnvironment`. */
export const ASSERTION_DIRECTORY = "/dev/assertions";

export interface Outside {
  print(fd: 1 | 2, data: Uint8Array): void;
  /** Takes whole lines in the format of Antithesis. */
  asserted(lines: string): void;
  refuse(what: string, remedy: string): never;
}

export function devicesOf(outside: Outside, random: Random): ReadonlyMap<string, Device> {
  const nothing: Device = { write: () => {}, read: () => 0 };
  const noise: Device = {
    ...nothing,
    read(bytes) {
      for (let i = 0; i < bytes.length; i++) bytes[i] = random.below(256);
      return bytes.length;
    },
  };
  const decoder = new StringDecoder();
  let unfinished = "";
  const assertions = (bytes: Uint8Array): void => {
    const text = unfinished + decoder.write(Buffer.from(bytes));
    const end = text.lastIndexOf("\n") + 1;
    unfinished = text.slice(end);
    outside.asserted(text.slice(0, end));
  };
  const [stdin, stdout, stderr] = STANDARD_STREAMS;
  return new Map<string, Device>([
    [stdin, { ...nothing, read: () => outside.refuse("reading standard input by fs", "use process.stdin") }],
    [stdout, { ...nothing, write: (bytes) => outside.print(1, bytes) }],
    [stderr, { ...nothing, write: (bytes) => outside.print(2, bytes) }],
    ["/dev/null", nothing],
    ["/dev/zero", { ...nothing, read: (bytes) => bytes.fill(0).length }],
    ["/dev/random", noise],
    ["/dev/urandom", noise],
    [`${ASSERTION_DIRECTORY}/${SDK_FILE}`, { ...nothing, write: assertions }],
  ]);
}
