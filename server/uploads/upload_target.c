#include "server/uploads/upload_target.h"

void upload_target_apply(const struct upload_target *target,
                         struct store_add *add)
{
    if (target->name_len > 0)
        (void)!store_add_name(add, target->name, target->name_len);
    if (target->keep != STORE_KEEP)
        store_add_keep(add, target->keep);
}

void upload_target_finish(const struct upload_target *target,
                          struct store_add *add, store_added_fn *done,
                          void *arg)
{
    upload_target_apply(target, add);
    store_add_finish(add, target->has_expected ? &target->expected : NULL,
                     target->tag[0] != '\0' ? target->tag : NULL, done, arg);
}
