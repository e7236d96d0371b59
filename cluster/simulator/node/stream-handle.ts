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
  readonly kLastWriteErr: number;
}

/** A write may come without a request. It then returns one if it has to wait, and otherwise its status. */
export type Written = StreamRequest | number;

class WriteRequest implements StreamRequest {
  writeStatus: number | null = null;

  /** Node replaces it once the write has returned. */
  oncomplete(status: number): void {
    this.writeStatus = status;
  }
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

  writeBuffer(given: StreamRequest | null, bytes: Uint8Array): Written {
    streamWrap ??= internalBinding<StreamWrap>("stream_wrap");
    const request = given ?? new WriteRequest();
    const status = this.write(request, Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length));
    this.bytesWritten += bytes.length;
    streamWrap.streamBaseState[streamWrap.kBytesWritten] = bytes.length;
    streamWrap.streamBaseState[streamWrap.kLastWriteWasAsync] = Number(this.isWriting);
    if (given !== null || status !== 0 || !this.isWriting) return status;
    streamWrap.streamBaseState[streamWrap.kLastWriteErr] = 0;
    return request;
  }

  writeUtf8String(request: StreamRequest | null, text: string): Written {
    return this.writeBuffer(request, Buffer.from(text));
  }

  writeLatin1String(request: StreamRequest | null, text: string): Written {
    return this.writeBuffer(request, Buffer.from(text, "latin1"));
  }

  writeAsciiString(request: StreamRequest | null, text: string): Written {
    return this.writeLatin1String(request, text);
  }

  writeUcs2String(request: StreamRequest | null, text: string): Written {
    return this.writeBuffer(request, Buffer.from(text, "ucs2"));
  }

  /** Unless all are buffers, each chunk is followed by its encoding. */
  writev(request: StreamRequest | null, chunks: readonly unknown[], allBuffers: boolean): Written {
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
