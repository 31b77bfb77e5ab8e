/* The fields that a client may send back with PUT or PATCH, because it has received them from the
 * same path. openapi/response_fields.c generates the table from the OpenAPI document.
 *
 * Thread: any; constant. */
#pragma once

struct response_field {
    const char *operation; /* operationId; NULL ends the table */
    const char *name;
};

extern const struct response_field response_fields[];
