#pragma once

#include <stddef.h>

/* Files that are part of the program: the page for browsers and the
 * description of the interface. Made by cmake/embed.cmake.
 *
 * Thread: any; constant. */
struct embedded {
    const char *path; /* "/index.html", "/assets/app.js", "/openapi.json" */
    const unsigned char *begin;
    const unsigned char *end;
};

extern const struct embedded embedded_files[];
extern const size_t embedded_files_len;

/* NULL when there is none. */
const struct embedded *embedded_find(const char *path);

/* [http] Reply with an embedded file, or with status 404. */
struct call;
void reply_embedded(struct call *c, const char *path);

/* [http] Reply with the dashboard, or with a placeholder if the build has none. */
void reply_dashboard(struct call *c);
