/** Patches Node's modules, once for a thread, when its first guests are about to run. */
import { syncBuiltinESMExports } from "node:module";
// This module keeps the real clocks for code that is loaded later, so it has to be loaded before the patches.
import "../../../cpu-time.ts";
import { patchCluster } from "../children/modules.ts";
import { interceptInput } from "../current.ts";
import { patchRequests } from "../stalls/requests.ts";
import { patchChannels } from "./channels.ts";
import { patchClocks } from "./clocks.ts";
import { patchCompute } from "./compute.ts";
import { patchCrypto } from "./crypto.ts";
import { patchDgram } from "./dgram.ts";
import { patchDns } from "./dns.ts";
import { patchErrors } from "./errors.ts";
import { patchFiles } from "./files.ts";
import { patchHttp } from "./http.ts";
import { patchHttp2 } from "./http2.ts";
import { patchNet } from "./net.ts";
import { patchRefusals } from "./refusals.ts";
import { patchSignatures } from "./signatures.ts";
import { patchSubtle } from "./subtle.ts";
import { patchTicks } from "./ticks.ts";
import { patchTimers } from "./timers.ts";
import { patchTls } from "./tls.ts";

let patched = false;

export function patchNode(): void {
  if (patched) return;
  patched = true;
  patchTicks();
  patchChannels();
  patchTimers();
  patchClocks();
  interceptInput(Math, "random", (loop) => loop.random());
  // The forms with a callback, which `patchCrypto` makes, call these.
  patchSignatures();
  patchCrypto();
  patchSubtle();
  patchCompute();
  patchErrors();
  patchFiles();
  patchDns();
  patchNet();
  patchDgram();
  patchCluster();
  patchHttp();
  patchRequests();
  patchHttp2();
  patchTls();
  patchRefusals();
  syncBuiltinESMExports();
}
