import { expect, it } from "vitest";
import { parse } from "yaml";
import { guess, NODE } from "../testing/guess.ts";

const ETCD = 'clientv3 "go.etcd.io/etcd/client/v3"';
const GIN = '"github.com/gin-gonic/gin"';
const MYSQL = '_ "github.com/go-sql-driver/mysql"';
const main = (body: string, ...imports: string[]): string =>
  `package main\n\nimport (\n${imports.map((each) => `\t${each}\n`).join("")})\n\nfunc main() {\n${body}\n}\n`;
const serving = (body: string, ...imports: string[]) => ({
  "go.mod": "module example.com/flags/v2\n",
  "main.go": main(`${body}\nhttp.ListenAndServe(address, nil)`, ...imports),
});

it("defines a service on the etcd of its Compose file", async () => {
  const member = { image: "quay.io/coreos/etcd:v3.5.16" };
  const { name, services, env, command, defaults, toolchain } = await guess({
    ...serving('os.Getenv("ETCD_ENDPOINT")\nhttp.ListenAndServe(":8081", nil)'),
    "compose.yaml": {
      services: {
        a: member,
        b: member,
        c: member,
        console: { image: "evildecay/etcdkeeper" },
        cache: { image: "redis:7" },
        db: { image: "mariadb:11" },
        api: { build: ".", environment: { ETCD_ENDPOINT: "http://a:2379" } },
      },
    },
  });
  expect(services).toMatchObject({
    store: { use: "etcd", replicas: 3 },
    redis: { use: "redis" },
    db: { use: "mariadb" },
    app: { ports: [8081] },
  });
  expect([name, command, defaults.place]).toEqual(["flags", ["./faultline-app"], "simulated"]);
  expect(env.ETCD_ENDPOINT).toBe(NODE.services.store.url);
  expect(toolchain.build).toBe("go build -o faultline-app .");
});

it("takes the main package that serves, with the packages that it imports and no others", async () => {
  const { toolchain, services, env, routes, all } = await guess({
    "go.mod": "module shop\n\nrequire go.etcd.io/etcd/client/v3 v3.5.16 // indirect\n",
    "cmd/backup/main.go": main('os.Getenv("REDIS_URL")', '"github.com/redis/go-redis/v9"'),
    "cmd/shop/main.go": main("web.Serve()", '"shop/internal/web"'),
    "internal/web/web_test.go": `package web\nimport ${MYSQL}`,
    "internal/web/web.go": `package web
import ${GIN}
import _ "github.com/lib/pq"
type Config struct {
  URL string \`env:"PG_URL,required"\`
  Region string \`env:"REGION,required"\`
}
func Serve() {
  api := r.Group("/api")
  v1 := api.Group("/v1")
  v1.GET("/items", list)
  v1.GET("/items/:id", one)
  r.GET("/status", status)
  // r.GET("/old", old)
  r.Run()
}
`,
  });
  expect(toolchain.build).toMatch(/ \.\/cmd\/shop$/);
  expect(Object.keys(services)).toEqual(["db", "app"]);
  expect(env).toEqual({ PG_URL: NODE.services.db.url, PORT: 8080, PGSSLMODE: "disable" });
  expect(routes).toEqual(["/status"]);
  expect(all).toMatch(/to do,.*\.\/cmd\/backup/);
  expect(all).toMatch(/to do,.*REGION/);
  expect(all).not.toContain("unsure");
});

it.each([
  ['flag.String("addr", ":9000", "")', "--addr=LISTEN:9000"],
  ['flag.IntVar(&port, "servicePort", usual, "")\nconst usual = 9000', "--servicePort=9000"],
  ['flag.String("advertise", "", "")', "--advertise=SELF:8080"],
  ['flag.String("etcd", "", "")', "--etcd=http://e1:3,http://e2:3"],
  ['flag.String("registry", env("R", "localhost:2379"), "")', "--registry=e1:3"],
  ['cmd.Flags().StringSliceP("peers", "p", []string{"127.0.0.1:2379"}, "")', "--peers=e1:3,e2:3"],
  [
    '&cli.StringFlag{Name: "etcd-endpoints", Value: "http://etcd:2379"}',
    "--etcd-endpoints=http://e1:3,http://e2:3",
  ],
  [
    'flag.String("dsn", "a:b@tcp(localhost:3306)/c?parseTime=true", "")',
    "--dsn=root@tcp(DB:1)/test?parseTime=true",
  ],
  ['flag.String("etcd-prefix", "/flags", "")', undefined],
  ['flag.String("metrics-addr", ":9100", "")', undefined],
  ['flag.Bool("etcd", false, "")', undefined],
])("gives %s a value", async (code, flag) => {
  expect((await guess(serving(code, ETCD))).command[1]).toBe(flag);
});

it("gives the program a copy of its settings, from their example and without secrets", async () => {
  const { files, services, all } = await guess({
    ...serving('viper.SetConfigName("config")', ETCD, MYSQL),
    "conf/config.yaml": "etcd: { endpoints: [real:2379] }",
    "conf/config.example.yaml": `# password: hunter2
server: { port: 9000 }
grpc: { port: 9001 }
etcd:
  endpoints:
    - localhost:2379
  password:
  key: /flags/leader
MySQL: { host: localhost, port: 3306, dbName: shop }
pay: { url: "https://pay.example.com", token: hunter2 }
banner: "\`\${1}\\\\"
`,
  });
  expect(parse(files["conf/config.yaml"])).toEqual({
    server: { port: 9000 },
    grpc: { port: 9001 },
    etcd: { endpoints: ["e1:3", "e2:3"], password: "", key: "/flags/leader" },
    MySQL: { host: "DB", port: 1, dbName: "test" },
    pay: { url: "https://unreachable.invalid", token: expect.any(String) },
    banner: ["`$", "{1}\\"].join(""),
  });
  expect(services.app.ports).toEqual([9000]);
  expect(all).not.toMatch(/hunter2|real:/);
});

it.each([
  ["app.ini", "[redis]\nHost = 127.0.0.1:6379\nIdle = 3\n", "[redis]\nHost = CACHE:2\nIdle = 3\n"],
  ["app.env", "REDIS_ADDRESS=0.0.0.0:6379", "REDIS_ADDRESS=CACHE:2"],
  ["app.toml", '[etcd]\nhosts = [\n  "a:2379",\n] # all\n', '[etcd]\nhosts = ["e1:3","e2:3"] # all\n'],
  ["app.json", '{ "redis": { "addr": "r:6379", "db": 1 } }', '{ "redis": { "addr": "CACHE:2", "db": 1 } }'],
])("rewrites %s in its own format", async (name, text, expected) => {
  const { files } = await guess({ ...serving(`load("./conf/${name}")`), [`conf/${name}`]: text });
  expect(files).toEqual({ [`conf/${name}`]: expected });
});

it("takes the operations from its Swagger document", async () => {
  const document = { swagger: "2.0", paths: { "/flags": { get: { responses: {} } } } };
  const { workloads } = await guess({ ...serving(""), "docs/swagger.json": document });
  expect(workloads[0].openapi).toBe("./docs/swagger.json");
});

it("reaches a server on localhost", async () => {
  expect((await guess(serving('host := "127.0.0.1"'))).exposesLocalhost).toBe(true);
  expect((await guess(serving('dbHost := "127.0.0.1"'))).exposesLocalhost).toBeUndefined();
});

it.each([
  [serving('etcd("127.0.0.1:2379")', ETCD), /to do,make the program read ETCD_ENDPOINTS; main\.go:8 /],
  [serving(""), /unsure,no port/],
  [serving("", MYSQL, '"github.com/jackc/pgx/v5"'), /unsure,db may also be mariadb/],
  [{ ...serving(""), "cmd/admin/main.go": serving("")["main.go"] }, /unsure,\., \.\/cmd\/admin all serve/],
  [serving('root.AddCommand(&cobra.Command{Use: "serve"})'), /unsure,.* serve was taken/],
  [serving('os.ReadFile("config.yaml")'), /to do,.*config\.yaml/],
  [{ ...serving(""), "package.json": { scripts: { start: "node a.js" } } }, /unsure,.*also a server in Node/],
])("says what it does not know of project %#", async (files, note) => {
  expect((await guess(files)).all).toMatch(note);
});

it("gives MariaDB the migrations that are written for it", async () => {
  const migrations = { "db/migrations/postgres/1.up.sql": "", "db/migrations/mysql/1.up.sql": "" };
  const { services } = await guess({ ...serving("", MYSQL), ...migrations });
  expect(services.db).toEqual({ use: "mariadb", migrations: ["db/migrations/mysql"] });
});

it("knows a function that reads the environment by its body", async () => {
  const files = serving(
    'option("STORE", "localhost:2379")\noption("BIND_ADDR", ":9090")\nlabel("ETCD_NAME")',
    ETCD,
  );
  const reader =
    "func label(name string) {}\nfunc option(name, usual string) string {\n\treturn os.Getenv(name)\n}\n";
  const { env, services } = await guess({ ...files, "main.go": files["main.go"] + reader });
  expect([Object.keys(env).sort(), services.app.ports]).toEqual([["BIND_ADDR", "STORE"], [9090]]);
});
