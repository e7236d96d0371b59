import { createServer } from "node:http";

export const log = (error) => console.error(error.message);

/** Serves each function of `routes` under its name, with the query as its argument. */
export function serve(routes) {
  createServer(async (request, response) => {
    const { pathname, searchParams } = new URL(request.url, "http://api");
    try {
      const result = await routes[pathname.slice(1)](Object.fromEntries(searchParams));
      response.writeHead(200, { "content-type": "application/json" }).end(JSON.stringify(result ?? null));
    } catch (error) {
      log(error);
      response.writeHead(500).end(error.message);
    }
  }).listen(8080, process.env.HOST);
}
