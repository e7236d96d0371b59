// Attaches to an inspector as Chrome does, and prints what it sees at the first pause.
// Arguments: the inspector's URL, and an expression for the console.
import { once } from "node:events";
import { SourceMap } from "node:module";

const [url, expression] = process.argv.slice(2);
const socket = new WebSocket(url);
const replies = [];
const maps = new Map();
const send = (method, params) =>
  new Promise((resolve) => socket.send(JSON.stringify({ id: replies.push(resolve), method, params })));
const paused = new Promise((resolve) => {
  socket.onmessage = ({ data }) => {
    const { id, result, method, params } = JSON.parse(data);
    replies[id - 1]?.(result);
    if (method === "Debugger.scriptParsed") maps.set(params.scriptId, params.sourceMapURL);
    if (method === "Debugger.paused") resolve(params.callFrames[0]);
  };
});
await once(socket, "open");
await send("Debugger.enable");
await send("Runtime.runIfWaitingForDebugger");
const { location, callFrameId } = await paused;
const map = JSON.parse(Buffer.from(maps.get(location.scriptId).split(",")[1], "base64"));
const entry = new SourceMap(map).findEntry(location.lineNumber, location.columnNumber);
const source = map.sourcesContent[map.sources.indexOf(entry.originalSource)];
const { result } = await send("Debugger.evaluateOnCallFrame", { callFrameId, expression, returnByValue: true });
const code = source.split("\n")[entry.originalLine].slice(entry.originalColumn);
console.log(JSON.stringify({ file: entry.originalSource, line: entry.originalLine + 1, code, value: result.value }));
await send("Debugger.resume");
process.exit();
