/* Generates the table of server/http/response_fields.h.
 *
 *     response_fields OPENAPI.json OUT.c
 *
 * For each PUT and PATCH that takes JSON, the table lists the top-level fields of its own
 * response, and those of the response to GET on the same path. */
#include <jansson.h>
#include <stdio.h>

static json_t *document;

/* Follow references of the form "#/components/KIND/NAME". */
static json_t *resolve(json_t *v)
{
    char kind[64], name[128];
    const char *ref;

    while ((ref = json_string_value(json_object_get(v, "$ref"))) != NULL &&
           sscanf(ref, "#/components/%63[^/]/%127s", kind, name) == 2)
        v = json_object_get(
            json_object_get(json_object_get(document, "components"), kind),
            name);
    return v;
}

/* The JSON schema of a request body or a response; NULL if it has none. */
static json_t *schema_of(json_t *message)
{
    json_t *content = json_object_get(resolve(message), "content");

    return json_object_get(json_object_get(content, "application/json"),
                           "schema");
}

static void collect_fields(json_t *schema, json_t *fields)
{
    static const char *const lists[] = {"allOf", "anyOf", "oneOf"};

    schema = resolve(schema);
    (void)json_object_update(fields, json_object_get(schema, "properties"));
    for (size_t i = 0; i < sizeof lists / sizeof *lists; i++) {
        json_t *list = json_object_get(schema, lists[i]);

        for (size_t j = 0; j < json_array_size(list); j++)
            collect_fields(json_array_get(list, j), fields);
    }
}

static void collect_response(json_t *operation, json_t *fields)
{
    json_t *responses = json_object_get(operation, "responses");

    collect_fields(schema_of(json_object_get(responses, "200")), fields);
    collect_fields(schema_of(json_object_get(responses, "201")), fields);
}

static void write_operation(FILE *out, json_t *path, const char *method)
{
    json_t *operation = json_object_get(path, method), *fields, *v;
    const char *name;

    if (schema_of(json_object_get(operation, "requestBody")) == NULL)
        return;
    fields = json_object();
    collect_response(json_object_get(path, "get"), fields);
    collect_response(operation, fields);
    json_object_foreach(fields, name, v)
    {
        fprintf(out, "    {\"%s\", \"%s\"},\n",
                json_string_value(json_object_get(operation, "operationId")),
                name);
    }
    json_decref(fields);
}

int main(int argc, char **argv)
{
    const char *name;
    json_t *path;
    FILE *out;

    document = argc == 3 ? json_load_file(argv[1], 0, NULL) : NULL;
    out = document != NULL ? fopen(argv[2], "w") : NULL;
    if (out == NULL) {
        fputs("usage: response_fields OPENAPI.json OUT.c\n", stderr);
        return 1;
    }
    fputs("#include \"server/http/response_fields.h\"\n"
          "const struct response_field response_fields[] = {\n",
          out);
    json_object_foreach(json_object_get(document, "paths"), name, path)
    {
        write_operation(out, path, "put");
        write_operation(out, path, "patch");
    }
    fputs("    {0},\n};\n", out);
    json_decref(document);
    return fclose(out) != 0;
}
