/** What `init` makes of start scripts and Procfiles whose servers are installed on the PATH. */
// biome-ignore-all lint/suspicious/noTemplateCurlyInString: the texts are shell scripts
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { CommandLine } from "../../cli/testing/command-line.ts";
import { folder } from "../../project/testing/folder.ts";

const CONFIG = "faultline.config.mjs";
const CALM = "run --faults none --duration 1s --rate 10 --seed 1 --shrink-budget 0";
const README = "curl -X PUT -d 1 http://127.0.0.1/kv/a\ncurl http://127.0.0.1/kv/a\n";

const commands = new CommandLine();
afterAll(() => commands.close());

const write = (home, files) => {
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(path.endsWith("/") ? join(home, path) : dirname(join(home, path)), { recursive: true });
    if (!path.endsWith("/")) writeFileSync(join(home, path), text, { mode: 0o755 });
  }
};
const bin = folder().home;
write(bin, {
  kvd: `#!/bin/sh\nexec ${process.execPath} ${import.meta.dirname}/testdata/kvd.cjs "$@"\n`,
  // "idd PORT" has a random id, which it also writes to a file. "idd PORT FIRST ID" starts only with the id of FIRST.
  idd: `#!/usr/bin/perl
use IO::Socket::INET;
if ($ARGV[0] eq "ask") {
  my (undef, $port, @words) = @ARGV;
  my $peer = IO::Socket::INET->new("127.0.0.1:$port") or die $!;
  print $peer "@words\\n";
  print my $reply = <$peer>;
  exit($reply =~ /^no/ ? 1 : 0);
}
my ($port, $first, $token) = @ARGV;
exit 1 if $first && system "idd", "ask", $first, "join", $token;
my $id = join "", map { $ENV{SHORT} ? chr 65 + rand 26 : int rand 10 } 1..$ENV{SHORT} || 20;
open my $file, ">", "id$port"; print $file $id; close $file;
my $server = IO::Socket::INET->new(LocalAddr => "127.0.0.1:$port", Listen => 9, ReuseAddr => 1) or die $!;
$SIG{PIPE} = "IGNORE";
while (my $client = $server->accept) {
  sysread $client, my $request, 999;
  print $client $request eq "id\\n" ? "id=$id\\n" : $request eq "join $id\\n" ? "yes\\n" : "no\\n";
}`,
  // It puts itself into the background, and replies as a store with RESP does.
  respd: `#!/usr/bin/perl
use IO::Socket::INET;
my $server = IO::Socket::INET->new(LocalAddr => "127.0.0.1:$ARGV[0]", Listen => 9, ReuseAddr => 1) or die $!;
exit if fork;
$SIG{PIPE} = "IGNORE";
while (my $client = $server->accept) {
  sysread $client, my $request, 999;
  my ($verb, $key, $value) = grep { !/^[*\\$]/ } split "\\r\\n", $request;
  $data{$key} = $value if $verb eq "SET";
  print $client $verb eq "PING" ? "+PONG\\r\\n" : $verb eq "SET" ? "+OK\\r\\n" : $verb ne "GET" ? "-ERR\\r\\n"
    : exists $data{$key} ? "\\$" . length($data{$key}) . "\\r\\n$data{$key}\\r\\n" : "\\$-1\\r\\n";
}`,
});

function projectWith(files) {
  const { home } = folder();
  write(home, {
    "package.json": '{ "devDependencies": { "faultline": "npm:@example/faultline" } }',
    ...files,
  });
  return {
    home,
    config: () => readFileSync(join(home, CONFIG), "utf8"),
    async run(line, status = 0) {
      const env = { PATH: `${bin}:${process.env.PATH}` };
      const { code, out, err } = await commands.run(line.split(" "), { cwd: home, env });
      expect(code, out + err).toBe(status);
      return out + err;
    },
  };
}

const configured = projectWith({
  "README.md": README,
  Procfile: [1, 2, 3].map((id) => `s${id}: ./node.sh ${id}\n`).join(""),
  "node.sh": "#!/bin/sh\nexec kvd s$1.hcl\n",
  ...Object.fromEntries([1, 2, 3].map((id) => [`s${id}.hcl`, `127.0.0.1:${3 + id}646 127.0.0.1:4646`])),
});
it("takes the ports that the nodes open, and leaves a script its PATH", async () => {
  const output = await configured.run("init store");
  expect(output).toContain("at port 4646, 5646, 6646");
  expect(output).not.toContain("--place docker");
  expect(await configured.run(CALM)).toMatch(/^VALID/m);
});

const looping = projectWith({
  "README.md": README,
  "start.sh": `#!/bin/bash
set -eu
export LOCKED=1
rm -rf run
for i in 1 2 3; do
  mkdir -p run/$i
  cat >run/$i/conf <<END
own = 127.0.0.$i:$((7000 + 1))
END
  echo "first = 127.0.0.1:7001 # of $PWD" >>run/$i/conf
  (cd run/$i && exec kvd conf) >n$i.log 2>&1 &
  sleep 1
done
echo sesame | kvd open 127.0.0.3:7001
wait`,
});
it("makes nodes of the servers that a loop starts, with their files, their order and the command that follows", async () => {
  expect(await looping.run("init")).toMatch(
    /the 3 servers that start.sh started, at port 7001\n.*PUT \/kv\/<key> wrote/s,
  );
  const config = looping.config();
  expect(config.match(/own = .*/g)).toEqual([1, 2, 3].map((id) => `own = 127.0.0.${id}:7001`));
  expect(config).toContain('startsAfter: ["n2"]');
  expect(config).not.toContain(looping.home);
  expect(existsSync(join(looping.home, "run"))).toBe(false);
  expect(await looping.run(CALM)).toMatch(/^VALID/m);
});

const daemons = projectWith({
  "cluster.sh": "for port in 7001 7002 7003; do sudo -u nobody respd $port; done",
});
it("follows daemons, and writes a client for their protocol that runs only once it is filled in", async () => {
  expect(await daemons.run("init")).toContain("has opened 7001 (RESP)");
  expect(await daemons.run(CALM, 254)).toContain("lines marked FILL IN");
  const filled = daemons.config().replace(/fillIn\("\w+"\), \/\/ FILL IN.*as in: (.*)/g, "$1,");
  write(daemons.home, { "filled.mjs": filled });
  // The three servers share nothing.
  expect(await daemons.run(`${CALM} --config filled.mjs`, 1)).toMatch(/^INVALID/m);
  const alone = "run --config filled.mjs --nodes 1 --duration 2s --rate 10 --seed 1";
  expect(await daemons.run(`${alone} --faults none`)).toMatch(/^VALID/m);
  expect(await daemons.run(`${alone} --faults none --place processes`, 254)).toContain(
    "daemonizes works only",
  );
});

const joining = projectWith({
  Procfile: `${[1, 2, 3].map((id) => `n${id}: mkdir d${id} && respd 700${id}\n`).join("")}hello: sleep 1; echo up\n`,
});
it("tells the servers of a Procfile from its other lines and steps", async () => {
  expect(await joining.run("init")).toContain(
    "the 3 servers that the Procfile started, at port 7001, 7002, 7003",
  );
  // The lines run at once, so a node may also get the folders that no server has used.
  const [, , second] = joining.config().split(/^ {2}\{/m);
  expect(second).toMatch(/\["mkdir", "-p", "d2"\].*command: \["respd", "7002"\]/s);
});

const lame = projectWith({ "start.sh": "respd 7001; su nobody -c 'respd 7002'; respd 7002 again" });
it("loses no server that fails to start", async () => {
  expect(await lame.run("init")).toMatch(/the 3 servers.*may be missing.*Address already in use/s);
});

const broken = projectWith({ "start.sh": "for i in 1 2 3; do no-such-server $i & done; wait" });
it("writes no example project beside a script that starts nothing", async () => {
  expect(await broken.run("init", 254)).toMatch(/started no server.*no-such-server: command not found/s);
  expect(existsSync(join(broken.home, "suite.yaml"))).toBe(false);
});

const asking = projectWith({
  "start.sh": `idd 7001 & sleep 1
first=$(idd ask 7001 id | cut -d= -f2)
idd 7002 7001 $first & sleep 1
idd ask 7002 join "$(idd ask 7002 id | cut -d= -f2)"
wait`,
});
it("reads the ids of running servers again in each run", async () => {
  expect(await asking.run("init store")).not.toContain("does not run yet");
  expect(asking.config()).not.toMatch(/\d{20}/);
});

const peeking = projectWith({ "start.sh": "idd 7001 & sleep 1; idd 7002 7001 $(cat id7001) & wait" });
it("leaves an id to fill in if only the machine of another node has it", async () => {
  expect(await peeking.run("init store")).toContain("takes a value from cat id7001");
  expect(peeking.config()).not.toMatch(/\d{20}/);
  expect(await peeking.run(CALM, 254)).toContain("cannot get the value of cat id7001");
});

const JOINING = {
  "a short id": `export SHORT=2; idd 7001 & sleep 1
idd 7002 7001 $(idd ask 7001 id | cut -d= -f2) &`,
  "an id that the shell reads from a file": `idd 7001 & sleep 1
idd ask 7001 id | cut -d= -f2 >first; read id <first; idd 7002 7001 $id &`,
  "a key that a program picks from a stored response": `idd 7001 & idd 7002 & sleep 1
idd ask 7002 id >reply; key=$(cut -d= -f2 reply); idd ask 7002 join $key`,
  "an id from a client that shares a file with all servers": `for i in 1 2; do perl -e 'open F, ">>ocsp"; exec @ARGV' idd 700$i & done
sleep 1; idd ask 7002 join $(perl -e 'open F, ">>ocsp"; exec @ARGV' idd ask 7002 id | cut -d= -f2)`,
  "an id that is picked from a variable, and passed on in a file": `idd 7001 & idd 7002 & sleep 1
reply=$(idd ask 7002 id); echo "join $(echo $reply | cut -d= -f2)" >request
perl -e 'open F, "request"; exec "idd", "ask", 7002, split " ", <F>'`,
};
for (const [what, script] of Object.entries(JOINING)) {
  const project = projectWith({ "start.sh": `${script}\nwait` });
  it(`reads again ${what}`, async () => {
    const output = await project.run("init store");
    expect(output).toMatch(/[Ee]ach run repeats/);
    // The trial has another seed than the script, and so other ids.
    expect(output).not.toMatch(/does not run yet|cannot read again|could not see/);
    expect(project.config()).toContain("$(cat .value-");
    expect(project.config()).not.toMatch(/\d{20}|PATH=/);
  });
}

const LEFT_OPEN = {
  "cat id7001": "read id <id7001; idd 7002 7001 $id",
  "idd ask 7001 id": "reply=$(idd ask 7001 id); idd 7002 7001 ${reply#id=}",
};
for (const [line, script] of Object.entries(LEFT_OPEN)) {
  const project = projectWith({ "start.sh": `export SHORT=2; idd 7001 & sleep 1; ${script} & wait` });
  it(`leaves a short id to fill in that the shell takes from ${line}`, async () => {
    expect(await project.run("init store")).toContain(`takes a value from ${line},`);
    expect(project.config()).toMatch(/command: \["idd", "7002", "7001", `\$\{fillIn\(/);
  });
}

const unsealing = projectWith({
  "start.sh": "idd 7001 & idd 7002 & sleep 1; idd ask 7002 join $(cat id7002); wait",
});
it("does not try a request whose value is left to fill in", async () => {
  const output = await unsealing.run("init store");
  expect(output).toMatch(/has opened 7001/);
  expect(output).toContain("could not be tried without");
  expect(output).not.toContain("fails its setup");
});

const copying = projectWith({
  "start.sh": `idd 7001 & sleep 1; cat id7001 >first
perl -e 'open F, "first"; exec "idd", 7002, 7001, <F>' & wait`,
});
it("leaves an id to fill in that a redirection has copied", async () => {
  expect(await copying.run("init store")).toContain("takes a value from cat id7001");
  expect(copying.config()).not.toMatch(/\d{20}/);
});

const computing = projectWith({
  "start.sh": "idd 7001 & sleep 1; id=$(idd ask 7001 id | cut -c4-9); respd 7002 $((1$id + 1)); wait",
});
it("says so if it cannot follow a value", async () => {
  expect(await computing.run("init store")).toMatch(/Unsure:.*reads the output of idd ask 7001 id \| cut/s);
});

const secretive = projectWith({
  "start.sh": `mkdir keys
dd if=/dev/urandom of=keys/shared bs=32 count=1
for i in 1 2; do
  dd if=/dev/urandom of=keys/own$i bs=32 count=1
  perl -e 'open F, $_ or die for splice @ARGV, 0, 2; exec @ARGV' keys/shared keys/own$i respd 700$i $(hostname):7002 $(hostname -I)
done`,
});
it("gives all nodes the same generated secret, and a host name by which they find each other", async () => {
  const output = await secretive.run("init store");
  expect(output).toContain("has a copy of keys/shared, so");
  expect(output).not.toContain("does not run yet");
  const config = secretive.config();
  const copies = config.match(/"keys\/shared", "[\w+/]{43}="/g);
  expect(copies).toEqual([copies[0], copies[0]]);
  expect(config.match(/of=keys\/\w+/g)).toEqual(["of=keys/own1", "of=keys/own2"]);
  expect(config.match(/\w+:7002/g)).toEqual(["localhost:7002", "localhost:7002"]);
  expect(config).toContain('"localhost:7002", "127.0.0.1"');
});

const bulky = projectWith({
  "start.sh": `perl -e 'open R, "/dev/urandom"; read R, $_, 300000; open F, ">big"; print F; chmod 0600, "big"; symlink "big", "link"'
head -c 300000 /dev/urandom >redirected
for i in 1 2; do
  perl -e '-s $_ == 300000 && open F, $_ or die for splice @ARGV, 0, 2; exec @ARGV' link redirected respd 700$i
done`,
});
it("names the generated files that are too large for a definition", async () => {
  const output = await bulky.run("init store");
  expect(output).toMatch(/To do:.*each node generates its own/s);
  expect(output).toMatch(/writes redirected, which is too large/);
});

const SERVERS = "respd 7001; respd 7002";
const marked = projectWith({
  "data/": "",
  done: "",
  "start.sh": `[ -d data ] || mkdir data; [ -f done ] || touch done; ${SERVERS}`,
});
it("names the untracked paths whose presence has made a script skip steps", async () => {
  expect(await marked.run("init store")).toMatch(/Unsure:.*found data, done, which Git does not track/s);
});

const scanning = projectWith({
  "db/1": "x",
  "start.sh": `respd 7001; perl -e 'for (<db/*>) { open F, $_ } open F, ">db/2"; exec @ARGV' respd 7002`,
});
it("takes what a server reads in its own folder for old data", async () => {
  expect(await scanning.run("init store", 254)).toContain("an earlier start: db/1.");
});

const fed = projectWith({
  "start.sh": `[ -f VERSION ] && [ -d conf ] || exit 1; mkdir -p logs; cd logs; ${SERVERS}`,
  VERSION: "",
  "conf/": "",
  "logs/": "",
});
it("takes no input of a script for old data", async () => {
  expect(await fed.run("init store")).toContain("the 2 servers that start.sh started");
});

const used = projectWith({
  "start.sh": `for i in 1 2; do [ -e id700$i ] || touch made$i; idd 700$i & done
sleep 1; [ -e .joined ] || idd ask 7001 id`,
  id7001: "1",
  ".joined": "",
});
it("refuses the data of an earlier start, which makes a script skip steps", async () => {
  expect(await used.run("init store", 254)).toContain("an earlier start: id7001.");
  for (const file of ["id7001", ".joined"]) rmSync(join(used.home, file));
  await used.run("init store");
  expect(used.config()).toMatch(/"touch", "made1".*"ask", "7001"/s);
});

const started = projectWith({
  Procfile: [1, 2, 3].map((id) => `s${id}: ./node.sh 700${id}\n`).join(""),
  "node.sh": "#!/bin/sh\n[ -e id$1 ] || touch made$1\nexec idd $1\n",
  id7002: "1",
});
it("refuses the data of an earlier start for plain commands too", async () => {
  expect(await started.run("init store", 254)).toContain("an earlier start: id7002.");
});

const branching = projectWith({
  "start.sh": "idd 7001 & sleep 1\nif idd ask 7001 join 1; then respd 7002; else respd 7003; fi",
});
it("says that the definition repeats one branch of a request's exit code", async () => {
  expect(await branching.run("init store")).toMatch(/Unsure:.*branches on the exit code of idd ask/s);
});

const companion = projectWith({
  "start.sh": `idd 7001 & idd 7002 & sleep 1
perl -MIO::Socket::INET -e 'IO::Socket::INET->new("127.0.0.1:7001"); sleep' & wait`,
});
it("advises commands for a program that keeps running without a port", async () => {
  expect(await companion.run("init store")).toMatch(/did not end .* with commands/);
});
