/* The low-level interface of libfuse, in a version that Debian 12 and 13 both provide. */
#pragma once

#define FUSE_USE_VERSION 35
#include <fuse_lowlevel.h>
