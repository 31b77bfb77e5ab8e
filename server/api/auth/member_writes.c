#include "server/api/auth/member_writes.h"

#include <string.h>

#include "server/daemon.h"
#include "server/http/reply.h"
#include "server/http/routes.h"
#include "server/http/server.h"

#define ALLOWED MEMBER_WRITE_ALLOWED
#define DENIED MEMBER_WRITE_DENIED

/* Routes that acl_check() never lets a member forward have no row. */
static const struct {
    const char *operation;
    enum member_write decision;
} decisions[] = {
    /* An import runs decompressors and qemu-img on bytes that the caller chooses. */
    {"importFile", DENIED},
    {"importImage", DENIED},
    /* The node would examine a path that the caller chooses. */
    {"registerOverlay", DENIED},

    /* The catalogue verifies the result, and a full member can write the entries anyway. */
    {"putImage", ALLOWED},
    {"patchImage", ALLOWED},
    {"deriveImage", ALLOWED},
    {"deleteImage", ALLOWED},
    {"deleteOldImages", ALLOWED},
    {"createImageUpload", ALLOWED},
    {"continueImageUpload", ALLOWED},
    {"deleteImageUpload", ALLOWED},
    {"openImage", ALLOWED},
    {"closeImage", ALLOWED},
    {"putImagePlacement", ALLOWED},
    {"deleteImagePlacement", ALLOWED},
    {"putImageRollout", ALLOWED},
    {"patchImageRollout", ALLOWED},
    {"deleteImageRollout", ALLOWED},
    {"unregisterOverlay", ALLOWED},

    /* Blobs are stored by hash. The tags of images and configurations are reserved. */
    {"addBlob", ALLOWED},
    {"putBlob", ALLOWED},
    {"putBlobVerified", ALLOWED},
    {"addBlobBatch", ALLOWED},
    {"deleteBlob", ALLOWED},
    {"verifyBlob", ALLOWED},
    {"createUpload", ALLOWED},
    {"continueUpload", ALLOWED},
    {"deleteUpload", ALLOWED},
    {"addCollection", ALLOWED},
    {"putCollection", ALLOWED},
    {"putTag", ALLOWED},
    {"deleteTag", ALLOWED},
    {"deleteShare", ALLOWED},
    {"pruneStorage", ALLOWED},
    {"startTransfer", ALLOWED},
    {"patchTransfer", ALLOWED},
    {"cancelTransfer", ALLOWED},

    /* The keys below firn/ are reserved, and the system documents need the scope admin. */
    {"putKey", ALLOWED},
    {"deleteKey", ALLOWED},
    {"renewKey", ALLOWED},
    {"deleteKeys", ALLOWED},
    {"transactKeys", ALLOWED},
    {"createDoc", ALLOWED},
    {"joinDoc", ALLOWED},
    {"deleteDoc", ALLOWED},
    {"shareDoc", ALLOWED},
    {"writeDocEntries", ALLOWED},
    {"putDocValue", ALLOWED},
    {"deleteDocValue", ALLOWED},
    {"syncDoc", ALLOWED},
    {"putDocPolicy", ALLOWED},
    {"addAuthor", ALLOWED},

    /* At worst these delay updates, as shared settings can too. The handlers refuse bans. */
    {"startP2p", ALLOWED},
    {"addPeer", ALLOWED},
    {"deletePeer", ALLOWED},
    {"pingPeer", ALLOWED},
    {"banPeer", ALLOWED},
    {"unbanPeer", ALLOWED},
    {"testConnection", ALLOWED},
    {"testBandwidth", ALLOWED},
    {"putBandwidthBytes", ALLOWED},
    {"patchLimits", ALLOWED},
    {"putSchedules", ALLOWED},
};

enum member_write member_write_of(const struct route *r)
{
    for (size_t i = 0; i < sizeof decisions / sizeof *decisions; i++)
        if (strcmp(decisions[i].operation, r->id) == 0)
            return decisions[i].decision;
    return MEMBER_WRITE_UNLISTED;
}

bool call_check_member_write(struct call *c)
{
    const struct node *n = c->daemon->node;

    if (!c->is_forwarded || n->trust.publishers.len == 0 ||
        !route_is_write(c->route) || member_write_of(c->route) == ALLOWED)
        return true;
    atomic_fetch_add(&api_stats(c->api)->refused, 1);
    reply_problem(c, PROBLEM_ONLY_HERE,
                  "%s has trust.publishers, so it does not accept this "
                  "request through another node.",
                  n->name);
    return false;
}
