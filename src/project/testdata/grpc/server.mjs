// The primary keeps the data, and the others refuse clients in their replies.
import grpc from "@grpc/grpc-js";
import protoLoader from "@grpc/proto-loader";

const [port, role] = process.argv.slice(2);
const { Store } = grpc.loadPackageDefinition(protoLoader.loadSync("kv.proto")).registers.v1;
const map = new Map();
const server = new grpc.Server();
server.addService(Store.service, {
  put({ request: { key, value } }, reply) {
    if (role === "primary") map.set(key, value);
    reply(null, { success: role === "primary" });
  },
  get({ request: { key } }, reply) {
    reply(null, role === "primary" ? { value: map.get(key), found: map.has(key) } : { leaderHint: "7001" });
  },
});
server.bindAsync(`127.0.0.1:${port}`, grpc.ServerCredentials.createInsecure(), () => {});
