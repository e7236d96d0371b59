/** Error responses in HTTP/1.1. They close the connection, since the server's own response is missing or left over. */
import type { Failure, Session } from "./session.ts";
import { etcdStatuses, failuresWith, gatewayStatus, HTTP, retryAfter } from "./statuses.ts";

const FINAL_RESPONSE = /^HTTP\/1\.[01] [2-5]/;

export const httpSession: Session = {
  request({ source, isAlone }) {
    if (!isAlone) return {};
    const failure = (
      status: number,
      head: readonly string[],
      content: object,
      isApplied: boolean,
    ): Failure => {
      const body = JSON.stringify(content);
      const lines = [
        `HTTP/1.1 ${status} ${HTTP[status]?.[1]}`,
        ...head,
        "content-type: application/json",
        `content-length: ${body.length}`,
        "connection: close",
        "",
        source.startsWith("HEAD ") ? "" : body,
      ];
      const reply = Buffer.from(lines.join("\r\n"));
      if (!isApplied) return { reply };
      return {
        replace: (frame) => (FINAL_RESPONSE.test(frame.toString("latin1", 0, 10)) ? reply : undefined),
        closes: true,
      };
    };
    return {
      ...failuresWith(etcdStatuses(source) ?? {}, ({ code, message, isApplied }) =>
        failure(gatewayStatus(code), [], { error: message, message, code }, isApplied),
      ),
      ...failuresWith(HTTP, ({ code, message, isApplied }) => {
        const head = retryAfter(code).map((header) => header.join(": "));
        return failure(code, head, { error: message }, isApplied);
      }),
    };
  },
};
