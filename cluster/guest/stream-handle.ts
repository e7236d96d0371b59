/** What the handles of TLS sockets and HTTP/2 streams have in common: the methods by which Node's streams use them. */
import { Socket } from "node:net";
import { internalBinding } from "./internals.ts";
import { OWNER } from "./patches/tcp.ts";

/** A write or a shutdown. The status is 0, or one of libuv's negative codes. */
export interface StreamRequest {
  oncomplete(status: number): void;
}

interface StreamWrap {
  /** Through it, handles return what a return value has no room for. */
  readonly streamBaseState: Int32Array;
  readonly kReadBytesOrError: number;
  readonly kArrayBufferOffset: number;
  readonly kBytesWritten: number;
  readonly kLastWriteWasAsync: number;
}

export const UV_EOF = -4_095;
let streamWrap: StreamWrap | undefined;

export abstract class StreamHandle {
  /** Set by Node. */
  onread: ((bytes?: ArrayBufferLike) => void) | undefined;
  bytesRead = 0;
  bytesWritten = 0;

  /** Returns a status. Unless that is an error, the request completes in a later callback. */
  protected abstract write(request: StreamRequest, bytes: Buffer): number;

  /** Whether the last write is still to complete. If not, its request gets no callback. */
  protected get isWriting(): boolean {
    return true;
  }

  getAsyncId(): number {
    return 0;
  }

  writeBuffer(request: StreamRequest, bytes: Uint8Array): number {
    streamWrap ??= internalBinding<StreamWrap>("stream_wrap");
    const status = this.write(request, Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length));
    this.bytesWritten += bytes.length;
    streamWrap.streamBaseState[streamWrap.kBytesWritten] = bytes.length;
    streamWrap.streamBaseState[streamWrap.kLastWriteWasAsync] = Number(this.isWriting);
    return status;
  }

  writeUtf8String(request: StreamRequest, text: string): number {
    return this.writeBuffer(request, Buffer.from(text));
  }

  writeLatin1String(request: StreamRequest, text: string): number {
    return this.writeBuffer(request, Buffer.from(text, "latin1"));
  }

  writeAsciiString(request: StreamRequest, text: string): number {
    return this.writeLatin1String(request, text);
  }

  writeUcs2String(request: StreamRequest, text: string): number {
    return this.writeBuffer(request, Buffer.from(text, "ucs2"));
  }

  /** Unless all are buffers, each chunk is followed by its encoding. */
  writev(request: StreamRequest, chunks: readonly unknown[], allBuffers: boolean): number {
    const parts = allBuffers
      ? (chunks as Buffer[])
      : chunks.flatMap((chunk, i) =>
          i % 2 === 0 ? [Buffer.from(chunk as string, chunks[i + 1] as BufferEncoding)] : [],
        );
    return this.writeBuffer(request, Buffer.concat(parts));
  }

  /** Gives the stream bytes, or the status that ends them. */
  emitRead(read: Buffer | number): void {
    streamWrap ??= internalBinding<StreamWrap>("stream_wrap");
    const { streamBaseState, kReadBytesOrError, kArrayBufferOffset } = streamWrap;
    const bytes = typeof read === "number" ? undefined : read;
    this.bytesRead += bytes?.length ?? 0;
    streamBaseState[kReadBytesOrError] = bytes?.length ?? (read as number);
    streamBaseState[kArrayBufferOffset] = bytes?.byteOffset ?? 0;
    this.onread?.(bytes?.buffer);
  }
}

/** A socket as the layer above it sees it: that layer reads and writes beneath the socket's stream, as native code does. */
export interface Carrier extends Socket {
  readonly _handle: object | null;
  _writeGeneric(many: false, bytes: Buffer, encoding: "buffer", done: (error?: Error | null) => void): void;
}

export function carrierOf(handle: object): Carrier {
  return Reflect.get(handle, OWNER) as Carrier;
}

/** What a socket reads: bytes, then null for the end, or an error. */
export type Read = Buffer | null | NodeJS.ErrnoException;

/** From now on `receive` gets what the socket reads. If it returns false, reading stops. */
export function divertReads(socket: Carrier, receive: (read: Read) => boolean): void {
  const { destroy } = socket;
  socket.push = receive;
  socket.destroy = (...args) => {
    const error: NodeJS.ErrnoException | undefined = args[0];
    if (error?.syscall === "read") receive(error);
    else destroy.apply(socket, args);
    return socket;
  };
}

/** Gives a diverted socket its end after all. */
export function endReads(socket: Carrier, error: Error | null): void {
  if (error !== null) return void Socket.prototype.destroy.call(socket, error);
  Socket.prototype.push.call(socket, null);
  socket.read(0);
}
