#include "server/nat/websocket.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <wslay/wslay.h>

#include "base/base64.h"
#include "base/minmax.h"
#include "base/rng.h"
#include "crypto/sha1.h"

#define HEAD_MAX 8192
#define FRAME_HEAD_MAX 14
#define NONCE_LEN 16
#define ACCEPT_GUID "258EAFA5-E914-47DA-95CA-C5AB0DC85B11" /* RFC 6455, 1.3 */
#define PADDED_SIZE(bytes) (((bytes) + 2) / 3 * 4 + 1)

struct websocket {
    void (*deliver)(struct slice message, void *arg);
    void *arg;
    wslay_event_context_ptr wslay;
    char accept[PADDED_SIZE(SHA1_LEN)]; /* the expected Sec-WebSocket-Accept */
    char head[HEAD_MAX + 1];            /* of the response */
    size_t head_len;
    bool is_upgraded;
    struct slice input; /* during websocket_receive() */
    /* libwslay would allocate for each fragment, however small, so they are joined here. */
    struct buf message;
    bool is_control;  /* the current frame is not a part of `message` */
    enum err failure; /* of a callback */
    struct buf output;
};

/* ---- the upgrade ----------------------------------------------------------*/

/* Base64 with the standard alphabet and padding. */
static void format_padded(const void *bytes, size_t len, char *out)
{
    size_t end = base64_format(bytes, len, out);

    for (size_t i = 0; i < end; i++)
        if (out[i] == '-' || out[i] == '_')
            out[i] = out[i] == '-' ? '+' : '/';
    while (end % 4 != 0)
        out[end++] = '=';
    out[end] = '\0';
}

static enum err put_upgrade(struct websocket *ws,
                            const struct websocket_config *cfg)
{
    char key[PADDED_SIZE(NONCE_LEN)], hashed[sizeof key + sizeof ACCEPT_GUID];
    uint8_t nonce[NONCE_LEN], digest[SHA1_LEN];
    enum err e;

    rng_bytes(nonce, sizeof nonce);
    format_padded(nonce, sizeof nonce, key);
    snprintf(hashed, sizeof hashed, "%s" ACCEPT_GUID, key);
    e = sha1_bytes(hashed, strlen(hashed), digest);
    if (e != ERR_OK)
        return e;
    format_padded(digest, sizeof digest, ws->accept);
    e = buf_printf(&ws->output,
                   "GET %s HTTP/1.1\r\n"
                   "Host: %.*s\r\n"
                   "User-Agent: firn/" FIRN_VERSION "\r\n"
                   "Connection: Upgrade\r\n"
                   "Upgrade: websocket\r\n"
                   "Sec-WebSocket-Version: 13\r\n"
                   "Sec-WebSocket-Key: %s\r\n"
                   "Sec-WebSocket-Protocol: %s\r\n",
                   cfg->path, (int)cfg->authority.len,
                   (const char *)cfg->authority.ptr, key, cfg->protocols);
    if (e == ERR_OK && *cfg->token != '\0')
        e = buf_printf(&ws->output, "Authorization: Bearer %s\r\n", cfg->token);
    return e == ERR_OK ? buf_printf(&ws->output, "\r\n") : e;
}

static bool has_accept(const struct websocket *ws)
{
    static const char name[] = "\r\nSec-WebSocket-Accept:";
    const char *value = strcasestr(ws->head, name);
    size_t len = strlen(ws->accept);

    if (value == NULL)
        return false;
    value += strlen(name);
    value += strspn(value, " \t");
    return strcspn(value, " \t\r") == len &&
           memcmp(value, ws->accept, len) == 0;
}

static enum err check_upgrade(struct websocket *ws, struct errmsg *em)
{
    const char *status = ws->head + strlen("HTTP/1.1 ");

    if (strncmp(ws->head, "HTTP/1.", 7) != 0 ||
        strspn(status, "0123456789") != 3) {
        err_set(em, "does not respond with HTTP");
        return ERR_PROTO;
    }
    if (strncmp(status, "101", 3) != 0) {
        err_set(em, "refuses the WebSocket (HTTP %.3s)", status);
        return ERR_REFUSED;
    }
    ws->is_upgraded = has_accept(ws);
    if (ws->is_upgraded)
        return ERR_OK;
    err_set(em, "sent a wrong Sec-WebSocket-Accept");
    return ERR_PROTO;
}

static enum err receive_head(struct websocket *ws, struct errmsg *em)
{
    while (ws->input.len > 0) {
        if (ws->head_len == HEAD_MAX) {
            err_set(em, "sent an HTTP header of more than %d bytes", HEAD_MAX);
            return ERR_TOO_LARGE;
        }
        ws->head[ws->head_len++] = (char)*ws->input.ptr++;
        ws->input.len--;
        if (ws->head_len >= 4 &&
            memcmp(ws->head + ws->head_len - 4, "\r\n\r\n", 4) == 0)
            return check_upgrade(ws, em);
    }
    return ERR_OK;
}

/* ---- callbacks of libwslay ------------------------------------------------*/

static ssize_t take_input(wslay_event_context_ptr wslay, uint8_t *out,
                          size_t cap, int flags, void *arg)
{
    struct websocket *ws = arg;
    size_t len = (size_t)min_u64(cap, ws->input.len);

    if (len == 0) {
        wslay_event_set_error(wslay, WSLAY_ERR_WOULDBLOCK);
        return -1;
    }
    memcpy(out, ws->input.ptr, len);
    ws->input = (struct slice){ws->input.ptr + len, ws->input.len - len};
    return (ssize_t)len;
}

static ssize_t add_output(wslay_event_context_ptr wslay, const uint8_t *bytes,
                          size_t len, int flags, void *arg)
{
    struct websocket *ws = arg;

    if (buf_add(&ws->output, bytes, len) == ERR_OK)
        return (ssize_t)len;
    ws->failure = ERR_LIMIT;
    wslay_event_set_error(wslay, WSLAY_ERR_CALLBACK_FAILURE);
    return -1;
}

static int make_mask(wslay_event_context_ptr wslay, uint8_t *out, size_t len,
                     void *arg)
{
    rng_bytes(out, len);
    return 0;
}

static void on_frame_start(wslay_event_context_ptr wslay,
                           const struct wslay_event_on_frame_recv_start_arg *f,
                           void *arg)
{
    struct websocket *ws = arg;

    ws->is_control = wslay_is_ctrl_frame(f->opcode);
    if (ws->failure != ERR_OK || ws->is_control)
        return;
    if (f->opcode == WSLAY_TEXT_FRAME)
        ws->failure = ERR_PROTO;
    else if (f->payload_length > ws->message.max - ws->message.len)
        ws->failure = ERR_TOO_LARGE;
}

static void on_frame_chunk(wslay_event_context_ptr wslay,
                           const struct wslay_event_on_frame_recv_chunk_arg *c,
                           void *arg)
{
    struct websocket *ws = arg;

    if (ws->failure == ERR_OK && !ws->is_control && c->data_length > 0)
        ws->failure = buf_add(&ws->message, c->data, c->data_length);
}

static void on_message_end(wslay_event_context_ptr wslay,
                           const struct wslay_event_on_msg_recv_arg *m,
                           void *arg)
{
    struct websocket *ws = arg;

    if (ws->failure != ERR_OK)
        return;
    if (m->opcode == WSLAY_CONNECTION_CLOSE) {
        ws->failure = ERR_CLOSED;
    } else if (m->opcode == WSLAY_BINARY_FRAME) {
        ws->deliver((struct slice){ws->message.ptr, ws->message.len}, ws->arg);
        ws->message.len = 0;
    }
}

/* ---- messages -------------------------------------------------------------*/

static const char *describe_failure(enum err e)
{
    switch (e) {
    case ERR_CLOSED:
        return "closed the connection";
    case ERR_TOO_LARGE:
        return "sent a message that is too large";
    case ERR_LIMIT:
        return "does not read the responses to its pings";
    case ERR_PROTO:
        return "sent an invalid WebSocket frame";
    default:
        return "cannot be read: out of memory";
    }
}

enum err websocket_receive(struct websocket *ws, struct slice bytes,
                           struct errmsg *em)
{
    enum err e;
    int rc;

    ws->input = bytes;
    e = ws->is_upgraded ? ERR_OK : receive_head(ws, em);
    if (e != ERR_OK || !ws->is_upgraded)
        return e;
    rc = wslay_event_recv(ws->wslay);
    if (rc == 0)
        rc = wslay_event_send(ws->wslay); /* pongs, or a close frame */
    if (ws->failure == ERR_OK && (rc != 0 || !wslay_event_want_read(ws->wslay)))
        ws->failure = rc == WSLAY_ERR_NOMEM ? ERR_NOMEM : ERR_PROTO;
    if (ws->failure != ERR_OK)
        err_set(em, "%s", describe_failure(ws->failure));
    return ws->failure;
}

enum err websocket_send(struct websocket *ws, struct slice message)
{
    struct wslay_event_msg m = {WSLAY_BINARY_FRAME, message.ptr, message.len};
    enum err e = buf_reserve(&ws->output, FRAME_HEAD_MAX + message.len);

    assert(ws->is_upgraded);
    if (e == ERR_OK && (wslay_event_queue_msg(ws->wslay, &m) != 0 ||
                        wslay_event_send(ws->wslay) != 0))
        return ERR_CLOSED;
    return e;
}

struct buf *websocket_output(struct websocket *ws)
{
    return &ws->output;
}

enum err websocket_new(const struct websocket_config *cfg,
                       struct websocket **out)
{
    static const struct wslay_event_callbacks callbacks = {
        .recv_callback = take_input,
        .send_callback = add_output,
        .genmask_callback = make_mask,
        .on_frame_recv_start_callback = on_frame_start,
        .on_frame_recv_chunk_callback = on_frame_chunk,
        .on_msg_recv_callback = on_message_end};
    struct websocket *ws = calloc(1, sizeof *ws);
    enum err e;

    if (ws == NULL ||
        wslay_event_context_client_init(&ws->wslay, &callbacks, ws) != 0) {
        free(ws);
        return ERR_NOMEM;
    }
    wslay_event_config_set_no_buffering(ws->wslay, 1);
    ws->deliver = cfg->message;
    ws->arg = cfg->arg;
    buf_init(&ws->message, cfg->message_max);
    buf_init(&ws->output, WEBSOCKET_OUTPUT_MAX);
    e = put_upgrade(ws, cfg);
    if (e != ERR_OK) {
        websocket_free(ws);
        return e;
    }
    *out = ws;
    return ERR_OK;
}

void websocket_free(struct websocket *ws)
{
    if (ws == NULL)
        return;
    wslay_event_context_free(ws->wslay);
    buf_clear(&ws->message);
    buf_clear(&ws->output);
    free(ws);
}
