// Replies with the name of its node, and with the replies of those members of the store that it reaches.
const { NAME, PORT, MEMBERS, USES } = process.env;

// A caller keeps using one member.
if (MEMBERS) setInterval(() => reached(MEMBERS.split(",").at(USES), ""), 200);

async function reached(members, query) {
  const replies = members.split(",").map((url) =>
    fetch(`${url}/?${query}`, { signal: AbortSignal.timeout(query ? 3_000 : 1_500) })
      .then((response) => response.json())
      .catch(() => []),
  );
  return (await Promise.all(replies)).flat();
}

require("node:http")
  .createServer(async (request, response) => {
    // A caller passes the addresses on, so that each member also tries the other members.
    const given = request.url.split("?")[1];
    const reaches = MEMBERS ? await reached(MEMBERS, MEMBERS) : given && (await reached(given, ""));
    response.setHeader("content-type", "application/json").end(JSON.stringify({ name: NAME, reaches }));
  })
  .listen(PORT);
