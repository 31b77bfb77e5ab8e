/* This file computes the cost of losing each site. Offline members count too. */
#include <stdlib.h>
#include <string.h>

#include "images/copies.h"
#include "raft/consensus.h"
#include "server/daemon.h"
#include "server/findings/findings.h"
#include "server/fleet/configurations/configs.h"
#include "server/fleet/hosts/hosts.h"
#include "server/fleet/kv/kv.h"
#include "server/fleet/modules.h"
#include "server/http/json.h"

#define NAMED_MAX 3
#define NO_SITE SIZE_MAX

/* Content whose replicas are all in one site. */
struct site_content {
    size_t count;
    json_t *names; /* of the first NAMED_MAX */
};

struct site_loss {
    struct slice name; /* borrowed from the view of hosts */
    size_t members, voters;
    struct site_content images, configs;
};

struct site_census {
    struct survey *survey;
    struct site_loss *sites;
    size_t len, voters;
    size_t *site_of; /* for each node of the roster: an index, or NO_SITE */
};

static void group_members(struct site_census *c, struct hosts *hosts)
{
    const struct roster *r = &c->survey->roster;

    for (size_t node = 0; node < r->len; node++) {
        struct host h = hosts_get(hosts, &r->nodes[node].id);
        struct slice name = {0};
        size_t i = 0;

        name.ptr =
            (const uint8_t *)host_find_label(&h, PLACEMENT_SITE, &name.len);
        c->site_of[node] = NO_SITE;
        if (name.ptr == NULL || name.len == 0)
            continue;
        while (i < c->len && slice_compare(c->sites[i].name, name) != 0)
            i++;
        if (i == c->len)
            c->sites[c->len++] =
                (struct site_loss){.name = name,
                                   .images.names = json_array(),
                                   .configs.names = json_array()};
        c->sites[i].members++;
        c->site_of[node] = i;
    }
}

/* The site that has all these nodes of the roster, or NULL. */
static struct site_loss *find_only_site(const struct site_census *c,
                                        const size_t *nodes, size_t len)
{
    size_t site = len > 0 ? c->site_of[nodes[0]] : NO_SITE;

    for (size_t i = 1; i < len; i++)
        if (c->site_of[nodes[i]] != site)
            return NULL;
    return site != NO_SITE ? &c->sites[site] : NULL;
}

/* Returns the number of voters in the cluster. */
static size_t count_voters(struct site_census *c, const struct consensus *raft)
{
    struct node_id voters[CONSENSUS_VOTERS_MAX];
    size_t len = consensus_get_voters(raft, voters);

    for (size_t i = 0; i < len; i++) {
        size_t node = roster_find(&c->survey->roster, &voters[i]);

        if (node != ROSTER_NONE && c->site_of[node] != NO_SITE)
            c->sites[c->site_of[node]].voters++;
    }
    return len;
}

static void count_images(struct site_census *c)
{
    struct survey *s = c->survey;
    const struct image *im;

    for (size_t it = 0; (im = catalogue_next(s->catalogue, &it)) != NULL;) {
        struct site_loss *site;

        (void)survey_holders(s, im);
        site = find_only_site(c, s->holders, s->holders_len);
        if (site != NULL && site->images.count++ < NAMED_MAX)
            site->images.names =
                json_push(site->images.names,
                          json_sprintf("%s:%s", im->name, im->version));
    }
}

/* `holders` has space for each node of the roster. */
static void count_configs(struct site_census *c, const struct configs *configs,
                          size_t *holders)
{
    const struct configuration *of;

    for (size_t it = 0; (of = configs_next(configs, &it)) != NULL;) {
        const struct config_revision *now = config_record_find(&of->record, 0);
        struct site_loss *site;
        size_t len = 0;

        for (size_t i = 0; now != NULL && i < of->holders_len; i++) {
            size_t node = roster_find(&c->survey->roster, &of->holders[i].node);

            if (node != ROSTER_NONE &&
                config_holding_has(&of->holders[i].holding, &now->hash))
                holders[len++] = node;
        }
        site = find_only_site(c, holders, len);
        if (site != NULL && site->configs.count++ < NAMED_MAX)
            site->configs.names =
                json_push(site->configs.names, json_string(of->name));
    }
}

static bool loses_majority(const struct site_loss *s, size_t voters)
{
    return s->voters > 0 && 2 * s->voters >= voters;
}

static json_t *json_content(const struct site_content *content)
{
    return json_pack("{s:o, s:O}", "count", json_u64(content->count), "names",
                     content->names);
}

static json_t *json_site(const struct site_loss *s, size_t voters)
{
    return json_pack(
        "{s:o, s:o, s:o, s:b, s:o, s:o}", "name",
        json_stringn((const char *)s->name.ptr, s->name.len), "members",
        json_u64(s->members), "voters", json_u64(s->voters), "loses_majority",
        (int)loses_majority(s, voters), "lost_images", json_content(&s->images),
        "lost_configs", json_content(&s->configs));
}

/* The caller calls clear_census(), also after the result false, which means out of memory. */
static bool take_census(struct site_census *c, struct daemon *d)
{
    size_t *holders;

    *c = (struct site_census){.survey = copies_survey(d->fleet->copies)};
    survey_nodes(c->survey);
    c->sites = calloc(c->survey->roster.len + 1, sizeof *c->sites);
    c->site_of = calloc(2 * (c->survey->roster.len + 1), sizeof *c->site_of);
    if (c->sites == NULL || c->site_of == NULL)
        return false;
    holders = c->site_of + c->survey->roster.len + 1;
    group_members(c, d->hosts);
    c->voters = count_voters(c, node_kv_consensus(d->fleet->kv));
    if (c->len > 0) {
        count_images(c);
        count_configs(c, d->fleet->configs, holders);
    }
    return true;
}

static void clear_census(struct site_census *c)
{
    for (size_t i = 0; i < c->len; i++) {
        json_decref(c->sites[i].images.names);
        json_decref(c->sites[i].configs.names);
    }
    free(c->site_of);
    free(c->sites);
}

/* Append as in "4 images (a:1, b:1, c:1, ...)", unless the count is 0. */
static void append_lost(struct errmsg *cost, const struct site_content *lost,
                        const char *noun)
{
    if (lost->count == 0)
        return;
    err_append(cost, "%s%zu %s%s (", *cost->text != '\0' ? " and " : "",
               lost->count, noun, lost->count == 1 ? "" : "s");
    for (size_t i = 0; i < json_array_size(lost->names); i++)
        err_append(cost, "%s%s", i > 0 ? ", " : "",
                   json_string_value(json_array_get(lost->names, i)));
    err_append(cost, "%s)", lost->count > NAMED_MAX ? ", ..." : "");
}

void check_sites(struct findings *f)
{
    struct site_census c;
    bool is_spread = take_census(&c, f->stats.job.daemon) && c.len > 1,
         has_cost = false;

    for (const struct site_loss *s = c.sites; is_spread && s < c.sites + c.len;
         s++) {
        struct errmsg name, content = {0};

        err_set(&name, "%.*s", (int)s->name.len, (const char *)s->name.ptr);
        append_lost(&content, &s->images, "image");
        append_lost(&content, &s->configs, "configuration");
        /* One of two sites always has the majority, so that is not a fault. */
        if (loses_majority(s, c.voters) && c.len > 2)
            findings_add(
                f, FINDING_SITE_HAS_MAJORITY, name.text,
                "the loss of the site %s would cost the majority of the voters",
                name.text);
        else if (loses_majority(s, c.voters))
            findings_pass(
                f, "sites",
                "%s has the deciding voters, as is normal with two sites; a "
                "third site would let the majority survive its loss",
                name.text);
        if (*content.text != '\0')
            findings_add(
                f, FINDING_SITE_HAS_ONLY_REPLICAS, name.text,
                "the loss of the site %s would cost all replicas of %s",
                name.text, content.text);
        has_cost |= loses_majority(s, c.voters) || *content.text != '\0';
    }
    if (is_spread && !has_cost)
        findings_pass(
            f, "sites",
            "the majority of the voters, all images and all configurations "
            "survive the loss of any one of the %zu sites",
            c.len);
    clear_census(&c);
}

json_t *sites_describe(struct daemon *d)
{
    struct site_census c;
    json_t *items = take_census(&c, d) ? json_array() : NULL;

    for (size_t i = 0; i < c.len; i++)
        items = json_push(items, json_site(&c.sites[i], c.voters));
    clear_census(&c);
    return items;
}
