/* The current stage of the node's shutdown. The log names the stage if the shutdown is slow.
 *
 * The process has one stage, because only firnd reads it, and firnd runs one node.
 *
 * Thread: any. */
#pragma once

/* `what` is a string literal that completes "waiting for", such as "the store". */
void stop_stage_set(const char *what);
const char *stop_stage_get(void);
