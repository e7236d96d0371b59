// Presses Ctrl-C in the first case that is checked after a failure has been stored.
import { existsSync, writeFileSync } from "node:fs";
import lockout from "./lockout.mjs";

const interrupting = {
  name: "interrupting",
  check() {
    if (existsSync("store/latest/report.html") && !existsSync("signalled")) {
      writeFileSync("signalled", "");
      // npx passes the signal on, so it arrives twice.
      for (const _ of [1, 2]) process.kill(process.pid, "SIGINT");
      // The command waits for this check, which lasts until the signal has arrived.
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 3_000);
    }
    return { checker: "interrupting", validity: "valid", reason: "", checked: 1, anomalies: [] };
  },
};

export default { systems: [lockout], checkers: [interrupting] };
