#include "base/ca_store.h"

#include <dirent.h>
#include <unistd.h>

#define SYSTEM_DIR "/etc/ssl/certs"

/* The bundle of Debian and Ubuntu is in SYSTEM_DIR; listing it would parse it once more. */
static const char *find_system_file(void)
{
    static const char *const paths[] = {
        "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem", /* RHEL, Fedora */
        "/etc/pki/tls/certs/ca-bundle.crt", /* their older name for it */
        "/etc/ssl/ca-bundle.pem",           /* SUSE */
        "/etc/ssl/cert.pem",                /* Alpine */
    };

    for (size_t i = 0; i < sizeof paths / sizeof *paths; i++)
        if (access(paths[i], R_OK) == 0)
            return paths[i];
    return NULL;
}

/* OpenSSL's package creates the directory, but puts nothing into it. */
static const char *find_system_dir(void)
{
    DIR *dir = opendir(SYSTEM_DIR);
    const struct dirent *entry;
    bool has_file = false;

    if (dir == NULL)
        return NULL;
    while (!has_file && (entry = readdir(dir)) != NULL)
        has_file = entry->d_name[0] != '.';
    closedir(dir);
    return has_file ? SYSTEM_DIR : NULL;
}

struct ca_store ca_store_find(const char *file, const char *dir)
{
    bool has_file = file != NULL && *file != '\0';

    /* A user who names a directory does not also get the system's bundle. */
    if (dir != NULL && *dir != '\0')
        return (struct ca_store){.file = has_file ? file : NULL, .dir = dir};
    return (struct ca_store){.file = has_file ? file : find_system_file(),
                             .dir = find_system_dir()};
}
