/**
 * Errors in HTTP/2 and gRPC. Their headers are literals, so both ends keep the same HPACK tables, and the connection and
 * its other streams go on.
 */
import { ErrorCode, Flag, FRAME_HEADER, FrameType, words } from "../../http2/frames.ts";
import { encodeFields, type Field } from "../../http2/hpack.ts";
import type { Failure, Replacement, Session } from "./session.ts";
import { failuresWith, grpcStatuses, HTTP, retryAfter } from "./statuses.ts";

function frameOf(type: number, flags: number, stream: number, payload: Uint8Array = words()): Buffer {
  const header = Buffer.alloc(FRAME_HEADER);
  header.writeUIntBE(payload.length, 0, 3);
  header.set([type, flags], 3);
  header.writeUInt32BE(stream, 5);
  return Buffer.concat([header, payload]);
}

const SETTINGS = frameOf(FrameType.settings, 0, 0);
const ACKNOWLEDGEMENT = frameOf(FrameType.settings, Flag.ack, 0);

/** Under TLS, a frame of the connection is a record, which may hold several frames of HTTP/2. */
export function http2Session(isGrpc: boolean, isEncrypted: boolean): Session {
  return {
    request({ source, frame, stream, isAlone }) {
      // A gRPC server waits for the message, while any other may act on the headers alone.
      const canCancel = isGrpc && !isEncrypted;
      if (stream === undefined || !(canCancel || isAlone)) return {};
      const failure = (fields: readonly Field[], isApplied: boolean): Failure => {
        const headers = frameOf(
          FrameType.headers,
          Flag.endHeaders | Flag.endStream,
          stream,
          encodeFields(fields),
        );
        const end = Buffer.concat([
          headers,
          frameOf(FrameType.resetStream, 0, stream, words(ErrorCode.none)),
        ]);
        if (isApplied) return aheadOfResponse(stream, end);
        if (canCancel) return cancellation(stream, frame, end);
        // The server misses a block of headers. It begins with its settings, and may not have sent them yet.
        const goAway = frameOf(FrameType.goAway, 0, 0, words(stream, ErrorCode.none));
        return { reply: Buffer.concat([SETTINGS, headers, goAway]) };
      };
      if (!isGrpc)
        return failuresWith(HTTP, ({ code, isApplied }) =>
          failure([[":status", String(code)], ...retryAfter(code)], isApplied),
        );
      return failuresWith(grpcStatuses(source), (status) =>
        failure(
          [
            [":status", "200"],
            ["content-type", "application/grpc"],
            ["grpc-status", String(status.code)],
            ["grpc-message", status.message],
          ],
          status.isApplied,
        ),
      );
    },
  };
}

/** Ends the stream just before the server's response, which the caller then decodes and ignores. */
function aheadOfResponse(stream: number, end: Buffer): Replacement {
  return {
    replace(frames) {
      for (let at = 0; at + FRAME_HEADER <= frames.length; at += FRAME_HEADER + frames.readUIntBE(at, 3))
        if (frames[at + 3] === FrameType.headers && frames.readUInt32BE(at + 5) === stream)
          return Buffer.concat([frames.subarray(0, at), end, frames.subarray(at)]);
      return undefined;
    },
  };
}

/** Cancels the call in place of its `data`. The server acknowledges the settings that follow, and the error goes there. */
function cancellation(stream: number, data: Buffer, end: Buffer): Replacement {
  // The caller has counted the data against the window of the connection.
  const credit = frameOf(FrameType.windowUpdate, 0, 0, words(data.length - FRAME_HEADER));
  return {
    substitute: Buffer.concat([frameOf(FrameType.resetStream, 0, stream, words(ErrorCode.cancel)), SETTINGS]),
    replace: (frame) => (frame.equals(ACKNOWLEDGEMENT) ? Buffer.concat([credit, end]) : undefined),
  };
}
