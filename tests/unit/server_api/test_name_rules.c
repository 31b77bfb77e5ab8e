#include "server/api/auth/name_rules.h"

#include <stdio.h>
#include <string.h>

#include "server/api/routes.h"
#include "test.h"

/* The routes that no name rule allows. Add a new route here, or set `.rule` in its row. */
static const char closed[] =
    " "
    "getDashboard getAsset getOpenapi getLivez getReadyz getVersion "
    "getMetrics getPrometheusTargets getMemberMetrics getNode startP2p "
    "getApiIndex getBootstrap "
    "stopP2p getConfig getEvents listBlobs addBlob putBlob getBlob "
    "putBlobVerified deleteBlob getBlobStatus getBlobDescriptor verifyBlob "
    "getBlobTicket listUploads createUpload getUpload continueUpload "
    "deleteUpload getBlobBatch addBlobBatch getBlobProviders getProviders "
    "listFiles getFile putFile deleteFile "
    "getBlobFile getFileHolds listFolderEntries listShares "
    "deleteShare "
    "resolve getUploadBase "
    "listCollections addCollection putCollection getCollection "
    "getCollectionFile listPeers addPeer getPeer deletePeer pingPeer banPeer "
    "unbanPeer getDiscovery getTopology getLogs getLogShipping getDiag "
    "listFindings getDiagTasks getDiagErrors getDiagServices testConnection "
    "testBandwidth "
    "getBandwidthBytes putBandwidthBytes getLimits patchLimits getSchedules "
    "putSchedules getHistory getStorage getCache "
    "pruneStorage listSharedSettings listSites "
    "changeSharedSettings recoverKeys listTags getTagContent getTagFile "
    "getTag putTag deleteTag listDocs createDoc joinDoc getDoc deleteDoc "
    "shareDoc listDocEntries writeDocEntries getDocValue putDocValue "
    "deleteDocValue getDocEvents getDocSync syncDoc getDocPolicy putDocPolicy "
    "listAuthors addAuthor getAuthor listTransfers startTransfer importFile "
    "getTransferStats getTransfer patchTransfer cancelTransfer "
    "getTransferEvents listTokens addToken deleteToken getCluster newCluster "
    "leaveCluster joinCluster removeMember getDrain startDrain endDrain "
    "demoteMember changeMemberLabels putNodeStatus "
    "listCredentials revokeCredentials renewCredential "
    "listInvitations addInvitation deleteInvitation getAccess setAccess "
    "withdrawTicket getAudit listNodes getFromNode postToNode putToNode "
    "patchAtNode deleteFromNode listServices getService putService "
    "deleteService getFromService postToService putToService patchAtService "
    "deleteFromService getSession login logout addLoginLink redeemLoginLink "
    "getRemote enableRemote disableRemote listUsers getUser putUser "
    "deleteUser ";

TEST(name_rules, each_route_has_a_decision)
{
    for (size_t i = 0; i < routes.len; i++) {
        const struct route *r = &routes.at[i];
        char word[80];
        bool is_closed;

        snprintf(word, sizeof word, " %s ", r->id);
        is_closed = strstr(closed, word) != NULL;
        if (is_closed != (r->rule == RULE_NEVER))
            CHECK_STR(r->id, "a route with exactly one decision");
    }
}

TEST(name_rules, the_checked_argument_is_a_name_or_a_key)
{
    for (size_t i = 0; i < routes.len; i++) {
        const struct route *r = &routes.at[i];
        const char *first = strchr(r->path, '{');

        if (r->rule == RULE_BY_PATH)
            CHECK(first != NULL && (strncmp(first, "{name}", 6) == 0 ||
                                    strcmp(first, "{*key}") == 0));
    }
}
