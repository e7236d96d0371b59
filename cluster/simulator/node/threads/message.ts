/** A value on its way to a port: a structured clone, in which simulated ports stand as marks. */
import { types } from "node:util";
import type { EventLoop } from "../event-loop.ts";
import type { Guest } from "../guest.ts";
import { REPLACE } from "../review/exports.ts";
import type { Endpoint } from "./endpoint.ts";
import { threadsOf } from "./threads.ts";

export interface Message {
  /** In a box, so that the value itself may be a mark. */
  readonly box: { value: unknown };
  readonly endpoints: readonly Endpoint[];
}

const MARK = "faultline:port";
const { Memory } = Reflect.get(globalThis, "WebAssembly") as {
  Memory: new () => { readonly buffer: object };
};
const endpoints = new WeakMap<object, Endpoint>();
/** The ports in the transfer list of the message that is being cloned. */
let moving: readonly unknown[] | undefined;

export function endpointOf(port: unknown): Endpoint | undefined {
  const endpoint = endpoints.get(port as object);
  return endpoint?.owner?.port === port ? endpoint : undefined;
}

export function isPort(value: unknown): boolean {
  return endpoints.has(value as object);
}

/** `structuredClone` reads the mark, and so clones the port as its position in the transfer list. */
export function registerPort(port: object, endpoint: Endpoint): void {
  endpoints.set(port, endpoint);
  Object.defineProperty(port, MARK, {
    enumerable: true,
    get() {
      if (moving === undefined || moving.includes(port)) return moving?.indexOf(port);
      throw cloneError("Object that needs transfer was found in message but not listed in transferList");
    },
  });
}

/** `transfer` is a list, or options that hold one. Throws as `postMessage` does. */
export function pack(sender: EventLoop, value: unknown, transfer?: unknown, source?: object): Message {
  const list = [...(Object(transfer).transfer ?? (Symbol.iterator in Object(transfer) ? transfer : []))];
  const ports = list.filter(isPort);
  const buffers = list.filter((item) => !isPort(item));
  for (const item of buffers)
    if (
      typeof item?.pipeThrough === "function" ||
      typeof item?.getWriter === "function" ||
      "fd" in Object(item) ||
      item instanceof AbortSignal
    )
      sender.refuse("the transfer of a stream, signal or file handle", `send its data, or ${REPLACE}`);
  if (ports.includes(source)) throw cloneError("Transfer list contains source port");
  if (new Set(ports).size < ports.length) throw cloneError("Transfer list contains duplicate MessagePort");
  const moved = ports.flatMap((port) => endpointOf(port) ?? []);
  if (moved.length < ports.length) throw cloneError("MessagePort in transfer list is already detached");
  const outer = moving;
  moving = ports;
  let box: Message["box"];
  try {
    box = cloneOf({ value }, buffers, (sender as Guest).process.env);
  } finally {
    moving = outer;
  }
  for (const endpoint of moved) endpoint.detach();
  if (noteShared(sender, box)) noteShared(sender, { value });
  return { box, endpoints: moved };
}

/** The value in the receiver's realm, with `ports` in place of the marks. */
export function unpack(receiver: EventLoop, { box }: Message, ports: readonly object[]): unknown {
  receiver.adopt(box);
  const real = (part: unknown): unknown =>
    typeof part === "object" && part !== null && Object.hasOwn(part, MARK)
      ? ports[Reflect.get(part, MARK) as number]
      : part;
  for (const holder of ports.length === 0 ? [] : objectsIn(box)) {
    if (types.isMap(holder) || types.isSet(holder)) {
      const entries = [...holder.entries()];
      holder.clear();
      for (const [key, part] of entries)
        if (types.isMap(holder)) holder.set(real(key), real(part));
        else holder.add(real(key));
    } else if (!ArrayBuffer.isView(holder))
      for (const [key, part] of Object.entries(holder))
        if (real(part) !== part) Reflect.set(holder, key, real(part));
  }
  return box.value;
}

/** A guest's `process.env` is a proxy, which only a copy can stand in for. */
function cloneOf(box: Message["box"], transfer: ArrayBuffer[], env: object): Message["box"] {
  try {
    return structuredClone(box, { transfer });
  } catch (error) {
    const places = [...objectsIn(box)].flatMap((holder) =>
      (ArrayBuffer.isView(holder) ? [] : Object.keys(holder))
        .filter((key) => Object.getOwnPropertyDescriptor(holder, key)?.value === env)
        .map((key) => [holder, key] as const),
    );
    if (places.length === 0) throw error;
    for (const [holder, key] of places) Reflect.set(holder, key, { ...env });
    try {
      return structuredClone(box, { transfer });
    } finally {
      for (const [holder, key] of places) Reflect.set(holder, key, env);
    }
  }
}

/** Whether there is shared memory in `box`. */
function noteShared(sender: EventLoop, box: object): boolean {
  const shared = [...objectsIn(box)].filter(types.isSharedArrayBuffer);
  for (const buffer of shared) threadsOf(sender).sent.add(buffer);
  return shared.length > 0;
}

/** Calls no getter of the program's. */
function objectsIn(root: object): Set<object> {
  const found = new Set([root]);
  for (const holder of found)
    for (const part of partsOf(holder)) if (typeof part === "object" && part !== null) found.add(part);
  return found;
}

function partsOf(holder: object): unknown[] {
  if (ArrayBuffer.isView(holder) || holder instanceof Memory) return [holder.buffer];
  if (types.isMap(holder) || types.isSet(holder)) return [...holder.entries()].flat();
  return Object.keys(holder).map((key) => Object.getOwnPropertyDescriptor(holder, key)?.value);
}

function cloneError(message: string): Error {
  return new DOMException(message, "DataCloneError");
}
