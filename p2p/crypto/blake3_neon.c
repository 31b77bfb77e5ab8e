/* Four lanes. A rotation by whole bytes is one permutation, and any other rotation is a
 * shift followed by a shift-and-insert; the portable kernel needs three instructions. */
#include "crypto/blake3_int.h"

#if defined(BLAKE3_WITH_NEON)

#include <arm_neon.h>

#define KERNEL_NAME blake3_kernel_neon
#define KERNEL_LANES 4
#define KERNEL_TARGET

#define BYTES_8 1, 2, 3, 0, 5, 6, 7, 4, 9, 10, 11, 8, 13, 14, 15, 12
#define ROTR_16(x) ((vec)vrev32q_u16((uint16x8_t)(x)))
#define ROTR_8(x) ((vec)vqtbl1q_u8((uint8x16_t)(x), ((uint8x16_t){BYTES_8})))
#define ROTR_12(x) vsriq_n_u32(vshlq_n_u32(x, 20), x, 12)
#define ROTR_7(x) vsriq_n_u32(vshlq_n_u32(x, 25), x, 7)
#define ROTR(x, n) ROTR_##n(x)

#include "crypto/blake3_kernel.inc.h"

#endif
