/* A program that embeds a node through libfirn.
 *
 *     embedded_node DATA_DIR [NAME=VALUE]...
 *
 * It prints one line for firn_open(), and one for each command on standard input: "ok RESULT" or
 * "error MESSAGE". The log goes to standard error. The end of the input closes the node. */
#include <stdio.h>
#include <string.h>

#include "lib/firn.h"

static void print_result(const struct firn_error *error, const char *result)
{
    if (error->status == FIRN_OK)
        printf("ok %s\n", result != NULL ? result : "");
    else
        printf("error %s\n", error->text);
    fflush(stdout);
}

static void run_command(struct firn_node *node, const char *line)
{
    struct firn_error error = {FIRN_INVALID, "unknown command"};
    char name[256], key[256], text[256], *ticket = NULL;
    void *value = NULL;

    if (sscanf(line, "ticket %255s", name) == 1)
        firn_ticket(node, name, &ticket, &error);
    else if (sscanf(line, "share %255s", name) == 1)
        firn_doc_share(node, name, 0, &ticket, &error);
    else if (sscanf(line, "join %255s %255s", name, text) == 2)
        firn_doc_join(node, text, name, NULL, &error);
    else if (sscanf(line, "leave %255s", name) == 1)
        firn_doc_leave(node, name, &error);
    else if (sscanf(line, "put %255s %255s %255s", name, key, text) == 3)
        firn_doc_put(node, name, key, text, strlen(text), &error);
    else if (sscanf(line, "get %255s %255s", name, key) == 2)
        firn_doc_get(node, name, key, &value, NULL, &error);
    print_result(&error, ticket != NULL ? ticket : value);
    firn_free(ticket);
    firn_free(value);
}

int main(int argc, char **argv)
{
    struct firn_error error;
    struct firn_node *node;
    char line[1024];

    if (argc < 2)
        return 2;
    firn_log(FIRN_LOG_INFO, NULL, NULL);
    firn_open(argv[1], (const char *const *)argv + 2, &node, &error);
    print_result(&error, node != NULL ? firn_id(node) : NULL);
    while (node != NULL && fgets(line, sizeof line, stdin) != NULL)
        run_command(node, line);
    firn_close(node);
    return 0;
}
