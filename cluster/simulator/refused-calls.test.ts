import { expect, it } from "vitest";
import { suspectRefusals } from "./refused-calls.ts";

const [FILE, PIDFD, RING] = ["/sys/kernel/mm (ENOENT)", "pidfd_open (ENOSYS)", "io_uring_setup (ENOSYS)"];

it.each([
  ["a server that listens", "serving", true, []],
  ["a program that has died", "config.yaml: no such file or directory", false, [RING]],
  ["a log that names the file", "cannot read /sys/kernel/mm.", true, [FILE]],
  ["a log that names the error", "fatal: Function not implemented", false, [PIDFD, RING]],
])("names the refused calls that may matter to %s", (_, line, listens, suspects) => {
  expect(suspectRefusals([FILE, PIDFD, RING], [line], listens)).toEqual(suspects);
});
