/** The process behind `CommandLine`. It evaluates the command line's entry point for each message, and replies with its exit code. */
import { once } from "node:events";
import { pathToFileURL } from "node:url";

const [node, , main] = process.argv;
const { exit, stdout, stderr } = process;
const [out, err] = [stdout.write, stderr.write];
// Only the regular end of a command gives no code.
process.exit = (code) => code === undefined || exit(code);
// Each command adds its listeners.
for (const emitter of [process, stdout, stderr]) emitter.setMaxListeners(0);

for (let count = 0; ; count++) {
  const [{ words, cwd, env }] = await once(process, "message");
  if (words === undefined) exit(0);
  process.argv.splice(0, Infinity, node, main, ...words);
  process.chdir(cwd);
  for (const name of Object.keys(process.env)) if (!(name in env)) delete process.env[name];
  Object.assign(process.env, env);

  // The entry point is evaluated again, and runs the next command. The chunks that it imports stay.
  await import(`${pathToFileURL(main)}?${count}`);

  process.send(process.exitCode);
  process.exitCode = undefined;
  [stdout.write, stderr.write] = [out, err];
}
