/** The whole command line inside the test's process, for commands that would take less time than their start. */
import { stripVTControlCharacters } from "node:util";
import { vi } from "vitest";
import { runProgram } from "../entry.ts";
import { programFor } from "../program.ts";

export async function inProcess(
  words: readonly string[],
  cwd: string,
): Promise<{ readonly code: number; readonly out: string; readonly err: string }> {
  const root = await programFor(words);
  const { argv } = process;
  const before = process.cwd();
  const written = { stdout: "", stderr: "" };
  const spies = [
    ...(["stdout", "stderr"] as const).map((stream) =>
      vi.spyOn(process[stream], "write").mockImplementation((piece) => {
        written[stream] += stripVTControlCharacters(String(piece));
        return true;
      }),
    ),
    // Its listeners would outlive it.
    vi.spyOn(process, "on").mockReturnThis(),
    vi.spyOn(process.stdout, "on").mockReturnThis(),
    vi.spyOn(process.stderr, "on").mockReturnThis(),
  ];
  process.argv = [process.execPath, "faultline", ...words];
  process.chdir(cwd);
  try {
    await runProgram(root);
    return { code: Number(process.exitCode), out: written.stdout, err: written.stderr };
  } finally {
    process.chdir(before);
    Object.assign(process, { argv, exitCode: undefined });
    for (const spy of spies) spy.mockRestore();
  }
}
