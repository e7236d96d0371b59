// A key-value server on libraft, the Raft library of dqlite, with the library's disk and TCP code for libuv.
// faultline.config.ts lists its requests. A read is an entry of the log, just as a write is.
//
// Usage: libraft ID LISTEN DIRECTORY SNAPSHOT_ENTRIES TRAILING_ENTRIES HOST...
#include <raft.h>
#include <raft/uv.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <uv.h>

#define CLIENT_PORT 8100
#define PEER_PORT 8200
#define FIRST_HOST 6

static struct raft raft;
static char **hosts;
static raft_id host_count;
static bool has_started;

static void exit_if(int error, const char *reason) {
  if (error == 0) return;
  fprintf(stderr, "cannot start: %s (error %d)\n", reason, error);
  exit(1);
}

// The result is valid until the next call. The library copies it.
static const char *address_of(raft_id id) {
  static char address[300];
  snprintf(address, sizeof address, "%s:%d", hosts[id - 1], PEER_PORT);
  return address;
}

// The state machine

// A row of the table, and also a command of the log. A command with an empty value is a read.
struct row {
  char key[32], value[32];
};

// A snapshot is a copy of this block. The digest depends on every command so far, and on their order.
static struct table {
  uint32_t digest, count;
  struct row rows[];
} *table;

static size_t table_size(uint32_t count) { return sizeof *table + count * sizeof(struct row); }

static int apply_command(struct raft_fsm *fsm, const struct raft_buffer *entry, void **result) {
  const struct row *command = entry->base;
  const unsigned char *bytes = entry->base;
  for (size_t i = 0; i < entry->len; i++) table->digest = (table->digest ^ bytes[i]) * 16777619; // FNV-1a
  uint32_t i = 0;
  while (i < table->count && strcmp(table->rows[i].key, command->key) != 0) i++;
  if (command->value[0] != '\0') {
    if (i == table->count) table = realloc(table, table_size(table->count + 1)), table->count++;
    table->rows[i] = *command;
  }
  *result = i < table->count ? table->rows[i].value : "";
  return 0;
}

static int take_snapshot(struct raft_fsm *fsm, struct raft_buffer *parts[], unsigned *part_count) {
  struct raft_buffer *part = raft_malloc(sizeof *part);
  part->len = table_size(table->count);
  part->base = raft_malloc(part->len);
  memcpy(part->base, table, part->len);
  *parts = part;
  *part_count = 1;
  fprintf(stderr, "began a snapshot at entry %llu\n", raft_last_applied(&raft));
  return 0;
}

static int restore_snapshot(struct raft_fsm *fsm, struct raft_buffer *snapshot) {
  table = realloc(table, snapshot->len);
  memcpy(table, snapshot->base, snapshot->len);
  raft_free(snapshot->base);
  fprintf(stderr, has_started ? "installed the leader's snapshot\n" : "loaded its own snapshot\n");
  return 0;
}

// The library logs nothing, so the server logs the events that the library's calls show.

static struct raft_io library_io;

static int truncate_and_log(struct raft_io *io, raft_index index) {
  fprintf(stderr, "truncates its log from entry %llu\n", index);
  return library_io.truncate(io, index);
}

static int send_and_log(struct raft_io *io, struct raft_io_send *request, const struct raft_message *message, raft_io_send_cb done) {
  if (message->type == RAFT_IO_INSTALL_SNAPSHOT) fprintf(stderr, "sends a snapshot to n%llu\n", message->server_id);
  return library_io.send(io, request, message, done);
}

static void log_role(uv_check_t *handle) {
  static int logged = RAFT_UNAVAILABLE;
  int role = raft_state(&raft);
  if (role == logged) return;
  logged = role;
  const char *name = role == RAFT_LEADER ? "leader" : role == RAFT_CANDIDATE ? "candidate" : role == RAFT_FOLLOWER ? "follower" : "unavailable";
  fprintf(stderr, "became %s in term %llu\n", name, raft.current_term);
}

// HTTP. Requests have no body. A connection is not read while its request is open, so it cannot be freed meanwhile.

struct connection {
  uv_tcp_t socket;
  uv_write_t write;
  struct raft_apply apply;
  struct raft_change change;
  struct raft_transfer transfer;
  raft_id member;
  size_t received;
  char request[4096], response[512];
};

static void read_request(struct connection *connection);

static void free_connection(uv_handle_t *socket) { free(socket->data); }

static void hang_up(struct connection *connection) { uv_close((uv_handle_t *)&connection->socket, free_connection); }

static void on_written(uv_write_t *write, int error) { (error ? hang_up : read_request)(write->data); }

static void respond(struct connection *connection, int status, const char *json) {
  const char *format = "HTTP/1.1 %d \r\nContent-Type: application/json\r\nContent-Length: %zu\r\n\r\n%s";
  int length = snprintf(connection->response, sizeof connection->response, format, status, strlen(json), json);
  uv_buf_t buffer = uv_buf_init(connection->response, length);
  if (uv_write(&connection->write, (uv_stream_t *)&connection->socket, &buffer, 1, on_written)) hang_up(connection);
}

static void respond_error(struct connection *connection, int status, int error) {
  char json[200];
  snprintf(json, sizeof json, "{\"error\":\"%s\"}", raft_strerror(error));
  respond(connection, status, json);
}

static void on_applied(struct raft_apply *request, int error, void *value) {
  if (error) return respond_error(request->data, 504, error);
  char json[64];
  snprintf(json, sizeof json, "{\"value\":\"%s\"}", (const char *)value);
  respond(request->data, 200, json);
}

static void on_changed(struct raft_change *request, int error) {
  if (error) respond_error(request->data, 504, error);
  else respond(request->data, 200, "{}");
}

// The library adds a node as a spare, which needs a second change to become a voter.
static void on_added(struct raft_change *request, int error) {
  struct connection *connection = request->data;
  if (error == 0) error = raft_assign(&raft, request, connection->member, RAFT_VOTER, on_changed);
  if (error) on_changed(request, error == RAFT_BADROLE ? 0 : error);
}

// The library also calls this function when it gives a transfer up.
static void on_transferred(struct raft_transfer *request) {
  struct connection *connection = request->data;
  raft_id leader;
  const char *address;
  raft_leader(&raft, &leader, &address);
  if (leader == connection->member) respond(connection, 200, "{}");
  else respond(connection, 504, "{\"error\":\"the transfer has not completed\"}");
}

static int propose(struct connection *connection, const struct row *command) {
  struct raft_buffer entry = {.base = raft_malloc(sizeof *command), .len = sizeof *command};
  memcpy(entry.base, command, entry.len);
  int error = raft_apply(&raft, &connection->apply, &entry, 1, on_applied);
  if (error == RAFT_NOTLEADER) raft_free(entry.base);
  return error;
}

static void route_request(struct connection *connection) {
  char route[16] = "", json[100];
  struct row words = {0};
  sscanf(connection->request, "%*s /%15[^/ ]/%31[^/ ]/%31[^/ ]", route, words.key, words.value);
  raft_id member = connection->member = strtoull(words.key, NULL, 10);
  bool is_host = member >= 1 && member <= host_count;
  int error = 0;
  if (strcmp(route, "kv") == 0) {
    error = propose(connection, &words);
  } else if (strcmp(route, "status") == 0) {
    respond(connection, 200, raft_state(&raft) == RAFT_LEADER ? "{\"leads\":true}" : "{\"leads\":false}");
  } else if (strcmp(route, "state") == 0) {
    snprintf(json, sizeof json, "{\"position\":%llu,\"digest\":%u}", raft_last_applied(&raft), table->digest);
    respond(connection, 200, json);
  } else if (is_host && strcmp(route, "transfer") == 0) {
    error = raft_transfer(&raft, &connection->transfer, member, on_transferred);
  } else if (is_host && strcmp(route, "add") == 0) {
    error = raft_add(&raft, &connection->change, member, address_of(member), on_added);
    if (error == RAFT_DUPLICATEID) return on_added(&connection->change, 0);
  } else if (is_host && strcmp(route, "remove") == 0) {
    error = raft_remove(&raft, &connection->change, member, on_changed);
    if (error == RAFT_BADID) return on_changed(&connection->change, 0);
  } else {
    respond(connection, 404, "{\"error\":\"there is no such request\"}");
  }
  // The library returns RAFT_NOTLEADER before it appends anything.
  if (error) respond_error(connection, error == RAFT_NOTLEADER ? 503 : 504, error);
}

static void lend_buffer(uv_handle_t *socket, size_t suggested, uv_buf_t *buffer) {
  struct connection *connection = socket->data;
  buffer->base = connection->request + connection->received;
  buffer->len = sizeof connection->request - connection->received - 1;
}

static void on_read(uv_stream_t *socket, ssize_t length, const uv_buf_t *buffer) {
  struct connection *connection = socket->data;
  if (length < 0) return hang_up(connection);
  connection->received += length;
  connection->request[connection->received] = '\0';
  if (strstr(connection->request, "\r\n\r\n") == NULL) return;
  uv_read_stop(socket);
  route_request(connection);
}

static void read_request(struct connection *connection) {
  connection->received = 0;
  if (uv_read_start((uv_stream_t *)&connection->socket, lend_buffer, on_read)) hang_up(connection);
}

static void on_connection(uv_stream_t *listener, int error) {
  if (error) return;
  struct connection *connection = calloc(1, sizeof *connection);
  uv_tcp_init(listener->loop, &connection->socket);
  connection->socket.data = connection->write.data = connection;
  connection->apply.data = connection->change.data = connection->transfer.data = connection;
  (uv_accept(listener, (uv_stream_t *)&connection->socket) ? hang_up : read_request)(connection);
}

static void start_raft(uv_loop_t *loop, raft_id id, const char *directory, unsigned snapshot_entries, unsigned trailing_entries) {
  static struct raft_uv_transport transport;
  static struct raft_io io;
  static struct raft_fsm fsm = {.version = 1, .apply = apply_command, .snapshot = take_snapshot, .restore = restore_snapshot};
  exit_if(raft_uv_tcp_init(&transport, loop), "no transport");
  exit_if(raft_uv_init(&io, loop, directory, &transport), io.errmsg);
  // The library allocates whole segments in advance, and its own size of 8 MiB would slow every run down.
  raft_uv_set_segment_size(&io, 64 * 1024);
  library_io = io;
  io.truncate = truncate_and_log;
  io.send = send_and_log;
  exit_if(raft_init(&raft, &io, &fsm, id, address_of(id)), raft.errmsg);

  struct raft_configuration founders;
  raft_configuration_init(&founders);
  for (raft_id each = 1; each <= host_count; each++)
    exit_if(raft_configuration_add(&founders, each, address_of(each), RAFT_VOTER), "a host is given twice");
  int error = raft_bootstrap(&raft, &founders);
  exit_if(error == RAFT_CANTBOOTSTRAP ? 0 : error, io.errmsg);
  raft_configuration_close(&founders);

  raft_set_snapshot_threshold(&raft, snapshot_entries);
  raft_set_snapshot_trailing(&raft, trailing_entries);
  // Without pre-votes, a node that was removed would disturb the others with its elections.
  raft_set_pre_vote(&raft, true);
  exit_if(raft_start(&raft), raft.errmsg);
  has_started = true;
}

int main(int argc, char *argv[]) {
  exit_if(argc <= FIRST_HOST, "the arguments are ID LISTEN DIRECTORY SNAPSHOT_ENTRIES TRAILING_ENTRIES HOST...");
  hosts = argv + FIRST_HOST;
  host_count = argc - FIRST_HOST;
  table = calloc(1, table_size(0));
  signal(SIGPIPE, SIG_IGN);
  uv_loop_t *loop = uv_default_loop();
  start_raft(loop, atoi(argv[1]), argv[3], atoi(argv[4]), atoi(argv[5]));

  uv_check_t after_each_poll;
  uv_check_init(loop, &after_each_poll);
  uv_check_start(&after_each_poll, log_role);

  uv_tcp_t listener;
  struct sockaddr_in address;
  uv_tcp_init(loop, &listener);
  exit_if(uv_ip4_addr(argv[2], CLIENT_PORT, &address), "LISTEN is no IPv4 address");
  exit_if(uv_tcp_bind(&listener, (struct sockaddr *)&address, 0), "cannot bind the port for clients");
  exit_if(uv_listen((uv_stream_t *)&listener, SOMAXCONN, on_connection), "cannot listen for clients");
  return uv_run(loop, UV_RUN_DEFAULT);
}
