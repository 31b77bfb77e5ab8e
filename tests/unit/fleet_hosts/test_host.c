#include "server/fleet/hosts/host.h"

#include "peers/membership/members.h"
#include "server/fleet/hosts/presence.h"
#include "test.h"

#define LEN(array) (sizeof(array) / sizeof *(array))

#define SELF .own_name = "own", .own_labels = "site=own\n", .is_reachable = true
#define OUT_OF_VIEW .member = &consumer, .is_out_of_view = true
#define REPORT(text) .reported_labels = {(const uint8_t *)(text), sizeof(text)}
#define CATALOGUE(text) .catalogue_labels = (text)

static const struct cluster_member full = {.name = "admitted"};
static const struct cluster_member consumer = {.name = "admitted",
                                               .is_consumer = true};
static const struct presence_entry healthy = {.version = "0.6.0",
                                              .site = "record",
                                              .has_free_bytes = true,
                                              .free_bytes = 100};

TEST(host, name_and_role)
{
    static const struct {
        struct host_sources sources;
        const char *name;
        enum host_role role;
    } cases[] = {
        {{.member = NULL}, "", HOST_UNLISTED},
        {{.announced_name = "new"}, "new", HOST_UNLISTED},
        {{.member = &full}, "admitted", HOST_FULL_MEMBER},
        {{.member = &full, .announced_name = "new"}, "new", HOST_FULL_MEMBER},
        {{.member = &consumer, .announced_name = "new"},
         "admitted",
         HOST_CONSUMER},
        {{SELF, .member = &full}, "own", HOST_FULL_MEMBER},
        {{SELF, .member = &consumer}, "admitted", HOST_CONSUMER},
    };

    for (size_t i = 0; i < LEN(cases); i++) {
        struct host h = host_merge(&cases[i].sources);

        CHECK_STR(h.name, cases[i].name);
        CHECK_EQ_U64(h.role, cases[i].role);
    }
}

TEST(host, presence_and_last_known_version)
{
    static const struct {
        struct host_sources sources;
        enum host_presence presence;
        const char *version;
    } cases[] = {
        {{.member = &full, .is_reachable = true}, HOST_ONLINE, "0.6.0"},
        {{.member = &full}, HOST_OFFLINE, "0.6.0"},
        {{.member = &consumer}, HOST_OFFLINE, "0.6.0"},
        {{OUT_OF_VIEW}, HOST_UNKNOWN, "0.6.0"},
        {{OUT_OF_VIEW, .listing = LEAF_LISTED}, HOST_ONLINE, ""},
        {{OUT_OF_VIEW, .listing = LEAF_NOT_LISTED}, HOST_OFFLINE, ""},
        /* A neighbour may be linked although it reaches no full member. */
        {{OUT_OF_VIEW, .listing = LEAF_NOT_LISTED, .is_reachable = true},
         HOST_ONLINE,
         "0.6.0"},
    };

    for (size_t i = 0; i < LEN(cases); i++) {
        struct host_sources s = cases[i].sources;
        struct host h;

        s.record = &healthy;
        h = host_merge(&s);
        CHECK_EQ_U64(h.presence, cases[i].presence);
        CHECK_STR(h.version, cases[i].version);
    }
}

TEST(host, labels_and_site)
{
    static const struct {
        struct host_sources sources;
        const char *labels, *site;
    } cases[] = {
        /* The order of the sources. */
        {{.member = NULL}, "", ""},
        {{.record = &healthy}, "", "record"},
        {{CATALOGUE(""), .record = &healthy}, "", ""},
        {{CATALOGUE("site=a\n"), .record = &healthy}, "site=a\n", "a"},
        {{CATALOGUE("site=a\n"), REPORT("site=b\n")}, "site=b\n", "b"},
        {{CATALOGUE("site=a\n"), REPORT("")}, "", ""},
        {{SELF, REPORT("site=b\n")}, "site=own\n", "own"},
        /* A consumer's earlier copy of the reports. */
        {{CATALOGUE("k=a\n"), REPORT("k=b\n"), .are_reports_stale = true},
         "k=a\n",
         ""},
        {{CATALOGUE("k=a\n"), REPORT("k=b\n"), .are_reports_stale = true,
          OUT_OF_VIEW},
         "k=b\n",
         ""},
        {{REPORT("k=b\n"), .are_reports_stale = true}, "k=b\n", ""},
        /* Changes that the host has not applied. */
        {{REPORT("site=a\nk=v\n"), .label_changes = "site=b\n"},
         "k=v\nsite=b\n",
         "b"},
        {{CATALOGUE("site=a\nrack=r\n"), .label_changes = "site\n"},
         "rack=r\n",
         "r"},
        {{REPORT("site=a\n"), .label_changes = "sites\n"}, "site=a\n", "a"},
        {{.record = &healthy, .label_changes = "site=b\n"}, "site=b\n", "b"},
        {{.record = &healthy, .label_changes = "site\n"}, "", ""},
        /* Malformed reports. */
        {{REPORT("site=b")}, "", ""},
        {{REPORT("site=\x1b[2J\n")}, "", ""},
        {{REPORT("site=\xff\n")}, "", ""},
        {{.reported_labels = {(const uint8_t *)"k=v\n", 4}}, "", ""},
    };

    for (size_t i = 0; i < LEN(cases); i++) {
        struct host h = host_merge(&cases[i].sources);
        struct buf labels;

        buf_init(&labels, SIZE_MAX);
        CHECK_OK(host_labels(&h, &labels));
        CHECK_STR((const char *)labels.ptr, cases[i].labels);
        CHECK_STR(h.site, cases[i].site);
        buf_clear(&labels);
    }
}

TEST(host, unknown_labels_differ_from_none)
{
    static const struct {
        struct host_sources sources;
        bool has_reported;
    } cases[] = {
        {{.label_changes = "k=v\n"}, false},
        {{REPORT("incomplete")}, false},
        {{REPORT("")}, true},
        {{SELF}, true},
        {{CATALOGUE("")}, true},
    };

    for (size_t i = 0; i < LEN(cases); i++)
        CHECK_EQ_U64(host_merge(&cases[i].sources).has_reported,
                     cases[i].has_reported);
}

TEST(host, storage)
{
    static const struct presence_entry low = {
        .has_free_bytes = true, .free_bytes = 1, .is_almost_full = true};
    static const struct presence_entry no_space = {.has_free_bytes = true,
                                                   .is_almost_full = true};
    static const struct presence_entry stalled = {.has_free_bytes = true,
                                                  .is_stalled = true};
    static const struct {
        struct host_sources sources;
        enum host_storage storage;
    } cases[] = {
        {{.record = NULL}, HOST_STORAGE_UNKNOWN},
        {{.record = &healthy}, HOST_STORAGE_OK},
        {{.record = &low}, HOST_STORAGE_LOW},
        {{.record = &no_space}, HOST_STORAGE_FULL},
        {{.record = &stalled}, HOST_STORAGE_STALLED},
        {{.reports_full_disk = true}, HOST_STORAGE_FULL},
        {{.reports_full_disk = true, .record = &healthy}, HOST_STORAGE_OK},
        {{.reports_full_disk = true, .are_reports_stale = true},
         HOST_STORAGE_UNKNOWN},
    };

    for (size_t i = 0; i < LEN(cases); i++) {
        struct host_sources s = cases[i].sources;

        CHECK_EQ_U64(host_merge(&s).storage,
                     HOST_STORAGE_UNKNOWN); /* offline */
        s.is_reachable = true;
        CHECK_EQ_U64(host_merge(&s).storage, cases[i].storage);
    }
}
