#include "images/image_name.h"

#include <stddef.h>

#include "test.h"

TEST(image_name, versions_sort_in_natural_order)
{
    static const char *const in_order[] = {
        "0.9",      "1",     "1.0~beta2", "1.0-rc1",   "1.0-rc2",
        "1.0",      "1.0-1", "1.9",       "1.10",      "1.10a",
        "2.0alpha", "2.0",   "12.4",      "2026-9-30", "2026-12-24",
    };
    size_t len = sizeof in_order / sizeof *in_order;

    for (size_t i = 0; i < len; i++)
        for (size_t k = 0; k < len; k++) {
            int order = image_version_compare(in_order[i], in_order[k]);

            if ((order < 0) != (i < k) || (order == 0) != (i == k))
                test_fail(__FILE__, __LINE__, "%s and %s: %d", in_order[i],
                          in_order[k], order);
        }
}

TEST(image_name, names_are_validated_and_split)
{
    char name[IMAGE_NAME_SIZE], version[IMAGE_NAME_SIZE];

    CHECK(image_name_is_valid("debian") && image_name_is_valid("12.4-1~x+y_Z"));
    CHECK(!image_name_is_valid("") && !image_name_is_valid("a/b"));
    CHECK(!image_name_is_valid("a b") && !image_name_is_valid(".."));
    CHECK(!image_name_is_valid("caf\xc3\xa9"));
    CHECK(image_name_split("debian:12", name, version));
    CHECK_STR(name, "debian");
    CHECK_STR(version, "12");
    CHECK(image_name_split("debian", name, version));
    CHECK_STR(version, "latest");
    CHECK(!image_name_split(":12", name, version));
    CHECK(!image_name_split("debian:", name, version));
    CHECK(image_version_is_prerelease("2.0-RC1") &&
          !image_version_is_prerelease("2.0"));
}
