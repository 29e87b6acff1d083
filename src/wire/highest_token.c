#include "wire/highest_token.h"

#include "leasehold/errors.h"
#include "wire/fields.h"
#include "wire/object.h"

uint64_t highest_token_read(const json_t *object)
{
    const json_t *annotations = fields_get(fields_get(object, "metadata"), "annotations");
    uint64_t token = 0;
    return object_read_decimal(fields_get(annotations, HIGHEST_TOKEN_ANNOTATION), &token) ? token : 0;
}

int highest_token_raise(json_t *object, uint64_t token)
{
    if (token <= highest_token_read(object))
        return 0;
    json_t *metadata = fields_child(object, "metadata");
    json_t *annotations = metadata ? fields_child(metadata, "annotations") : NULL;
    return annotations ? fields_set(annotations, HIGHEST_TOKEN_ANNOTATION, json_sprintf("%" PRIu64, token)) : LEASEHOLD_ERR_MEMORY;
}
