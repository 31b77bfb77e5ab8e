#include "server/fleet/release/plan.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "base/units.h"
#include "images/labels.h"

#define COUNT_MAX 1000

static const struct host_count all_hosts = {100, true};

bool host_count_parse(const char *text, struct host_count *out)
{
    char digits[PLAN_STAGES_MAX + 1], *sign;
    uint64_t number;

    if ((size_t)snprintf(digits, sizeof digits, "%s", text) >= sizeof digits)
        return false;
    label_trim(digits);
    sign = strchr(digits, '%');
    if (sign != NULL && sign[1] == '\0')
        *sign = '\0';
    label_trim(digits);
    if (!units_parse_count(digits, &number) ||
        number > (sign != NULL ? 100 : COUNT_MAX))
        return false;
    *out = (struct host_count){(unsigned)number, sign != NULL};
    return true;
}

const char *host_count_format(struct host_count c,
                              char out[static HOST_COUNT_SIZE])
{
    snprintf(out, HOST_COUNT_SIZE, "%u%s", c.number, c.is_percent ? "%" : "");
    return out;
}

size_t host_count_of(struct host_count c, size_t hosts)
{
    return c.is_percent ? hosts * c.number / 100 : c.number;
}

/* `word` is trimmed in place. */
static bool parse_size(char *word, struct stage_size *out)
{
    label_trim(word);
    *out = (struct stage_size){.count = all_hosts};
    if (strchr(word, '=') == NULL)
        return host_count_parse(word, &out->count) && out->count.number > 0;
    snprintf(out->label, sizeof out->label, "%s\n", word);
    return *word != '=';
}

enum err plan_set_stages(struct release_plan *p, const char *stages,
                         struct errmsg *em)
{
    char copy[PLAN_STAGES_MAX + 1], *rest = copy, *word;
    struct stage_size size;
    size_t len = 0;

    if (strlen(stages) > PLAN_STAGES_MAX ||
        !utf8_is_text(stages, strlen(stages))) {
        err_set(em, "the stages must be one line of at most %d bytes",
                PLAN_STAGES_MAX);
        return ERR_INVALID;
    }
    memcpy(copy, stages, strlen(stages) + 1);
    while ((word = strsep(&rest, ",")) != NULL) {
        if (!parse_size(word, &size)) {
            err_set(em,
                    "the stage \"%s\" must be a number of hosts, a percentage "
                    "or a label, as in 1,25%%,100%% or role=canary,100%%",
                    word);
            return ERR_INVALID;
        }
        len += (size_t)snprintf(p->stages + len, sizeof p->stages - len, "%s%s",
                                word, rest != NULL ? "," : "");
    }
    return ERR_OK;
}

bool plan_equal(const struct release_plan *a, const struct release_plan *b)
{
    return strcmp(a->stages, b->stages) == 0 && a->settle_ms == b->settle_ms &&
           a->timeout_ms == b->timeout_ms &&
           a->tolerance.number == b->tolerance.number &&
           a->tolerance.is_percent == b->tolerance.is_percent;
}

struct stage_size plan_stage_size(const struct release_plan *p, unsigned stage)
{
    char copy[sizeof p->stages], *rest = copy;
    struct stage_size size = {0};
    bool is_valid = false;

    memcpy(copy, p->stages, sizeof copy);
    for (; stage > 0 && rest != NULL; stage--)
        is_valid = parse_size(strsep(&rest, ","), &size);
    assert(is_valid);
    if (stage > 0)
        size.label[0] = '\0';
    return size;
}
