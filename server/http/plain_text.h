/* The response to an unencrypted request at a TLS listener.
 *
 * Thread: the HTTP thread of the connection. */
#pragma once

#include <microhttpd.h>

/* If the first byte of the new TLS connection `conn` begins an HTTP method, respond with status 400
 * and advice instead of failing the handshake. The request is neither parsed nor served. */
void plain_text_detect(struct MHD_Connection *conn);
