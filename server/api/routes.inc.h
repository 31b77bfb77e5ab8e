/* The REST API: one row for each operation in openapi/openapi.yaml, with the same id.
 * A test compares the two. Included by routes.h and routes.c, which define ROUTE().
 *
 *     ROUTE(method, path, operationId, query parameters, body, scope, handler, ...)
 *
 * The handler is followed by the optional fields of struct route (server/http/routes.h), which say
 * how name rules, forwarded writes, consumers and the names of nodes are treated.
 *
 * ROUTE_IF() has the same arguments, and declares a write that evaluates If-Match and
 * If-None-Match (server/http/condition.h). Any other write refuses those headers.
 *
 * The first matching row wins, so a literal path must precede a path with {...} that
 * also matches. CONTRIBUTING.md explains how to add a route. */
ROUTE("GET", "/", "getDashboard", "node", BODY_NONE, SCOPE_NONE,
      handle_dashboard)
ROUTE("GET", "/assets/{file}", "getAsset", "", BODY_NONE, SCOPE_NONE,
      handle_asset)
ROUTE("GET", "/openapi.json", "getOpenapi", "", BODY_NONE, SCOPE_NONE,
      handle_openapi)
ROUTE("GET", V1, "getApiIndex", "", BODY_NONE, SCOPE_NONE, handle_api_index)
ROUTE("GET", "/livez", "getLivez", "verbose exclude", BODY_NONE, SCOPE_NONE,
      handle_livez)
ROUTE("GET", "/readyz", "getReadyz", "verbose exclude", BODY_NONE, SCOPE_NONE,
      handle_readyz)
ROUTE("GET", "/version", "getVersion", "", BODY_NONE, SCOPE_NONE,
      handle_version)
ROUTE("GET", "/metrics", "getMetrics", "", BODY_NONE, SCOPE_METRICS_READ,
      handle_metrics)
ROUTE("GET", "/prometheus/targets", "getPrometheusTargets", "", BODY_NONE,
      SCOPE_METRICS_READ, handle_prometheus_targets, .shows_fleet = true)
ROUTE("GET", "/prometheus/metrics/{id}", "getMemberMetrics", "", BODY_NONE,
      SCOPE_METRICS_READ, handle_prometheus_metrics,
      .consumer_cannot = "call other nodes", .consumer_may_name_self = true,
      .node = {NODE_IN_PATH, NAMES_OF_MEMBERS, NULL})

ROUTE("GET", V1 "/node", "getNode", "", BODY_NONE, SCOPE_NODE_READ, handle_node)
ROUTE("PUT", V1 "/node/status", "putNodeStatus", "", BODY_UPLOAD,
      SCOPE_DOCS_WRITE, handle_node_status_put, .forwarded = WRITE_ALLOWED)
ROUTE("GET", V1 "/bootstrap", "getBootstrap", "", BODY_NONE, SCOPE_NONE,
      handle_bootstrap)
ROUTE("POST", V1 "/p2p/start", "startP2p", "", BODY_NONE, SCOPE_NODE_WRITE,
      handle_p2p_start, .forwarded = WRITE_ALLOWED)
ROUTE("POST", V1 "/p2p/stop", "stopP2p", "", BODY_NONE, SCOPE_NODE_WRITE,
      handle_p2p_stop)
ROUTE("GET", V1 "/config", "getConfig", "cursor limit", BODY_NONE,
      SCOPE_NODE_READ, handle_config)
ROUTE("GET", V1 "/events", "getEvents", "types since wait status", BODY_NONE,
      SCOPE_NODE_READ, handle_events)

/* Forwarded writes: blobs are stored by hash. The tags of images and configurations are reserved. */
ROUTE("GET", V1 "/blobs", "listBlobs", "cursor limit state tag q sort order",
      BODY_NONE, SCOPE_BLOBS_READ, handle_blob_list)
ROUTE("POST", V1 "/blobs", "addBlob", "tag name name_b64 keep", BODY_UPLOAD,
      SCOPE_BLOBS_WRITE, handle_upload, .forwarded = WRITE_ALLOWED)
ROUTE("PUT", V1 "/blobs", "putBlob", "tag name name_b64 keep", BODY_UPLOAD,
      SCOPE_BLOBS_WRITE, handle_upload, .forwarded = WRITE_ALLOWED)
ROUTE("GET", V1 "/blobs/{hash}", "getBlob", "download fetch follow timeout",
      BODY_NONE, SCOPE_BLOBS_READ, handle_blob_get)
ROUTE("PUT", V1 "/blobs/{hash}", "putBlobVerified", "tag name name_b64 keep",
      BODY_UPLOAD, SCOPE_BLOBS_WRITE, handle_upload, .forwarded = WRITE_ALLOWED)
ROUTE("DELETE", V1 "/blobs/{hash}", "deleteBlob", "force name", BODY_NONE,
      SCOPE_BLOBS_WRITE, handle_blob_delete, .forwarded = WRITE_ALLOWED)
ROUTE("GET", V1 "/blobs/{hash}/status", "getBlobStatus", "", BODY_NONE,
      SCOPE_BLOBS_READ, handle_blob_status)
ROUTE("GET", V1 "/blobs/{hash}/descriptor", "getBlobDescriptor", "", BODY_NONE,
      SCOPE_BLOBS_READ, handle_blob_descriptor)
/* A client with a rule reads these options before it sends a disk. They concern no object. */
ROUTE("GET", V1 "/upload-options", "getUploadOptions", "channel", BODY_NONE,
      SCOPE_BLOBS_WRITE, handle_upload_options, .rule = RULE_BY_HANDLER,
      .rule_scopes = SCOPE_IMAGES_WRITE)
ROUTE("GET", V1 "/upload-base", "getUploadBase", "path tag allocated sample",
      BODY_NONE, SCOPE_BLOBS_READ, handle_upload_base)
ROUTE("POST", V1 "/blobs/{hash}/verify", "verifyBlob", "", BODY_NONE,
      SCOPE_BLOBS_WRITE, handle_blob_verify, .forwarded = WRITE_ALLOWED)
ROUTE("GET", V1 "/blobs/{hash}/ticket", "getBlobTicket",
      "format sequence expires named open file files_b64", BODY_NONE,
      SCOPE_BLOBS_READ, handle_blob_ticket)

ROUTE("GET", V1 "/uploads", "listUploads", "cursor limit", BODY_NONE,
      SCOPE_BLOBS_WRITE, handle_tus_list)
ROUTE("POST", V1 "/uploads", "createUpload",
      "tag name name_b64 keep hash allocated", BODY_NONE, SCOPE_BLOBS_WRITE,
      handle_tus_create, .forwarded = WRITE_ALLOWED)
ROUTE("GET", V1 "/uploads/{id}", "getUpload", "", BODY_NONE, SCOPE_BLOBS_WRITE,
      handle_tus_get)
ROUTE("PATCH", V1 "/uploads/{id}", "continueUpload", "", BODY_STREAM,
      SCOPE_BLOBS_WRITE, handle_tus_patch, .forwarded = WRITE_ALLOWED)
ROUTE("DELETE", V1 "/uploads/{id}", "deleteUpload", "", BODY_NONE,
      SCOPE_BLOBS_WRITE, handle_tus_delete, .forwarded = WRITE_ALLOWED)
/* Rules: the routes without an image's name reach only the caller's own uploads. */
ROUTE("GET", V1 "/image-uploads", "listImageUploads", "cursor limit", BODY_NONE,
      SCOPE_IMAGES_WRITE, handle_tus_list, .rule = RULE_BY_HANDLER)
ROUTE("POST", V1 "/image-uploads", "createImageUpload",
      "image version format os arch description labels hash allocated "
      "signature_b64",
      BODY_NONE, SCOPE_IMAGES_WRITE, handle_tus_create, .rule = RULE_BY_HANDLER,
      .forwarded = WRITE_ALLOWED, .consumer_cannot = "change images")
ROUTE("GET", V1 "/image-uploads/{id}", "getImageUpload", "", BODY_NONE,
      SCOPE_IMAGES_WRITE, handle_tus_get, .rule = RULE_BY_HANDLER)
ROUTE("PATCH", V1 "/image-uploads/{id}", "continueImageUpload", "", BODY_STREAM,
      SCOPE_IMAGES_WRITE, handle_tus_patch, .rule = RULE_BY_HANDLER,
      .forwarded = WRITE_ALLOWED, .consumer_cannot = "change images")
ROUTE("DELETE", V1 "/image-uploads/{id}", "deleteImageUpload", "", BODY_NONE,
      SCOPE_IMAGES_WRITE, handle_tus_delete, .rule = RULE_BY_HANDLER,
      .forwarded = WRITE_ALLOWED)

ROUTE("GET", V1 "/blob-batch", "getBlobBatch", "hashes sizes", BODY_NONE,
      SCOPE_BLOBS_READ, handle_batch_get)
ROUTE("POST", V1 "/blob-batch", "addBlobBatch", "keep", BODY_UPLOAD,
      SCOPE_BLOBS_WRITE, handle_batch_put, .forwarded = WRITE_ALLOWED)

ROUTE("GET", V1 "/blobs/{hash}/providers", "getBlobProviders",
      "timeout cursor limit", BODY_NONE, SCOPE_BLOBS_READ,
      handle_blob_providers)
ROUTE("GET", V1 "/providers", "getProviders", "hashes timeout cursor limit",
      BODY_NONE, SCOPE_BLOBS_READ, handle_providers)

ROUTE("GET", V1 "/files", "listFiles",
      "prefix delimiter q local former here cursor limit sort order state "
      "hashes holders",
      BODY_NONE, SCOPE_BLOBS_READ, handle_file_list)
ROUTE("GET", V1 "/files/{+name}", "getFile",
      "format local owner timeout download unsafe cursor limit q", BODY_NONE,
      SCOPE_BLOBS_READ, handle_file_read,
      .node = {NODE_IN_QUERY, NAMES_OF_MEMBERS, "owner"})
/* Forwarded writes: a file cannot pass for a signed image; see image_hides_blob(). */
ROUTE_IF("PUT", V1 "/files/{+name}", "putFile",
         "format times hash kind mode mtime file_name only_own dry_run wait",
         BODY_UPLOAD, SCOPE_BLOBS_WRITE, handle_file_put,
         .forwarded = WRITE_ALLOWED, .consumer_cannot = "change files")
ROUTE_IF("DELETE", V1 "/files/{+name}", "deleteFile", "only_own", BODY_NONE,
         SCOPE_BLOBS_WRITE, handle_file_delete, .forwarded = WRITE_ALLOWED,
         .consumer_cannot = "change files")
ROUTE("GET", V1 "/blobs/{hash}/file", "getBlobFile", "holders", BODY_NONE,
      SCOPE_BLOBS_READ, handle_file_get)
ROUTE("GET", V1 "/blobs/{hash}/holds", "getFileHolds", "", BODY_NONE,
      SCOPE_BLOBS_READ, handle_file_holds)
ROUTE("GET", V1 "/blobs/{hash}/entries", "listFolderEntries",
      "cursor limit path path_b64 q", BODY_NONE, SCOPE_BLOBS_READ,
      handle_file_entries)
ROUTE("GET", V1 "/shares", "listShares", "content cursor limit", BODY_NONE,
      SCOPE_BLOBS_READ, handle_share_list)
ROUTE_IF("DELETE", V1 "/shares/{id}", "deleteShare", "", BODY_NONE,
         SCOPE_BLOBS_WRITE, handle_share_delete, .forwarded = WRITE_ALLOWED)

ROUTE("GET", V1 "/resolve", "resolve", "what peers", BODY_NONE,
      SCOPE_BLOBS_READ, handle_resolve)
ROUTE("GET", V1 "/collections", "listCollections", "cursor limit", BODY_NONE,
      SCOPE_BLOBS_READ, handle_collection_list)
ROUTE("POST", V1 "/collections", "addCollection", "name name_b64 tag keep",
      BODY_JSON_LARGE, SCOPE_BLOBS_WRITE, handle_collection_add,
      .forwarded = WRITE_ALLOWED)
ROUTE("PUT", V1 "/collections", "putCollection", "name name_b64 tag keep times",
      BODY_STREAM, SCOPE_BLOBS_WRITE, handle_tar_upload,
      .forwarded = WRITE_ALLOWED)
ROUTE("GET", V1 "/collections/{hash}", "getCollection",
      "cursor limit format unsafe", BODY_NONE, SCOPE_BLOBS_READ,
      handle_collection_get)
ROUTE("GET", V1 "/collections/{hash}/{+path}", "getCollectionFile",
      "download fetch timeout", BODY_NONE, SCOPE_BLOBS_READ,
      handle_collection_file)

/* Forwarded writes to peers, tests, limits and schedules: at worst they delay updates, as shared
 * settings can too. The handlers refuse bans. */
ROUTE("GET", V1 "/peers", "listPeers", "state kind sort cursor limit",
      BODY_NONE, SCOPE_NODE_READ, handle_peer_list, .shows_fleet = true)
ROUTE("POST", V1 "/peers", "addPeer", "", BODY_JSON, SCOPE_NODE_WRITE,
      handle_peer_add, .forwarded = WRITE_ALLOWED,
      .node = {NODE_IN_BODY, NAMES_OF_PEERS, "address"})
ROUTE("GET", V1 "/peers/{id}", "getPeer", "", BODY_NONE, SCOPE_NODE_READ,
      handle_peer_get, .node = {NODE_IN_PATH, NAMES_OF_PEERS, NULL},
      .shows_fleet = true)
ROUTE_IF("DELETE", V1 "/peers/{id}", "deletePeer", "", BODY_NONE,
         SCOPE_NODE_WRITE, handle_peer_delete, .forwarded = WRITE_ALLOWED,
         .node = {NODE_IN_PATH, NAMES_OF_PEERS, NULL})
ROUTE("POST", V1 "/peers/{id}/ping", "pingPeer", "", BODY_JSON_OPTIONAL,
      SCOPE_NODE_WRITE, handle_peer_ping, .forwarded = WRITE_ALLOWED,
      .node = {NODE_IN_PATH, NAMES_OF_PEERS, NULL})
ROUTE("POST", V1 "/peers/{id}/ban", "banPeer", "", BODY_NONE, SCOPE_NODE_WRITE,
      handle_peer_ban, .forwarded = WRITE_ALLOWED,
      .node = {NODE_IN_PATH, NAMES_OF_PEERS, NULL})
ROUTE("POST", V1 "/peers/{id}/unban", "unbanPeer", "", BODY_NONE,
      SCOPE_NODE_WRITE, handle_peer_unban, .forwarded = WRITE_ALLOWED,
      .node = {NODE_IN_PATH, NAMES_OF_PEERS, NULL})
ROUTE("GET", V1 "/discovery", "getDiscovery", "", BODY_NONE, SCOPE_NODE_READ,
      handle_discovery)
ROUTE("GET", V1 "/topology", "getTopology", "flows", BODY_NONE, SCOPE_NODE_READ,
      handle_topology, .shows_fleet = true)

ROUTE("GET", V1 "/logs", "getLogs",
      "level subject text since before cursor limit wait node all tail",
      BODY_NONE, SCOPE_NODE_READ, handle_logs)
ROUTE("GET", V1 "/log-shipping", "getLogShipping", "", BODY_NONE,
      SCOPE_NODE_READ, handle_log_shipping)
ROUTE("GET", V1 "/findings", "listFindings", "passed time cursor limit",
      BODY_NONE, SCOPE_NODE_READ, handle_findings, .shows_fleet = true)
ROUTE("GET", V1 "/diag", "getDiag", "download", BODY_NONE, SCOPE_NODE_READ,
      handle_diag, .shows_fleet = true)
ROUTE("GET", V1 "/diag/tasks", "getDiagTasks", "cursor limit", BODY_NONE,
      SCOPE_NODE_READ, handle_diag_tasks)
ROUTE("GET", V1 "/diag/errors", "getDiagErrors", "cursor limit", BODY_NONE,
      SCOPE_NODE_READ, handle_diag_errors)
ROUTE("GET", V1 "/diag/services", "getDiagServices", "cursor limit", BODY_NONE,
      SCOPE_NODE_READ, handle_diag_services)

ROUTE("POST", V1 "/diag/connect-test", "testConnection", "", BODY_JSON,
      SCOPE_NODE_WRITE, handle_connect_test, .forwarded = WRITE_ALLOWED,
      .node = {NODE_IN_BODY, NAMES_OF_PEERS, "peer"})
ROUTE("POST", V1 "/diag/bandwidth-test", "testBandwidth", "", BODY_JSON,
      SCOPE_NODE_WRITE, handle_bandwidth_test, .forwarded = WRITE_ALLOWED,
      .consumer_cannot = "start a bandwidth test")
ROUTE("GET", V1 "/diag/bandwidth-test", "getBandwidthBytes", "seconds",
      BODY_NONE, SCOPE_NODE_READ, handle_bandwidth_get)
ROUTE("PUT", V1 "/diag/bandwidth-test", "putBandwidthBytes", "seconds",
      BODY_UPLOAD, SCOPE_NODE_READ, handle_bandwidth_put,
      .forwarded = WRITE_ALLOWED)

ROUTE("GET", V1 "/limits", "getLimits", "", BODY_NONE, SCOPE_NODE_READ,
      handle_limits_get)
ROUTE_IF("PATCH", V1 "/limits", "patchLimits", "", BODY_JSON, SCOPE_NODE_WRITE,
         handle_limits_patch, .forwarded = WRITE_ALLOWED)
ROUTE("GET", V1 "/schedules", "getSchedules", "", BODY_NONE, SCOPE_NODE_READ,
      handle_schedules_get)
ROUTE_IF("PUT", V1 "/schedules", "putSchedules", "", BODY_JSON,
         SCOPE_NODE_WRITE, handle_schedules_put, .forwarded = WRITE_ALLOWED)

ROUTE("GET", V1 "/history", "getHistory", "span", BODY_NONE, SCOPE_NODE_READ,
      handle_history)
ROUTE("GET", V1 "/storage", "getStorage", "", BODY_NONE, SCOPE_NODE_READ,
      handle_storage)
ROUTE("GET", V1 "/cache", "getCache", "", BODY_NONE, SCOPE_NODE_READ,
      handle_cache, .shows_fleet = true)
ROUTE("POST", V1 "/storage/prune", "pruneStorage", "", BODY_JSON_OPTIONAL,
      SCOPE_BLOBS_WRITE, handle_prune, .forwarded = WRITE_ALLOWED)

/* Forwarded writes: the keys below firn/ are reserved. */
ROUTE("GET", V1 "/cluster/kv", "listKeys", "prefix cursor limit consistency",
      BODY_NONE, SCOPE_DOCS_READ, handle_kv_list, .rule = RULE_BY_HANDLER)
ROUTE("GET", V1 "/cluster/kv/{*key}", "getKey", "consistency", BODY_NONE,
      SCOPE_DOCS_READ, handle_kv_get, .rule = RULE_BY_PATH)
ROUTE_IF("PUT", V1 "/cluster/kv/{*key}", "putKey", "ttl", BODY_UPLOAD,
         SCOPE_DOCS_WRITE, handle_kv_put, .rule = RULE_BY_PATH,
         .forwarded = WRITE_ALLOWED, .consumer_cannot = "change keys")
ROUTE_IF("DELETE", V1 "/cluster/kv/{*key}", "deleteKey", "", BODY_NONE,
         SCOPE_DOCS_WRITE, handle_kv_delete, .rule = RULE_BY_PATH,
         .forwarded = WRITE_ALLOWED, .consumer_cannot = "change keys")
ROUTE_IF("POST", V1 "/cluster/kv/{*key}", "renewKey", "", BODY_NONE,
         SCOPE_DOCS_WRITE, handle_kv_renew, .rule = RULE_BY_PATH,
         .forwarded = WRITE_ALLOWED, .consumer_cannot = "change keys")
ROUTE("DELETE", V1 "/cluster/kv", "deleteKeys", "prefix all", BODY_NONE,
      SCOPE_DOCS_WRITE, handle_kv_delete_prefix, .rule = RULE_BY_HANDLER,
      .forwarded = WRITE_ALLOWED, .consumer_cannot = "change keys")
ROUTE("POST", V1 "/cluster/txn", "transactKeys", "", BODY_JSON_LARGE,
      SCOPE_DOCS_WRITE, handle_kv_txn, .rule = RULE_BY_HANDLER,
      .forwarded = WRITE_ALLOWED, .consumer_cannot = "change keys")
ROUTE("GET", V1 "/cluster/changes", "getKeyChanges",
      "prefix since cursor limit wait status", BODY_NONE, SCOPE_DOCS_READ,
      handle_kv_changes, .rule = RULE_BY_HANDLER)
ROUTE("GET", V1 "/cluster/settings", "listSharedSettings", "cursor limit",
      BODY_NONE, SCOPE_NODE_READ, handle_shared_settings)
ROUTE_IF("PATCH", V1 "/cluster/settings", "changeSharedSettings", "", BODY_JSON,
         SCOPE_ADMIN, handle_shared_settings_change,
         .consumer_cannot = "change shared settings")
ROUTE("POST", V1 "/cluster/recover", "recoverKeys", "force report", BODY_NONE,
      SCOPE_ADMIN, handle_kv_recover, .consumer_cannot = "change keys")
ROUTE("GET", V1 "/cluster/sites", "listSites", "cursor limit", BODY_NONE,
      SCOPE_NODE_READ, handle_sites, .shows_fleet = true)

ROUTE("GET", V1 "/tags", "listTags", "cursor limit", BODY_NONE,
      SCOPE_BLOBS_READ, handle_tag_list)
ROUTE("GET", V1 "/tags/{name}/content", "getTagContent",
      "download fetch follow timeout format unsafe owner", BODY_NONE,
      SCOPE_BLOBS_READ, handle_tag_content,
      .node = {NODE_IN_QUERY, NAMES_OF_PEERS, "owner"})
ROUTE("GET", V1 "/tags/{name}/content/{+path}", "getTagFile",
      "download fetch timeout owner", BODY_NONE, SCOPE_BLOBS_READ,
      handle_tag_content, .node = {NODE_IN_QUERY, NAMES_OF_PEERS, "owner"})
ROUTE("GET", V1 "/tags/{*name}", "getTag", "", BODY_NONE, SCOPE_BLOBS_READ,
      handle_tag_get)
ROUTE_IF("PUT", V1 "/tags/{*name}", "putTag", "keep", BODY_JSON,
         SCOPE_BLOBS_WRITE, handle_tag_put, .forwarded = WRITE_ALLOWED)
ROUTE_IF("DELETE", V1 "/tags/{*name}", "deleteTag", "", BODY_NONE,
         SCOPE_BLOBS_WRITE, handle_tag_delete, .forwarded = WRITE_ALLOWED)

/* Forwarded writes: the catalogue verifies the result, and a full member can write the entries
 * anyway. */
ROUTE("GET", V1 "/images", "listImages",
      "name q os arch format label refused brief cursor limit", BODY_NONE,
      SCOPE_IMAGES_READ, handle_image_list, .rule = RULE_BY_HANDLER,
      .shows_fleet = true)
ROUTE("GET", V1 "/image-history/{name}", "getImageHistory", "", BODY_NONE,
      SCOPE_IMAGES_READ, handle_image_history, .rule = RULE_BY_PATH)
ROUTE_IF("DELETE", V1 "/images/{name}", "deleteOldImages",
         "keep_last dry_run delete_unsigned", BODY_NONE, SCOPE_IMAGES_WRITE,
         handle_image_keep, .rule = RULE_BY_PATH, .forwarded = WRITE_ALLOWED,
         .consumer_cannot = "change images")
ROUTE("GET", V1 "/images/{name}/{version}", "getImage", "channel fallback",
      BODY_NONE, SCOPE_IMAGES_READ, handle_image_get, .rule = RULE_BY_PATH,
      .shows_fleet = true)
ROUTE_IF("PUT", V1 "/images/{name}/{version}", "putImage",
         "format os arch description labels signature_b64", BODY_UPLOAD,
         SCOPE_IMAGES_WRITE, handle_image_put, .rule = RULE_BY_PATH,
         .forwarded = WRITE_ALLOWED, .consumer_cannot = "change images")
ROUTE_IF("PATCH", V1 "/images/{name}/{version}", "patchImage", "", BODY_JSON,
         SCOPE_IMAGES_WRITE, handle_image_patch, .rule = RULE_BY_PATH,
         .forwarded = WRITE_ALLOWED, .consumer_cannot = "change images")
ROUTE_IF("DELETE", V1 "/images/{name}/{version}", "deleteImage",
         "hash force report", BODY_NONE, SCOPE_IMAGES_WRITE,
         handle_image_delete, .rule = RULE_BY_PATH, .forwarded = WRITE_ALLOWED,
         .consumer_cannot = "change images")
ROUTE("GET", V1 "/images/{name}/{version}/disk", "getImageDisk",
      "hash download timeout", BODY_NONE, SCOPE_IMAGES_READ, handle_image_disk,
      .rule = RULE_BY_PATH)
ROUTE_IF("PUT", V1 "/images/{name}/{version}/disk", "putImageDisk",
         "format os arch description labels signature_b64", BODY_UPLOAD,
         SCOPE_IMAGES_WRITE, handle_image_put, .rule = RULE_BY_PATH,
         .forwarded = WRITE_ALLOWED, .consumer_cannot = "change images")
ROUTE("GET", V1 "/images/{name}/{version}/content", "getImageContent",
      "download timeout", BODY_NONE, SCOPE_IMAGES_READ, handle_image_content,
      .rule = RULE_BY_PATH)
ROUTE("GET", V1 "/images/{name}/{version}/zeros", "getImageZeros",
      "hash offset", BODY_NONE, SCOPE_IMAGES_READ, handle_image_zeros,
      .rule = RULE_BY_PATH)
ROUTE("GET", V1 "/images/{name}/{version}/upload-base", "getImageUploadBase",
      "allocated sample", BODY_NONE, SCOPE_IMAGES_READ, handle_image_base,
      .rule = RULE_BY_PATH)
ROUTE("POST", V1 "/images/{name}/{version}/patch", "deriveImage",
      "parent parent_hash", BODY_UPLOAD, SCOPE_IMAGES_WRITE,
      handle_image_derive, .rule = RULE_BY_PATH, .forwarded = WRITE_ALLOWED,
      .consumer_cannot = "change images")
ROUTE("GET", V1 "/images/{name}/{version}/statement", "getImageStatement",
      "hash", BODY_NONE, SCOPE_IMAGES_WRITE, handle_image_statement,
      .rule = RULE_BY_PATH)
ROUTE("PUT", V1 "/images/{name}/{version}/open", "openImage", "hash client",
      BODY_NONE, SCOPE_IMAGES_READ, handle_image_open, .rule = RULE_BY_PATH,
      .forwarded = WRITE_ALLOWED)
ROUTE("DELETE", V1 "/images/{name}/{version}/open", "closeImage", "hash client",
      BODY_NONE, SCOPE_IMAGES_READ, handle_image_close, .rule = RULE_BY_PATH,
      .forwarded = WRITE_ALLOWED)
ROUTE("GET", V1 "/images/{name}/{version}/import", "getImageImport", "id wait",
      BODY_NONE, SCOPE_IMAGES_READ, handle_image_import_get,
      .rule = RULE_BY_PATH)
/* Like importFile, this runs programs on bytes that the caller chooses. */
ROUTE("POST", V1 "/images/{name}/{version}/import", "importImage", "wait",
      BODY_JSON, SCOPE_IMAGES_WRITE, handle_image_import, .rule = RULE_BY_PATH,
      .forwarded = WRITE_DENIED, .consumer_cannot = "change images")
ROUTE("GET", V1 "/images/{name}/{version}/placement", "getImagePlacement",
      "wait", BODY_NONE, SCOPE_IMAGES_READ, handle_placement_get,
      .rule = RULE_BY_PATH, .shows_fleet = true)
ROUTE_IF("PUT", V1 "/images/{name}/{version}/placement", "putImagePlacement",
         "later wait", BODY_JSON, SCOPE_IMAGES_WRITE, handle_placement_put,
         .rule = RULE_BY_PATH, .forwarded = WRITE_ALLOWED,
         .consumer_cannot = "change the placement of replicas")
ROUTE_IF("DELETE", V1 "/images/{name}/{version}/placement",
         "deleteImagePlacement", "auto later", BODY_NONE, SCOPE_IMAGES_WRITE,
         handle_placement_delete, .rule = RULE_BY_PATH,
         .forwarded = WRITE_ALLOWED,
         .consumer_cannot = "change the placement of replicas")

ROUTE("GET", V1 "/images/{name}/{channel}/rollback", "getChannelRollback",
      "from", BODY_NONE, SCOPE_IMAGES_READ, handle_image_rollback_get,
      .rule = RULE_BY_PATH)
ROUTE_IF("POST", V1 "/images/{name}/{channel}/rollback", "rollBackChannel", "",
         BODY_JSON, SCOPE_IMAGES_WRITE, handle_image_rollback,
         .rule = RULE_BY_PATH, .forwarded = WRITE_ALLOWED,
         .consumer_cannot = "change images")

ROUTE("GET", V1 "/rollouts", "listRollouts", "cursor limit", BODY_NONE,
      SCOPE_IMAGES_READ, handle_rollout_list, .rule = RULE_BY_HANDLER,
      .shows_fleet = true)
ROUTE("GET", V1 "/images/{name}/{channel}/rollout", "getImageRollout",
      "version hash allow_offline tolerate wait", BODY_NONE, SCOPE_IMAGES_READ,
      handle_image_rollout_get, .rule = RULE_BY_PATH, .shows_fleet = true)
ROUTE_IF("PUT", V1 "/images/{name}/{channel}/rollout", "putImageRollout",
         "version hash allow_offline tolerate stage_timeout wait", BODY_JSON,
         SCOPE_IMAGES_WRITE, handle_image_rollout_put, .rule = RULE_BY_PATH,
         .forwarded = WRITE_ALLOWED, .consumer_cannot = "change rollouts")
ROUTE_IF("PATCH", V1 "/images/{name}/{channel}/rollout", "patchImageRollout",
         "version hash allow_offline tolerate stage_timeout wait", BODY_JSON,
         SCOPE_IMAGES_WRITE, handle_image_rollout_patch, .rule = RULE_BY_PATH,
         .forwarded = WRITE_ALLOWED, .consumer_cannot = "change rollouts")
ROUTE_IF("DELETE", V1 "/images/{name}/{channel}/rollout", "deleteImageRollout",
         "", BODY_NONE, SCOPE_IMAGES_WRITE, handle_image_rollout_delete,
         .rule = RULE_BY_PATH, .forwarded = WRITE_ALLOWED,
         .consumer_cannot = "change rollouts")
ROUTE("GET", V1 "/images/{name}/{channel}/rollout/events",
      "getImageRolloutEvents",
      "version hash allow_offline tolerate wait status", BODY_NONE,
      SCOPE_IMAGES_READ, handle_image_rollout_events, .rule = RULE_BY_PATH,
      .shows_fleet = true)

/* A client with a rule reads the cluster's id before it makes or checks a signature. */
ROUTE("GET", V1 "/trust", "getTrust", "", BODY_NONE, SCOPE_TRUST_READ,
      handle_trust, .rule = RULE_BY_HANDLER,
      .rule_scopes = SCOPE_IMAGES_READ | SCOPE_CONFIGS_READ)

ROUTE("GET", V1 "/overlays", "listOverlays",
      "name version path doubtful cursor limit", BODY_NONE, SCOPE_IMAGES_READ,
      handle_overlay_list, .rule = RULE_BY_HANDLER)
/* If this were forwarded, the node would examine a path that the caller chooses. */
ROUTE("POST", V1 "/overlays", "registerOverlay", "", BODY_JSON,
      SCOPE_IMAGES_READ, handle_overlay_register, .rule = RULE_BY_HANDLER,
      .forwarded = WRITE_DENIED)
ROUTE("DELETE", V1 "/overlays/{id}", "unregisterOverlay", "", BODY_NONE,
      SCOPE_IMAGES_WRITE, handle_overlay_unregister, .rule = RULE_BY_HANDLER,
      .forwarded = WRITE_ALLOWED)

ROUTE("GET", V1 "/configs", "listConfigurations", "allow_stale cursor limit",
      BODY_NONE, SCOPE_CONFIGS_READ, handle_config_list,
      .rule = RULE_BY_HANDLER, .shows_fleet = true)
ROUTE("GET", V1 "/configs/{name}", "getConfiguration",
      "after attempt refused sequence presence wait", BODY_NONE,
      SCOPE_CONFIGS_READ, handle_config_get, .rule = RULE_BY_PATH)
ROUTE_IF("PUT", V1 "/configs/{name}", "publishConfiguration",
         "kind links message wait hash reuse signature_b64 counter expires "
         "statement stages settle stage_timeout tolerate",
         BODY_STREAM, SCOPE_CONFIGS_PUBLISH, handle_config_put,
         .rule = RULE_BY_PATH, .consumer_cannot = "change configurations")
ROUTE_IF("DELETE", V1 "/configs/{name}", "deleteConfiguration", "force",
         BODY_NONE, SCOPE_CONFIGS_PUBLISH, handle_config_delete,
         .rule = RULE_BY_PATH, .consumer_cannot = "change configurations")
ROUTE_IF("POST", V1 "/configs/{name}/rollback", "rollBackConfiguration",
         "wait stages settle stage_timeout tolerate", BODY_JSON_OPTIONAL,
         SCOPE_CONFIGS_PUBLISH, handle_config_rollback, .rule = RULE_BY_PATH,
         .consumer_cannot = "change configurations")
ROUTE("GET", V1 "/configs/{name}/revisions", "listRevisions", "cursor limit",
      BODY_NONE, SCOPE_CONFIGS_READ, handle_config_revisions,
      .rule = RULE_BY_PATH, .shows_fleet = true)
ROUTE("GET", V1 "/configs/{name}/content", "getRevisionContent",
      "revision cursor limit format unsafe", BODY_NONE, SCOPE_CONFIGS_READ,
      handle_config_content, .rule = RULE_BY_PATH)
ROUTE("GET", V1 "/configs/{name}/upload-base", "getRevisionUploadBase",
      "allocated", BODY_NONE, SCOPE_CONFIGS_PUBLISH, handle_config_base,
      .rule = RULE_BY_PATH)
ROUTE("GET", V1 "/configs/{name}/blob-batch", "getRevisionBatch",
      "revision hashes sizes", BODY_NONE, SCOPE_CONFIGS_READ,
      handle_config_batch, .rule = RULE_BY_PATH)
ROUTE("GET", V1 "/configs/{name}/blobs/{+hash}", "getRevisionBlob", "revision",
      BODY_NONE, SCOPE_CONFIGS_READ, handle_config_blob, .rule = RULE_BY_PATH)
ROUTE("GET", V1 "/configs/{name}/followers", "listFollowers", "cursor limit",
      BODY_NONE, SCOPE_CONFIGS_READ, handle_config_followers,
      .rule = RULE_BY_PATH, .shows_fleet = true)
ROUTE("POST", V1 "/configs/{name}/followers", "reportFollower", "", BODY_JSON,
      SCOPE_CONFIGS_FOLLOW, handle_config_report, .rule = RULE_BY_PATH)
ROUTE("DELETE", V1 "/configs/{name}/followers", "forgetFollower", "node path",
      BODY_NONE, SCOPE_CONFIGS_PUBLISH, handle_config_forget,
      .rule = RULE_BY_PATH, .consumer_cannot = "change configurations",
      .node = {NODE_IN_QUERY, NAMES_OF_MEMBERS, "node"})
ROUTE("GET", V1 "/configs/{name}/rollout", "getConfigRollout",
      "revision hash allow_offline tolerate wait", BODY_NONE,
      SCOPE_CONFIGS_READ, handle_config_rollout_get, .rule = RULE_BY_PATH,
      .shows_fleet = true)
ROUTE_IF("PATCH", V1 "/configs/{name}/rollout", "patchConfigRollout",
         "revision hash allow_offline tolerate wait", BODY_JSON,
         SCOPE_CONFIGS_PUBLISH, handle_config_rollout_patch,
         .rule = RULE_BY_PATH, .consumer_cannot = "change rollouts")
ROUTE("GET", V1 "/configs/{name}/rollout/events", "getConfigRolloutEvents",
      "revision hash allow_offline tolerate wait status", BODY_NONE,
      SCOPE_CONFIGS_READ, handle_config_rollout_events, .rule = RULE_BY_PATH,
      .shows_fleet = true)

/* Forwarded writes: the system documents need the scope admin. */
ROUTE("GET", V1 "/docs", "listDocs", "cursor limit", BODY_NONE, SCOPE_DOCS_READ,
      handle_doc_list, .shows_fleet = true)
ROUTE("POST", V1 "/docs", "createDoc", "", BODY_JSON, SCOPE_DOCS_WRITE,
      handle_doc_create, .forwarded = WRITE_ALLOWED)
ROUTE("POST", V1 "/docs/join", "joinDoc", "", BODY_JSON, SCOPE_DOCS_WRITE,
      handle_doc_join, .forwarded = WRITE_ALLOWED)
ROUTE("GET", V1 "/docs/{doc}", "getDoc", "", BODY_NONE, SCOPE_DOCS_READ,
      handle_doc_get)
ROUTE("DELETE", V1 "/docs/{doc}", "deleteDoc", "", BODY_NONE, SCOPE_DOCS_WRITE,
      handle_doc_delete, .forwarded = WRITE_ALLOWED)
ROUTE("POST", V1 "/docs/{doc}/share", "shareDoc", "", BODY_JSON,
      SCOPE_DOCS_WRITE, handle_doc_share, .forwarded = WRITE_ALLOWED)
ROUTE("GET", V1 "/docs/{doc}/entries", "listDocEntries",
      "prefix author since cursor limit enc values deleted history", BODY_NONE,
      SCOPE_DOCS_READ, handle_doc_entries)
ROUTE("POST", V1 "/docs/{doc}/entries", "writeDocEntries", "author",
      BODY_STREAM, SCOPE_DOCS_WRITE, handle_doc_lines,
      .forwarded = WRITE_ALLOWED)
ROUTE("GET", V1 "/docs/{doc}/entries/{+key}", "getDocValue",
      "enc author timeout", BODY_NONE, SCOPE_DOCS_READ, handle_doc_value)
ROUTE_IF("PUT", V1 "/docs/{doc}/entries/{+key}", "putDocValue",
         "enc author prefix", BODY_UPLOAD, SCOPE_DOCS_WRITE, handle_doc_put,
         .forwarded = WRITE_ALLOWED)
ROUTE_IF("DELETE", V1 "/docs/{doc}/entries/{+key}", "deleteDocValue",
         "enc author prefix", BODY_NONE, SCOPE_DOCS_WRITE,
         handle_doc_delete_value, .forwarded = WRITE_ALLOWED)
ROUTE("GET", V1 "/docs/{doc}/events", "getDocEvents", "since wait status",
      BODY_NONE, SCOPE_DOCS_READ, handle_doc_events)
ROUTE("GET", V1 "/docs/{doc}/sync", "getDocSync", "cursor limit", BODY_NONE,
      SCOPE_DOCS_READ, handle_doc_sync_get)
ROUTE("POST", V1 "/docs/{doc}/sync", "syncDoc", "", BODY_JSON_OPTIONAL,
      SCOPE_DOCS_WRITE, handle_doc_sync_start, .forwarded = WRITE_ALLOWED,
      .node = {NODE_IN_BODY, NAMES_OF_MEMBERS, "peer"})
ROUTE("GET", V1 "/docs/{doc}/policy", "getDocPolicy", "", BODY_NONE,
      SCOPE_DOCS_READ, handle_doc_policy_get)
ROUTE_IF("PUT", V1 "/docs/{doc}/policy", "putDocPolicy", "", BODY_JSON,
         SCOPE_DOCS_WRITE, handle_doc_policy_put, .forwarded = WRITE_ALLOWED)

ROUTE("GET", V1 "/authors", "listAuthors", "cursor limit", BODY_NONE,
      SCOPE_DOCS_READ, handle_author_list)
ROUTE("POST", V1 "/authors", "addAuthor", "", BODY_JSON, SCOPE_DOCS_WRITE,
      handle_author_add, .forwarded = WRITE_ALLOWED)
ROUTE("GET", V1 "/authors/{id}", "getAuthor", "secret", BODY_NONE,
      SCOPE_DOCS_READ, handle_author_get)

ROUTE("GET", V1 "/transfers", "listTransfers",
      "cursor limit state peer direction", BODY_NONE, SCOPE_BLOBS_READ,
      handle_transfer_list, .node = {NODE_IN_QUERY, NAMES_OF_PEERS, "peer"})
ROUTE("POST", V1 "/transfers", "startTransfer", "wait", BODY_JSON,
      SCOPE_BLOBS_WRITE, handle_transfer_start, .forwarded = WRITE_ALLOWED,
      .node = {NODE_IN_BODY, NAMES_OF_PEERS, "peers"})
/* An import runs decompressors and qemu-img on bytes that the caller chooses. */
ROUTE("POST", V1 "/imports", "importFile", "wait", BODY_JSON, SCOPE_BLOBS_WRITE,
      handle_import, .forwarded = WRITE_DENIED)
ROUTE("GET", V1 "/transfers/stats", "getTransferStats", "", BODY_NONE,
      SCOPE_NODE_READ, handle_transfer_stats)
ROUTE("GET", V1 "/transfers/{id}", "getTransfer", "wait", BODY_NONE,
      SCOPE_BLOBS_READ, handle_transfer_get)
ROUTE_IF("PATCH", V1 "/transfers/{id}", "patchTransfer", "", BODY_JSON,
         SCOPE_BLOBS_WRITE, handle_transfer_patch, .forwarded = WRITE_ALLOWED)
ROUTE_IF("DELETE", V1 "/transfers/{id}", "cancelTransfer", "", BODY_NONE,
         SCOPE_BLOBS_WRITE, handle_transfer_cancel, .forwarded = WRITE_ALLOWED)
ROUTE("GET", V1 "/transfers/{id}/events", "getTransferEvents", "since status",
      BODY_NONE, SCOPE_BLOBS_READ, handle_transfer_events)

ROUTE("GET", V1 "/tokens", "listTokens", "cursor limit", BODY_NONE, SCOPE_ADMIN,
      handle_token_list)
ROUTE("POST", V1 "/tokens", "addToken", "", BODY_JSON, SCOPE_ADMIN,
      handle_token_add)
ROUTE("DELETE", V1 "/tokens/{*name}", "deleteToken", "", BODY_NONE, SCOPE_ADMIN,
      handle_token_delete)
ROUTE("GET", V1 "/credentials", "listCredentials", "cursor limit", BODY_NONE,
      SCOPE_ADMIN, handle_credential_list)
ROUTE("POST", V1 "/credentials/revoke", "revokeCredentials", "", BODY_JSON,
      SCOPE_ADMIN, handle_credential_revoke)
ROUTE("POST", V1 "/credentials/renew", "renewCredential", "", BODY_JSON,
      SCOPE_ADMIN, handle_credential_renew)

ROUTE("GET", V1 "/cluster", "getCluster", "", BODY_NONE, SCOPE_NODE_READ,
      handle_cluster, .shows_fleet = true)
ROUTE("POST", V1 "/cluster", "newCluster", "", BODY_JSON_OPTIONAL, SCOPE_ADMIN,
      handle_cluster_new)
ROUTE("DELETE", V1 "/cluster", "leaveCluster",
      "stay_closed report new_identity force lose_majority", BODY_NONE,
      SCOPE_ADMIN, handle_cluster_leave)
ROUTE("POST", V1 "/cluster/join", "joinCluster", "report", BODY_JSON,
      SCOPE_ADMIN, handle_cluster_join)
ROUTE("DELETE", V1 "/cluster/members/{id}", "removeMember",
      "keep_invitations drained force lose_majority", BODY_NONE, SCOPE_ADMIN,
      handle_member_delete, .consumer_cannot = "remove other members",
      .consumer_may_name_self = true,
      .node = {NODE_IN_PATH, NAMES_OF_MEMBERS, NULL})
ROUTE("POST", V1 "/cluster/members/{id}/demote", "demoteMember",
      "force lose_majority", BODY_NONE, SCOPE_ADMIN, handle_member_demote,
      .consumer_cannot = "drain or demote members",
      .node = {NODE_IN_PATH, NAMES_OF_MEMBERS, NULL})
ROUTE("POST", V1 "/cluster/members/{id}/labels", "changeMemberLabels", "",
      BODY_JSON, SCOPE_ADMIN, handle_member_labels,
      .consumer_cannot = "change labels",
      .node = {NODE_IN_PATH, NAMES_OF_MEMBERS, NULL})
ROUTE("GET", V1 "/cluster/members/{id}/drain", "getDrain", "wait", BODY_NONE,
      SCOPE_IMAGES_READ, handle_drain_get, .shows_fleet = true,
      .node = {NODE_IN_PATH, NAMES_OF_MEMBERS, NULL})
ROUTE_IF("PUT", V1 "/cluster/members/{id}/drain", "startDrain", "wait",
         BODY_NONE, SCOPE_ADMIN, handle_drain_put,
         .consumer_cannot = "drain or demote members",
         .node = {NODE_IN_PATH, NAMES_OF_MEMBERS, NULL})
ROUTE_IF("DELETE", V1 "/cluster/members/{id}/drain", "endDrain", "", BODY_NONE,
         SCOPE_ADMIN, handle_drain_delete,
         .consumer_cannot = "drain or demote members",
         .node = {NODE_IN_PATH, NAMES_OF_MEMBERS, NULL})
ROUTE("GET", V1 "/cluster/invitations", "listInvitations", "cursor limit",
      BODY_NONE, SCOPE_ADMIN, handle_invitation_list)
ROUTE("POST", V1 "/cluster/invitations", "addInvitation", "",
      BODY_JSON_OPTIONAL, SCOPE_ADMIN, handle_invitation_add,
      .consumer_cannot = "create or revoke invitations")
ROUTE("DELETE", V1 "/cluster/invitations/{id}", "deleteInvitation", "",
      BODY_NONE, SCOPE_ADMIN, handle_invitation_delete,
      .consumer_cannot = "create or revoke invitations")
ROUTE("GET", V1 "/access", "getAccess", "", BODY_NONE, SCOPE_ADMIN,
      handle_access)
ROUTE_IF("PUT", V1 "/access", "setAccess", "", BODY_JSON, SCOPE_ADMIN,
         handle_access_set, .node = {NODE_IN_BODY, NAMES_OF_MEMBERS, "peers"})
ROUTE("DELETE", V1 "/access/tickets/{id}", "withdrawTicket", "", BODY_NONE,
      SCOPE_ADMIN, handle_ticket_delete)
ROUTE("GET", V1 "/audit", "getAudit",
      "limit cursor since name address action target refused node", BODY_NONE,
      SCOPE_ADMIN, handle_audit)
ROUTE("GET", V1 "/nodes", "listNodes", "cursor limit", BODY_NONE,
      SCOPE_NODE_READ, handle_node_list, .shows_fleet = true)
ROUTE("GET", V1 "/nodes/{node}/{+path}", "getFromNode", "*", BODY_STREAM,
      SCOPE_NODE_READ, handle_node_call, .consumer_cannot = "call other nodes",
      .consumer_may_name_self = true)
ROUTE_IF("POST", V1 "/nodes/{node}/{+path}", "postToNode", "*", BODY_STREAM,
         SCOPE_NODE_READ, handle_node_call,
         .consumer_cannot = "call other nodes", .consumer_may_name_self = true)
ROUTE_IF("PUT", V1 "/nodes/{node}/{+path}", "putToNode", "*", BODY_STREAM,
         SCOPE_NODE_READ, handle_node_call,
         .consumer_cannot = "call other nodes", .consumer_may_name_self = true)
ROUTE_IF("PATCH", V1 "/nodes/{node}/{+path}", "patchAtNode", "*", BODY_STREAM,
         SCOPE_NODE_READ, handle_node_call,
         .consumer_cannot = "call other nodes", .consumer_may_name_self = true)
ROUTE_IF("DELETE", V1 "/nodes/{node}/{+path}", "deleteFromNode", "*",
         BODY_STREAM, SCOPE_NODE_READ, handle_node_call,
         .consumer_cannot = "call other nodes", .consumer_may_name_self = true)

ROUTE("GET", V1 "/services", "listServices", "cursor limit name", BODY_NONE,
      SCOPE_NODE_READ, handle_service_list)
ROUTE("GET", V1 "/services/{name}", "getService", "probe", BODY_NONE,
      SCOPE_ADMIN, handle_service_get)
ROUTE_IF("PUT", V1 "/services/{name}", "putService", "", BODY_JSON, SCOPE_ADMIN,
         handle_service_put)
ROUTE_IF("DELETE", V1 "/services/{name}", "deleteService", "", BODY_NONE,
         SCOPE_ADMIN, handle_service_delete)
ROUTE("GET", V1 "/services/{name}/call/{+path}", "getFromService", "*",
      BODY_STREAM, SCOPE_SERVICES_CALL, handle_service_call,
      .consumer_cannot = "call services")
ROUTE_IF("POST", V1 "/services/{name}/call/{+path}", "postToService", "*",
         BODY_STREAM, SCOPE_SERVICES_CALL, handle_service_call,
         .consumer_cannot = "call services")
ROUTE_IF("PUT", V1 "/services/{name}/call/{+path}", "putToService", "*",
         BODY_STREAM, SCOPE_SERVICES_CALL, handle_service_call,
         .consumer_cannot = "call services")
ROUTE_IF("PATCH", V1 "/services/{name}/call/{+path}", "patchAtService", "*",
         BODY_STREAM, SCOPE_SERVICES_CALL, handle_service_call,
         .consumer_cannot = "call services")
ROUTE_IF("DELETE", V1 "/services/{name}/call/{+path}", "deleteFromService", "*",
         BODY_STREAM, SCOPE_SERVICES_CALL, handle_service_call,
         .consumer_cannot = "call services")

ROUTE("GET", V1 "/session", "getSession", "token_id", BODY_NONE, SCOPE_NONE,
      handle_session_get)
ROUTE("POST", V1 "/session", "login", "", BODY_JSON, SCOPE_NONE, handle_login)
ROUTE("DELETE", V1 "/session", "logout", "", BODY_NONE, SCOPE_NONE,
      handle_session_end)
ROUTE("POST", V1 "/session/links", "addLoginLink", "", BODY_NONE, SCOPE_ADMIN,
      handle_link_add)
ROUTE("POST", V1 "/session/owner", "redeemLoginLink", "", BODY_JSON, SCOPE_NONE,
      handle_link_redeem)
ROUTE("GET", V1 "/remote", "getRemote", "cluster", BODY_NONE, SCOPE_ADMIN,
      handle_remote)
ROUTE_IF("PUT", V1 "/remote", "enableRemote", "", BODY_JSON_OPTIONAL,
         SCOPE_ADMIN, handle_remote_enable)
ROUTE_IF("DELETE", V1 "/remote", "disableRemote", "", BODY_NONE, SCOPE_ADMIN,
         handle_remote_disable)
ROUTE("GET", V1 "/users", "listUsers", "cursor limit", BODY_NONE, SCOPE_ADMIN,
      handle_user_list)
ROUTE("GET", V1 "/users/{name}", "getUser", "", BODY_NONE, SCOPE_ADMIN,
      handle_user_get)
ROUTE_IF("PUT", V1 "/users/{name}", "putUser", "", BODY_JSON, SCOPE_ADMIN,
         handle_user_put)
ROUTE_IF("DELETE", V1 "/users/{name}", "deleteUser", "", BODY_NONE, SCOPE_ADMIN,
         handle_user_delete)
