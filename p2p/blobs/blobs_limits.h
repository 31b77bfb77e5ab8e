/* Limits of all that a peer could make grow in `blobs` and `transfers`, and the
 * times after which a peer is given up. */
#pragma once

/* ---- answering ----------------------------------------------------------*/

#define REQUEST_MAX (1u << 20)         /* bytes of one request */
#define REQUESTS_MAX_BYTES (16u << 20) /* of all that are not answered */
#define REQUEST_TIMEOUT_MS 30000       /* from opening the stream to its FIN */
#define SEQ_MAX_PAIRS 65536            /* of a RangeSpecSeq */
#define SPEC_MAX_WIDTHS 65536          /* of a RangeSpec */
#define ANSWERS_MAX_WAITING 1024       /* requests that wait for a place */
#define RATIONS_MAX 256    /* blobs whose getters are remembered: ration.h */
#define OBSERVERS_MAX 1024 /* Observe answers open at once */
#define OBSERVERS_MAX_PER_PEER 16
#define OBSERVE_TICK_MS 100 /* how often changes are looked for */

/* Bytes queued on a stream, beyond which an answer waits; and the run that
 * is checked against the tree before it is sent. */
#define SEND_AHEAD (4u << 20)
#define CHECK_RUN_GROUPS 128        /* 2 MiB */
#define STAGE_SIZE (32u << 10)      /* small pieces sent as one */
#define LOOK_AHEAD 64               /* children looked up before their turn */
#define LOOK_AHEAD_WAITING 16       /* of them, look-ups under way */
#define LOOK_AHEAD_BYTES (1u << 20) /* of them, content in memory */

/* Pages of a mapped blob are given back to the system when they were sent, in
 * steps of so many bytes. Else the process would seem to grow. */
#define PAGES_STEP (8u << 20)

/* An answer ends when its peer takes nothing for so long. */
#define ANSWER_STALL_MS 60000

/* Compressed frames that are kept for other peers: frame_cache.h. */
#define FRAME_CACHE_BYTES (64u << 20)
#define FRAME_CACHE_MS 16000

#define COMPRESSORS_TRIM_MS 2000 /* unused compressors are freed this often */

#define CHAINS_MAX 4 /* responses that keep a compressor with its history */

#define ZERO_MAP_MAX_RANGES 8192 /* runs of zeros that a source reports */

/* Answers with parts of hash trees or block lists at once; each needs up to 1 MiB. */
#define TREE_ANSWERS_MAX 32
#define TREE_ANSWERS_MAX_PER_PEER 8

/* ---- asking -------------------------------------------------------------*/

#define RUNS_PER_WORK 4 /* runs (quic/run.h) that a worker takes at once */
#define RUN_DELAY_MS 4  /* then a run goes that is not full */

/* Bytes received and not yet verified, beyond which senders are slowed down:
 * of one request, and of all together. */
#define RUNS_EAGER (4u << 20)
#define RUNS_EAGER_ALL (32u << 20)

/* After a wrong piece so many more bytes are read, unless the piece hides
 * more than LIES_MAX_HIDDEN. */
#define LIES_MAX_REST (1u << 20)
#define LIES_MAX_HIDDEN (64u << 10)

/* Small blobs on their way into the store, beyond which no more are read. */
#define PUTS_MAX_WAITING 4096

/* Children above LARGE_CHILD are fetched like blobs of their own, in pieces
 * from all sources. Before the first has come a child is taken for
 * CHILD_GUESS bytes, so that the first request is for few. */
#define LARGE_CHILD (4u << 20)
#define CHILD_GUESS (256u << 10)
#define SEQUENCE_MAX_BYTES (32u << 20)   /* a hash sequence to fetch by */
#define COLLECTION_MAX_BYTES (64u << 20) /* of metadata */

#define TRANSFERS_MAX_QUEUED 10000
#define ORDER_MAX_RANGES 16384 /* of units in one request */
#define PROGRESS_TICK_MS 200

/* A source whose connection was lost is dialled again for
 * SOURCE_PATIENCE_MS, at most SOURCE_MAX_RECONNECTS times without progress. */
#define SOURCE_PATIENCE_MS 60000
#define SOURCE_MAX_RECONNECTS 4
#define SOURCE_REDIAL_FIRST_MS 250
#define SOURCE_REDIAL_MAX_MS 4000
#define FIRST_BYTE_TIMEOUT_MS 4000
#define READER_RETRY_MS 4000 /* longest pause while a reader waits */

#define SWARM_SOURCES 8 /* that a blob is fetched from at once */
#define SWARM_HOLDERS 3 /* complete holders that a swarm dials */
#define SWARM_MIN_CHILDREN                                                     \
    16                /* with more, a sequence waits to learn of a swarm */
#define SWARM_DIALS 4 /* at once */
#define DIAL_STAGGER_MS 500  /* then the next source is dialled as well */
#define SWARM_WAIT_MS 4500   /* for a first source, while peers are asked */
#define SWARM_STARVE_MS 4000 /* for sources with a part to get more */

#define SITE_GATEWAYS 12 /* nodes of a site that fetch a blob from outside */
#define PENDING_MAX_RANGES 1024 /* reported in each set of pending groups */

/* For the proof of a size, while another source claims a different one. */
#define CLAIM_PATIENCE_MS 4000

#define HOLDS_MAX_BYTES (256u << 10) /* of one item of an Observe answer */
#define HOLDS_MAX_RANGES 65536       /* in all, of what one source holds */
#define HOLDS_PAUSE_MS 50            /* between two looks at what it holds */

#define SEARCH_EVERY_MS 5000   /* peers are asked who has it so often */
#define SEARCH_LATER_MS 200    /* the first time, with sources given */
#define SEARCH_TIMEOUT_MS 3000 /* for their answers */

/* Before a blob is fetched that has a base: nodes that are dialled at once for its tree,
 * and the bytes that a worker copies in one go: fewer while a reader waits. */
#define BASE_DIALS 4
#define BASE_COPY_STEP (16u << 20)
#define BASE_READ_STEP (2u << 20)
/* Bytes of the tree after which an image can be recognized as rebuilt. */
#define BASE_SAMPLE_BYTES (64u << 10)
/* Files of at most LARGE_CHILD bytes that get a base, in one collection. */
#define MEDIUM_BASES_MAX 64

/* Small blobs, per peer. */
#define SMALLS_MAX_LIES 8     /* wrong blobs until it is given up */
#define SMALLS_MAX_LOSSES 2   /* lost connections without an answer between */
#define SMALLS_MIN_PIECE 2048 /* share of limit_piece() for each request */
#define SMALLS_MAX_TRIES 40   /* of one blob, while the peer is too busy */
#define SMALLS_PAUSE_MS 250   /* between these */
#define SMALLS_PATIENCE_MS 60000  /* for one answer */
#define SMALLS_REDIAL_MAX_MS 8000 /* after dials that have timed out */
#define SMALLS_IDLE_TICKS 20      /* until it is freed */
