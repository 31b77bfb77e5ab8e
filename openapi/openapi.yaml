openapi: 3.1.0
info:
  title: Firn
  version: 0.10.0
  summary: Store content-addressed blobs on this node and exchange them with other nodes.
  license:
    name: Apache-2.0
    identifier: Apache-2.0
  description: |
    The REST API of one Firn node.

    * Sizes are in bytes; times are RFC 3339 in UTC; hashes are BLAKE3, 64 lower-case hex
      digits. On input, 52 base32 letters are accepted as well.
    * Hashes and tickets may be in upper case and contain white space and line breaks anywhere,
      so that pasted text works.
    * Every response that is not 2xx or 3xx has a body of type `application/problem+json` (RFC
      9457). `code` is stable and meant for programs; `detail` describes what happened, and `hint`
      suggests a solution for REST clients. Only input that is not an HTTP request is rejected
      with a plain-text response.
    * Request bodies are strict: an unknown field or a wrong type is rejected, with a JSON
      pointer to it. PUT and PATCH accept the response of GET, and ignore its `readOnly` fields.
    * JSON may have any media type that ends in `+json`. `1e6` and `5.0` are integers.
    * A body of type `multipart/form-data`, or with a `Content-Encoding` that the operation does
      not describe, is rejected with status 415.
    * Lists are paged: use `next` of one page as `cursor` of the next request.
    * Every event stream, and every response to a request with `wait`, has the header `X-Firn-Status`.
      Its code is `current`, `shutting_down`, or a reason why the node may be stale: `no_majority`,
      `no_full_member` or `keys_unavailable`. A stream reports each change as the comment
      `: status CODE`, and a gap as the event `reset` with the code `position_lost`.
    * `HEAD` works wherever `GET` does, `OPTIONS` everywhere.
    * Every response contains `X-Request-Id`, which also appears in the log.
    * A request to a loopback address needs an allowed `Host`; a browser's request needs an
      allowed `Origin`.
servers:
  - url: "."
    description: This node, relative to the path of this document
# The API explorer lists the tags in this order. It asks for confirmation before it sends a DELETE, or an
# operation that has `x-destructive: true`.
tags:
  - name: files
    description: The cluster's files and folders, by name
  - name: blobs
    description: Content addressed by hash
  - name: docs
    x-displayName: Documents
    description: Documents, which are sets of keys replicated among nodes
  - name: transfers
    description: Fetching blobs from other nodes
  - name: peers
    description: Other nodes, their discovery, and the quality of connections
  - name: node
    x-displayName: This node
    description: Identity, health, settings and metrics
  - name: uploads
    description: Resumable uploads of blobs and images (tus 1.0)
  - name: collections
    description: Named files and folders
  - name: tags
    description: Names for blobs; a blob with a tag is kept
  - name: images
    description: VM disks and other large files, with versions and replicas
  - name: configs
    x-displayName: Configurations
    description: Files and folders that followers keep current on other machines
  - name: rollouts
    description: Delivering a channel or a revision to its hosts, and waiting for them
  - name: limits
    description: Speed limits for blobs
  - name: diag
    x-displayName: Diagnostics
    description: The log, background tasks and their errors, and a diagnostic report
  - name: events
    description: Change notifications
  - name: tokens
    description: Tokens for API access
  - name: cluster
    description: Membership, invitations, consistent keys, cluster-wide settings and read access
  - name: audit
    x-displayName: Audit log
    description: The audit log
  - name: nodes
    x-displayName: Other members
    description: Requests forwarded to other members of the cluster
  - name: services
    description: Local programs that other members can call
  - name: users
    description: Users, passwords and browser sessions
paths:
  /:
    get:
      operationId: getDashboard
      security: []
      tags: [node]
      summary: The dashboard
      parameters:
        - name: node
          in: query
          description: Show this member of the cluster, reached through this node.
          schema: {type: string}
      responses:
        "200":
          description: The dashboard, with a strict content security policy.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}}
          content:
            text/html: {schema: {type: string}}
        "304": {$ref: "#/components/responses/NotModified"}
        "400": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /assets/{file}:
    get:
      operationId: getAsset
      security: []
      tags: [node]
      summary: A file of the dashboard
      parameters:
        - name: file
          in: path
          required: true
          description: File name, as referenced by the dashboard.
          schema: {type: string}
          example: app.js
      responses:
        "200":
          description: The file, with its own media type.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}}
          content:
            "*/*": {schema: {type: string}}
        "304": {$ref: "#/components/responses/NotModified"}
        "404": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /openapi.json:
    get:
      operationId: getOpenapi
      security: []
      tags: [node]
      summary: This document as JSON
      responses:
        "200":
          description: The document.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}}
          content:
            application/json:
              schema:
                type: object
                required: [openapi, paths]
                additionalProperties: true
                properties: {openapi: {type: string}, paths: {type: object, additionalProperties: true}}
        "304": {$ref: "#/components/responses/NotModified"}
        "400": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /livez:
    get:
      operationId: getLivez
      security: []
      tags: [node]
      summary: Check whether the process is alive
      description: |
        Fails if the event loop has not responded for ten seconds. In that case, restart the
        process.
      parameters:
        - {$ref: "#/components/parameters/Verbose"}
        - {$ref: "#/components/parameters/Exclude"}
      responses:
        "200": {$ref: "#/components/responses/Health"}
        "400": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Health"}
        default: {$ref: "#/components/responses/Problem"}
  /readyz:
    get:
      operationId: getReadyz
      security: []
      tags: [node]
      summary: Check whether the node is ready
      description: |
        Checks each component: `loop`, `store` (is writable), `docs` (including sync problems in
        the last ten minutes), `keys` (in a cluster, a majority of the voters is available),
        `p2p` (the sockets are bound; stopped on request or disabled counts as healthy), `http`,
        and each discovery source. The response is `503` if a component that is not excluded has
        failed.

        The header `X-Firn-Member` is `ready`, `no_majority`, `consumer` or `none`.
        `X-Firn-Idempotent: true` means that the node recognizes an `Idempotency-Key`.

        | Line prefix | State of the component |
        |---|---|
        | `[+]` | healthy |
        | `[!]` | degraded: the line gives the reason, and the component retries. This does not cause a `503` |
        | `[-]` | failed |

        The line of a healthy discovery source may include `last error`, such as a failed
        lookup of one name in `discovery.static`.
      parameters:
        - {$ref: "#/components/parameters/Verbose"}
        - {$ref: "#/components/parameters/Exclude"}
      responses:
        "200": {$ref: "#/components/responses/Health"}
        "400": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Health"}
        default: {$ref: "#/components/responses/Problem"}
  /version:
    get:
      operationId: getVersion
      security: []
      tags: [node]
      summary: Versions of the program and its libraries
      responses:
        "200":
          description: Versions.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Version"}
              example: {version: 0.1.0, api: v1, alpns: [/iroh-bytes/4], libraries: {libmicrohttpd: 0.9.75}}
        "400": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /metrics:
    get:
      operationId: getMetrics
      security: [{token: ["metrics:read"]}]
      tags: [node]
      summary: Metrics in Prometheus' text format
      description: |
        Until a password is set, every local account may read this at a loopback address without
        a token. For accounts other than root and the node's, no label then names an image or a
        configuration.
      responses:
        "200":
          description: Metric families with the prefixes `firn_` and `process_`.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}}
          content:
            text/plain: {schema: {type: string}}
        "400": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /prometheus/targets:
    get:
      operationId: getPrometheusTargets
      security: [{token: ["metrics:read"]}]
      tags: [node]
      summary: All members as targets for Prometheus' HTTP service discovery
      description: |
        Each member, online or offline, is one target. Its address is the `Host` of this
        request, and its path is that of `getMemberMetrics`. `instance` is the name of the member,
        followed by a part of its id if the name is not unique. If the caller also has the scope
        `node:read`, each label of the member appears as `__meta_firn_label_KEY`.
      responses:
        "200":
          description: The targets, in the format of `http_sd_configs`.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}}
          content:
            application/json:
              schema:
                type: array
                items:
                  type: object
                  required: [targets, labels]
                  properties:
                    targets: {type: array, items: {type: string}}
                    labels: {type: object, additionalProperties: {type: string}}
              example:
                - targets: ["192.0.2.7:8420"]
                  labels: {__metrics_path__: /prometheus/metrics/ae58ff8833241ac82d6ff7611046ed67b5072d142c588d0063e942d9a75502b6, instance: atlas, __meta_firn_id: ae58ff8833241ac82d6ff7611046ed67b5072d142c588d0063e942d9a75502b6, ephemeral: "false"}
        "400": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /prometheus/metrics/{id}:
    get:
      operationId: getMemberMetrics
      security: [{token: ["metrics:read"]}]
      tags: [node]
      summary: The metrics of any member
      description: |
        This node forwards `GET /metrics` to the member, or responds itself to its own id. A
        request for another member needs a login, also at a loopback address (`login_ends_here`).
      parameters:
        - {name: id, in: path, required: true, description: Name or id of the member., schema: {type: string}, example: ae58ff8833241ac82d6ff7611046ed67b5072d142c588d0063e942d9a75502b6}
      responses:
        "200":
          description: As `GET /metrics` on that member.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}}
          content:
            text/plain: {schema: {type: string}}
        "400": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1:
    get:
      operationId: getApiIndex
      security: []
      tags: [node]
      summary: Where to find the API explorer and this document
      responses:
        "200":
          description: Paths to append to the node's URL.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}}
          content:
            application/json:
              schema:
                type: object
                required: [explorer, openapi, metrics]
                properties:
                  explorer: {type: string, description: The page of the dashboard that lists and sends requests.}
                  openapi: {type: string, description: This document.}
                  metrics: {type: string, description: The metrics for Prometheus.}
              example: {explorer: "/#/api", openapi: /openapi.json, metrics: /metrics}
        "400": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/node:
    get:
      operationId: getNode
      security: [{token: ["node:read"]}]
      tags: [node]
      summary: Identity, addresses and state of this node
      responses:
        "200":
          description: The node.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Node"}
              example:
                id: ae58ff8833241ac82d6ff7611046ed67b5072d142c588d0063e942d9a75502b6
                name: attic
                version: 0.1.0
                state: running
                addresses: ["192.0.2.7:8421", "[2001:db8::7]:8421"]
                observed_addresses: ["203.0.113.5:40771"]
                relay_candidates:
                  - {id: 3d0711c295a1f04b6c8e27d9530b7a4e1c6f98d2b05e7341a9c8d6f2e4b1073a, name: hub, state: in_use, relayed_peers: 2, rtt_ms: 11.4}
                p2p:
                  enabled: true
                  state: running
                  error: null
                  listening: ["0.0.0.0:8421", "[::]:8421"]
                  not_bound: []
                p2p_state: running
                peers: {connected: 4, known: 9}
                http: 127.0.0.1:8420
                http_listening: ["127.0.0.1:8420"]
                http_socket: /run/firn/firn.sock
                http_certificate: {expires: "2027-02-18T10:11:12.000Z", problem: null}
                http_protected: true
                cluster: {state: member, name: office}
                http_not_bound: []
                data_dir: /var/lib/firn
                data_path: /var/lib/firn
                uptime_s: 3600
                started: "2026-11-20T10:11:12.345Z"
                ticket: nodeadvvq...
                endpoint_ticket: endpointadvvq...
        "400": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/node/status:
    put:
      operationId: putNodeStatus
      security: [{token: ["docs:write"]}]
      tags: [docs]
      summary: Report the status of this host
      description: |
        Writes the key `ID/status` of the document `node-state`, where `ID` is the id of this node.
        A consumer can do this too. The value has 1 to 8,192 bytes, which the node does not interpret.
        Every member can read the key, and watch it with `/api/v1/docs/node-state/events`.
        The removal of the node deletes the key.
      parameters:
        - {$ref: "#/components/parameters/ContentDigest"}
      requestBody:
        required: true
        description: The bytes of the value. Any media type except that of a form (`multipart/form-data`).
        content:
          application/octet-stream: {schema: {type: string, format: binary}, example: ready}
      responses:
        "200": {$ref: "#/components/responses/DocPut"}
        "201": {$ref: "#/components/responses/DocPut"}
        "400": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "413": {$ref: "#/components/responses/Problem"}
        "415": {$ref: "#/components/responses/Problem"}
        "507": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/bootstrap:
    get:
      operationId: getBootstrap
      security: []
      tags: [node]
      summary: The id, port and ticket with which another node connects to this one
      description: |
        Needs no login, and reveals only the UDP sockets at the IP address that received the
        request. If there is none, for example because p2p is stopped, the request fails with
        `p2p_not_listening`. With `http.anonymous_bootstrap=false`, the request needs the scope
        `node:read`.
      responses:
        "200":
          description: Pass `ticket` to `POST /api/v1/peers` of the other node.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Bootstrap"}
              example:
                id: ae58ff8833241ac82d6ff7611046ed67b5072d142c588d0063e942d9a75502b6
                ports: [8421]
                addresses: ["192.0.2.7:8421"]
                ticket: nodeadvvq...
        "400": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/p2p/start:
    post:
      operationId: startP2p
      security: [{token: ["node:write"]}]
      tags: [node]
      summary: Start peer-to-peer networking
      description: |
        Binds the same addresses as before, including ports that the system chose, and resumes
        serving and fetching with the same identity. If p2p is already running, nothing changes.

        If p2p cannot start (`p2p_cannot_start`), for example because another program uses the
        port, the node continues without it, `/readyz` fails, and the node retries with backoff.
        With `p2p.enabled=false`, the request fails with `p2p_disabled`.
      responses:
        "200": {$ref: "#/components/responses/P2p"}
        "400": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/p2p/stop:
    post:
      operationId: stopP2p
      security: [{token: ["node:write"]}]
      tags: [node]
      x-destructive: true
      summary: Stop peer-to-peer networking
      description: |
        Closes all connections and the UDP sockets, then responds. Running transfers become
        `queued` and continue after the next start. New transfers are refused (`p2p_stopped`)
        unless the blob is complete on this node. Blobs, tags and uploads still work. If p2p is
        already stopped, nothing changes. Restarting the process starts p2p again.
      responses:
        "200": {$ref: "#/components/responses/P2p"}
        "400": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/config:
    get:
      operationId: getConfig
      security: [{token: ["node:read"]}]
      tags: [node]
      summary: All settings, with their values and sources
      parameters:
        - {$ref: "#/components/parameters/Cursor"}
        - {$ref: "#/components/parameters/OptionalLimit"}
      responses:
        "200":
          description: |
            All settings, in the order of the reference page, with their current values. A limit
            changed by `PATCH /api/v1/limits` is stored in the file `limits` in `data_dir`, and
            reports that file as its source.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}, Link: {$ref: "#/components/headers/Link"}}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Settings"}
              example:
                trouble: null
                items:
                  - name: p2p.idle_timeout
                    type: duration
                    value: 30
                    text: 30s
                    default: 30s
                    source: default
                    where: null
                    next: null
                    help: close a QUIC connection on which nothing was received for this long
                    allowed: a duration
                    shareable: false
                    needs_restart: true
                next: null
        "400": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/events:
    get:
      operationId: getEvents
      security: [{token: ["node:read"]}]
      tags: [events]
      summary: All changes, as server-sent events or by long poll
      description: |
        Events about files, blobs, tags and transfers are sent only to a caller with `blobs:read`, and
        events about documents only to one with `docs:read`. The types `image`, `channel` and
        `replicas` need `images:read`. The node closes the connection when the login ends.

        Event types and their data (JSON):

        | type | data |
        |---|---|
        | `blob_added` | `{"hash","size","state"}` of a blob that was added to this node |
        | `blob_state` | the same fields, for a blob that became complete, or became partial because of damage |
        | `blob_removed` | `{"hash"}`, and `file_name` if the blob had one |
        | `tag` | `{"name","hash"}`; `hash` is null if the tag was removed |
        | `file` | `news` (`written` or `deleted`), `deleted` and the fields of `FileEntry`. For a deletion, `writer` and `time` describe the deletion, and the other fields except `name` are null |
        | `transfer` | the transfer, on every change, and at least four times a second while it receives bytes |
        | `peer` | `{"news","id","name","kind","state","reason"}`; `news` is `discovered`, `state`, `banned`, `unbanned`, `addresses`, `member` (it proved that it knows the cluster's secret) or `forgotten` |
        | `discovery` | `{"source","state","error"}`: the state of a source changed, or it had a failure |
        | `p2p` | `{"state","error"}` of peer-to-peer networking |
        | `access` | `{"peer","kind","id"}`: this peer may not read the blob or document |
        | `task_error` | `{"task","text"}`: a background task failed |
        | `doc` | `{"news","id","name","peer","error"}` of a document; `news` is `created`, `deleted`, `sync_finished` (if it transferred entries or failed), `neighbor_up` or `neighbor_down`. `/api/v1/docs/{doc}/events` reports single entries |
        | `image` | `{"news","name","version","hash"}`; `news` is `added`, `changed` or `deleted` |
        | `channel` | `{"news","name","channel","version","previous"}`; `news` is `moved` or `deleted`. `previous` is null for a new channel, and `version` for a deleted one |
        | `replicas` | `{"news","name","version","hash","wanted","online","short"}`; `news` is `too_few` when a shortage begins, `reached` when it ends, and otherwise `changed` |
        | `member` | `{"news","id","name"}`; `news` is `joined`, `left`, `removed`, `offline` or `online`. When this node joins or leaves, the event has its own id |
        | `labels` | `{"news","id","name","labels"}` with `news` `changed`: all labels of a member, when they change or first become known |
        | `drain` | `{"news","id","name"}`; `news` is `started` or `ended`. A drain also ends with the membership, which only `member` reports |
        | `service` | `{"news","name","node","node_name"}`; `news` is `added` or `removed` |
        | `config` | `{"news","name","revision","node","node_name"}`; `news` is `published` or `deleted`, or `applied` or `failed` for a follower. The event requires `blobs:read` |
        | `refusal` | `{"kind","name","reason","since"}`, and `version` or `channel`: this node ignores the object because of `trust.publishers`. At most 20 are reported in a minute |
        | `rollout` | `{"news","name","channel","version","preloading","revision","text"}` with `news` `started`, `stage`, `paused`, `resumed`, `completed`, `failed` or `replaced`. `channel` and `version` are null for a configuration, and `revision` for an image |
        | `request_failed` | `{"news","request_id","operation","method","route","status","code","forwarded_by"}` with `news` `failed`; the log has the details under `request_id`. `code` is null if another node sent the error |
        | `reset` | `{"reason"}`: events between the last one received and the next were lost; read the lists again |

        Each member reports files, images, channels, replicas, members, labels, drains and services, whichever node made the change.
        Beyond 200 events of one of these types in a second, or 50 failed requests in ten seconds, the
        node sends `{"news":"many","count"}` instead: read the lists again. `count` is null if the
        node has changed clusters.

        Each event has an `id`. A client that reconnects with `Last-Event-ID` (or `?since=`)
        gets the events that it missed, if the node still has them; only the latest `transfer`
        event of each transfer is kept. A comment line is sent every 15 seconds
        (`events.heartbeat`). A client that reads too slowly is disconnected and may reconnect.
        The stream is not compressed and not buffered.

        Long poll: with `wait`, or with `application/json` in `Accept`, the response is one JSON
        document. It is sent as soon as there is an event after `since`, or without events after
        `wait` seconds. Use `next` as the `since` of the next request. Without `since` the
        request waits for the next new event; `wait=0` returns `next` at once. `reset` is true
        if events were lost.
      parameters:
        - name: types
          in: query
          description: Only these event types, separated by commas. `reset` is always sent.
          schema: {type: string, pattern: "^[a-z_]+(,[a-z_]+)*$"}
          example: transfer,blob_added
        - {$ref: "#/components/parameters/Since"}
        - name: wait
          in: query
          description: Use a long poll and wait this many seconds for an event.
          schema: {type: number, minimum: 0, maximum: 600}
          example: 30
        - {$ref: "#/components/parameters/LastEventId"}
        - {$ref: "#/components/parameters/StatusEvents"}
        - {$ref: "#/components/parameters/KnownStatus"}
      responses:
        "200":
          description: Server-sent events in UTF-8, or the events of a long poll.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}}
          content:
            text/event-stream: {schema: {type: string}}
            application/json:
              schema: {$ref: "#/components/schemas/EventPoll"}
              example:
                events:
                  - {id: 5f03a1-17, type: peer, data: {news: state, id: ae58ff8833241ac82d6ff7611046ed67b5072d142c588d0063e942d9a75502b6, name: attic, kind: firn, state: connected, reason: null}}
                next: 5f03a1-17
                reset: false
        "400": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/blobs:
    get:
      operationId: listBlobs
      security: [{token: ["blobs:read"]}]
      tags: [blobs]
      summary: List the blobs on this node
      description: Blobs that are stored only as document values are not listed.
      parameters:
        - {$ref: "#/components/parameters/Cursor"}
        - {$ref: "#/components/parameters/Limit"}
        - name: q
          in: query
          description: |
            Only blobs whose file name or tag contains this string (case-insensitive), or whose
            hash begins with it.
          schema: {type: string, maxLength: 255}
          example: disk
        - name: sort
          in: query
          description: "`name`: by the newest file name; blobs without a name come last."
          schema: {type: string, enum: [hash, name, size, added], default: hash}
        - name: order
          in: query
          schema: {type: string, enum: [asc, desc], default: asc}
        - name: state
          in: query
          description: Only blobs in this state.
          schema: {type: string, enum: [complete, partial]}
        - name: tag
          in: query
          description: Only the blob with this tag.
          schema: {$ref: "#/components/schemas/TagName"}
      responses:
        "200":
          description: One page.
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestId"}
            Link: {$ref: "#/components/headers/Link"}
          content:
            application/json:
              schema:
                type: object
                required: [items, next]
                properties:
                  items: {type: array, items: {$ref: "#/components/schemas/Blob"}}
                  next: {$ref: "#/components/schemas/Next"}
              example:
                items:
                  - {hash: af1349b9f5f9a1a6a0404dea36dcc9499bcb25c9adc112b7cc9a93cae41f3262, format: raw, size: 0, state: complete, held_bytes: 0, tags: [nothing], names: [empty.txt], added: "2026-11-20T10:11:12.345Z"}
                next: null
        "400": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
    post:
      operationId: addBlob
      security: [{token: ["blobs:write"]}]
      tags: [blobs]
      summary: Upload a blob
      description: |
        The body is the content. It may have any size, and may use `Content-Length` or chunked
        encoding. The node hashes the content as it arrives and responds once it is on disk. If
        the content already exists, the response is `200` with `created: false`.

        This and all other upload operations reject a request with `Content-Range`, such as a
        resumed upload, with `400` (`partial_upload`).
      parameters:
        - {$ref: "#/components/parameters/TagQuery"}
        - {$ref: "#/components/parameters/NameQuery"}
        - {$ref: "#/components/parameters/NameBase64Query"}
        - {$ref: "#/components/parameters/UploadKeepQuery"}
        - {$ref: "#/components/parameters/ContentDigest"}
      requestBody: {$ref: "#/components/requestBodies/Content"}
      responses:
        "200": {$ref: "#/components/responses/Added"}
        "201": {$ref: "#/components/responses/Added"}
        "400": {$ref: "#/components/responses/Problem"}
        "413": {$ref: "#/components/responses/Problem"}
        "415": {$ref: "#/components/responses/Problem"}
        "507": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
    put:
      operationId: putBlob
      security: [{token: ["blobs:write"]}]
      tags: [blobs]
      summary: Upload a blob, for `curl -T`
      description: The same as `POST`.
      parameters:
        - {$ref: "#/components/parameters/TagQuery"}
        - {$ref: "#/components/parameters/NameQuery"}
        - {$ref: "#/components/parameters/NameBase64Query"}
        - {$ref: "#/components/parameters/UploadKeepQuery"}
        - {$ref: "#/components/parameters/ContentDigest"}
      requestBody: {$ref: "#/components/requestBodies/Content"}
      responses:
        "200": {$ref: "#/components/responses/Added"}
        "201": {$ref: "#/components/responses/Added"}
        "400": {$ref: "#/components/responses/Problem"}
        "413": {$ref: "#/components/responses/Problem"}
        "415": {$ref: "#/components/responses/Problem"}
        "507": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/blobs/{hash}:
    parameters:
      - {$ref: "#/components/parameters/Hash"}
    get:
      operationId: getBlob
      security: [{token: ["blobs:read"]}]
      tags: [blobs]
      summary: Download a blob
      description: |
        A `Range` with one range returns `206`. Several ranges return `206` as
        `multipart/byteranges`; a header with more than 32 ranges is ignored. The hash is a
        strong `ETag`. The content never changes, so the response may be cached indefinitely.

        The stored ranges of a partial blob can be read. A request for a range that is not
        completely stored, or for all of a partial blob, fails with `409` (`range_not_held`,
        `blob_partial`) and `X-Firn-Held-Bytes`. `GET /blobs/{hash}/status` lists the stored
        ranges.

        With `fetch=peers`, the node fetches missing bytes from connected peers, verifies and
        stores them, and streams them in order. A node outside the cluster provides only what it has
        shared. The fetch appears as a transfer with priority `high`.
        If the client disconnects, the transfer continues until the blob is complete or
        the transfer is cancelled. With `Range`, the requested bytes are fetched first and the
        response waits only for them. Concurrent requests for short ranges are fetched in
        parallel.

        With `timeout`, a request for a partly stored blob survives peer failures, so a VM can
        keep reading its disk while the source peer restarts. A blob that was not previously on
        this node is stored as a cached file, which the node evicts when it needs space.

        A request without `Range` whose `Accept` begins with `application/vnd.firn.sparse` may
        receive the sparse encoding, which omits zeros. Its `ETag` ends in `.sparse"`. The body is
        a sequence of records: a kind (1 byte), an offset and a length (8 bytes each,
        little-endian). Each byte of the blob belongs to exactly one `D`, `Z` or `C` record.

        | Kind | Meaning |
        |---|---|
        | `B` | Precedes all content. The offset is the size of the blob, and the length estimates its allocated bytes. |
        | `D` | The bytes of the range follow. |
        | `Z` | The range is zeros. With length 0, the record only keeps the connection alive. |
        | `S` | Identifies the node's file. The offset is its inode. The payload is its device (8 bytes) and the path of the node's Unix socket. |
        | `C` | The range is verified; copy it from that file. |
        | `K` | Precedes each `C` if the media type has `checksums=1`. The offset is the checksum that the copy must have, and the length is 0. Starting from 0, for each 4,096 bytes of the range, multiply by 0x9e3779b97f4a7c15 and add the low 32 bits of their XXH3-64, modulo 2^64. After a mismatch, repeat the request without `local=1`. |

        The records ascend, unless the media type has the parameter `unordered=1`. With that
        parameter, a blob is sent in the order in which the node fetches it. `S` and `C` appear
        only with `local=1`, which is for clients that can call `getBlobDescriptor`. If such
        a client adds `urgent=1`, the node writes its own copy of a blob that it is fetching to
        disk after the client's, as far as memory allows.

        | Failure | Response |
        |---|---|
        | no peer has the blob, or shares it with this node | `404` |
        | no peer is connected, responds, or sends the blob within `timeout` | `504` |
        | all peers that have the blob fail | `502` |
        | a failure after the first byte | the connection is closed, and `error` of the transfer gives the reason. A new request reuses the bytes already fetched |
      parameters:
        - name: fetch
          in: query
          description: Fetch missing bytes from peers.
          schema: {type: string, enum: [peers]}
          example: peers
        - name: follow
          in: query
          description: |
            Send the blob while another request's transfer fetches it. The node starts no
            transfer, responds at once, and closes the connection after `timeout` without new
            bytes. Requires the sparse encoding with `unordered=1`.
          schema: {type: boolean, default: false}
        - name: timeout
          in: query
          description: Seconds to wait for the first byte, and for each later part.
          schema: {type: number, minimum: 0.1, maximum: 3600, default: 30}
          example: 30
        - name: download
          in: query
          description: |
            File name under which browsers and `curl -OJ` save the content. If empty
            (`?download`), the newest file name of the blob is used.
          schema: {type: string, maxLength: 255}
          example: disk.qcow2
        - name: Range
          in: header
          schema: {type: string}
          example: bytes=0-99
        - name: If-Range
          in: header
          description: Apply `Range` only if this ETag matches.
          schema: {type: string}
        - name: If-None-Match
          in: header
          schema: {type: string}
        - {$ref: "#/components/parameters/Continued"}
      responses:
        "200":
          description: All bytes.
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestId"}
            ETag: {$ref: "#/components/headers/ETag"}
            X-Firn-State: {$ref: "#/components/headers/State"}
          content:
            application/octet-stream: {schema: {type: string, format: binary}}
            application/vnd.firn.sparse: {schema: {type: string, format: binary}}
        "206":
          description: The requested ranges.
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestId"}
            ETag: {$ref: "#/components/headers/ETag"}
          content:
            application/octet-stream: {schema: {type: string, format: binary}}
            multipart/byteranges: {schema: {type: string, format: binary}}
        "304": {$ref: "#/components/responses/NotModified"}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "416": {$ref: "#/components/responses/Problem"}
        "502": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
        "504": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
    put:
      operationId: putBlobVerified
      security: [{token: ["blobs:write"]}]
      tags: [blobs]
      summary: Upload a blob that must have this hash
      description: |
        Content with another hash is refused with `422` and not stored.

        If the request has `Expect: 100-continue`, the node has the blob, and the caller also has
        the scope `blobs:read`, the node applies the parameters and responds with `200` before the
        body is sent. This does not apply to a request through another node.
      parameters:
        - {$ref: "#/components/parameters/TagQuery"}
        - {$ref: "#/components/parameters/NameQuery"}
        - {$ref: "#/components/parameters/NameBase64Query"}
        - {$ref: "#/components/parameters/UploadKeepQuery"}
        - {$ref: "#/components/parameters/ContentDigest"}
      requestBody: {$ref: "#/components/requestBodies/Content"}
      responses:
        "200": {$ref: "#/components/responses/Added"}
        "201": {$ref: "#/components/responses/Added"}
        "400": {$ref: "#/components/responses/Problem"}
        "413": {$ref: "#/components/responses/Problem"}
        "415": {$ref: "#/components/responses/Problem"}
        "422": {$ref: "#/components/responses/Problem"}
        "507": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
    delete:
      operationId: deleteBlob
      security: [{token: ["blobs:write"]}]
      tags: [blobs]
      summary: Delete a blob
      description: |
        The share of the blob ends with it. The files that this node wrote with this content are
        deleted in the whole cluster. A copy of another member's file fails with `blob_tagged`.
      parameters:
        - name: force
          in: query
          description: |
            Delete the blob even if it has tags, which are removed with it, or if a document
            entry refers to it. The copy of another member's file is deleted too, and fetched again.
            Deleting an image replica also requires the scope
            `images:write`, and fails with `last_replica` unless another online node has a
            replica. Deleting a revision of a configuration requires `admin`, and deleting one of
            its files fails with `config_in_use`.
          schema: {type: boolean, default: false}
        - name: name
          in: query
          description: |
            Remove only this file name, and the file of that name if this node wrote it with this
            content. The content and its share stay while the blob has another
            name and is not cached, or while a folder, a document, an image or a VM needs it, even
            with `force`. With `force`, the last name also removes the user's tags. The status is
            404 if the blob lacks the name. Without this parameter, the blob is deleted with all
            its names.
          schema: {type: string, minLength: 1, maxLength: 255}
      responses:
        "204": {$ref: "#/components/responses/Done"}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/blobs/{hash}/status:
    parameters:
      - {$ref: "#/components/parameters/Hash"}
    get:
      operationId: getBlobStatus
      security: [{token: ["blobs:read"]}]
      tags: [blobs]
      summary: Size, state and byte ranges of a blob on this node
      responses:
        "200":
          description: The blob and its byte ranges on this node.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/BlobStatus"}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/blobs/{hash}/descriptor:
    parameters:
      - {$ref: "#/components/parameters/Hash"}
    get:
      operationId: getBlobDescriptor
      security: [{token: ["blobs:read"]}]
      tags: [blobs]
      summary: Get a read-only descriptor of a blob's file
      description: |
        On the Unix socket, the response carries the descriptor (`SCM_RIGHTS`), unless the blob
        has no file of its own. The file may be incomplete or damaged. Copy only the ranges that
        `C` records of `getBlob` name, and only if device and inode match the `S` record.
      responses:
        "200":
          description: Whether the response carries a descriptor.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}}
          content:
            application/json:
              schema:
                type: object
                required: [attached]
                properties:
                  attached: {type: boolean}
              example: {attached: false}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/upload-options:
    get:
      operationId: getUploadOptions
      security: [{token: ["blobs:write"]}]
      tags: [blobs]
      summary: Methods of uploading a large file
      parameters:
        - name: channel
          in: query
          description: |
            On the Unix socket, open a channel: a `SOCK_SEQPACKET` socket that arrives with the
            response (`SCM_RIGHTS`). One upload may name it within ten seconds. The client sends
            one byte with the descriptor of its file through the channel, and receives the number
            of bytes read so far (8 bytes, little-endian). Closing the channel ends the upload.
          schema: {type: boolean, default: false}
      responses:
        "200":
          description: The methods.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}}
          content:
            application/json:
              schema:
                type: object
                required: [encodings, socket, device]
                properties:
                  encodings:
                    description: The accepted values of `Content-Encoding`.
                    type: array
                    items: {type: string}
                  socket:
                    description: The path of the Unix socket. Only local clients receive it.
                    type: [string, "null"]
                  device:
                    description: The node accepts descriptors of regular files on this device.
                    type: [integer, "null"]
                    format: int64
                  channel:
                    description: The id of the channel, if one was opened.
                    type: string
                  listener:
                    description: |
                      Only on a loopback address or the Unix socket. A client with the same boot id
                      and port is not behind a tunnel, and gains nothing from a delta.
                    type: object
                    required: [boot_id, port]
                    properties:
                      boot_id: {type: string, description: That of the node's kernel.}
                      port: {type: integer, maximum: 65535, description: 0 for the Unix socket.}
              example: {encodings: [firn-sparse], socket: /run/firn/firn.sock, device: 65024}
        "400": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/upload-base:
    get:
      operationId: getUploadBase
      security: [{token: ["blobs:read"]}]
      tags: [uploads]
      summary: List the blocks that the upload of a file can omit
      description: |
        The base is the newest local file with this name or tag, or the file at this path of an
        earlier folder. Without one, the node fetches the cluster's file of that name.
      parameters:
        - {name: path, in: query, description: "The file name, or the path in a collection.", schema: {type: string}, example: data/dump.sql}
        - {name: tag, in: query, description: "The tag, or the name in the cluster, that the file or its folder will get.", schema: {type: string}, example: nightly}
        - {$ref: "#/components/parameters/BaseAllocated"}
        - {$ref: "#/components/parameters/BaseSample"}
      responses:
        "200": {$ref: "#/components/responses/BaseListing"}
        "202": {$ref: "#/components/responses/BaseFetching"}
        "204": {$ref: "#/components/responses/NoBase"}
        "400": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/blobs/{hash}/verify:
    parameters:
      - {$ref: "#/components/parameters/Hash"}
    post:
      operationId: verifyBlob
      security: [{token: ["blobs:write"]}]
      tags: [blobs]
      summary: Read a blob from disk and check its hash
      description: Damaged parts no longer count as stored. A damaged hash tree is computed again, and damaged content is fetched from peers that have it. The request takes as long as reading the blob. If the client disconnects, the check stops, unless it has found damage.
      responses:
        "200":
          description: The result.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Verified"}
              example: {hash: af1349b9f5f9a1a6a0404dea36dcc9499bcb25c9adc112b7cc9a93cae41f3262, ok: true, checked_bytes: 0, bad_bytes: 0, missing_bytes: 0}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/blobs/{hash}/ticket:
    parameters:
      - {$ref: "#/components/parameters/Hash"}
    get:
      operationId: getBlobTicket
      security: [{token: ["blobs:read"]}]
      tags: [blobs]
      summary: Create a ticket that lets another node fetch the blob
      description: |
        With the scope `blobs:write` the request creates a share and is audited: until the share
        expires or is revoked (`DELETE /api/v1/access/tickets/{hash}`), anyone who has the
        ticket or the hash can download the blob. With `blobs:read` alone no share is created,
        and `opened` is false. The same applies to `HEAD`, and to a login cookie without the
        header `X-Firn-Page`.

        The node does not evict the blob until the share ends, also under the access rule
        `anyone`. Deleting the blob, or one of the share's files on any member, revokes the share.
      parameters:
        - name: file
          in: query
          description: >-
            The file whose deletion revokes the share. The default is each file for which this node
            keeps the blob. Another request for the same blob adds its files.
          schema: {type: string, minLength: 1}
        - name: files_b64
          in: query
          description: The same for several files, or for any bytes. In base64, with a NUL after each name.
          schema: {type: string}
        - name: format
          in: query
          description: "`blob`: node and hash. `endpoint`: only the node, in the format of iroh 1.x."
          schema: {type: string, enum: [blob, endpoint], default: blob}
        - name: sequence
          in: query
          description: The blob is a list of hashes, and its children belong to the ticket.
          schema: {type: boolean, default: false}
        - name: named
          in: query
          description: >-
            Include the newest file name of the blob. The receiving node stores that name,
            and `firn get` writes the file under it. iroh ignores the name.
            For a collection it implies `sequence`.
          schema: {type: boolean, default: false}
        - name: expires
          in: query
          description: |
            Lifetime of the share in seconds. Under the access rule `anyone`, it limits only the hold.
          schema: {type: number, minimum: 1, maximum: 315360000, default: 604800}
        - name: open
          in: query
          description: "`false`: do not create a share; only report an existing one."
          schema: {type: boolean, default: true}
      responses:
        "200":
          description: The ticket.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}}
          content:
            application/json:
              schema:
                type: object
                required: [ticket, opened, readers, expires]
                properties:
                  ticket: {type: string}
                  opened: {$ref: "#/components/schemas/ShareOpened"}
                  readers: {$ref: "#/components/schemas/ShareReaders"}
                  expires: {$ref: "#/components/schemas/ShareExpires"}
              example: {ticket: blobadvvq..., opened: true, readers: ticket, expires: "2026-11-27T10:11:12.345Z"}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/blobs/{hash}/providers:
    parameters:
      - {$ref: "#/components/parameters/Hash"}
    get:
      operationId: getBlobProviders
      security: [{token: ["blobs:read"]}]
      tags: [blobs, peers]
      summary: List the peers that have a blob
      description: |
        Queries every member of the cluster, and includes their earlier announcements. Other linked
        nodes are queried only if neither this node nor a linked member has the blob, and report
        only what this node may read. `missing` lists the nodes without a result within `timeout`.
        A peer's response is only a claim; a transfer verifies it.
      parameters:
        - name: timeout
          in: query
          description: Seconds to wait for responses.
          schema: {type: number, minimum: 0.1, maximum: 30, default: 2}
          example: 2
        - {$ref: "#/components/parameters/Cursor"}
        - {$ref: "#/components/parameters/OptionalLimit"}
      responses:
        "200":
          description: The peers that have the blob, completely or in part.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}, Link: {$ref: "#/components/headers/Link"}}
          content:
            application/json:
              schema:
                type: object
                required: [items, next]
                properties:
                  items: {type: array, items: {$ref: "#/components/schemas/Provider"}}
                  next: {$ref: "#/components/schemas/Next"}
                  missing: {$ref: "#/components/schemas/Missing"}
              example:
                items:
                  - {peer: ae58ff8833241ac82d6ff7611046ed67b5072d142c588d0063e942d9a75502b6, state: complete, size: 1073741824, held_bytes: 1073741824, heard: "2026-11-20T10:11:12.345Z"}
                next: null
        "400": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/uploads:
    get:
      operationId: listUploads
      security: [{token: ["blobs:write"]}]
      tags: [uploads]
      summary: Unfinished uploads of blobs
      description: Lists the caller's uploads. A caller with the scope `admin` sees those of all logins.
      parameters:
        - {$ref: "#/components/parameters/Cursor"}
        - {$ref: "#/components/parameters/OptionalLimit"}
      responses:
        "200": {$ref: "#/components/responses/ResumableUploads"}
        "400": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
    post:
      operationId: createUpload
      security: [{token: ["blobs:write"]}]
      tags: [uploads]
      summary: Create a resumable upload of a blob
      description: |
        The endpoint for clients of [tus 1.0](https://tus.io/protocols/resumable-upload), with the
        extensions creation, termination and expiration. Only the login that created an upload can
        continue it. An upload survives a restart of the node, and is deleted after
        `http.upload_expiry` without progress. A node keeps 256 unfinished uploads, and 64 of one
        login (`too_many_uploads`).
      parameters:
        - {$ref: "#/components/parameters/TusResumable"}
        - {$ref: "#/components/parameters/UploadLength"}
        - {$ref: "#/components/parameters/UploadMetadata"}
        - {$ref: "#/components/parameters/TagQuery"}
        - {$ref: "#/components/parameters/NameQuery"}
        - {$ref: "#/components/parameters/NameBase64Query"}
        - {$ref: "#/components/parameters/UploadKeepQuery"}
        - {$ref: "#/components/parameters/UploadHash"}
        - {$ref: "#/components/parameters/UploadAllocated"}
      responses:
        "201": {$ref: "#/components/responses/UploadCreated"}
        "400": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "412": {$ref: "#/components/responses/Problem"}
        "413": {$ref: "#/components/responses/Problem"}
        "507": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/uploads/{id}:
    parameters:
      - {$ref: "#/components/parameters/UploadId"}
    get:
      operationId: getUpload
      security: [{token: ["blobs:write"]}]
      tags: [uploads]
      summary: The progress or the result of an upload
      description: |
        `HEAD` is the request of tus, and needs `Tus-Resumable`. It ends a `PATCH` that is still
        running, flushes the received bytes, and reports the offset at which to continue. `GET` does
        not disturb a `PATCH`, and reports the offset of the latest flush.

        The offset equals the size only when the upload has a `result`. If the last step was
        interrupted or failed, the offset is one less, and sending the last byte repeats that step.
      responses:
        "200": {$ref: "#/components/responses/ResumableUpload"}
        "404": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
    patch:
      operationId: continueUpload
      security: [{token: ["blobs:write"]}]
      tags: [uploads]
      summary: Send the next bytes of an upload
      description: |
        The node keeps the bytes that arrive, even if the connection breaks. A later request takes
        over the upload from an earlier one, which fails with `409`. The request with the last byte
        stores the content, and reports the errors of a plain upload.

        The body may use the sparse encoding of plain uploads. Its records then begin at
        `Upload-Offset`, and `allocated` refers to the rest of the content.

        The body may also be a delta, which is compressed and can copy blocks from the base that
        `getUploadBase` has listed. `docs/internals/protocol.md` specifies it under "Delta uploads".
      parameters:
        - {$ref: "#/components/parameters/TusResumable"}
        - {$ref: "#/components/parameters/UploadOffset"}
        - {$ref: "#/components/parameters/ContentDigest"}
      requestBody: {$ref: "#/components/requestBodies/UploadPart"}
      responses:
        "204": {$ref: "#/components/responses/UploadContinued"}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "412": {$ref: "#/components/responses/Problem"}
        "413": {$ref: "#/components/responses/Problem"}
        "415": {$ref: "#/components/responses/Problem"}
        "422": {$ref: "#/components/responses/Problem"}
        "507": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
    delete:
      operationId: deleteUpload
      security: [{token: ["blobs:write"]}]
      tags: [uploads]
      summary: Delete an upload and its received bytes
      description: A stored blob is not affected. A caller with the scope `admin` may delete any upload.
      responses:
        "204": {$ref: "#/components/responses/Done"}
        "404": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/image-uploads:
    get:
      operationId: listImageUploads
      security: [{token: ["images:write"]}]
      tags: [uploads]
      summary: Unfinished uploads of images
      description: Lists the caller's uploads. A caller with the scope `admin` sees those of all logins.
      parameters:
        - {$ref: "#/components/parameters/Cursor"}
        - {$ref: "#/components/parameters/OptionalLimit"}
      responses:
        "200": {$ref: "#/components/responses/ResumableUploads"}
        "400": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
    post:
      operationId: createImageUpload
      security: [{token: ["images:write"]}]
      tags: [uploads]
      summary: Create a resumable upload of an image
      description: |
        Works like `POST /api/v1/uploads`, and adds the content as
        `PUT /api/v1/images/{name}/{version}` does. `image` and `version` are required, either in
        the query or in `Upload-Metadata`. The status is 409 if `version` is a channel or `latest`,
        or if it exists with another size or `hash`.
      parameters:
        - {$ref: "#/components/parameters/TusResumable"}
        - {$ref: "#/components/parameters/UploadLength"}
        - {$ref: "#/components/parameters/UploadMetadata"}
        - {name: image, in: query, description: The name of the image., schema: {type: string}, example: debian}
        - {name: version, in: query, schema: {type: string}, example: "12.4"}
        - {name: format, in: query, description: Refuse a file of another format., schema: {$ref: "#/components/schemas/ImageFormat"}}
        - {name: os, in: query, schema: {type: string, maxLength: 64}}
        - {name: arch, in: query, schema: {type: string, maxLength: 64}}
        - {name: description, in: query, schema: {type: string, maxLength: 1000}}
        - {name: labels, in: query, description: "`KEY=VALUE` pairs, separated by commas.", schema: {type: string}}
        - name: signature_b64
          in: query
          description: The signature of the version, as a minisign signature file in base64.
          schema: {type: string}
        - {$ref: "#/components/parameters/UploadHash"}
        - {$ref: "#/components/parameters/UploadAllocated"}
      responses:
        "201": {$ref: "#/components/responses/UploadCreated"}
        "400": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "412": {$ref: "#/components/responses/Problem"}
        "413": {$ref: "#/components/responses/Problem"}
        "507": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/image-uploads/{id}:
    parameters:
      - {$ref: "#/components/parameters/UploadId"}
    get:
      operationId: getImageUpload
      security: [{token: ["images:write"]}]
      tags: [uploads]
      summary: The progress or the result of an upload
      description: Works like `GET /api/v1/uploads/{id}`.
      responses:
        "200": {$ref: "#/components/responses/ResumableUpload"}
        "404": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
    patch:
      operationId: continueImageUpload
      security: [{token: ["images:write"]}]
      tags: [uploads]
      summary: Send the next bytes of an upload
      description: Works like `PATCH /api/v1/uploads/{id}`.
      parameters:
        - {$ref: "#/components/parameters/TusResumable"}
        - {$ref: "#/components/parameters/UploadOffset"}
        - {$ref: "#/components/parameters/ContentDigest"}
      requestBody: {$ref: "#/components/requestBodies/UploadPart"}
      responses:
        "204": {$ref: "#/components/responses/UploadContinued"}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "412": {$ref: "#/components/responses/Problem"}
        "413": {$ref: "#/components/responses/Problem"}
        "415": {$ref: "#/components/responses/Problem"}
        "422": {$ref: "#/components/responses/Problem"}
        "507": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
    delete:
      operationId: deleteImageUpload
      security: [{token: ["images:write"]}]
      tags: [uploads]
      summary: Delete an upload and its received bytes
      description: A stored image is not affected. A caller with the scope `admin` may delete any upload.
      responses:
        "204": {$ref: "#/components/responses/Done"}
        "404": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/blob-batch:
    get:
      operationId: getBlobBatch
      security: [{token: ["blobs:read"]}]
      tags: [blobs]
      summary: Download many small blobs
      description: |
        The response has one item for each hash, in request order. It ends before the first item
        that would take it beyond 4 MiB; request the remaining hashes again. The node does not
        fetch blobs from peers for this operation.

        An item is a kind (1 byte) and a size in bytes (8 bytes, little-endian):

        | Kind | Meaning |
        |---|---|
        | 0 | The blob is absent or damaged. The size is 0. |
        | 1 | The verified content follows. |
        | 2 | The blob is complete, but larger than 256 KiB, or `sizes` is set. No content follows. |
        | 3 | The blob is partial. No content follows. |
      parameters:
        - name: hashes
          in: query
          required: true
          description: "1 to 100 hashes, separated by commas."
          schema: {type: string, pattern: "^[0-9a-f]{64}(,[0-9a-f]{64}){0,99}$"}
          example: af1349b9f5f9a1a6a0404dea36dcc9499bcb25c9adc112b7cc9a93cae41f3262
        - name: sizes
          in: query
          description: Omit all content, to find out which blobs the node has.
          schema: {type: boolean, default: false}
          example: true
        - {$ref: "#/components/parameters/Continued"}
      responses:
        "200":
          description: The items.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}}
          content:
            application/octet-stream:
              schema: {type: string, format: binary}
        "400": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
    post:
      operationId: addBlobBatch
      security: [{token: ["blobs:write"]}]
      tags: [blobs]
      summary: Upload many small blobs
      description: |
        The body has 1 to 1,000 items and at most 4 MiB. An item is the byte 1, the size of the
        blob (8 bytes, little-endian), and its content of at most 256 KiB. The limits
        `http.max_upload_bytes` and `blobs.max_size` apply to each blob.

        The blobs share one flush, and the node responds once all are on disk. An invalid body
        stores nothing. After any other error, some of the blobs may be stored.
      parameters:
        - {$ref: "#/components/parameters/KeepQuery"}
        - {$ref: "#/components/parameters/ContentDigest"}
      requestBody: {$ref: "#/components/requestBodies/Content"}
      responses:
        "200":
          description: The hash of each item, in request order.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}}
          content:
            application/json:
              schema:
                type: object
                required: [hashes]
                properties:
                  hashes: {type: array, items: {$ref: "#/components/schemas/Hash"}}
              example:
                hashes: [af1349b9f5f9a1a6a0404dea36dcc9499bcb25c9adc112b7cc9a93cae41f3262]
        "400": {$ref: "#/components/responses/Problem"}
        "413": {$ref: "#/components/responses/Problem"}
        "415": {$ref: "#/components/responses/Problem"}
        "507": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/providers:
    get:
      operationId: getProviders
      security: [{token: ["blobs:read"]}]
      tags: [blobs, peers]
      summary: List the peers that have each of several blobs
      description: |
        Sends one query for all hashes to every linked member. Members that have only part of a
        blob are omitted. `missing` lists the members without a link, and the peers that do not
        respond within `timeout`. A peer's response is only a claim; a transfer verifies it.
      parameters:
        - name: hashes
          in: query
          required: true
          description: "1 to 100 hashes, separated by commas."
          schema: {type: string, pattern: "^[0-9a-f]{64}(,[0-9a-f]{64}){0,99}$"}
          example: af1349b9f5f9a1a6a0404dea36dcc9499bcb25c9adc112b7cc9a93cae41f3262
        - name: timeout
          in: query
          description: Seconds to wait for responses.
          schema: {type: number, minimum: 0.1, maximum: 30, default: 2}
          example: 2
        - {$ref: "#/components/parameters/Cursor"}
        - {$ref: "#/components/parameters/OptionalLimit"}
      responses:
        "200":
          description: For each hash, in request order, the peers that have the complete blob.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}, Link: {$ref: "#/components/headers/Link"}}
          content:
            application/json:
              schema:
                type: object
                required: [items, next]
                properties:
                  items:
                    type: array
                    items:
                      type: object
                      required: [hash, peers]
                      properties:
                        hash: {$ref: "#/components/schemas/Hash"}
                        peers: {type: array, items: {$ref: "#/components/schemas/NodeId"}}
                  next: {$ref: "#/components/schemas/Next"}
                  missing: {$ref: "#/components/schemas/Missing"}
              example:
                items:
                  - {hash: af1349b9f5f9a1a6a0404dea36dcc9499bcb25c9adc112b7cc9a93cae41f3262, peers: [ae58ff8833241ac82d6ff7611046ed67b5072d142c588d0063e942d9a75502b6]}
                next: null
        "400": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/files:
    get:
      operationId: listFiles
      security: [{token: ["blobs:read"]}]
      tags: [files]
      summary: List the files and folders of the cluster
      description: |
        One item for each name, in the order of bytes. The node first queries the other full members,
        as for `getFile`. A page of a search can have fewer items than `limit`, although `next` is set.

        With `here=true`, the response instead describes what this node stores, with items of the
        schema `File`. That list omits the files inside folders, document values, and cached blobs
        without a name or tag, unless a client has downloaded them with `fetch=peers`. Only that list
        takes `sort`, `order`, `state`, `hashes` and `holders`, and it takes no `prefix`, `delimiter`,
        `former` or `local`.
      parameters:
        - {name: prefix, in: query, description: Only names that begin with these bytes., schema: {type: string, maxLength: 1000}, example: models/}
        - name: delimiter
          in: query
          description: |
            The names that have a further slash after `prefix` appear once, as an item of the kind
            `prefix` that ends with that slash.
          schema: {type: string, enum: [/]}
        - name: former
          in: query
          description: |
            List the versions that were replaced or deleted in the last seven days, by name and then
            newest first. Their content is cache, and may have been evicted. A consumer refuses this
            parameter, and it cannot be combined with `delimiter`.
          schema: {type: boolean, default: false}
        - {$ref: "#/components/parameters/LocalList"}
        - {$ref: "#/components/parameters/Cursor"}
        - {$ref: "#/components/parameters/Limit"}
        - {name: here, in: query, description: List what this node stores., schema: {type: boolean, default: false}}
        - name: q
          in: query
          description: |
            Only names that contain this string after `prefix` (case-insensitive). With `here=true`,
            a tag or the beginning of a hash matches too.
          schema: {type: string, maxLength: 255}
          example: photos
        - name: sort
          in: query
          description: "`hash` is the fastest order for reading all pages; only its first page has `total`."
          schema: {type: string, enum: [name, size, added, hash], default: name}
        - name: order
          in: query
          schema: {type: string, enum: [asc, desc], default: asc}
        - name: state
          in: query
          description: Only items in this state.
          schema: {type: string, enum: [complete, partial]}
        - name: hashes
          in: query
          description: |
            1 to 100 hashes, separated by commas. The response describes those that are on this
            node, whether or not they are `listed`. Only `holders` applies in addition.
          schema: {type: string, pattern: "^[0-9a-f]{64}(,[0-9a-f]{64}){0,99}$"}
        - {$ref: "#/components/parameters/Holders"}
      responses:
        "200":
          description: One page.
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestId"}
            Link: {$ref: "#/components/headers/Link"}
          content:
            application/json:
              schema:
                type: object
                required: [items, next]
                properties:
                  items:
                    type: array
                    items:
                      anyOf:
                        - {$ref: "#/components/schemas/FileEntry"}
                        - {$ref: "#/components/schemas/FilePrefix"}
                        - {$ref: "#/components/schemas/File"}
                  next: {$ref: "#/components/schemas/Next"}
                  total: {$ref: "#/components/schemas/FileTotal", description: "Only with `here=true`."}
                  names:
                    type: [integer, "null"]
                    format: int64
                    minimum: 0
                    description: The number of all current names that this node knows, whatever the filter. Null on a consumer, and absent with `here=true`.
                  missing: {$ref: "#/components/schemas/Missing"}
              example:
                items:
                  - {name: models/llama.bin, hash: 5b6f1a5e0ab5fbbb3cbd9f6c2bb9c1a1f9a8f6d3c6f1e2d1c0b9a8f7e6d5c4b3, kind: file, size: 339738624, mode: "0644", mtime: null, file_name: null, writer: ae58ff8833241ac82d6ff7611046ed67b5072d142c588d0063e942d9a75502b6, writer_name: atlas, time: "2026-11-20T10:11:12.345Z"}
                next: null
        "400": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/files/{name}:
    parameters:
      - name: name
        in: path
        required: true
        description: |
          The name, as percent-encoded bytes. `/` may be encoded or not, and `+` is literal. A name has
          at most 1,000 bytes, and no NUL, empty segment, `.` or `..`. For a read, a path inside a
          folder may follow the folder's name. It begins below the folder's top directory, if the
          folder has exactly one.
        schema: {type: string}
        example: models/llama.bin
    get:
      operationId: getFile
      security: [{token: ["blobs:read"]}]
      tags: [files]
      summary: Download a file, a folder, or a part of a folder
      description: |
        The node queries the other full members for up to two seconds, and responds with the newest
        version that any of them knows. It fetches missing content, and never substitutes an older
        version. The status is `503` if no member has the content (`file_unavailable`), if none of at
        least two other permanent full members responds (`list_unavailable`), or if the version is
        dated over ten minutes ahead (`file_clock`).

        A file is streamed while it is fetched, with ranges and encodings as for `getBlob`. `HEAD` and
        `304` fetch nothing. A folder, or a directory in it, is an archive as for `getCollection`, which
        begins when its files are on this node. Only the folder's index and the requested files are fetched.

        The `ETag` is the hash of the file, or of the complete folder. A later range without `If-Range`
        gets the version from which the same client has last read the first byte. In a cluster, a range
        without an end fails with `name_moved` instead, if that version is no longer current.
      parameters:
        - name: format
          in: query
          description: |
            | Value | Response |
            |---|---|
            | `tar`, `zip` | an archive of a folder or directory; `tar` is the default |
            | `json` | one level of a folder or directory, as for `listFolderEntries`, with `cursor`, `limit` and `q` |
            | `entry` | the item of the file or of the enclosing folder, with `path`. Nothing is fetched, and `path` is not checked |
          schema: {type: string, enum: [tar, zip, json, entry]}
        - {$ref: "#/components/parameters/LocalList"}
        - {name: owner, in: query, description: "The name or id of a member, which must respond (`list_unavailable`) and must have written the current version (`wrong_owner`).", schema: {type: string}}
        - name: timeout
          in: query
          description: Seconds to wait for the first missing byte, and for each later part.
          schema: {type: number, minimum: 0.1, maximum: 3600, default: 30}
        - name: download
          in: query
          description: File name under which browsers save the content. If empty, the file's own name is used.
          schema: {type: string, maxLength: 255}
        - {$ref: "#/components/parameters/Unsafe"}
        - {$ref: "#/components/parameters/Cursor"}
        - {$ref: "#/components/parameters/Limit"}
        - {name: q, in: query, description: "With `format=json`, as for `listFolderEntries`.", schema: {type: string, maxLength: 255}}
        - {name: Range, in: header, schema: {type: string}, example: bytes=0-99}
        - {$ref: "#/components/parameters/IfNoneMatch"}
        - {$ref: "#/components/parameters/Continued"}
      responses:
        "200":
          description: The content, the item, or one page of a directory.
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestId"}
            ETag: {description: "Absent for `format=json`.", schema: {type: string}}
            Link: {$ref: "#/components/headers/Link"}
          content:
            application/octet-stream: {schema: {type: string, format: binary}}
            application/x-tar: {schema: {type: string, format: binary}}
            application/zip: {schema: {type: string, format: binary}}
            application/json:
              schema:
                anyOf:
                  - {$ref: "#/components/schemas/FileEntry"}
                  - {$ref: "#/components/schemas/FolderLevel"}
              example: {name: models/llama.bin, hash: 5b6f1a5e0ab5fbbb3cbd9f6c2bb9c1a1f9a8f6d3c6f1e2d1c0b9a8f7e6d5c4b3, kind: file, size: 339738624, mode: "0644", mtime: null, file_name: null, writer: ae58ff8833241ac82d6ff7611046ed67b5072d142c588d0063e942d9a75502b6, writer_name: atlas, time: "2026-11-20T10:11:12.345Z", path: null}
        "206":
          description: The requested ranges.
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestId"}
            ETag: {$ref: "#/components/headers/ETag"}
          content:
            application/octet-stream: {schema: {type: string, format: binary}}
            multipart/byteranges: {schema: {type: string, format: binary}}
        "304": {$ref: "#/components/responses/NotModified"}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/FileNotFound"}
        "409": {$ref: "#/components/responses/Problem"}
        "416": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
        "504": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
    put:
      operationId: putFile
      security: [{token: ["blobs:write"]}]
      tags: [files]
      summary: Upload a file or folder under a name
      description: |
        The content replaces the name's current version in the whole cluster. The node responds when
        the content and its entry are on its own disk. After a failure, the previous version stays current.
        `curl -T FILE .../files/DIR/` appends the file's name to the URL.

        The body is the content, in any encoding of `putBlob`. Resumable, delta and batched uploads first
        store the content with `keep=cache`, and then name it with `hash`.

        A name inside a folder, and a folder above other names, are refused with `folder_conflict`.
        Conditions compare the hash, and are atomic only among the requests to one node. If a body has more
        than 1 MiB or an unknown size, the node sends a foreseeable refusal before it reads the body.
      parameters:
        - name: format
          in: query
          description: "The body is an archive as for `putCollection`, and becomes a folder."
          schema: {type: string, enum: [tar]}
        - {name: times, in: query, description: "With `format=tar`, keep modification times.", schema: {type: boolean, default: false}}
        - name: hash
          in: query
          description: |
            Name existing content; the request has no body. If this node lacks the content, it fetches
            it from other members, which also needs the scope `blobs:read`. A collection whose only entry
            is a top-level file becomes that file, with its mode and time, unless `kind` is `folder`.
          schema: {$ref: "#/components/schemas/Hash"}
        - {name: kind, in: query, description: "With `hash` or `dry_run`: what the content must be.", schema: {type: string, enum: [file, folder]}}
        - {name: mode, in: query, description: "Permission bits, which `firn get` applies under its umask.", schema: {$ref: "#/components/schemas/EntryMode"}}
        - {name: mtime, in: query, description: "The modification time, as RFC 3339 or Unix milliseconds.", schema: {type: string, format: date-time}}
        - {name: file_name, in: query, description: "The name that `firn get` and browsers give the file, instead of the last segment of the name.", schema: {type: string, maxLength: 255}}
        - {$ref: "#/components/parameters/OnlyOwn"}
        - name: wait
          in: query
          description: |
            After the write, wait up to this many seconds until `files.copies` members keep the file, or
            all permanent full members if the cluster has fewer. An ephemeral member always waits, by
            default for an hour. After `424` (`copies_refused`) and `504` (`copies_pending`), the file is
            written nevertheless, and the problem has `file` and `copies`.
          schema: {type: number, minimum: 0, maximum: 3600}
        - name: dry_run
          in: query
          description: |
            Write nothing; the request has no body. The response is `204`, or the refusal that a write of
            new content would get.
          schema: {type: boolean, default: false}
        - {$ref: "#/components/parameters/IfMatch"}
        - {$ref: "#/components/parameters/IfNoneMatch"}
        - {$ref: "#/components/parameters/ContentDigest"}
      requestBody:
        required: false
        content:
          application/octet-stream: {schema: {type: string, format: binary}}
          application/vnd.firn.sparse: {schema: {type: string, format: binary}}
          application/x-tar: {schema: {type: string, format: binary}}
      responses:
        "200": {$ref: "#/components/responses/FileWritten"}
        "201": {$ref: "#/components/responses/FileWritten"}
        "204":
          description: The dry run has found no objection.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        "413": {$ref: "#/components/responses/Problem"}
        "415": {$ref: "#/components/responses/Problem"}
        "424": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
        "504": {$ref: "#/components/responses/Problem"}
        "507": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
    delete:
      operationId: deleteFile
      security: [{token: ["blobs:write"]}]
      tags: [files]
      summary: Delete a name in the whole cluster
      description: |
        The content becomes cache, which is evicted last for a week. `putFile` with its `hash` restores it.
      parameters:
        - {$ref: "#/components/parameters/OnlyOwn"}
        - {$ref: "#/components/parameters/IfMatch"}
        - {$ref: "#/components/parameters/IfNoneMatch"}
      responses:
        "200":
          description: The version that was deleted.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/FileEntry"}
              example: {name: models/llama.bin, hash: 5b6f1a5e0ab5fbbb3cbd9f6c2bb9c1a1f9a8f6d3c6f1e2d1c0b9a8f7e6d5c4b3, kind: file, size: 339738624, mode: "0644", mtime: null, file_name: null, writer: ae58ff8833241ac82d6ff7611046ed67b5072d142c588d0063e942d9a75502b6, writer_name: atlas, time: "2026-11-20T10:11:12.345Z"}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/FileNotFound"}
        "409": {$ref: "#/components/responses/Problem"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        "503": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/blobs/{hash}/file:
    parameters:
      - {$ref: "#/components/parameters/Hash"}
    get:
      operationId: getBlobFile
      security: [{token: ["blobs:read"]}]
      tags: [blobs]
      summary: Get the metadata of a file or folder
      parameters:
        - {$ref: "#/components/parameters/Holders"}
      responses:
        "200":
          description: The file or folder.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}}
          content:
            application/json: {schema: {$ref: "#/components/schemas/File"}}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/blobs/{hash}/holds:
    parameters:
      - {$ref: "#/components/parameters/Hash"}
    get:
      operationId: getFileHolds
      security: [{token: ["blobs:read"]}]
      tags: [blobs]
      summary: Get the reasons for which this node keeps a file
      description: |
        Includes the holds on the folders that contain the file. The space is freed when all holds
        are released. A `file` or `folder` is either a name of the cluster, of which at most 64 are
        listed, or a blob that is kept by its hash. A tag and the file that it wrote are one hold.
      responses:
        "200":
          description: The holds.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}}
          content:
            application/json:
              schema:
                type: object
                required: [holds]
                properties:
                  holds:
                    type: array
                    maxItems: 1000
                    items: {$ref: "#/components/schemas/Hold"}
                  version_holds:
                    type: array
                    description: |
                      The holds for which `firn images keep` keeps the versions that have this content.
                      `name` is `NAME:VERSION`. They do not keep this node's copy.
                    items: {$ref: "#/components/schemas/Hold"}
              example: {holds: [{kind: pin, name: "debian:12.4", hash: ae58ff8833241ac82d6ff7611046ed67b5072d142c588d0063e942d9a75502b6, release: "firn images unpin debian:12.4"}]}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/blobs/{hash}/entries:
    parameters:
      - {$ref: "#/components/parameters/Hash"}
    get:
      operationId: listFolderEntries
      security: [{token: ["blobs:read"]}]
      tags: [blobs]
      summary: List one level of a folder
      description: |
        Folders come first, then files and links, each sorted by name. Entries with a `fault`
        are omitted. `GET /api/v1/collections/{hash}/{path}` downloads a file. A path that is
        not UTF-8 is given in base64, in a field whose name ends with `_b64`.
      parameters:
        - {$ref: "#/components/parameters/Cursor"}
        - {$ref: "#/components/parameters/Limit"}
        - {name: path, in: query, description: "The `path` of a folder. The default is `root`.", schema: {type: string}, example: photos/2026}
        - {name: path_b64, in: query, description: The same in base64., schema: {type: string}}
        - name: q
          in: query
          description: List the files and links at all levels below `path` whose name contains this string (case-insensitive).
          schema: {type: string, maxLength: 255}
      responses:
        "200":
          description: One page.
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestId"}
            Link: {$ref: "#/components/headers/Link"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/FolderLevel"}
              example:
                root: photos
                path: photos
                items:
                  - {name: "2026", path: photos/2026, kind: folder, size: 339738624, files: 41, held: true}
                next: null
                total: {items: 1, files: 41, bytes: 339738624}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/shares:
    get:
      operationId: listShares
      security: [{token: ["blobs:read"]}]
      tags: [blobs]
      summary: List the shares of this node, newest first
      description: Shares of documents are included only with the scope `docs:read`.
      parameters:
        - name: content
          in: query
          description: List only the shares of this blob, and of the folders and documents that contain it.
          schema: {$ref: "#/components/schemas/Hash"}
        - {$ref: "#/components/parameters/Cursor"}
        - {$ref: "#/components/parameters/OptionalLimit"}
      responses:
        "200":
          description: All shares that have not expired.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}, Link: {$ref: "#/components/headers/Link"}}
          content:
            application/json:
              schema:
                type: object
                required: [items, next]
                properties:
                  items: {type: array, items: {$ref: "#/components/schemas/Share"}}
                  next: {$ref: "#/components/schemas/Next"}
              example:
                items:
                  - {id: 5b6f1a5e0ab5fbbb3cbd9f6c2bb9c1a1f9a8f6d3c6f1e2d1c0b9a8f7e6d5c4b3, kind: folder, name: photos, size: 339738624, created: "2026-11-20T10:11:12.345Z", expires: "2026-11-27T10:11:12.345Z", downloads: 2}
                next: null
        "400": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/shares/{id}:
    delete:
      operationId: deleteShare
      security: [{token: ["blobs:write"]}]
      tags: [blobs]
      summary: Revoke a share
      description: |
        For the share of a document, the scope `docs:write` is required in addition. The ETag of a share
        is its `expires` in quotes, so `If-Match` fails if the share has been extended.
      parameters:
        - {$ref: "#/components/parameters/IfMatch"}
        - {$ref: "#/components/parameters/IfNoneMatch"}
        - {name: id, in: path, required: true, description: "Hash of the file or folder, or id of the document.", schema: {type: string}, example: 5b6f1a5e0ab5fbbb3cbd9f6c2bb9c1a1f9a8f6d3c6f1e2d1c0b9a8f7e6d5c4b3}
      responses:
        "204": {$ref: "#/components/responses/Done"}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/collections:
    get:
      operationId: listCollections
      security: [{token: ["blobs:read"]}]
      tags: [collections]
      summary: List the collections on this node, in order of hash
      description: |
        Includes collections created on this node, blobs fetched as collections, and blobs
        tagged as hash sequences.
      parameters:
        - {$ref: "#/components/parameters/Cursor"}
        - {$ref: "#/components/parameters/Limit"}
      responses:
        "200":
          description: One page.
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestId"}
            Link: {$ref: "#/components/headers/Link"}
          content:
            application/json:
              schema:
                type: object
                required: [items, next]
                properties:
                  items: {type: array, items: {$ref: "#/components/schemas/Collection"}}
                  next: {$ref: "#/components/schemas/Next"}
              example:
                items:
                  - {hash: 5b6f1a5e0ab5fbbb3cbd9f6c2bb9c1a1f9a8f6d3c6f1e2d1c0b9a8f7e6d5c4b3, names: [photos], tags: [], files: 1, bytes: 0, added: "2026-11-20T10:11:12.345Z"}
                next: null
        "400": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
    post:
      operationId: addCollection
      security: [{token: ["blobs:write"]}]
      tags: [collections]
      summary: Create a collection from local blobs
      description: |
        A collection assigns names to blobs, like a folder. The collection is itself a blob that
        contains a sequence of hashes. The first hash refers to the list of names. iroh reads
        and writes the same format. The same entries in the same order have the same hash.

        Add the files first, with `POST /blobs`. The body may be up to 64 MiB, which is enough
        for about 400,000 files.
      parameters:
        - {$ref: "#/components/parameters/NameQuery"}
        - {$ref: "#/components/parameters/NameBase64Query"}
        - {$ref: "#/components/parameters/TagQuery"}
        - {$ref: "#/components/parameters/KeepQuery"}
        - {$ref: "#/components/parameters/ContentDigest"}
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [entries]
              additionalProperties: false
              properties:
                entries: {type: array, items: {$ref: "#/components/schemas/CollectionWrite"}}
            example:
              entries:
                - {path: photos/1.jpg, hash: af1349b9f5f9a1a6a0404dea36dcc9499bcb25c9adc112b7cc9a93cae41f3262, mode: "0644"}
                - {path: photos/empty, kind: folder}
                - {path: photos/latest, kind: link, target: 1.jpg}
      responses:
        "201":
          description: The collection is on disk.
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestId"}
            Location: {$ref: "#/components/headers/Location"}
          content:
            application/json:
              schema:
                type: object
                required: [hash, name, files, bytes]
                properties:
                  hash: {$ref: "#/components/schemas/Hash"}
                  name: {type: [string, "null"]}
                  files: {type: integer, format: int64, minimum: 0}
                  bytes: {$ref: "#/components/schemas/Bytes"}
                  allocated_bytes: {$ref: "#/components/schemas/Bytes", description: "The part of `bytes` that is not holes."}
              example: {hash: 5b6f1a5e0ab5fbbb3cbd9f6c2bb9c1a1f9a8f6d3c6f1e2d1c0b9a8f7e6d5c4b3, name: photos, files: 1, bytes: 0}
        "400": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "413": {$ref: "#/components/responses/Problem"}
        "415": {$ref: "#/components/responses/Problem"}
        "507": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
    put:
      operationId: putCollection
      security: [{token: ["blobs:write"]}]
      tags: [collections]
      summary: Upload a folder as a tar archive
      description: |
        The archive may be compressed with gzip, xz, zstd or bzip2. The collection has the same
        hash as after `firn add` of the folder, with its modes, links and empty folders. A hard
        link becomes a file. If the archive contains the folder `.`, then `name` is that folder's
        name. `http.max_upload_bytes` also limits the decompressed archive.

        Devices, pipes and incomplete downloads of `firn get` are skipped. A path that leaves the
        folder or that `CollectionWrite` does not allow, two different entries with one path, and
        a truncated archive are refused. A failed upload leaves no files behind. A node receives
        at most 16 archives at once.
      parameters:
        - {$ref: "#/components/parameters/NameQuery"}
        - {$ref: "#/components/parameters/NameBase64Query"}
        - {$ref: "#/components/parameters/TagQuery"}
        - {$ref: "#/components/parameters/KeepQuery"}
        - {name: times, in: query, description: Keep modification times., schema: {type: boolean, default: false}}
        - {$ref: "#/components/parameters/ContentDigest"}
      requestBody:
        required: true
        content:
          application/x-tar: {schema: {type: string, format: binary}}
      responses:
        "201":
          description: The collection is on disk.
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestId"}
            Location: {$ref: "#/components/headers/Location"}
          content:
            application/json:
              schema:
                type: object
                required: [hash, name, files, bytes, allocated_bytes, skipped_count, skipped]
                properties:
                  hash: {$ref: "#/components/schemas/Hash"}
                  name: {type: [string, "null"], description: "The parameter `name`, or the name of the only top-level entry."}
                  files: {type: integer, format: int64, minimum: 0}
                  bytes: {$ref: "#/components/schemas/Bytes"}
                  allocated_bytes: {$ref: "#/components/schemas/Bytes", description: "The part of `bytes` that is not holes."}
                  skipped_count: {type: integer, format: int64, minimum: 0}
                  skipped:
                    type: array
                    description: The first 100 skipped entries.
                    items:
                      type: object
                      required: [path, reason]
                      properties:
                        path: {type: string}
                        reason: {type: string}
              example:
                hash: 5b6f1a5e0ab5fbbb3cbd9f6c2bb9c1a1f9a8f6d3c6f1e2d1c0b9a8f7e6d5c4b3
                name: photos
                files: 1
                bytes: 0
                allocated_bytes: 0
                skipped_count: 1
                skipped: [{path: photos/queue, reason: is a pipe}]
        "400": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "413": {$ref: "#/components/responses/Problem"}
        "415": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
        "507": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/collections/{hash}:
    parameters:
      - {$ref: "#/components/parameters/Hash"}
    get:
      operationId: getCollection
      security: [{token: ["blobs:read"]}]
      tags: [collections]
      summary: List a collection, or download it as an archive
      description: |
        With `format`, the response is an uncompressed archive of the collection, generated as
        it is sent. It has every entry, or the status is 409: `blob_partial` if a file is missing
        or known to be damaged, and `unsafe_entries` as the parameter `unsafe` describes. If the
        node finds damage during the response, it closes the connection inside an entry, so
        that the extraction fails. An entry without `mtime` gets the time at which the
        collection was added to this node.

        Without `format`, the response lists the files in collection order, then folders and
        links. A folder is listed only if it is empty, has an `mtime`, or has a mode other than
        `0755`. The names are untrusted: a client must not write an entry with a `fault` to
        disk.
      parameters:
        - {$ref: "#/components/parameters/Cursor"}
        - {$ref: "#/components/parameters/Limit"}
        - name: format
          in: query
          schema: {type: string, enum: [tar, zip]}
        - {$ref: "#/components/parameters/Unsafe"}
        - {$ref: "#/components/parameters/Continued"}
      responses:
        "200":
          description: One page.
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestId"}
            Link: {$ref: "#/components/headers/Link"}
          content:
            application/json:
              schema:
                type: object
                required: [hash, names, files, bytes, items, next]
                properties:
                  hash: {$ref: "#/components/schemas/Hash"}
                  names: {$ref: "#/components/schemas/FileNames"}
                  files: {type: integer, format: int64, minimum: 0, description: "Number of all files, not only those of this page."}
                  bytes: {type: [integer, "null"], format: int64, minimum: 0, description: Total size of all files; null while some files are missing.}
                  items: {type: array, items: {$ref: "#/components/schemas/CollectionEntry"}}
                  next: {$ref: "#/components/schemas/Next"}
              example:
                hash: 5b6f1a5e0ab5fbbb3cbd9f6c2bb9c1a1f9a8f6d3c6f1e2d1c0b9a8f7e6d5c4b3
                names: [photos]
                files: 1
                bytes: 0
                items:
                  - {path: photos/1.jpg, kind: file, mode: "0644", size: 0, hash: af1349b9f5f9a1a6a0404dea36dcc9499bcb25c9adc112b7cc9a93cae41f3262, held: true}
                  - {path: photos/latest, kind: link, target: 1.jpg}
                next: null
            application/x-tar: {schema: {type: string, format: binary}}
            application/zip: {schema: {type: string, format: binary}}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/collections/{hash}/{path}:
    parameters:
      - {$ref: "#/components/parameters/Hash"}
      - name: path
        in: path
        required: true
        description: |
          Path of the file, percent-encoded where necessary. `/` may be encoded or not; bytes
          that are not UTF-8 are percent-encoded unchanged.
        schema: {type: string}
        example: photos/1.jpg
    get:
      operationId: getCollectionFile
      security: [{token: ["blobs:read"]}]
      tags: [collections]
      summary: A file of a collection, or the index of a folder
      description: |
        For a file, the response is the same as for `GET /blobs/{hash}` with the hash of the file.
        `Last-Modified` is the file's `mtime`, or the time at which this node added the collection.
        It is absent if the request has `If-Modified-Since`, because a name can return to older content.

        If `path` is empty or ends with `/`, the response is an HTML page with a link to each file
        and subfolder, for `rclone` and `wget -r`. All files must be on this node.
      parameters:
        - name: fetch
          in: query
          description: Fetch missing bytes of the file from peers.
          schema: {type: string, enum: [peers]}
        - name: timeout
          in: query
          description: Seconds to wait for the first byte, and for each later part.
          schema: {type: number, minimum: 0.1, maximum: 3600, default: 30}
        - name: download
          in: query
          description: |
            File name under which browsers save the content. If empty, the last component of
            `path` is used.
          schema: {type: string, maxLength: 255}
        - name: Range
          in: header
          schema: {type: string}
          example: bytes=0-99
        - {$ref: "#/components/parameters/Continued"}
      responses:
        "200":
          description: All bytes.
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestId"}
            ETag: {$ref: "#/components/headers/ETag"}
            X-Firn-State: {$ref: "#/components/headers/State"}
          content:
            application/octet-stream: {schema: {type: string, format: binary}}
            text/html: {schema: {type: string}}
        "206":
          description: The requested ranges.
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestId"}
            ETag: {$ref: "#/components/headers/ETag"}
          content:
            application/octet-stream: {schema: {type: string, format: binary}}
            multipart/byteranges: {schema: {type: string, format: binary}}
        "304": {$ref: "#/components/responses/NotModified"}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "416": {$ref: "#/components/responses/Problem"}
        "502": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
        "504": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/history:
    get:
      operationId: getHistory
      security: [{token: ["node:read"]}]
      tags: [node]
      summary: Traffic, storage and peer history, for charts
      description: |
        Returns ten minutes in two-second periods, a day in minutes, or a year in hours. Only
        completed periods are included. The minute and hour series survive a restart.
      parameters:
        - {name: span, in: query, schema: {type: string, enum: [10m, 24h, 1y], default: 10m}}
      responses:
        "200":
          description: |
            The oldest period comes first. `null` marks a period in which the node was not
            running.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/History"}
              example:
                span: 24h
                from: "2026-11-20T10:11:00.000Z"
                step_s: 60
                in: [52428800, null, 41943040]
                out: [1048576, null, 0]
                stored: [3500000000, null, 3541943040]
                peers: [4, null, 4]
        "400": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/storage:
    get:
      operationId: getStorage
      security: [{token: ["node:read"]}]
      tags: [blobs]
      summary: Used and free storage
      description: |
        Storage is limited by `store.quota` or `store.min_free`, whichever is reached first. If
        a blob does not fit, the node evicts cached files, in the order of `store.eviction`. If the
        blob still does not fit, it is rejected with `507` (`no_space`).

        Cached files are blobs fetched by `GET /blobs/{hash}?fetch=peers`, and blobs uploaded or
        fetched with `keep: cache`. The node never evicts a blob that is in use, has a tag, or
        is referenced by a document or a collection.
      responses:
        "200":
          description: All sizes are in bytes.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Storage"}
              example:
                used: 3500000000
                allocated: 3500000000
                free: 6500000000
                quota: 10000000000
                min_free: 1073741824
                disk: 500000000000
                blobs: {blobs: 1204, bytes: 3500000000, allocated: 3500000000}
                by:
                  kept: {blobs: 12, bytes: 2000000000, allocated: 2000000000}
                  cache: {blobs: 3, bytes: 500000000, allocated: 500000000}
                  documents: {blobs: 689, bytes: 500000, allocated: 500000}
                  collections: {blobs: 500, bytes: 999500000, allocated: 999500000}
                  partial: {blobs: 0, bytes: 0, allocated: 0}
                in_use: {cache: 0, partial: 0}
        "400": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/cache:
    get:
      operationId: getCache
      security: [{token: ["node:read"]}]
      tags: [blobs]
      summary: Size, hits, misses and evictions of the cache
      description: |
        The top-level figures are those of this node. The figures of the other members come from
        the link records that they publish regularly, so the request queries no member.
        `docs/reference/files.md` defines which requests count as a hit or a miss.
      responses:
        "200":
          description: The figures of this node, of the cluster and of each member.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Cache"}
              example:
                policy: lru
                blobs: 3
                bytes: 500000000
                allocated: 400000000
                hits: 41
                misses: 5
                evictions: 2
                cluster: {blobs: 3, bytes: 500000000, allocated: 400000000, hits: 41, misses: 5, evictions: 2, reporting: 1, not_reporting: 1}
                nodes:
                  - id: 8a88e3dd7409f195fd52db2d3cba5d72ca6709bf1d94121bf3748801b40f6f5c
                    name: atlas
                    self: true
                    state: online
                    reported_at: "2026-03-01T10:00:00.000Z"
                    cache: {blobs: 3, bytes: 500000000, allocated: 400000000, hits: 41, misses: 5, evictions: 2}
                  - id: 8139770ea87d175f56a35466c34c7ecccb8d8a91b4ee37a25df60f5b8fc9b394
                    name: birch
                    self: false
                    state: offline
                    reported_at: null
                    cache: null
        "400": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/storage/prune:
    post:
      operationId: pruneStorage
      security: [{token: ["blobs:write"]}]
      tags: [blobs]
      x-destructive: true
      summary: Delete unneeded blobs
      description: |
        Deletes all cached files. With `untagged`, also deletes every untagged blob that is not
        referenced by a document or a tagged collection. Blobs in use are kept. The files of
        deleted collections are deleted after the response.
      parameters:
        - {$ref: "#/components/parameters/ContentDigest"}
      requestBody:
        required: false
        content:
          application/json:
            schema: {$ref: "#/components/schemas/PruneRequest"}
            example: {dry_run: true, untagged: false}
      responses:
        "200":
          description: The blobs that were deleted, or that would be deleted in a dry run.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Pruned"}
              example: {blobs: 0, bytes: 0, items: []}
        "400": {$ref: "#/components/responses/Problem"}
        "415": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/tags:
    get:
      operationId: listTags
      security: [{token: ["blobs:read"]}]
      tags: [tags]
      summary: All tags, in order of name
      parameters:
        - {$ref: "#/components/parameters/Cursor"}
        - {$ref: "#/components/parameters/Limit"}
      responses:
        "200":
          description: One page.
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestId"}
            Link: {$ref: "#/components/headers/Link"}
          content:
            application/json:
              schema:
                type: object
                required: [items, next]
                properties:
                  items: {type: array, items: {$ref: "#/components/schemas/Tag"}}
                  next: {$ref: "#/components/schemas/Next"}
        "400": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/tags/{name}/content:
    parameters:
      - {name: name, in: path, required: true, description: "Percent-encoded where necessary, including `/`.", schema: {$ref: "#/components/schemas/TagName"}, example: base}
    get:
      operationId: getTagContent
      security: [{token: ["blobs:read"]}]
      tags: [tags]
      summary: Download by tag
      description: |
        Redirects to `getBlob`, or to `getCollection` if the tag has the format `hash_seq`.

        With `fetch=peers`, the name is that of a file or folder of the cluster. This node's tag counts
        only if the name was never written or deleted. A folder is downloaded before the redirect.
        A node without a cluster finds only its own names.
      parameters:
        - {name: download, in: query, description: Passed on to the target., schema: {type: string, maxLength: 255}}
        - {name: fetch, in: query, description: Passed on to the target., schema: {type: string, enum: [peers]}}
        - {name: follow, in: query, description: Passed on to the target., schema: {type: boolean}}
        - {name: timeout, in: query, description: Passed on to the target., schema: {type: number, minimum: 0.1, maximum: 3600}}
        - {name: format, in: query, description: Passed on to the target., schema: {type: string}}
        - {name: unsafe, in: query, description: Passed on to the target., schema: {type: string}}
        - {name: owner, in: query, description: "The name or id of a member, which must respond and must have written the file. Needs `fetch=peers`.", schema: {type: string}}
      responses:
        "307": {$ref: "#/components/responses/Redirect"}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/tags/{name}/content/{path}:
    parameters:
      - {name: name, in: path, required: true, description: "Percent-encoded where necessary, including `/`.", schema: {$ref: "#/components/schemas/TagName"}, example: base}
      - {name: path, in: path, required: true, description: The path in the collection., schema: {type: string}, example: photos/1.jpg}
    get:
      operationId: getTagFile
      security: [{token: ["blobs:read"]}]
      tags: [tags]
      summary: Download a file of a tagged collection
      description: Redirects to `getCollectionFile`. With `fetch=peers`, the name is resolved as in `getTagContent`.
      parameters:
        - {name: download, in: query, description: Passed on to the target., schema: {type: string, maxLength: 255}}
        - {name: fetch, in: query, description: Passed on to the target., schema: {type: string, enum: [peers]}}
        - {name: timeout, in: query, description: Passed on to the target., schema: {type: number, minimum: 0.1, maximum: 3600}}
        - {name: owner, in: query, description: "The name or id of a member, which must respond and must have written the file. Needs `fetch=peers`.", schema: {type: string}}
      responses:
        "307": {$ref: "#/components/responses/Redirect"}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/tags/{name}:
    parameters:
      - name: name
        in: path
        required: true
        description: Percent-encoded where necessary. A slash may be raw, unless the second part of the name is `content`.
        schema: {$ref: "#/components/schemas/TagName"}
        example: base
    get:
      operationId: getTag
      security: [{token: ["blobs:read"]}]
      tags: [tags]
      summary: The blob of a tag
      parameters:
        - {$ref: "#/components/parameters/IfNoneMatch"}
      responses:
        "200":
          description: The tag.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}, ETag: {$ref: "#/components/headers/Version"}}
          content:
            application/json: {schema: {$ref: "#/components/schemas/Tag"}}
        "304": {$ref: "#/components/responses/NotModified"}
        "404": {$ref: "#/components/responses/Problem"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        default: {$ref: "#/components/responses/Problem"}
    put:
      operationId: putTag
      security: [{token: ["blobs:write"]}]
      tags: [tags]
      summary: Set a tag
      description: |
        The blob does not have to be on this node yet. The tags `image:NAME:VERSION` and
        `image-lease:HASH` belong to images, and `config:NAME:HASH` to configurations; every
        operation that sets a tag refuses them with `tag_reserved`.

        If the content is complete on this node, the operation also writes the cluster's file of that
        name. So do uploads with `tag` or `name`, except with `keep=cache`, and transfers with a tag.
        A name that no file can have, or that conflicts with a folder, writes no file. After any
        other error, the tag is set, and the repeated request writes the file.
      parameters:
        - name: keep
          in: query
          description: |
            With `tag`, cached content becomes a cached file again when its last tag or file ends. The
            content must be complete on this node. Otherwise, it stays until it is deleted.
          schema: {type: string, enum: [tag]}
        - {$ref: "#/components/parameters/IfMatch"}
        - {$ref: "#/components/parameters/IfNoneMatch"}
        - {$ref: "#/components/parameters/ContentDigest"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/TagWrite"}
            example: {hash: af1349b9f5f9a1a6a0404dea36dcc9499bcb25c9adc112b7cc9a93cae41f3262}
      responses:
        "200":
          description: The changed tag.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}, ETag: {$ref: "#/components/headers/Version"}}
          content:
            application/json: {schema: {$ref: "#/components/schemas/Tag"}}
        "400": {$ref: "#/components/responses/Problem"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        "413": {$ref: "#/components/responses/Problem"}
        "415": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
    delete:
      operationId: deleteTag
      security: [{token: ["blobs:write"]}]
      tags: [tags]
      summary: Remove a tag and keep the blob
      description: |
        The cluster's file of that name is deleted too, if this node wrote it with the tag's content.
        Removing the tag of a lease fails with `tag_reserved`. The same applies to the tag of a
        replica while its image exists.
      parameters:
        - {$ref: "#/components/parameters/IfMatch"}
        - {$ref: "#/components/parameters/IfNoneMatch"}
      responses:
        "204": {$ref: "#/components/responses/Done"}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/images:
    get:
      operationId: listImages
      security: [{token: ["images:read"]}]
      tags: [images]
      summary: Images, in order of name and version
      description: |
        All nodes of a cluster have the same list. Versions are sorted in version order: `1.9`,
        `1.10`, `2.0-rc1`, `2.0`.
      parameters:
        - name: name
          in: query
          description: Only versions of this image.
          schema: {$ref: "#/components/schemas/ImageWord"}
          example: debian
        - name: q
          in: query
          description: Substring of the name or the description (case-insensitive).
          schema: {type: string}
        - name: os
          in: query
          schema: {type: string, maxLength: 64}
          example: linux
        - name: arch
          in: query
          schema: {type: string, maxLength: 64}
          example: amd64
        - name: format
          in: query
          schema: {$ref: "#/components/schemas/ImageFormat"}
        - name: label
          in: query
          description: "`KEY` or `KEY=VALUE`."
          schema: {type: string, maxLength: 255}
          example: site=berlin
        - name: refused
          in: query
          description: List the versions that lack a signature that `trust.publishers` requires, instead of the others.
          schema: {type: boolean}
        - name: brief
          in: query
          description: |
            List only the 8 highest versions of each image, the 8 latest additions, and the versions that have
            a channel, a conflict, too few replicas or a pending replica. It cannot be combined with `refused`.
          schema: {type: boolean}
        - {$ref: "#/components/parameters/FleetView"}
        - {$ref: "#/components/parameters/Cursor"}
        - {$ref: "#/components/parameters/Limit"}
      responses:
        "200":
          description: One page.
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestId"}
            Link: {$ref: "#/components/headers/Link"}
            X-Firn-Stale: {$ref: "#/components/headers/Stale"}
          content:
            application/json:
              schema:
                type: object
                required: [items, next]
                properties:
                  items: {type: array, items: {$ref: "#/components/schemas/Image"}}
                  next: {$ref: "#/components/schemas/Next"}
                  total: {type: integer, format: int64, description: "With `brief`, the number of matching versions, including the omitted ones."}
        "400": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/image-history/{name}:
    parameters:
      - {$ref: "#/components/parameters/ImageName"}
    get:
      operationId: getImageHistory
      security: [{token: ["images:read"]}]
      tags: [images]
      summary: Get the latest moves of the channels of an image
      description: |
        Without a majority of the voters, the response comes from this node's copy.
      responses:
        "200":
          description: The channels, including deleted ones that have a history.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}}
          content:
            application/json:
              schema:
                type: object
                required: [name, channels]
                properties:
                  name: {$ref: "#/components/schemas/ImageWord"}
                  channels: {type: array, items: {$ref: "#/components/schemas/ChannelHistory"}}
              example:
                name: debian
                channels:
                  - channel: stable
                    version: "12.4"
                    previous: null
                    moves: [{recorded: true, from: null, to: "12.4", time: "2026-01-31T12:00:00.000Z", by: token, name: ci, node_name: atlas}]
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/images/{name}:
    parameters:
      - {$ref: "#/components/parameters/ImageName"}
    delete:
      operationId: deleteOldImages
      security: [{token: ["images:write"]}]
      tags: [images]
      summary: Delete the old versions of an image
      description: |
        Deletes each version that is not among the `keep_last` highest, is not `latest`, is
        neither the current nor the previous version of a channel, is not `in_use`, and has neither
        `overlays` nor `overlay_consumers`. A version also stays if a host in `unreported` may use it,
        because it was added up to an hour after that host was last seen. If the current
        channels cannot be read, nothing is deleted, and the response is `503`. If a full disk has kept
        the node from storing changes to images, the response is `507`.

        A dry run has an `ETag`. With that value in `If-Match`, the request fails if the rule would
        now delete other versions.
      parameters:
        - {$ref: "#/components/parameters/IfMatch"}
        - {$ref: "#/components/parameters/IfNoneMatch"}
        - name: keep_last
          in: query
          required: true
          schema: {type: integer, minimum: 1, maximum: 100000}
          example: 3
        - name: dry_run
          in: query
          description: Report what would be deleted, and delete nothing.
          schema: {type: boolean}
        - name: delete_unsigned
          in: query
          description: Also delete the old versions that this node refuses because they have no signature. Otherwise they stay with the reason `unsigned`.
          schema: {type: boolean}
      responses:
        "200":
          description: All versions, from the lowest to the highest.
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestId"}
            ETag: {description: Only in a dry run. It covers the versions that would be deleted., schema: {type: string}}
          content:
            application/json:
              schema:
                type: object
                required: [dry_run, items, unreported]
                properties:
                  dry_run: {type: boolean}
                  unreported:
                    type: array
                    description: The permanent hosts that cannot report which images they use now.
                    items:
                      type: object
                      required: [node, name, reason]
                      properties:
                        node: {$ref: "#/components/schemas/NodeId"}
                        name: {type: string}
                        reason: {type: string, enum: [offline, no_report]}
                  items:
                    type: array
                    items:
                      type: object
                      required: [name, version, deleted, reasons, channels, in_use]
                      properties:
                        name: {$ref: "#/components/schemas/ImageWord"}
                        version: {$ref: "#/components/schemas/ImageWord"}
                        deleted: {type: boolean}
                        refused: {type: string, description: "Why this node refuses the version. Such a version does not count towards `keep_last`."}
                        reasons:
                          type: array
                          description: Why the version stays. `signed` means that `last` or `latest` applies among the signed versions. `unreported` is given only if no other reason applies.
                          items: {type: string, enum: [last, latest, signed, channel, previous, in_use, overlay, preload, unsigned, unreported]}
                        previous_of:
                          type: array
                          description: The channels whose previous version this is.
                          items: {$ref: "#/components/schemas/ImageWord"}
                        channels: {type: array, items: {$ref: "#/components/schemas/ImageWord"}}
                        in_use: {$ref: "#/components/schemas/ImageUsers"}
                        overlays: {type: array, items: {$ref: "#/components/schemas/Overlay"}}
                        overlay_consumers:
                          type: array
                          description: The consumers that have an overlay of the version.
                          items:
                            type: object
                            required: [node, name]
                            properties:
                              node: {$ref: "#/components/schemas/NodeId"}
                              name: {type: [string, "null"]}
              example:
                dry_run: false
                unreported: []
                items:
                  - {name: debian, version: "12.3", deleted: true, reasons: [], channels: [], in_use: []}
                  - {name: debian, version: "12.4", deleted: false, reasons: [last], channels: [], in_use: []}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        "503": {$ref: "#/components/responses/Problem"}
        "507": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/images/{name}/{version}:
    parameters:
      - {$ref: "#/components/parameters/ImageName"}
      - {$ref: "#/components/parameters/ImageVersion"}
    get:
      operationId: getImage
      security: [{token: ["images:read"]}]
      tags: [images]
      summary: One version of an image
      description: |
        `version` is a version, a channel, or `latest`. `latest` is the highest version;
        pre-releases (`-rc1`, `-beta`) count only if there is no other version. A `404` can have
        the header `X-Firn-Stale` too. A channel gives only the content that was promoted; if its
        version has other content, the response is `404` (`channel_unresolved`).
        If a full disk has kept the node from storing that version's entry, the response is `507`.
      parameters:
        - name: channel
          in: query
          description: Add the `warnings` that an unsigned move of this channel to the version would cause. Nothing is changed.
          schema: {$ref: "#/components/schemas/ImageWord"}
        - name: fallback
          in: query
          description: If the node's disk is full and it lacks the version of the channel, return the latest earlier version that it has, with `fallback_for`.
          schema: {type: boolean, default: false}
        - {$ref: "#/components/parameters/FleetView"}
      responses:
        "200":
          description: The image.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}, ETag: {$ref: "#/components/headers/Version"}, X-Firn-Stale: {$ref: "#/components/headers/Stale"}}
          content:
            application/json: {schema: {$ref: "#/components/schemas/Image"}}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        default: {$ref: "#/components/responses/Problem"}
    put:
      operationId: putImage
      security: [{token: ["images:write"]}]
      tags: [images]
      summary: Upload a version, or set a channel
      description: |
        The body is one of:

        * the file (`curl -f -T disk.qcow2 .../images/debian/12.4`); the metadata is in the query
        * `{"hash"}` and the metadata, for a blob that is complete on this node. This also needs
          `blobs:read`, or `images:read` if the blob is already an image, unless `deriveImage` made it
        * `{"version"}`: points the channel to that version; the response has `warnings`

        The content of a version never changes: different content is rejected with `409`
        (`image_exists`). Sending the same content again updates only the metadata. Members that reach a
        majority of the voters never both accept different content. Other nodes can; both contents are
        then listed with `conflict`, and the name resolves to the one that was promoted, or else to the
        one added first. `DELETE` with `hash` resolves the conflict.

        Without a policy, a second member fetches a replica after the response.

        The format is detected from the file. Files that are not self-contained are rejected
        with `422` (`image_refused`): a qcow2 with a backing file or with data in another file,
        a VMDK or VHDX that refers to other files, and a truncated qcow2, VMDK, VHDX or ISO
        file.

        JSON needs `Content-Type: application/json`. A body that is sent as a form (`curl -d`)
        and is a JSON object with `hash` or `version` is refused with `415`.

        If `trust.publishers` protects the name, a version or channel without a valid signature is rejected
        with `403` (`signature_rejected`).

        The node that adds an image keeps the file as long as the image exists.
      parameters:
        - {$ref: "#/components/parameters/ImageDeclaredFormat"}
        - {$ref: "#/components/parameters/ImageOs"}
        - {$ref: "#/components/parameters/ImageArch"}
        - {$ref: "#/components/parameters/ImageDescription"}
        - {$ref: "#/components/parameters/ImageLabels"}
        - {$ref: "#/components/parameters/ImageSignature"}
        - {$ref: "#/components/parameters/IfMatch"}
        - {$ref: "#/components/parameters/IfNoneMatch"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/ContentDigest"}
      requestBody:
        required: true
        content:
          application/octet-stream: {schema: {type: string, format: binary}}
          application/json:
            schema: {$ref: "#/components/schemas/ImagePut"}
            example: {version: "12.4"}
      responses:
        "200":
          description: The image, which already existed.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}, ETag: {$ref: "#/components/headers/Version"}}
          content:
            application/json: {schema: {$ref: "#/components/schemas/Image"}}
        "201":
          description: The new image, or the image of the new channel.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}, ETag: {$ref: "#/components/headers/Version"}}
          content:
            application/json: {schema: {$ref: "#/components/schemas/Image"}}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        "413": {$ref: "#/components/responses/Problem"}
        "415": {$ref: "#/components/responses/Problem"}
        "422": {$ref: "#/components/responses/Problem"}
        "507": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
    patch:
      operationId: patchImage
      security: [{token: ["images:write"]}]
      tags: [images]
      summary: Change the metadata of a version
      description: |
        Fields that are absent from the body are unchanged. `null` deletes a field or an
        individual label. `signature` adds a signature, even to a version that this node refuses.
        If the version has several contents, `hash` selects the one that is signed.
      parameters:
        - {$ref: "#/components/parameters/IfMatch"}
        - {$ref: "#/components/parameters/IfNoneMatch"}
        - {$ref: "#/components/parameters/ContentDigest"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/ImageFacts"}
            example: {description: For the build machines, labels: {site: berlin, old: null}}
      responses:
        "200":
          description: The changed image.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}, ETag: {$ref: "#/components/headers/Version"}}
          content:
            application/json: {schema: {$ref: "#/components/schemas/Image"}}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        "413": {$ref: "#/components/responses/Problem"}
        "415": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
    delete:
      operationId: deleteImage
      security: [{token: ["images:write"]}]
      tags: [images]
      summary: Delete a version or a channel
      description: |
        A consumer removes a copy that only a rollout or a policy has fetched, and a full member
        does so after a day. The other copies become cached files, which nodes evict when they need
        space. Content that has `readers` is kept until a day after its latest read. Content that
        has `overlays` stays readable while they are registered.

        If a channel points to the content, the response is `409` (`image_promoted`), even with `force`.
        If a majority of the voters cannot confirm the channels, the response has the header `X-Firn-Stale`,
        and the version is added again if the node has missed its promotion.
      parameters:
        - name: force
          in: query
          description: Also unregister the overlays of the version, even if it has been deleted already.
          schema: {type: boolean}
        - name: report
          in: query
          description: Respond with `200` and a report instead of `204`.
          schema: {type: boolean}
        - name: hash
          in: query
          description: If the version is in conflict, delete only this content.
          schema: {$ref: "#/components/schemas/Hash"}
        - {$ref: "#/components/parameters/IfMatch"}
        - {$ref: "#/components/parameters/IfNoneMatch"}
      responses:
        "200":
          description: What was deleted, if the request has `report`.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}, X-Firn-Stale: {$ref: "#/components/headers/Stale"}}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/ImageDeletion"}
              example:
                name: debian
                version: "12.4"
                hash: 9f2c4e0b7a1d3c5e8f6a4b2d0c9e7f5a3b1d8c6e4f2a0b9d7c5e3f1a8b6d4c2e
                channels: []
                undo:
                  - firn images add debian:12.4 9f2c4e0b7a1d3c5e8f6a4b2d0c9e7f5a3b1d8c6e4f2a0b9d7c5e3f1a8b6d4c2e
                stale: false
        "204": {$ref: "#/components/responses/Done"}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        "503": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/images/{name}/{version}/disk:
    parameters:
      - {$ref: "#/components/parameters/ImageName"}
      - {$ref: "#/components/parameters/ImageVersion"}
    get:
      operationId: getImageDisk
      security: [{token: ["images:read"]}]
      tags: [images]
      summary: Read the disk of an image
      description: |
        Like `GET /blobs/{hash}?fetch=peers`, this fetches missing bytes from peers as they are
        read. A VM can boot from this URL before the download is complete.

        A URL with `hash` serves that content or fails, and its response is `immutable`. A URL
        without `hash` that was read on this node in the last day serves the same bytes as
        before or fails, even if the version was deleted, added again or lost a conflict. Its
        response is `no-cache`, and `ETag` has the hash.

        Without `hash`, channels and `latest` are refused with `409` (`image_changes`).
        A node without a cluster refuses a read of missing bytes with `409` (`image_needs_cluster`).

        Until a password is set, every local account may read a URL with `hash` at a loopback
        address without a token.
      parameters:
        - name: hash
          in: query
          description: >-
            The content to serve. It must belong to an image, or have been read under this name
            and version in the last day.
          schema: {$ref: "#/components/schemas/Hash"}
        - name: timeout
          in: query
          description: |
            Seconds to wait for the first byte, and for each later part. A guest operating
            system treats a timeout as a disk failure.
          schema: {type: number, minimum: 0.1, maximum: 3600, default: 600}
        - name: download
          in: query
          description: Name under which browsers and `curl -OJ` save the bytes.
          schema: {type: string, maxLength: 255}
          example: debian.qcow2
        - name: Range
          in: header
          schema: {type: string}
          example: bytes=0-99
        - {$ref: "#/components/parameters/Continued"}
      responses:
        "200":
          description: All bytes.
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestId"}
            ETag: {$ref: "#/components/headers/ETag"}
            X-Firn-State: {$ref: "#/components/headers/State"}
          content:
            application/octet-stream: {schema: {type: string, format: binary}}
        "206":
          description: The requested ranges.
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestId"}
            ETag: {$ref: "#/components/headers/ETag"}
          content:
            application/octet-stream: {schema: {type: string, format: binary}}
            multipart/byteranges: {schema: {type: string, format: binary}}
        "304": {$ref: "#/components/responses/NotModified"}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "416": {$ref: "#/components/responses/Problem"}
        "502": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
        "504": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
    put:
      operationId: putImageDisk
      security: [{token: ["images:write"]}]
      tags: [images]
      summary: Upload a version from a file
      description: |
        The same as `putImage` with a file as the body. Use this operation in generated clients:
        many generators support one media type for each operation, and choose JSON for `putImage`.
        A condition refers to the `ETag` of `getImage`.
      parameters:
        - {$ref: "#/components/parameters/ImageDeclaredFormat"}
        - {$ref: "#/components/parameters/ImageOs"}
        - {$ref: "#/components/parameters/ImageArch"}
        - {$ref: "#/components/parameters/ImageDescription"}
        - {$ref: "#/components/parameters/ImageLabels"}
        - {$ref: "#/components/parameters/ImageSignature"}
        - {$ref: "#/components/parameters/IfMatch"}
        - {$ref: "#/components/parameters/IfNoneMatch"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/ContentDigest"}
      requestBody:
        required: true
        content:
          application/octet-stream: {schema: {type: string, format: binary}}
      responses:
        "200":
          description: The image, which already existed.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}, ETag: {$ref: "#/components/headers/Version"}}
          content:
            application/json: {schema: {$ref: "#/components/schemas/Image"}}
        "201":
          description: The new image.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}, ETag: {$ref: "#/components/headers/Version"}}
          content:
            application/json: {schema: {$ref: "#/components/schemas/Image"}}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        "413": {$ref: "#/components/responses/Problem"}
        "415": {$ref: "#/components/responses/Problem"}
        "422": {$ref: "#/components/responses/Problem"}
        "507": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/images/{name}/{version}/content:
    parameters:
      - {$ref: "#/components/parameters/ImageName"}
      - {$ref: "#/components/parameters/ImageVersion"}
    get:
      operationId: getImageContent
      security: [{token: ["images:read"]}]
      tags: [images]
      summary: Download an image by version, channel or `latest`
      description: |
        Redirects to `getImageDisk` with the version and its hash. Give a VM the target of the
        redirect, never this URL: a hypervisor may follow the redirect for each read. If a full
        disk has kept the node from storing changes to images, only the versions that the node
        knows are redirected; other requests get `507`. The redirect of a channel has the header
        `X-Firn-Stale` if the node cannot reach a majority of the cluster.
      parameters:
        - {name: download, in: query, description: Passed on to the target., schema: {type: string, maxLength: 255}}
        - {name: timeout, in: query, description: Passed on to the target., schema: {type: number, minimum: 0.1, maximum: 3600}}
      responses:
        "307": {$ref: "#/components/responses/Redirect"}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "507": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/images/{name}/{version}/upload-base:
    parameters:
      - {$ref: "#/components/parameters/ImageName"}
      - {$ref: "#/components/parameters/ImageVersion"}
    get:
      operationId: getImageUploadBase
      security: [{token: ["images:read"]}]
      tags: [uploads]
      summary: List the blocks that the upload of a version can omit
      description: The base is a version of the same image. The version in the path need not exist.
      parameters:
        - {$ref: "#/components/parameters/BaseAllocated"}
        - {$ref: "#/components/parameters/BaseSample"}
      responses:
        "200": {$ref: "#/components/responses/BaseListing"}
        "202": {$ref: "#/components/responses/BaseFetching"}
        "204": {$ref: "#/components/responses/NoBase"}
        "400": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/images/{name}/{version}/zeros:
    parameters:
      - {$ref: "#/components/parameters/ImageName"}
      - {$ref: "#/components/parameters/ImageVersion"}
    get:
      operationId: getImageZeros
      security: [{token: ["images:read"]}]
      tags: [images]
      summary: List the verified zeros of an image
      description: |
        Lists the byte ranges from `offset` to `end` that this node has verified to be zeros. A
        client need not read them. The request fetches nothing, so more ranges can appear while
        the node downloads the image. To continue, repeat the request with `end` as the offset.
      parameters:
        - name: hash
          in: query
          required: true
          description: The content, as for the disk of the image.
          schema: {$ref: "#/components/schemas/Hash"}
          example: af1349b9f5f9a1a6a0404dea36dcc9499bcb25c9adc112b7cc9a93cae41f3262
        - name: offset
          in: query
          description: The first byte to cover.
          schema: {type: integer, format: int64, minimum: 0, default: 0}
      responses:
        "200":
          description: The ranges, in ascending order.
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestId"}
          content:
            application/json:
              schema:
                type: object
                required: [zeros, end]
                properties:
                  zeros:
                    type: array
                    items:
                      type: object
                      required: [begin, end]
                      properties:
                        begin: {type: integer, format: int64, minimum: 0}
                        end: {type: integer, format: int64, minimum: 1, description: The first byte after the range.}
                  end:
                    type: integer
                    format: int64
                    minimum: 1
                    description: >-
                      The first byte that the response does not cover. It can be beyond the end
                      of the image.
              example: {zeros: [{begin: 16384, end: 1048576}], end: 1073741824}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/images/{name}/{version}/patch:
    parameters:
      - {$ref: "#/components/parameters/ImageName"}
      - {$ref: "#/components/parameters/ImageVersion"}
    post:
      operationId: deriveImage
      security: [{token: ["images:write"]}]
      tags: [images]
      summary: Make the content of a new version from its parent and a patch
      description: |
        Stores a blob as a cached file, and publishes nothing. To add the version, send the hash
        and `parent` to `putImage`, which then needs no `blobs:read`. The node remembers its latest
        64 results for that purpose, until it restarts.

        The caller also needs `images:read` for the parent. If the parent is incomplete or damaged
        on this node, the status is `409` (`blob_partial`). Read the parent's disk, which fetches
        the missing parts, and repeat the request.
      parameters:
        - name: parent
          in: query
          required: true
          description: "`NAME:VERSION` of the image that the patch applies to."
          schema: {type: string}
          example: "debian:12.4"
        - name: parent_hash
          in: query
          required: true
          description: The content of the parent, as for its disk.
          schema: {$ref: "#/components/schemas/Hash"}
          example: af1349b9f5f9a1a6a0404dea36dcc9499bcb25c9adc112b7cc9a93cae41f3262
        - {$ref: "#/components/parameters/ContentDigest"}
      requestBody:
        required: true
        description: |
          A sparse upload as for `addBlob`, with `Content-Encoding: firn-sparse`. The media type
          must have the parameter `size`, and the records must cover exactly that many bytes. A `C`
          record stands for the bytes at the same offset in the parent's file, and must end within
          that file.
        content:
          application/vnd.firn.sparse: {schema: {type: string, format: binary}}
      responses:
        "200": {$ref: "#/components/responses/Added"}
        "201": {$ref: "#/components/responses/Added"}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "413": {$ref: "#/components/responses/Problem"}
        "415": {$ref: "#/components/responses/Problem"}
        "507": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/images/{name}/{version}/statement:
    parameters:
      - {$ref: "#/components/parameters/ImageName"}
      - {$ref: "#/components/parameters/ImageVersion"}
    get:
      operationId: getImageStatement
      security: [{token: ["images:write"]}]
      tags: [images]
      summary: Get the statement that a publisher signs for a version
      description: |
        The version need not exist yet. If the blob is complete on this node, the size and the
        format are read from it, and otherwise from the version. The request also needs
        `blobs:read`, unless the blob is already an image or the result of this version's latest
        import.
      parameters:
        - name: hash
          in: query
          required: true
          description: The content of the version.
          schema: {$ref: "#/components/schemas/Hash"}
          example: af1349b9f5f9a1a6a0404dea36dcc9499bcb25c9adc112b7cc9a93cae41f3262
      responses:
        "200":
          description: The statement and its fields.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}}
          content:
            application/json:
              schema:
                type: object
                required: [hash, size, format, statement]
                properties:
                  hash: {$ref: "#/components/schemas/Hash"}
                  size: {type: integer, format: int64, description: Bytes of the file.}
                  format: {$ref: "#/components/schemas/ImageFormat"}
                  statement: {type: string, description: The exact text to sign.}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "422": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/images/{name}/{version}/open:
    parameters:
      - {$ref: "#/components/parameters/ImageName"}
      - {$ref: "#/components/parameters/ImageVersion"}
    put:
      operationId: openImage
      security: [{token: ["images:read"]}]
      tags: [images]
      summary: Report that a client has the disk of an image open
      description: |
        The image is `in_use` on this node for the next 60 seconds. Send the request before the
        first read, and repeat it every 20 seconds. Meanwhile, reads of the disk do not count as
        a use of their own.
      parameters:
        - name: hash
          in: query
          required: true
          description: The content, as for `getImageDisk`.
          schema: {$ref: "#/components/schemas/Hash"}
          example: af1349b9f5f9a1a6a0404dea36dcc9499bcb25c9adc112b7cc9a93cae41f3262
        - name: client
          in: query
          required: true
          description: Any string that tells this client from the others on the node.
          schema: {type: string, minLength: 1, maxLength: 64}
          example: mount-1
      responses:
        "204": {$ref: "#/components/responses/Done"}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
    delete:
      operationId: closeImage
      security: [{token: ["images:read"]}]
      tags: [images]
      summary: Report that the client has closed the disk
      parameters:
        - name: hash
          in: query
          required: true
          description: The content, as for `getImageDisk`.
          schema: {$ref: "#/components/schemas/Hash"}
          example: af1349b9f5f9a1a6a0404dea36dcc9499bcb25c9adc112b7cc9a93cae41f3262
        - name: client
          in: query
          required: true
          description: Any string that tells this client from the others on the node.
          schema: {type: string, minLength: 1, maxLength: 64}
          example: mount-1
      responses:
        "204": {$ref: "#/components/responses/Done"}
        "400": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/trust:
    get:
      operationId: getTrust
      security: [{token: ["trust:read"]}]
      tags: [node]
      summary: Trusted publishers, and what this node has refused
      description: |
        `cluster` is the id that a signed statement must name. `publishers` is the setting
        `trust.publishers`, which no request can change. The manual page "Signing" specifies the
        statements.

        `node:read` and every scope for images or configurations include `trust:read`, and a name rule
        for them admits this request too. `refusals` omits the objects that the caller may not read.
      responses:
        "200":
          description: The state of this node.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Trust"}
              example:
                cluster: 9f2c4e0b7a1d3c5e8f6a4b2d0c9e7f5a3b1d8c6e4f2a0b9d7c5e3f1a8b6d4c2e
                publishers:
                  - label: ci
                    key: RWQeQtSxTKv/RZZfE/PMG6EAACoBb9NuMwpDIJnTRB9QQHUuvLhxvXfJ
                    key_id: 45FFAB4CB1D4421E
                    patterns: ["debian*", "config:web"]
                refused: 1
                refusals:
                  - {kind: image, name: debian, version: "13", reason: it is not signed, since: "2026-11-20T10:11:12.345Z"}
                truncated: false
                counters_error: null
        "400": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/overlays:
    get:
      operationId: listOverlays
      security: [{token: ["images:read"]}]
      tags: [images]
      summary: List the registered overlays of all nodes
      description: The list also has the overlays of deleted versions.
      parameters:
        - {name: name, in: query, description: Only the overlays of this image., schema: {type: string}}
        - {name: version, in: query, description: Only the overlays of this version., schema: {type: string}}
        - {name: path, in: query, description: "Only the overlays with this path, on any host.", schema: {type: string}}
        - name: doubtful
          in: query
          description: >-
            List the doubtful bases instead: removed versions whose overlays were deleted, and may
            have been moved, or belonged to a member that has left. Each base is one item, which has a `holder` and no `path`.
          schema: {type: boolean, default: false}
        - {$ref: "#/components/parameters/Cursor"}
        - {$ref: "#/components/parameters/OptionalLimit"}
      responses:
        "200":
          description: The overlays, by image.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}, Link: {$ref: "#/components/headers/Link"}, X-Firn-Stale: {$ref: "#/components/headers/Stale"}}
          content:
            application/json:
              schema:
                type: object
                required: [items, next]
                properties:
                  items: {type: array, items: {$ref: "#/components/schemas/Overlay"}}
                  next: {$ref: "#/components/schemas/Next"}
              example: {items: [], next: null}
        "400": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
    post:
      operationId: registerOverlay
      security: [{token: ["images:read"]}]
      tags: [images]
      summary: Register an overlay, so that the cluster keeps its base
      description: |
        The registration replaces this node's earlier one of the same `host` and `path`. If that
        one has another base, it is replaced only for a caller with `images:write`.
      parameters:
        - {$ref: "#/components/parameters/ContentDigest"}
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [name, version, path]
              additionalProperties: false
              properties:
                name: {$ref: "#/components/schemas/ImageWord"}
                version: {$ref: "#/components/schemas/ImageWord"}
                hash:
                  $ref: "#/components/schemas/Hash"
                  description: >-
                    The hash in the overlay's backing address. Omit it if the address has none;
                    the version then cannot be added again with other content.
                host: {type: string, maxLength: 64, description: The name of the host that has the file.}
                path: {type: string, maxLength: 1023, description: The absolute path of the file.}
                file_id:
                  type: string
                  maxLength: 55
                  description: >-
                    The output of `stat -c %i:%.9W FILE`. If the node finds this file at `path`,
                    the registration ends when the file is deleted.
                temporary: {type: boolean, default: false, description: "The file will not be moved, so its deletion leaves no doubtful base."}
            example: {name: debian, version: "12.4", path: /var/lib/libvirt/images/web.qcow2}
      responses:
        "200":
          description: The registration.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Overlay"}
              example:
                id: 5f0c1d2e3a4b6978
                name: debian
                version: "12.4"
                hash: af1349b9f5f9a1a6a0404dea36dcc9499bcb25c9adc112b7cc9a93cae41f3262
                size: 2147483648
                node: ae58ff8833241ac82d6ff7611046ed67b5072d142c588d0063e942d9a75502b6
                by_name: true
                node_name: birch
                host: null
                path: /var/lib/libvirt/images/web.qcow2
                visible: false
                registered: "2026-11-27T10:11:12.345Z"
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/overlays/{id}:
    parameters:
      - {name: id, in: path, required: true, description: The `id` of the registration., schema: {type: string}, example: 5f0c1d2e3a4b6978}
    delete:
      operationId: unregisterOverlay
      security: [{token: ["images:write"]}]
      tags: [images]
      summary: End the registration of an overlay
      description: For the overlay of a full member, any full member accepts the request, also while the overlay's node is offline. Only a consumer can end its own registrations. The file is not changed. The `id` of a doubtful base releases that base, on any full member.
      responses:
        "204": {$ref: "#/components/responses/Done"}
        "404": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/images/{name}/{version}/import:
    parameters:
      - {$ref: "#/components/parameters/ImageName"}
      - {$ref: "#/components/parameters/ImageVersion"}
    get:
      operationId: getImageImport
      security: [{token: ["images:read"]}]
      tags: [images]
      summary: Show this node's latest import of a version
      description: Unlike `getTransfer`, this operation does not need `blobs:read`.
      parameters:
        - {$ref: "#/components/parameters/TransferWait"}
        - name: id
          in: query
          description: Show this import of the version instead.
          schema: {$ref: "#/components/schemas/TransferId"}
        - {$ref: "#/components/parameters/KnownStatus"}
      responses:
        "200":
          description: The transfer of the import.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}}
          content:
            application/json: {schema: {$ref: "#/components/schemas/Transfer"}}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "424": {$ref: "#/components/responses/Problem"}
        "504": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
    post:
      operationId: importImage
      security: [{token: ["images:write"]}]
      tags: [images]
      summary: Import a version from a URL
      description: |
        As `importFile`, but the file is unpacked by default, and the node publishes the version
        before the transfer completes. A failed import publishes nothing. If the version was
        already imported from this URL, or with this checksum and file name, the file is not
        downloaded again.
      parameters:
        - {$ref: "#/components/parameters/TransferWait"}
        - {$ref: "#/components/parameters/ContentDigest"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/ImageImport"}
            example: {url: "https://images.example/debian-12.qcow2"}
      responses:
        "200": {$ref: "#/components/responses/CompletedTransfer"}
        "202":
          description: The import is saved, and runs as this transfer.
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestId"}
            Location: {description: Path of the transfer., schema: {type: string}}
          content:
            application/json: {schema: {$ref: "#/components/schemas/Transfer"}}
        "400": {$ref: "#/components/responses/Problem"}
        "403": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "413": {$ref: "#/components/responses/Problem"}
        "415": {$ref: "#/components/responses/Problem"}
        "424": {$ref: "#/components/responses/Problem"}
        "504": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/images/{name}/{version}/placement:
    parameters:
      - {$ref: "#/components/parameters/ImageName"}
      - {$ref: "#/components/parameters/ImageVersion"}
    get:
      operationId: getImagePlacement
      security: [{token: ["images:read"]}]
      tags: [images]
      summary: Current and planned replicas of an image
      description: |
        Lists all nodes that are eligible for a replica, in order of preference. Every node
        computes the same order from the id of the image and the ids and disk sizes of the
        nodes.
      parameters:
        - {$ref: "#/components/parameters/ReplicaWait"}
        - {$ref: "#/components/parameters/KnownStatus"}
      responses:
        "200":
          description: The placement policy and the state of each node.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}, ETag: {$ref: "#/components/headers/Version"}}
          content:
            application/json: {schema: {$ref: "#/components/schemas/Placement"}}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        "504": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
    put:
      operationId: putImagePlacement
      security: [{token: ["images:write"]}]
      tags: [images]
      summary: Set the desired number of replicas
      description: |
        The selected nodes fetch the image and keep it. A node that has been offline for
        `images.grace` is replaced, and a node without free space is skipped. A surplus replica
        becomes a cached file once enough other nodes have their replicas.

        A node that is connected to half of the nodes or fewer neither replaces other nodes nor
        releases its own replicas.

        `replicas: auto` places all versions of this name by usage, and removes the policy of this
        version. Each version without a policy of its own gets `minimum` replicas. In addition, a
        node keeps each version that its VMs use, and each later version that is `latest` or has
        a channel. `auto` also removes the policy for later versions.
      parameters:
        - name: later
          in: query
          description: Also apply the policy to each version of this name that is added later.
          schema: {type: boolean}
        - {$ref: "#/components/parameters/ReplicaWait"}
        - {$ref: "#/components/parameters/IfMatch"}
        - {$ref: "#/components/parameters/IfNoneMatch"}
        - {$ref: "#/components/parameters/ContentDigest"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/PlacementPut"}
            example: {replicas: 3, where: {site: berlin}, spread: rack}
      responses:
        "200":
          description: The new placement.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}, ETag: {$ref: "#/components/headers/Version"}}
          content:
            application/json: {schema: {$ref: "#/components/schemas/Placement"}}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        "413": {$ref: "#/components/responses/Problem"}
        "415": {$ref: "#/components/responses/Problem"}
        "504": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
    delete:
      operationId: deleteImagePlacement
      security: [{token: ["images:write"]}]
      tags: [images]
      summary: Remove the placement policy and keep the existing replicas
      parameters:
        - name: auto
          in: query
          description: Also end placement by usage, for all versions of this name.
          schema: {type: boolean}
        - name: later
          in: query
          description: Also remove the policy for later versions of this name.
          schema: {type: boolean}
        - {$ref: "#/components/parameters/IfMatch"}
        - {$ref: "#/components/parameters/IfNoneMatch"}
      responses:
        "204": {$ref: "#/components/responses/Done"}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/configs:
    get:
      operationId: listConfigurations
      security: [{token: ["configs:read"]}]
      tags: [configs]
      summary: List the configurations
      description: |
        The list comes from this node's copy of the keys. It is empty without a cluster. A member
        whose copy is empty asks the Raft leader, and responds with `503` if it reaches none within
        10 seconds.
      parameters:
        - name: allow_stale
          in: query
          description: Respond with an empty list without asking the Raft leader.
          schema: {type: boolean, default: false}
        - {$ref: "#/components/parameters/Cursor"}
        - {$ref: "#/components/parameters/OptionalLimit"}
      responses:
        "200":
          description: The current revision of each configuration, by name.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}, Link: {$ref: "#/components/headers/Link"}}
          content:
            application/json:
              schema:
                type: object
                required: [items, next]
                properties:
                  items: {type: array, items: {$ref: "#/components/schemas/Configuration"}}
                  next: {$ref: "#/components/schemas/Next"}
        "400": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/configs/{name}:
    parameters:
      - {$ref: "#/components/parameters/ConfigName"}
    get:
      operationId: getConfiguration
      security: [{token: ["configs:read"]}]
      tags: [configs]
      summary: The current revision of a configuration
      description: |
        Without `wait`, the node asks the Raft leader, and uses its own copy of the keys if the leader
        does not respond. With `wait`, the response comes as soon as that copy has a revision greater
        than `after`, or a recovery of the cluster has undone its revision. When the time is over, the
        response is the unchanged revision, or `404`. If the node lacks the name, the response is
        `no_cluster` outside a cluster, and `kv_no_majority` without a leader.

        If `trust.publishers` protects the name, all routes omit the revisions that the node refuses.
        If it serves no current revision, the response is `404`, and the problem has the members `refused` and
        `delivery`. The node still serves a staged revision that it trusts.
      parameters:
        - {name: after, in: query, description: The revision that the client already has., schema: {type: integer, format: int64, minimum: 0, default: 0}, example: 6}
        - {name: attempt, in: query, description: "The `attempt` of that revision. Unless it is 0, another attempt also ends the wait.", schema: {type: integer, format: int64, minimum: 0, default: 0}, example: 1}
        - {name: refused, in: query, description: "The refused revision that the client knows, or 0. The wait also ends if the node refuses another one, or none. The default is the one at the start of the request.", schema: {type: integer, format: int64, minimum: 0}, example: 0}
        - {name: sequence, in: query, description: "The `sequence` that the client knows. Unless it is 0, any change of the configuration ends the wait.", schema: {type: integer, format: int64, minimum: 0, default: 0}}
        - {name: presence, in: query, description: "The path of a follower, which counts as running during the wait if the caller has `configs:follow`. No change ends such a wait.", schema: {type: string, minLength: 1, maxLength: 1024}, example: /etc/nginx/conf.d}
        - {name: wait, in: query, description: Seconds to wait for a later revision., schema: {type: number, minimum: 0, maximum: 600, default: 0}, example: 30}
        - {$ref: "#/components/parameters/IfNoneMatch"}
        - {$ref: "#/components/parameters/KnownStatus"}
      responses:
        "200": {$ref: "#/components/responses/Configuration"}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        default: {$ref: "#/components/responses/Problem"}
    put:
      operationId: publishConfiguration
      security: [{token: ["configs:publish"]}]
      tags: [configs]
      summary: Publish a file or folder as the next revision
      description: |
        The body is an archive as for `putCollection`, such as the output of `tar c -C FOLDER .`.
        Modes, symbolic links and empty folders are kept; owners and times are not. The entry `.` gives
        the mode of the folder, which is otherwise `0755`. The node refuses any entry that
        `putCollection` would skip and, without `links`, an absolute link or one that leaves the folder.

        With `kind=file`, the body can also be the file itself, which gets the mode `0644`. A body
        counts as an archive if it has that media type or begins like one, plain or compressed.

        The response is `201` for a new revision, and `200` if the current revision has this content.
        In the second case, followers that have failed try again.
        It is sent once another permanent member has the content, or at once if none is online.
        The `ETag` is the number of the revision. Of several publishers with one `If-Match`, one wins.

        With `stages`, the response describes the new revision, which becomes the current one after the last
        stage; `getConfigRollout` waits for that. The first revision has no stages. If the request has the
        content of a staged revision, it continues a halt with `stages`, and ends the stages without.

        A signature for the content of the current revision replaces that revision's signature. If it
        has none, the request makes a new revision. For a name in `trust.publishers`, the node responds
        with `signature_rejected` unless it accepts the signature.
      parameters:
        - {name: kind, in: query, description: "With `file`, the body is one file or an archive of one file, which followers write under a name of their own.", schema: {type: string, enum: [folder, file], default: folder}}
        - {name: links, in: query, description: "Allow symbolic links that leave the folder. Followers need `--links`, and an archive of the revision omits such links.", schema: {type: boolean, default: false}}
        - {name: reuse, in: query, description: "Allow hard links with the target `/HASH` in the archive. Each stands for that file of the current revision, and has its own path and mode. If the revision lacks the file (`400`), or the node lacks the revision or the file (`404`, `409`), repeat the request with all content.", schema: {type: boolean, default: false}}
        - {name: message, in: query, description: One line of at most 200 bytes for the history., schema: {type: string, maxLength: 200}, example: Raise the timeout}
        - {name: signature_b64, in: query, description: "A minisign signature file for the revision's statement, in base64. Requires `counter`.", schema: {type: string, maxLength: 1368}}
        - {name: counter, in: query, description: "The counter of the statement, such as the time in milliseconds.", schema: {type: integer, format: int64, minimum: 1}}
        - {name: expires, in: query, description: "The expiry of the statement: `never`, or UTC in whole seconds.", schema: {type: string, default: never}}
        - {name: statement, in: query, description: "Publish nothing, and respond with the statement to sign. Requires `counter`.", schema: {type: boolean, default: false}}
        - {name: hash, in: query, description: "If the collection has another hash, refuse it with `422`.", schema: {$ref: "#/components/schemas/Hash"}}
        - {$ref: "#/components/parameters/Stages"}
        - {$ref: "#/components/parameters/Settle"}
        - {$ref: "#/components/parameters/StageTimeout"}
        - {$ref: "#/components/parameters/Tolerate"}
        - {$ref: "#/components/parameters/ConfigWait"}
        - {$ref: "#/components/parameters/IfMatch"}
        - {$ref: "#/components/parameters/IfNoneMatch"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/ContentDigest"}
      requestBody:
        required: true
        content:
          application/x-tar: {schema: {type: string, format: binary}}
          application/octet-stream: {schema: {type: string, format: binary}}
      responses:
        "200":
          description: The unchanged configuration, or the statement.
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestId"}
            ETag: {description: "Pass this value as `If-Match` in a change. Absent for a statement.", schema: {type: string}}
          content:
            application/json: {schema: {$ref: "#/components/schemas/Configuration"}}
            text/plain: {schema: {type: string}}
        "201": {$ref: "#/components/responses/Configuration"}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        "413": {$ref: "#/components/responses/Problem"}
        "415": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
        "504": {$ref: "#/components/responses/Problem"}
        "507": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
    delete:
      operationId: deleteConfiguration
      security: [{token: ["configs:publish"]}]
      tags: [configs]
      summary: Delete a configuration with all its revisions
      description: |
        Followers keep their files. If the name is published again, its numbering continues.
        The request fails with `config_followed` while a follower runs continuously, or did so when its
        permanent host went offline.
      parameters:
        - {name: force, in: query, description: Delete the configuration even if followers run., schema: {type: boolean, default: false}}
        - {$ref: "#/components/parameters/IfMatch"}
        - {$ref: "#/components/parameters/IfNoneMatch"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
      responses:
        "204": {$ref: "#/components/responses/Done"}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        "503": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/configs/{name}/rollback:
    parameters:
      - {$ref: "#/components/parameters/ConfigName"}
    post:
      operationId: rollBackConfiguration
      security: [{token: ["configs:publish"]}]
      tags: [configs]
      summary: Publish the content of an earlier revision again
      description: |
        The content gets a new number, and needs a new signature if it is to be signed. Conditions and responses are those of `publishConfiguration`.
      parameters:
        - {$ref: "#/components/parameters/Stages"}
        - {$ref: "#/components/parameters/Settle"}
        - {$ref: "#/components/parameters/StageTimeout"}
        - {$ref: "#/components/parameters/Tolerate"}
        - {$ref: "#/components/parameters/ConfigWait"}
        - {$ref: "#/components/parameters/IfMatch"}
        - {$ref: "#/components/parameters/IfNoneMatch"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/ContentDigest"}
      requestBody:
        required: false
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              properties:
                revision: {type: [integer, "null"], format: int64, minimum: 1, description: "The default is the latest revision with other content that was not rejected, abandoned or rolled back. If the current revision is a rollback, the default precedes the restored revision. During stages, it is the current revision."}
                message: {type: [string, "null"], maxLength: 200}
                signature: {type: [string, "null"], description: "A minisign signature file. Requires `revision` and `counter`."}
                counter: {type: [integer, "null"], format: int64, minimum: 1}
                expires: {type: [string, "null"], description: "`never`, or UTC in whole seconds."}
            example: {revision: 5}
      responses:
        "200": {$ref: "#/components/responses/Configuration"}
        "201": {$ref: "#/components/responses/Configuration"}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        "413": {$ref: "#/components/responses/Problem"}
        "415": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
        "504": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/configs/{name}/revisions:
    parameters:
      - {$ref: "#/components/parameters/ConfigName"}
    get:
      operationId: listRevisions
      security: [{token: ["configs:read"]}]
      tags: [configs]
      summary: List the latest ten revisions
      parameters:
        - {$ref: "#/components/parameters/Cursor"}
        - {$ref: "#/components/parameters/OptionalLimit"}
      responses:
        "200":
          description: The revisions, newest first.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}, Link: {$ref: "#/components/headers/Link"}}
          content:
            application/json:
              schema:
                type: object
                required: [items, next]
                properties:
                  items: {type: array, items: {$ref: "#/components/schemas/Revision"}}
                  next: {$ref: "#/components/schemas/Next"}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/configs/{name}/content:
    parameters:
      - {$ref: "#/components/parameters/ConfigName"}
    get:
      operationId: getRevisionContent
      security: [{token: ["configs:read"]}]
      tags: [configs]
      summary: List the entries of a revision, or download it as an archive
      description: |
        The response is that of `getCollection`. Unless the request has a `cursor`, the node first
        fetches the files that it lacks, and stores them as cached files.
      parameters:
        - {$ref: "#/components/parameters/Revision"}
        - {$ref: "#/components/parameters/Cursor"}
        - {$ref: "#/components/parameters/Limit"}
        - {name: format, in: query, schema: {type: string, enum: [tar, zip]}}
        - {$ref: "#/components/parameters/Unsafe"}
      responses:
        "200":
          description: One page, or the archive.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}, Link: {$ref: "#/components/headers/Link"}}
          content:
            application/json:
              schema:
                type: object
                required: [hash, names, files, bytes, items, next]
                properties:
                  hash: {$ref: "#/components/schemas/Hash"}
                  names: {$ref: "#/components/schemas/FileNames"}
                  files: {type: integer, format: int64, minimum: 0}
                  bytes: {type: [integer, "null"], format: int64, minimum: 0}
                  items: {type: array, items: {$ref: "#/components/schemas/CollectionEntry"}}
                  next: {$ref: "#/components/schemas/Next"}
            application/x-tar: {schema: {type: string, format: binary}}
            application/zip: {schema: {type: string, format: binary}}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
        "507": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/configs/{name}/upload-base:
    parameters:
      - {$ref: "#/components/parameters/ConfigName"}
    get:
      operationId: getRevisionUploadBase
      security: [{token: ["configs:publish"]}]
      tags: [uploads]
      summary: List the blocks that the next revision can omit
      description: |
        The base consists of the first 64 files above 256 KiB of the newest revision. The body of
        `publishConfiguration` may be a delta of the tar archive against it.
      parameters:
        - {$ref: "#/components/parameters/BaseAllocated"}
      responses:
        "200": {$ref: "#/components/responses/BaseListing"}
        "204": {$ref: "#/components/responses/NoBase"}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/configs/{name}/blob-batch:
    parameters:
      - {$ref: "#/components/parameters/ConfigName"}
    get:
      operationId: getRevisionBatch
      security: [{token: ["configs:read"]}]
      tags: [configs]
      summary: Download many small files of a revision
      description: |
        The response is that of `getBlobBatch`. Call `getRevisionContent` first, which fetches the files.
      parameters:
        - {$ref: "#/components/parameters/Revision"}
        - {name: hashes, in: query, required: true, description: "1 to 100 hashes, separated by commas.", schema: {type: string, pattern: "^[0-9a-f]{64}(,[0-9a-f]{64}){0,99}$"}, example: af1349b9f5f9a1a6a0404dea36dcc9499bcb25c9adc112b7cc9a93cae41f3262}
        - {name: sizes, in: query, description: Omit all content., schema: {type: boolean, default: false}}
      responses:
        "200":
          description: The items.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}}
          content:
            application/octet-stream: {schema: {type: string, format: binary}}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/configs/{name}/blobs/{hash}:
    parameters:
      - {$ref: "#/components/parameters/ConfigName"}
      - {$ref: "#/components/parameters/Hash"}
    get:
      operationId: getRevisionBlob
      security: [{token: ["configs:read"]}]
      tags: [configs]
      summary: Download one file of a revision
      description: |
        The response is that of `getBlob`. Call `getRevisionContent` first, which fetches the files.
      parameters:
        - {$ref: "#/components/parameters/Revision"}
        - {name: Range, in: header, schema: {type: string}, example: bytes=0-99}
        - {name: If-None-Match, in: header, schema: {type: string}}
      responses:
        "200":
          description: All bytes.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}, ETag: {$ref: "#/components/headers/ETag"}}
          content:
            application/octet-stream: {schema: {type: string, format: binary}}
            application/vnd.firn.sparse: {schema: {type: string, format: binary}}
        "206":
          description: The requested ranges.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}, ETag: {$ref: "#/components/headers/ETag"}}
          content:
            application/octet-stream: {schema: {type: string, format: binary}}
            multipart/byteranges: {schema: {type: string, format: binary}}
        "304": {$ref: "#/components/responses/NotModified"}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "416": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/configs/{name}/followers:
    parameters:
      - {$ref: "#/components/parameters/ConfigName"}
    get:
      operationId: listFollowers
      security: [{token: ["configs:read"]}]
      tags: [configs]
      summary: List which follower has applied which revision
      parameters:
        - {$ref: "#/components/parameters/Cursor"}
        - {$ref: "#/components/parameters/OptionalLimit"}
      responses:
        "200":
          description: The followers, by node and path.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}, Link: {$ref: "#/components/headers/Link"}}
          content:
            application/json:
              schema:
                type: object
                required: [revision, items, next]
                properties:
                  revision: {type: integer, format: int64, minimum: 1, description: "The current revision, or a newer one that this node refuses. A follower in a stage has its state with regard to the staged revision."}
                  items: {type: array, items: {$ref: "#/components/schemas/Follower"}}
                  next: {$ref: "#/components/schemas/Next"}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
    post:
      operationId: reportFollower
      security: [{token: ["configs:follow"]}]
      tags: [configs]
      summary: Report the status of a follower on this node
      description: |
        The path identifies the follower, and a node can have 32 for one configuration. A report that
        equals the previous one writes nothing. For an hour, that also holds if `error` differs only
        after its first line. Any other report is a write of a consistent key, except that a consumer
        sends the progress of a follower with `health` only to the full members.
      parameters:
        - {$ref: "#/components/parameters/ContentDigest"}
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [path]
              properties:
                path: {type: string, minLength: 1, maxLength: 1024}
                once: {type: boolean, default: false, description: The follower exits after this run.}
                stages: {type: boolean, default: false, description: "The follower applies `staged` when it is offered, and reports it only after `settle_s`."}
                revision: {type: [integer, "null"], format: int64, minimum: 1, description: The revision that is at the path.}
                failed_revision: {type: [integer, "null"], format: int64, minimum: 1}
                failed_hash: {type: [string, "null"], description: Of `failed_revision`.}
                hash: {type: [string, "null"], description: "Of the content at a follower's path, even if it has not settled."}
                health: {$ref: "#/components/schemas/FollowerHealth"}
                trial: {type: boolean, description: The follower is still testing that content.}
                stopped: {type: boolean, description: The follower has exited in an orderly way.}
                presence: {type: boolean, description: "The follower keeps a request with the parameter `presence` of `getConfiguration` open. After 15 seconds without one, it counts as stopped. Requires `health`."}
                checked: {type: boolean, description: "A health check has just passed. A follower that gives `health` must report each check while `release.heartbeat` is true."}
                attempt: {type: [integer, "null"], format: int64, minimum: 1, description: "The `attempt` of the configuration that the follower has seen. If it is given and a later one exists, a failure counts as `pending`."}
                counter: {type: [integer, "null"], format: int64, minimum: 1, description: "The `counter` of the signature that the follower has seen. If it is given and the revision was signed again since, the follower counts as `pending`."}
                epoch: {type: [integer, "null"], format: int64, minimum: 1, description: "The `epoch` of the configuration that the follower has seen. If it is given and the cluster was recovered since, the follower counts as `pending`."}
                error: {type: [string, "null"], description: "The reason for the failure, of which 2,000 bytes are kept."}
            example: {path: /etc/nginx/conf.d, revision: 7}
      responses:
        "204": {$ref: "#/components/responses/Done"}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "413": {$ref: "#/components/responses/Problem"}
        "415": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
    delete:
      operationId: forgetFollower
      security: [{token: ["configs:publish"]}]
      tags: [configs]
      summary: Remove a follower from the list, and skip it in the open release
      parameters:
        - {name: node, in: query, required: true, description: Name or id of the node., schema: {type: string}, example: hazel}
        - {name: path, in: query, description: The default is all paths of the node., schema: {type: string}}
      responses:
        "204": {$ref: "#/components/responses/Done"}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/images/{name}/{channel}/rollback:
    parameters:
      - {$ref: "#/components/parameters/ImageName"}
      - {$ref: "#/components/parameters/Channel"}
    get:
      operationId: getChannelRollback
      security: [{token: ["images:read"]}]
      tags: [images]
      summary: Show the version that a rollback would restore
      description: |
        Use this operation to show, preload or sign the target of `rollBackChannel`. It has the same errors,
        but refuses a `from` that the channel has left in any way. The `ETag` is that of the channel.
      parameters:
        - {name: from, in: query, description: The version that the channel must point at., schema: {$ref: "#/components/schemas/ImageWord"}}
      responses:
        "200":
          description: The rollback.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}, ETag: {$ref: "#/components/headers/Version"}}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/ChannelRollback"}
              example: {from: "12.5", previous: {version: "12.4", hash: af1349b9f5f9a1a6a0404dea36dcc9499bcb25c9adc112b7cc9a93cae41f3262}, warnings: []}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
    post:
      operationId: rollBackChannel
      security: [{token: ["images:write"]}]
      tags: [images]
      summary: Point a channel at its previous version
      description: |
        The request is safe to repeat. If the channel has been rolled back from `from` already, nothing
        changes, and the response is `200` again. If it has moved in another way, the response is `409`
        (`channel_moved`). The move also ends a preload.

        The previous version must still have the content that it had as the target. Otherwise the response is
        `404` (`image_not_found`) or `409` (`no_previous_version`).

        If `trust.publishers` protects the name, the move needs a new signature, as in `putImage`.
        `getChannelRollback` has the version and the hash for its statement.
      parameters:
        - {$ref: "#/components/parameters/IfMatch"}
        - {$ref: "#/components/parameters/IfNoneMatch"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/ContentDigest"}
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [from]
              properties:
                from: {$ref: "#/components/schemas/ImageWord", description: The version that the channel leaves.}
                version: {type: [string, "null"], description: The version that must be the previous one. A signature requires it.}
                hash: {type: [string, "null"], description: The content that this version must have.}
                signature: {type: [string, "null"], description: "A minisign signature file. Requires `version` and `counter`."}
                counter: {type: [integer, "null"], format: int64, minimum: 1}
                expires: {type: [string, "null"], description: "`never`, or UTC in whole seconds."}
            example: {from: "12.5"}
      responses:
        "200":
          description: The image that the channel points at.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}, ETag: {$ref: "#/components/headers/Version"}}
          content:
            application/json: {schema: {$ref: "#/components/schemas/Image"}}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        "413": {$ref: "#/components/responses/Problem"}
        "415": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/rollouts:
    get:
      operationId: listRollouts
      security: [{token: ["images:read"]}]
      tags: [rollouts]
      summary: List the rollouts of images
      description: |
        The list comes from this node's copy of the keys. The items have no `targets` and no `remaining_s`.
        The list of configurations has the field `staged`.
      parameters:
        - {$ref: "#/components/parameters/Cursor"}
        - {$ref: "#/components/parameters/OptionalLimit"}
      responses:
        "200":
          description: The rollouts, by name and channel.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}, Link: {$ref: "#/components/headers/Link"}}
          content:
            application/json:
              schema:
                type: object
                required: [items, next]
                properties:
                  items: {type: array, items: {$ref: "#/components/schemas/Rollout"}}
                  next: {$ref: "#/components/schemas/Next"}
        "400": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/images/{name}/{channel}/rollout:
    parameters:
      - {$ref: "#/components/parameters/ImageName"}
      - {$ref: "#/components/parameters/Channel"}
    get:
      operationId: getImageRollout
      security: [{token: ["images:read"]}]
      tags: [rollouts]
      summary: The status of a channel's rollout
      parameters:
        - {$ref: "#/components/parameters/RolloutVersion"}
        - {$ref: "#/components/parameters/RolloutHash"}
        - {$ref: "#/components/parameters/AllowOffline"}
        - {$ref: "#/components/parameters/Tolerate"}
        - {$ref: "#/components/parameters/RolloutWait"}
        - {$ref: "#/components/parameters/IfNoneMatch"}
        - {$ref: "#/components/parameters/KnownStatus"}
      responses:
        "200": {$ref: "#/components/responses/Rollout"}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        "424": {$ref: "#/components/responses/Problem"}
        "504": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
    put:
      operationId: putImageRollout
      security: [{token: ["images:write"]}]
      tags: [rollouts]
      summary: Create or change a channel's rollout
      description: |
        Each target holds the version that the channel points at. The body selects the targets with either
        `where` or `nodes`, and consumers can be targets too. The image and the channel need not exist yet.
        Other fields that are omitted keep their values. A cluster can have 64
        rollouts. The response is that of `getImageRollout`.
      parameters:
        - {$ref: "#/components/parameters/RolloutVersion"}
        - {$ref: "#/components/parameters/RolloutHash"}
        - {$ref: "#/components/parameters/AllowOffline"}
        - {$ref: "#/components/parameters/Tolerate"}
        - {$ref: "#/components/parameters/StageTimeout"}
        - {$ref: "#/components/parameters/RolloutWait"}
        - {$ref: "#/components/parameters/IfMatch"}
        - {$ref: "#/components/parameters/IfNoneMatch"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/ContentDigest"}
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              properties:
                where: {type: object, additionalProperties: {type: string}, description: "The labels of the targets; `{}` selects all nodes."}
                nodes: {type: [array, "null"], minItems: 1, items: {type: string}, description: "The names or ids of the targets, instead of `where`. Each new one must be a member. The rule stores the names, so a host that replaces another under its name is a target too."}
                paused: {type: [boolean, "null"], description: Stop or continue the downloads.}
                background: {type: [boolean, "null"], description: "Use only spare network capacity. If the field is absent, the rule keeps its value."}
                preload: {type: [string, "null"], description: "A version that the targets fetch until the channel next moves. `null` ends the preload; with the parameter `version`, only the preload of that version."}
                promotion: {type: [boolean, "null"], description: "The new `preload` is part of a promotion, so a rollback moves the channel once no job waits. The default is true only with both parameters `version` and `stage_timeout`, which `firn images promote` sends."}
            example: {where: {role: hv}}
      responses:
        "200": {$ref: "#/components/responses/Rollout"}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        "413": {$ref: "#/components/responses/Problem"}
        "415": {$ref: "#/components/responses/Problem"}
        "424": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
        "504": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
    patch:
      operationId: patchImageRollout
      security: [{token: ["images:write"]}]
      tags: [rollouts]
      summary: Pause or resume a rollout, or preload a version
      description: |
        To move a channel only when all targets have a version, send `preload` with the parameter `wait`, and
        move the channel after the status `200`. The response is that of `getImageRollout`.
      parameters:
        - {$ref: "#/components/parameters/RolloutVersion"}
        - {$ref: "#/components/parameters/RolloutHash"}
        - {$ref: "#/components/parameters/AllowOffline"}
        - {$ref: "#/components/parameters/Tolerate"}
        - {$ref: "#/components/parameters/StageTimeout"}
        - {$ref: "#/components/parameters/RolloutWait"}
        - {$ref: "#/components/parameters/IfMatch"}
        - {$ref: "#/components/parameters/IfNoneMatch"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/ContentDigest"}
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              properties:
                where: {type: object, additionalProperties: {type: string}, description: "The labels of the targets; `{}` selects all nodes."}
                nodes: {type: [array, "null"], minItems: 1, items: {type: string}, description: "The names or ids of the targets, instead of `where`. Each new one must be a member. The rule stores the names, so a host that replaces another under its name is a target too."}
                paused: {type: [boolean, "null"], description: Stop or continue the downloads.}
                background: {type: [boolean, "null"], description: "Use only spare network capacity. If the field is absent, the rule keeps its value."}
                preload: {type: [string, "null"], description: "A version that the targets fetch until the channel next moves. `null` ends the preload; with the parameter `version`, only the preload of that version."}
                promotion: {type: [boolean, "null"], description: "The new `preload` is part of a promotion, so a rollback moves the channel once no job waits. The default is true only with both parameters `version` and `stage_timeout`, which `firn images promote` sends."}
            example: {paused: true}
      responses:
        "200": {$ref: "#/components/responses/Rollout"}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        "413": {$ref: "#/components/responses/Problem"}
        "415": {$ref: "#/components/responses/Problem"}
        "424": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
        "504": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
    delete:
      operationId: deleteImageRollout
      security: [{token: ["images:write"]}]
      tags: [rollouts]
      summary: Remove a channel's rollout
      description: |
        Its downloads stop, and its copies become cached files.
      parameters:
        - {$ref: "#/components/parameters/IfMatch"}
        - {$ref: "#/components/parameters/IfNoneMatch"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
      responses:
        "204": {$ref: "#/components/responses/Done"}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        "503": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/images/{name}/{channel}/rollout/events:
    parameters:
      - {$ref: "#/components/parameters/ImageName"}
      - {$ref: "#/components/parameters/Channel"}
    get:
      operationId: getImageRolloutEvents
      security: [{token: ["images:read"]}]
      tags: [rollouts]
      summary: The progress of a channel's rollout as server-sent events
      description: |
        The data of each event is a `Rollout`. The first `progress` is sent at once, and further ones at most
        twice a second. The stream ends after one `completed`, `failed` or `timeout`, which correspond to the
        statuses `200`, `424` and `504` of a wait. Without `wait`, the stream has no time limit.
      parameters:
        - {$ref: "#/components/parameters/RolloutVersion"}
        - {$ref: "#/components/parameters/RolloutHash"}
        - {$ref: "#/components/parameters/AllowOffline"}
        - {$ref: "#/components/parameters/Tolerate"}
        - {$ref: "#/components/parameters/RolloutWait"}
        - {$ref: "#/components/parameters/LastEventId"}
        - {$ref: "#/components/parameters/StatusEvents"}
      responses:
        "200": {$ref: "#/components/responses/EventStream"}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/configs/{name}/rollout:
    parameters:
      - {$ref: "#/components/parameters/ConfigName"}
    get:
      operationId: getConfigRollout
      security: [{token: ["configs:read"]}]
      tags: [rollouts]
      summary: The status of a configuration's rollout
      description: |
        The targets are the followers that run continuously. The revision need not have stages.
      parameters:
        - {$ref: "#/components/parameters/RolloutRevision"}
        - {$ref: "#/components/parameters/RolloutHash"}
        - {$ref: "#/components/parameters/AllowOffline"}
        - {$ref: "#/components/parameters/Tolerate"}
        - {$ref: "#/components/parameters/RolloutWait"}
        - {$ref: "#/components/parameters/IfNoneMatch"}
        - {$ref: "#/components/parameters/KnownStatus"}
      responses:
        "200": {$ref: "#/components/responses/Rollout"}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        "424": {$ref: "#/components/responses/Problem"}
        "504": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
    patch:
      operationId: patchConfigRollout
      security: [{token: ["configs:publish"]}]
      tags: [rollouts]
      summary: Pause or resume the stages of a configuration
      description: |
        A paused rollout finishes its stage, and starts no further one. Resuming also continues a rollout that
        has halted, with or without stages: the followers that have failed try again. The `ETag` is the number of the newest revision.
        The response is that of `getConfigRollout`.
      parameters:
        - {$ref: "#/components/parameters/RolloutRevision"}
        - {$ref: "#/components/parameters/RolloutHash"}
        - {$ref: "#/components/parameters/AllowOffline"}
        - {$ref: "#/components/parameters/Tolerate"}
        - {$ref: "#/components/parameters/RolloutWait"}
        - {$ref: "#/components/parameters/IfMatch"}
        - {$ref: "#/components/parameters/IfNoneMatch"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/ContentDigest"}
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              properties:
                paused: {type: [boolean, "null"]}
            example: {paused: false}
      responses:
        "200": {$ref: "#/components/responses/Rollout"}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        "413": {$ref: "#/components/responses/Problem"}
        "415": {$ref: "#/components/responses/Problem"}
        "424": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
        "504": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/configs/{name}/rollout/events:
    parameters:
      - {$ref: "#/components/parameters/ConfigName"}
    get:
      operationId: getConfigRolloutEvents
      security: [{token: ["configs:read"]}]
      tags: [rollouts]
      summary: The progress of a configuration's rollout as server-sent events
      description: |
        The data of each event is a `Rollout`. The first `progress` is sent at once, and further ones at most
        twice a second. The stream ends after one `completed`, `failed` or `timeout`, which correspond to the
        statuses `200`, `424` and `504` of a wait. Without `wait`, the stream has no time limit.
      parameters:
        - {$ref: "#/components/parameters/RolloutRevision"}
        - {$ref: "#/components/parameters/RolloutHash"}
        - {$ref: "#/components/parameters/AllowOffline"}
        - {$ref: "#/components/parameters/Tolerate"}
        - {$ref: "#/components/parameters/RolloutWait"}
        - {$ref: "#/components/parameters/LastEventId"}
        - {$ref: "#/components/parameters/StatusEvents"}
      responses:
        "200": {$ref: "#/components/responses/EventStream"}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/docs:
    get:
      operationId: listDocs
      security: [{token: ["docs:read"]}]
      tags: [docs]
      summary: Documents on this node, in order of name; unnamed ones are last
      parameters:
        - {$ref: "#/components/parameters/Cursor"}
        - {$ref: "#/components/parameters/Limit"}
      responses:
        "200":
          description: One page.
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestId"}
            Link: {$ref: "#/components/headers/Link"}
          content:
            application/json:
              schema:
                type: object
                required: [items, next]
                properties:
                  items: {type: array, items: {$ref: "#/components/schemas/Doc"}}
                  next: {$ref: "#/components/schemas/Next"}
              example:
                items:
                  - {id: 5a3ccd2e9b7a7b6a0bf6ed1d90b5c2f8d1c1b7f8c4b3e2a190817263544f5e6d, name: cluster-config, capability: write, shareable: read, shared: true, entries: 12, bytes: 4096, missing: 0, peers: 2, syncing: 0, created: "2026-11-20T10:11:12.345Z", last_sync: "2026-11-20T10:12:00.001Z"}
                next: null
        "400": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
    post:
      operationId: createDoc
      security: [{token: ["docs:write"]}]
      tags: [docs]
      summary: Create a document
      description: |
        If this node has a document with that name, the response is that document (`200`),
        unchanged. The name is valid on this node only; other nodes know the document by its id.

        `metadata`, `node-state` and `cluster-config` exist from the first start. The members of a
        cluster share them. Without a cluster, they stay on this node.
      parameters:
        - {$ref: "#/components/parameters/ContentDigest"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/DocCreate"}
            example: {name: settings}
      responses:
        "200": {$ref: "#/components/responses/DocMade"}
        "201": {$ref: "#/components/responses/DocMade"}
        "400": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "413": {$ref: "#/components/responses/Problem"}
        "415": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/docs/join:
    post:
      operationId: joinDoc
      security: [{token: ["docs:write"]}]
      tags: [docs]
      summary: Join a document of another node
      description: |
        Requires a ticket from Firn or stock iroh. The node responds immediately, and the first
        sync runs in the background. If the document already exists on this node (`200`), the
        ticket may add write access.
      parameters:
        - {$ref: "#/components/parameters/ContentDigest"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/DocJoin"}
            example: {ticket: docaaacb..., name: settings}
      responses:
        "200": {$ref: "#/components/responses/DocMade"}
        "201": {$ref: "#/components/responses/DocMade"}
        "400": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "413": {$ref: "#/components/responses/Problem"}
        "415": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/docs/{doc}:
    parameters:
      - {$ref: "#/components/parameters/Doc"}
    get:
      operationId: getDoc
      security: [{token: ["docs:read"]}]
      tags: [docs]
      summary: One document
      responses:
        "200":
          description: The document.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}}
          content:
            application/json: {schema: {$ref: "#/components/schemas/Doc"}}
        "404": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
    delete:
      operationId: deleteDoc
      security: [{token: ["docs:write"]}]
      tags: [docs]
      summary: Delete a document from this node
      description: |
        Deletes the entries, the name, the share and write access on this node. Other nodes keep
        the document. Documents of the cluster cannot be deleted (`409`, `doc_shared`).
      responses:
        "204": {$ref: "#/components/responses/Done"}
        "404": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/docs/{doc}/share:
    parameters:
      - {$ref: "#/components/parameters/Doc"}
    post:
      operationId: shareDoc
      security: [{token: ["docs:write"]}]
      tags: [docs]
      summary: Create a ticket that lets another node join the document
      description: |
        The request creates a share: until it expires or is revoked
        (`DELETE /api/v1/access/tickets/{id}`), anyone with the ticket can sync the document with this node.

        A write ticket contains the secret of the document, which cannot be changed. Its holder can
        write through any node that still shares the document.

        `shareable` of the document gives the widest mode that this node accepts. The response is
        `403` (`doc_read_only`) for a write ticket if this node has only read access. It is `409`
        (`doc_not_shareable`) for a write ticket to a document of the present or a former cluster,
        and for any ticket to the built-in documents of a node without a cluster.
      parameters:
        - {$ref: "#/components/parameters/ContentDigest"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/DocShare"}
            example: {mode: read}
      responses:
        "200":
          description: The ticket, in the format of that iroh release.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}}
          content:
            application/json:
              schema:
                type: object
                required: [ticket, mode, id, opened, readers, expires]
                properties:
                  ticket: {type: string}
                  mode: {$ref: "#/components/schemas/DocCapability"}
                  id: {type: string, description: "The id of the document, by which the share is revoked."}
                  writes_ignored: {type: boolean, description: "Always false, because the node refuses a write ticket whose writes it would ignore."}
                  opened: {$ref: "#/components/schemas/ShareOpened"}
                  readers: {$ref: "#/components/schemas/ShareReaders"}
                  expires: {$ref: "#/components/schemas/ShareExpires"}
              example: {ticket: docaaacb..., mode: read, id: ae58ff8833241ac82d6ff7611046ed67b5072d142c588d0063e942d9a75502b6, opened: true, readers: ticket, expires: "2026-11-27T10:11:12.345Z"}
        "400": {$ref: "#/components/responses/Problem"}
        "403": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "413": {$ref: "#/components/responses/Problem"}
        "415": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/docs/{doc}/entries:
    parameters:
      - {$ref: "#/components/parameters/Doc"}
    get:
      operationId: listDocEntries
      security: [{token: ["docs:read"]}]
      tags: [docs]
      summary: Entries by key, with or without their values
      description: |
        Lists the newest entry for each key, across all authors or for one author. Keys that are
        added or removed between two pages cause no duplicates and no gaps. A page may be
        shorter than `limit`, or empty, and still have a `next`.
      parameters:
        - name: prefix
          in: query
          description: Only keys that begin with this prefix.
          schema: {type: string}
          example: node/
        - {$ref: "#/components/parameters/AuthorQuery"}
        - name: since
          in: query
          description: Only entries written at this time or later. The node scans the keys within `prefix`; `getDocEvents` reports changes without a scan.
          schema: {$ref: "#/components/schemas/Moment"}
          example: "2026-11-20T10:11:12.345678Z"
        - {$ref: "#/components/parameters/Cursor"}
        - {$ref: "#/components/parameters/Limit"}
        - name: enc
          in: query
          description: "`base64url`: encoding of `prefix`, which can then contain any bytes."
          schema: {type: string, enum: [base64url]}
        - name: values
          in: query
          description: |
            Add `value`, `value_b64` or `value_omitted` to each entry. A page then ends after 1 MiB
            of values. Without `deleted` and `history`, it can be the body of `writeDocEntries`.
          schema: {type: boolean, default: false}
        - name: deleted
          in: query
          description: Also list deleted keys, whose `size` is 0.
          schema: {type: boolean, default: false}
        - name: history
          in: query
          description: |
            List the latest entry of each author for exactly the key in `prefix`, including deletions. The
            first entry applies, and the others follow from new to old. The list has one page, and excludes
            `author`, `since` and `cursor`.
          schema: {type: boolean, default: false}
      responses:
        "200":
          description: One page.
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestId"}
            Link: {$ref: "#/components/headers/Link"}
          content:
            application/json:
              schema:
                type: object
                required: [items, next]
                properties:
                  items: {type: array, items: {$ref: "#/components/schemas/DocEntry"}}
                  next: {$ref: "#/components/schemas/Next"}
              example:
                items:
                  - {key: node/name, author: 9f3a1c5be0d2847766554433221100ffeeddccbbaa99887766554433221100ff, hash: af1349b9f5f9a1a6a0404dea36dcc9499bcb25c9adc112b7cc9a93cae41f3262, size: 5, timestamp: "2026-11-20T10:11:12.345678Z", held: true}
                  - {key_b64: _wA, author: 9f3a1c5be0d2847766554433221100ffeeddccbbaa99887766554433221100ff, hash: af1349b9f5f9a1a6a0404dea36dcc9499bcb25c9adc112b7cc9a93cae41f3262, size: 5, timestamp: "2026-11-20T10:11:12.345678Z", held: true}
                next: null
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
    post:
      operationId: writeDocEntries
      security: [{token: ["docs:write"]}]
      tags: [docs]
      x-destructive: true
      summary: Write many entries, one for each line
      description: |
        Each line of the body is a JSON object:

        | Line | Effect |
        |---|---|
        | `{"key":"a","value":"text"}` | writes a value |
        | `{"key_b64":"_wA","value_b64":"AAEC"}` | the same with any bytes, as base64 or base64url |
        | `{"key":"a","value":[1.50,true]}` | writes any other JSON value except `null` as its text, without white space |
        | `{"key":"a","delete":true}` | deletes a key |
        | with `"prefix":true` | also deletes the longer keys that begin with this key |

        An object may span several lines. The body may also be a JSON array of such objects, or
        pages of `listDocEntries` with `values`, whose other fields are ignored. `line` and `lines`
        then count the entries. The body must be UTF-8, and may have a byte order mark.

        Lines are processed in order, each when it arrives, so a body of any length needs little
        memory. The node responds when all entries are on disk. A value may be at most 16 KiB in
        this operation; `PUT` accepts larger ones.

        If some lines cannot be written, the other lines are still written, and the response is
        `422` (`doc_lines_failed`). That response has the same members as a successful one: the
        number of entries written, and the line number and reason for the first 100 failures.
        These members are also present when another error ends the request, for example a full
        disk: no line after `lines` was written.
      parameters:
        - {$ref: "#/components/parameters/AuthorQuery"}
        - {$ref: "#/components/parameters/ContentDigest"}
      requestBody:
        required: true
        description: Any media type except that of a form (`multipart/form-data`).
        content:
          application/x-ndjson:
            schema: {type: string, format: binary}
            example: "{\"key\":\"a\",\"value\":\"1\"}\n{\"key\":\"b\",\"value\":\"2\"}\n"
      responses:
        "200":
          description: All lines are on disk.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/DocWritten"}
              example: {lines: 2, written: 2, deleted: 0, failed: 0, errors: []}
        "400": {$ref: "#/components/responses/Problem"}
        "403": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "413": {$ref: "#/components/responses/Problem"}
        "415": {$ref: "#/components/responses/Problem"}
        "422": {$ref: "#/components/responses/Problem"}
        "507": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/docs/{doc}/entries/{key}:
    parameters:
      - {$ref: "#/components/parameters/Doc"}
      - {$ref: "#/components/parameters/DocKey"}
    get:
      operationId: getDocValue
      security: [{token: ["docs:read"]}]
      tags: [docs]
      summary: The value of a key
      description: |
        Returns the newest value, across all authors or for one author. `Range` works as for
        blobs. A value that is not yet on this node is fetched from peers; if it does not arrive
        within `timeout`, the response is `504` (`doc_value_missing`). `HEAD` never fetches:
        `X-Firn-State` shows whether the value is stored locally.
      parameters:
        - {$ref: "#/components/parameters/KeyEncoding"}
        - {$ref: "#/components/parameters/AuthorQuery"}
        - name: timeout
          in: query
          description: Seconds to wait for a value that has to be fetched.
          schema: {type: number, minimum: 0, maximum: 3600, default: 10}
          example: 10
        - name: Range
          in: header
          schema: {type: string}
          example: bytes=0-99
        - name: If-Range
          in: header
          description: Apply `Range` only if this ETag matches.
          schema: {type: string}
        - name: If-None-Match
          in: header
          schema: {type: string}
      responses:
        "200":
          description: All bytes.
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestId"}
            ETag: {$ref: "#/components/headers/EntryETag"}
            X-Firn-Author: {$ref: "#/components/headers/Author"}
            X-Firn-State: {$ref: "#/components/headers/State"}
          content:
            application/octet-stream: {schema: {type: string, format: binary}}
        "206":
          description: The requested ranges.
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestId"}
            ETag: {$ref: "#/components/headers/EntryETag"}
            X-Firn-Author: {$ref: "#/components/headers/Author"}
          content:
            application/octet-stream: {schema: {type: string, format: binary}}
            multipart/byteranges: {schema: {type: string, format: binary}}
        "304": {$ref: "#/components/responses/NotModified"}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "416": {$ref: "#/components/responses/Problem"}
        "504": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
    put:
      operationId: putDocValue
      security: [{token: ["docs:write"]}]
      tags: [docs]
      summary: Write a value
      description: |
        The body is the value, which must be at least one byte. It may use `Content-Length` or
        chunked encoding. The node responds once the value is on disk, and notifies other nodes
        immediately.

        The value replaces the current one on this node, regardless of the clocks of other
        nodes. If that requires a timestamp more than ten minutes ahead of this node's clock,
        which other nodes would refuse, the response is `409` (`doc_clock`), and nothing is
        written.

        Other keys do not change, unless `prefix=true`.
      parameters:
        - {$ref: "#/components/parameters/KeyEncoding"}
        - {$ref: "#/components/parameters/AuthorQuery"}
        - {$ref: "#/components/parameters/PrefixFlag"}
        - {$ref: "#/components/parameters/IfMatch"}
        - {$ref: "#/components/parameters/IfNoneMatch"}
        - {$ref: "#/components/parameters/ContentDigest"}
      requestBody:
        required: true
        description: |
          The bytes of the value. Any media type except that of a form (`multipart/form-data`),
          whose framing would become part of the value.
        content:
          application/octet-stream: {schema: {type: string, format: binary}, example: hello}
      responses:
        "200": {$ref: "#/components/responses/DocPut"}
        "201": {$ref: "#/components/responses/DocPut"}
        "400": {$ref: "#/components/responses/Problem"}
        "403": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        "413": {$ref: "#/components/responses/Problem"}
        "415": {$ref: "#/components/responses/Problem"}
        "507": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
    delete:
      operationId: deleteDocValue
      security: [{token: ["docs:write"]}]
      tags: [docs]
      summary: Delete a key
      description: |
        Deletes the key on all nodes by replicating a tombstone. Longer keys that begin with
        this key are deleted only with `prefix=true`. As for `PUT`, the response is `409`
        (`doc_clock`) if a clock is wrong.

        If another author has already deleted the key, the request withdraws the value that this
        author has written. The response is `404` only if there is no such value either.
      parameters:
        - {$ref: "#/components/parameters/KeyEncoding"}
        - {$ref: "#/components/parameters/AuthorQuery"}
        - {$ref: "#/components/parameters/PrefixFlag"}
        - {$ref: "#/components/parameters/IfMatch"}
        - {$ref: "#/components/parameters/IfNoneMatch"}
      responses:
        "204": {$ref: "#/components/responses/Done"}
        "400": {$ref: "#/components/responses/Problem"}
        "403": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        "507": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/docs/{doc}/events:
    parameters:
      - {$ref: "#/components/parameters/Doc"}
    get:
      operationId: getDocEvents
      security: [{token: ["docs:read"]}]
      tags: [docs, events]
      summary: Changes of a document, as server-sent events or by long poll
      description: |
        Event types and their data (JSON):

        | type | data |
        |---|---|
        | `insert_local` | `{"key","author","hash","size","timestamp","peer"}` of an entry written on this node. `size` 0: the key was deleted. `key_b64` as in lists. `peer` is null |
        | `insert_remote` | the same fields, for an entry received from `peer` |
        | `content_ready` | `{"hash"}`: a value has arrived |
        | `sync_started` | `{"peer"}` |
        | `sync_finished` | `{"peer","entries_in","entries_out","error"}`; `error` is null after a success. The counts are totals since the start of the node |
        | `neighbor_up`, `neighbor_down` | `{"peer"}`: a node that is notified of each new entry. In the cluster's documents, the neighbour of a consumer is a full member. |
        | `deleted` | `{}`: the document was deleted from this node; the stream ends |
        | `reset` | `{"reason"}`: events between the last one received and the next were lost; read the entries again |

        Reconnecting, long poll, `next` and `reset` work as for `/api/v1/events`. The events of
        all documents share one limited history. `/api/v1/events` reports only the rare events
        of a document (`doc`), not each entry.
      parameters:
        - {$ref: "#/components/parameters/Since"}
        - name: wait
          in: query
          description: Use a long poll and wait this many seconds for an event.
          schema: {type: number, minimum: 0, maximum: 600}
          example: 30
        - {$ref: "#/components/parameters/LastEventId"}
        - {$ref: "#/components/parameters/StatusEvents"}
        - {$ref: "#/components/parameters/KnownStatus"}
      responses:
        "200":
          description: Server-sent events in UTF-8, or the events of a long poll.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}}
          content:
            text/event-stream: {schema: {type: string}}
            application/json:
              schema: {$ref: "#/components/schemas/EventPoll"}
              example:
                events:
                  - {id: 5f03a1-17, type: insert_remote, data: {key: node/name, author: 9f3a1c5be0d2847766554433221100ffeeddccbbaa99887766554433221100ff, hash: af1349b9f5f9a1a6a0404dea36dcc9499bcb25c9adc112b7cc9a93cae41f3262, size: 5, timestamp: "2026-11-20T10:11:12.345678Z", peer: ae58ff8833241ac82d6ff7611046ed67b5072d142c588d0063e942d9a75502b6}}
                next: 5f03a1-17
                reset: false
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/docs/{doc}/sync:
    parameters:
      - {$ref: "#/components/parameters/Doc"}
    get:
      operationId: getDocSync
      security: [{token: ["docs:read"]}]
      tags: [docs]
      summary: Result of the syncs with each peer
      parameters:
        - {$ref: "#/components/parameters/Cursor"}
        - {$ref: "#/components/parameters/OptionalLimit"}
      responses:
        "200": {$ref: "#/components/responses/DocSync"}
        "404": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
    post:
      operationId: syncDoc
      security: [{token: ["docs:write"]}]
      tags: [docs]
      summary: Sync now
      description: |
        Syncs with one peer, or with all peers that are known to have the document. The node
        responds when both sides have exchanged their newer entries; values may still be in
        transit. When syncing with all peers, the node stops waiting for peers that have been
        silent for a second, once any other peer is in sync. Those peers are reported as
        `syncing`, with an `error`.

        The response is `424` (`doc_sync_refused`) if the peer lacks the document, or if one of the
        two nodes does not share it with the other. It is `409` (`doc_not_shareable`) for the
        built-in documents of a node without a cluster.
      parameters:
        - {$ref: "#/components/parameters/ContentDigest"}
      requestBody:
        content:
          application/json:
            schema: {$ref: "#/components/schemas/DocSyncStart"}
            example: {peer: "ae58ff8833241ac82d6ff7611046ed67b5072d142c588d0063e942d9a75502b6@192.0.2.7:8421"}
      responses:
        "200": {$ref: "#/components/responses/DocSync"}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "413": {$ref: "#/components/responses/Problem"}
        "415": {$ref: "#/components/responses/Problem"}
        "424": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
        "504": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/docs/{doc}/policy:
    parameters:
      - {$ref: "#/components/parameters/Doc"}
    get:
      operationId: getDocPolicy
      security: [{token: ["docs:read"]}]
      tags: [docs]
      summary: Get the policy for fetching values automatically
      parameters:
        - {$ref: "#/components/parameters/IfNoneMatch"}
      responses:
        "200": {$ref: "#/components/responses/DocPolicy"}
        "304": {$ref: "#/components/responses/NotModified"}
        "404": {$ref: "#/components/responses/Problem"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        default: {$ref: "#/components/responses/Problem"}
    put:
      operationId: putDocPolicy
      security: [{token: ["docs:write"]}]
      tags: [docs]
      summary: Set the policy for fetching values automatically
      description: |
        Entries are always replicated; the policy applies only to their values. Missing values
        that match the new policy are fetched, and stored values are kept. Reading a value
        always fetches it.
      parameters:
        - {$ref: "#/components/parameters/IfMatch"}
        - {$ref: "#/components/parameters/IfNoneMatch"}
        - {$ref: "#/components/parameters/ContentDigest"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/DocPolicy"}
            example: {fetch: nothing, except: [{prefix: small/}, {key: config}]}
      responses:
        "200": {$ref: "#/components/responses/DocPolicy"}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        "413": {$ref: "#/components/responses/Problem"}
        "415": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/authors:
    get:
      operationId: listAuthors
      security: [{token: ["docs:read"]}]
      tags: [docs]
      summary: List the authors that this node can write as
      parameters:
        - {$ref: "#/components/parameters/Cursor"}
        - {$ref: "#/components/parameters/OptionalLimit"}
      responses:
        "200":
          description: All authors, the default one first.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}, Link: {$ref: "#/components/headers/Link"}}
          content:
            application/json:
              schema:
                type: object
                required: [items, next]
                properties:
                  items: {type: array, items: {$ref: "#/components/schemas/Author"}}
                  next: {$ref: "#/components/schemas/Next"}
              example:
                items:
                  - {id: 9f3a1c5be0d2847766554433221100ffeeddccbbaa99887766554433221100ff, default: true}
                next: null
        "400": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
    post:
      operationId: addAuthor
      security: [{token: ["docs:write"]}]
      tags: [docs]
      summary: Create an author, or import one from another node
      parameters:
        - {$ref: "#/components/parameters/ContentDigest"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/AuthorAdd"}
            example: {}
      responses:
        "200": {$ref: "#/components/responses/AuthorAdded"}
        "201": {$ref: "#/components/responses/AuthorAdded"}
        "400": {$ref: "#/components/responses/Problem"}
        "413": {$ref: "#/components/responses/Problem"}
        "415": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/authors/{id}:
    get:
      operationId: getAuthor
      security: [{token: ["docs:read"]}]
      tags: [docs]
      summary: One author, with its secret if requested
      parameters:
        - name: id
          in: path
          required: true
          description: Id of the author, as listed by `GET /api/v1/authors`.
          schema: {$ref: "#/components/schemas/AuthorId"}
          example: 9f3a1c5be0d2847766554433221100ffeeddccbbaa99887766554433221100ff
        - name: secret
          in: query
          description: Include the secret. Anyone who knows it can write as this author.
          schema: {type: boolean, default: false}
      responses:
        "200":
          description: The author.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Author"}
              example: {id: 9f3a1c5be0d2847766554433221100ffeeddccbbaa99887766554433221100ff, default: true}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/limits:
    get:
      operationId: getLimits
      security: [{token: ["node:read"]}]
      tags: [limits]
      summary: Speed limits for blobs
      responses:
        "200": {$ref: "#/components/responses/Limits"}
        "400": {$ref: "#/components/responses/Problem"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        default: {$ref: "#/components/responses/Problem"}
    patch:
      operationId: patchLimits
      security: [{token: ["node:write"]}]
      tags: [limits]
      summary: Change speed limits
      description: |
        A merge patch (RFC 7396): omitted limits are unchanged, and `null` resets a limit to the
        settings of the node and the cluster. The change applies immediately, also to queued
        data, and is saved before the response. Only limits set through this operation override
        the settings; they persist across restarts.

        If several transfers share a limit, those with the highest priority always go first, and
        transfers of equal priority take turns. Traffic other than blobs is not limited.
      parameters:
        - {$ref: "#/components/parameters/IfMatch"}
        - {$ref: "#/components/parameters/IfNoneMatch"}
        - {$ref: "#/components/parameters/ContentDigest"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/LimitsPatch"}
            example: {upload_bytes_per_s: 10000000, per_priority: {low: {download_bytes_per_s: 1000000}}}
      responses:
        "200": {$ref: "#/components/responses/Limits"}
        "400": {$ref: "#/components/responses/Problem"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        "413": {$ref: "#/components/responses/Problem"}
        "415": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/schedules:
    get:
      operationId: getSchedules
      security: [{token: ["node:read"]}]
      tags: [limits]
      summary: The weekly schedule of speed limits
      parameters:
        - {$ref: "#/components/parameters/IfNoneMatch"}
      responses:
        "200": {$ref: "#/components/responses/Schedules"}
        "304": {$ref: "#/components/responses/NotModified"}
        "400": {$ref: "#/components/responses/Problem"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        default: {$ref: "#/components/responses/Problem"}
    put:
      operationId: putSchedules
      security: [{token: ["node:write"]}]
      tags: [limits]
      x-destructive: true
      summary: Replace the schedule
      description: |
        While an entry is active, its two limits replace the total limits of the node. If
        entries overlap, the first one applies. Times are in the node's local time zone,
        including daylight saving time. The entries are saved before the response.
      parameters:
        - {$ref: "#/components/parameters/IfMatch"}
        - {$ref: "#/components/parameters/IfNoneMatch"}
        - {$ref: "#/components/parameters/ContentDigest"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/Schedules"}
            example: {items: [{days: [mon, tue, wed, thu, fri], from: "08:00", to: "18:00", upload_bytes_per_s: 1000000, download_bytes_per_s: 0}]}
      responses:
        "200": {$ref: "#/components/responses/Schedules"}
        "400": {$ref: "#/components/responses/Problem"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        "413": {$ref: "#/components/responses/Problem"}
        "415": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/transfers:
    get:
      operationId: listTransfers
      security: [{token: ["blobs:read"]}]
      tags: [transfers]
      summary: Transfers, newest first
      description: |
        Running, waiting and paused transfers, and the most recently finished ones
        (`transfers.history`). Transfers and their ids survive a restart.
      parameters:
        - {$ref: "#/components/parameters/Cursor"}
        - {$ref: "#/components/parameters/Limit"}
        - name: state
          in: query
          description: Only transfers in this state.
          schema: {$ref: "#/components/schemas/TransferState"}
        - name: peer
          in: query
          description: Only transfers with this peer as a source, given as a name, an id or an id prefix.
          schema: {type: string}
        - name: direction
          in: query
          description: |
            `upload`: blobs that peers fetch from this node, including the latest 1024 finished
            uploads; `state` and `peer` then have no effect.
          schema: {type: string, enum: [download, upload], default: download}
      responses:
        "200":
          description: One page.
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestId"}
            Link: {$ref: "#/components/headers/Link"}
          content:
            application/json:
              schema:
                type: object
                required: [items, next]
                properties:
                  items:
                    type: array
                    items:
                      oneOf:
                        - {$ref: "#/components/schemas/Transfer"}
                        - {$ref: "#/components/schemas/Upload"}
                  next: {$ref: "#/components/schemas/Next"}
        "400": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
    post:
      operationId: startTransfer
      security: [{token: ["blobs:write"]}]
      tags: [transfers]
      summary: Fetch a blob
      description: |
        Fetches a blob by ticket, or by hash and peers. Parts that are already stored are not
        fetched again. For a complete blob the transfer is `completed` immediately, without a
        connection, so `peers` is not needed. If no peer has the blob, the transfer fails later
        with an `error`. While p2p is stopped, only a blob that is complete on this node is
        accepted (`p2p_stopped`).

        At most `transfers.max_concurrent` transfers run at once; the others wait, by priority
        and then in order of arrival. A transfer whose content is being read waits only for those of
        priority `high` and above, so up to twice as many can run. An accepted transfer survives a restart and continues
        without a request. Verified parts are kept, so a later transfer fetches only the rest.

        | Failure | What happens |
        |---|---|
        | no peer is reached, connections are lost, or another program takes the disk space for the blob | the transfer is `queued` again with an `error` and `next_attempt`, up to `transfers.max_attempts` times |
        | the blob does not fit on the disk from the start | the transfer fails at once (`no_space`) |

        With `base`, only the changed parts of a new version are fetched: each 4 KiB block that
        the older version has at any multiple of 4 KiB is copied. That helps for disk images that
        were written in place or rebuilt. It does not help for compressed files, or for data that
        follows an insertion of another length.
      parameters:
        - {$ref: "#/components/parameters/TransferWait"}
        - {$ref: "#/components/parameters/ContentDigest"}
        - {$ref: "#/components/parameters/Continued"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/TransferStart"}
            examples:
              hash: {value: {hash: af1349b9f5f9a1a6a0404dea36dcc9499bcb25c9adc112b7cc9a93cae41f3262}}
              ticket: {value: {ticket: blobadvvq...}}
              ticket, with a tag and a limit: {value: {ticket: blobadvvq..., tag: base, max_bps: 1000000}}
              peers:
                value:
                  hash: af1349b9f5f9a1a6a0404dea36dcc9499bcb25c9adc112b7cc9a93cae41f3262
                  peers: ["ae58ff8833241ac82d6ff7611046ed67b5072d142c588d0063e942d9a75502b6@192.0.2.7:8421"]
              new version:
                value:
                  ticket: blobadvvq...
                  base: af1349b9f5f9a1a6a0404dea36dcc9499bcb25c9adc112b7cc9a93cae41f3262
      responses:
        "200": {$ref: "#/components/responses/CompletedTransfer"}
        "202":
          description: The transfer.
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestId"}
            Location: {$ref: "#/components/headers/Location"}
          content:
            application/json: {schema: {$ref: "#/components/schemas/Transfer"}}
        "400": {$ref: "#/components/responses/Problem"}
        "413": {$ref: "#/components/responses/Problem"}
        "415": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "424": {$ref: "#/components/responses/Problem"}
        "504": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/imports:
    post:
      operationId: importFile
      security: [{token: ["blobs:write"]}]
      tags: [transfers]
      summary: Import a file from a URL
      description: |
        The node downloads the file as a transfer, which continues after a restart. If another
        member is importing the same content, the node waits and then fetches the file from its
        peers. Repeating the request of an unfinished import resumes and returns that import.

        The request also needs the scope `import`, which `admin` implies. An operator or a
        forwarded request can import only from the hosts in `import.allowed_hosts`.
      parameters:
        - {$ref: "#/components/parameters/TransferWait"}
        - {$ref: "#/components/parameters/ContentDigest"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/FileImport"}
            example: {url: "https://images.example/debian-12.qcow2"}
      responses:
        "200": {$ref: "#/components/responses/CompletedTransfer"}
        "202":
          description: The import is saved, and runs as this transfer.
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestId"}
            Location: {description: Path of the transfer., schema: {type: string}}
          content:
            application/json: {schema: {$ref: "#/components/schemas/Transfer"}}
        "400": {$ref: "#/components/responses/Problem"}
        "403": {$ref: "#/components/responses/Problem"}
        "413": {$ref: "#/components/responses/Problem"}
        "415": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "424": {$ref: "#/components/responses/Problem"}
        "504": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/transfers/stats:
    get:
      operationId: getTransferStats
      security: [{token: ["node:read"]}]
      tags: [transfers]
      summary: Transferred bytes, in total and for each peer, with points for charts
      description: |
        Counts the blob bytes received (and verified) and sent since the daemon started. Lists
        at most 256 peers, those with the most traffic. Rates cover approximately the last
        second. The bytes that zeros and compression saved are not counted.
      responses:
        "200":
          description: The statistics, at most a second old.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/TransferStats"}
              example:
                totals: {in: 73400320, out: 1048576}
                rates: {in_bps: 20971520, out_bps: 0}
                peers:
                  - {id: ae58ff8833241ac82d6ff7611046ed67b5072d142c588d0063e942d9a75502b6, in: 73400320, out: 1048576, in_bps: 20971520, out_bps: 0}
                seconds: {from: "2026-11-20T10:11:12.345Z", step_s: 1, in: [10485760, 41943040, 20971520], out: [1048576, 0, 0]}
                minutes: {from: "2026-11-20T10:11:00.345Z", step_s: 60, in: [], out: []}
        "400": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/transfers/{id}:
    parameters:
      - {$ref: "#/components/parameters/TransferId"}
    get:
      operationId: getTransfer
      security: [{token: ["blobs:read"]}]
      tags: [transfers]
      summary: One transfer
      parameters:
        - {$ref: "#/components/parameters/TransferWait"}
        - {$ref: "#/components/parameters/KnownStatus"}
      responses:
        "200":
          description: The transfer.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}, ETag: {$ref: "#/components/headers/Version"}}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Transfer"}
              example:
                id: 5f03a1-7
                hash: af1349b9f5f9a1a6a0404dea36dcc9499bcb25c9adc112b7cc9a93cae41f3262
                format: raw
                state: running
                size: 1073741824
                bytes_done: 536870912
                bytes_fetched: 536870912
                rate_bps: 268435456
                sources:
                  - {peer: ae58ff8833241ac82d6ff7611046ed67b5072d142c588d0063e942d9a75502b6, state: active, bytes: 536870912, rate_bps: 268435456, error: null}
                tag: null
                name: disk.qcow2
                keep: null
                error: null
                created: "2026-11-20T10:11:12.345Z"
                started: "2026-11-20T10:11:12.346Z"
                ended: null
                direction: download
                priority: normal
                position: null
                max_bps: 0
                deadline: null
                attempts: 1
                next_attempt: null
                requests: 2
                base: null
                bytes_copied: 0
                bytes_wire: 90177536
                saved_zeros: 268435456
                saved_compression: 179306496
                remaining_s: 2
        "404": {$ref: "#/components/responses/Problem"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        "400": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "424": {$ref: "#/components/responses/Problem"}
        "504": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
    patch:
      operationId: patchTransfer
      security: [{token: ["blobs:write"]}]
      tags: [transfers]
      summary: Pause or resume a transfer, or change its position in the queue
      description: |
        Changes only the given fields. A paused transfer keeps its verified parts, lets the next
        transfer run, and stays paused after a restart. The response is `409` if the transfer
        has ended, or if `position` is given and the transfer is not queued.
      parameters:
        - {$ref: "#/components/parameters/IfMatch"}
        - {$ref: "#/components/parameters/IfNoneMatch"}
        - {$ref: "#/components/parameters/ContentDigest"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/TransferPatch"}
            examples:
              pause: {value: {state: paused}}
              next: {value: {priority: critical, position: 1}}
      responses:
        "200":
          description: The changed transfer.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}, ETag: {$ref: "#/components/headers/Version"}}
          content:
            application/json: {schema: {$ref: "#/components/schemas/Transfer"}}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        "413": {$ref: "#/components/responses/Problem"}
        "415": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
    delete:
      operationId: cancelTransfer
      security: [{token: ["blobs:write"]}]
      tags: [transfers]
      summary: Cancel a transfer
      description: Verified parts are kept. The response is `409` if the transfer has already ended.
      parameters:
        - {$ref: "#/components/parameters/IfMatch"}
        - {$ref: "#/components/parameters/IfNoneMatch"}
      responses:
        "204": {$ref: "#/components/responses/Done"}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/transfers/{id}/events:
    parameters:
      - {$ref: "#/components/parameters/TransferId"}
    get:
      operationId: getTransferEvents
      security: [{token: ["blobs:read"]}]
      tags: [events, transfers]
      summary: One transfer as server-sent events
      description: |
        The current state is sent at once. Then there are `progress` events, at least
        four a second while bytes arrive, in which `bytes_done` and `children_done` never decrease; then
        exactly one `completed`, `failed` or `cancelled`, and the stream ends. The
        data of each event is the transfer. A client that reconnects with the
        `Last-Event-ID` of the final event gets `204`.
      parameters:
        - {$ref: "#/components/parameters/Since"}
        - {$ref: "#/components/parameters/LastEventId"}
        - {$ref: "#/components/parameters/StatusEvents"}
      responses:
        "200": {$ref: "#/components/responses/EventStream"}
        "204": {$ref: "#/components/responses/Done"}
        "404": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/resolve:
    get:
      operationId: resolve
      security: [{token: ["blobs:read"]}]
      tags: [blobs]
      summary: Resolve a name to a blob
      description: |
        Tries, in this order: a full hash, a tag, a file name, and a hash prefix of at least 8
        digits. The response contains up to 20 blobs from the first level that matches. If
        nothing matches, the list is empty.

        With `peers=true` and a full hash that is not on this node, the node queries the other members
        for the blob's name and format, for up to 2 seconds. The match then lists `peers` that have the
        blob. The node also queries them for the format of a local blob without a name or tag that may
        be a hash sequence. Members without a link are queried only if no linked member has a match.
        Names are resolved only on this node; `/files` has those of the cluster.

        A node without a cluster queries no other node.
      parameters:
        - name: what
          in: query
          required: true
          schema: {type: string, minLength: 1, maxLength: 255}
          example: disk.qcow2
        - name: peers
          in: query
          description: Query the members of the cluster for a full hash.
          schema: {type: boolean, default: false}
      responses:
        "200":
          description: The matches.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}}
          content:
            application/json:
              schema:
                type: object
                required: [what, level, matches]
                properties:
                  what: {type: string}
                  level: {type: [string, "null"], enum: [hash, tag, name, prefix, null]}
                  from_members: {type: boolean, description: "Present only for matches from other nodes, and always true."}
                  matches: {type: array, maxItems: 20, items: {$ref: "#/components/schemas/Match"}}
                  missing: {$ref: "#/components/schemas/Missing"}
              example:
                what: disk.qcow2
                level: name
                matches:
                  - {hash: af1349b9f5f9a1a6a0404dea36dcc9499bcb25c9adc112b7cc9a93cae41f3262, format: raw, size: 0, state: complete, held_bytes: 0, tags: [], names: [disk.qcow2], added: "2026-11-20T10:11:12.345Z"}
        "400": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/peers:
    get:
      operationId: listPeers
      security: [{token: ["node:read"]}]
      tags: [peers]
      summary: Peers that are connected or known
      description: |
        Every node that is connected, was found by discovery, was added by an operator, or is
        banned. Nodes that are not connected are listed for `peers.forget_after`, up to a limit
        of the latest 1,000.

        Paging never repeats a peer, and never omits a peer whose position in the order is
        unchanged.
      parameters:
        - name: state
          in: query
          description: Only peers in these states, separated by commas. `closed` means all peers that are not connected.
          schema: {type: string, pattern: "^[a-z]+(,[a-z]+)*$"}
          example: connected,connecting
        - name: kind
          in: query
          description: Only peers of this kind.
          schema: {$ref: "#/components/schemas/PeerKind"}
        - name: sort
          in: query
          description: |
            `score`, `goodput` (sum of both directions) and `since` are in
            descending order, the others in ascending order. Peers without a
            measurement are last.
          schema: {type: string, enum: [id, score, rtt, goodput, since, name], default: id}
        - {$ref: "#/components/parameters/Cursor"}
        - {$ref: "#/components/parameters/Limit"}
      responses:
        "200":
          description: One page.
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestId"}
            Link: {$ref: "#/components/headers/Link"}
          content:
            application/json:
              schema:
                type: object
                required: [items, next]
                properties:
                  items: {type: array, items: {$ref: "#/components/schemas/Peer"}}
                  next: {$ref: "#/components/schemas/Next"}
              example:
                items:
                  - id: ae58ff8833241ac82d6ff7611046ed67b5072d142c588d0063e942d9a75502b6
                    name: attic
                    agent: firn/0.1.0
                    kind: firn
                    version: 0.1.0
                    state: connected
                    since: "2026-11-20T10:11:12.345Z"
                    uptime_s: 3600
                    pinned: true
                    member: true
                    banned: false
                    addresses:
                      - {addr: "192.0.2.7:8421", source: manual, last_ok: "2026-11-20T10:11:12.345Z"}
                      - {addr: "[2001:db8::7]:8421", source: mdns, last_ok: null}
                    path: {kind: ipv4, addr: "192.0.2.7:8421", why: "of the addresses that were dialled, this one responded first on the best network that works"}
                    rtt_ms: 0.42
                    rtt_var_ms: 0.11
                    loss: 0
                    rx_bps: 1200
                    tx_bps: 980
                    score: 0.99
                    reputation: 12
                    reconnects: 1
                    last_error: "192.0.2.7:8421: no answer"
                    discovered_by: manual
                next: null
        "400": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
    post:
      operationId: addPeer
      security: [{token: ["node:write"]}]
      tags: [peers]
      summary: Connect to a peer and stay connected
      description: |
        The node responds after the handshake: with `201` for a new connection, with `200` if
        the peer is already connected, or within `timeout_s` with an error:

        | Code | Status | Reason |
        |---|---|---|
        | `invalid_address`, `invalid_ticket` | 400 | malformed |
        | `peer_is_self` | 400 | the address is that of this node |
        | `peer_banned` | 403 | the peer is banned here; remove the ban first |
        | `peer_wrong_identity` | 422 | a different node responded at that address |
        | `peer_refused` | 424 | the peer closed the connection, or has no protocol in common |
        | `peer_unreachable` | 504 | no address is known, or none can be reached |
        | `peer_timeout` | 504 | the peer did not respond |

        The peer is then pinned: the node reconnects whenever the connection is lost.
      parameters:
        - {$ref: "#/components/parameters/ContentDigest"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/PeerAdd"}
            examples:
              address: {value: {address: "ae58ff8833241ac82d6ff7611046ed67b5072d142c588d0063e942d9a75502b6@192.0.2.7:8421"}}
              ticket: {value: {ticket: nodeadvvq..., timeout_s: 3}}
      responses:
        "200": {$ref: "#/components/responses/PeerAdded"}
        "201": {$ref: "#/components/responses/PeerAdded"}
        "400": {$ref: "#/components/responses/Problem"}
        "403": {$ref: "#/components/responses/Problem"}
        "413": {$ref: "#/components/responses/Problem"}
        "415": {$ref: "#/components/responses/Problem"}
        "422": {$ref: "#/components/responses/Problem"}
        "424": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
        "504": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/peers/{id}:
    parameters:
      - {$ref: "#/components/parameters/PeerId"}
    get:
      operationId: getPeer
      security: [{token: ["node:read"]}]
      tags: [peers]
      summary: One peer, with its measurements
      responses:
        "200":
          description: The peer.
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestId"}
            ETag: {$ref: "#/components/headers/Version"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/PeerDetail"}
              example:
                id: ae58ff8833241ac82d6ff7611046ed67b5072d142c588d0063e942d9a75502b6
                name: attic
                agent: firn/0.1.0
                kind: firn
                version: 0.1.0
                state: connected
                since: "2026-11-20T10:11:12.345Z"
                uptime_s: 3600
                pinned: true
                member: true
                banned: false
                addresses:
                  - {addr: "192.0.2.7:8421", source: manual, last_ok: "2026-11-20T10:11:12.345Z"}
                  - {addr: "[2001:db8::7]:8421", source: mdns, last_ok: null}
                path: {kind: ipv4, addr: "192.0.2.7:8421", why: "of the addresses that were dialled, this one responded first on the best network that works"}
                rtt_ms: 0.42
                rtt_var_ms: 0.11
                loss: 0
                rx_bps: 1200
                tx_bps: 980
                score: 0.99
                reputation: 12
                reconnects: 1
                last_error: "192.0.2.7:8421: no answer"
                discovered_by: manual
                hops: []
                direction: out
                relay: null
                first_seen: "2026-11-20T09:11:12.345Z"
                last_seen: "2026-11-20T10:11:12.345Z"
                last_connected: "2026-11-20T10:11:12.345Z"
                observed: "203.0.113.5:40771"
                failures: 0
                next_dial_in_s: null
                deeds: {served: 12, wrong_data: 0, stalled: 0, timed_out: 0, broke_protocol: 0}
                quality:
                  cwnd: 65536
                  rx_bytes: 1048576
                  tx_bytes: 524288
                  rx_bps: {"1": 1300, "10": 1200, "60": 900}
                  tx_bps: {"1": 1000, "10": 980, "60": 800}
                samples:
                  - {at: "2026-11-20T10:11:11.345Z", rtt_ms: 0.42, loss: 0, rx_bps: 1300, tx_bps: 1000}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
    delete:
      operationId: deletePeer
      security: [{token: ["node:write"]}]
      tags: [peers]
      summary: Disconnect from a peer and delete it
      description: The peer can be discovered again, or connect again. Ban it to prevent that. The deletion of a banned peer lifts its ban, so the ETag covers the ban.
      parameters:
        - {$ref: "#/components/parameters/IfMatch"}
        - {$ref: "#/components/parameters/IfNoneMatch"}
      responses:
        "204": {$ref: "#/components/responses/Done"}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        "503": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/peers/{id}/ping:
    parameters:
      - {$ref: "#/components/parameters/PeerId"}
    post:
      operationId: pingPeer
      security: [{token: ["node:write"]}]
      tags: [peers]
      summary: Ping a connected peer
      description: |
        Sends `count` pings sequentially and waits for each reply. A stock iroh endpoint does
        not reply to pings, so the node reports the round-trip time measured by QUIC (`by` is
        `quic`). If the timeout expires after some replies, the response contains their
        measurements and an `error`. If either node is a consumer, a missing link is opened first.
      parameters:
        - {$ref: "#/components/parameters/ContentDigest"}
      requestBody:
        required: false
        content:
          application/json:
            schema: {$ref: "#/components/schemas/PingRequest"}
            example: {count: 10, size: 64, timeout_s: 5}
      responses:
        "200":
          description: The measurements.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Ping"}
              example:
                peer: ae58ff8833241ac82d6ff7611046ed67b5072d142c588d0063e942d9a75502b6
                by: ping
                size: 64
                sent: 10
                received: 10
                lost: 0
                in_order: true
                rtt_ms: {min: 0.21, mean: 0.3, max: 0.41}
                error: null
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "413": {$ref: "#/components/responses/Problem"}
        "415": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
        "504": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/peers/{id}/ban:
    parameters:
      - {$ref: "#/components/parameters/PeerId"}
    post:
      operationId: banPeer
      security: [{token: ["node:write"]}]
      tags: [peers]
      x-destructive: true
      summary: Disconnect from a peer and ban it
      description: The ban survives a restart. To ban an unknown node, give its full id.
      responses:
        "204": {$ref: "#/components/responses/Done"}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/peers/{id}/unban:
    parameters:
      - {$ref: "#/components/parameters/PeerId"}
    post:
      operationId: unbanPeer
      security: [{token: ["node:write"]}]
      tags: [peers]
      summary: Remove a ban
      responses:
        "204": {$ref: "#/components/responses/Done"}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/discovery:
    get:
      operationId: getDiscovery
      security: [{token: ["node:read"]}]
      tags: [peers]
      summary: Nodes found by each discovery source
      description: |
        | Source | Finds nodes by |
        |---|---|
        | `static` | the list in the settings |
        | `mdns` | Avahi |
        | `lan` | iroh's own multicast format |
        | `dns` | `_iroh` TXT records |
        | `dht` | signed addresses in the BitTorrent DHT |
        | `exchange` | records that peers pass on |
      responses:
        "200":
          description: All sources, including disabled ones.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}}
          content:
            application/json:
              schema:
                type: object
                required: [sources]
                properties:
                  sources: {type: array, items: {$ref: "#/components/schemas/DiscoverySource"}}
              example:
                sources:
                  - name: mdns
                    enabled: true
                    state: running
                    since: "2026-11-20T10:11:12.345Z"
                    error: null
                    announced: true
                    runs: 3
                    discovered: 1
                    faults: {no_daemon: 0, malformed: 0}
                    sightings:
                      - {id: ae58ff8833241ac82d6ff7611046ed67b5072d142c588d0063e942d9a75502b6, name: attic, version: 0.1.0, addresses: ["192.0.2.7:8421"], since: "2026-11-20T10:11:12.345Z", last_seen: "2026-11-20T10:11:12.345Z"}
        "400": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/topology:
    get:
      operationId: getTopology
      security: [{token: ["node:read"]}]
      tags: [peers]
      summary: All known nodes and the links between them
      description: |
        Every Firn node publishes its links, so every node knows the complete graph, itself
        included. Each link is listed once, from the lower id to the higher. Its measurements
        are those of `from`, if that node publishes any. The response may be cached for a
        second.

        The nodes report their flows only for about 30 seconds after a request. The request that starts
        the reports waits up to 1.5 seconds for them.
      parameters:
        - {name: flows, in: query, description: "With `false`, the response omits `flows`, and the request starts no reports.", schema: {type: boolean, default: true}}
      responses:
        "200":
          description: The graph.
          headers:
            X-Request-Id: {$ref: "#/components/headers/RequestId"}
            Cache-Control: {$ref: "#/components/headers/CacheControl"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Topology"}
              example:
                nodes:
                  - {id: 2d6ff7611046ed67b5072d142c588d0063e942d9a75502b6ae58ff8833241ac8, name: cellar, kind: firn, state: self, version: firn/0.1.0, uptime_s: 3600, blobs: 3, bytes: 4096, free: 1073741824, site: berlin, role: member}
                  - {id: ae58ff8833241ac82d6ff7611046ed67b5072d142c588d0063e942d9a75502b6, name: attic, kind: firn, state: connected, version: firn/0.1.0, uptime_s: 60, blobs: 0, bytes: 0, free: null, site: null, role: consumer}
                links:
                  - {from: 2d6ff7611046ed67b5072d142c588d0063e942d9a75502b6ae58ff8833241ac8, to: ae58ff8833241ac82d6ff7611046ed67b5072d142c588d0063e942d9a75502b6, rtt_ms: 0.42, loss: 0, rx_bps: 1200, tx_bps: 980, path: ipv4, since: "2026-11-20T10:11:12.345Z"}
                flows:
                  - {from: 2d6ff7611046ed67b5072d142c588d0063e942d9a75502b6ae58ff8833241ac8, to: ae58ff8833241ac82d6ff7611046ed67b5072d142c588d0063e942d9a75502b6, bps: 12500000}
                generated_at: "2026-11-20T10:11:12.345Z"
        "400": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/logs:
    get:
      operationId: getLogs
      security: [{token: ["node:read"]}]
      tags: [diag]
      summary: The latest lines of the node's log
      description: |
        The node keeps its log on disk, within `log.max_bytes`. Lines below `log.level` are not
        written or kept.

        The subjects `store` and `blobs` require `blobs:read`, `docs` requires `docs:read`, and
        `images` requires `images:read`. Lines about a request require all three scopes. The
        node omits lines that the caller may not read.

        To read the log of another member, use `/api/v1/nodes/NODE/api/v1/logs`. If that member
        is offline or was removed, `node` returns the lines that it shipped to other members.

        Without `since`, the response contains the latest `limit` lines. With `since`, it
        contains the first `limit` lines after that point. To follow the log, pass `next` as
        `since` in the next request.

        With `all=true`, the response merges the lines of all members by time. Pass `next_cursor`
        or `previous_cursor` as `cursor` to read the adjacent page. The request takes at most 15
        seconds. Members that fail are listed in `missing_nodes`, and do not fail the request.
      parameters:
        - name: level
          in: query
          description: Only lines of this level and above.
          schema: {type: string, enum: [debug, info, warn, error], default: debug}
        - {name: subject, in: query, description: Only lines from this component., schema: {$ref: "#/components/schemas/LogSubject"}}
        - {name: text, in: query, description: "Only lines that contain this string, such as a request id. The case of ASCII letters is ignored. A complete hash or node id also matches its abbreviation.", schema: {type: string, maxLength: 200}, example: 3fa2c1-88}
        - name: since
          in: query
          description: |
            Only lines with a larger `seq`. A `seq` is approximately the Unix time in
            milliseconds, so a time in either form also works.
          schema: {$ref: "#/components/schemas/Moment"}
        - name: before
          in: query
          description: Only the latest `limit` lines with a smaller `seq`. Not allowed with `since` or `wait`.
          schema: {$ref: "#/components/schemas/Moment"}
        - name: cursor
          in: query
          description: |
            `next` of the previous response; with `all`, its `next_cursor` or `previous_cursor`. It
            takes precedence over `since`, `before` and `tail`. The log has no last page: `Link` is
            present while newer lines are ready.
          schema: {type: string}
        - {$ref: "#/components/parameters/Limit"}
        - name: wait
          in: query
          description: If no line matches, wait this many seconds for one. Not allowed with `node` or `all`.
          schema: {type: number, minimum: 0, maximum: 600}
          example: 30
        - {$ref: "#/components/parameters/ShippedNode"}
        - name: all
          in: query
          description: |
            Merge the lines of all members. Reading other members needs a login, as for
            `/api/v1/nodes/NODE/`. Not allowed with `node`.
          schema: {type: boolean, default: false}
        - name: tail
          in: query
          description: With `all`, start this many lines before the end of each member's log, and read forwards. Not allowed with `since` or `before`.
          schema: {type: integer, minimum: 1, maximum: 1000}
        - {$ref: "#/components/parameters/KnownStatus"}
      responses:
        "200":
          description: The lines, oldest first.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}, Link: {$ref: "#/components/headers/Link"}}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/LogLines"}
              example:
                items:
                  - {seq: 1763633472345, time: "2026-11-20T10:11:12.345Z", level: warn, subject: http, text: "request 3fa2c1-88: no_space: the disk is full", request_id: 3fa2c1-88}
                next: 1763633472345
                lost: false
        "400": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/log-shipping:
    get:
      operationId: getLogShipping
      security: [{token: ["node:read"]}]
      tags: [diag]
      summary: Whether this node's log reaches its disk and its log holders
      responses:
        "200":
          description: The state.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/LogShipping"}
              example: {ship_level: warn, holders: [], shipped_lines: 0, dropped_lines: 0, error: null, disk_error: null}
        "400": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/diag:
    get:
      operationId: getDiag
      security: [{token: ["node:read"]}]
      tags: [diag]
      summary: A diagnostic report for troubleshooting
      description: |
        Combines the responses of several other operations in one document. The report contains
        no passwords, tokens, keys or `cluster.secret`, but it does contain node names,
        addresses, and the names of transferred files.
      parameters:
        - name: download
          in: query
          description: |
            File name under which browsers save the report. If empty, the name is
            `firn-NAME.json`, where NAME is the node's name.
          schema: {type: string, maxLength: 255}
      responses:
        "200":
          description: |
            The report. Sections that could not be read are omitted, with the reason in
            `failed`.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/DiagReport"}
        "400": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/diag/connect-test:
    post:
      operationId: testConnection
      security: [{token: ["node:write"]}]
      tags: [diag]
      summary: Test the connection to a known peer
      description: |
        Opens a temporary link if the peer has none, and sends four pings. The test takes at most
        ten seconds and does not pin the peer. The response is `200` for an unreachable peer too.
      parameters:
        - {$ref: "#/components/parameters/ContentDigest"}
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [peer]
              properties:
                peer: {type: string, description: Name or id of the node.}
            example: {peer: ae58ff8833241ac82d6ff7611046ed67b5072d142c588d0063e942d9a75502b6}
      responses:
        "200":
          description: The result of the test.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/ConnectionTest"}
              example:
                peer: ae58ff8833241ac82d6ff7611046ed67b5072d142c588d0063e942d9a75502b6
                reachable: true
                path: {kind: ipv4, addr: "192.0.2.7:8421", why: it is the only address known}
                sent: 4
                received: 4
                rtt_ms: 0.42
                error: null
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "413": {$ref: "#/components/responses/Problem"}
        "415": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}

  /api/v1/diag/bandwidth-test:
    post:
      operationId: testBandwidth
      security: [{token: ["node:write"]}]
      tags: [diag]
      summary: Measure the speed between this node and another member of its cluster
      description: |
        Sends filler data for `seconds` in each direction in turn, as fast as the path allows.
        Speed limits do not apply, and the ramp-up time of the connection is excluded. The test
        creates no transfer and stores nothing. A node runs one test at a time
        (`bandwidth_test_runs`).
      parameters:
        - {$ref: "#/components/parameters/ContentDigest"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/BandwidthRequest"}
            example: {peer: attic, seconds: 3}
      responses:
        "200":
          description: The measurement.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Bandwidth"}
              example:
                peer: ae58ff8833241ac82d6ff7611046ed67b5072d142c588d0063e942d9a75502b6
                path: {kind: ipv4, addr: "192.0.2.7:8421", why: it is the only address known}
                rtt_ms: 0.42
                seconds: 3
                download_bytes_per_s: 117000000
                upload_bytes_per_s: 116000000
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "413": {$ref: "#/components/responses/Problem"}
        "415": {$ref: "#/components/responses/Problem"}
        "502": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
        "504": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
    get:
      operationId: getBandwidthBytes
      security: [{token: ["node:read"]}]
      tags: [diag]
      summary: Download filler data for a bandwidth test
      description: |
        A bandwidth test calls this operation on the other node. A client can also use it to
        measure HTTP throughput.
      parameters:
        - name: seconds
          in: query
          schema: {type: integer, minimum: 1, maximum: 10, default: 3}
      responses:
        "200":
          description: Zeros.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}}
          content:
            application/octet-stream: {schema: {type: string, format: binary}}
        "400": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
    put:
      operationId: putBandwidthBytes
      security: [{token: ["node:read"]}]
      tags: [diag]
      summary: Upload filler data for a bandwidth test
      description: |
        Measures the upload speed. The node responds after `seconds`, or when the body ends.
      parameters:
        - name: seconds
          in: query
          schema: {type: integer, minimum: 1, maximum: 10, default: 3}
        - {$ref: "#/components/parameters/ContentDigest"}
      requestBody:
        required: true
        content:
          application/octet-stream: {schema: {type: string, format: binary}}
      responses:
        "200":
          description: The measurement. The data is discarded.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}}
          content:
            application/json:
              schema:
                type: object
                required: [bytes_per_s]
                properties:
                  bytes_per_s: {type: integer, format: int64, minimum: 0}
              example: {bytes_per_s: 116000000}
        "400": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "415": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/findings:
    get:
      operationId: listFindings
      security: [{token: ["node:read"]}]
      tags: [diag]
      summary: The problems of the node and its cluster, each with its remedy
      description: |
        `firn doctor`, `firn status` and the dashboard show the `verdict`; `docs/troubleshooting.md` explains
        each code. A caller that may not read images, configurations or trust receives only the title of
        such a finding. The node responds within five seconds.
      parameters:
        - {name: passed, in: query, description: Also list the checks that found no problem., schema: {type: boolean, default: false}}
        - {name: time, in: query, description: "The client's current time, as RFC 3339 or Unix milliseconds. The node compares its clock with it, and uses it to tell whether followers are late.", schema: {type: string}}
        - {$ref: "#/components/parameters/Cursor"}
        - {$ref: "#/components/parameters/OptionalLimit"}
      responses:
        "200":
          description: The findings, in the order of the checks.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}, Link: {$ref: "#/components/headers/Link"}}
          content:
            application/json:
              schema:
                type: object
                required: [items, omitted, complete, next]
                properties:
                  items: {type: array, items: {$ref: "#/components/schemas/Finding"}}
                  omitted: {type: integer, format: int64, minimum: 0, description: The findings beyond the first 100 of each code.}
                  complete: {type: boolean, description: False if a check did not finish in time.}
                  verdict: {$ref: "#/components/schemas/Verdict"}
                  next: {$ref: "#/components/schemas/Next"}
              example:
                items:
                  - {code: quota_low, severity: warning, check: quota, subject: null, text: 12.0 MiB of store.quota (1.00 GiB) is free, remedy: "Delete files or old images, or raise store.quota."}
                omitted: 0
                complete: true
                verdict:
                  state: needs_attention
                  reason: null
                  problems:
                    - {code: quota_low, severity: warning, check: quota, title: The quota is almost used up, remedy: "Delete files or old images, or raise store.quota.", subjects: [], texts: [12.0 MiB of store.quota (1.00 GiB) is free]}
                  notices: []
                next: null
        "400": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/diag/tasks:
    get:
      operationId: getDiagTasks
      security: [{token: ["node:read"]}]
      tags: [diag]
      summary: Background tasks, with the number of runs and failures
      parameters:
        - {$ref: "#/components/parameters/Cursor"}
        - {$ref: "#/components/parameters/OptionalLimit"}
      responses:
        "200":
          description: All tasks.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}, Link: {$ref: "#/components/headers/Link"}}
          content:
            application/json:
              schema:
                type: object
                required: [items, next]
                properties:
                  items: {type: array, items: {$ref: "#/components/schemas/DiagTask"}}
                  next: {$ref: "#/components/schemas/Next"}
              example:
                items:
                  - {name: peers.sweep, runs: 3600, errors: 0, last_run: "2026-11-20T10:11:12.345Z", last_error: null, last_error_at: null}
                next: null
        "400": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/diag/errors:
    get:
      operationId: getDiagErrors
      security: [{token: ["node:read"]}]
      tags: [diag]
      summary: The latest errors of background tasks, newest first
      parameters:
        - {$ref: "#/components/parameters/Cursor"}
        - {$ref: "#/components/parameters/OptionalLimit"}
      responses:
        "200":
          description: At most 200 errors. `total` counts all errors since startup.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}, Link: {$ref: "#/components/headers/Link"}}
          content:
            application/json:
              schema:
                type: object
                required: [total, items, next]
                properties:
                  total: {type: integer, format: int64, minimum: 0}
                  items: {type: array, items: {$ref: "#/components/schemas/DiagError"}}
                  next: {$ref: "#/components/schemas/Next"}
              example:
                total: 1
                items:
                  - {seq: 1, time: "2026-11-20T10:11:12.345Z", task: discovery.mdns, text: avahi-daemon is not running}
                next: null
        "400": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/diag/services:
    get:
      operationId: getDiagServices
      security: [{token: ["node:read"]}]
      tags: [diag]
      summary: Message types of the node protocol and services of this node, with their counts
      parameters:
        - {$ref: "#/components/parameters/Cursor"}
        - {$ref: "#/components/parameters/OptionalLimit"}
      responses:
        "200":
          description: All types of `/firn/node/1`, and all services that are registered on this node.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}, Link: {$ref: "#/components/headers/Link"}}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/DiagServices"}
              example:
                protocol: /firn/node/1
                items:
                  - {type: 2, name: ping, rx: 17, tx: 17}
                next: null
                unknown: 0
                malformed: 0
                limited: 0
                services:
                  - {name: inventory, delivered: 42, not_delivered: 1}
        "400": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/credentials:
    get:
      operationId: listCredentials
      security: [{token: ["admin"]}]
      tags: [tokens]
      summary: The tokens and usable invitations of all nodes, without their secrets
      description: |
        A full, permanent member queries the other nodes, if the caller has a login. Otherwise the
        list has only what this node knows, and `missing` names the other nodes.
      parameters:
        - {$ref: "#/components/parameters/Cursor"}
        - {$ref: "#/components/parameters/OptionalLimit"}
      responses:
        "200":
          description: The tokens and invitations, the oldest first.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}, Link: {$ref: "#/components/headers/Link"}}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Credentials"}
              example: {items: [{id: ae58ff8833241ac82d6ff7611046ed67b5072d142c588d0063e942d9a75502b6, kind: token, name: ci, node: null, node_name: null, created_by: anna, ends_with_creator: true, scopes: ["images:read"], created: "2026-11-20T10:11:12.345Z", expires: "2027-11-20T10:11:12.345Z", used: null, error: null}], missing: [], warning: null, complete: true, next: null}
        "400": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/credentials/revoke:
    post:
      operationId: revokeCredentials
      security: [{token: ["admin"]}]
      tags: [tokens]
      x-destructive: true
      summary: Revoke a token or invitation on any full member, or all that a user has created
      description: |
        With `created_by`, the user need not exist any more. Repeat the request until the response
        has `complete`, because a node in `missing` keeps its own tokens.
      parameters:
        - {$ref: "#/components/parameters/ContentDigest"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/CredentialRevoke"}
            example: {created_by: anna}
      responses:
        "200":
          description: The selected items. Each one without an `error` was revoked.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Credentials"}
              example: {items: [{id: ae58ff8833241ac82d6ff7611046ed67b5072d142c588d0063e942d9a75502b6, kind: token, name: ci, node: null, node_name: null, created_by: anna, ends_with_creator: true, scopes: ["images:read"], created: "2026-11-20T10:11:12.345Z", expires: "2027-11-20T10:11:12.345Z", used: null, error: null}], missing: [], warning: null, complete: true}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "413": {$ref: "#/components/responses/Problem"}
        "415": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/credentials/renew:
    post:
      operationId: renewCredential
      security: [{token: ["admin"]}]
      tags: [tokens]
      summary: Postpone the expiry of a token or invitation
      description: |
        The secret stays the same. An item that expires later, or never, is not changed.
      parameters:
        - {$ref: "#/components/parameters/ContentDigest"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/CredentialRenew"}
            example: {id: ae58ff8833241ac82d6ff7611046ed67b5072d142c588d0063e942d9a75502b6, expires_s: 7776000}
      responses:
        "200":
          description: The item with its expiry.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Credentials"}
              example: {items: [{id: ae58ff8833241ac82d6ff7611046ed67b5072d142c588d0063e942d9a75502b6, kind: token, name: ci, node: null, node_name: null, created_by: anna, ends_with_creator: true, scopes: ["images:read"], created: "2026-11-20T10:11:12.345Z", expires: "2027-11-20T10:11:12.345Z", used: null, error: null}], missing: [], warning: null, complete: true}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "413": {$ref: "#/components/responses/Problem"}
        "415": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/tokens:
    get:
      operationId: listTokens
      security: [{token: ["admin"]}]
      tags: [tokens]
      summary: All tokens, without their secrets
      parameters:
        - {$ref: "#/components/parameters/Cursor"}
        - {$ref: "#/components/parameters/OptionalLimit"}
      responses:
        "200":
          description: All tokens, the oldest first.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}, Link: {$ref: "#/components/headers/Link"}}
          content:
            application/json:
              schema:
                type: object
                required: [items, next]
                properties:
                  items: {type: array, items: {$ref: "#/components/schemas/Token"}}
                  next: {$ref: "#/components/schemas/Next"}
              example:
                items:
                  - {name: prometheus, scopes: ["metrics:read"], created: "2026-11-20T10:11:12.345Z", expires: null, used: null}
                next: null
        "400": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
    post:
      operationId: addToken
      security: [{token: ["admin"]}]
      tags: [tokens]
      summary: Create a token
      parameters:
        - {$ref: "#/components/parameters/ContentDigest"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/TokenAdd"}
            example: {name: prometheus, scopes: ["metrics:read"]}
      responses:
        "200":
          description: With `if_needed`, the token already exists, and `token` is empty.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/NewToken"}
              example: {name: prometheus, scopes: ["metrics:read"], token: "", changed: false, cluster: {login_required: true, has_users: true, remote: false, urls: [], nodes: []}}
        "201":
          description: The token. This is the only time that its secret is returned.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/NewToken"}
              example: {name: prometheus, scopes: ["metrics:read"], token: firn_vZ0Z3p9WqJx7c1kq2mB8rYt5uQ4sD6fG0hJ2kL4mN6p}
        "400": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "413": {$ref: "#/components/responses/Problem"}
        "415": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/tokens/{name}:
    delete:
      operationId: deleteToken
      security: [{token: ["admin"]}]
      tags: [tokens]
      summary: Revoke a token immediately
      parameters:
        - {name: name, in: path, required: true, schema: {type: string}, example: prometheus}
      responses:
        "200":
          description: A token of the cluster was revoked.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/ClusterAccessChange"}
              example: {changed: true, cluster: {login_required: true, has_users: true, remote: false, urls: [], nodes: []}}
        "204": {$ref: "#/components/responses/Done"}
        "404": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/cluster:
    get:
      operationId: getCluster
      security: [{token: ["node:read"]}]
      tags: [cluster]
      summary: The cluster and its members
      responses:
        "200":
          description: The cluster of this node.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Cluster"}
              example: {state: member, name: office, founder: ae58ff8833241ac82d6ff7611046ed67b5072d142c588d0063e942d9a75502b6, members: [{id: ae58ff8833241ac82d6ff7611046ed67b5072d142c588d0063e942d9a75502b6, name: garage, since: "2026-11-20T10:11:12.345Z", added_by: ae58ff8833241ac82d6ff7611046ed67b5072d142c588d0063e942d9a75502b6, connected: true, self: false, state: online, last_seen: null, role: leader}], keys: {state: ready, error: null, leader: ae58ff8833241ac82d6ff7611046ed67b5072d142c588d0063e942d9a75502b6, voters: [ae58ff8833241ac82d6ff7611046ed67b5072d142c588d0063e942d9a75502b6], term: 1, revision: 17}, feature_level: {current: 6, supported: 6, held_back_by: []}}
        "400": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
    post:
      operationId: newCluster
      security: [{token: ["admin"]}]
      tags: [cluster]
      summary: Create a cluster with this node as its first member
      description: |
        The new cluster keeps the contents of the node's shared documents. A member of a cluster
        responds with `409` and `cluster_exists`, unless `if_needed` applies.

        With the setting `cluster.secret`, the cluster adopts that secret, and keeps its images, files and
        documents. The other nodes with that secret then need an invitation.
      parameters:
        - {$ref: "#/components/parameters/ContentDigest"}
      requestBody:
        required: false
        content:
          application/json:
            schema: {$ref: "#/components/schemas/ClusterNew"}
            example: {name: office}
      responses:
        "200":
          description: With `if_needed`, the node is a member of the cluster.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}}
          content:
            application/json:
              schema: {type: object, required: [created], properties: {created: {type: boolean, description: "False if the node already was a member."}}}
              example: {created: true}
        "204": {$ref: "#/components/responses/Done"}
        "400": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "413": {$ref: "#/components/responses/Problem"}
        "415": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
    delete:
      operationId: leaveCluster
      security: [{token: ["admin"]}]
      tags: [cluster]
      summary: Leave the cluster
      description: |
        The node keeps its files, documents, shares and access rule. If the other members would lose
        content, the response is `409` with `cluster_not_drained`, as for the removal of a member.

        If `join` of `GET /api/v1/cluster` is not null, the node tries to join again at its next start.
      parameters:
        - name: stay_closed
          in: query
          description: |
            Replace the access rule `anyone` with `members`. Other rules and existing shares are unchanged.
          schema: {type: boolean, default: false}
        - name: new_identity
          in: query
          description: |
            For a cloned machine: leave the membership to the other machine, and restart with a new
            node key. The node keeps its data and its access rule, and can then join. The other
            parameters are ignored. A full member refuses with `403` unless it knows of a clone.
          schema: {type: boolean, default: false}
        - {name: force, in: query, description: "Leave even if the cluster loses content.", schema: {type: boolean, default: false}}
        - {name: report, in: query, description: "Respond with `200` and the loss report.", schema: {type: boolean, default: false}}
        - {$ref: "#/components/parameters/LoseMajority"}
      responses:
        "200":
          description: The node has left. `loss` is its loss report from just before.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}}
          content:
            application/json:
              schema: {type: object, required: [loss], properties: {warning: {$ref: "#/components/schemas/MajorityWarning"}, loss: {$ref: "#/components/schemas/Drain"}}}
        "204": {$ref: "#/components/responses/Done"}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/cluster/join:
    post:
      operationId: joinCluster
      security: [{token: ["admin"]}]
      tags: [cluster]
      x-destructive: true
      summary: Join a cluster with an invitation
      description: |
        If the cluster rejects the invitation, the response is `403` with the reason.

        A node that is already a member of that cluster reconnects to the addresses of the code,
        even if the code is used or expired, and succeeds whether or not a member is reached. The
        request is therefore safe to repeat. While an earlier request is still running, the response
        is `503`.
      parameters:
        - {name: report, in: query, description: "Respond with `200`, the images that the node no longer lists, and the files that have become blobs.", schema: {type: boolean, default: false}}
        - {$ref: "#/components/parameters/ContentDigest"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/ClusterJoin"}
            example: {code: joinafcxd...}
      responses:
        "200":
          description: The node has joined.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/JoinReport"}
        "204": {$ref: "#/components/responses/Done"}
        "400": {$ref: "#/components/responses/Problem"}
        "403": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "413": {$ref: "#/components/responses/Problem"}
        "415": {$ref: "#/components/responses/Problem"}
        "502": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
        "504": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/cluster/members/{id}:
    delete:
      operationId: removeMember
      security: [{token: ["admin"]}]
      tags: [cluster]
      summary: Remove a member
      description: |
        All members reject the node immediately. It can rejoin only with an invitation created
        later. Reusable invitations are revoked, because the removed node may know them.
        The invitations that the node created always end with its membership.

        If the member's loss report has `losses`, or the member is still listing its files, the response
        is `409` with `cluster_not_drained`, and nothing changes. An unconfirmed report, such as that of
        an offline member, does not prevent the removal.

        A repetition changes nothing, on any member. Its response is `404` with `cluster_not_found`, and
        with `"removed": true` if the path has the complete id.
      parameters:
        - {name: force, in: query, description: "Remove the member even if the cluster loses content. With `drained`, this parameter is ignored.", schema: {type: boolean, default: false}}
        - {name: drained, in: query, description: "Remove the member only if its drain is `done` and its loss report is `safe`. Otherwise the response is `409` with `cluster_not_drained`.", schema: {type: boolean, default: false}}
        - {name: keep_invitations, in: query, description: Do not revoke the reusable invitations. Anyone who knows one can still join with a new key., schema: {type: boolean, default: false}}
        - {name: id, in: path, required: true, description: Name or id of the member., schema: {type: string}, example: ae58ff8833241ac82d6ff7611046ed67b5072d142c588d0063e942d9a75502b6}
        - {$ref: "#/components/parameters/LoseMajority"}
      responses:
        "200":
          description: The member was removed. `loss` is its loss report from just before.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}}
          content:
            application/json:
              schema: {type: object, required: [withdrawn_codes, revoked_invitations, documents], properties: {warning: {$ref: "#/components/schemas/MajorityWarning"}, loss: {$ref: "#/components/schemas/Drain"}, withdrawn_codes: {type: integer, format: int64}, revoked_invitations: {type: array, description: The invitations that were usable before the removal and no longer are., items: {$ref: "#/components/schemas/Invitation"}}, documents: {type: array, description: Names of the documents that the removed node has. That node keeps its copies., items: {type: string}}}}
              example: {withdrawn_codes: 0, revoked_invitations: [], documents: [metadata, node-state, cluster-config]}
        "403": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/cluster/members/{id}/labels:
    post:
      operationId: changeMemberLabels
      security: [{token: ["admin"]}]
      tags: [cluster]
      summary: Change the labels of a member
      description: |
        The member applies the change without a restart, or when it returns. A changed label takes precedence
        over the member's setting `node.labels`. The changes of one member can have 2,048 bytes.
      parameters:
        - {name: id, in: path, required: true, description: Name or id of the member., schema: {type: string}, example: ae58ff8833241ac82d6ff7611046ed67b5072d142c588d0063e942d9a75502b6}
        - {$ref: "#/components/parameters/ContentDigest"}
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              properties:
                labels: {type: object, additionalProperties: {type: [string, "null"]}, description: "`null` removes a label."}
                previous: {type: object, additionalProperties: {type: [string, "null"]}, description: "The request fails with `412` unless these labels have these values. `null` means that the label is absent."}
                reset: {type: [boolean, "null"], description: Discard the earlier changes first.}
            example: {labels: {role: hv}}
      responses:
        "200":
          description: The change is stored.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}}
          content:
            application/json:
              schema:
                type: object
                required: [node, name, online, labels]
                properties:
                  node: {$ref: "#/components/schemas/NodeId"}
                  name: {type: string}
                  online: {type: boolean}
                  labels: {type: [object, "null"], additionalProperties: {type: string}, description: "The resulting labels; `null` after a reset."}
        "400": {$ref: "#/components/responses/Problem"}
        "403": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "412": {$ref: "#/components/responses/Problem"}
        "413": {$ref: "#/components/responses/Problem"}
        "415": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/cluster/members/{id}/demote:
    post:
      operationId: demoteMember
      security: [{token: ["admin"]}]
      tags: [cluster]
      x-destructive: true
      summary: Turn a member into a consumer
      description: |
        The member stays a consumer until its membership ends. The reusable invitations that admit
        more than consumers are revoked, as are those that the member created or used. Demoting a
        consumer changes nothing. A node cannot demote itself.

        The members copy only replicas from a consumer. If the member has the last copy of other content,
        the response is `409` with `cluster_not_drained`.
      parameters:
        - {name: force, in: query, description: "Demote the member even if the cluster loses content.", schema: {type: boolean, default: false}}
        - {name: id, in: path, required: true, description: Name or id of the member., schema: {type: string}, example: ae58ff8833241ac82d6ff7611046ed67b5072d142c588d0063e942d9a75502b6}
        - {$ref: "#/components/parameters/LoseMajority"}
      responses:
        "200":
          description: The member is a consumer.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}}
          content:
            application/json:
              schema: {type: object, required: [revoked_invitations], properties: {warning: {$ref: "#/components/schemas/MajorityWarning"}, loss: {oneOf: [{$ref: "#/components/schemas/Drain"}, {type: "null"}]}, revoked_invitations: {type: array, description: The invitations that were usable before the demotion and no longer are., items: {$ref: "#/components/schemas/Invitation"}}}}
              example: {revoked_invitations: []}
        "403": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/cluster/members/{id}/drain:
    get:
      operationId: getDrain
      security: [{token: ["images:read"]}]
      tags: [images]
      summary: Get the loss report of a member
      description: |
        Reports the progress of a drain. For a member that is not draining, the response shows what
        a drain would have to copy. Check `safe` and `losses` before a member
        leaves or is removed. A node that has just started or joined waits up to 10 seconds for the
        other members before it reports that nothing is at risk.
      parameters:
        - {name: id, in: path, required: true, description: Name or id of the member., schema: {type: string}, example: ae58ff8833241ac82d6ff7611046ed67b5072d142c588d0063e942d9a75502b6}
        - {$ref: "#/components/parameters/DrainWait"}
        - {$ref: "#/components/parameters/KnownStatus"}
      responses:
        "200":
          description: The state of the drain.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}, ETag: {$ref: "#/components/headers/Version"}}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Drain"}
              example: {node: ae58ff8833241ac82d6ff7611046ed67b5072d142c588d0063e942d9a75502b6, state: none, images: 4, remaining: 1, remaining_bytes: 1048576, at_risk: 1, configurations_at_risk: 0, configurations: [], safe: false, inventory: complete, loss_count: 1, loss_bytes: 1048576, losses: [{kind: image, name: "debian:12.4", size: 1048576, count: 1, state: copying, reason: other nodes can take it}], overlay_count: 0, overlays: [], items: [{name: debian, version: "12.4", size: 1048576, wanted: 1, placed: 0, elsewhere: 0, online_elsewhere: 0, state: copying, reason: other nodes can take its replicas}]}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        "504": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
    put:
      operationId: startDrain
      security: [{token: ["admin"]}]
      tags: [images]
      summary: Drain a member
      description: |
        Takes the member out of placement. Other nodes copy the images that exist only on that
        member or would fall below their number of replicas. Any full member accepts the request,
        and a repetition changes nothing. Without `wait`, the request does not wait for the copies.
      parameters:
        - {name: id, in: path, required: true, description: Name or id of the member., schema: {type: string}, example: ae58ff8833241ac82d6ff7611046ed67b5072d142c588d0063e942d9a75502b6}
        - {$ref: "#/components/parameters/IfMatch"}
        - {$ref: "#/components/parameters/IfNoneMatch"}
        - {$ref: "#/components/parameters/DrainWait"}
      responses:
        "200":
          description: The state of the drain.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}, ETag: {$ref: "#/components/headers/Version"}}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Drain"}
              example: {node: ae58ff8833241ac82d6ff7611046ed67b5072d142c588d0063e942d9a75502b6, state: copying, images: 4, remaining: 1, remaining_bytes: 1048576, at_risk: 1, configurations_at_risk: 0, configurations: [], safe: false, inventory: complete, loss_count: 1, loss_bytes: 1048576, losses: [{kind: image, name: "debian:12.4", size: 1048576, count: 1, state: copying, reason: other nodes can take it}], overlay_count: 0, overlays: [], items: [{name: debian, version: "12.4", size: 1048576, wanted: 1, placed: 0, elsewhere: 0, online_elsewhere: 0, state: copying, reason: other nodes can take its replicas}]}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        "504": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
    delete:
      operationId: endDrain
      security: [{token: ["admin"]}]
      tags: [images]
      summary: Let a member take replicas again
      parameters:
        - {name: id, in: path, required: true, description: Name or id of the member., schema: {type: string}, example: ae58ff8833241ac82d6ff7611046ed67b5072d142c588d0063e942d9a75502b6}
        - {$ref: "#/components/parameters/IfMatch"}
        - {$ref: "#/components/parameters/IfNoneMatch"}
      responses:
        "204": {$ref: "#/components/responses/Done"}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/cluster/invitations:
    get:
      operationId: listInvitations
      security: [{token: ["admin"]}]
      tags: [cluster]
      summary: List the valid invitations
      parameters:
        - {$ref: "#/components/parameters/Cursor"}
        - {$ref: "#/components/parameters/OptionalLimit"}
      responses:
        "200":
          description: The invitations, without their secrets.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}, Link: {$ref: "#/components/headers/Link"}}
          content:
            application/json:
              schema: {type: object, required: [items, next], properties: {items: {type: array, items: {$ref: "#/components/schemas/Invitation"}}, next: {$ref: "#/components/schemas/Next"}}}
              example: {items: [{id: ae58ff8833241ac82d6ff7611046ed67b5072d142c588d0063e942d9a75502b6, made_by: ae58ff8833241ac82d6ff7611046ed67b5072d142c588d0063e942d9a75502b6, created: "2026-11-20T10:11:12.345Z", expires: "2026-11-20T10:11:12.345Z", reusable: false, ephemeral: false, consumer: false, used_by: null}], next: null}
        "400": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
    post:
      operationId: addInvitation
      security: [{token: ["admin"]}]
      tags: [cluster]
      summary: Create an invitation
      description: |
        A single-use invitation is bound to the first node that uses it, and must be redeemed at
        the node that created it. A reusable invitation admits any number of nodes through any
        member. A repeated request creates another invitation; one that nobody uses expires.
      parameters:
        - {$ref: "#/components/parameters/ContentDigest"}
      requestBody:
        required: false
        content:
          application/json:
            schema: {$ref: "#/components/schemas/InvitationAdd"}
            example: {expires_s: 3600, reusable: false}
      responses:
        "201":
          description: The invitation. This is the only time that its code is returned.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}}
          content:
            application/json:
              schema: {type: object, required: [id, code, expires, reusable, ephemeral], properties: {id: {type: string}, code: {type: string}, expires: {type: string, format: date-time}, reusable: {type: boolean}, ephemeral: {type: boolean}, consumer: {type: boolean}, replace: {type: boolean}, single_member: {type: boolean, description: "The invitation is reusable for more than a day, but this node knows no other member's address to put in it."}}}
              example: {id: ae58ff8833241ac82d6ff7611046ed67b5072d142c588d0063e942d9a75502b6, code: joinafcxd..., expires: "2026-11-20T10:11:12.345Z", reusable: false, ephemeral: false, consumer: false}
        "400": {$ref: "#/components/responses/Problem"}
        "403": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "413": {$ref: "#/components/responses/Problem"}
        "415": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/cluster/invitations/{id}:
    delete:
      operationId: deleteInvitation
      security: [{token: ["admin"]}]
      tags: [cluster]
      summary: Revoke an invitation
      parameters:
        - {name: id, in: path, required: true, description: Id of the invitation., schema: {type: string}, example: ae58ff8833241ac82d6ff7611046ed67b5072d142c588d0063e942d9a75502b6}
      responses:
        "204": {$ref: "#/components/responses/Done"}
        "403": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/cluster/kv:
    get:
      operationId: listKeys
      security: [{token: ["docs:read"]}]
      tags: [cluster]
      summary: List the consistent keys
      description: |
        These keys are strongly consistent: a change is committed when a majority of the voters
        has it on disk. The keys require a cluster with a member list (`newCluster`).
      parameters:
        - {name: prefix, in: query, description: Only keys that begin with this prefix., schema: {type: string, maxLength: 512}, example: app/}
        - {$ref: "#/components/parameters/Cursor"}
        - {$ref: "#/components/parameters/Limit"}
        - {$ref: "#/components/parameters/Consistency"}
      responses:
        "200":
          description: The keys, in byte order.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}, Link: {$ref: "#/components/headers/Link"}}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/KeyList"}
              example: {items: [{key: app/released, value: v42, revision: 17, created: 3, ttl_s: null}], next: null, revision: 17}
        "400": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
    delete:
      operationId: deleteKeys
      security: [{token: ["docs:write"]}]
      tags: [cluster]
      summary: Delete all keys that begin with a prefix
      description: |
        Deletes the keys in one transaction. Keys below `firn/` are never deleted.
      parameters:
        - {name: prefix, in: query, description: The prefix of the keys., schema: {type: string, maxLength: 512}, example: jobs/}
        - {name: all, in: query, description: "Confirms an empty or missing prefix, which deletes all keys.", schema: {type: boolean, default: false}, example: false}
      responses:
        "200":
          description: A majority of the voters has the deletion on disk.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/KeyTransactionResult"}
              example: {revision: 20, deleted: 3, writes: []}
        "400": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
        "504": {$ref: "#/components/responses/Problem"}
        "507": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/cluster/txn:
    post:
      operationId: transactKeys
      security: [{token: ["docs:write"]}]
      tags: [cluster]
      x-destructive: true
      summary: Change several keys atomically
      description: |
        If all conditions hold, applies the deletions and then the writes. Otherwise nothing
        changes, and the problem (412) has the `pointer` and the `key` of the first failed
        condition, and the key's current `revision`. A transaction has at most 128 operations,
        with at most 256 KiB of keys and values. It cannot name keys below `firn/`. A condition on
        a value also needs the scope `docs:read`.
      parameters:
        - {$ref: "#/components/parameters/ContentDigest"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/KeyTransaction"}
            example: {conditions: [{key: app/frozen, exists: false}], deletes: [{prefix: app/canary/}], writes: [{key: app/released, value: v43}, {key: app/previous, value: v42}]}
      responses:
        "200":
          description: A majority of the voters has the transaction on disk.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/KeyTransactionResult"}
              example: {revision: 20, deleted: 1, writes: [{key: app/released, revision: 19}, {key: app/previous, revision: 20}]}
        "400": {$ref: "#/components/responses/Problem"}
        "403": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "412": {$ref: "#/components/responses/Problem"}
        "413": {$ref: "#/components/responses/Problem"}
        "415": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
        "504": {$ref: "#/components/responses/Problem"}
        "507": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/cluster/kv/{key}:
    parameters:
      - {name: key, in: path, required: true, description: A string of at most 512 bytes. A slash may be raw or `%2F`., schema: {type: string}, example: app/released}
    get:
      operationId: getKey
      security: [{token: ["docs:read"]}]
      tags: [cluster]
      summary: The value of a key
      parameters:
        - {$ref: "#/components/parameters/Consistency"}
        - {$ref: "#/components/parameters/IfNoneMatch"}
      responses:
        "200":
          description: The value, as it was written. Its ETag is the revision.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}, ETag: {$ref: "#/components/headers/Version"}}
          content:
            application/octet-stream: {schema: {type: string, format: binary}}
        "304": {$ref: "#/components/responses/NotModified"}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        "503": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
    put:
      operationId: putKey
      security: [{token: ["docs:write"]}]
      tags: [cluster]
      summary: Write a key
      description: |
        With `If-Match`, the write succeeds only if the key has that ETag (`*`: if the key
        exists). With `If-None-Match: *`, it succeeds only if the key does not exist. The node
        responds when a majority of the voters has the change on disk.

        After `503`, nothing was written. After `504`, the outcome is unknown; read the key
        again.
      parameters:
        - {name: ttl, in: query, description: Delete the key after this many seconds unless it is renewed with `renewKey`., schema: {type: number, minimum: 1, maximum: 86400}, example: 15}
        - {$ref: "#/components/parameters/IfMatch"}
        - {$ref: "#/components/parameters/IfNoneMatch"}
        - {$ref: "#/components/parameters/ContentDigest"}
      requestBody:
        description: The value, at most 64 KiB.
        required: false
        content:
          application/octet-stream: {schema: {type: string, format: binary}, example: v43}
      responses:
        "200":
          description: The key was written.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}, ETag: {$ref: "#/components/headers/Version"}}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/KeyWritten"}
              example: {key: app/released, revision: 18}
        "400": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        "413": {$ref: "#/components/responses/Problem"}
        "415": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
        "504": {$ref: "#/components/responses/Problem"}
        "507": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
    delete:
      operationId: deleteKey
      security: [{token: ["docs:write"]}]
      tags: [cluster]
      summary: Delete a key
      parameters:
        - {$ref: "#/components/parameters/IfMatch"}
        - {$ref: "#/components/parameters/IfNoneMatch"}
      responses:
        "204": {$ref: "#/components/responses/Done"}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        "503": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
    post:
      operationId: renewKey
      security: [{token: ["docs:write"]}]
      tags: [cluster]
      summary: Renew the TTL of a key
      description: Restarts the TTL. The value and the revision are unchanged.
      parameters:
        - {$ref: "#/components/parameters/IfMatch"}
        - {$ref: "#/components/parameters/IfNoneMatch"}
      responses:
        "200":
          description: The TTL was renewed.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}, ETag: {$ref: "#/components/headers/Version"}}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/KeyWritten"}
              example: {key: locks/backup, revision: 18}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        "503": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/cluster/changes:
    get:
      operationId: getKeyChanges
      security: [{token: ["docs:read"]}]
      tags: [cluster]
      summary: Key changes in order, as server-sent events or by long poll
      description: |
        Each `key` event has the revision as its `id` and a change as its data. The node keeps
        the changes of the latest 4,096 requests, up to about 8 MiB, and always all changes of the
        latest transaction. A `reset` event (`lost` in a long poll) means
        that some changes after `since` are no longer available, or that the cluster has no such
        revision. In that case, read the keys again and continue from `next`.
      parameters:
        - {name: prefix, in: query, description: Only keys that begin with this prefix., schema: {type: string, maxLength: 512}, example: app/}
        - {name: since, in: query, description: Only changes after this revision., schema: {type: string, pattern: "^[0-9]{1,18}$"}, example: "17"}
        - {$ref: "#/components/parameters/FeedCursor"}
        - {name: limit, in: query, description: "Return one response, which ends with the revision that reaches this number of changes.", schema: {type: integer, minimum: 1, maximum: 1000}}
        - {name: wait, in: query, description: "Use a long poll and wait this many seconds for a change.", schema: {type: number, minimum: 0, maximum: 600}, example: 30}
        - {$ref: "#/components/parameters/LastEventId"}
        - {$ref: "#/components/parameters/StatusEvents"}
        - {$ref: "#/components/parameters/KnownStatus"}
      responses:
        "200":
          description: Server-sent events in UTF-8, or the changes of a long poll.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}, Link: {$ref: "#/components/headers/Link"}}
          content:
            text/event-stream: {schema: {type: string}}
            application/json:
              schema: {$ref: "#/components/schemas/KeyChanges"}
              example: {items: [{key: app/released, value: v42, revision: 17, deleted: false}], next: 17, lost: false}
        "400": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/cluster/settings:
    get:
      operationId: listSharedSettings
      security: [{token: ["node:read"]}]
      tags: [cluster]
      summary: List the cluster-wide settings
      description: "`getConfig` shows which of these settings are in effect on a node."
      parameters:
        - {$ref: "#/components/parameters/Cursor"}
        - {$ref: "#/components/parameters/OptionalLimit"}
        - {$ref: "#/components/parameters/IfNoneMatch"}
      responses:
        "200":
          description: The settings, by name.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}, ETag: {$ref: "#/components/headers/Version"}, Link: {$ref: "#/components/headers/Link"}}
          content:
            application/json:
              schema:
                type: object
                required: [items, next]
                properties:
                  items: {type: array, items: {$ref: "#/components/schemas/SharedSetting"}}
                  next: {$ref: "#/components/schemas/Next", readOnly: true}
              example: {items: [{name: log.level, label: rack=a, value: debug, revision: 17}], next: null}
        "304": {$ref: "#/components/responses/NotModified"}
        "409": {$ref: "#/components/responses/Problem"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        default: {$ref: "#/components/responses/Problem"}
    patch:
      operationId: changeSharedSettings
      security: [{token: ["admin"]}]
      tags: [cluster]
      summary: Change settings on all nodes of the cluster, or on nodes with a label
      description: |
        The node checks the values against the settings of each selected member. It responds with `409`
        and `setting_refused`, and changes nothing, in these cases:

        - A value conflicts with another setting on a full member, or on all selected members.
        - `label` selects one node by its id, and that node's file, environment or flags set the value.
          A limit from `patchLimits` has the same effect, except on the node that receives this request,
          where the new value replaces that limit.

        Otherwise the values are stored, and `not_applied` names the members that keep another value.
        Each node applies the values within a second. A node that loses contact with all other nodes
        within two minutes reverts to its previous settings, and reports this in `getConfig`. That
        operation also says which settings are `shareable`.

        Of several changes with the same `If-Match`, one succeeds. Up to 126 values are written atomically.
      parameters:
        - {$ref: "#/components/parameters/IfMatch"}
        - {$ref: "#/components/parameters/IfNoneMatch"}
        - {$ref: "#/components/parameters/ContentDigest"}
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              description: Either `values` with an optional `label`, or `items`.
              properties:
                items:
                  type: array
                  description: Settings as `listSharedSettings` returns them. Settings that are not listed stay.
                  items: {$ref: "#/components/schemas/SharedSetting"}
                label: {type: [string, "null"], maxLength: 303, description: "Only nodes with this label in `node.labels`. `id=NODE_ID` selects one node, and `null` selects all."}
                values:
                  type: object
                  description: Values by setting name; `null` removes a value.
                  additionalProperties: {type: [string, integer, boolean, "null"], format: int64}
            example: {label: rack=a, values: {log.level: debug}}
      responses:
        "200":
          description: The settings were written.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}, ETag: {$ref: "#/components/headers/Version"}}
          content:
            application/json:
              schema:
                type: object
                required: [at_start, not_applied, not_applied_count]
                properties:
                  at_start: {type: array, items: {type: string}, description: Settings that take effect only after a restart.}
                  not_applied:
                    type: array
                    description: The values that a selected member does not use, or may not use; at most 20.
                    items:
                      type: object
                      required: [node, name, message]
                      properties:
                        node: {type: string, description: The id of the member.}
                        name: {type: string, description: The name of the setting.}
                        message: {type: string, description: A sentence that names the member and the reason.}
                  not_applied_count: {type: integer, format: int64, description: The number of all such values.}
              example: {at_start: [], not_applied: [], not_applied_count: 0}
        "400": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        "415": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/cluster/recover:
    post:
      operationId: recoverKeys
      security: [{token: ["admin"]}]
      tags: [cluster]
      x-destructive: true
      summary: Recover the keys after a restore, or after a majority of the voters is permanently lost
      description: |
        The cluster continues from the newest keys that this node has, or a member that responds
        within four seconds. Changes that only the lost voters had are discarded; `voters` and
        `members` of `getCluster` identify those voters. If the member with the newest keys cannot
        start the recovery, the response is `kv_newer_keys` and names it. If that member does not
        confirm the start, the response is `kv_recovery_unknown`.

        Concurrent calls on members that reach each other share one recovery, and so does a call within
        14 seconds of its start. Otherwise a cluster that has a leader is recovered only while it has the
        finding `keys_ahead` or `keys_differ`, and the response is `kv_has_majority` without one.
      parameters:
        - {name: force, in: query, description: "Discard the newer keys of members that cannot start the recovery or are refused for their version, and continue from the newest of the other keys.", schema: {type: boolean, default: false}, example: false}
        - {name: report, in: query, description: "Respond with status 200 and the losses.", schema: {type: boolean, default: false}, example: false}
      responses:
        "200":
          description: The keys are recovered. Consumers describe their own losses, which cannot be verified.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}}
          content:
            application/json:
              schema:
                type: object
                required: [source, discarded, lost]
                properties:
                  source: {$ref: "#/components/schemas/KeysCopy", description: The keys with which the cluster continues.}
                  discarded: {type: array, items: {$ref: "#/components/schemas/KeysCopy"}, description: The connected nodes that had later or different keys.}
                  unresponsive:
                    type: array
                    description: The members that can vote, and did not respond. When they return, they discard the changes that only they have, and report `keys_discarded`.
                    items:
                      type: object
                      required: [id, name]
                      properties:
                        id: {$ref: "#/components/schemas/NodeId"}
                        name: {type: string}
                  split: {type: boolean, description: The recovery has united parts of the cluster that were recovered separately. `discarded` has the leaders of the other parts.}
                  merged: {type: boolean, description: Another call has started this recovery. Only its response has `discarded` and `lost`; here they are empty.}
                  lost:
                    type: array
                    description: The lost writes among the 16 user keys and the 16 keys of Firn that each of those nodes saw change last. Deletions are not listed.
                    items:
                      type: object
                      required: [key, revision]
                      properties:
                        key: {type: string}
                        revision: {type: integer, format: int64, minimum: 0}
              example: {source: {id: ae58ff8833241ac82d6ff7611046ed67b5072d142c588d0063e942d9a75502b6, name: atlas, revision: 31}, discarded: [{id: "5866666666666666666666666666666666666666666666666666666666666666", name: ivy, revision: 57}], lost: [{key: firn/channels/web/stable, revision: 55}], unresponsive: [], split: false, merged: false}
        "204": {$ref: "#/components/responses/Done"}
        "409": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/cluster/sites:
    get:
      operationId: listSites
      security: [{token: ["node:read"]}]
      tags: [cluster]
      summary: List the sites, and what the loss of each would cost
      description: A site consists of the members with the same label `site`, online or not. Consumers are omitted.
      parameters:
        - {$ref: "#/components/parameters/Cursor"}
        - {$ref: "#/components/parameters/OptionalLimit"}
      responses:
        "200":
          description: The sites, by name.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}, Link: {$ref: "#/components/headers/Link"}}
          content:
            application/json:
              schema:
                type: object
                required: [items, next]
                properties:
                  items: {type: array, items: {$ref: "#/components/schemas/Site"}}
                  next: {$ref: "#/components/schemas/Next", readOnly: true}
              example: {items: [{name: berlin, members: 3, voters: 1, loses_majority: false, lost_images: {count: 1, names: ["debian:12"]}, lost_configs: {count: 0, names: []}}], next: null}
        "400": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/access:
    get:
      operationId: getAccess
      security: [{token: ["admin"]}]
      tags: [cluster]
      summary: Get the read access rule for blobs and documents
      responses:
        "200":
          description: The rule, and the shares that grant additional access.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}, ETag: {$ref: "#/components/headers/Version"}}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Access"}
              example: {peers: members, open_without_cluster: false, tickets: [{kind: blob, id: ae58ff8833241ac82d6ff7611046ed67b5072d142c588d0063e942d9a75502b6, created: "2026-11-20T10:11:12.345Z", expires: "2026-11-20T10:11:12.345Z"}]}
        "400": {$ref: "#/components/responses/Problem"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        default: {$ref: "#/components/responses/Problem"}
    put:
      operationId: setAccess
      security: [{token: ["admin"]}]
      tags: [cluster]
      x-destructive: true
      summary: Change the read access rule
      description: |
        The change takes effect immediately, also on open connections, and persists across
        restarts.
      parameters:
        - {$ref: "#/components/parameters/IfMatch"}
        - {$ref: "#/components/parameters/IfNoneMatch"}
        - {$ref: "#/components/parameters/ContentDigest"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/AccessSet"}
            example: {peers: members}
      responses:
        "204": {$ref: "#/components/responses/Changed"}
        "400": {$ref: "#/components/responses/Problem"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        "413": {$ref: "#/components/responses/Problem"}
        "415": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/access/tickets/{id}:
    delete:
      operationId: withdrawTicket
      security: [{token: ["admin"]}]
      tags: [cluster]
      summary: Revoke the share of a blob or a document
      parameters:
        - {name: id, in: path, required: true, description: "Hash of the blob, or id of the document.", schema: {type: string}, example: ae58ff8833241ac82d6ff7611046ed67b5072d142c588d0063e942d9a75502b6}
      responses:
        "204": {$ref: "#/components/responses/Done"}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/audit:
    get:
      operationId: getAudit
      security: [{token: ["admin"]}]
      tags: [audit]
      summary: Read the audit log
      description: |
        The log has a line for each modifying request, whatever its outcome, and for requests
        rejected with 401, 403 or 429. If one caller is rejected repeatedly, only the first
        rejection gets its own line; the others are counted in `count` of a later line.
      parameters:
        - {$ref: "#/components/parameters/Limit"}
        - {$ref: "#/components/parameters/Cursor"}
        - name: since
          in: query
          description: |
            Only lines with a larger id. An id is approximately the Unix time in milliseconds,
            so a time in either form also works.
          schema: {$ref: "#/components/schemas/Moment"}
        - {name: name, in: query, description: "Only this token, user or peer. A user includes the tokens named USER@MACHINE.", schema: {type: string}}
        - {name: address, in: query, description: Only this client address., schema: {type: string}}
        - {name: action, in: query, description: Only this `operationId`., schema: {type: string}}
        - {name: target, in: query, description: Only targets that contain this string., schema: {type: string}}
        - {name: refused, in: query, description: "`true`: only rejected requests. `false`: only the others.", schema: {type: boolean}}
        - {$ref: "#/components/parameters/ShippedNode"}
      responses:
        "200":
          description: |
            The lines, newest first. A page may have fewer than `limit` items, or none, and
            still have a `next`.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}, Link: {$ref: "#/components/headers/Link"}}
          content:
            application/json:
              schema:
                type: object
                required: [items, next]
                properties:
                  items: {type: array, items: {$ref: "#/components/schemas/AuditLine"}}
                  next: {$ref: "#/components/schemas/Next"}
                  shipped: {$ref: "#/components/schemas/Shipped"}
              example:
                items:
                  - {id: 1763633472345, time: "2026-11-20T10:11:12.345Z", by: token, name: laptop, address: 192.0.2.7, status: 204, method: DELETE, action: deleteTag, target: /api/v1/tags/base, request: 3fa2c1-88}
                next: null
        "400": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/nodes:
    get:
      operationId: listNodes
      security: [{token: ["node:read"]}]
      tags: [nodes]
      summary: List the members and their state
      description: |
        Lists this node and each member of its cluster, without querying any of them. The values
        of an offline member are the last known ones. A cluster with `cluster.secret` has no member
        list, so only linked nodes are listed. Without a cluster, the list contains only this node.
      parameters:
        - {$ref: "#/components/parameters/Cursor"}
        - {$ref: "#/components/parameters/OptionalLimit"}
      responses:
        "200":
          description: The nodes, beginning with this node.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}, Link: {$ref: "#/components/headers/Link"}}
          content:
            application/json:
              schema:
                type: object
                required: [items, next]
                properties:
                  items: {type: array, items: {$ref: "#/components/schemas/ClusterNode"}}
                  next: {$ref: "#/components/schemas/Next"}
              example:
                items:
                  - {id: ae58ff8833241ac82d6ff7611046ed67b5072d142c588d0063e942d9a75502b6, name: atlas, self: true, connected: true, linked: false, address: "192.0.2.7:8421", version: 0.1.0, labels: {rack: a}, free_bytes: 500000000000, state: online, last_seen: null, role: leader}
                next: null
        "400": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/nodes/{node}/{path}:
    parameters:
      - name: node
        in: path
        required: true
        description: Name or id of the node, or an id prefix of at least 8 digits.
        schema: {type: string, minLength: 1}
        example: atlas
      - name: path
        in: path
        required: true
        description: |
          The path on that node without the leading slash, such as `api/v1/blobs` or `metrics`.
          If it has no raw slash, it is decoded once: `api%2Fv1%2Ftags%2Fa%252Fb` means
          `api/v1/tags/a%2Fb`. Query parameters are not part of it.
        schema: {type: string}
        example: api/v1/node
    get:
      operationId: getFromNode
      security: [{token: ["node:read"]}]
      tags: [nodes]
      summary: Forward a GET request to another member
      description: |
        This node forwards the request, and the target handles it like a request from a direct
        client. Uploads, ranges and event streams are supported. Each operation requires its
        usual scopes.

        * The request needs a login, also at a loopback address (`login_ends_here`). The owner
          token and the Unix socket count as a login.
        * Changing tokens, bans or access rules, and sharing a document for writing, require a
          direct request to the node (`only_here`).
        * A node whose `access.peers` does not admit this node refuses operations on blobs,
          documents and images (`only_here`).
        * Content other than JSON, events and plain text is returned as an
          `application/octet-stream` download. The index of a folder is a `text/html` download.
        * If several nodes have the name, `nodes` of the error has their ids (`node_ambiguous`).
      parameters:
        - {$ref: "#/components/parameters/AnyQuery"}
      responses:
        "200": {$ref: "#/components/responses/FromNode"}
        "206": {$ref: "#/components/responses/FromNode"}
        "304": {$ref: "#/components/responses/FromNode"}
        "400": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
    post:
      operationId: postToNode
      security: [{token: ["node:read"]}]
      tags: [nodes]
      x-destructive: true
      summary: Forward a POST request to another member
      parameters:
        - {$ref: "#/components/parameters/AnyQuery"}
        - {$ref: "#/components/parameters/ContentDigest"}
      requestBody:
        required: false
        content:
          "*/*":
            schema: {}
      responses:
        "200": {$ref: "#/components/responses/FromNode"}
        "201": {$ref: "#/components/responses/FromNode"}
        "202": {$ref: "#/components/responses/FromNode"}
        "204": {$ref: "#/components/responses/FromNode204"}
        "400": {$ref: "#/components/responses/Problem"}
        "415": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
    put:
      operationId: putToNode
      security: [{token: ["node:read"]}]
      tags: [nodes]
      x-destructive: true
      summary: Forward a PUT request to another member
      parameters:
        - {$ref: "#/components/parameters/AnyQuery"}
        - {$ref: "#/components/parameters/ContentDigest"}
      requestBody:
        required: false
        content:
          "*/*":
            schema: {}
      responses:
        "200": {$ref: "#/components/responses/FromNode"}
        "201": {$ref: "#/components/responses/FromNode"}
        "204": {$ref: "#/components/responses/FromNode204"}
        "400": {$ref: "#/components/responses/Problem"}
        "415": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
    patch:
      operationId: patchAtNode
      security: [{token: ["node:read"]}]
      tags: [nodes]
      x-destructive: true
      summary: Forward a PATCH request to another member
      parameters:
        - {$ref: "#/components/parameters/AnyQuery"}
        - {$ref: "#/components/parameters/ContentDigest"}
      requestBody:
        required: false
        content:
          "*/*":
            schema: {}
      responses:
        "200": {$ref: "#/components/responses/FromNode"}
        "204": {$ref: "#/components/responses/FromNode204"}
        "400": {$ref: "#/components/responses/Problem"}
        "415": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
    delete:
      operationId: deleteFromNode
      security: [{token: ["node:read"]}]
      tags: [nodes]
      summary: Forward a DELETE request to another member
      parameters:
        - {$ref: "#/components/parameters/AnyQuery"}
      responses:
        "200": {$ref: "#/components/responses/FromNode"}
        "204": {$ref: "#/components/responses/FromNode204"}
        "400": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/services:
    get:
      operationId: listServices
      security: [{token: ["node:read"]}]
      tags: [services]
      summary: List which members offer which services
      description: |
        The node answers from what the members have announced. A change on another member appears
        after a few seconds. The services of an offline member stay listed until the member is
        removed or this node restarts. The services of a consumer are listed only on that consumer.
      parameters:
        - {$ref: "#/components/parameters/Cursor"}
        - {$ref: "#/components/parameters/OptionalLimit"}
        - {name: name, in: query, description: List only this service., schema: {$ref: "#/components/schemas/ServiceName"}}
      responses:
        "200":
          description: One item for each service and member, by name.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}, Link: {$ref: "#/components/headers/Link"}}
          content:
            application/json:
              schema:
                type: object
                required: [items, next]
                properties:
                  items: {type: array, items: {$ref: "#/components/schemas/ServiceOffer"}}
                  next: {$ref: "#/components/schemas/Next"}
              example:
                items:
                  - {name: vm, node: ae58ff8833241ac82d6ff7611046ed67b5072d142c588d0063e942d9a75502b6, node_name: atlas, self: false, online: true}
                next: null
        "400": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/services/{name}:
    parameters:
      - {name: name, in: path, required: true, schema: {$ref: "#/components/schemas/ServiceName"}, example: vm}
    get:
      operationId: getService
      security: [{token: ["admin"]}]
      tags: [services]
      summary: The registration of a service on this node
      parameters:
        - {$ref: "#/components/parameters/IfNoneMatch"}
        - {name: probe, in: query, description: "Connect to the service without sending a request, and add `problem`.", schema: {type: boolean, default: false}}
      responses:
        "200":
          description: The registration.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}, ETag: {$ref: "#/components/headers/Version"}}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Registration"}
              example: {name: vm, address: "unix:/run/vm/api.sock", ttl_s: null, expires: null}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        default: {$ref: "#/components/responses/Problem"}
    put:
      operationId: putService
      security: [{token: ["admin"]}]
      tags: [services]
      summary: Register a service on this node, or renew its lease
      description: |
        Full members can then call the service, unless the access rule or `access.calls=none` excludes
        them. A registration without `ttl_s` is stored, and lasts until it is deleted. With `ttl_s`, it
        ends after that time unless the request is repeated, and also when the node restarts. A node
        has at most 64 services. On a consumer, a service receives only calls with `X-Firn-Node`.
      parameters:
        - {$ref: "#/components/parameters/IfMatch"}
        - {$ref: "#/components/parameters/IfNoneMatch"}
        - {$ref: "#/components/parameters/ContentDigest"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/RegistrationPut"}
            example: {address: "http://127.0.0.1:9000", ttl_s: 30}
      responses:
        "200":
          description: The registration was replaced or renewed.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}, ETag: {$ref: "#/components/headers/Version"}}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Registration"}
              example: {name: vm, address: "http://127.0.0.1:9000", ttl_s: 30, expires: "2026-11-20T10:11:42.345Z"}
        "201":
          description: The service is new on this node.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}, ETag: {$ref: "#/components/headers/Version"}}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Registration"}
              example: {name: vm, address: "http://127.0.0.1:9000", ttl_s: 30, expires: "2026-11-20T10:11:42.345Z"}
        "400": {$ref: "#/components/responses/Problem"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        "413": {$ref: "#/components/responses/Problem"}
        "415": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
    delete:
      operationId: deleteService
      security: [{token: ["admin"]}]
      tags: [services]
      summary: Remove a service from this node
      parameters:
        - {$ref: "#/components/parameters/IfMatch"}
        - {$ref: "#/components/parameters/IfNoneMatch"}
      responses:
        "204": {$ref: "#/components/responses/Done"}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/services/{name}/call/{path}:
    parameters:
      - {name: name, in: path, required: true, schema: {$ref: "#/components/schemas/ServiceName"}, example: vm}
      - name: path
        in: path
        required: true
        description: |
          The path at the service without the leading slash; it may be empty. The service
          receives it byte for byte, so `%2F` does not become a slash.
        schema: {type: string}
        example: vms/web
      - name: X-Firn-Node
        in: header
        description: |
          Name or id of the node to call, or an id prefix of at least 8 digits. The default is the
          nearest online full member that offers the service and can connect to it.
        schema: {type: string, minLength: 1, maxLength: 255}
      - name: X-Firn-Timeout
        in: header
        description: |
          The time from the last byte that was sent to the start of the response, in seconds or
          with a unit. The maximum is 10 minutes.
        schema: {type: string, default: 60s}
    get:
      operationId: getFromService
      security: [{token: ["services:call"]}]
      tags: [services]
      summary: Send a GET request to a service
      description: |
        The service receives the path, the query and the body, and the proven id of this node in
        `X-Firn-Caller-Node`. It never receives `Authorization` or cookies.

        * The request needs a login, also at a loopback address (`login_ends_here`).
        * `Idempotency-Key`, `Traceparent`, `Tracestate` and an application's `X-` headers are
          forwarded in both directions.
        * A response of the service has the header `X-Firn-Service-Node`, whatever its status.
        * After the error `outcome_unknown`, the service may have received the request. After any
          other error of a node, it has received nothing. No node sends a request twice.
        * Content other than JSON, events and plain text is returned as an
          `application/octet-stream` download.
      parameters:
        - {$ref: "#/components/parameters/AnyQuery"}
      responses:
        "200": {$ref: "#/components/responses/FromService"}
        "400": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
    post:
      operationId: postToService
      security: [{token: ["services:call"]}]
      tags: [services]
      summary: Send a POST request to a service
      parameters:
        - {$ref: "#/components/parameters/AnyQuery"}
        - {$ref: "#/components/parameters/ContentDigest"}
      requestBody:
        required: false
        content:
          "*/*":
            schema: {}
      responses:
        "200": {$ref: "#/components/responses/FromService"}
        "400": {$ref: "#/components/responses/Problem"}
        "415": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
    put:
      operationId: putToService
      security: [{token: ["services:call"]}]
      tags: [services]
      summary: Send a PUT request to a service
      parameters:
        - {$ref: "#/components/parameters/AnyQuery"}
        - {$ref: "#/components/parameters/ContentDigest"}
      requestBody:
        required: false
        content:
          "*/*":
            schema: {}
      responses:
        "200": {$ref: "#/components/responses/FromService"}
        "400": {$ref: "#/components/responses/Problem"}
        "415": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
    patch:
      operationId: patchAtService
      security: [{token: ["services:call"]}]
      tags: [services]
      summary: Send a PATCH request to a service
      parameters:
        - {$ref: "#/components/parameters/AnyQuery"}
        - {$ref: "#/components/parameters/ContentDigest"}
      requestBody:
        required: false
        content:
          "*/*":
            schema: {}
      responses:
        "200": {$ref: "#/components/responses/FromService"}
        "400": {$ref: "#/components/responses/Problem"}
        "415": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
    delete:
      operationId: deleteFromService
      security: [{token: ["services:call"]}]
      tags: [services]
      summary: Send a DELETE request to a service
      parameters:
        - {$ref: "#/components/parameters/AnyQuery"}
      responses:
        "200": {$ref: "#/components/responses/FromService"}
        "400": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/session:
    get:
      operationId: getSession
      security: []
      tags: [users]
      summary: Identify the caller and the available login method
      parameters:
        - {name: token_id, in: query, schema: {type: string}, description: "Requests `token_proof` for this token of the cluster; see `docs/internals/protocol.md`."}
      responses:
        "200":
          description: The login of this request.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Session"}
              example: {kind: nobody, name: null, scopes: [], login: password, fingerprint: null}
        "400": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
    post:
      operationId: login
      security: []
      tags: [users]
      summary: Log in with a password
      description: |
        After several failed attempts, the node responds with 429 for an increasing period. The
        cookie is intended for this node's dashboard: a modifying request must also send the
        header `X-Firn-Page: 1`.
      parameters:
        - {$ref: "#/components/parameters/ContentDigest"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/Login"}
            example: {password: correct horse battery staple}
      responses:
        "200":
          description: A session; its cookie is in `Set-Cookie`.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Session"}
              example: {kind: session, name: admin, scopes: [admin], login: password, fingerprint: null}
        "201":
          description: |
            A token, because `machine` was given. This is the only time that its secret is
            returned.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}}
          content:
            application/json:
              schema:
                type: object
                required: [name, scopes, token]
                properties:
                  name: {type: string}
                  scopes: {type: array, items: {$ref: "#/components/schemas/Scope"}}
                  rules: {$ref: "#/components/schemas/NameRules"}
                  token: {type: string}
              example: {name: admin@laptop, scopes: [admin], token: firn_vZ0Z3p9WqJx7c1kq2mB8rYt5uQ4sD6fG0hJ2kL4mN6p}
        "400": {$ref: "#/components/responses/Problem"}
        "401": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "413": {$ref: "#/components/responses/Problem"}
        "415": {$ref: "#/components/responses/Problem"}
        "429": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
    delete:
      operationId: logout
      security: []
      tags: [users]
      summary: End this session, or revoke the token of this login
      responses:
        "204": {$ref: "#/components/responses/Done"}
        "400": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/session/links:
    post:
      operationId: addLoginLink
      security: [{token: [admin]}]
      tags: [users]
      summary: Create a login link for the node's owner
      description: |
        The request needs the owner token or the Unix socket (`owner_required`). A browser that
        opens the dashboard with `#login=CODE` gets a session of the owner. The code works once.
      responses:
        "201":
          description: The code. This is the only time that it is returned.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}}
          content:
            application/json:
              schema:
                type: object
                required: [code, expires, url]
                properties:
                  code: {type: string}
                  expires: {$ref: "#/components/schemas/Time"}
                  url: {type: [string, "null"], description: An address of the dashboard.}
              example: {code: vZ0Z3p9WqJx7c1kq2mB8rYt5uQ4sD6fG0hJ2kL4mN6p, expires: "2026-01-02T03:14:05.000Z", url: "http://127.0.0.1:8420"}
        "403": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/session/owner:
    post:
      operationId: redeemLoginLink
      security: []
      tags: [users]
      summary: Log in with the code of a login link
      parameters:
        - {$ref: "#/components/parameters/ContentDigest"}
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [code]
              properties:
                code: {type: string, minLength: 1, maxLength: 43}
            example: {code: vZ0Z3p9WqJx7c1kq2mB8rYt5uQ4sD6fG0hJ2kL4mN6p}
      responses:
        "200":
          description: A session named `(owner)`; its cookie is in `Set-Cookie`.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Session"}
              example: {kind: session, name: (owner), scopes: [admin], login: null, fingerprint: null}
        "400": {$ref: "#/components/responses/Problem"}
        "401": {$ref: "#/components/responses/Problem"}
        "413": {$ref: "#/components/responses/Problem"}
        "415": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/remote:
    get:
      operationId: getRemote
      security: [{token: [admin]}]
      tags: [users]
      summary: Show where other machines reach the API
      parameters:
        - {name: cluster, in: query, schema: {type: boolean, default: false}, description: "Add the field `cluster`. Only a full, permanent member can."}
      responses:
        "200":
          description: The state of remote access.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}, ETag: {$ref: "#/components/headers/Version"}}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Remote"}
              example: {enabled: true, listen: "0.0.0.0:8420", configured: [], urls: ["https://192.0.2.7:8420"], fingerprint: 47DEQpj8HBSa-_TImW-5JCeuQeRkm5NMpJWZG3hSuFU, problem: null}
        "400": {$ref: "#/components/responses/Problem"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        default: {$ref: "#/components/responses/Problem"}
    put:
      operationId: enableRemote
      security: [{token: [admin]}]
      tags: [users]
      summary: Open an address for other machines, with TLS and a login
      description: |
        Only the node's owner may do this (`owner_required`), and a password must exist
        (`no_password`). The address opens at once, and again after a restart.
      parameters:
        - {$ref: "#/components/parameters/IfMatch"}
        - {$ref: "#/components/parameters/IfNoneMatch"}
        - {$ref: "#/components/parameters/ContentDigest"}
      requestBody:
        required: false
        content:
          application/json:
            schema:
              type: object
              properties:
                enabled: {type: boolean, description: "`false` has the effect of `disableRemote`."}
                cluster: {type: boolean, description: "Change all full, permanent members, including later ones. `listen` must then be a wildcard."}
                listen:
                  type: [string, "null"]
                  description: |
                    IP:PORT. By default, an address that is already open is kept. Otherwise the
                    node opens 0.0.0.0 at the port of its first address.
            example: {listen: "0.0.0.0:8420"}
      responses:
        "200":
          description: The state of remote access.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}, ETag: {$ref: "#/components/headers/Version"}}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Remote"}
              example: {enabled: true, listen: "0.0.0.0:8420", configured: [], urls: ["https://192.0.2.7:8420"], fingerprint: 47DEQpj8HBSa-_TImW-5JCeuQeRkm5NMpJWZG3hSuFU, problem: null}
        "400": {$ref: "#/components/responses/Problem"}
        "403": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        "413": {$ref: "#/components/responses/Problem"}
        "415": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
    delete:
      operationId: disableRemote
      security: [{token: [admin]}]
      tags: [users]
      summary: Close that address and its connections
      description: Only the node's owner may do this. The addresses in `http.listen` stay open.
      parameters:
        - {$ref: "#/components/parameters/IfMatch"}
        - {$ref: "#/components/parameters/IfNoneMatch"}
      responses:
        "200":
          description: The state of remote access.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}, ETag: {$ref: "#/components/headers/Version"}}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Remote"}
              example: {enabled: false, listen: null, configured: [], urls: [], fingerprint: null, problem: null}
        "400": {$ref: "#/components/responses/Problem"}
        "403": {$ref: "#/components/responses/Problem"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/users:
    get:
      operationId: listUsers
      security: [{token: ["admin"]}]
      tags: [users]
      summary: List the users
      parameters:
        - {$ref: "#/components/parameters/Cursor"}
        - {$ref: "#/components/parameters/OptionalLimit"}
      responses:
        "200":
          description: All users, by name.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}, Link: {$ref: "#/components/headers/Link"}}
          content:
            application/json:
              schema:
                type: object
                required: [items, next]
                properties:
                  items: {type: array, items: {$ref: "#/components/schemas/User"}}
                  next: {$ref: "#/components/schemas/Next"}
              example:
                items:
                  - {name: admin, role: admin, changed: "2026-11-20T10:11:12.345Z"}
                next: null
        "400": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
  /api/v1/users/{name}:
    parameters:
      - {name: name, in: path, required: true, schema: {type: string}, example: admin}
    get:
      operationId: getUser
      security: [{token: ["admin"]}]
      tags: [users]
      summary: One user
      parameters:
        - {$ref: "#/components/parameters/IfNoneMatch"}
      responses:
        "200":
          description: The user.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}, ETag: {$ref: "#/components/headers/Version"}}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/User"}
              example: {name: admin, role: admin, changed: "2026-11-20T10:11:12.345Z"}
        "304": {$ref: "#/components/responses/NotModified"}
        "404": {$ref: "#/components/responses/Problem"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        default: {$ref: "#/components/responses/Problem"}
    put:
      operationId: putUser
      security: [{token: ["admin"]}]
      tags: [users]
      x-destructive: true
      summary: Set the password or the role of a user
      description: |
        Ends all logins of this user. This operation is not available through local access
        without a login. Setting the first password requires the token in the file `owner` in
        the data directory, which `firn passwd` reads.
      parameters:
        - {$ref: "#/components/parameters/IfMatch"}
        - {$ref: "#/components/parameters/IfNoneMatch"}
        - {$ref: "#/components/parameters/ContentDigest"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/UserPut"}
            example: {password: correct horse battery staple, role: operator}
      responses:
        "200":
          description: A user of the cluster was set.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/ClusterAccessChange"}
              example: {changed: true, cluster: {login_required: true, has_users: true, remote: false, urls: [], nodes: []}}
        "204": {$ref: "#/components/responses/Changed"}
        "400": {$ref: "#/components/responses/Problem"}
        "403": {$ref: "#/components/responses/Problem"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        "413": {$ref: "#/components/responses/Problem"}
        "415": {$ref: "#/components/responses/Problem"}
        default: {$ref: "#/components/responses/Problem"}
    delete:
      operationId: deleteUser
      security: [{token: ["admin"]}]
      tags: [users]
      summary: Remove a user, with the user's logins, tokens and invitations
      description: |
        Revokes the items of `listCredentials` that this user has created and that have
        `ends_with_creator`. For a local user, those were created on this node. For a user of the
        cluster, an offline member revokes its own tokens when it connects again.
      parameters:
        - {$ref: "#/components/parameters/IfMatch"}
        - {$ref: "#/components/parameters/IfNoneMatch"}
      responses:
        "200":
          description: A user of the cluster was removed.
          headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/ClusterAccessChange"}
              example: {changed: true, cluster: {login_required: true, has_users: true, remote: false, urls: [], nodes: []}}
        "204": {$ref: "#/components/responses/Done"}
        "400": {$ref: "#/components/responses/Problem"}
        "403": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        default: {$ref: "#/components/responses/Problem"}
components:
  securitySchemes:
    token:
      type: http
      scheme: bearer
      description: |
        Until a password is set, root and the node's account need no token at a loopback address,
        and nobody needs one at an address that `http.insecure` opens. With `http.local_trust`,
        nobody ever needs one at a loopback address. All other requests require it. `Authorization:
        Basic` with the token as password works as well, and so does the cookie of a session.

        A presented token is always checked, and limits the request. With the header
        `X-Firn-Login: optional`, an invalid token counts as none.
  parameters:
    BaseAllocated:
      name: allocated
      in: query
      description: |
        The bytes of the upload that are not zeros. Only with this parameter does the node fetch an
        image or a file from other members. It ignores a base that is more than 16 times as large.
      schema: {type: integer, format: int64, minimum: 0}
    BaseSample:
      name: sample
      in: query
      description: List only a sixteenth of a base of 64 MiB or more.
      schema: {type: boolean, default: false}
    ContentDigest:
      name: Content-Digest
      in: header
      description: |
        Digests of the body as it is sent (RFC 9530), with `sha-256`, `sha-512`, `sha1` or `md5`. If one
        does not match, the request has no effect and fails with `digest_mismatch`. A request that
        has only other algorithms fails with `bad_request`.

        `Repr-Digest`, `Digest`, `Content-MD5`, `Upload-Checksum`, `X-Amz-Checksum-*` and
        `X-Checksum-*` are checked in the same way. Each may follow a chunked body, if `Trailer`
        announces it. The digest of a sparse upload covers the encoded body, or the file if its
        descriptor is passed.
      schema: {type: string}
      example: "sha-256=:47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU=:"
    Continued: {name: X-Firn-Continued, in: header, description: "`true`: the request is one step of a larger download, and counts as neither a hit nor a miss in `getCache`.", schema: {type: string}, example: "true"}
    ConfigName: {name: name, in: path, required: true, schema: {$ref: "#/components/schemas/ImageWord"}, example: nginx}
    Revision: {name: revision, in: query, description: The default is the current revision., schema: {type: integer, format: int64, minimum: 0}, example: 7}
    Channel: {name: channel, in: path, required: true, schema: {$ref: "#/components/schemas/ImageWord"}, example: stable}
    RolloutVersion: {name: version, in: query, description: "The version to report on. The default is the preloaded version, or else that of the channel.", schema: {$ref: "#/components/schemas/ImageWord"}}
    RolloutRevision: {name: revision, in: query, description: The revision to report on. The default is the newest one., schema: {type: integer, format: int64, minimum: 0}}
    RolloutHash: {name: hash, in: query, description: "The content that the version or revision must have. With it, a revision whose release had completed before the next one began is a success.", schema: {$ref: "#/components/schemas/Hash"}}
    Tolerate: {name: tolerate, in: query, description: "A number or percentage of hosts, as in `2` or `10%`, that may have failed, be offline or make no progress. A request that starts or resumes a release stores it. The default of a wait is 0 for an image, and that of the release for a configuration.", schema: {type: string, pattern: "^[0-9]+%?$"}}
    AllowOffline: {name: allow_offline, in: query, description: "Succeed without the offline targets, provided that one target has the content.", schema: {type: boolean, default: false}}
    RolloutWait: {name: wait, in: query, description: "Seconds to wait until there are targets and all of them have the content. The response is `424` as soon as that is impossible, and `504` when the time is over. Both problems have the member `rollout`.", schema: {type: number, minimum: 0, maximum: 600, default: 0}}
    Stages: {name: stages, in: query, description: "Deliver the revision in stages. Commas separate their sizes: a number of hosts, a percentage or a label. The last size repeats.", schema: {type: string, maxLength: 255}}
    Settle: {name: settle, in: query, description: "Seconds for which the followers of a stage must stay healthy. Requires `stages`.", schema: {type: number, minimum: 0, maximum: 86400, default: 10}}
    StageTimeout: {name: stage_timeout, in: query, description: "Seconds, in addition to `settle`, after which the unfinished hosts of a stage, or of a release without stages, have failed. For an image, the default is 1800.", schema: {type: number, minimum: 1, maximum: 86400, default: 300}}
    ConfigWait: {name: wait, in: query, description: "Seconds to wait for a replica on another member, before the request fails with `config_unreplicated`. 0 does not wait.", schema: {type: number, minimum: 0, maximum: 600, default: 30}, example: 30}
    ImageDeclaredFormat:
      name: format
      in: query
      description: Refuse a file of another format.
      schema: {$ref: "#/components/schemas/ImageFormat"}
      example: qcow2
    ImageOs:
      name: os
      in: query
      schema: {type: string, maxLength: 64}
      example: linux
    ImageArch:
      name: arch
      in: query
      schema: {type: string, maxLength: 64}
      example: amd64
    ImageDescription:
      name: description
      in: query
      schema: {type: string, maxLength: 1000}
    ImageLabels:
      name: labels
      in: query
      description: "`KEY=VALUE` pairs, separated by commas."
      schema: {type: string}
      example: site=berlin,tier=test
    ImageSignature:
      name: signature_b64
      in: query
      description: The signature of the version, as a minisign signature file in base64.
      schema: {type: string}
    ImageName:
      name: name
      in: path
      required: true
      schema: {$ref: "#/components/schemas/ImageWord"}
      example: debian
    ImageVersion:
      name: version
      in: path
      required: true
      schema: {$ref: "#/components/schemas/ImageWord"}
      example: "12.4"
    IdempotencyKey:
      name: Idempotency-Key
      in: header
      description: |
        A random value for this change. For one hour after the change, a request with the same method,
        path and value succeeds on any member without changing anything. The header is ignored without
        a member list, in a forwarded request, and for a version of an image.
      schema: {type: string, minLength: 16, maxLength: 128}
    IfMatch:
      name: If-Match
      in: header
      description: |
        Fail with 412 unless the resource has one of these ETags, separated by commas. `*` requires
        that the resource exists. A write without this parameter refuses the header with 400.
        A write ignores the endings that compressing proxies add to an ETag, such as `-gzip`.
      schema: {type: string}
      example: "*"
    IfNoneMatch:
      name: If-None-Match
      in: header
      description: |
        The opposite of `If-Match`: `*` only creates the resource. A write fails with 412, and must
        not have both headers. A read responds with 304.
      schema: {type: string}
    AnyQuery:
      name: query
      in: query
      description: All parameters are forwarded to the target node.
      style: form
      explode: true
      schema: {type: object, additionalProperties: {type: string}}
    Hash:
      name: hash
      in: path
      required: true
      description: BLAKE3 hash, 64 hex digits or 52 base32 letters.
      schema: {type: string, pattern: "^([0-9a-f]{64}|[a-zA-Z2-7]{52})$"}
      example: af1349b9f5f9a1a6a0404dea36dcc9499bcb25c9adc112b7cc9a93cae41f3262
    Doc:
      name: doc
      in: path
      required: true
      description: Id of the document, 64 hex digits, or its name on this node.
      schema: {type: string, minLength: 1}
      example: cluster-config
    DocKey:
      name: key
      in: path
      required: true
      description: |
        The rest of the path, slashes included: any bytes, percent-encoded where
        necessary (also `%00`). Two kinds of keys need `enc=base64url`: the empty
        key, so that an unset variable in a script does not name it; and keys with
        `.` or `..` between slashes, because most clients change such paths.
      schema: {type: string}
      example: config/node/settings
    KeyEncoding:
      name: enc
      in: query
      description: "`base64url`: encoding of the key in the path, without padding."
      schema: {type: string, enum: [base64url]}
    AuthorQuery:
      name: author
      in: query
      description: |
        Read: only entries of this author. Write: use this author instead of the default one.

        A key that is a prefix of another key may be signed by an auxiliary author, which the node
        derives from this one, and which the entry's `author` then names. A read includes such entries.
      schema: {$ref: "#/components/schemas/AuthorId"}
    PrefixFlag:
      name: prefix
      in: query
      description: |
        Also delete the longer keys that begin with this key, of all authors, as far as this node has
        received them. Each causes an event. A condition applies to the named key, and is checked first.
        If the request fails for another reason, some of the keys may be deleted.
      schema: {type: boolean, default: false}
    TransferWait:
      name: wait
      in: query
      description: |
        Respond when the transfer has ended, or after this many seconds. The status is `200` if the
        transfer has completed, `403` (`peer_denied`) if a peer has refused it,
        `424` (`transfer_failed`), `409` (`transfer_cancelled`), or `504`
        (`wait_timeout`) if it has not ended. Each of these problems has the member `transfer`. The
        transfer continues after a timeout, and if the client disconnects.
      schema: {type: number, minimum: 0, maximum: 600}
    LoseMajority:
      name: lose_majority
      in: query
      description: |
        A voter first hands over its vote, which can take ten seconds. If that fails, and the consistent keys
        would lose their majority without the voter, the response is `409` with `cluster_majority`, and the node
        stays a full member. This parameter accepts that loss; `force` does not.
      schema: {type: boolean, default: false}
    DrainWait:
      name: wait
      in: query
      description: |
        Respond with `200` only when the member can be removed: `state` is `done`, and `safe` is true.
        After this many seconds, the status is `504` (`wait_timeout`). It is `409` (`cluster_not_drained`)
        if the member is not draining, or if the drain has been blocked or the member offline for a few
        seconds. Both problems have the report in `loss`, and the drain continues.
      schema: {type: number, minimum: 0, maximum: 600}
    ReplicaWait:
      name: wait
      in: query
      description: |
        Respond when `online` has reached `wanted`. After this many seconds, the status is `504`
        (`wait_timeout`), and the problem has the member `placement`. A new policy stays in effect.
        If a channel moves meanwhile, the request still waits for its former version.
      schema: {type: number, minimum: 0, maximum: 600}
    TransferId:
      name: id
      in: path
      required: true
      schema: {$ref: "#/components/schemas/TransferId"}
      example: 5f03a1-7
    PeerId:
      name: id
      in: path
      required: true
      description: Node id, 64 hex digits or 52 base32 letters; or the name of a known node, or at least the first 8 hex digits of its id.
      schema: {type: string}
      example: ae58ff88
    Holders:
      name: holders
      in: query
      description: Query the linked nodes for up to 2 seconds, and add `holders` to each item. `limit` must then be at most 100.
      schema: {type: boolean, default: false}
    LocalList:
      name: local
      in: query
      description: Use only this node's list of files, which may be outdated. A consumer has none.
      schema: {type: boolean, default: false}
    OnlyOwn:
      name: only_own
      in: query
      description: |
        Fail with `foreign_file` if another permanent member wrote the current version, unless the request
        stores the same content.
      schema: {type: boolean, default: false}
    Unsafe:
      name: unsafe
      in: query
      description: |
        Applies to an archive with entries whose extraction could write outside the folder: entries
        with a `fault`, links that point outside the folder and, in zip, names such as `c:x` or
        `..\x`. By default, the status is then 409. `skip` omits those entries. `keep` includes
        the links, and works only with `format=tar`.
      schema: {type: string, enum: [skip, keep]}
    Cursor:
      name: cursor
      in: query
      description: "`next` of the previous page."
      schema: {type: string}
    Consistency:
      name: consistency
      in: query
      description: |
        `linearizable`: the current state, confirmed by the leader. `local`: this node's copy,
        which may be stale but is available without a majority.
      schema: {type: string, enum: [linearizable, local], default: linearizable}
    Limit:
      name: limit
      in: query
      description: Maximum number of entries.
      schema: {type: integer, minimum: 1, maximum: 1000, default: 100}
    ShippedNode:
      name: node
      in: query
      description: |
        Return the lines that this node shipped to its log holders, even if it is offline or was
        removed. The value is a name, an id, or at least 8 digits of an id. The request needs a
        login, as for `/api/v1/nodes/NODE/`, and may take several seconds.
      schema: {type: string, minLength: 1, maxLength: 255}
    FeedCursor:
      name: cursor
      in: query
      description: "`next` of the previous response. It takes precedence over `since`. A feed has no last page: `next` is never null, and `Link` is present while more is ready."
      schema: {type: string, pattern: "^[0-9]{1,18}$"}
    OptionalLimit:
      name: limit
      in: query
      description: Maximum number of entries. Without it, the response has all entries.
      schema: {type: integer, minimum: 1, maximum: 1000}
    UploadId: {name: id, in: path, required: true, schema: {type: string}, example: 5f03a1c2d4e6f8a05f03a1c2d4e6f8a0}
    TusResumable: {name: Tus-Resumable, in: header, required: true, schema: {type: string, enum: [1.0.0]}, example: 1.0.0}
    UploadLength: {name: Upload-Length, in: header, required: true, description: The size of the content., schema: {$ref: "#/components/schemas/Bytes"}, example: 1000}
    UploadOffset: {name: Upload-Offset, in: header, required: true, description: The offset that the node reported last., schema: {$ref: "#/components/schemas/Bytes"}, example: 0}
    UploadMetadata:
      name: Upload-Metadata
      in: header
      description: |
        At most 4096 bytes of `KEY BASE64` pairs, separated by commas. A key that is named like a
        query parameter sets that parameter, unless the query has it. `filename` sets the file name
        of a blob. The node keeps other keys for the client.
      schema: {type: string}
      example: filename ZGlzay5pbWc=
    UploadHash: {name: hash, in: query, description: "If the content has another hash, refuse it with `422` and delete the upload.", schema: {type: string}}
    UploadAllocated: {name: allocated, in: query, description: "The free space that the content needs, if it is sent in the sparse encoding.", schema: {$ref: "#/components/schemas/Bytes"}}
    NameQuery:
      name: name
      in: query
      description: File name to keep with the blob, without folders.
      schema: {type: string, minLength: 1, maxLength: 255}
      example: disk.qcow2
    NameBase64Query:
      name: name_b64
      in: query
      description: Alternative to `name` for a name that is not UTF-8.
      schema: {type: string, minLength: 1, maxLength: 340}
    KeepQuery:
      name: keep
      in: query
      description: |
        `cache`: store the blob as a cached file. When the node needs space, it evicts cached
        files older than an hour, the least recently used first. A reference from a tag, a
        document or a collection prevents eviction.
      schema: {type: string, enum: [cache]}
      example: cache
    UploadKeepQuery:
      name: keep
      in: query
      description: |
        Without this parameter, the node keeps the blob until it is deleted.

        `tag`: only the tag holds the blob. When its last tag is moved or deleted, the blob
        becomes a cached file, which the node can evict at once. The blob stays if it was also
        added, tagged or fetched in another way. This value requires `tag`, and is refused together
        with `name`, `name_b64` or a `filename` in `Upload-Metadata`.

        `cache`: store the blob as a cached file. When the node needs space, it evicts cached
        files older than an hour, the least recently used first. A reference from a tag, a
        document or a collection prevents eviction.
      schema: {type: string, enum: [cache, tag]}
      example: cache
    TagQuery:
      name: tag
      in: query
      description: Also set this tag.
      schema: {$ref: "#/components/schemas/TagName"}
    Verbose:
      name: verbose
      in: query
      allowEmptyValue: true
      description: Return one line for each component.
      schema: {type: string, enum: ["", "true"]}
    Exclude:
      name: exclude
      in: query
      description: Skip this component. May be repeated.
      schema: {type: array, items: {type: string}}
    Since:
      name: since
      in: query
      description: The same as `Last-Event-ID`, for clients that cannot set headers.
      schema: {$ref: "#/components/schemas/EventId"}
    FleetView:
      name: X-Firn-Fleet-View
      in: header
      description: |
        With `skip`, a consumer does not fetch the state of other consumers, so the response may omit
        their replicas and leases. Send it if many hosts make the request. Other values are ignored.
      schema: {type: string}
      example: skip
    StatusEvents: {name: status, in: query, description: "In a stream, report the node's status as the event `status` with the field `code`, at the start and after each change, instead of as a comment.", schema: {type: boolean, default: false}}
    KnownStatus: {name: X-Firn-Status, in: header, description: "The status that the client received last. When the node has a different one, a long poll ends as if its time were over.", schema: {type: string}, example: current}
    LastEventId:
      name: Last-Event-ID
      in: header
      description: Id of the last event received.
      schema: {$ref: "#/components/schemas/EventId"}
  headers:
    RequestId: {description: Identifies this request in the log., required: true, schema: {type: string}}
    CacheControl: {description: How long the response may be cached., required: true, schema: {type: string}}
    ETag: {description: "The hash, in quotes.", schema: {type: string}}
    Version: {description: Pass this value as `If-Match` in a change., required: true, schema: {type: string}}
    EntryETag: {description: "Time and hash of this entry, in quotes.", required: true, schema: {type: string}}
    Author: {description: Author of the entry., required: true, schema: {$ref: "#/components/schemas/AuthorId"}}
    Link: {description: 'The next page, `rel="next"` (RFC 8288), relative to the requested address.', schema: {type: string}}
    Location: {description: Path of the created resource., required: true, schema: {type: string}}
    State: {description: "`complete` or `partial`.", schema: {type: string, enum: [complete, partial]}}
    Stale: {description: "The response may be out of date. `no_space`: a full disk has kept the node from storing changes to images. `no_majority`: the node could not confirm the channels with a majority of the cluster.", schema: {type: string, enum: [no_space, no_majority]}}
    UploadOffset: {description: The offset at which the upload continues. The bytes before it are on disk., required: true, schema: {type: integer, format: int64}}
    UploadExpires: {description: When the node deletes the upload unless it continues., required: true, schema: {type: string}}
  requestBodies:
    UploadPart:
      required: true
      content:
        application/offset+octet-stream: {schema: {type: string, format: binary}}
        application/vnd.firn.sparse: {schema: {type: string, format: binary}}
        application/vnd.firn.delta: {schema: {type: string, format: binary}}
    Content:
      required: true
      description: |
        The bytes of the blob. Any media type except that of a form (`multipart/form-data`),
        whose framing would become part of the blob.

        With `Content-Encoding: firn-sparse` and the media type `application/vnd.firn.sparse`, the
        body consists of the `D` and `Z` records that `getBlob` describes, ascending from offset 0
        without gaps. Image uploads accept this encoding too. The media type has these optional
        parameters:

        | Parameter | Meaning |
        |---|---|
        | `size` | The size of the content. Content of another size is refused with `400`. |
        | `allocated` | The bytes that are not holes. The node reserves this space. |
        | `channel` | A channel from `getUploadOptions`; requires `size`. The body is empty, and the client sends the descriptor of its file through the channel before the body ends. If the node cannot read that file, the response is `415`. |
      content:
        application/octet-stream: {schema: {type: string, format: binary}}
        application/vnd.firn.sparse: {schema: {type: string, format: binary}}
  responses:
    FileWritten:
      description: The file is on disk. The status is `201` if the name is new.
      headers:
        X-Request-Id: {$ref: "#/components/headers/RequestId"}
        ETag: {$ref: "#/components/headers/ETag"}
      content:
        application/json:
          schema: {$ref: "#/components/schemas/FileWritten"}
          example: {name: models/llama.bin, hash: 5b6f1a5e0ab5fbbb3cbd9f6c2bb9c1a1f9a8f6d3c6f1e2d1c0b9a8f7e6d5c4b3, kind: file, size: 339738624, mode: "0644", mtime: null, file_name: null, writer: ae58ff8833241ac82d6ff7611046ed67b5072d142c588d0063e942d9a75502b6, writer_name: atlas, time: "2026-11-20T10:11:12.345Z", previous: null, created: true}
    FileNotFound:
      description: The name, the path or the owner does not exist.
      headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}}
      content:
        application/problem+json: {schema: {$ref: "#/components/schemas/FileProblem"}}
    BaseListing:
      description: The listing, as `docs/internals/protocol.md` specifies it under "Delta uploads".
      headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}}
      content:
        application/octet-stream: {schema: {type: string, format: binary}}
    BaseFetching:
      description: The node is still fetching the base from other members. Repeat the request.
      headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}}
    NoBase:
      description: There is no suitable base.
      headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}}
    Rollout:
      description: The rollout.
      headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}, ETag: {$ref: "#/components/headers/Version"}}
      content:
        application/json: {schema: {$ref: "#/components/schemas/Rollout"}}
    Configuration:
      description: The configuration.
      headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}, ETag: {$ref: "#/components/headers/Version"}}
      content:
        application/json: {schema: {$ref: "#/components/schemas/Configuration"}}
    CompletedTransfer:
      description: With `wait`, the completed transfer.
      headers:
        X-Request-Id: {$ref: "#/components/headers/RequestId"}
        Location: {$ref: "#/components/headers/Location"}
      content:
        application/json: {schema: {$ref: "#/components/schemas/Transfer"}}
    Redirect:
      description: |
        The immutable address of the content, with the query of the request. A request whose `Range`
        begins after the first byte, and that has no `If-Range`, gets the address that the same client
        got for its latest download from the first byte. The node remembers 1,024 such downloads for
        24 hours, also across a restart. After a `HEAD` that got another address, only a range without
        an end gets the remembered one. In a cluster of several nodes, such a range fails with `name_moved`
        instead. A client that reads in parts should keep the immutable address.
      headers:
        X-Request-Id: {$ref: "#/components/headers/RequestId"}
        Location: {description: May be relative to the requested address., required: true, schema: {type: string}}
        Cache-Control: {$ref: "#/components/headers/CacheControl"}
    Limits:
      description: The current limits.
      headers:
        X-Request-Id: {$ref: "#/components/headers/RequestId"}
        ETag: {$ref: "#/components/headers/Version"}
      content:
        application/json:
          schema: {$ref: "#/components/schemas/Limits"}
          example:
            upload_bytes_per_s: 10000000
            download_bytes_per_s: 0
            per_peer: {upload_bytes_per_s: 0, download_bytes_per_s: 0}
            per_priority:
              low: {upload_bytes_per_s: 0, download_bytes_per_s: 1000000}
              normal: {upload_bytes_per_s: 0, download_bytes_per_s: 0}
              high: {upload_bytes_per_s: 0, download_bytes_per_s: 0}
              critical: {upload_bytes_per_s: 0, download_bytes_per_s: 0}
            exempt_local: false
            slow_mode: false
            slow_mode_limits: {upload_bytes_per_s: 1000000, download_bytes_per_s: 1000000}
            now: {upload_bytes_per_s: 1000000, download_bytes_per_s: 0}
    Schedules:
      description: The entries, in order.
      headers:
        X-Request-Id: {$ref: "#/components/headers/RequestId"}
        ETag: {$ref: "#/components/headers/Version"}
      content:
        application/json:
          schema: {$ref: "#/components/schemas/Schedules"}
          example: {items: [{days: [sat, sun], from: "22:00", to: "06:00", upload_bytes_per_s: 0, download_bytes_per_s: 5000000}]}
    Added:
      description: "`201`: added. `200`: the content already existed."
      headers:
        X-Request-Id: {$ref: "#/components/headers/RequestId"}
        Location: {$ref: "#/components/headers/Location"}
      content:
        application/json:
          schema:
            type: object
            required: [hash, size, created]
            properties:
              hash: {$ref: "#/components/schemas/Hash"}
              size: {$ref: "#/components/schemas/Bytes"}
              created: {type: boolean}
          example: {hash: af1349b9f5f9a1a6a0404dea36dcc9499bcb25c9adc112b7cc9a93cae41f3262, size: 0, created: true}
    UploadCreated:
      description: The upload was created. An upload of 0 bytes is already finished.
      headers:
        X-Request-Id: {$ref: "#/components/headers/RequestId"}
        Upload-Offset: {$ref: "#/components/headers/UploadOffset"}
        Upload-Expires: {$ref: "#/components/headers/UploadExpires"}
        Location: {description: "The address of the upload, relative to the requested address.", required: true, schema: {type: string}}
    UploadContinued:
      description: The bytes are on disk.
      headers:
        X-Request-Id: {$ref: "#/components/headers/RequestId"}
        Upload-Offset: {$ref: "#/components/headers/UploadOffset"}
        Upload-Expires: {$ref: "#/components/headers/UploadExpires"}
    ResumableUpload:
      description: The upload.
      headers:
        X-Request-Id: {$ref: "#/components/headers/RequestId"}
        Upload-Offset: {$ref: "#/components/headers/UploadOffset"}
        Upload-Expires: {$ref: "#/components/headers/UploadExpires"}
        Upload-Length: {description: The size of the content., required: true, schema: {type: integer, format: int64}}
        Upload-Metadata: {description: As it was given., schema: {type: string}}
      content:
        application/json: {schema: {$ref: "#/components/schemas/ResumableUpload"}}
    ResumableUploads:
      description: The uploads.
      headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}, Link: {$ref: "#/components/headers/Link"}}
      content:
        application/json:
          schema:
            type: object
            required: [items, next]
            properties:
              items: {type: array, items: {$ref: "#/components/schemas/ResumableUpload"}}
              next: {$ref: "#/components/schemas/Next"}
    DocMade:
      description: "`201`: new on this node. `200`: already on this node."
      headers:
        X-Request-Id: {$ref: "#/components/headers/RequestId"}
        Location: {$ref: "#/components/headers/Location"}
      content:
        application/json:
          schema: {$ref: "#/components/schemas/Doc"}
          example: {id: 5a3ccd2e9b7a7b6a0bf6ed1d90b5c2f8d1c1b7f8c4b3e2a190817263544f5e6d, name: settings, capability: write, shareable: write, shared: false, entries: 0, bytes: 0, missing: 0, peers: 0, syncing: 0, created: "2026-11-20T10:11:12.345Z", last_sync: null}
    DocPut:
      description: "`201`: the key had no value. `200`: it had one."
      headers:
        X-Request-Id: {$ref: "#/components/headers/RequestId"}
        ETag: {$ref: "#/components/headers/EntryETag"}
      content:
        application/json:
          schema: {$ref: "#/components/schemas/DocEntry"}
          example: {key: config/node/settings, author: 9f3a1c5be0d2847766554433221100ffeeddccbbaa99887766554433221100ff, hash: af1349b9f5f9a1a6a0404dea36dcc9499bcb25c9adc112b7cc9a93cae41f3262, size: 5, timestamp: "2026-11-20T10:11:12.345678Z", held: true}
    DocSync:
      description: The syncs with each peer since the start of the node.
      headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}, Link: {$ref: "#/components/headers/Link"}}
      content:
        application/json:
          schema:
            type: object
            required: [items, next]
            properties:
              items: {type: array, items: {$ref: "#/components/schemas/DocSyncPeer"}}
              next: {$ref: "#/components/schemas/Next"}
          example:
            items:
              - {peer: ae58ff8833241ac82d6ff7611046ed67b5072d142c588d0063e942d9a75502b6, neighbor: true, syncing: false, syncs: 3, failed: 0, rounds: 9, entries_in: 120, entries_out: 7, bytes_in: 40960, bytes_out: 2048, conflicts: 1, refused: 0, last: "2026-11-20T10:11:12.345Z", last_ok: "2026-11-20T10:11:12.345Z", last_took_ms: 12, lag_ms: 3.5, error: null}
            next: null
    DocPolicy:
      description: The policy.
      headers:
        X-Request-Id: {$ref: "#/components/headers/RequestId"}
        ETag: {$ref: "#/components/headers/Version"}
      content:
        application/json:
          schema: {$ref: "#/components/schemas/DocPolicy"}
          example: {fetch: everything, except: [{prefix: images/}]}
    AuthorAdded:
      description: "`201`: new on this node. `200`: already on this node."
      headers:
        X-Request-Id: {$ref: "#/components/headers/RequestId"}
        Location: {$ref: "#/components/headers/Location"}
      content:
        application/json:
          schema: {$ref: "#/components/schemas/Author"}
          example: {id: 9f3a1c5be0d2847766554433221100ffeeddccbbaa99887766554433221100ff, default: false}
    Done:
      description: Success. The response has no body.
      headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}}
    Changed:
      description: Success. The response has no body.
      headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}, ETag: {$ref: "#/components/headers/Version"}}
    PreconditionFailed:
      description: The condition does not hold, and nothing was changed.
      headers:
        X-Request-Id: {$ref: "#/components/headers/RequestId"}
        ETag: {description: The current ETag if the resource exists., schema: {type: string}}
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
    EventStream:
      description: Server-sent events, UTF-8.
      headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}}
      content:
        text/event-stream: {schema: {type: string}}
    Health:
      description: "`ok`, or one line for each component."
      headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}}
      content:
        text/plain: {schema: {type: string}, example: "[+]loop ok\n[+]store ok\nready\n"}
    NotModified:
      description: The client's copy is up to date.
      headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}}
    P2p:
      description: The current state of p2p.
      headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}}
      content:
        application/json:
          schema: {$ref: "#/components/schemas/P2p"}
          example: {running: true, p2p: ["0.0.0.0:8421", "[::]:8421"]}
    PeerAdded:
      description: "`201`: connected. `200`: it was already connected."
      headers:
        X-Request-Id: {$ref: "#/components/headers/RequestId"}
        Location: {$ref: "#/components/headers/Location"}
      content:
        application/json:
          schema: {$ref: "#/components/schemas/Peer"}
    FromNode:
      description: The response of the target node.
      headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}}
      content:
        "*/*":
          schema: {}
    FromService:
      description: The response of the service, which may also have any other status.
      headers:
        X-Request-Id: {$ref: "#/components/headers/RequestId"}
        X-Firn-Service-Node:
          description: The id of the node whose service has responded.
          required: true
          schema: {type: string, pattern: "^[0-9a-f]{64}$"}
      content:
        "*/*":
          schema: {}
    FromNode204:
      description: The response of the target node, without a body.
      headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}}
    Problem:
      description: The error (RFC 9457).
      headers: {X-Request-Id: {$ref: "#/components/headers/RequestId"}}
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
          example:
            type: "urn:firn:problem:blob_not_found"
            title: The file is not on this node
            status: 404
            detail: nothing of blob af1349b9f5 is held here
            code: blob_not_found
            hint: Add the blob, or fetch it from another node with POST /api/v1/transfers.
            instance: "urn:firn:request:5f03a1-000000000017"
            request_id: 5f03a1-000000000017
            retryable: false
  schemas:
    Cluster:
      type: object
      required: [state, name, founder, members, keys, feature_level]
      properties:
        state:
          type: string
          enum: [none, secret, member, removed]
          description: |
            `none`: this node is not in a cluster. `secret`: every node
            that knows `cluster.secret` is a member. `removed`: this node was removed.
        name: {type: [string, "null"]}
        founder: {type: [string, "null"], description: The node that created the cluster.}
        members: {type: array, items: {$ref: "#/components/schemas/Member"}}
        keys: {$ref: "#/components/schemas/ClusterKeys"}
        feature_level: {$ref: "#/components/schemas/FeatureLevel"}
        join: {$ref: "#/components/schemas/ClusterJoinState"}
    ClusterJoinState:
      description: |
        The progress of joining from the settings `cluster.join` and `cluster.founder`, or their
        files. `null`: none of these settings is set.
      type: [object, "null"]
      required: [state, reason, failed_attempts]
      properties:
        state:
          type: string
          enum: [joining, joined, ignored, stopped]
          description: |
            `ignored`: this node is a member of another cluster. `stopped`: this node was removed or
            has left, and waits for a new invitation or a restart.
        reason: {type: [string, "null"], description: Why this node has not joined.}
        failed_attempts: {type: integer, format: int64, minimum: 0, description: Counted since the node started.}
        source:
          type: string
          description: |
            The settings or files that make the node join, as a phrase such as `the setting cluster.join`.
            Unless they are removed, a node that has left tries to join again at its next start.
    FeatureLevel:
      description: "A constant, because all members use the same formats. `null`: this node is not on a member list."
      type: [object, "null"]
      required: [current, supported, held_back_by]
      properties:
        current: {type: integer, format: int64, minimum: 1, description: Always 6.}
        supported: {type: integer, format: int64, minimum: 1, description: Always 6.}
        held_back_by:
          type: array
          description: Always empty.
          items:
            type: object
            required: [id, name, reason]
            properties:
              id: {type: string}
              name: {type: [string, "null"]}
              reason: {type: string}
    ClusterKeys:
      description: The state of the consistent keys and their voters.
      type: object
      required: [state, error, leader, voters, term, revision]
      properties:
        state:
          type: string
          enum: [none, waiting, no_leader, ready, failed]
          description: |
            `none`: the cluster has no member list. `waiting`: this node is waiting for other
            members; `error` gives the reason. `no_leader`: a majority of the voters is
            unreachable, or an election is in progress. `failed`: Raft cannot run on this node;
            requests are forwarded to the leader.
        error: {type: [string, "null"], description: "Why Raft is waiting or has failed, or another problem such as full disks."}
        leader: {type: [string, "null"], description: The Raft leader.}
        voters: {type: array, items: {type: string}}
        term: {type: integer, format: int64, description: The Raft term.}
        revision: {type: integer, format: int64, description: The latest revision that this node has received.}
    Key:
      type: object
      required: [key, value, revision, created, ttl_s]
      properties:
        key: {type: string}
        value: {type: [string, "null"], description: "`null` if the value is not text."}
        value_b64: {type: string, description: "The value as base64url, if it is not UTF-8 or contains a zero byte."}
        revision: {type: integer, format: int64, description: The revision of the key's latest change.}
        created: {type: integer, format: int64, description: The revision that created the key.}
        ttl_s: {type: [number, "null"], description: The key is deleted if it is not renewed for this many seconds.}
    KeyList:
      type: object
      required: [items, next, revision]
      properties:
        items: {type: array, items: {$ref: "#/components/schemas/Key"}}
        next: {type: [string, "null"], description: The `cursor` of the next page.}
        revision: {type: integer, format: int64, description: The revision of the key store. Pass it as `since` to get the changes after this list.}
    KeyWritten:
      type: object
      required: [key, revision]
      properties:
        key: {type: string}
        revision: {type: integer, format: int64}
    KeyChange:
      type: object
      required: [key, value, revision, deleted]
      properties:
        key: {type: string}
        value: {type: [string, "null"]}
        value_b64: {type: string}
        revision: {type: integer, format: int64}
        deleted: {type: boolean}
        txn_revision: {type: integer, format: int64, description: "Only if a transaction made several changes: the revision of its last change."}
    KeyTransaction:
      type: object
      additionalProperties: false
      properties:
        conditions:
          type: array
          maxItems: 128
          items:
            type: object
            description: A key, and exactly one of the other properties.
            additionalProperties: false
            required: [key]
            properties:
              key: {type: string, minLength: 1, maxLength: 512}
              revision: {type: integer, format: int64, minimum: 0, description: The key has this revision. 0 means that the key does not exist.}
              exists: {type: boolean}
              value: {type: [string, "null"]}
              value_b64: {type: string}
        deletes:
          type: array
          maxItems: 128
          items:
            type: object
            description: Either a key, which need not exist, or a prefix.
            additionalProperties: false
            properties:
              key: {type: string, minLength: 1, maxLength: 512}
              prefix: {type: string, maxLength: 512}
              all: {type: boolean, description: Confirms an empty prefix.}
        writes:
          type: array
          maxItems: 128
          items:
            type: object
            description: A key, and either `value` or `value_b64`. Each key may appear only once.
            additionalProperties: false
            required: [key]
            properties:
              key: {type: string, minLength: 1, maxLength: 512}
              value: {type: [string, "null"]}
              value_b64: {type: string}
              ttl_s: {type: [number, "null"], minimum: 1, maximum: 86400, description: Delete the key after this time unless it is renewed.}
    KeyTransactionResult:
      type: object
      required: [revision, deleted, writes]
      properties:
        revision: {type: integer, format: int64, description: The revision of the key store after the transaction.}
        deleted: {type: integer, format: int64, description: The number of keys that were deleted.}
        writes:
          type: array
          items: {type: object, required: [key, revision], properties: {key: {type: string}, revision: {type: integer, format: int64}}}
    SharedSetting:
      type: object
      required: [name, label, value, revision]
      properties:
        name: {type: string}
        label: {type: [string, "null"], description: "The label in `node.labels` that selects nodes, or `id=NODE_ID`. `null` selects all nodes."}
        value: {type: string, description: As written in the settings file.}
        revision: {type: integer, format: int64, minimum: 1, readOnly: true}
    KeyChanges:
      type: object
      required: [items, next, lost]
      properties:
        items: {type: array, items: {$ref: "#/components/schemas/KeyChange"}}
        next: {type: integer, format: int64, description: The `since` of the next request.}
        lost: {type: boolean}
    Member:
      type: object
      required: [id, name, since, added_by, connected, self, state, last_seen, role]
      properties:
        id: {type: string}
        name: {type: [string, "null"]}
        since: {type: [string, "null"], format: date-time}
        added_by: {type: [string, "null"]}
        connected: {type: boolean, description: "This node has a direct link to the member. If either node is a consumer, links are opened on demand, so it is sufficient that the member is online."}
        linked: {type: boolean, description: The link is open at present.}
        self: {type: boolean, description: The member is this node.}
        state: {$ref: "#/components/schemas/MemberState"}
        last_seen: {$ref: "#/components/schemas/MemberLastSeen"}
        role: {$ref: "#/components/schemas/MemberRole"}
        consumer: {$ref: "#/components/schemas/MemberConsumer"}
        storage_problem: {$ref: "#/components/schemas/MemberStorageProblem"}
        state_unknown: {$ref: "#/components/schemas/MemberStateUnknown"}
        replace: {type: boolean, description: The member was admitted by an invitation with `replace`.}
    MemberState:
      type: string
      enum: [online, draining, offline]
      description: |
        `online`: a path of links leads from this node to the member. `draining`: the member is
        online, but takes no replicas.
    MemberLastSeen:
      type: [string, "null"]
      format: date-time
      description: When an offline member was last known to be running; up to `peers.dead_after` earlier for a member without a link to this node. Null if the member is online or was never seen.
    MajorityWarning:
      type: string
      description: Present if the cluster has lost its majority through this request. The wording may change.
    MemberStateUnknown:
      type: boolean
      description: Present if the member may be running although `state` is `offline`, because this consumer reaches no full member.
    MemberStorageProblem:
      type: string
      enum: [full, stalled]
      description: Present if an online member has no free space on its disk or in its quota, or if its disk is not responding.
    MemberConsumer:
      type: boolean
      description: True if the member cannot change the cluster. The role of a consumer is `member` or `ephemeral`.
    MemberRole:
      type: string
      enum: [leader, voter, member, ephemeral]
      description: The leader is also a voter. A `member` is permanent and does not vote.
    ClusterNew:
      type: object
      additionalProperties: false
      properties:
        name: {type: string, minLength: 1, maxLength: 63, description: "A new cluster's default name is `firn`."}
        if_needed: {type: boolean, description: "Succeed without a change if the node is a member of a cluster with this `name`, or of any cluster if `name` is omitted."}
    ClusterJoin:
      type: object
      additionalProperties: false
      required: [code]
      properties:
        code: {type: string, description: "The invitation, or the complete command that `firn cluster invite` prints. The node resolves the host names in an invitation."}
        addresses:
          type: array
          maxItems: 3
          items: {type: string}
          description: "`IP` or `IP:PORT`, dialled instead of the addresses in the code. The default port is that of the code's first address."
    Invitation:
      type: object
      required: [id, made_by, created, expires, reusable, ephemeral, used_by]
      properties:
        id: {type: string}
        made_by: {type: string}
        created: {type: string, format: date-time}
        expires: {type: string, format: date-time}
        reusable: {type: boolean}
        ephemeral: {type: boolean}
        consumer: {type: boolean}
        replace: {type: boolean}
        used_by: {type: [string, "null"]}
        used: {type: [string, "null"], format: date-time, description: When it last admitted a node.}
        created_by: {$ref: "#/components/schemas/Creator"}
    InvitationAdd:
      type: object
      additionalProperties: false
      properties:
        expires_s: {type: integer, minimum: 1, maximum: 31536000, default: 3600}
        reusable: {type: boolean, default: false}
        ephemeral:
          type: boolean
          default: false
          description: |
            Admit ephemeral members. They are removed after `cluster.expire_after` offline, and
            they neither vote, invite, admit nor remove other nodes.
        replace:
          type: boolean
          default: false
          description: |
            Each admitted node takes the place and labels of an offline consumer with the same name.
            Needs `consumer`.
        consumer:
          type: boolean
          default: false
          description: |
            Admit consumers. They download, cache and serve files, follow configurations and report
            their own status, and change nothing else.
        addresses:
          type: array
          maxItems: 3
          items: {type: string}
          description: "`IP` or `IP:PORT`, put into the code instead of the node's best addresses. The default port is that of `p2p.listen`."
    Access:
      type: object
      required: [peers, open_without_cluster, tickets]
      properties:
        peers: {$ref: "#/components/schemas/AccessPeers"}
        open_without_cluster: {type: boolean, description: "Any node may read while this node has no cluster, because the rule is `anyone`.", readOnly: true}
        tickets:
          readOnly: true
          type: array
          items:
            type: object
            required: [kind, id, created, expires]
            properties:
              kind: {type: string, enum: [blob, sequence, document]}
              id: {type: string}
              created: {type: string, format: date-time}
              expires: {type: string, format: date-time, description: In the year 9999 if the share lasts until it is revoked.}
    ShareOpened:
      type: boolean
      description: |
        This request created or renewed a share. False if the caller may not share, or if anyone
        can already read.
    ShareReaders:
      type: string
      enum: [anyone, ticket, members, listed]
      description: |
        Who can download with the ticket. `anyone`: every node, without a time limit, because
        `peers` of `GET /api/v1/access` is `anyone`. `ticket`: every node, until the share ends.
        `members`, `listed`: no share exists, and `peers` applies.
    ShareExpires:
      type: [string, "null"]
      format: date-time
      description: The end of the share if `readers` is `ticket`, or null if the share lasts until it is revoked. A later call can extend it, but not shorten it.
    AccessPeers:
      description: The members of the cluster (the default; no node if there is no cluster), anyone who knows a hash or the id of a document, or the nodes with these ids. A request may also list the names of members, which are stored as ids.
      oneOf:
        - {type: string, enum: [members, anyone]}
        - {type: array, maxItems: 1000, items: {type: string}}
    AccessSet:
      type: object
      required: [peers]
      properties:
        peers:
          description: "`null`: use the setting `access.peers`."
          oneOf:
            - {$ref: "#/components/schemas/AccessPeers"}
            - {type: "null"}
    Session:
      type: object
      required: [kind, name, scopes, login, fingerprint]
      properties:
        kind:
          type: string
          enum: [local, owner, token, session, member, nobody]
          description: "`local`: this caller needs no login."
        name: {type: [string, "null"], description: Name of the token or the user.}
        scopes: {type: array, items: {$ref: "#/components/schemas/Scope"}}
        rules: {$ref: "#/components/schemas/NameRules"}
        login:
          type: [string, "null"]
          enum: [password, code, null]
          description: "`code`: no password exists yet; the code in the log can be used to set one."
        fingerprint:
          type: [string, "null"]
          description: SHA-256 of the public key of the node's own certificate, in base64.
        may_forward: {type: boolean, description: The caller counts as logged in for requests to other nodes.}
        may_set_passwords: {type: boolean, description: The caller may add users and set their passwords.}
        cluster_login:
          type: string
          enum: [accepted, elsewhere]
          description: "Present if the cluster requires a login. `elsewhere`: this node has none of the cluster's users, so do not send it their passwords."
        token_proof:
          type: object
          description: Present if the node knows the token of `token_id`.
          required: [proof, fingerprint]
          properties:
            proof: {type: string}
            fingerprint: {type: string, description: Of the TLS key at this address; empty without TLS.}
            node: {$ref: "#/components/schemas/NodeId", description: "Any request may have this id in the header `X-Firn-If-Node`. Other nodes then refuse it with `wrong_node`."}

    ClusterAccess:
      type: object
      required: [login_required, has_users, remote, urls, nodes]
      properties:
        login_required: {type: boolean, description: The cluster has had a user.}
        has_users: {type: boolean}
        remote: {type: boolean, description: Remote access is enabled for the cluster.}
        urls: {type: array, items: {type: string}, description: "Of up to eight full, permanent members."}
        nodes:
          type: array
          items:
            type: object
            required: [id, name, has_logins, current, open, url, tokens_to_review]
            properties:
              id: {type: string}
              name: {type: string}
              has_logins: {type: boolean, description: "It is a full, permanent member."}
              current: {type: boolean, description: It has confirmed all changes that concern it.}
              open: {type: [boolean, "null"], description: "It has no password, or has `http.local_trust`; null if unknown."}
              url: {type: [string, "null"]}
              tokens_to_review: {type: [string, "null"], description: "The names of its tokens whose `anonymous` is not false, as text that may be shortened."}

    ClusterAccessChange:
      type: object
      required: [changed, cluster]
      properties:
        changed: {type: boolean}
        cluster: {$ref: "#/components/schemas/ClusterAccess"}
    Remote:
      type: object
      required: [enabled, listen, configured, urls, fingerprint, problem]
      properties:
        enabled: {type: boolean, description: The node listens at an address that is not a loopback address.}
        listen: {type: [string, "null"], description: The address that `enableRemote` has opened.}
        configured: {type: array, items: {type: string}, description: The external addresses in `http.listen`., readOnly: true}
        urls: {type: array, items: {type: string}, description: Where other machines reach the node., readOnly: true}
        fingerprint: {type: [string, "null"], description: "As in `Session`; null with `http.tls_cert`.", readOnly: true}
        certificate_sha256: {type: [string, "null"], description: "The SHA-256 of the certificate in hexadecimal, as browsers show it; null with `http.tls_cert`.", readOnly: true}
        problem: {type: [string, "null"], description: Why the stored address could not be opened at startup., readOnly: true}
        cluster: {$ref: "#/components/schemas/ClusterAccess"}
        changed: {type: boolean, description: The request has changed the cluster. Only beside `cluster`., readOnly: true}
    Login:
      type: object
      additionalProperties: false
      required: [password]
      properties:
        user: {type: string, minLength: 1, maxLength: 32, default: admin}
        password: {type: string, maxLength: 256}
        new_password: {type: string, minLength: 8, maxLength: 256, description: Replaces the password.}
        code: {type: string, description: "The code from the log. With it, `password` becomes the password of admin."}
        machine: {type: string, minLength: 1, maxLength: 30, description: Return a token named USER@MACHINE instead of a session.}
    User:
      type: object
      required: [name, role, changed]
      properties:
        name: {type: string, readOnly: true}
        role: {$ref: "#/components/schemas/Role"}
        rules: {$ref: "#/components/schemas/NameRules"}
        changed: {$ref: "#/components/schemas/Time", readOnly: true}
        cluster: {type: boolean, description: The user belongs to the cluster.}
    Role: {type: string, enum: [limited, viewer, operator, admin], description: "`limited` has only `node:read`, and is meant for users with `rules`."}
    NameRules:
      type: array
      description: |
        Each rule, `SCOPE=PATTERN`, gives a scope for some names only, and includes reading them. The
        scopes of images and configurations apply to their names; `docs:read` and `docs:write` apply to
        consistent keys. A pattern is a name, or a prefix followed by `*`. The rules have at most 511
        bytes, counting one separator between them. A rule is refused if the role or the scopes already
        reach all of its names. Rules do not apply to forwarded requests.
      items: {type: string, pattern: "^[a-z]+:[a-z]+=[^, ]+$"}
    UserPut:
      type: object
      properties:
        password: {type: string, minLength: 8, maxLength: 256, description: Required for a new user.}
        cluster: {type: boolean, description: "Set a user of the cluster. All nodes then require a login. An unchanged user keeps its logins."}
        role: {$ref: "#/components/schemas/Role"}
        rules: {$ref: "#/components/schemas/NameRules", description: "If absent, the rules stay unless the role changes. A new user with rules has the default role `limited`; an empty list then requires `role`."}
    Scope:
      type: string
      enum: ["metrics:read", "node:read", "node:write", "blobs:read", "blobs:write", "docs:read", "docs:write", "images:read", "images:write", "admin", "import", "configs:read", "configs:follow", "configs:publish", "services:call", "trust:read"]
    ServiceName: {type: string, pattern: "^[a-z0-9][a-z0-9._-]{0,62}$"}
    ServiceOffer:
      type: object
      required: [name, node, node_name, self, online]
      properties:
        name: {$ref: "#/components/schemas/ServiceName"}
        node: {$ref: "#/components/schemas/NodeId"}
        node_name: {type: string}
        self: {type: boolean, description: The member is the responding node.}
        online: {type: boolean, description: The member is online. The node does not check the service itself.}
    Registration:
      type: object
      required: [name, address, ttl_s, expires]
      properties:
        name: {$ref: "#/components/schemas/ServiceName", readOnly: true}
        address: {type: string}
        ttl_s: {type: [integer, "null"], format: int64, description: The duration of the lease; null without a lease.}
        expires: {type: [string, "null"], format: date-time, readOnly: true}
        problem: {type: [string, "null"], readOnly: true, description: "With `probe`: why the node cannot connect to the service, or null."}
    RegistrationPut:
      type: object
      required: [address]
      properties:
        address:
          type: string
          description: "`unix:/PATH`, or `http://HOST:PORT` with a loopback address or `localhost`. The node refuses its own ports and sockets."
        ttl_s: {type: [integer, "null"], minimum: 1, maximum: 86400, description: The duration of the lease.}
    ClusterNode:
      type: object
      required: [id, name, self, connected, linked, address, version, labels, free_bytes, state, last_seen, role]
      properties:
        id: {$ref: "#/components/schemas/NodeId"}
        name: {type: string}
        self: {type: boolean, description: This is the responding node.}
        connected: {type: boolean, description: Requests can be forwarded to the member.}
        linked: {type: boolean, description: The responding node has a direct connection to the member.}
        address: {type: [string, "null"], description: The address of the member for other nodes.}
        version: {type: [string, "null"]}
        labels: {type: object, additionalProperties: {type: string}}
        free_bytes: {type: [integer, "null"], format: int64, description: The number of bytes that the member can still store.}
        state: {$ref: "#/components/schemas/MemberState"}
        last_seen: {$ref: "#/components/schemas/MemberLastSeen"}
        role: {$ref: "#/components/schemas/MemberRole"}
        consumer: {$ref: "#/components/schemas/MemberConsumer"}
        storage_problem: {$ref: "#/components/schemas/MemberStorageProblem"}
        state_unknown: {$ref: "#/components/schemas/MemberStateUnknown"}
        labels_unknown: {type: boolean, description: Present if `labels` is empty because this consumer reaches no full member.}
    Creator:
      type: [string, "null"]
      description: |
        A user's name, `(owner)` or `(anonymous)`; null if it was not recorded. A token passes its
        creator on to everything that is created with it.
    Credential:
      type: object
      required: [id, kind, name, node, node_name, created_by, ends_with_creator, scopes, created, expires, used, error]
      properties:
        id: {type: string}
        kind: {type: string, enum: [token, login, invitation]}
        name: {type: string, description: "For an invitation, a description of what it admits."}
        node: {type: [string, "null"], description: The node that has the token or has created the invitation; null for a token of the cluster.}
        node_name: {type: [string, "null"]}
        created_by: {$ref: "#/components/schemas/Creator"}
        ends_with_creator: {type: boolean, description: Removing the user `created_by` on the responding node revokes this item.}
        scopes: {type: array, items: {$ref: "#/components/schemas/Scope"}}
        rules: {$ref: "#/components/schemas/NameRules"}
        created: {$ref: "#/components/schemas/Time"}
        expires: {type: [string, "null"], format: date-time}
        used: {type: [string, "null"], format: date-time, description: The last use on any node that has responded.}
        cluster: {type: boolean, description: As in `Token`.}
        anonymous: {type: [boolean, "null"], description: As in `Token`.}
        error: {type: [string, "null"], description: Why the requested change was not made.}
    Credentials:
      type: object
      required: [items, missing, warning, complete]
      properties:
        items: {type: array, items: {$ref: "#/components/schemas/Credential"}}
        next: {$ref: "#/components/schemas/Next"}
        missing:
          type: array
          description: The members whose own tokens are not included.
          items:
            type: object
            required: [id, name, reason]
            properties:
              id: {type: string}
              name: {type: string}
              reason: {type: string, enum: [no_response, refused, not_asked]}
        warning: {type: [string, "null"], description: Describes `missing` for people.}
        complete: {type: boolean, description: "No full, permanent member is missing, and no item has an `error`."}
    CredentialRevoke:
      type: object
      additionalProperties: false
      description: Exactly one of the fields is required.
      properties:
        id: {type: string}
        created_by: {type: string, description: The name of a user.}
    CredentialRenew:
      type: object
      additionalProperties: false
      required: [id]
      properties:
        id: {type: string}
        expires_s: {type: integer, minimum: 1, maximum: 31536000, default: 31536000, description: Counted from now.}
    Token:
      type: object
      required: [name, scopes, created, expires, used]
      properties:
        name: {type: string}
        scopes: {type: array, items: {$ref: "#/components/schemas/Scope"}}
        rules: {$ref: "#/components/schemas/NameRules"}
        created: {$ref: "#/components/schemas/Time"}
        expires: {type: [string, "null"], format: date-time}
        used: {type: [string, "null"], format: date-time, description: When it was last used.}
        cluster: {type: boolean, description: The token belongs to the cluster.}
        anonymous: {type: [boolean, "null"], description: It was created without a login; null if that was not recorded.}
    NewToken:
      type: object
      required: [name, scopes, token]
      properties:
        name: {type: string}
        scopes: {type: array, items: {$ref: "#/components/schemas/Scope"}}
        rules: {$ref: "#/components/schemas/NameRules"}
        changed: {type: boolean, description: Only for a token of the cluster.}
        cluster: {$ref: "#/components/schemas/ClusterAccess"}
        urls: {type: array, items: {type: string}, description: As in `cluster`.}
        token:
          type: string
          description: |
            The secret. If the node uses its self-signed certificate, the secret is
            followed by a dot and the base64 SHA-256 of the certificate's public key.
            Clients may include or omit this suffix. A token of the cluster has none; see `getSession`.
    TokenAdd:
      type: object
      required: [name, scopes]
      additionalProperties: false
      properties:
        name: {type: string, minLength: 1, maxLength: 64, description: A name that identifies the holder.}
        rules: {$ref: "#/components/schemas/NameRules"}
        scopes:
          type: array
          description: The scopes for all names. The list may be empty only if the token has rules.
          items:
            anyOf:
              - {$ref: "#/components/schemas/Scope"}
              - {enum: [viewer, operator, admin], description: "viewer: all read scopes; operator: all read and write scopes; admin: all scopes."}
        expires_s: {type: integer, format: int64, minimum: 1, description: "Seconds until the token expires. If absent, the token never expires."}
        cluster: {type: boolean, description: "Valid on all full, permanent members, or on all nodes if its only scope is `metrics:read`."}
        if_needed: {type: boolean, description: "With `cluster`, succeed if a valid token with this name and these rights exists."}
    AuditLine:
      type: object
      required: [id, time]
      properties:
        id: {type: integer, format: int64, description: Increases with each line.}
        time: {$ref: "#/components/schemas/Time"}
        by:
          type: string
          description: |
            How the caller was identified. `local`: a client on this machine, with `name` if it
            used the Unix socket. `token`, `user`, `peer`: by the identity in `name`. `member`:
            through another member, whose id is in `address`. `node`: the node itself. `others`:
            a summary of many addresses. Absent if the caller was not identified.
        name: {type: string, description: "Name of the token or the user, or the id of the peer."}
        address: {type: string, description: "IP address of the client, or `unix`, or the id of a node."}
        status: {type: integer, format: int64, description: HTTP status of the response.}
        method: {type: string}
        action: {type: string, description: "`operationId` of the request, or a similar name."}
        target: {type: string, description: "The request path, as the client sent it."}
        object: {type: string, description: "Name of the token, user, file or member, if `target` does not contain it. The filter `target` also searches this field."}
        change: {type: string, description: "What the request sets, separated by spaces. For a channel: `version=VERSION`. For a user: `new`, `password`, `role=ROLE` and `rules=RULES`."}
        request: {type: string, description: "`X-Request-Id` of the response."}
        reason: {type: string}
        count: {type: integer, format: int64, description: "Number of requests that this line represents, since the previous line about the same caller."}
    Rate: {type: integer, format: int64, minimum: 0, maximum: 17179869184, description: "Bytes per second; 0: no limit."}
    Rates:
      type: object
      required: [upload_bytes_per_s, download_bytes_per_s]
      properties:
        upload_bytes_per_s: {$ref: "#/components/schemas/Rate"}
        download_bytes_per_s: {$ref: "#/components/schemas/Rate"}
    RatePatch: {type: [integer, string, "null"], format: int64, minimum: 0, maximum: 17179869184, description: "Bytes per second, or a string with a unit such as `10MB/s` or `80 Mbit/s`; 0: no limit; null: the value of the settings."}
    RatesPatch:
      type: [object, "null"]
      properties:
        upload_bytes_per_s: {$ref: "#/components/schemas/RatePatch"}
        download_bytes_per_s: {$ref: "#/components/schemas/RatePatch"}
    Limits:
      type: object
      description: Limits of the node. A single transfer has its own limit, `max_bps`.
      required: [upload_bytes_per_s, download_bytes_per_s, per_peer, per_priority, exempt_local, now, slow_mode, slow_mode_limits]
      properties:
        upload_bytes_per_s: {$ref: "#/components/schemas/Rate"}
        download_bytes_per_s: {$ref: "#/components/schemas/Rate"}
        per_peer: {$ref: "#/components/schemas/Rates"}
        per_priority:
          type: object
          description: Limits for all transfers of one priority together. Uploads have priority `normal`.
          required: [low, normal, high, critical]
          properties:
            low: {$ref: "#/components/schemas/Rates"}
            normal: {$ref: "#/components/schemas/Rates"}
            high: {$ref: "#/components/schemas/Rates"}
            critical: {$ref: "#/components/schemas/Rates"}
        exempt_local: {type: boolean, description: "Peers at private, link-local and loopback addresses have no limits."}
        now:
          readOnly: true
          allOf: [{$ref: "#/components/schemas/Rates"}]
          description: Current total limits of the node, with the schedule and slow mode applied.
        clock: {type: string, readOnly: true, description: "The node's local time, to which the schedule refers, such as `Mon 14:05 CET`."}
        slow_mode: {type: boolean, description: "While true, `slow_mode_limits` cap the total limits, including those of the schedule."}
        slow_mode_limits: {$ref: "#/components/schemas/Rates", description: The default is 1 MB/s in each direction.}
    LimitsPatch:
      type: object
      properties:
        upload_bytes_per_s: {$ref: "#/components/schemas/RatePatch"}
        download_bytes_per_s: {$ref: "#/components/schemas/RatePatch"}
        per_peer: {$ref: "#/components/schemas/RatesPatch"}
        per_priority:
          type: [object, "null"]
          properties:
            low: {$ref: "#/components/schemas/RatesPatch"}
            normal: {$ref: "#/components/schemas/RatesPatch"}
            high: {$ref: "#/components/schemas/RatesPatch"}
            critical: {$ref: "#/components/schemas/RatesPatch"}
        exempt_local: {type: [boolean, "null"]}
        slow_mode: {type: [boolean, "null"]}
        slow_mode_limits: {$ref: "#/components/schemas/RatesPatch"}
    Schedules:
      type: object
      required: [items]
      properties:
        items: {type: array, maxItems: 64, items: {$ref: "#/components/schemas/ScheduleEntry"}}
    ScheduleEntry:
      type: object
      description: "A request may also use `Monday` or `Mon-Fri` for days, `8:00` for a time, and `10MB/s` for a speed."
      required: [from, to]
      properties:
        days:
          type: array
          minItems: 1
          description: Days on which the period begins. Absent means every day.
          items: {type: string, enum: [mon, tue, wed, thu, fri, sat, sun]}
        from: {type: string, pattern: "^[0-2][0-9]:[0-5][0-9]$"}
        to: {type: string, pattern: "^[0-2][0-9]:[0-5][0-9]$", description: "A time that is not after `from` refers to the next day. `24:00` is the end of the day."}
        upload_bytes_per_s: {$ref: "#/components/schemas/Rate"}
        download_bytes_per_s: {$ref: "#/components/schemas/Rate"}
    Hash: {type: string, pattern: "^[0-9a-f]{64}$"}
    NodeId: {type: string, pattern: "^[0-9a-f]{64}$"}
    Bytes: {type: integer, format: int64, minimum: 0}
    Time: {type: string, format: date-time}

    Moment:
      description: A time in a request, as RFC 3339 with any offset or as Unix milliseconds.
      anyOf:
        - {type: string, format: date-time}
        - {type: string, pattern: "^[0-9]{1,18}$"}
        - {type: integer, format: int64, minimum: 0}
    TagName:
      type: string
      minLength: 1
      maxLength: 255
      description: |
        UTF-8, at most 255 bytes, no control characters.

        The tag `pinned:NAME:VERSION` pins that version of an image on the node. To pin a version, start a
        transfer of its hash with this tag and `keep: cache`. To unpin it, delete the tag.
    TransferId: {type: string, pattern: "^[0-9a-f]{6}-[0-9]{1,20}$"}
    EventId: {type: string, pattern: "^[0-9a-f]{6}-[0-9]{1,20}$"}
    Next:
      type: [string, "null"]
      description: Value of `cursor` for the next page; null on the last page.
    Address: {type: string, description: "`ip:port` or `[ip]:port`"}
    Bootstrap:
      type: object
      required: [id, ports, addresses, ticket]
      properties:
        id: {$ref: "#/components/schemas/NodeId"}
        ports:
          type: array
          description: UDP ports on which the node accepts peers.
          items: {type: integer, minimum: 1, maximum: 65535}
        addresses:
          type: array
          description: |
            The IP address that received the request, with each of `ports`. Empty if the request
            came through a proxy, the Unix socket or another node, or from a public address to a
            private one.
          items: {$ref: "#/components/schemas/Address"}
        ticket: {type: string, description: A node ticket with `id` and `addresses`.}
    Node:
      type: object
      required: [id, name, version, state, addresses, observed_addresses, p2p, p2p_state, peers, http, http_listening, http_not_bound, data_dir, uptime_s, started, ticket, endpoint_ticket, cluster, relay_candidates, http_protected]
      properties:
        id: {$ref: "#/components/schemas/NodeId"}
        name: {type: string}
        version: {type: string}
        state: {type: string, enum: [running, stopping]}
        addresses:
          type: array
          description: Addresses at which other nodes can reach this one; never a wildcard.
          items: {$ref: "#/components/schemas/Address"}
        observed_addresses:
          type: array
          description: Addresses at which peers see this node, the most frequent one first.
          items: {$ref: "#/components/schemas/Address"}
        relay_candidates:
          type: array
          maxItems: 8
          description: |
            Members with a direct link or an HTTPS tunnel, through which this node can reach other
            members. The candidates in use come first, then the nearest. A member with
            `relay.serve=none` is listed too, but refuses to forward.
          items:
            type: object
            required: [id, name, state, relayed_peers, rtt_ms]
            properties:
              id: {$ref: "#/components/schemas/NodeId"}
              name: {type: [string, "null"]}
              state: {type: string, enum: [in_use, standby]}
              relayed_peers: {type: integer, format: int64, minimum: 0, description: Number of peers whose link has this member as its first hop.}
              rtt_ms: {type: [number, "null"]}
        clones:
          type: array
          maxItems: 1
          description: |
            Address of another running node with the same key, for example a
            copied machine. Peers reach only one of the two. `firnd
            --new-identity` gives one of them a new key.
          items: {$ref: "#/components/schemas/Address"}
        p2p:
          type: object
          required: [enabled, state, error, listening, not_bound]
          properties:
            enabled: {type: boolean, description: The setting `p2p.enabled`.}
            state: {$ref: "#/components/schemas/P2pState"}
            error: {type: [string, "null"], description: Why p2p does not run although it is enabled.}
            proxy_error: {type: string, description: "The latest failure of the proxy in `https_proxy` within ten minutes. Absent if there was none, or if a connection by HTTPS has succeeded since."}
            listening:
              type: array
              description: Addresses of the UDP sockets; empty if p2p is off.
              items: {$ref: "#/components/schemas/Address"}
            not_bound:
              type: array
              description: Addresses of `p2p.listen` that could not be bound, each with the reason.
              items: {type: string}
        p2p_state: {$ref: "#/components/schemas/P2pState"}
        peers:
          type: object
          required: [connected, known]
          properties:
            connected: {type: integer, format: int64, minimum: 0}
            known: {type: integer, format: int64, minimum: 0, description: "Number of known peers, connected or not."}
        http: {$ref: "#/components/schemas/Address"}
        http_listening:
          type: array
          description: All addresses that serve this interface.
          items: {$ref: "#/components/schemas/Address"}
        cluster:
          type: object
          required: [state, name]
          description: As `GET /api/v1/cluster`.
          properties:
            state: {type: string, enum: [none, secret, member, removed]}
            name: {type: [string, "null"]}
            consumer: {$ref: "#/components/schemas/MemberConsumer"}
            feature_level: {$ref: "#/components/schemas/FeatureLevel"}
            join: {$ref: "#/components/schemas/ClusterJoinState"}
            split: {type: [string, "null"], description: A warning that names a member which keeps refusing this node as a non-member.}
        http_socket: {type: [string, "null"], description: Path of the Unix socket that serves this interface.}
        http_certificate:
          type: [object, "null"]
          description: The TLS certificate; null if no address uses TLS.
          required: [expires, problem]
          properties:
            expires: {$ref: "#/components/schemas/Time"}
            problem: {type: [string, "null"], description: Why the changed files of `http.tls_cert` cannot be used. The previous certificate remains in use.}
        http_protected:
          type: boolean
          description: Requests need a login at addresses that other machines can reach.
        http_not_bound:
          type: array
          description: Addresses of `http.listen` that could not be bound, each with the reason.
          items: {type: string}
        data_dir: {type: string, description: Relative to the node's working directory if the setting is relative.}
        data_path:
          type: [string, "null"]
          description: The absolute path of `data_dir`; null if the node's working directory has no path in UTF-8.
        uptime_s: {type: integer, format: int64, minimum: 0}
        started: {$ref: "#/components/schemas/Time"}
        ticket: {type: string, description: Node ticket in the format of iroh 0.35.}
        endpoint_ticket: {type: string, description: Node ticket in the format of iroh 1.x.}
    P2pState:
      type: string
      enum: [running, stopped, failed, disabled]
      description: "`stopped`: by a request. `failed`: it could not be started, and the node retries. `disabled`: by `p2p.enabled=false`."
    PeerState: {type: string, enum: [disconnected, connecting, connected, disconnecting, failed]}
    PeerKind:
      type: string
      enum: [unknown, firn, iroh]
      description: "`iroh`: a stock iroh endpoint, which does not speak `/firn/node/1`."
    PeerErrorCode:
      type: string
      description: "Why a connection failed or ended, such as `timeout`, `unreachable`, `refused`, `closed`, `auth` (another node responded), `banned` (by the peer) or `unwanted` (the peer has enough links). Absent without an error."
    PeerSource: {type: string, enum: [manual, ticket, static, invitation, mdns, lan, dns, dht, exchange, inbound]}
    PathKind: {type: string, enum: [unknown, ipv4, ipv6, relay, https, iroh], description: "`relay`: through other nodes. `https`: through an HTTPS tunnel to the peer, because UDP is blocked. `iroh`: through an iroh relay."}
    PeerPath:
      type: object
      description: The address in use, and why it was chosen.
      required: [kind, addr, why]
      properties:
        kind: {$ref: "#/components/schemas/PathKind"}
        addr: {$ref: "#/components/schemas/Address", description: Null for a relay or a tunnel.}
        why: {type: string}
    PeerDataPath:
      type: [object, "null"]
      description: The path of the busiest connection for blobs, which can differ from `path`; null if no such connection is open.
      required: [kind, addr]
      properties:
        kind: {$ref: "#/components/schemas/PathKind"}
        addr:
          description: Null for a relay or a tunnel.
          oneOf: [{type: "null"}, {$ref: "#/components/schemas/Address"}]
    PeerAddress:
      type: object
      required: [addr, source, last_ok]
      properties:
        addr: {$ref: "#/components/schemas/Address"}
        source: {$ref: "#/components/schemas/PeerSource"}
        last_ok: {type: [string, "null"], format: date-time, description: Time of the last successful connection to this address.}
    # PeerDetail repeats these fields, so add a field to both.
    Peer:
      type: object
      required: [id, name, agent, kind, version, state, since, uptime_s, pinned, banned, member, addresses, path, rtt_ms, rtt_var_ms, loss, rx_bps, tx_bps, score, reputation, reconnects, last_error, discovered_by]
      properties:
        id: {$ref: "#/components/schemas/NodeId"}
        name: {type: [string, "null"], description: Name that the peer gives itself.}
        agent: {type: [string, "null"], description: "Program and version, such as `firn/0.1.0`."}
        kind: {$ref: "#/components/schemas/PeerKind"}
        version: {type: [string, "null"]}
        state: {$ref: "#/components/schemas/PeerState"}
        since: {$ref: "#/components/schemas/Time", description: Time of the last change of `state`.}
        uptime_s: {type: [integer, "null"], format: int64, minimum: 0, description: Duration of the connection; null if not connected.}
        pinned: {type: boolean, description: An operator added this peer; the node always connects to it again.}
        member: {type: boolean, description: The peer is connected and belongs to this node's cluster. Always false without a cluster.}
        banned: {type: boolean}
        addresses: {type: array, items: {$ref: "#/components/schemas/PeerAddress"}}
        path:
          description: Null if not connected.
          oneOf: [{type: "null"}, {$ref: "#/components/schemas/PeerPath"}]
        data_path: {$ref: "#/components/schemas/PeerDataPath"}
        forbidden: {type: boolean, description: "Present in the list if `p2p.networks` forbids the address of `data_path`, or of `path` if `data_path` is null."}
        rtt_ms: {type: [number, "null"], minimum: 0, description: Null if not measured.}
        rtt_var_ms: {type: [number, "null"], minimum: 0}
        loss: {type: [number, "null"], minimum: 0, maximum: 1, description: "Fraction of the packets of the last minute that were lost, of at least 256 packets; null if not connected."}
        rx_bps: {type: integer, format: int64, minimum: 0, description: "Bytes received per second, mean of 10 seconds."}
        tx_bps: {type: integer, format: int64, minimum: 0, description: "Bytes sent per second, mean of 10 seconds."}
        score:
          type: number
          minimum: 0
          maximum: 1
          description: "1 / (1 + rtt / 100 ms) * 1 / (1 + loss / 1 %) * min(1, 1 + reputation / 100); 0 if not connected."
        reputation: {type: integer, minimum: -100, maximum: 100, description: "Below -60 the node does not connect to the peer automatically, and fetches blobs from it only if no other peer has them. Halved every hour."}
        reconnects: {type: integer, format: int64, minimum: 0, description: Number of new connections after a lost one.}
        last_error: {type: [string, "null"]}
        last_error_code: {$ref: "#/components/schemas/PeerErrorCode"}
        discovered_by: {$ref: "#/components/schemas/PeerSource"}
        clones: {type: array, maxItems: 2, items: {$ref: "#/components/schemas/Address"}, description: "Addresses of two running nodes with this id, the connected one first; empty unless that was proven in the last 10 minutes."}
        last_heard: {type: [string, "null"], format: date-time, description: When the last packet of the peer arrived; null if it was never connected.}
    PeerDetail:
      type: object
      required: [id, name, agent, kind, version, state, since, uptime_s, pinned, banned, member, addresses, path, rtt_ms, rtt_var_ms, loss, rx_bps, tx_bps, score, reputation, reconnects, last_error, discovered_by, direction, hops, relay, first_seen, last_seen, last_connected, observed, failures, next_dial_in_s, deeds, quality, samples]
      properties:
        id: {$ref: "#/components/schemas/NodeId"}
        name: {type: [string, "null"], description: Name that the peer gives itself.}
        agent: {type: [string, "null"], description: "Program and version, such as `firn/0.1.0`."}
        kind: {$ref: "#/components/schemas/PeerKind"}
        version: {type: [string, "null"]}
        state: {$ref: "#/components/schemas/PeerState"}
        since: {$ref: "#/components/schemas/Time", description: Time of the last change of `state`.}
        uptime_s: {type: [integer, "null"], format: int64, minimum: 0, description: Duration of the connection; null if not connected.}
        pinned: {type: boolean, description: An operator added this peer; the node always connects to it again.}
        member: {type: boolean, description: The peer is connected and belongs to this node's cluster. Always false without a cluster.}
        banned: {type: boolean}
        addresses: {type: array, items: {$ref: "#/components/schemas/PeerAddress"}}
        path:
          description: Null if not connected.
          oneOf: [{type: "null"}, {$ref: "#/components/schemas/PeerPath"}]
        data_path: {$ref: "#/components/schemas/PeerDataPath"}
        rtt_ms: {type: [number, "null"], minimum: 0, description: Null if not measured.}
        rtt_var_ms: {type: [number, "null"], minimum: 0}
        loss: {type: [number, "null"], minimum: 0, maximum: 1, description: "Fraction of the packets of the last minute that were lost, of at least 256 packets; null if not connected."}
        rx_bps: {type: integer, format: int64, minimum: 0, description: "Bytes received per second, mean of 10 seconds."}
        tx_bps: {type: integer, format: int64, minimum: 0, description: "Bytes sent per second, mean of 10 seconds."}
        score:
          type: number
          minimum: 0
          maximum: 1
          description: "1 / (1 + rtt / 100 ms) * 1 / (1 + loss / 1 %) * min(1, 1 + reputation / 100); 0 if not connected."
        reputation: {type: integer, minimum: -100, maximum: 100, description: "Below -60 the node does not connect to the peer automatically, and fetches blobs from it only if no other peer has them. Halved every hour."}
        reconnects: {type: integer, format: int64, minimum: 0, description: Number of new connections after a lost one.}
        last_error: {type: [string, "null"]}
        last_error_code: {$ref: "#/components/schemas/PeerErrorCode"}
        discovered_by: {$ref: "#/components/schemas/PeerSource"}
        clones: {type: array, maxItems: 2, items: {$ref: "#/components/schemas/Address"}, description: "Addresses of two running nodes with this id, the connected one first; empty unless that was proven in the last 10 minutes."}
        hops:
          type: array
          maxItems: 4
          description: The relays on the path to the peer, nearest first; empty for a direct path.
          items:
            type: object
            required: [id, name, rtt_ms]
            properties:
              id: {$ref: "#/components/schemas/NodeId"}
              name: {type: [string, "null"]}
              rtt_ms: {type: [number, "null"], minimum: 0, description: Round-trip time from the previous hop.}
        direction: {type: [string, "null"], enum: [in, out, null], description: "`in`: opened by the peer. `out`: opened by this node. Null if not connected."}
        relay: {type: [string, "null"], description: "The iroh relay that the peer or its ticket names, whether or not this node uses it."}
        path_relay: {type: [string, "null"], description: "The URL of the relay in use, if the kind of `path` is `iroh`."}
        first_seen: {$ref: "#/components/schemas/Time"}
        last_seen: {type: [string, "null"], format: date-time}
        last_heard: {type: [string, "null"], format: date-time, description: When the last packet of the peer arrived; null if it was never connected.}
        last_connected: {type: [string, "null"], format: date-time}
        observed: {oneOf: [{type: "null"}, {$ref: "#/components/schemas/Address"}], description: Address at which the peer sees this node.}
        failures: {type: integer, format: int64, minimum: 0, description: Number of failed attempts since the last connection.}
        next_dial_in_s: {type: [number, "null"], minimum: 0, description: Time until the next attempt; null if none is planned.}
        deeds: {type: object, additionalProperties: {type: integer, format: int64, minimum: 0}, description: "Events that changed the reputation: `served` (+1), `wrong_data` (-50), `stalled` (-10), `timed_out` (-5), `broke_protocol` (-20)."}
        quality: {$ref: "#/components/schemas/PeerQuality"}
        samples: {type: array, description: "One sample for each second of the last minute, oldest first.", items: {$ref: "#/components/schemas/PeerSample"}}
    Window:
      type: object
      description: Bytes per second, mean of the last 1, 10 and 60 seconds.
      required: ["1", "10", "60"]
      properties:
        "1": {type: integer, format: int64, minimum: 0}
        "10": {type: integer, format: int64, minimum: 0}
        "60": {type: integer, format: int64, minimum: 0}
    PeerQuality:
      type: object
      required: [cwnd, rx_bytes, tx_bytes, rx_bps, tx_bps]
      properties:
        cwnd: {type: integer, format: int64, minimum: 0, description: Congestion window in bytes.}
        rx_bytes: {$ref: "#/components/schemas/Bytes"}
        tx_bytes: {$ref: "#/components/schemas/Bytes"}
        rx_bps: {$ref: "#/components/schemas/Window"}
        tx_bps: {$ref: "#/components/schemas/Window"}
    PeerSample:
      type: object
      required: [at, rtt_ms, loss, rx_bps, tx_bps]
      properties:
        at: {$ref: "#/components/schemas/Time"}
        rtt_ms: {type: [number, "null"], minimum: 0}
        loss: {type: number, minimum: 0, maximum: 1}
        rx_bps: {type: integer, format: int64, minimum: 0}
        tx_bps: {type: integer, format: int64, minimum: 0}
    PeerAdd:
      type: object
      additionalProperties: false
      properties:
        address: {type: string, description: "`id@ip:port`; or `id` alone, if its addresses are known or can be discovered."}
        ticket: {type: string, maxLength: 8192, description: A ticket of any kind.}
        timeout_s: {type: number, minimum: 0.1, maximum: 300, description: "Stop after this many seconds. Default: `peers.connect_timeout`."}
      oneOf:
        - {required: [address]}
        - {required: [ticket]}
    PingRequest:
      type: object
      additionalProperties: false
      properties:
        count: {type: integer, minimum: 1, maximum: 10000, default: 1}
        size: {type: integer, minimum: 0, maximum: 1024, default: 32, description: Bytes of payload.}
        timeout_s: {type: number, minimum: 0.1, maximum: 300, default: 10, description: Total time for all pings.}
    Ping:
      type: object
      required: [peer, by, size, sent, received, lost, in_order, rtt_ms, error]
      properties:
        peer: {$ref: "#/components/schemas/NodeId"}
        by: {type: string, enum: [ping, quic]}
        size: {type: integer, format: int64, minimum: 0}
        sent: {type: integer, format: int64, minimum: 0}
        received: {type: integer, format: int64, minimum: 0}
        lost: {type: integer, format: int64, minimum: 0}
        in_order: {type: boolean, description: The replies arrived in the order of the pings.}
        rtt_ms:
          type: object
          required: [min, mean, max]
          properties:
            min: {type: number, minimum: 0}
            mean: {type: number, minimum: 0}
            max: {type: number, minimum: 0}
        error: {type: [string, "null"], description: Why some replies are missing.}
    Missing:
      description: The nodes that the query did not cover. The field is absent if there are none.
      type: array
      items:
        type: object
        required: [id, name, reason]
        properties:
          id: {$ref: "#/components/schemas/NodeId"}
          name: {type: string, description: Empty if unknown.}
          reason:
            type: string
            enum: [not_asked, unreachable, no_response]
            description: "Only a node with the reason `no_response` is known to have been asked."
    Provider:
      type: object
      required: [peer, state, size, held_bytes, heard]
      properties:
        peer: {$ref: "#/components/schemas/NodeId"}
        state: {$ref: "#/components/schemas/BlobState"}
        size: {type: [integer, "null"], format: int64, minimum: 0, description: Size reported by the peer; null if it does not know.}
        held_bytes: {$ref: "#/components/schemas/Bytes"}
        heard: {$ref: "#/components/schemas/Time", description: Time of that report.}
    Sighting:
      type: object
      required: [id, name, version, addresses, since, last_seen]
      properties:
        id: {$ref: "#/components/schemas/NodeId"}
        name: {type: [string, "null"]}
        version: {type: [string, "null"]}
        addresses: {type: array, items: {$ref: "#/components/schemas/Address"}}
        since: {$ref: "#/components/schemas/Time"}
        last_seen: {$ref: "#/components/schemas/Time"}
    DiscoveryName: {type: string, enum: [static, mdns, lan, dns, dht, exchange]}
    DiscoveryState:
      type: string
      enum: ["off", starting, running, failed]
      description: |
        `failed`: `error` contains the reason and a solution, and the source retries. Even if
        enabled, `mdns` is `off` until avahi-daemon is running.
    DiscoverySource:
      type: object
      required: [name, enabled, state, since, error, announced, runs, discovered, faults, sightings]
      properties:
        name: {$ref: "#/components/schemas/DiscoveryName"}
        enabled: {type: boolean, description: The source is enabled in the settings.}
        state: {$ref: "#/components/schemas/DiscoveryState"}
        since: {type: [string, "null"], format: date-time}
        error: {type: [string, "null"], description: "Why the source failed, or the last problem with a single entry."}
        announced: {type: boolean, description: Other nodes can find this node by this source.}
        runs: {type: integer, format: int64, minimum: 0, description: Number of runs.}
        discovered: {type: integer, format: int64, minimum: 0, description: Number of nodes found since the start.}
        faults: {type: object, additionalProperties: {type: integer, format: int64, minimum: 0}, description: Number of failures for each reason.}
        sightings: {type: array, items: {$ref: "#/components/schemas/Sighting"}}
    TopologyNode:
      type: object
      required: [id, name, kind, state, version, uptime_s, blobs, bytes, free, site]
      properties:
        id: {$ref: "#/components/schemas/NodeId"}
        name: {type: [string, "null"]}
        kind: {$ref: "#/components/schemas/PeerKind"}
        state:
          type: string
          enum: [self, connected, reachable, lost]
          description: "`connected`: to this node. `reachable`: only to other nodes. `lost`: it has no links, or no longer publishes them; it is removed after about a minute, or ten minutes after an unannounced departure."
        departure: {type: [string, "null"], enum: [announced, unannounced, null], description: "How the link between this node and a `lost` node has ended. `announced`: with a goodbye, as in a clean stop. `unannounced`: by a crash or a network failure. Null if this node does not know, and for all other nodes."}
        version: {type: [string, "null"], description: "Program and version, such as `firn/0.1.0`."}
        uptime_s: {type: [integer, "null"], format: int64, minimum: 0}
        blobs: {type: [integer, "null"], format: int64, minimum: 0}
        bytes: {type: [integer, "null"], format: int64, minimum: 0, description: "The disk space of all content, as `allocated` of `Storage`. Another node publishes small changes with a delay."}
        free: {type: [integer, "null"], format: int64, minimum: 0, description: Bytes of free storage on the node.}
        used: {type: [integer, "null"], format: int64, minimum: 0, description: "Bytes on the node's disk that cannot be evicted, and bytes reserved for running transfers. Null if the node does not report them."}
        site: {type: [string, "null"], description: "The node's label `site`, otherwise its label `rack`."}
        role: {type: [string, "null"], enum: [member, consumer, null], description: "`member`: a full member. Null unless the node is on this node's member list."}
    TopologyFlow:
      type: object
      description: Content that `from` sends to `to`. Both are in `nodes`, but need not have a link. A relayed flow names its ends, not the relay.
      required: [from, to, bps]
      properties:
        from: {$ref: "#/components/schemas/NodeId"}
        to: {$ref: "#/components/schemas/NodeId"}
        bps: {type: integer, format: int64, minimum: 1, description: "Bytes of UDP payload per second, over the last four seconds, or 60 ms for each node if that is longer."}
    TopologyLink:
      type: object
      required: [from, to, rtt_ms, loss, rx_bps, tx_bps, path, since]
      properties:
        from: {$ref: "#/components/schemas/NodeId"}
        to: {$ref: "#/components/schemas/NodeId"}
        rtt_ms: {type: [number, "null"], minimum: 0}
        loss: {type: number, minimum: 0, maximum: 1, description: "The loss of the last minute, in the worse direction."}
        rx_bps: {type: integer, format: int64, minimum: 0, description: "Bytes per second, measured by `from`."}
        tx_bps: {type: integer, format: int64, minimum: 0}
        path: {$ref: "#/components/schemas/PathKind"}
        since: {$ref: "#/components/schemas/Time"}
    Topology:
      type: object
      required: [nodes, links, generated_at]
      properties:
        nodes: {type: array, items: {$ref: "#/components/schemas/TopologyNode"}}
        links: {type: array, items: {$ref: "#/components/schemas/TopologyLink"}}
        flows: {type: array, items: {$ref: "#/components/schemas/TopologyFlow"}, description: Each direction of a pair is listed at most once.}
        generated_at: {$ref: "#/components/schemas/Time"}
    LogSubject: {type: string, enum: [base, crypto, store, quic, discovery, peers, blobs, gossip, docs, cluster, images, node, http]}
    LogLine:
      type: object
      required: [seq, time, level, subject, text, request_id]
      properties:
        seq: {type: integer, format: int64, minimum: 0, description: "Increases with each line, also across restarts."}
        time: {$ref: "#/components/schemas/Time"}
        level: {type: string, enum: [debug, info, warn, error]}
        subject: {$ref: "#/components/schemas/LogSubject"}
        text: {type: string}
        request_id: {type: [string, "null"], description: "`X-Request-Id` of the request that the line refers to."}
        node: {type: string, description: "With `all`: the name of the node that logged the line."}
        node_id: {$ref: "#/components/schemas/NodeId"}
    LogLines:
      type: object
      required: [items, next, lost]
      properties:
        items: {type: array, items: {$ref: "#/components/schemas/LogLine"}}
        next: {type: integer, format: int64, minimum: 0, description: "The `since` of the next request. With `all`, use `next_cursor`, because one number cannot describe several clocks."}
        lost: {type: boolean, description: Lines after `since` are no longer available.}
        shipped: {$ref: "#/components/schemas/Shipped"}
        next_cursor: {type: string, description: "With `all`: the `cursor` of the lines after this page."}
        previous_cursor: {type: [string, "null"], description: "With `all`: the `cursor` of the lines before this page; null if no member that was read has older lines."}
        shipped_nodes: {type: array, items: {$ref: "#/components/schemas/Shipped"}, description: "With `all`: the members of which the page has only shipped lines."}
        missing_nodes:
          type: array
          description: "With `all`: the members whose lines could not be read, or only in part. The cursors do not pass their unread lines."
          items:
            type: object
            required: [id, name, code, detail]
            properties:
              id: {$ref: "#/components/schemas/NodeId"}
              name: {type: string}
              code: {$ref: "#/components/schemas/ProblemCode"}
              detail: {type: string}
        subjects: {type: array, items: {$ref: "#/components/schemas/LogSubject"}, description: All subjects that the node has.}
    Shipped:
      type: object
      description: The origin of shipped lines.
      required: [id, name, last_line, holders]
      properties:
        id: {$ref: "#/components/schemas/NodeId"}
        name: {type: string}
        last_line: {type: [string, "null"], format: date-time, description: "The time of the newest line, regardless of filters."}
        holders:
          type: array
          description: The members that supplied lines.
          items:
            type: object
            required: [id, name]
            properties:
              id: {$ref: "#/components/schemas/NodeId"}
              name: {type: string}
    LogShipping:
      type: object
      required: [ship_level, holders, shipped_lines, dropped_lines, error, disk_error]
      properties:
        ship_level: {type: string, enum: [info, warn, error, "off"], description: "`log.ship_level`, or `off` if `access.calls` is `none` or the access rule is a list of nodes."}
        holders:
          type: array
          description: Empty until the node has shipped a line.
          items:
            type: object
            required: [id, name, current]
            properties:
              id: {$ref: "#/components/schemas/NodeId"}
              name: {type: string}
              current: {type: boolean, description: The holder has acknowledged every line.}
        shipped_lines: {type: integer, format: int64, minimum: 0, description: "Since the start, counted for each holder."}
        dropped_lines: {type: integer, format: int64, minimum: 0, description: Lines that were not shipped because of a flood.}
        error: {type: [string, "null"], description: Why no member accepts the lines.}
        disk_error: {type: [string, "null"], description: Why the latest line was not written to this node's disk.}
    DiagReport:
      type: object
      required: [generated_at, system, failed]
      properties:
        generated_at: {$ref: "#/components/schemas/Time"}
        system: {$ref: "#/components/schemas/DiagSystem"}
        version: {$ref: "#/components/schemas/Version"}
        node: {$ref: "#/components/schemas/Node"}
        health: {type: array, items: {type: string}, description: "Lines of `/readyz?verbose`."}
        config: {$ref: "#/components/schemas/Settings"}
        limits: {$ref: "#/components/schemas/Limits"}
        storage: {$ref: "#/components/schemas/Storage"}
        transfers: {$ref: "#/components/schemas/TransferStats"}
        cluster: {$ref: "#/components/schemas/Cluster"}
        peers:
          type: object
          required: [items, next]
          properties:
            items: {type: array, maxItems: 1000, items: {$ref: "#/components/schemas/Peer"}}
            next: {$ref: "#/components/schemas/Next"}
        discovery:
          type: object
          required: [sources]
          properties:
            sources: {type: array, items: {$ref: "#/components/schemas/DiscoverySource"}}
        tasks: {type: object, required: [items], properties: {items: {type: array, items: {$ref: "#/components/schemas/DiagTask"}}, next: {$ref: "#/components/schemas/Next"}}}
        errors:
          type: object
          required: [total, items]
          properties:
            total: {type: integer, format: int64, minimum: 0}
            items: {type: array, items: {$ref: "#/components/schemas/DiagError"}}
            next: {$ref: "#/components/schemas/Next"}
        log: {$ref: "#/components/schemas/LogLines", description: The latest 200 warnings and errors.}
        metrics: {type: array, items: {type: string}, description: Lines of `/metrics` without comments.}
        failed:
          type: object
          additionalProperties: {type: string}
          description: Members that could not be read, each with the reason.
    DiagSystem:
      type: object
      required: [os, kernel, architecture, compiler, cpus, memory_bytes, swap_bytes, uptime_s, max_open_files]
      properties:
        os: {type: [string, "null"]}
        kernel: {type: string}
        architecture: {type: string}
        compiler: {type: string, description: Version of the compiler that built the node.}
        cpus: {type: integer, format: int64, minimum: 1}
        memory_bytes: {$ref: "#/components/schemas/Bytes"}
        swap_bytes: {$ref: "#/components/schemas/Bytes"}
        uptime_s: {type: integer, format: int64, minimum: 0, description: Seconds since the machine booted.}
        max_open_files: {type: integer, format: int64, minimum: 0, description: The node's limit on open files.}
    ConnectionTest:
      type: object
      required: [peer, reachable, path, sent, received, rtt_ms, error]
      properties:
        peer: {$ref: "#/components/schemas/NodeId"}
        reachable: {type: boolean, description: The peer answered at least one ping.}
        error_code: {$ref: "#/components/schemas/PeerErrorCode"}
        path:
          description: "`null` if no link could be opened."
          oneOf: [{type: "null"}, {$ref: "#/components/schemas/PeerPath"}]
        sent: {type: integer, format: int64, minimum: 0}
        received: {type: integer, format: int64, minimum: 0}
        rtt_ms: {type: [number, "null"], description: The mean round-trip time.}
        error: {type: [string, "null"], description: Why the link or a ping failed.}
    BandwidthRequest:
      type: object
      required: [peer]
      properties:
        peer: {type: string, minLength: 1, description: "Name or id of the node, or an id prefix of at least 8 digits."}
        seconds: {type: integer, minimum: 1, maximum: 10, default: 3, description: Duration of each direction.}
    Bandwidth:
      type: object
      required: [peer, path, rtt_ms, seconds, download_bytes_per_s, upload_bytes_per_s]
      properties:
        peer: {$ref: "#/components/schemas/NodeId"}
        path: {$ref: "#/components/schemas/PeerPath"}
        rtt_ms: {type: [number, "null"], minimum: 0, description: Before the test; null if not measured.}
        seconds: {type: integer, format: int64, minimum: 1}
        download_bytes_per_s: {type: integer, format: int64, minimum: 0, description: Received by this node.}
        upload_bytes_per_s: {type: integer, format: int64, minimum: 0, description: Sent by this node.}
    Finding:
      type: object
      required: [code, severity, check, subject, text, remedy]
      properties:
        code: {type: string, description: "Stable; later versions add codes. `passed` for a check that found no problem."}
        severity: {type: string, enum: [critical, error, warning, notice, ok], description: A notice describes a state that may be intended or temporary.}
        check: {type: string, description: The name that `firn doctor` prints.}
        subject: {type: [string, "null"], description: "The names of the nodes, versions or other objects concerned."}
        title: {type: string, description: The meaning of the code.}
        text: {type: string, description: What the node found. The wording may change.}
        remedy: {type: string, description: "What to do, in any client."}
        cause: {type: boolean, description: "True if the problem can cause other findings, as an offline member does."}
        rank: {type: integer, format: int64, minimum: 0, description: "Sort by it to show critical findings first, then possible causes, then other errors. The remaining findings have no rank. The numbers may change."}
        cli_remedy: {type: string, description: What to do on the command line.}
        command: {type: string, description: A shell command that completes `remedy`.}
        page: {type: string, description: "The page of the dashboard, such as `images/debian/12`."}
        component: {type: string, description: The component of `/readyz` that the finding affects.}
        problem: {type: string, description: "The text of that component in `/readyz?verbose`."}
        ready: {type: boolean, description: "False if the component has failed, so that `/readyz` responds with 503."}
        versions: {type: array, items: {type: string}, description: "Up to 100 unreadable versions, if `text` cannot name all."}
    Verdict:
      type: object
      description: |
        The node's judgement of its health, which covers the findings of all pages. It does not affect
        `/readyz` or the metrics.
      required: [state, reason, problems, notices]
      properties:
        state: {type: string, enum: [healthy, needs_attention, unknown], description: "`needs_attention` if there is a problem. `unknown` if there is none, but the node could not check everything."}
        reason: {type: [string, "null"], description: Why the state is `unknown`. The wording may change.}
        problems:
          type: array
          description: |
            The findings above a notice, causes first. The code `neighbours_lost` is not a finding: for ten
            minutes, it names the nodes whose link to this node has ended without a goodbye.
          items: {$ref: "#/components/schemas/VerdictEntry"}
        notices: {type: array, description: The findings of the severity `notice`., items: {$ref: "#/components/schemas/VerdictEntry"}}
    VerdictEntry:
      type: object
      description: All findings of one code. The fields other than `subjects` and `texts` are those of the first finding.
      required: [code, severity, check, title, remedy, subjects, texts]
      properties:
        code: {type: string, description: Stable; later versions add codes.}
        severity: {type: string, enum: [critical, error, warning, notice]}
        rank: {type: integer, format: int64, minimum: 0, description: The entries are already sorted by it.}
        check: {type: string, description: The name that `firn doctor` prints.}
        component: {type: string, description: The component of `/readyz` that is affected.}
        title: {type: string, description: The meaning of the code.}
        subjects: {type: array, items: {type: string}, description: "The names of the nodes, versions or other objects concerned."}
        texts: {type: array, items: {type: string}, description: What the node found. The wording may change.}
        remedy: {type: string, description: "What to do, in any client."}
        cli_remedy: {type: string, description: What to do on the command line.}
        command: {type: string, description: A shell command that completes `remedy`.}
        page: {type: string, description: "The page of the dashboard, such as `images/debian/12`."}
    DiagTask:
      type: object
      required: [name, runs, errors, last_run, last_error, last_error_at]
      properties:
        name: {type: string}
        runs: {type: integer, format: int64, minimum: 0}
        errors: {type: integer, format: int64, minimum: 0}
        last_run: {type: [string, "null"], format: date-time}
        last_error: {type: [string, "null"]}
        last_error_at: {type: [string, "null"], format: date-time}
    DiagError:
      type: object
      required: [seq, time, task, text]
      properties:
        seq: {type: integer, format: int64, minimum: 1, description: Number of the error since startup.}
        time: {$ref: "#/components/schemas/Time"}
        task: {type: string}
        text: {type: string}
    DiagServices:
      type: object
      required: [protocol, items, unknown, malformed, limited, next]
      properties:
        protocol: {type: string}
        items:
          type: array
          items:
            type: object
            required: [type, name, rx, tx]
            properties:
              type: {type: integer, format: int64, minimum: 1}
              name: {type: string}
              rx: {type: integer, format: int64, minimum: 0}
              tx: {type: integer, format: int64, minimum: 0}
        next: {$ref: "#/components/schemas/Next"}
        unknown: {type: integer, format: int64, minimum: 0, description: Number of messages of unknown types. The node replies to them and otherwise ignores them.}
        malformed: {type: integer, format: int64, minimum: 0}
        limited: {type: integer, format: int64, minimum: 0, description: Number of messages above a limit.}
        services:
          type: array
          description: |
            The services that are registered on this node, ordered by name. The counts include the
            calls of all members. They begin at the registration or at the start of the node, and
            continue when the registration is renewed or replaced.
          items:
            type: object
            required: [name, delivered, not_delivered]
            properties:
              name: {$ref: "#/components/schemas/ServiceName"}
              delivered: {type: integer, format: int64, minimum: 0, description: Calls that the node has sent to the service.}
              not_delivered: {type: integer, format: int64, minimum: 0, description: Calls for which the node could not connect to the service.}
    EventPoll:
      type: object
      required: [events, next, reset]
      properties:
        events:
          type: array
          items:
            type: object
            required: [id, type, data]
            properties:
              id: {$ref: "#/components/schemas/EventId"}
              type: {type: string}
              time: {$ref: "#/components/schemas/Time", description: When the event occurred. The events of one document have no time.}
              data:
                description: The fields depend on `type`; the operation lists them.
                type: object
                anyOf:
                  - {$ref: "#/components/schemas/Transfer"}
                  - {$ref: "#/components/schemas/PeerEvent"}
                  - {$ref: "#/components/schemas/DocEvent"}
                  - {type: object, additionalProperties: true}
        next: {$ref: "#/components/schemas/EventId", description: "Value of `since` for the next request."}
        reset: {type: boolean, description: Events were lost; read the lists again.}
    PeerEvent:
      type: object
      required: [news, id, name, kind, state, reason]
      properties:
        news: {type: string, enum: [discovered, state, banned, unbanned, addresses, member, forgotten]}
        id: {$ref: "#/components/schemas/NodeId"}
        name: {type: [string, "null"]}
        kind: {$ref: "#/components/schemas/PeerKind"}
        state: {$ref: "#/components/schemas/PeerState"}
        reason: {type: [string, "null"], description: The last error.}
    P2p:
      type: object
      required: [running, p2p]
      properties:
        running: {type: boolean}
        p2p:
          type: array
          description: Addresses of the UDP sockets.
          items: {$ref: "#/components/schemas/Address"}
    Version:
      type: object
      required: [version, api, alpns, libraries]
      properties:
        version: {type: string}
        api: {type: string}
        alpns: {type: array, items: {type: string}}
        libraries: {type: object, additionalProperties: {type: string}}
    Settings:
      type: object
      required: [items, trouble, next]
      properties:
        items: {type: array, items: {$ref: "#/components/schemas/Setting"}}
        next: {$ref: "#/components/schemas/Next"}
        trouble: {type: [string, "null"], description: Why the cluster-wide settings are not in effect on this node.}
    Setting:
      type: object
      required: [name, type, value, text, default, source, where, next, help, allowed, shareable, needs_restart]
      properties:
        name: {type: string}
        type: {type: string, enum: [bool, int, size, duration, choice, text, addresses, list]}
        value:
          description: Sizes in bytes, durations in seconds, lists as arrays.
          type: [boolean, number, string, array]
          items: {type: string}
        text: {type: string, description: The value as written in the settings file.}
        default: {type: string}
        source: {type: string, enum: [default, cluster, file, env, flag]}
        where: {type: [string, "null"], description: "The file and line, the variable, or the flag. For the source `cluster`, the label."}
        next: {type: [string, "null"], description: The value that applies after the next restart; `null` if it is unchanged.}
        help: {type: string}
        allowed: {type: string, description: "The valid values, in words."}
        shareable: {type: boolean, description: "`changeSharedSettings` can set the value."}
        needs_restart: {type: boolean, description: A changed value takes effect only after a restart.}
    BlobState: {type: string, enum: [complete, partial]}
    File:
      type: object
      description: A file or folder. A collection whose only entry is a file counts as that file.
      required: [hash, name, kind, format, size, files, held_bytes, allocated_bytes, state, cached, listed, tags, added, content, image, shared_until, part_of]
      properties:
        hash: {$ref: "#/components/schemas/Hash"}
        name: {type: [string, "null"], description: "The newest file name. Without one: the top-level entries, the image, or a tag."}
        kind: {type: string, enum: [file, folder]}
        format: {$ref: "#/components/schemas/Format"}
        size: {type: [integer, "null"], format: int64, minimum: 0, description: Total size of the files; null while a size is unknown.}
        files: {type: [integer, "null"], format: int64, minimum: 0, description: Number of files; null while it is unknown.}
        held_bytes: {$ref: "#/components/schemas/Bytes"}
        allocated_bytes: {$ref: "#/components/schemas/Bytes", description: "The part of `held_bytes` that is not holes."}
        state: {$ref: "#/components/schemas/BlobState", description: A folder is complete if all of its files are.}
        cached: {type: boolean, description: The node evicts it when it needs space.}
        listed: {type: boolean, description: "It appears in `GET /api/v1/files?here=true`."}
        tags: {type: array, items: {$ref: "#/components/schemas/TagName"}}
        added: {$ref: "#/components/schemas/Time"}
        content: {oneOf: [{type: "null"}, {$ref: "#/components/schemas/Hash"}], description: The blob with the bytes of a file; null for a folder.}
        image: {type: [string, "null"], description: "`NAME:VERSION` of the image of which this file is a replica."}
        shared_until: {type: [string, "null"], format: date-time, description: When its share expires.}
        part_of: {$ref: "#/components/schemas/PartOf"}
        holders:
          type: array
          description: |
            The nodes that have it, beginning with this node. Another node counts as a holder of a
            folder if it reports the folder's list and its last file.
          items:
            type: object
            required: [id, name]
            properties:
              id: {$ref: "#/components/schemas/NodeId"}
              name: {type: string, description: Empty if unknown.}
        missing: {$ref: "#/components/schemas/Missing"}
    FileEntry:
      type: object
      description: A version of a name in the cluster's list of files.
      required: [name, hash, kind, size, mode, mtime, file_name, writer, writer_name, time]
      properties:
        name: {type: string, description: "Bytes that are not UTF-8 appear as U+FFFD."}
        name_b64: {type: string, description: "The exact bytes in base64url, only if they are not UTF-8. So are the other fields that end with `_b64`."}
        hash: {$ref: "#/components/schemas/Hash", description: "Of the blob, or of the collection."}
        kind: {type: string, enum: [file, folder]}
        size: {$ref: "#/components/schemas/Bytes", description: "Of a folder, the sum of its files."}
        mode: {type: [string, "null"], pattern: "^0[0-7]{3}$", description: Permission bits in octal digits.}
        mtime: {type: [string, "null"], format: date-time}
        file_name: {type: [string, "null"], description: "The name that `firn get` and browsers give the file."}
        file_name_b64: {type: string}
        writer: {$ref: "#/components/schemas/NodeId"}
        writer_name: {type: [string, "null"]}
        time: {$ref: "#/components/schemas/Time", description: "Of the write, by the writer's clock."}
        ended: {$ref: "#/components/schemas/Time", description: "With `former=true`: when this node learned of the replacement or deletion."}
        path: {type: [string, "null"], description: "With `format=entry`: the requested path inside the folder."}
        path_b64: {type: string}
        outdated: {type: boolean, const: true, description: "With `format=entry`: this node has seen a newer version of the folder, which the members no longer report, as after a restore."}
    FileWritten:
      type: object
      description: The fields of `FileEntry`, and the outcome of the write.
      required: [name, hash, kind, size, mode, mtime, file_name, writer, writer_name, time, previous]
      properties:
        name: {type: string, description: "Bytes that are not UTF-8 appear as U+FFFD."}
        name_b64: {type: string, description: "The exact bytes in base64url, only if they are not UTF-8. So are the other fields that end with `_b64`."}
        hash: {$ref: "#/components/schemas/Hash", description: "Of the blob, or of the collection."}
        kind: {type: string, enum: [file, folder]}
        size: {$ref: "#/components/schemas/Bytes", description: "Of a folder, the sum of its files."}
        mode: {type: [string, "null"], pattern: "^0[0-7]{3}$", description: Permission bits in octal digits.}
        mtime: {type: [string, "null"], format: date-time}
        file_name: {type: [string, "null"], description: "The name that `firn get` and browsers give the file."}
        file_name_b64: {type: string}
        writer: {$ref: "#/components/schemas/NodeId"}
        writer_name: {type: [string, "null"]}
        time: {$ref: "#/components/schemas/Time", description: "Of the write, by the writer's clock."}
        previous:
          description: The version that was replaced.
          anyOf: [{$ref: "#/components/schemas/FileEntry"}, {type: "null"}]
        copies: {type: integer, format: int64, minimum: 0, description: "After a wait: the members that have confirmed a copy, including this one if it is permanent."}
        isolated: {type: boolean, description: "Present if no other full member responded. The write may then have replaced a version that this node does not know."}
        created: {type: boolean, description: "For a file in the body: this node did not have the content."}
        skipped_count: {type: integer, format: int64, minimum: 0, description: "For `format=tar`, as for `putCollection`."}
        skipped:
          type: array
          items:
            type: object
            required: [path, reason]
            properties:
              path: {type: string}
              reason: {type: string}
    FilePrefix:
      type: object
      description: Stands for all names that begin with `name`.
      required: [name, kind]
      properties:
        name: {type: string}
        name_b64: {type: string}
        kind: {type: string, enum: [prefix]}
    FolderLevel:
      type: object
      required: [items, next, total]
      properties:
        root: {type: string, description: "The folder that contains all entries, or an empty string."}
        root_b64: {type: string}
        path: {type: string}
        path_b64: {type: string}
        items: {type: array, items: {$ref: "#/components/schemas/FolderEntry"}}
        next: {$ref: "#/components/schemas/Next"}
        total:
          type: object
          description: Sums over all pages.
          required: [items, files, bytes]
          properties:
            items: {type: integer, format: int64, minimum: 0}
            files: {type: integer, format: int64, minimum: 0, description: "All files, including those in folders."}
            bytes: {type: [integer, "null"], format: int64, minimum: 0, description: Null while a size is unknown. It may also be null after the first page.}
    FileTotal:
      type: object
      description: Sums over all matches. An unknown size counts as 0.
      required: [items, folders, files, bytes]
      properties:
        items: {type: integer, format: int64, minimum: 0}
        folders: {type: integer, format: int64, minimum: 0, description: The items that are folders.}
        files: {type: integer, format: int64, minimum: 0, description: "All files, including those in folders."}
        bytes: {$ref: "#/components/schemas/Bytes"}
    PartOf:
      type: [object, "null"]
      description: The folder for which the node stores this blob.
      required: [hash, name]
      properties:
        hash: {$ref: "#/components/schemas/Hash"}
        name: {type: [string, "null"]}
    FolderEntry:
      type: object
      required: [name, kind, size, files, held]
      properties:
        name: {type: string}
        path: {type: string, description: The full path in the collection.}
        path_b64: {type: string}
        kind: {type: string, enum: [file, folder, link]}
        size: {type: [integer, "null"], format: int64, minimum: 0, description: "For a folder, the total of its files. Null while a size is unknown."}
        files: {type: integer, format: int64, minimum: 0}
        held: {type: boolean, description: All of its files are complete on this node.}
        hash: {$ref: "#/components/schemas/Hash", description: Only for a file.}
        target: {type: string, description: Only for a link.}
        target_b64: {type: string}
    Share:
      type: object
      required: [id, kind, name, size, created, expires, downloads]
      properties:
        id: {type: string, description: "Hash of the file or folder, or id of the document."}
        kind: {type: string, enum: [file, folder, document]}
        name: {type: [string, "null"]}
        size: {type: [integer, "null"], format: int64, minimum: 0}
        created: {$ref: "#/components/schemas/Time"}
        expires: {type: string, format: date-time, description: In the year 9999 if the share lasts until it is revoked.}
        downloads:
          type: [integer, "null"]
          format: int64
          minimum: 0
          description: |
            The number of nodes that have begun to download it, among the latest 1024 uploads since
            the node started. Null if those uploads show none and do not cover the whole time.
            A download of only one file or folder inside the share is not counted.
    Blob:
      type: object
      required: [hash, format, size, state, held_bytes, tags, names, added]
      properties:
        hash: {$ref: "#/components/schemas/Hash"}
        format:
          $ref: "#/components/schemas/Format"
          description: "`hash_seq`: the blob is a collection, or is tagged as a hash sequence."
        size:
          type: [integer, "null"]
          format: int64
          minimum: 0
          description: Null until the size is verified.
        state: {$ref: "#/components/schemas/BlobState"}
        held_bytes: {$ref: "#/components/schemas/Bytes"}
        allocated_bytes: {$ref: "#/components/schemas/Bytes", description: "The part of `held_bytes` that takes disk space. Zeros are stored as holes."}
        tags: {type: array, items: {$ref: "#/components/schemas/TagName"}}
        names: {$ref: "#/components/schemas/FileNames"}
        added: {$ref: "#/components/schemas/Time"}
    CacheFigures:
      type: object
      description: The counters begin at 0 when a node starts.
      required: [blobs, bytes, allocated, hits, misses, evictions]
      properties:
        blobs: {type: integer, format: int64, minimum: 0, description: "Cached blobs, complete or partial, including the files of cached collections."}
        bytes: {$ref: "#/components/schemas/Bytes", description: Verified bytes of these blobs.}
        allocated: {$ref: "#/components/schemas/Bytes", description: "The part of `bytes` that takes disk space."}
        hits: {type: integer, format: int64, minimum: 0, description: Requests for content that was complete on the node.}
        misses: {type: integer, format: int64, minimum: 0, description: Requests for content that was absent or partial.}
        evictions: {type: integer, format: int64, minimum: 0, description: Cached blobs that were deleted to free space. A collection counts once. Pruning does not count.}
    Cache:
      description: The figures at the top level and in `cluster` are as in `CacheFigures`.
      type: object
      required: [policy, blobs, bytes, allocated, hits, misses, evictions, cluster, nodes]
      properties:
        policy: {type: string, enum: [lru, lfu, fifo], description: "`store.eviction` of this node."}
        blobs: {type: integer, format: int64, minimum: 0}
        bytes: {$ref: "#/components/schemas/Bytes"}
        allocated: {$ref: "#/components/schemas/Bytes"}
        hits: {type: integer, format: int64, minimum: 0}
        misses: {type: integer, format: int64, minimum: 0}
        evictions: {type: integer, format: int64, minimum: 0}
        cluster:
          type: object
          description: The sum over the members that report figures, including this node.
          required: [blobs, bytes, allocated, hits, misses, evictions, reporting, not_reporting]
          properties:
            blobs: {type: integer, format: int64, minimum: 0}
            bytes: {$ref: "#/components/schemas/Bytes"}
            allocated: {$ref: "#/components/schemas/Bytes"}
            hits: {type: integer, format: int64, minimum: 0}
            misses: {type: integer, format: int64, minimum: 0}
            evictions: {type: integer, format: int64, minimum: 0}
            reporting: {type: integer, format: int64, minimum: 1, description: Members in the sum.}
            not_reporting: {type: integer, format: int64, minimum: 0, description: Members whose `cache` is null.}
        nodes:
          type: array
          description: All members; this node is the first.
          items:
            type: object
            required: [id, name, self, state, reported_at, cache]
            properties:
              id: {$ref: "#/components/schemas/NodeId"}
              name: {type: string}
              self: {type: boolean}
              state: {$ref: "#/components/schemas/MemberState"}
              reported_at: {type: [string, "null"], format: date-time, description: When the member published the figures.}
              cache:
                description: Null if the member is offline, or has not reported its figures.
                oneOf: [{$ref: "#/components/schemas/CacheFigures"}, {type: "null"}]
    StoragePart:
      type: object
      required: [blobs, bytes, allocated]
      properties:
        blobs: {type: integer, format: int64, minimum: 0}
        bytes: {$ref: "#/components/schemas/Bytes", description: Verified bytes stored on this node.}
        allocated: {$ref: "#/components/schemas/Bytes", description: "The part of `bytes` that takes disk space."}
    History:
      type: object
      required: [span, from, step_s, in, out, stored, peers]
      properties:
        span: {type: string, enum: [10m, 24h, 1y]}
        from: {type: [string, "null"], format: date-time, description: Start of the first period; `null` if there is none.}
        step_s: {type: integer, format: int64, minimum: 1, description: Seconds of each period.}
        in: {$ref: "#/components/schemas/HistorySeries", description: "Bytes received from all peers together."}
        out: {$ref: "#/components/schemas/HistorySeries", description: Bytes sent to all peers together.}
        stored: {$ref: "#/components/schemas/HistorySeries", description: Bytes of all blobs at the end of the period.}
        peers: {$ref: "#/components/schemas/HistorySeries", description: Peers connected at the end of the period.}
    HistorySeries: {type: array, maxItems: 8784, items: {type: [integer, "null"], format: int64, minimum: 0}}
    SignatureText:
      type: string
      maxLength: 1023
      description: The complete text of a minisign signature file.
    ChannelRollback:
      type: object
      required: [from, previous, warnings]
      properties:
        from: {$ref: "#/components/schemas/ImageWord"}
        previous: {$ref: "#/components/schemas/PreviousTarget"}
        warnings:
          type: array
          items:
            type: object
            required: [code, text]
            properties:
              code: {type: string, enum: [rolled_back], description: "`rolled_back`: the latest move was a rollback from the target."}
              text: {type: string}
    PreviousTarget:
      type: [object, "null"]
      description: The target of a rollback. In a history, it is null if there is none, or if a later move has no record.
      required: [version, hash]
      properties:
        version: {$ref: "#/components/schemas/ImageWord"}
        hash: {type: [string, "null"], description: The content that the version had as the target. Null if it is unknown.}
        signatures: {$ref: "#/components/schemas/Signatures"}
        counter: {type: integer, format: int64, description: Of the signed move to this version.}
        expires: {type: [string, "null"], description: Of the signed move to this version.}
    ChannelHistory:
      type: object
      required: [channel, version, previous, moves]
      properties:
        channel: {$ref: "#/components/schemas/ImageWord"}
        version: {type: [string, "null"], description: "The stored version, even if this node refuses the move. Null if the channel was deleted."}
        previous: {$ref: "#/components/schemas/PreviousTarget"}
        moves:
          type: array
          description: The newest first.
          items:
            type: object
            required: [recorded, from, to]
            properties:
              recorded: {type: boolean, description: "If false, the item stands for one or more moves without a record, and has only `from` and `to`."}
              from: {type: [string, "null"], description: "Null if the channel was created, or if its earlier version is unknown."}
              to: {type: [string, "null"], description: Null if the channel was deleted.}
              hash: {type: [string, "null"], description: The content of `to`.}
              time: {type: [string, "null"], format: date-time}
              by: {type: [string, "null"], description: "The kind of caller, as in the audit log."}
              name: {type: [string, "null"], description: The user or the token.}
              node: {$ref: "#/components/schemas/NodeId"}
              node_name: {type: [string, "null"], description: The name of the node at that time.}
    Signatures:
      type: array
      items:
        type: object
        required: [key_id, publisher, trusted]
        properties:
          key_id: {type: [string, "null"], description: "Only a claim, unless `trusted` is true. Null if the signature is malformed."}
          publisher: {type: [string, "null"], description: "The label in this node's `trust.publishers`, if `trusted` is true."}
          trusted: {type: boolean, description: This node has verified the signature.}
          signature: {$ref: "#/components/schemas/SignatureText"}
    Refusal:
      type: object
      required: [kind, name, reason, since]
      properties:
        kind: {type: string, enum: [image, channel, config]}
        name: {type: string}
        version: {type: string, description: For an image.}
        channel: {type: string, description: For a channel.}
        reason: {type: string}
        claimed_writer: {type: string, description: "The name, or else the id, of the node that a version or revision names as its writer. Any member can forge it."}
        since: {$ref: "#/components/schemas/Time"}
    ImageDeletion:
      type: object
      required: [name, version, hash, channels, undo, stale]
      properties:
        name: {$ref: "#/components/schemas/ImageWord"}
        version: {type: [string, "null"], description: "The deleted version; null if none was deleted."}
        hash: {type: [string, "null"], description: "Its content. Of several deleted contents, the one to which the version referred."}
        channels:
          type: array
          description: The channel, if the request has named one.
          items:
            type: object
            required: [channel, version, signed]
            properties:
              channel: {$ref: "#/components/schemas/ImageWord"}
              version: {type: [string, "null"]}
              signed: {type: boolean}
              rollout: {type: boolean, description: Present and true if the channel has a rollout.}
        undo:
          type: array
          description: The commands that restore the content, its metadata, and its placement policy, or else the channel, as long as a node has the file. Adding a hash also needs the scope `blobs:read`.
          items: {type: string}
        stale: {type: boolean, description: "The channels could not be confirmed, so the version returns if one points to it."}
    Trust:
      type: object
      required: [cluster, publishers, refused, refusals, truncated, counters_error]
      properties:
        cluster: {$ref: "#/components/schemas/Hash"}
        publishers:
          type: array
          items:
            type: object
            required: [label, key, key_id, patterns]
            properties:
              label: {type: string}
              key: {type: string, description: A minisign public key.}
              key_id: {type: string}
              patterns: {type: array, items: {type: string}}
        refused: {type: integer, minimum: 0, maximum: 10000, description: The number of objects that the node ignores now.}
        refusals: {type: array, maxItems: 1000, description: Newest first., items: {$ref: "#/components/schemas/Refusal"}}
        truncated: {type: boolean, description: "`refusals` may be incomplete."}
        counters_error: {type: [string, "null"], description: Why the node cannot save the accepted counters.}
        future_counters:
          type: array
          description: |
            The statements whose counter is ahead of the node's clock, even if their object was deleted. The
            next statement for the object needs a higher counter. Verify a signature that is not `trusted`.
          items:
            type: object
            required: [kind, name, hash, counter, expires, signatures]
            properties:
              kind: {type: string, enum: [channel, config]}
              name: {type: string}
              channel: {type: string}
              version: {type: string}
              hash: {$ref: "#/components/schemas/Hash"}
              file: {type: boolean}
              mode: {type: integer, format: int64}
              counter: {type: integer, format: int64}
              expires: {type: [string, "null"]}
              signatures: {$ref: "#/components/schemas/Signatures"}
    Storage:
      type: object
      required: [used, free, quota, min_free, disk, blobs, by, allocated, in_use]
      properties:
        used: {$ref: "#/components/schemas/Bytes", description: All blobs together.}
        allocated: {$ref: "#/components/schemas/Bytes", description: "The part of `used` that takes disk space. `quota` limits this value."}
        free: {$ref: "#/components/schemas/Bytes", description: "Bytes available for new blobs, including the space of cached files that are not `in_use`."}
        quota: {$ref: "#/components/schemas/Bytes", description: "`store.quota`; 0: no limit."}
        min_free: {$ref: "#/components/schemas/Bytes", description: Bytes of the disk that blobs leave free.}
        disk: {$ref: "#/components/schemas/Bytes", description: Size of the disk.}
        blobs: {$ref: "#/components/schemas/StoragePart", description: All blobs together.}
        by:
          type: object
          description: |
            Usage by the reason for keeping a blob. Each blob is counted in exactly one
            category.
          required: [kept, cache, documents, collections, partial]
          properties:
            kept: {$ref: "#/components/schemas/StoragePart", description: Blobs kept until a user deletes them.}
            cache: {$ref: "#/components/schemas/StoragePart", description: "Cached files, including the files of cached collections."}
            documents: {$ref: "#/components/schemas/StoragePart", description: Blobs kept while a document refers to them.}
            collections: {$ref: "#/components/schemas/StoragePart", description: Blobs kept while their collection is on this node.}
            partial: {$ref: "#/components/schemas/StoragePart", description: Incomplete blobs.}
        uploads:
          type: object
          description: |
            The unfinished resumable uploads of all logins. They count towards `quota` and reduce
            `free`, but are not part of `used`.
          required: [count, allocated]
          properties:
            count: {type: integer, format: int64, minimum: 0}
            allocated: {$ref: "#/components/schemas/Bytes", description: The disk space of their received parts.}
        in_use:
          type: object
          description: The disk space of cached files that cannot be evicted, because this node's VMs or overlays use them.
          required: [cache, partial]
          properties:
            cache: {$ref: "#/components/schemas/Bytes", description: "The part in `by.cache`."}
            partial: {$ref: "#/components/schemas/Bytes", description: "The part in `by.partial`."}
    PruneRequest:
      type: object
      additionalProperties: false
      properties:
        dry_run: {type: boolean, default: false, description: Delete nothing.}
        untagged: {type: boolean, default: false}
        superseded:
          type: boolean
          default: false
          description: Also delete the values of documents whose keys another author has since changed or deleted.
        fold:
          type: boolean
          default: false
          description: |
            Also fold this node's tombstones in all documents, without waiting for other writers. If a writer has
            entries that this node has not received, a deleted key can reappear, and another key can disappear.
            The response does not count tombstones.
    Pruned:
      type: object
      required: [blobs, bytes, items]
      properties:
        blobs: {type: integer, format: int64, minimum: 0}
        bytes: {$ref: "#/components/schemas/Bytes"}
        allocated: {$ref: "#/components/schemas/Bytes", description: "The part of `bytes` that took disk space."}
        items: {type: array, maxItems: 100, description: "The first deleted blobs, in their state before deletion.", items: {$ref: "#/components/schemas/Blob"}}
    KeysCopy:
      type: object
      description: A node, and the revision that its consistent keys had before a recovery.
      required: [id, name, revision]
      properties:
        id: {$ref: "#/components/schemas/NodeId"}
        name: {type: string}
        revision: {type: integer, format: int64, minimum: 0}
    Site:
      type: object
      required: [name, members, voters, loses_majority, lost_images, lost_configs]
      properties:
        name: {type: string}
        members: {type: integer, format: int64, minimum: 1}
        voters: {type: integer, format: int64, minimum: 0}
        loses_majority: {type: boolean, description: The voters outside this site are not a majority.}
        lost_images: {$ref: "#/components/schemas/SiteContent", description: The versions whose replicas are all in this site.}
        lost_configs: {$ref: "#/components/schemas/SiteContent", description: The configurations whose current revision has replicas only in this site.}
    SiteContent:
      type: object
      required: [count, names]
      properties:
        count: {type: integer, format: int64, minimum: 0}
        names: {type: array, maxItems: 3, items: {type: string}}
    Match:
      type: object
      required: [hash, format, size, state, held_bytes, tags, names, added]
      properties:
        hash: {$ref: "#/components/schemas/Hash"}
        format: {$ref: "#/components/schemas/Format"}
        size: {type: [integer, "null"], format: int64, minimum: 0, description: Null while it is not known.}
        state: {type: string, enum: [complete, partial, absent], description: "`absent`: this node knows only the hash or the tag."}
        held_bytes: {$ref: "#/components/schemas/Bytes"}
        allocated_bytes: {$ref: "#/components/schemas/Bytes", description: "The part of `held_bytes` that takes disk space. Zeros are stored as holes."}
        tags: {type: array, items: {$ref: "#/components/schemas/TagName"}}
        names: {$ref: "#/components/schemas/FileNames"}
        added: {oneOf: [{$ref: "#/components/schemas/Time"}, {type: "null"}]}
        peers:
          type: array
          maxItems: 16
          description: Only at level `peer`. Nodes that have the blob, as `POST /transfers` accepts them.
          items: {type: string}
          example: ["ae58ff8833241ac82d6ff7611046ed67b5072d142c588d0063e942d9a75502b6@192.0.2.7:8421"]
    Collection:
      type: object
      required: [hash, names, tags, files, bytes, added]
      properties:
        hash: {$ref: "#/components/schemas/Hash"}
        names: {$ref: "#/components/schemas/FileNames"}
        tags: {type: array, items: {$ref: "#/components/schemas/TagName"}}
        files: {type: integer, format: int64, minimum: 0}
        bytes: {type: [integer, "null"], format: int64, minimum: 0, description: "Total size of all files. Null while some files are missing, or until the size has been computed; repeat the request in that case."}
        added: {$ref: "#/components/schemas/Time"}
    EntryKind: {type: string, enum: [file, folder, link], default: file}
    EntryMode: {type: string, pattern: "^0?[0-7]{3}$", description: Permission bits in octal digits., example: "0644"}
    CollectionWrite:
      type: object
      additionalProperties: false
      properties:
        path:
          type: string
          maxLength: 4095
          description: |
            Path relative to the root of the collection, with `/` as the separator. Each
            component has 1 to 255 bytes and is neither `.` nor `..`; the first has no control
            characters. Files, folders and links have different paths.
        path_b64: {type: string, format: byte, description: "Alternative to `path` for bytes that are not UTF-8, in base64 or base64url."}
        kind:
          type: string
          enum: [file, folder, link, skipped]
          default: file
          description: "`skipped` records a path that could not be sent, so that `firn get --delete` keeps it. Listings and archives omit it."
        hash: {$ref: "#/components/schemas/Hash", description: Hash of a file.}
        mode: {$ref: "#/components/schemas/EntryMode", description: Mode of a file or folder; the defaults are `0644` and `0755`.}
        mtime: {$ref: "#/components/schemas/Moment", description: "Modification time, with at most nine digits of fraction: `2019-07-01T12:00:00Z`. It is part of the collection's hash."}
        target: {type: string, minLength: 1, maxLength: 4095, description: Target of a link.}
        target_b64: {type: string, format: byte, description: Alternative to `target`.}
    CollectionEntry:
      type: object
      required: [kind]
      properties:
        path: {type: string}
        path_b64: {type: string, description: Replaces `path` if the path is not UTF-8 or contains control characters; base64url.}
        kind: {$ref: "#/components/schemas/EntryKind"}
        mode: {$ref: "#/components/schemas/EntryMode", description: Mode of a file or folder.}
        mtime: {type: string, format: date-time, description: "Modification time, if the collection has one."}
        hash: {$ref: "#/components/schemas/Hash", description: "Hash of a file. Only files have `hash`, `size` and `held`."}
        size: {type: [integer, "null"], format: int64, minimum: 0, description: Null while it is unknown.}
        space_needed: {type: [integer, "null"], format: int64, minimum: 0, description: "Bytes that the complete file takes on disk, without holes; a low estimate while the file is partial."}
        held: {type: boolean, description: The complete file is on this node.}
        target: {type: string, description: Target of a link.}
        target_b64: {type: string, description: Alternative to `target`.}
        fault: {type: string, description: "Why this entry must be skipped, for example because its path leads outside the folder. Absent for a valid entry."}
    FileNames:
      type: array
      description: >-
        File names that the blob was added under, newest first, at most 64. The last segments of
        the files that this node keeps it for follow, and then the names of downloads. The blob may have
        more; in `/resolve`, a local blob always lists the name that matched. U+FFFD
        stands for bytes that are not UTF-8.
      items: {type: string}
    BlobStatus:
      type: object
      required: [hash, format, size, state, held_bytes, tags, names, added, held]
      properties:
        hash: {$ref: "#/components/schemas/Hash"}
        format: {$ref: "#/components/schemas/Format"}
        size: {type: [integer, "null"], format: int64, minimum: 0}
        state: {$ref: "#/components/schemas/BlobState"}
        held_bytes: {$ref: "#/components/schemas/Bytes"}
        allocated_bytes: {$ref: "#/components/schemas/Bytes", description: "The part of `held_bytes` that takes disk space. Zeros are stored as holes."}
        tags: {type: array, items: {$ref: "#/components/schemas/TagName"}}
        names: {$ref: "#/components/schemas/FileNames"}
        added: {$ref: "#/components/schemas/Time"}
        damaged: {type: boolean, description: "Present and true if the blob is partial because the node has found damage."}
        held:
          type: array
          description: Half-open byte ranges, sorted.
          items:
            type: object
            required: [begin, end]
            properties:
              begin: {$ref: "#/components/schemas/Bytes"}
              end: {$ref: "#/components/schemas/Bytes"}
    Verified:
      type: object
      required: [hash, ok, checked_bytes, bad_bytes]
      properties:
        hash: {$ref: "#/components/schemas/Hash"}
        ok:
          type: boolean
          description: The blob is complete and not damaged.
        checked_bytes: {$ref: "#/components/schemas/Bytes"}
        bad_bytes:
          allOf: [{$ref: "#/components/schemas/Bytes"}]
          description: Bytes that were found damaged or missing, now or earlier, and have not been fetched again.
        missing_bytes:
          allOf: [{$ref: "#/components/schemas/Bytes"}]
          description: Bytes that are not on this node, as far as the size of the blob is known.
    Format:
      type: string
      enum: [raw, hash_seq]
      description: "`hash_seq`: the blob is a list of hashes, and its children belong to it."
    ImageWord:
      type: string
      description: A name, a version or a channel.
      pattern: "^[A-Za-z0-9][A-Za-z0-9._+~-]{0,99}$"
    ImageFormat:
      type: string
      enum: [raw, qcow2, vmdk, vhdx, iso]
      description: "`raw` is any file that is not in one of the other formats. An image with `archive` is not a disk."
    PlacementPut:
      type: object
      required: [replicas]
      properties:
        replicas:
          oneOf:
            - {type: integer, minimum: 1, maximum: 1000}
            - {type: string, enum: [all, auto]}
            - {type: "null", description: Remove the policy of this version.}
        auto: {type: [object, "null"], description: "As in `Placement`. With `replicas: auto`, it provides the defaults of `minimum` and `unused_after_s`."}
        minimum: {type: integer, minimum: 1, maximum: 1000, description: "Only with `auto`: the replicas of an unused version. The default is 2."}
        unused_after_s: {type: integer, minimum: 0, maximum: 31622400, description: "Only with `auto`: how long a node keeps a replica after its VMs have stopped using the image. The default is 7 days."}
        where:
          type: [object, "null"]
          additionalProperties: {type: string, maxLength: 255}
          description: Labels that a node must have (`node.labels`).
        spread:
          type: [string, "null"]
          maxLength: 64
          description: |
            The label across which replicas are spread. For example, `rack` places them in
            different racks where possible. If it is absent or null in a cluster with sites, a new
            policy gets `site`. An empty string disables the spread.
    Placement:
      type: object
      required: [replicas, where, spread, items, wanted, online, left_out]
      properties:
        replicas:
          type: [integer, string, "null"]
          format: int64
          description: "`null`: there is no policy, and `wanted` has the default. `auto`: `auto.minimum` applies."
        auto:
          type: [object, "null"]
          description: Placement by usage, which applies to all versions of this name.
          required: [minimum, unused_after_s, where, spread]
          properties:
            minimum: {type: integer, format: int64}
            unused_after_s: {type: integer, format: int64}
            where: {type: object, additionalProperties: {type: string}}
            spread: {type: [string, "null"]}
        later:
          readOnly: true
          type: [object, "null"]
          description: The policy that a version of this name gets when it is added. `PUT` with `later=true` sets it.
          required: [replicas, where, spread]
          properties:
            replicas: {type: [integer, string], format: int64, description: "A number, or `all`."}
            where: {type: object, additionalProperties: {type: string}}
            spread: {type: [string, "null"]}
        where: {type: [object, "null"], additionalProperties: {type: string}}
        spread: {type: [string, "null"]}
        wanted: {type: integer, format: int64, description: "`replicas` as a number. Without a policy it is 2, or 1 if the cluster has only one permanent full member that is not draining, or if 0.9.0 has added the version.", readOnly: true}
        online:
          readOnly: true
          type: integer
          format: int64
          description: Replicas on nodes that are online and have the labels of `where`.
        satisfiable:
          readOnly: true
          type: boolean
          description: Whether enough nodes can hold a replica.
        warning:
          readOnly: true
          type: [string, "null"]
          description: Why there are too few replicas; `null` if there are enough.
        left_out:
          readOnly: true
          type: array
          description: "The members with the labels of `where` that a wait ignores: consumers, which only a rollout reaches, and under `all` the offline nodes."
          items:
            type: object
            required: [node, name, reason]
            properties:
              node: {$ref: "#/components/schemas/NodeId"}
              name: {type: [string, "null"]}
              reason: {type: string, enum: [consumer, offline]}
        items:
          readOnly: true
          type: array
          items:
            type: object
            required: [node, name, labels, state, connected, full, reason]
            properties:
              node: {type: string, description: Id of the node.}
              name: {type: [string, "null"]}
              labels: {type: object, additionalProperties: {type: string}}
              state:
                type: string
                enum: [kept, wanted, surplus, none]
                description: |
                  | State | Meaning |
                  |---|---|
                  | `kept` | the node has a replica and keeps it |
                  | `wanted` | the node is assigned a replica |
                  | `surplus` | the node releases its replica once the assigned nodes have theirs; this includes a holder without the labels of `where` |
                  | `none` | the node has no replica, but may be assigned one if other nodes go offline |
              connected: {type: boolean, description: "`false`: the node is offline, and `state` is the last one known."}
              full: {type: boolean, description: The node has no space for more replicas.}
              pinned: {type: boolean, description: "The node has a complete pinned copy, which does not count as a replica."}
              refused: {type: boolean, description: "The node was selected, but trusts no signature of the version, so it fetches nothing."}
              usage:
                type: [string, "null"]
                description: "Under placement by usage, `used`: VMs on the node use this version; `next`: they use an earlier one."
              reason: {type: string, description: A human-readable explanation of the state.}
              progress:
                type: [object, "null"]
                description: |
                  The node's download of its replica, as the node last reported it. The figures are those of
                  a `Transfer`. `null`: the node has reported no download of this version.
                required: [state, error, bytes_done, bytes_wire, bytes_copied, saved_zeros, saved_compression]
                properties:
                  state: {type: string, enum: [queued, running, paused, completed, failed], description: "`failed`: the node will try again."}
                  error: {type: [string, "null"], description: Why the latest attempt failed.}
                  bytes_done: {type: integer, format: int64}
                  bytes_wire: {type: integer, format: int64}
                  bytes_copied: {type: integer, format: int64}
                  saved_zeros: {type: integer, format: int64}
                  saved_compression: {type: integer, format: int64}
                  sources:
                    type: array
                    maxItems: 3
                    items: {$ref: "#/components/schemas/NodeId"}
                    description: >-
                      The nodes that deliver most of the download, the fastest first. Empty if the
                      download is not running, or the node is offline.
    Overlay:
      type: object
      description: A registered overlay. `name`, `version`, `hash` and `size` describe its base.
      required: [id, name, version, hash, size, by_name, node, node_name, host, path, visible, registered]
      properties:
        id: {type: string}
        name: {$ref: "#/components/schemas/ImageWord"}
        version: {$ref: "#/components/schemas/ImageWord"}
        hash: {$ref: "#/components/schemas/Hash"}
        size: {$ref: "#/components/schemas/Bytes"}
        by_name: {type: boolean, description: The overlay was registered without a hash.}
        node: {$ref: "#/components/schemas/NodeId"}
        node_name: {type: [string, "null"]}
        host: {type: [string, "null"], description: "The host of the file, as the client named it."}
        path: {type: [string, "null"], description: "`null` until the details have arrived from the overlay's node."}
        visible: {type: boolean, description: "The node can see the file, and will notice its deletion."}
        detached: {type: boolean, description: "The file was rebased and needs no image, so it keeps none. Only its own node lists it, and not under a `name`."}
        temporary: {type: boolean, description: "Present if the overlay was registered as temporary."}
        holder:
          type: [object, "null"]
          description: "Only for a doubtful base: the member that keeps it, or `null` if none has reported a copy."
          required: [node, node_name]
          properties:
            node: {$ref: "#/components/schemas/NodeId"}
            node_name: {type: [string, "null"]}
        registered: {type: [string, "null"], format: date-time}
    ImageUsers:
      type: array
      description: The nodes on which VMs use the image.
      items:
        type: object
        required: [node, name, open, used]
        properties:
          node: {type: string, description: Id of the node.}
          name: {type: [string, "null"]}
          open:
            type: boolean
            description: >-
              `true`: an NBD connection or a file of `firn mount` is open. `false`: in the last day,
              the disk was read over HTTP, or a restart of the node cut off an NBD connection.
          used: {type: string, format: date-time, description: A recent time at which the image was in use.}
    Hold:
      type: object
      description: One reason to keep content.
      required: [kind, name, hash, release]
      properties:
        kind: {$ref: "#/components/schemas/HoldKind"}
        name: {type: [string, "null"], description: "`null` if the caller may not read it."}
        hash: {$ref: "#/components/schemas/Hash"}
        release: {type: [string, "null"], description: "The command that releases the hold, or `null`."}
    HoldKind:
      type: string
      enum: [file, folder, tag, document, pin, base, image, configuration, overlay, use, cache, rollout, channel, previous, preload, doubt, share]
      description: |
        | Kind | The node keeps the content because |
        |---|---|
        | `file`, `folder` | a user has added or requested it |
        | `tag` | it has this tag |
        | `document` | an entry of this document names it |
        | `pin` | this version of an image is pinned |
        | `base` | its version was removed, but an overlay needs it, or a VM has read it within a day |
        | `image`, `configuration` | it is a replica |
        | `rollout` | the node is a target of this channel's rollout |
        | `overlay` | this overlay is registered |
        | `use` | a VM on this node uses it, or did within a day |
        | `doubt` | a moved overlay may need this removed version, and the space is not needed yet |
        | `share` | a ticket was issued for it, and the share has not ended |
        | `cache` | the space is not needed yet |
        | `channel`, `previous`, `preload` | only in `version_holds`: a channel, its rollback or a preload needs the version |
    JoinReport:
      type: object
      required: [already_member, consumer, unlisted_images, displaced_files, displaced_count, files_compared]
      properties:
        already_member: {type: boolean, description: "The node was a member before this request, and has only reconnected."}
        consumer: {type: boolean, description: "The node is a consumer, so only a full member can add its images."}
        unlisted_images: {type: array, items: {$ref: "#/components/schemas/UnlistedImage"}}
        displaced_files: {type: array, description: "The node's files whose names the cluster has, or has deleted; at most 1,000. The node keeps their content as blobs, and `PUT /files/{name}?hash=` gives one a new name. On a consumer, the array is empty.", items: {$ref: "#/components/schemas/FileEntry"}}
        displaced_count: {type: integer, format: int64, description: "The number of all such files. On a consumer, all files become blobs, and count."}
        files_compared: {type: boolean, description: "False if the node could not compare its files with the cluster's list within five seconds. It then logs the files that it displaces later."}
    UnlistedImage:
      type: object
      description: A version of which the node keeps a replica from before the join, and which the cluster does not list.
      required: [name, version, hash, size, conflict, add, release]
      properties:
        name: {$ref: "#/components/schemas/ImageWord"}
        version: {$ref: "#/components/schemas/ImageWord"}
        hash: {$ref: "#/components/schemas/Hash"}
        size: {type: integer, format: int64, description: Bytes of the file.}
        conflict: {type: boolean, description: The cluster has other content as this version.}
        add: {type: string, description: "The command that adds the image to the cluster; in a conflict, as another version."}
        release: {type: string, description: "The command that removes the replica's tag, and no other reference."}
    Drain:
      type: object
      description: The loss report of a member, and the progress of its drain.
      required: [node, state, images, remaining, remaining_bytes, at_risk, items, safe, inventory, loss_count, loss_bytes, losses, overlay_count, overlays, configurations, configurations_at_risk]
      properties:
        node: {type: string, description: Id of the member.}
        state:
          type: string
          enum: [none, copying, blocked, done]
          description: "`none`: the member is not draining. `blocked`: none of the remaining items can be copied at present."
        obstacle: {type: string, description: "Present if some content cannot be copied at present, so that a drain cannot finish, whether or not it has started. The sentence names one cause."}
        safe: {type: boolean, description: "Nothing is lost with the member: `loss_count` is 0, `inventory` is `complete` or `consumer`, and `stale` is false."}
        inventory:
          type: string
          enum: [complete, pending, consumer, offline, unsupported]
          description: "Unless it is `complete`, the report covers only images and configurations. `pending`: the member has not responded yet. `consumer`: the files of a consumer are not part of the cluster. `unsupported`: it does not run `firnd`, or this node is a consumer."
        loss_count: {type: integer, format: int64, description: "Items that are unavailable without the member, including those that `losses` omits."}
        loss_bytes: {type: integer, format: int64, description: "Their total size, without holes."}
        copied_bytes: {type: integer, format: int64, description: Bytes that the running transfers of the drain have so far.}
        losses:
          type: array
          maxItems: 1000
          description: Those items, as far as the caller may read them.
          items:
            type: object
            required: [kind, name, size, count, state, reason]
            properties:
              kind: {$ref: "#/components/schemas/HoldKind"}
              name: {type: string}
              size: {type: integer, format: int64, description: "Bytes, without holes."}
              count: {type: integer, format: int64, description: Values of a document or revisions of a configuration; otherwise 1.}
              state:
                type: string
                enum: [copying, no_source, node_offline, no_space, no_node, refused, failed, damaged, conflict, not_shared]
                description: "In any state but `copying`, a drain cannot copy the item at present."
              reason: {type: string, description: A human-readable explanation of the state.}
        overlay_count: {type: integer, format: int64, description: "Overlays whose bases become doubtful when the member leaves. They do not affect `safe`. A consumer reports one for each base, and an ephemeral member has none."}
        overlays:
          type: array
          maxItems: 1000
          description: Those overlays, as far as the caller may read their bases.
          items:
            type: object
            required: [name, version, path]
            properties:
              name: {$ref: "#/components/schemas/ImageWord"}
              version: {$ref: "#/components/schemas/ImageWord"}
              path: {type: [string, "null"], description: "`null` for the overlays of a consumer."}
        images: {type: integer, format: int64, description: Versions of which the member has a replica.}
        remaining: {type: integer, format: int64, description: Versions that have too few replicas without the member.}
        remaining_bytes: {type: integer, format: int64, description: "Total size of the remaining versions, without holes."}
        at_risk: {type: integer, format: int64, description: Versions of which no other online member has a replica.}
        configurations_at_risk: {type: integer, format: int64, description: "Configurations whose current revision the member has, and no other member that is online and not draining."}
        configurations: {type: array, items: {type: string}, description: "The names of those configurations, as far as the caller may read them."}
        stale: {type: boolean, description: "The responding node has no leader or has not caught up with the other members, so it may not know all images and configurations."}
        items:
          type: array
          maxItems: 1000
          description: The remaining versions, those at risk first.
          items:
            type: object
            required: [name, version, size, wanted, placed, elsewhere, online_elsewhere, state, reason]
            properties:
              name: {$ref: "#/components/schemas/ImageWord"}
              version: {$ref: "#/components/schemas/ImageWord"}
              size: {type: integer, format: int64, description: Bytes of the file.}
              wanted: {type: integer, format: int64, description: "Replicas that other nodes must have; 1 without a policy and for `all`."}
              placed: {type: integer, format: int64, description: Online replicas that count towards `wanted`.}
              elsewhere: {type: integer, format: int64, description: Replicas on any other members.}
              online_elsewhere: {type: integer, format: int64, description: Replicas on other members that are online.}
              state:
                type: string
                enum: [copying, no_source, node_offline, no_space, no_node]
                description: |
                  | State | Meaning |
                  |---|---|
                  | `copying` | other nodes fetch the missing replicas, or would in a drain |
                  | `no_source` | no node that has a replica is online |
                  | `node_offline` | a node that should hold a replica is offline |
                  | `no_space` | the other nodes have no space |
                  | `no_node` | too few other nodes match the policy |
              reason: {type: string, description: A human-readable explanation of the state.}
    ImageFacts:
      type: object
      properties:
        signature: {type: string, writeOnly: true, description: A minisign signature file for the statement of the version.}
        hash: {$ref: "#/components/schemas/Hash"}
        os: {type: [string, "null"], maxLength: 64}
        arch: {type: [string, "null"], maxLength: 64}
        description: {type: [string, "null"], maxLength: 1000}
        labels:
          type: [object, "null"]
          maxProperties: 32
          additionalProperties: {type: [string, "null"], maxLength: 255}
        parent: {$ref: "#/components/schemas/ImageParent"}
    ImagePut:
      type: object
      description: |
        For a version: `hash`, with metadata and `signature`. For a channel: `version`, and if it is
        signed, `signature`, `counter` and optionally `expires` and the version's `hash`. An `Image` from GET
        is accepted too: it sets the metadata if its `version` is the one in the path, and
        otherwise points the channel in the path to that version.
      properties:
        hash: {$ref: "#/components/schemas/Hash"}
        version: {$ref: "#/components/schemas/ImageWord"}
        signature: {$ref: "#/components/schemas/SignatureText"}
        counter: {type: integer, format: int64, minimum: 1, description: "The counter in the channel's statement, such as the time in milliseconds."}
        expires: {type: string, description: "The expiry in the channel's statement: `never`, or a time in the form `2027-01-31T12:00:00Z`."}
        os: {type: [string, "null"], maxLength: 64}
        arch: {type: [string, "null"], maxLength: 64}
        description: {type: [string, "null"], maxLength: 1000}
        labels:
          type: [object, "null"]
          maxProperties: 32
          additionalProperties: {type: [string, "null"], maxLength: 255}
        parent: {$ref: "#/components/schemas/ImageParent"}
    ImageParent:
      type: [object, "null"]
      description: >-
        The version from which this one was derived; absent if there is none. Nodes prefer it as the
        base of a download. It is not signed, and may have been deleted. In a request, `null` removes it.
      required: [name, version, hash]
      properties:
        name: {$ref: "#/components/schemas/ImageWord"}
        version: {$ref: "#/components/schemas/ImageWord"}
        hash: {$ref: "#/components/schemas/Hash"}
    Image:
      type: object
      required: [name, version, hash, size, format, virtual_size, added, node, conflict, channels, state, in_use, overlays]
      properties:
        name: {$ref: "#/components/schemas/ImageWord", readOnly: true}
        version: {$ref: "#/components/schemas/ImageWord", readOnly: true}
        hash: {$ref: "#/components/schemas/Hash", readOnly: true}
        size: {type: integer, format: int64, description: Bytes of the file., readOnly: true}
        origin:
          readOnly: true
          type: object
          description: The download from which the version was first imported, or the latest one with a keyring.
          required: [url]
          properties:
            url: {type: string, description: Without credentials and query.}
            redacted: {type: boolean, description: "The request may have had credentials, a query or headers."}
            etag: {type: string}
            checksum: {type: string, description: "Of the file as it was downloaded; computed if the request had none."}
            checksum_url: {type: string, description: "The sums file, unless its URL had credentials or a query."}
            signed_by: {type: string, description: "The fingerprint of the OpenPGP primary key that signed the sums file, as the importing node has verified."}
            unpack: {type: boolean}
            convert: {type: string}
            member: {type: string, description: The path in the archive that the request named.}
            note: {type: string, description: "The `note` of the import."}
        format: {$ref: "#/components/schemas/ImageFormat", readOnly: true}
        virtual_size: {type: integer, format: int64, description: Bytes of the disk that a guest sees., readOnly: true}
        allocated_size: {type: integer, format: int64, description: "Bytes that a copy occupies, without holes. Absent if it was not recorded when the version was added.", readOnly: true}
        os: {type: string}
        arch: {type: string}
        description: {type: string}
        labels: {type: object, additionalProperties: {type: string}}
        parent: {$ref: "#/components/schemas/ImageParent"}
        added: {type: string, format: date-time, readOnly: true}
        node: {type: string, description: Id of the node that added it., readOnly: true}
        signatures:
          $ref: "#/components/schemas/Signatures"
          readOnly: true
          description: Absent if the version is unsigned. Lists of images omit the field `signature`.
        refused: {type: string, readOnly: true, description: "Why this node refuses the version. Present only with `refused=true`."}
        conflict:
          readOnly: true
          type: boolean
          description: Another node concurrently added this version with different content.
        channels:
          readOnly: true
          type: array
          items: {$ref: "#/components/schemas/ImageWord"}
          description: The channels that point to this version.
        signed_channels:
          readOnly: true
          type: array
          description: Those of `channels` that have a signature. Absent if there is none.
          items:
            type: object
            required: [channel, signatures, counter, expires]
            properties:
              channel: {$ref: "#/components/schemas/ImageWord"}
              signatures: {$ref: "#/components/schemas/Signatures"}
              counter: {type: integer, format: int64, minimum: 1}
              expires: {type: [string, "null"], format: date-time}
        warnings:
          readOnly: true
          type: array
          description: The consequences of moving a channel to this version. Present only after a move, and with `channel`.
          items:
            type: object
            required: [code, text]
            properties:
              code:
                type: string
                description: |
                  * `unsigned_move`: the move is unsigned, but the channel or a version of the image was signed
                  * `few_replicas`: the version has fewer replicas than its policy wants, or than the version that the channel leaves
                  * `replicas_pending`: the same, while other nodes are fetching the version
                  * `rollout_paused`: the rollout of the channel is paused
              text: {type: string, description: Complete sentences for people.}
        fallback_for: {type: string, description: "The current version of the channel, if `fallback` has selected an earlier one."}
        channel_refused: {type: string, readOnly: true, description: "Why this node refuses the latest move of the channel in the path. The response is then the version that the node accepted last."}
        archive:
          readOnly: true
          type: string
          description: >-
            The file is not a disk, whatever `format` says, but an archive or a compressed file,
            such as `ova`, `tar`, `zip`, `7z`, `gzip`, `xz` or `lz4`. Absent for other files.
        nbd_socket:
          readOnly: true
          type: string
          description: >-
            Path of the Unix socket on which the answering node exports this version through NBD,
            as `NAME:VERSION@HASH`. Absent in lists, and if `nbd.listen` is empty.
        boot_profile:
          readOnly: true
          type: [object, "null"]
          description: >-
            The blocks that a VM reads while it boots, which nodes download first. `null`: the version
            has no profile. Only a boot on a full member records one. Absent in lists.
          required: [size]
          properties:
            size: {type: integer, format: int64, description: The bytes of the image that the profile covers.}
        in_use: {$ref: "#/components/schemas/ImageUsers", readOnly: true}
        overlays:
          readOnly: true
          type: array
          description: The registered overlays of this version, on all nodes.
          items: {$ref: "#/components/schemas/Overlay"}
        replicas:
          readOnly: true
          type: object
          description: A summary of the version's placement. Present only in lists.
          required: [wanted, online, fetching, short]
          properties:
            wanted: {type: [integer, "null"], format: int64, description: "As in `Placement`, but `null` if that is 1 without a policy."}
            online: {type: integer, format: int64, description: As in `Placement`.}
            fetching: {type: integer, format: int64, description: Online nodes that are assigned a replica and have a source for it. Nodes in `refused` are not counted.}
            refused: {type: integer, format: int64, description: "Online nodes that are assigned a replica, but trust no signature of the version."}
            short: {type: boolean, description: Too few replicas are online.}
            unreadable: {type: boolean, description: "No replica or pinned copy is online. Without a policy, this can be true while `short` is false."}
        readers:
          readOnly: true
          type: array
          description: >-
            The nodes on which the disk of this version was read in the last day. Absent in
            lists.
          items:
            type: object
            required: [node, name, hash, read]
            properties:
              node: {type: string, description: Id of the node.}
              name: {type: [string, "null"]}
              hash: {$ref: "#/components/schemas/Hash"}
              read:
                type: string
                format: date-time
                description: The latest read was at this time or up to an hour later.
              overlay:
                type: boolean
                description: Present if the node is a consumer that has an overlay of this content.
        state:
          readOnly: true
          type: string
          enum: [complete, partial, absent]
          description: The state of the file on this node.
    Revision:
      type: object
      required: [revision, hash, kind, mode, files, bytes, published, by, node, node_name, message, rollback_of]
      properties:
        revision: {type: integer, format: int64, minimum: 1}
        hash: {$ref: "#/components/schemas/Hash"}
        kind: {type: string, enum: [folder, file]}
        mode: {$ref: "#/components/schemas/EntryMode", description: Of the folder or the file.}
        files: {type: integer, format: int64, minimum: 0}
        bytes: {$ref: "#/components/schemas/Bytes"}
        published: {$ref: "#/components/schemas/Time"}
        by: {type: [string, "null"], description: The user or token of the publisher; null for a local caller.}
        node: {$ref: "#/components/schemas/NodeId", description: The node of the publisher.}
        node_name: {type: [string, "null"]}
        message: {type: [string, "null"]}
        rollback_of: {type: [integer, "null"], format: int64, description: The revision whose content was restored.}
        signatures: {$ref: "#/components/schemas/Signatures", description: "Absent if the revision is not signed, as are the next three."}
        counter: {type: integer, format: int64, minimum: 0}
        expires: {type: [string, "null"], format: date-time}
        cluster: {$ref: "#/components/schemas/Hash", description: The id of the cluster in the statement.}
        rolled_back: {type: boolean, description: A rollback has gone back past this revision.}
        outcome:
          type: [string, "null"]
          enum: [applied, partial, rejected, staged, abandoned, null]
          description: "By the reports until the next publication. `partial`: some followers failed. `rejected`: all that reported failed. `abandoned`: it was replaced before its last stage. `null`: nothing is recorded."
        applied: {type: integer, format: int64, minimum: 0, description: Followers.}
        failed: {type: integer, format: int64, minimum: 0}
    Rollout:
      type: object
      description: The delivery of a channel or a revision. The fields from `channel` to `preloading` are those of an image, and the next seven those of a configuration.
      required: [kind, name, state, phase, paused, stuck, outcome, summary, message, counts, remaining_s]
      properties:
        kind: {type: string, enum: [image, config], readOnly: true}
        name: {$ref: "#/components/schemas/ImageWord", readOnly: true}
        state:
          readOnly: true
          type: string
          enum: [idle, running, paused, failed, waiting, completed]
          description: "`idle`: there is no version or no target. `failed`: the stages have halted, or only failed and offline targets remain. `waiting`: only offline targets remain."
        phase:
          readOnly: true
          type: string
          enum: [idle, running, paused, halted, failed, waiting, completed]
          description: "The state for people. It is `halted` if the release has halted, and `completed` if the release has tolerated the missing targets."
        percent: {type: integer, minimum: 0, maximum: 100, readOnly: true, description: "The progress of the targets that are not skipped: of an image in bytes, and of a configuration in targets. The list omits this field and the next two."}
        bytes_done: {type: integer, format: int64, minimum: 0, readOnly: true, description: "Of an image: the sum over those targets."}
        bytes_total: {type: integer, format: int64, minimum: 0, readOnly: true}
        paused: {type: boolean}
        stuck: {type: boolean, readOnly: true, description: "The stages have halted, or the latest attempt of an online target has failed."}
        outcome: {type: string, enum: [open, success, impossible], readOnly: true, description: The result of a wait with the same parameters.}
        summary: {type: string, readOnly: true, description: "The count of targets, or the reason why no wait can succeed, as a sentence."}
        message: {type: string, readOnly: true, description: The summary with the reasons of the first targets.}
        counts:
          readOnly: true
          type: object
          required: [total, done, pending, offline, failed]
          properties:
            total: {type: integer, format: int64, minimum: 0}
            done: {type: integer, format: int64, minimum: 0}
            pending: {type: integer, format: int64, minimum: 0}
            offline: {type: integer, format: int64, minimum: 0, description: Those that are not known to have the content.}
            failed: {type: integer, format: int64, minimum: 0}
        remaining_s: {type: [integer, "null"], format: int64, readOnly: true, description: An estimate.}
        hash: {type: [string, "null"], readOnly: true, description: Of the content.}
        size: {$ref: "#/components/schemas/Bytes", readOnly: true}
        release: {$ref: "#/components/schemas/Release", readOnly: true}
        bytes_fetched: {type: integer, format: int64, minimum: 0, readOnly: true, description: "Of an image: the content that the targets have downloaded so far, without zeros and after compression. A target that has restarted since does not count. The list omits this field and the next."}
        bytes_from_consumers: {type: integer, format: int64, minimum: 0, readOnly: true, description: "The part of `bytes_fetched` that consumers have sent."}
        tolerated: {type: integer, format: int64, minimum: 0, readOnly: true, description: The number of hosts that may be missing.}
        cut_off: {type: boolean, readOnly: true, description: "Present on a consumer that reaches no full member. `state`, `counts` and the other hosts in `targets` are then incomplete or out of date."}
        confirmed: {type: boolean, readOnly: true, description: "The node reaches a majority of the voters. Otherwise the status may be outdated, and `outcome` is `open`. The list omits this field and the next."}
        warnings:
          readOnly: true
          type: array
          items:
            type: object
            required: [code, text]
            properties:
              code: {type: string, enum: [no_health_check, unknown_labels, unknown_nodes]}
              text: {type: string}
        channel: {$ref: "#/components/schemas/ImageWord", readOnly: true}
        where: {type: object, additionalProperties: {type: string}, description: Absent if the rule has `nodes`.}
        nodes: {type: array, items: {type: string}, description: "The names of the targets, if the rule lists them."}
        version: {type: [string, "null"], readOnly: true}
        background: {type: boolean, description: The downloads use only spare network capacity.}
        promotion: {type: boolean, description: "A preload exists, and is part of a promotion."}
        attended: {type: boolean, readOnly: true, description: "A job has polled the preload in the last five seconds. A job is a `GET` with `version` and without `hash`, or a change with `wait`."}
        polled_ms: {type: [integer, "null"], format: int64, readOnly: true, description: The milliseconds since that poll.}
        preloading: {type: boolean, readOnly: true, description: "The channel does not point at `version` yet."}
        rollback_to: {type: [integer, "null"], format: int64, readOnly: true, description: The revision that a rollback would restore by default.}
        rollback: {type: boolean, readOnly: true, description: The revision restores an earlier one.}
        revision: {type: integer, format: int64, minimum: 1, readOnly: true}
        staged: {type: boolean, readOnly: true, description: The revision is not the current one yet.}
        stage: {type: [integer, "null"], format: int64, readOnly: true, description: "The latest stage that has started, from 1."}
        stages: {type: [integer, "null"], format: int64, readOnly: true, description: The expected number of stages.}
        ignored: {type: integer, format: int64, minimum: 0, readOnly: true, description: "Followers that run with `--once`, which are not targets."}
        targets:
          readOnly: true
          type: array
          items:
            type: object
            required: [node, name, online, consumer, state, phase, reason, path, stage, bytes_done, sources]
            properties:
              node: {$ref: "#/components/schemas/NodeId"}
              name: {type: [string, "null"]}
              online: {type: boolean}
              consumer: {type: boolean}
              state: {type: string, enum: [done, pending, offline, failed]}
              phase: {type: string, enum: [done, waiting, downloading, confirming, pending, testing, stalled, offline, failed, skipped], description: "The state for people. A target is `confirming` if it has a preloaded version, but has not accepted the move of the channel yet."}
              reason: {type: [string, "null"], description: Why the target lacks the content. The error of a follower can have several lines.}
              path: {type: [string, "null"], description: Of a follower.}
              stage: {type: [integer, "null"], format: int64, description: The stage that has admitted the node.}
              planned_stage: {type: [integer, "null"], format: int64, description: "The same, also after the last stage, or the stage that is expected to admit the node."}
              skipped: {type: boolean, description: The release has continued without this target.}
              yielding: {type: boolean, description: "Present while other traffic slows the target's background download, or while the download yields to the reads of a VM or to a critical download."}
              stalled: {type: boolean, description: "The target is pending, and its latest attempt has failed."}
              hash: {type: [string, "null"], description: "Of the content at a follower's path, even if it has not settled."}
              health: {$ref: "#/components/schemas/FollowerHealth"}
              trial: {type: boolean, description: The follower is still testing that content.}
              stopped: {type: boolean, description: "The follower has exited, or has been disconnected from its node for 15 seconds."}
              outdated: {type: boolean, description: The follower runs an older version of Firn than its node.}
              refused: {type: boolean, description: The follower or its node does not trust the revision that failed.}
              bytes_done: {type: [integer, "null"], format: int64, description: Of an image.}
              sources: {type: array, maxItems: 3, items: {$ref: "#/components/schemas/NodeId"}, description: The nodes that deliver most of a running download.}
    Configuration:
      type: object
      description: A name with its current revision.
      required: [name, replicas, replicas_wanted, holders, revision, hash, kind, mode, files, bytes, published, by, node, node_name, message, rollback_of]
      properties:
        name: {$ref: "#/components/schemas/ImageWord"}
        revision: {type: integer, format: int64, minimum: 1}
        hash: {$ref: "#/components/schemas/Hash"}
        kind: {type: string, enum: [folder, file]}
        mode: {$ref: "#/components/schemas/EntryMode", description: Of the folder or the file.}
        files: {type: integer, format: int64, minimum: 0}
        bytes: {$ref: "#/components/schemas/Bytes"}
        published: {$ref: "#/components/schemas/Time"}
        by: {type: [string, "null"], description: The user or token of the publisher; null for a local caller.}
        node: {$ref: "#/components/schemas/NodeId", description: The node of the publisher.}
        node_name: {type: [string, "null"]}
        message: {type: [string, "null"]}
        rollback_of: {type: [integer, "null"], format: int64, description: The revision whose content was restored.}
        signatures: {$ref: "#/components/schemas/Signatures", description: "Absent if the revision is not signed, as are the next three."}
        counter: {type: integer, format: int64, minimum: 0}
        expires: {type: [string, "null"], format: date-time}
        cluster: {$ref: "#/components/schemas/Hash", description: The id of the cluster in the statement.}
        attempt: {type: integer, format: int64, minimum: 1, description: "Increases when this content is published again after a follower has failed, or is signed again."}
        epoch: {type: integer, format: int64, minimum: 0, description: "Only in `getConfiguration`. Increases with each recovery of the cluster, which also ends a wait."}
        sequence: {type: integer, format: int64, minimum: 0, description: "Only in `getConfiguration`. Changes with each change of the configuration."}
        instance: {type: string, description: "Only in `getConfiguration`. Changes with each start of the node, after which a follower must report again."}
        fallbacks: {type: array, items: {$ref: "#/components/schemas/Hash"}, description: "Only in `getConfiguration`. The content in the history that no rollback has undone, and that of an expired current revision."}
        release: {$ref: "#/components/schemas/Release"}
        staged:
          type: [object, "null"]
          description: The revision whose stages are under way.
          required: [revision, hash, kind, mode, stages, state, cause, settle_s, offered]
          properties:
            revision: {type: integer, format: int64, minimum: 1}
            hash: {$ref: "#/components/schemas/Hash"}
            kind: {type: string, enum: [folder, file]}
            mode: {$ref: "#/components/schemas/EntryMode", description: Of the folder or the file.}
            files: {type: integer, format: int64, minimum: 0}
            bytes: {$ref: "#/components/schemas/Bytes"}
            published: {$ref: "#/components/schemas/Time"}
            by: {type: [string, "null"], description: The user or token of the publisher; null for a local caller.}
            node: {$ref: "#/components/schemas/NodeId", description: The node of the publisher.}
            node_name: {type: [string, "null"]}
            message: {type: [string, "null"]}
            rollback_of: {type: [integer, "null"], format: int64, description: The revision whose content was restored.}
            signatures: {$ref: "#/components/schemas/Signatures", description: "Absent if the revision is not signed, as are the next three."}
            counter: {type: integer, format: int64, minimum: 0}
            expires: {type: [string, "null"], format: date-time}
            cluster: {$ref: "#/components/schemas/Hash", description: The id of the cluster in the statement.}
            stages: {type: string, description: Their sizes.}
            state: {type: string, enum: [running, paused, halted]}
            cause: {type: [string, "null"], description: Of a halt.}
            settle_s: {type: integer, format: int64, minimum: 0}
            offered: {type: boolean, description: The followers of this node should apply it.}
        refused:
          type: [object, "null"]
          description: The newest revision of the cluster, or else the current one, if this node refuses it because of `trust.publishers`.
          required: [revision, reason]
          properties:
            revision: {type: integer, format: int64, minimum: 1}
            reason: {type: string}
            attempt: {type: integer, format: int64, minimum: 1}
            counter: {type: integer, format: int64, minimum: 0, description: Of its signature; 0 if it has none.}
        replicas: {type: integer, format: int64, minimum: 0, description: Online members that keep this revision.}
        replicas_wanted: {type: integer, format: int64, minimum: 0}
        holders:
          type: array
          description: The members that keep this revision.
          items:
            type: object
            required: [node, online]
            properties:
              node: {$ref: "#/components/schemas/NodeId"}
              online: {type: boolean}
        replicated: {type: boolean, description: "After a publication or rollback: another permanent member has the content."}
        confirmed: {type: boolean, description: "From `getConfiguration`: the Raft leader has confirmed that this is the current revision. Otherwise it may be older than one that the client has seen."}
        changed: {type: boolean, description: "After a publication or rollback: the request has created the revision."}
        followers:
          type: object
          description: In the list, the number of followers in each state.
          required: [applied, failed, pending, offline]
          properties:
            applied: {type: integer, format: int64, minimum: 0}
            failed: {type: integer, format: int64, minimum: 0}
            pending: {type: integer, format: int64, minimum: 0}
            pending_once: {type: integer, format: int64, minimum: 0, description: "Of the pending followers, those that exit after each run."}
            offline: {type: integer, format: int64, minimum: 0}
    FollowerHealth:
      type: [string, "null"]
      enum: [none, unknown, up, down, null]
      description: "The result of a follower's latest health check. `none`: it has no check. `null`: it has not reported a result."
    Release:
      type: [object, "null"]
      description: The record of one delivery of a hash. `id` and `hash` together identify it.
      required: [id, hash, state, stages, settle_s, tolerate, watch, heartbeat]
      properties:
        id: {type: integer, format: int64, minimum: 1, description: "For a configuration, the number of its newest revision."}
        hash: {$ref: "#/components/schemas/Hash"}
        state:
          type: string
          enum: [none, running, paused, halted, waiting, completed]
          description: "As the leader has recorded it. `waiting`: complete, except for offline hosts. `none`: no state is recorded."
        stages: {type: [string, "null"], description: Their sizes.}
        settle_s: {type: integer, format: int64, minimum: 0}
        tolerate: {type: string, description: A number or percentage of hosts.}
        watch: {type: boolean, description: Followers with this content must keep checking their health.}
        heartbeat: {type: boolean, description: They must also report each check.}
        cause: {type: string, description: Why the release has halted. Absent in other states.}
    Follower:
      type: object
      required: [node, node_name, online, path, once, state, revision, failed_revision, error, reported]
      properties:
        node: {$ref: "#/components/schemas/NodeId"}
        node_name: {type: [string, "null"]}
        online: {type: boolean, description: The node is online. The follower itself may have stopped.}
        path: {type: string}
        once: {type: boolean, description: "The follower exits after each run, so it stays `pending` until its next one."}
        state: {type: string, enum: [applied, failed, pending, offline], description: "With regard to the current revision. `offline` is `pending` on a node that is offline."}
        revision: {type: [integer, "null"], format: int64, description: The revision that is at the path.}
        failed_revision: {type: [integer, "null"], format: int64}
        forgotten: {type: boolean, description: "The follower was forgotten and has reported again, so no wait for the newest revision counts it."}
        hash: {type: [string, "null"], description: "Of the content at a follower's path, even if it has not settled."}
        health: {$ref: "#/components/schemas/FollowerHealth"}
        trial: {type: boolean, description: The follower is still testing that content.}
        stopped: {type: boolean, description: "The follower has exited, or has been disconnected from its node for 15 seconds."}
        outdated: {type: boolean, description: The follower runs an older version of Firn than its node.}
        refused: {type: boolean, description: The follower or its node does not trust the revision that failed.}
        error: {type: [string, "null"]}
        reported: {$ref: "#/components/schemas/Time"}
    Tag:
      type: object
      required: [name, hash, format]
      properties:
        name: {$ref: "#/components/schemas/TagName", readOnly: true}
        hash: {$ref: "#/components/schemas/Hash"}
        format: {$ref: "#/components/schemas/Format"}
    TagWrite:
      type: object
      required: [hash]
      properties:
        hash: {$ref: "#/components/schemas/Hash"}
        format: {$ref: "#/components/schemas/Format"}
    TransferStart:
      type: object
      additionalProperties: false
      properties:
        ticket: {type: string, maxLength: 8192, description: A blob ticket of any iroh version.}
        hash: {$ref: "#/components/schemas/Hash"}
        peers:
          type: array
          maxItems: 32
          description: "`id@ip:port`; or `id` alone for a connected peer."
          items: {type: string}
        format: {$ref: "#/components/schemas/Format"}
        tag: {$ref: "#/components/schemas/TagName"}
        name: {type: string, minLength: 1, maxLength: 255, pattern: "^[^/]+$", description: "The file name that is stored with the download. The default is the name in the ticket, or the name that a member reports."}
        keep:
          type: string
          enum: [collection, cache]
          description: |
            If absent, each blob is stored independently. `collection`: the files belong to
            their collection, are not listed among the blobs, and are deleted with the
            collection. `cache`: like `collection`, and the collection or blob is a cached file,
            which the node evicts when it needs space unless `tag` is set.
        priority: {$ref: "#/components/schemas/Priority"}
        max_bps: {type: integer, format: int64, minimum: 0, description: "Speed limit of this transfer in bytes per second; 0: none."}
        deadline_s: {type: number, minimum: 0.001, maximum: 31622400, description: "Seconds after which an incomplete transfer becomes `failed`."}
        ranges:
          type: array
          maxItems: 64
          description: "Byte ranges of a raw blob to fetch first: `[begin, end]`, without the byte at `end`."
          items: {type: array, minItems: 2, maxItems: 2, items: {type: integer, format: int64, minimum: 0}}
        base:
          $ref: "#/components/schemas/Hash"
          description: |
            An older version of a raw blob. Each 4 KiB block that it has at any multiple of
            4 KiB is copied from that version, and only the others are fetched. This needs a
            peer that runs Firn; without one, or if this node does not have the older version,
            everything is fetched.
        automatic_base: {type: boolean, default: false, description: "The client has chosen `base`, not its user. As with a base that the node chooses, only a peer that may read the base can make the node search it for shifted data."}
      oneOf:
        - {required: [ticket], properties: {hash: false, format: false}, additionalProperties: true}
        - {required: [hash]}
    TransferPatch:
      type: object
      properties:
        state: {type: string, enum: [paused, running, queued, completed, failed, cancelled], description: "`running` or `queued`: put a paused transfer back into the queue, or start the next attempt now. An ended transfer accepts only its own state and values."}
        priority: {$ref: "#/components/schemas/Priority"}
        max_bps: {type: integer, format: int64, minimum: 0, description: "Speed limit in bytes per second; 0: none."}
        position: {type: [integer, "null"], minimum: 1, maximum: 1000000, description: Position in the queue. Transfers of higher priority remain ahead.}
    DocName:
      type: string
      maxLength: 255
      description: "UTF-8, at most 255 bytes, no control characters, no slash, not 64 hex digits."
    DocCapability: {type: string, enum: [read, write]}
    DocCreate:
      type: object
      additionalProperties: false
      properties:
        name: {$ref: "#/components/schemas/DocName", description: "Absent or empty: the document has no name; use its id."}
    DocJoin:
      type: object
      additionalProperties: false
      required: [ticket]
      properties:
        ticket: {type: string, maxLength: 8192, description: "A document ticket of Firn or stock iroh; it begins with `doc`."}
        name: {$ref: "#/components/schemas/DocName", description: "Name on this node. Absent: the current name stays, if there is one."}
    DocShare:
      type: object
      additionalProperties: false
      required: [mode]
      properties:
        mode: {$ref: "#/components/schemas/DocCapability"}
        expires_s: {type: integer, minimum: 1, maximum: 315360000, description: "Lifetime of the share in seconds. The default is 604800. On a node that has neither a member list nor an explicit access rule, the share lasts by default until it is revoked."}
        format: {type: string, enum: [iroh-0.35, iroh-0.94], default: iroh-0.35, description: "Release of iroh that will read the ticket. From 0.94 on iroh finds the addresses only in its own format. Firn reads both."}
    Doc:
      type: object
      required: [id, name, capability, shareable, shared, entries, bytes, missing, peers, syncing, created, last_sync]
      properties:
        id: {type: string, pattern: "^[0-9a-f]{64}$", description: Public key of the document.}
        name: {type: [string, "null"], description: Name on this node.}
        capability: {$ref: "#/components/schemas/DocCapability", description: What this node may do with the document.}
        shareable: {type: [string, "null"], enum: [read, write, null], description: "The widest mode in which this node shares the document, or null if it refuses every share."}
        shared: {type: boolean, description: The document belongs to the cluster and cannot be deleted.}
        entries: {type: integer, format: int64, minimum: 0, description: "Number of entries with a value. Entries of two authors for one key count twice."}
        bytes: {$ref: "#/components/schemas/Bytes", description: Total size of the values of these entries.}
        keys: {type: [integer, "null"], format: int64, minimum: 0, description: "Number of keys with a value. Null if the document has several authors and more than 10,000 entries, including tombstones; `entries` is an upper bound."}
        value_bytes: {type: [integer, "null"], format: int64, minimum: 0, description: Total size of the current values. Null if `keys` is null.}
        missing: {type: integer, format: int64, minimum: 0, description: Number of values that match the policy but have not been fetched yet.}
        peers: {type: integer, format: int64, minimum: 0, description: Number of nodes that are notified of changes at once.}
        syncing: {type: integer, format: int64, minimum: 0, description: Number of running syncs.}
        created: {$ref: "#/components/schemas/Time"}
        last_sync: {type: [string, "null"], format: date-time}
    DocEntry:
      type: object
      description: "Contains `key`, or `key_b64` if the key is not UTF-8 or contains a zero byte."
      required: [author, hash, size, timestamp, held]
      properties:
        key: {type: string}
        key_b64: {$ref: "#/components/schemas/Base64Url"}
        author: {$ref: "#/components/schemas/AuthorId"}
        hash: {$ref: "#/components/schemas/Hash", description: "Hash of the value, which is also a blob."}
        size: {$ref: "#/components/schemas/Bytes"}
        timestamp: {$ref: "#/components/schemas/Time", description: "Time of writing by the clock of its author, in microseconds."}
        held: {type: boolean, description: The value is on this node.}
        etag: {type: string, description: "With `history`: the `ETag` of the value, for `If-Match`."}
        value: {type: string, description: "With `values`, if the value is UTF-8 without a zero byte."}
        value_b64: {$ref: "#/components/schemas/Base64Url", description: "With `values`, for other bytes."}
        value_omitted:
          type: string
          enum: [too_large, missing]
          description: "With `values`: the value exceeds 16 KiB, or this node has no intact copy. `getDocValue` returns it."
    DocEvent:
      type: object
      description: Data of `insert_local` and `insert_remote`.
      required: [author, hash, size, timestamp, peer]
      properties:
        key: {type: string}
        key_b64: {$ref: "#/components/schemas/Base64Url"}
        author: {$ref: "#/components/schemas/AuthorId"}
        hash: {$ref: "#/components/schemas/Hash"}
        size: {$ref: "#/components/schemas/Bytes"}
        timestamp: {$ref: "#/components/schemas/Time"}
        peer: {oneOf: [{type: "null"}, {$ref: "#/components/schemas/NodeId"}]}
    DocWritten:
      type: object
      required: [lines, written, deleted, failed, errors]
      properties:
        lines: {type: integer, format: int64, minimum: 0, description: "Number of processed lines, including empty ones."}
        written: {type: integer, format: int64, minimum: 0}
        deleted: {type: integer, format: int64, minimum: 0}
        failed: {type: integer, format: int64, minimum: 0}
        errors:
          type: array
          maxItems: 100
          items: {$ref: "#/components/schemas/DocLineError"}
    DocLineError:
      type: object
      required: [line, code, detail]
      properties:
        line: {type: integer, format: int64, minimum: 1}
        code: {$ref: "#/components/schemas/ProblemCode"}
        detail: {type: string}
    DocKeyName:
      type: object
      description: Contains either `key` or `key_b64`.
      properties:
        key: {type: string}
        key_b64: {$ref: "#/components/schemas/Base64Url"}
    DocSyncStart:
      type: object
      additionalProperties: false
      properties:
        peer: {type: string, description: "`id@ip:port`; or `id` alone for a known peer. Absent: all peers that are known to have the document."}
    DocSyncPeer:
      type: object
      required: [peer, neighbor, syncing, syncs, failed, rounds, entries_in, entries_out, bytes_in, bytes_out, conflicts, refused, last, last_ok, last_took_ms, lag_ms, error]
      properties:
        peer: {$ref: "#/components/schemas/NodeId"}
        neighbor: {type: boolean, description: The peer is notified of changes at once.}
        syncing: {type: boolean}
        syncs: {type: integer, format: int64, minimum: 0, description: "Number of syncs, including failed ones."}
        failed: {type: integer, format: int64, minimum: 0}
        rounds: {type: integer, format: int64, minimum: 0, description: Number of messages from the peer.}
        entries_in: {type: integer, format: int64, minimum: 0}
        entries_out: {type: integer, format: int64, minimum: 0}
        bytes_in: {$ref: "#/components/schemas/Bytes"}
        bytes_out: {$ref: "#/components/schemas/Bytes"}
        conflicts: {type: integer, format: int64, minimum: 0, description: Number of entries from the peer that were older than a local entry of the same author. Conflicts between different authors are not counted.}
        refused: {type: integer, format: int64, minimum: 0, description: Number of forged or malformed entries from the peer.}
        last: {type: [string, "null"], format: date-time}
        last_ok: {type: [string, "null"], format: date-time}
        last_took_ms: {type: integer, format: int64, minimum: 0}
        lag_ms: {type: number, minimum: 0, description: "Time from a write on the peer to its arrival on this node, for the latest entry that the peer pushed."}
        error: {type: [string, "null"], description: "Error of the latest sync, or of the running sync if the peer is not responding."}
    DocPolicy:
      type: object
      additionalProperties: false
      required: [fetch]
      properties:
        fetch: {type: string, enum: [everything, nothing]}
        except:
          type: array
          maxItems: 32
          description: "Exceptions from `everything` or `nothing`. Their keys have at most 1024 bytes in total."
          items: {$ref: "#/components/schemas/DocPolicyRule"}
    DocPolicyRule:
      type: object
      additionalProperties: false
      minProperties: 1
      maxProperties: 1
      description: One key, or all keys that begin with a prefix.
      properties:
        key: {type: string}
        key_b64: {$ref: "#/components/schemas/Base64Url"}
        prefix: {type: string}
        prefix_b64: {$ref: "#/components/schemas/Base64Url"}
    Base64Url: {type: string, pattern: "^[A-Za-z0-9_-]*$", description: Any bytes as base64url without padding.}
    AuthorId: {type: string, pattern: "^[0-9a-f]{64}$", description: Public key of an author.}
    AuthorSecret: {type: string, pattern: "^[0-9a-f]{64}$"}
    AuthorAdd:
      type: object
      additionalProperties: false
      properties:
        secret: {$ref: "#/components/schemas/AuthorSecret", description: "Secret of an author of another node. Absent: create a new author."}
    Author:
      type: object
      required: [id, default]
      properties:
        id: {$ref: "#/components/schemas/AuthorId"}
        default: {type: boolean, description: This author is used if a request names none.}
        secret: {$ref: "#/components/schemas/AuthorSecret", description: Only if requested.}
    Priority: {type: string, enum: [low, normal, high, critical], default: normal}
    TransferState: {type: string, enum: [queued, running, paused, completed, failed, cancelled]}
    Failure:
      type: object
      required: [code, detail]
      properties:
        code: {type: string, description: "Stable name, for example `not_found`, `timeout`, `unreachable`, `auth`, `mismatch`, `no_space`."}
        detail: {type: string, description: "Human-readable description, which names the peer."}
        relay_only: {type: boolean, description: "No direct address of the peer responds, and its iroh relay has failed or is not allowed."}
        relay_error: {type: string, description: "With `relay_only`: the cause, as a sentence for people."}
    Source:
      type: object
      required: [peer, state, bytes, rate_bps, error]
      properties:
        peer: {$ref: "#/components/schemas/NodeId"}
        state: {type: string, enum: [idle, connecting, active, done, failed]}
        bytes: {$ref: "#/components/schemas/Bytes"}
        rate_bps: {type: integer, format: int64, minimum: 0, description: Bytes per second.}
        error: {oneOf: [{type: "null"}, {$ref: "#/components/schemas/Failure"}]}
    FileImport:
      type: object
      additionalProperties: false
      required: [url]
      properties:
        url: {type: string, maxLength: 8191, description: "An http or https URL. Its credentials and query are used only for the download."}
        checksum: {type: string, description: "Of the file as it is downloaded: `sha256:HEX`, `sha512:HEX`, or the URL of a sums file."}
        keyring: {type: string, writeOnly: true, description: "Binary OpenPGP public keys in base64. `checksum` must be the URL of a sums file that these keys have signed."}
        unpack: {type: boolean, default: false, description: "Decompress the file."}
        convert: {type: string, enum: [raw], description: "Unpack the file, extract its disk, and convert that with `qemu-img`."}
        member: {type: string, minLength: 1, maxLength: 1023, description: "Unpack the file, and extract this path from the archive."}
        headers: {type: object, writeOnly: true, additionalProperties: {type: string}, description: "Request headers, such as `Authorization`. They are sent only to the host of `url`, and are never shown."}
        priority: {$ref: "#/components/schemas/Priority"}
        max_bps: {type: integer, format: int64, minimum: 0, description: "Speed limit in bytes per second; 0: none."}
        deadline_s: {type: number, minimum: 0.001, maximum: 31622400, description: The import fails if it is not complete after this time.}
        name: {type: string, description: "File name. The default is taken from the URL."}
        keep: {type: string, enum: [cache], description: "Store the result as a cached file, to which `PUT /api/v1/files/{name}?hash=` can give a name. Excludes `tag`."}
        tag: {$ref: "#/components/schemas/TagName"}
    ImageImport:
      type: object
      additionalProperties: false
      required: [url]
      properties:
        url: {type: string, maxLength: 8191, description: "An http or https URL, or `oci://REGISTRY/REPOSITORY:TAG` or `…@sha256:HEX` (`oci+http://` without TLS). Its credentials and query are used only for the download. An OCI reference excludes `checksum` and `unpack: false`."}
        checksum: {type: string, description: "Of the file as it is downloaded: `sha256:HEX`, `sha512:HEX`, or the URL of a sums file."}
        keyring: {type: string, writeOnly: true, description: "Binary OpenPGP public keys in base64. `checksum` must be the URL of a sums file that these keys have signed."}
        unpack: {type: boolean, default: true, description: "Decompress the file, and extract the only disk of an archive. An archive with several disks, or none, is kept."}
        convert: {type: string, enum: [raw], description: "Unpack the file, extract its disk, and convert that with `qemu-img`."}
        member: {type: string, minLength: 1, maxLength: 1023, description: "Unpack the file, and extract this path from the archive."}
        headers: {type: object, writeOnly: true, additionalProperties: {type: string}, description: "Request headers, such as `Authorization`. They are sent only to the host of `url`, and are never shown."}
        priority: {$ref: "#/components/schemas/Priority"}
        max_bps: {type: integer, format: int64, minimum: 0, description: "Speed limit in bytes per second; 0: none."}
        deadline_s: {type: number, minimum: 0.001, maximum: 31622400, description: The import fails if it is not complete after this time.}
        format: {type: string, enum: [raw, qcow2, vmdk, vhdx, iso], description: The import fails if the result has another format.}
        publish: {type: boolean, default: true, description: "`false`: only download and validate the file, so that the caller can sign the `hash` of the transfer. The node trusts no other member's download."}
        hash: {$ref: "#/components/schemas/Hash", description: The import fails if the result has another hash. An earlier download with `publish` set to `false` is reused.}
        signature: {type: string, description: A minisign signature file for the statement of the version. Requires `hash`.}
        replicas: {oneOf: [{type: integer, minimum: 1, maximum: 1000}, {type: string, enum: [all, auto]}], description: As in `putImagePlacement`.}
        os: {type: [string, "null"], maxLength: 64}
        arch: {type: [string, "null"], maxLength: 64, description: "Also chooses the platform from an OCI index. The default for that choice is the node's architecture."}
        description: {type: [string, "null"], maxLength: 1000}
        labels: {type: [object, "null"], additionalProperties: {type: [string, "null"]}}
    Import:
      type: object
      description: |
        Before the phase `fetching`, the transfer's `hash` is all zeros, and its `size` and
        `bytes_done` describe the file at the origin.
      required: [url, image, checksum, etag, phase, waiting_for, bytes_unpacked]
      properties:
        url: {type: string, description: Without credentials and query.}
        image: {type: [string, "null"], description: "`NAME:VERSION`; null for a plain file."}
        checksum: {type: [string, "null"], description: "The expected checksum, or else the SHA-256 of the complete download."}
        etag: {type: [string, "null"]}
        phase: {type: [string, "null"], enum: [preparing, waiting, downloading, unpacking, converting, fetching, publishing, null], description: Null unless the transfer is running.}
        waiting_for: {oneOf: [{type: "null"}, {$ref: "#/components/schemas/NodeId"}], description: The member that is downloading the file.}
        bytes_unpacked: {$ref: "#/components/schemas/Bytes", description: Downloaded bytes that have been processed.}
        note: {type: [string, "null"], description: "A message that names the file that was chosen from an archive or an artifact, the dropped files, the disks of an archive that was kept, or the other entries of an index, or warns of a download without a length and a checksum. It is not kept across a restart."}
    Transfer:
      type: object
      required: [id, hash, format, state, size, bytes_done, bytes_fetched, rate_bps, sources, tag, name, keep, error, created, started, ended, direction, priority, position, max_bps, deadline, attempts, next_attempt, requests, base, bytes_copied, bytes_wire, saved_zeros, saved_compression, remaining_s]
      properties:
        id: {$ref: "#/components/schemas/TransferId", readOnly: true}
        hash: {$ref: "#/components/schemas/Hash", readOnly: true}
        format: {$ref: "#/components/schemas/Format", readOnly: true}
        state: {$ref: "#/components/schemas/TransferState"}
        size: {type: [integer, "null"], format: int64, minimum: 0, description: Null while unknown., readOnly: true}
        bytes_done: {$ref: "#/components/schemas/Bytes", description: "Verified bytes on this node, from any source.", readOnly: true}
        bytes_fetched: {$ref: "#/components/schemas/Bytes", description: "Content bytes fetched by this transfer, including zeros and before compression.", readOnly: true}
        rate_bps: {type: integer, format: int64, minimum: 0, description: "Fetched bytes per second, after the savings by zeros and compression.", readOnly: true}
        sources: {type: array, items: {$ref: "#/components/schemas/Source"}, readOnly: true}
        tag: {oneOf: [{type: "null"}, {$ref: "#/components/schemas/TagName"}], readOnly: true}
        name: {type: [string, "null"], description: Name of the file on this node or on another member of the cluster., readOnly: true}
        keep: {type: [string, "null"], enum: [collection, cache, null], description: The value given when the transfer was started., readOnly: true}
        error: {oneOf: [{type: "null"}, {$ref: "#/components/schemas/Failure"}], description: "Why the transfer failed; while `next_attempt` is set, why the last attempt failed.", readOnly: true}
        direction: {const: download, readOnly: true}
        request_id: {type: [string, "null"], readOnly: true, description: "The request that started the transfer; null if the node started it."}
        bottleneck: {oneOf: [{type: "null"}, {$ref: "#/components/schemas/Bottleneck"}], description: "Null if the transfer is paused or has ended, and while the measurements show no single cause.", readOnly: true}
        part_of: {$ref: "#/components/schemas/PartOf", description: Present only in lists., readOnly: true}
        configuration: {type: string, description: "The configuration of which the content is a revision. Present only in lists, and only if the caller may read it.", readOnly: true}
        folder_size: {type: integer, format: int64, minimum: 0, description: "The total size of the files of a completed collection. In `size`, identical files count once. Present only in lists, and only while the node has the collection.", readOnly: true}
        import: {oneOf: [{type: "null"}, {$ref: "#/components/schemas/Import"}], description: Null unless the transfer is an import from a URL., readOnly: true}
        priority: {$ref: "#/components/schemas/Priority"}
        position: {type: [integer, "null"], format: int64, minimum: 1, description: Position in the queue; null if the transfer is not queued.}
        max_bps: {type: integer, format: int64, minimum: 0, description: "Speed limit in bytes per second; 0: none."}
        deadline: {type: [string, "null"], format: date-time, readOnly: true}
        attempts: {type: integer, format: int64, minimum: 0, description: Number of attempts since the last one that received data., readOnly: true}
        next_attempt: {type: [string, "null"], format: date-time, readOnly: true}
        requests: {type: integer, format: int64, minimum: 0, description: Number of open requests to its sources., readOnly: true}
        base: {oneOf: [{type: "null"}, {$ref: "#/components/schemas/Hash"}], description: "The value given when the transfer was started. The default is the nearest local version of an image, the newest local file with the same name or tag, or a previous revision of a configuration. The bases of a collection's files are not reported.", readOnly: true}
        bytes_copied: {$ref: "#/components/schemas/Bytes", description: "Bytes copied from older versions; `bytes_fetched` does not contain them.", readOnly: true}
        bytes_wire: {$ref: "#/components/schemas/Bytes", description: "Bytes received from peers: `bytes_fetched` minus `saved_zeros` and `saved_compression`, plus hashes, block lists and discarded data. Packet headers are not counted.", readOnly: true}
        saved_zeros: {$ref: "#/components/schemas/Bytes", description: "The part of `bytes_fetched` that consists of zeros and was not sent.", readOnly: true}
        saved_compression: {$ref: "#/components/schemas/Bytes", description: "The number of bytes by which compression reduced the rest of `bytes_fetched`.", readOnly: true}
        space_needed: {type: [integer, "null"], format: int64, minimum: 0, description: "Estimated bytes that the complete blob takes on disk, without holes. Null for a hash sequence, and while the node has no estimate.", readOnly: true}
        expected_size: {type: [integer, "null"], format: int64, minimum: 0, description: "An estimate of the total size without holes, for use while `size` is null: what the ticket claims, or else the size of an unfinished collection's only file. It is not kept across a restart.", readOnly: true}
        children: {type: [integer, "null"], format: int64, minimum: 0, description: "Number of blobs that a hash sequence lists, including repeated ones. A folder has one for each file, and one for the names. Null for other formats, and while the list is unknown. After a restart, it is null until the transfer runs again.", readOnly: true}
        children_done: {type: [integer, "null"], format: int64, minimum: 0, description: "The `children` that are complete on this node; a measure of progress while `size` is null. It never decreases, and is null whenever `children` is.", readOnly: true}
        remaining_s: {type: [integer, "null"], format: int64, minimum: 0, description: "Estimated seconds until the transfer is complete; null if no estimate is possible.", readOnly: true}
        created: {$ref: "#/components/schemas/Time", readOnly: true}
        started: {type: [string, "null"], format: date-time, readOnly: true}
        ended: {type: [string, "null"], format: date-time, readOnly: true}
    Bottleneck:
      type: object
      description: What has limited a transfer for most of the last three seconds.
      required: [kind, summary, peer, other_sources, relay, limit, link]
      properties:
        kind:
          type: string
          description: "`upload_limit`, `peer_disk` and `peer_queue` are reported by `peer`. `origin` is the web server of an import. For `queue`, see the transfer's `position`."
          enum: [download_limit, upload_limit, link, relay, disk, peer_disk, queue, peer_queue, no_source, origin]
        summary: {type: string, description: "The cause in words, without figures, such as `limited by elm's upload limit`."}
        peer: {$ref: "#/components/schemas/BottleneckNode", description: "The source that delivers most, if the cause lies there or on the path to it."}
        other_sources: {type: integer, format: int64, minimum: 0, description: Number of sources that are sending besides `peer`.}
        relay: {$ref: "#/components/schemas/BottleneckNode", description: The first node of a relayed path.}
        limit:
          type: [object, "null"]
          description: For `download_limit` and `upload_limit`.
          required: [scope, bytes_per_s]
          properties:
            scope: {type: string, enum: [node, schedule, slow_mode, peer, priority, transfer]}
            bytes_per_s: {type: integer, format: int64, minimum: 1}
        link:
          type: [object, "null"]
          description: For `link` and `relay`.
          required: [rtt_ms, loss]
          properties:
            rtt_ms: {type: number, minimum: 0, description: The lowest round-trip time of the connection.}
            loss: {type: number, minimum: 0, maximum: 1, description: The share of the source's packets that were lost in about the last ten seconds.}
    BottleneckNode:
      type: [object, "null"]
      required: [id, name]
      properties:
        id: {$ref: "#/components/schemas/NodeId"}
        name: {type: [string, "null"]}
    Upload:
      type: object
      description: A blob that a peer fetches from this node, with any number of requests.
      required: [id, direction, hash, name, peer, state, bytes, rate_bps, started, ended]
      properties:
        id: {type: string, pattern: "^[0-9a-f]{6}-[0-9]{1,20}$", description: Valid until the daemon restarts.}
        direction: {const: upload}
        part_of: {$ref: "#/components/schemas/PartOf", description: Present only in lists.}
        hash: {$ref: "#/components/schemas/Hash"}
        name: {type: [string, "null"], description: Name of the file.}
        peer: {$ref: "#/components/schemas/NodeId"}
        state: {type: string, enum: [running, completed], description: "`completed`: the peer has requested nothing for five seconds."}
        bytes: {$ref: "#/components/schemas/Bytes", description: "Number of content bytes sent, including holes and before compression."}
        rate_bps: {type: integer, format: int64, minimum: 0, description: Bytes per second.}
        started: {$ref: "#/components/schemas/Time"}
        ended: {type: [string, "null"], format: date-time}
    TransferStats:
      type: object
      required: [totals, rates, peers, seconds, minutes]
      properties:
        counts:
          type: object
          description: The number of downloads in each state that is not final.
          required: [queued, running, paused]
          properties:
            queued: {type: integer, format: int64, minimum: 0}
            running: {type: integer, format: int64, minimum: 0}
            paused: {type: integer, format: int64, minimum: 0}
        totals:
          type: object
          required: [in, out]
          properties:
            in: {$ref: "#/components/schemas/Bytes"}
            out: {$ref: "#/components/schemas/Bytes"}
        rates:
          type: object
          required: [in_bps, out_bps]
          properties:
            in_bps: {type: integer, format: int64, minimum: 0, description: Bytes per second.}
            out_bps: {type: integer, format: int64, minimum: 0, description: Bytes per second.}
        peers:
          type: array
          maxItems: 256
          description: Peers with the most bytes first.
          items:
            type: object
            required: [id, in, out, in_bps, out_bps]
            properties:
              id: {$ref: "#/components/schemas/NodeId"}
              in: {$ref: "#/components/schemas/Bytes"}
              out: {$ref: "#/components/schemas/Bytes"}
              in_bps: {type: integer, format: int64, minimum: 0, description: Bytes per second.}
              out_bps: {type: integer, format: int64, minimum: 0, description: Bytes per second.}
        seconds: {$ref: "#/components/schemas/Points", description: "The last two minutes, at most 120 points."}
        minutes: {$ref: "#/components/schemas/Points", description: "The last day, at most 1440 points."}
    Points:
      type: object
      description: |
        Bytes in each completed step, oldest first. Shortly after startup there are fewer
        points.
      required: [from, step_s, in, out]
      properties:
        from: {$ref: "#/components/schemas/Time", description: Start of the first step.}
        step_s: {type: integer, format: int64, minimum: 1, description: Seconds.}
        in: {type: array, maxItems: 1440, items: {$ref: "#/components/schemas/Bytes"}}
        out: {type: array, maxItems: 1440, items: {$ref: "#/components/schemas/Bytes"}}
    ResumableUpload:
      type: object
      required: [id, size, offset, expires, creator, own, query, metadata, result]
      properties:
        id: {type: string, pattern: "^[0-9a-f]{32}$"}
        size: {$ref: "#/components/schemas/Bytes"}
        offset: {$ref: "#/components/schemas/Bytes"}
        expires: {$ref: "#/components/schemas/Time"}
        creator: {type: string, description: "`local`, or `token`, `user` or `member` and the name of the login."}
        own: {type: boolean, description: The caller created the upload.}
        query: {type: string, description: "The parameters, including those from the metadata."}
        metadata: {type: string, description: "`Upload-Metadata` as it was given."}
        result:
          description: The response that a plain upload of the blob or image would have received; null until then.
          type: [object, "null"]
    Problem:
      type: object
      required: [type, title, status, detail, code, hint, instance, request_id, retryable]
      properties:
        type: {type: string, format: uri, description: "`urn:firn:problem:` followed by the code."}
        title: {type: string}
        status: {type: integer, minimum: 400, maximum: 599}
        detail: {type: string}
        code: {$ref: "#/components/schemas/ProblemCode"}
        hint: {type: string, description: A suggested solution for REST clients.}
        instance: {type: string, format: uri}
        request_id: {type: string}
        retryable: {type: boolean, description: The same request may succeed later.}
        pointer: {type: string, description: "JSON pointer into the body, or `?name` of the query."}
        unknown: {type: boolean, description: "For `invalid_request`: this version does not know the field or parameter at `pointer`."}
        scope: {type: string, description: "The required scope, for `scope_missing`."}
        has_rules: {type: boolean, description: "For `scope_missing`: the rules of the login, which limit it to certain names, do not cover the request."}
        relay_error: {type: string, description: "For `peer_timeout` and `peer_unreachable`: why an iroh relay has failed or is not allowed, as a sentence for people."}
        clone: {type: boolean, description: "For `peer_is_self`: another node uses the key of this node."}
        keys:
          type: array
          maxItems: 20
          deprecated: true
          description: No problem has this field.
          items: {$ref: "#/components/schemas/DocKeyName"}
        file: {$ref: "#/components/schemas/FileEntry", description: "The current version, for `foreign_file`, `copies_refused` and `copies_pending`."}
        copies: {type: integer, format: int64, minimum: 0, description: "The confirmed copies, for `copies_refused` and `copies_pending`."}
        key: {type: string, description: The key of the failed condition of a transaction.}
        revision: {type: integer, format: int64, description: "The current revision of `key`, or 0 if it does not exist."}
        transfer: {$ref: "#/components/schemas/Transfer", description: The transfer that the request waited for.}
        placement: {$ref: "#/components/schemas/Placement", description: The placement that the request waited for.}
        rollout: {$ref: "#/components/schemas/Rollout", description: "For `rollout_failed`, and for `wait_timeout` of a rollout."}
        configuration: {$ref: "#/components/schemas/Configuration", description: "The published revision, for `config_unreplicated`."}
        refused: {type: object, description: "As in `Configuration`, for `config_not_found`.", properties: {revision: {type: integer, format: int64}, reason: {type: string}, attempt: {type: integer, format: int64}, counter: {type: integer, format: int64}}}
        delivery: {type: object, description: "With `refused`, from `getConfiguration`: the members `staged`, `release`, `refused`, `attempt`, `confirmed`, `instance`, `fallbacks`, `epoch` and `sequence` of `Configuration`."}
        version: {type: string, description: "The version that the channel points at, for `channel_moved` and `no_previous_version`."}
        loss: {$ref: "#/components/schemas/Drain", description: "The loss report, for `cluster_not_drained`, and for `wait_timeout` of a drain."}
        removed: {type: boolean, description: "For `cluster_not_found` of a removal or a drain: the node with this id was a member, and has left or was removed."}
        statement: {type: string, description: "The text that the node expected to be signed, for `signature_rejected`."}
        nodes: {type: array, maxItems: 16, description: "Ids, for `node_ambiguous`.", items: {$ref: "#/components/schemas/NodeId"}}
        hash: {$ref: "#/components/schemas/Hash", description: "Hash of the file, for `file_missing`."}
        lines: {type: integer, format: int64, minimum: 0, description: This member and the following ones report the progress of a bulk write.}
        written: {type: integer, format: int64, minimum: 0}
        deleted: {type: integer, format: int64, minimum: 0}
        failed: {type: integer, format: int64, minimum: 0}
        errors: {type: array, maxItems: 100, items: {$ref: "#/components/schemas/DocLineError"}}
    FileProblem:
      type: object
      description: A `Problem` in which `deleted` is a flag.
      required: [type, title, status, detail, code, hint, instance, request_id, retryable]
      properties:
        type: {type: string, format: uri}
        title: {type: string}
        status: {type: integer, minimum: 400, maximum: 599}
        detail: {type: string}
        code: {$ref: "#/components/schemas/ProblemCode"}
        hint: {type: string}
        instance: {type: string, format: uri}
        request_id: {type: string}
        retryable: {type: boolean}
        deleted: {type: boolean, description: "For `file_not_found`: the name, or a name above it, has been deleted."}
    ProblemCode:
      type: string
      enum:
        - bad_request
        - invalid_request
        - partial_upload
        - invalid_hash
        - invalid_ticket
        - invalid_address
        - invalid_peer_id
        - peer_is_self
        - invalid_doc_ticket
        - doc_value_empty
        - token_required
        - login_failed
        - too_many_failures
        - no_password
        - page_header_missing
        - owner_required
        - user_not_found
        - scope_missing
        - cluster_refused
        - cluster_ephemeral
        - cluster_consumer
        - cluster_access
        - cluster_majority
        - cluster_not_drained
        - login_ends_here
        - cannot_listen
        - setting_refused
        - no_cluster
        - config_not_found
        - config_limit
        - config_in_use
        - config_followed
        - config_unavailable
        - config_unreplicated
        - rollout_not_found
        - rollout_refused
        - rollout_failed
        - kv_not_found
        - kv_no_majority
        - kv_unknown
        - kv_full
        - kv_has_majority
        - kv_newer_keys
        - kv_recovery_unknown
        - only_here
        - peer_banned
        - peer_denied
        - doc_read_only
        - origin_not_allowed
        - host_not_allowed
        - wrong_node
        - route_not_found
        - blob_not_found
        - collection_not_found
        - file_not_found
        - foreign_file
        - folder_conflict
        - wrong_owner
        - list_unavailable
        - file_clock
        - file_unavailable
        - copies_refused
        - copies_pending
        - service_not_found
        - token_not_found
        - cluster_not_found
        - ticket_not_found
        - node_not_found
        - tag_not_found
        - transfer_not_found
        - peer_not_found
        - doc_not_found
        - doc_key_not_found
        - author_not_found
        - asset_not_found
        - method_not_allowed
        - image_not_found
        - image_exists
        - image_word_taken
        - image_promoted
        - image_changes
        - image_needs_cluster
        - channel_unresolved
        - channel_moved
        - no_previous_version
        - overlay_not_found
        - too_many_overlays
        - tag_reserved
        - last_replica
        - image_refused
        - import_refused
        - signature_rejected
        - blob_tagged
        - blob_partial
        - file_missing
        - unsafe_entries
        - blob_busy
        - name_moved
        - range_not_held
        - bandwidth_test_runs
        - transfer_ended
        - transfer_cancelled
        - transfer_failed
        - wait_timeout
        - peer_not_connected
        - token_name_taken
        - cluster_exists
        - cluster_secret
        - node_ambiguous
        - doc_name_taken
        - doc_shared
        - doc_not_shareable
        - doc_sync_refused
        - doc_clock
        - too_many_docs
        - upload_not_found
        - upload_conflict
        - upload_version
        - too_many_uploads
        - condition_unsupported
        - precondition_failed
        - too_large
        - uri_too_long
        - unsupported_media_type
        - range_not_satisfiable
        - hash_mismatch
        - digest_mismatch
        - peer_wrong_identity
        - doc_lines_failed
        - peer_refused
        - headers_too_large
        - blob_damaged
        - database_damaged
        - internal
        - fetch_failed
        - node_refused
        - too_busy
        - p2p_stopped
        - p2p_disabled
        - p2p_not_listening
        - p2p_cannot_start
        - shutting_down
        - fetch_timeout
        - node_unreachable
        - not_delivered
        - outcome_unknown
        - timeout
        - peer_unreachable
        - peer_timeout
        - doc_value_missing
        - no_space
        - storage_failed
