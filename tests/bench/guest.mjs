// The arguments with which qemu boots an image of ./make-images.

import { execFileSync } from 'node:child_process';
import { join } from 'node:path';

import { tempDir } from '../node/lib/scope.mjs';

export const BOOT_MS = 600_000;
export const MACHINE = ['-accel', 'tcg', '-m', '512', '-nodefaults', '-no-reboot', '-display', 'none', '-serial', 'stdio'];

/** The images have no boot loader, so qemu gets the kernel from the source file. Returns qemu's arguments. */
export function extractKernel(scope, rawFile) {
  const [kernel, initrd] = ['vmlinuz', 'initrd.img'].map((name) => join(tempDir(scope), name));
  const debugfs = (request) => String(execFileSync('debugfs', ['-R', request, rawFile], { stdio: 'pipe' }));
  const [, release] = debugfs('ls /boot').match(/vmlinuz-(\S+)/);
  debugfs(`dump /boot/vmlinuz-${release} ${kernel}`);
  debugfs(`dump /boot/initrd.img-${release} ${initrd}`);
  return ['-kernel', kernel, '-initrd', initrd];
}
