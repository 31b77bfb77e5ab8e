/* Apart from config.c, so that the client can read a settings file without linking the node. */
#include <string.h>

#include "server/config/config.h"

enum err config_init(struct config *c)
{
    memset(c, 0, sizeof *c);
    quic_config_defaults(&c->quic);
    peers_config_defaults(&c->peers);
    transfers_config_defaults(&c->transfers);
    return config_set_defaults(c);
}
