// Attaches to an inspector, and prints what it sees at the first pause, or at its own breakpoint if it is given one.
// Arguments: the inspector's URL, an expression for the console, and perhaps a file and a line.
import { once } from "node:events";
import { SourceMap } from "node:module";
import { pathToFileURL } from "node:url";

const [url, expression, file, line] = process.argv.slice(2);
const socket = new WebSocket(url);
const replies = [];
const scripts = new Map();
let onPause;
const send = (method, params) =>
  new Promise((resolve) => socket.send(JSON.stringify({ id: replies.push(resolve), method, params })));
const pauseAfter = (method) => new Promise((resolve) => ((onPause = resolve), send(method)));
const mapOf = (scriptId) => JSON.parse(Buffer.from(scripts.get(scriptId).sourceMapURL.split(",")[1], "base64"));
socket.onmessage = ({ data }) => {
  const { id, result, method, params } = JSON.parse(data);
  replies[id - 1]?.(result);
  if (method === "Debugger.scriptParsed") scripts.set(params.scriptId, params);
  if (method === "Debugger.paused") onPause(params);
};

/** As VS Code: it stops at the start of the script with the file's URL, and finds the line through its source map. */
async function atBreakpoint() {
  const source = pathToFileURL(file).href;
  const urlRegex = `${source.replace(/\W/g, "\\$&")}($|\\?)`;
  const entry = await send("Debugger.setBreakpointByUrl", { urlRegex, lineNumber: 0, columnNumber: 0 });
  let pause = await pauseAfter("Runtime.runIfWaitingForDebugger");
  await send("Debugger.removeBreakpoint", entry);
  const script = scripts.get(pause.callFrames[0].location.scriptId);
  const map = new SourceMap(mapOf(script.scriptId));
  const entries = Array.from({ length: script.endLine }, (_, i) => map.findEntry(i, 10_000));
  const { generatedLine } = entries.find((each) => each.originalSource === source && each.originalLine === line - 1);
  const { breakpointId } = await send("Debugger.setBreakpointByUrl", { url: script.url, lineNumber: generatedLine });
  while (!pause.hitBreakpoints.includes(breakpointId)) pause = await pauseAfter("Debugger.resume");
  return pause;
}

await once(socket, "open");
await send("Debugger.enable");
// Node loses this message if it comes between the opening of the port and the wait.
const reminder = setInterval(() => send("Runtime.runIfWaitingForDebugger"), 5000);
const pause = await (file === undefined ? pauseAfter("Runtime.runIfWaitingForDebugger") : atBreakpoint());
clearInterval(reminder);
const [{ location, callFrameId }] = pause.callFrames;
const map = mapOf(location.scriptId);
const entry = new SourceMap(map).findEntry(location.lineNumber, location.columnNumber);
const source = map.sourcesContent[map.sources.indexOf(entry.originalSource)];
const { result } = await send("Debugger.evaluateOnCallFrame", { callFrameId, expression, returnByValue: true });
const code = source.split("\n")[entry.originalLine].slice(entry.originalColumn);
console.log(JSON.stringify({ file: entry.originalSource, line: entry.originalLine + 1, code, value: result.value }));
// The replay hangs up first: Node may crash if a debugger leaves while a message to it is queued (nodejs/node#34833).
socket.onclose = socket.onerror = () => process.exit();
for (;;) await pauseAfter("Debugger.resume");
