// Stores flags through etcd's JSON gateway. Its mistake is to keep its first token for ever.
const { readFileSync } = require("node:fs");
const { ETCD, HOST, FIXED, PREFIX } = process.env;
const ca = readFileSync("ca.pem");

const post = (path, body, authorization) =>
  new Promise((resolve, reject) => {
    const headers = authorization ? { authorization } : {};
    require("node:https")
      .request(`${ETCD}/v3/${path}`, { method: "POST", ca, headers, signal: AbortSignal.timeout(1_000) }, async (reply) => {
        const text = (await reply.toArray().catch(() => [])).join("");
        if (reply.statusCode === 200 && text) resolve(JSON.parse(text));
        else reject(new Error(text));
      })
      .on("error", reject)
      .end(JSON.stringify(body));
  });

let token;
async function set(flag) {
  token ??= (await post("auth/authenticate", { name: "api", password: "open sesame" })).token;
  await post("kv/put", { key: btoa(PREFIX + flag), value: "" }, token).catch((error) => {
    if (FIXED === "true") token = undefined;
    throw error;
  });
}

require("node:http")
  .createServer(({ url }, response) =>
    set(url.slice(1)).then(
      () => response.end(),
      (error) => response.writeHead(500).end(error.message),
    ),
  )
  .listen(8080, HOST);
