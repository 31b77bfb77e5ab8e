// Which file of an archive becomes the image. Users' jobs depend on these results: add rows, but change none.
import { execFileSync } from 'node:child_process';
import { mkdirSync, truncateSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

const MIB = 1 << 20;
const SIZES = { empty: 0, small: 65536, descriptor: 4096, large: MIB, odd: MIB + 1, mbr: MIB, efi: MIB };
const HEADS = { descriptor: '# Disk DescriptorFile', efi: 'MZ' };
const texts = (length) => Array.from({ length }, (_, i) => `text-${i}`);

/** Each row has the chosen file, or null if the archive is kept, and the files as PATH or PATH=KIND. */
export const DISK_CHOICES = [
  ['disk.raw', ['disk.raw']],
  ['vm/DISK.IMG', ['README', 'vm/DISK.IMG', 'data=large']],
  ['disk.img.xz', ['README', 'disk.img.xz']],
  ['disk', ['README', 'disk=mbr', 'kernel=efi']],
  ['disk.raw', ['disk.raw', '._disk.raw', 'empty.img=empty', 'disk.vmdk=descriptor']],
  ['rootfs.img', ['rootfs.img', 'vmlinux=odd', 'initrd.img=large']],
  ['disk.raw', ['disk.raw', 'tools.iso=large', 'data.ext4=large']],
  ['disk.img', ['disk.img=large', 'data.ext4']],
  [null, ['a.ext4=large', 'b.xfs']],
  ['install.iso', ['install.iso=mbr', 'README']],
  ['install.iso', ['install.iso', 'vmlinuz=odd']],
  ['seed.img', ['seed.img']],
  ['disk', ['disk=large']],
  [null, ['disk=odd']],
  [null, ['disk=large', 'README']],
  [null, ['boot/efi.img', 'rootfs/etc/issue']],
  ['disk.raw', ['disk.raw', 'a/b/etc/issue']],
  ['disk.raw', ['disk.raw', ...texts(99)]],
  [null, ['disk.raw', ...texts(100)]],

  // 0.4.0 kept or refused these archives.
  ['rootfs.ext4', ['rootfs.ext4=large', 'vmlinuz', 'initrd.img']],
  [null, ['a.raw=large', 'b.img']],
  [null, ['a.iso', 'b.iso=large']],
  ['disk.raw', ['disk.raw', 'seed.img', 'cidata.raw']],
  ['disk.raw', ['disk.raw', 'vmlinuz.img', 'os-initramfs.img']],

  // 0.4.0 chose the second file of these archives.
  ['rootfs.ext4', ['rootfs.ext4=large', 'seed.iso']],
  [null, ['rootfs=large', 'seed.iso']],
  [null, ['rootfs.ext4=large', 'boot.img']],
];

/** Write `files` with distinct contents to `dir`, and return the path of their archive `all.tar`. */
export function packFiles(dir, files) {
  const names = files.map((file) => {
    const [name, kind = 'small'] = file.split('=');
    const [path, head] = [join(dir, name), Buffer.alloc(33_000)];
    head.write(`${HEADS[kind] ?? ''} ${name}`);
    if (kind === 'mbr' || kind === 'efi') head.writeUInt16BE(0x55aa, 510);
    if (name.endsWith('.iso')) head.write('\x01CD001\x01', 32_768);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, head);
    truncateSync(path, SIZES[kind]);
    return name;
  });
  execFileSync('tar', ['cSf', 'all.tar', ...names], { cwd: dir });
  return join(dir, 'all.tar');
}
