#include "discovery/pkarr.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "discovery/discovery_int.h"

#define HEADER_LEN 12
#define ANSWERS_AT 7 /* the low byte of the number of answers */

static void append(struct dht_item *item, const void *bytes, size_t len)
{
    assert(len <= sizeof item->value - item->len);
    memcpy(item->value + item->len, bytes, len);
    item->len += len;
}

static void append_byte(struct dht_item *item, size_t value)
{
    append(item, &(uint8_t){(uint8_t)value}, 1);
}

/* A label, or a string of a TXT record. */
static void append_string(struct dht_item *item, const char *text)
{
    append_byte(item, strlen(text));
    append(item, text, strlen(text));
}

static void append_record(struct dht_item *item, const struct node_id *id,
                          const char *key, const char *value)
{
    static const uint8_t first_name[] = {0xc0, HEADER_LEN};
    /* Type TXT, class IN, a time to live of 30 seconds, the high byte of the length. */
    static const uint8_t record[] = {0, 16, 0, 1, 0, 0, 0, 30, 0};
    char z32[NODE_ID_BASE32_SIZE], text[UINT8_MAX];

    if (snprintf(text, sizeof text, "%s=%s", key, value) >= (int)sizeof text)
        return;
    if (item->value[ANSWERS_AT]++ == 0) {
        node_id_zbase32(id, z32);
        append_string(item, "_iroh");
        append_string(item, z32);
        append_string(item, "");
    } else {
        append(item, first_name, sizeof first_name);
    }
    append(item, record, sizeof record);
    append_byte(item, 1 + strlen(text));
    append_string(item, text);
}

void pkarr_write(const struct node_id *id, const struct addr *addrs, size_t len,
                 const char *relay, struct dht_item *item)
{
    /* A response that contains only answers. */
    static const uint8_t header[HEADER_LEN] = {[2] = 0x80};
    char addr[ADDR_TEXT_SIZE];

    assert(len <= PKARR_MAX_ADDRS);
    item->len = 0;
    append(item, header, sizeof header);
    if (*relay != '\0')
        append_record(item, id, "relay", relay);
    for (size_t i = 0; i < len; i++) {
        addr_format(&addrs[i], addr);
        append_record(item, id, "addr", addr);
    }
}

static void read_string(const uint8_t *text, size_t len, void *arg)
{
    (void)!txt_read(arg, text, len);
}

enum err pkarr_read(const struct dht_item *item, struct txt *out)
{
    uint32_t ttl_s;

    txt_init(out);
    return dns_answer_txt(item->value, item->len, read_string, out, &ttl_s);
}
