# The boot sector of a VM that keeps reading its disk, about 18 times in a second.
#
# Sector 1 + 1024 * N, for N from 0 to 255, must begin with the bytes N and "F". These sectors lie
# further apart than qemu reads ahead, so each one needs a request. For each read, the debug console
# gets "." or, after an error or wrong bytes, "E".
        .code16
        .set BUFFER, 0x8000
        .set CONSOLE, 0xe9

        xor %ax, %ax
        mov %ax, %ds
        mov $('F' << 8), %bx            # the expected bytes; N is in %bl
        sti
read:   hlt                             # until the next tick of the timer
        movzbl %bl, %eax
        shl $10, %eax
        inc %eax
        mov %eax, sector
        mov $request, %si
        mov $0x42, %ah                  # the BIOS reads from the boot drive, which is in %dl
        int $0x13
        mov $'E', %al
        jc report
        cmp BUFFER, %bx
        jne report
        mov $'.', %al
report: out %al, $CONSOLE
        inc %bl
        jmp read

request:
        .word 16, 1, BUFFER, 0          # size of the request, sectors, offset and segment
sector: .quad 0

        .org 510
        .word 0xaa55
