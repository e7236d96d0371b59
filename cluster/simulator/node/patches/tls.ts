/** Gives Node's TLS sockets a handle of ours. `https`, and all else that builds on `tls`, then works as it is. */
import https from "node:https";
import net from "node:net";
import tls from "node:tls";
import { current, intercept } from "../current.ts";
import type { EventLoop } from "../event-loop.ts";
import type { Guest } from "../guest.ts";
import type { Carrier } from "../stream-handle.ts";
import { certificatesIn, type NativeContext, recordContexts } from "../tls/context.ts";
import { TlsHandle } from "../tls/handle.ts";
import { defaultAuthorities } from "../tls/verification.ts";

interface NodeTlsSocket extends tls.TLSSocket {
  readonly _tlsOptions: tls.TLSSocketOptions & { readonly credentials?: tls.SecureContext };
}

export function patchTls(): void {
  recordContexts();
  intercept(tls.TLSSocket.prototype as NodeTlsSocket, "_wrapHandle", function (loop, args) {
    const given = args[0] as net.Socket | null;
    const options = this._tlsOptions;
    const secureContext = options.secureContext ?? options.credentials ?? tls.createSecureContext(options);
    const socket = (given ?? new net.Socket({ allowHalfOpen: true }).on("error", () => {})) as Carrier;
    const handle = new TlsHandle(
      loop,
      socket,
      args[2] === true,
      secureContext.context as NativeContext,
      options.isServer === true,
    );
    socket.on("close", () => this.destroy());
    // When a guest dies, the connection frees the HTTP parser that it finds on its own socket.
    Object.defineProperty(socket, "parser", {
      configurable: true,
      get: () => Reflect.get(this, "parser"),
      set() {},
    });
    return Object.assign(handle, {
      _parent: socket._handle,
      _parentWrap: given,
      _secureContext: secureContext,
    });
  });
  // Node would look at the environment of the real process.
  intercept(tls, "connect", (loop, args, real) => {
    const [given, callback] = Reflect.get(net, "_normalizeArgs")(args) as [
      tls.ConnectionOptions,
      (() => void) | null,
    ];
    const rejectUnauthorized = loop.globals.process.env.NODE_TLS_REJECT_UNAUTHORIZED !== "0";
    const options = Object.assign(
      { rejectUnauthorized },
      given,
      args.slice(1, 3).find((arg) => typeof arg === "object"),
    );
    const standIn = loop.surroundings.addresses.standInFor(String(options.host), loop.runtime.node);
    return standIn
      ? connectInPlainText({ ...options, ...standIn }, callback)
      : real.call(tls, options, callback);
  });
  // A guest assigns its defaults to its own copy of the module's exports.
  intercept(tls, "createSecureContext", (loop, [given], real) => {
    const options: tls.SecureContextOptions = Object(given);
    if (!("loader" in loop) || options.secureProtocol) return real.call(tls, given);
    const own = (loop as Guest).loader.builtin("tls") as typeof tls;
    const { minVersion = own.DEFAULT_MIN_VERSION, maxVersion = own.DEFAULT_MAX_VERSION } = options;
    return real.call(tls, { ...options, minVersion, maxVersion });
  });
  intercept(tls, "setDefaultCACertificates", (loop, [pems]) => {
    loop.local(defaultAuthorities).pems = (pems as unknown[]).flatMap(certificatesIn).map(String);
  });
  intercept(tls, "getCACertificates", (loop, [type = "default"], real) => {
    if (type === "system" || type === "extra")
      loop.refuse(`tls.getCACertificates("${type}")`, "pass a file as ca");
    return type === "default" ? loop.adopt([...loop.local(defaultAuthorities).pems]) : real.call(tls, type);
  });
  patchAgent();
}

/** A stand-in has no certificate for the outside host, so the socket only looks secure. */
function connectInPlainText(options: net.TcpNetConnectOpts, connected: (() => void) | null): net.Socket {
  const socket = net.connect(options, () => socket.emit("secureConnect"));
  if (connected) socket.once("secureConnect", connected);
  return Object.assign(socket, { encrypted: true, authorized: true, alpnProtocol: false });
}

/** `https.globalAgent` is each event loop's own, with Node's settings. */
function patchAgent(): void {
  const outside = { agent: https.globalAgent };
  const make = (_: EventLoop): typeof outside => ({
    agent: new https.Agent({ keepAlive: true, scheduling: "lifo", timeout: 5_000 }),
  });
  Object.defineProperty(https, "globalAgent", {
    get: () => (current.loop?.local(make) ?? outside).agent,
    set(agent: https.Agent) {
      (current.loop?.local(make) ?? outside).agent = agent;
    },
  });
}
