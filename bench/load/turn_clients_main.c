/* raftogram-turn-clients: pairs of clients that send each other voice packets through a relay. */
#include "base/clock.h"
#include "bench/load/turn.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <time.h>

constexpr size_t CLIENTS_MAX = 1000;
constexpr size_t PAYLOAD_BYTES = 100; /* Opus at 32 kbit/s, in SRTP */
constexpr size_t PACKET_BYTES = 4 + PAYLOAD_BYTES;
constexpr uint64_t INTERVAL_NS = 20 * NS_PER_MS;
constexpr uint64_t DRAIN_NS = 100 * NS_PER_MS;

static const char usage[] =
    "usage: raftogram-turn-clients udp|tcp HOST:PORT SECONDS\n"
    "\n"
    "Reads up to 1000 lines \"USERNAME PASSWORD\" from standard input, and then \"end\". Each two\n"
    "are a call through the TURN server. It prints \"ready\", and every client sends its peer 50\n"
    "packets a second. It then prints a JSON object, and disconnects when its input ends.\n"
    "bench/suite/calls.py drives it.\n";

struct client {
    struct turn turn;
    uint8_t packet[PACKET_BYTES]; /* a ChannelData message, which differs between clients */
    uint64_t received_bytes;
};

static struct client clients[CLIENTS_MAX];

[[noreturn]] static void fail(size_t number, const char *what, int code)
{
    (void)fprintf(stderr, "raftogram-turn-clients: client %zu: %s (%d)\n", number, what, code);
    exit(1); /* NOLINT(concurrency-mt-unsafe): there is one thread */
}

static size_t read_credentials(void)
{
    char line[2 * (TURN_TEXT_BYTES_MAX + 2)];
    size_t count = 0;
    while (fgets(line, sizeof(line), stdin) != NULL && count < CLIENTS_MAX &&
           sscanf(line, "%255s %255s", clients[count].turn.username,
                  clients[count].turn.password) == 2) {
        count++;
    }
    return count;
}

static void connect_all(size_t count, const char *address, bool is_stream)
{
    for (size_t i = 0; i < count; i++) {
        const int code = turn_open(&clients[i].turn, address, is_stream);
        if (code != 0) {
            fail(i, "Allocate failed", code);
        }
    }
    for (size_t i = 0; i < count; i++) {
        const int code = turn_bind_channel(&clients[i].turn, &clients[i ^ 1].turn);
        if (code != 0) {
            fail(i, "ChannelBind failed", code);
        }
        memcpy(clients[i].packet, (uint8_t[]){TURN_CHANNEL >> 8, 0, 0, PAYLOAD_BYTES, 0x80}, 5);
        store_u64(clients[i].packet + 8, i);
    }
}

/* Reads what has arrived, which must be copies of the peer's packet. */
static void drain(size_t number)
{
    struct client *client = &clients[number];
    const uint8_t *expected = clients[number ^ 1].packet;
    uint8_t data[16 * PACKET_BYTES];
    for (ssize_t size; (size = recv(client->turn.fd, data, sizeof(data), MSG_DONTWAIT)) > 0;) {
        for (ssize_t i = 0; i < size; i++) {
            if (data[i] != expected[client->received_bytes++ % PACKET_BYTES]) {
                fail(number, "received what its peer has not sent", data[i]);
            }
        }
    }
}

static void sleep_until(uint64_t due_ns)
{
    const struct timespec due = {(time_t)(due_ns / NS_PER_S), (long)(due_ns % NS_PER_S)};
    (void)clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &due, NULL);
}

/* The packets are evenly spaced, because a burst would let the server handle many in one wake-up.
 * Returns their number. */
static uint64_t talk(size_t count, double seconds)
{
    const uint64_t total = (uint64_t)(seconds * (double)NS_PER_S) / INTERVAL_NS * count;
    const uint64_t begin_ns = clock_monotonic_ns(clock_system());
    for (uint64_t sent = 0; sent < total; sent++) {
        const struct client *client = &clients[sent % count];
        sleep_until(begin_ns + (sent * INTERVAL_NS / count));
        drain(sent % count);
        if (send(client->turn.fd, client->packet, PACKET_BYTES, MSG_NOSIGNAL) !=
            (ssize_t)PACKET_BYTES) {
            fail(sent % count, "cannot send", -1);
        }
    }
    sleep_until(clock_monotonic_ns(clock_system()) + DRAIN_NS);
    return total;
}

int main(int argc, char **argv)
{
    const bool is_stream = argc == 4 && strcmp(argv[1], "tcp") == 0;
    const bool has_transport = is_stream || (argc == 4 && strcmp(argv[1], "udp") == 0);
    const double seconds = has_transport ? strtod(argv[3], NULL) : 0;
    /* An allocation's permission lasts 300 s, and nothing refreshes it. */
    const size_t count = seconds > 0 && seconds < 300 ? read_credentials() : 0;
    if (count == 0 || count % 2 != 0) {
        (void)fputs(usage, stderr);
        return 2;
    }
    connect_all(count, argv[2], is_stream);
    puts("ready");
    (void)fflush(stdout);

    const uint64_t sent = talk(count, seconds);
    uint64_t received = 0;
    for (size_t i = 0; i < count; i++) {
        drain(i);
        received += clients[i].received_bytes / PACKET_BYTES;
    }
    printf("{\"sent\":%" PRIu64 ",\"received\":%" PRIu64 "}\n", sent, received);
    (void)fflush(stdout);

    while (getchar() != EOF) {
    }
    for (size_t i = 0; i < count; i++) {
        turn_close(&clients[i].turn);
    }
    return 0;
}
