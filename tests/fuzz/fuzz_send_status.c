/* links: firn_blobs */
#include <stdlib.h>

#include "blobs/send_status.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len);

/* Whatever is accepted as a Status response is within the limits, and means the same when
 * written and read again. */
int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len)
{
    struct send_status s, again;
    struct buf b;

    if (send_status_read(bytes, len, &s) != ERR_OK)
        return 0;
    if (s.cause >= SEND_CAUSES || s.limit.scope >= LIMIT_SCOPES ||
        s.limit.bytes_per_s > BUCKET_MAX_RATE || s.loss_ppm > SEND_STATUS_PPM ||
        (s.cause == SEND_LIMIT) != (s.limit.bytes_per_s > 0))
        abort();
    buf_init(&b, SEND_STATUS_MAX);
    if (send_status_write(&b, &s) != ERR_OK ||
        send_status_read(b.ptr, b.len, &again) != ERR_OK ||
        again.cause != s.cause || again.limit.scope != s.limit.scope ||
        again.limit.bytes_per_s != s.limit.bytes_per_s ||
        again.loss_ppm != s.loss_ppm)
        abort();
    buf_clear(&b);
    return 0;
}
