/* Suggest the version that follows the latest version of an image. */
#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "cli/cmd/images/images.h"

/* Returns whether `text` begins with `form`, in which "0" stands for any digit,
 * and no further digit follows. */
static bool has_form(const char *text, const char *form)
{
    for (; *form != '\0'; text++, form++)
        if (*form == '0' ? !isdigit((unsigned char)*text) : *text != *form)
            return false;
    return !isdigit((unsigned char)*text);
}

static void put_today(const char *form, char *out, size_t size)
{
    time_t now = time(NULL);
    struct tm tm;

    if (localtime_r(&now, &tm) == NULL || strftime(out, size, form, &tm) == 0)
        snprintf(out, size, "1");
}

/* Find the last number of a version, skipping digits inside words such as
 * "amd64". Returns the offset of its end, or 0 if there is none. */
static size_t find_number(const char *text, size_t *begin)
{
    size_t end = strlen(text);

    for (; end > 0; end = *begin > 0 ? *begin - 1 : 0) {
        while (end > 0 && !isdigit((unsigned char)text[end - 1]))
            end--;
        *begin = end;
        while (*begin > 0 && isdigit((unsigned char)text[*begin - 1]))
            --*begin;
        if (end > 0 && (*begin <= 1 || strchr(".-+~", text[*begin - 1])))
            break;
    }
    return end;
}

/* Turn "12.3" into "12.4" and "1.9" into "1.10". Returns false if `last` has no
 * number. */
static bool increment_version(const char *last, char out[static IMAGE_REF_SIZE])
{
    size_t begin = 0, end = find_number(last, &begin), i = end;

    snprintf(out, IMAGE_REF_SIZE - 1, "%s", last);
    if (end == 0)
        return false;
    while (i > begin && out[i - 1] == '9')
        out[--i] = '0';
    if (i > begin) {
        out[i - 1]++;
    } else {
        memmove(out + begin + 1, out + begin, strlen(out + begin) + 1);
        out[begin] = '1';
    }
    return true;
}

/* `last` is "" for the first version. A date is followed by today's date. */
static void next_version(const char *last, char out[static IMAGE_REF_SIZE])
{
    bool is_short = has_form(last, "00000000");
    bool is_date = is_short || has_form(last, "0000-00-00");

    put_today(is_short ? "%Y%m%d" : "%Y-%m-%d", out, IMAGE_REF_SIZE);
    if (*last == '\0' || (is_date && strncmp(last, out, strlen(out)) != 0))
        return;
    if (is_date && strcmp(last, out) == 0)
        snprintf(out, IMAGE_REF_SIZE, "%.200s.2", last);
    else if (!increment_version(last, out))
        put_today("%Y-%m-%d", out, IMAGE_REF_SIZE);
}

void image_suggest_version(struct cli *c, const struct image_ref *ref,
                           char out[static IMAGE_REF_SIZE])
{
    json_auto_t *image = NULL;
    path_auto_t p = {0};

    image_path(&p, ref->name, IMAGE_LATEST, "");
    image = api_hint(c, path_text(&p));
    next_version(api_str(image, "version"), out);
}
