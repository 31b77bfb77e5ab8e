/* The TCP connections of one listener's clients: how many there may be, and
 * which are closed.
 *
 * All programs of a machine share its address, and all clients of a proxy do;
 * one that leaks connections must not lock out the others. So a new connection
 * beyond a limit is let in, and the one that has waited longest without a
 * request is closed for it. Where none waits, a few more have room; after them
 * requests are refused.
 *
 * Thread: any. Functions of one client take NULL: it works, but unwatched. */
#pragma once

#include <stdbool.h>
#include <sys/socket.h>

#include "base/err.h"
#include "server/http/accounts.h"
#include "server/http/server.h"

struct client;
struct clients;

/* `api` is borrowed. ERR_NOMEM */
ERR_RESULT enum err clients_new(struct api *api, struct clients **out);
void clients_free(struct clients *cs); /* when none is left; may be NULL */

/* With false, end all connections, and each one that begins from now on. */
void clients_admit(struct clients *cs, bool admits);

/* A connection begins and ends. NULL: out of memory. */
struct client *clients_add(struct clients *cs, int fd,
                           const struct sockaddr *from);
void clients_remove(struct client *p);
struct api *client_api(const struct client *p); /* not of NULL */

/* [http] See api_client_is_own(). The result is kept for the connection. */
bool client_is_own(struct client *p, struct accounts *accounts);

/* Steps of a client: the first line of a request has come; all headers have (false:
 * there is no room for it); more of an upload is to come, or not; the call is
 * over. */
void client_has_target(struct client *p);
bool client_has_headers(struct client *p);
void client_takes_body(struct client *p, bool takes);
void client_waits(struct client *p);

/* False if the latest call has ended, which spares a search of all calls. */
bool client_may_have_call(const struct client *p);

/* A client without a login counts as idle until its body is complete, which the next
 * client_has_headers() reports. Otherwise one byte a minute would hold a connection. */
void client_owes_body(struct client *p);

/* Close those that take too long to send a request, and uploads of clients that
 * have gone. To be called every second or so. */
void clients_sweep(struct clients *cs);

/* See api_watch_login() and api_check_logins(). */
void client_watch_login(struct client *p, const struct addr *listen,
                        const struct caller *who);
void clients_check_logins(struct clients *cs);
