// A small virtual machine, made by tests/images/guest: it reads scattered pieces
// of its disk, prints a checksum on its console, and powers off.
//
//     guestMissing()              false, or the reason why none can run here
//     scatter({ ... })            what a guest reads: see there
//     expected(path, reads)       the checksums, from the disk's file
//     Guest.start(scope, { ... }) starts qemu; `ended` is its result

import { spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { accessSync, closeSync, openSync, readSync } from 'node:fs';
import { join } from 'node:path';

import { lacking } from './installed.mjs';
import { guard } from './scope.mjs';

export function guestMissing() {
  const reason = lacking('qemu-system-x86_64', 'qemu-img');
  if (reason) return reason;
  try {
    accessSync(join(process.env.GUEST ?? '', 'initrd'));
    return false;
  } catch {
    return 'GUEST must name the folder that tests/images/guest wrote';
  }
}

/** Places on a disk of `size` bytes, the same in each run: `bytes` in all, in
 * pieces of `piece` bytes, for so many readers at the same time. At most some 350
 * pieces: the command line of a kernel has 2 KiB. */
export function scatter({ size, bytes, piece, readers }) {
  const places = Math.floor(size / piece);
  const count = Math.ceil(bytes / piece);
  const seen = new Set();
  for (let x = 1; seen.size < count;) {
    x = (x * 48271) % 2147483647;
    seen.add(x % places);
  }
  const lists = Array.from({ length: readers }, () => []);
  [...seen].forEach((place, i) => lists[i % readers].push(place));
  return { piece, lists, bytes: count * piece };
}

export function expected(path, { piece, lists }) {
  const fd = openSync(path, 'r');
  const buffer = Buffer.alloc(piece);
  const sums = lists.map((list) => {
    const hash = createHash('md5');
    for (const place of list) {
      readSync(fd, buffer, 0, piece, place * piece);
      hash.update(buffer);
    }
    return hash.digest('hex');
  });
  closeSync(fd);
  return sums;
}

/** The arguments of qemu that boot the guest, without those for its disk and console. */
export const guestArguments = (reads) => [
  '-accel', 'tcg', '-m', '256', '-nodefaults', '-no-reboot',
  '-kernel', join(process.env.GUEST, 'kernel'),
  '-initrd', join(process.env.GUEST, 'initrd'),
  // On a busy machine, the kernel's check of the timer can fail, which ends in a panic.
  '-append', `console=ttyS0 quiet panic=-1 no_timer_check read=${reads.piece / 1024} ` +
    `readers=${reads.lists.map((list) => list.join(',')).join('/')}`];

export class Guest {
  #child;
  #heard = new Map(); // line of the console -> when it came
  console = ''; // what the guest wrote
  errors = ''; // what qemu wrote

  /** `disk`: the value of qemu's -drive, without `if`; or `command`: a program
   * that starts qemu with a disk, and its arguments. `ns`: the network namespace
   * to run in. */
  static start(scope, { disk, command, reads, ns }) {
    const guest = new Guest();
    const [program, ...first] = command ??
      ['qemu-system-x86_64', '-drive', `${disk},if=virtio`];
    const args = [...first, '-display', 'none', '-serial', 'stdio', ...guestArguments(reads)];
    const options = { stdio: ['ignore', 'pipe', 'pipe'] };
    const child = ns ? ns.spawn(program, args, options)
      : guard(spawn(program, args, options));
    scope.after(() => child.kill('SIGKILL'));
    child.stdout.on('data', (d) => guest.#hear(String(d)));
    child.stderr.on('data', (d) => { guest.errors += d; });
    guest.#child = child;
    guest.ended = guest.#result();
    return guest;
  }

  #hear(text) {
    this.console += text;
    for (const line of ['it reads', 'has read']) {
      if (!this.#heard.has(line) && this.console.includes(line)) {
        this.#heard.set(line, performance.now());
      }
    }
  }

  /** Waits until the guest reads its disk, and fails if the guest ends first. Like `ended`, this has
   * no deadline of its own: an emulated boot takes minutes on a busy machine. */
  async untilReading() {
    while (!this.#heard.has('it reads')) await Promise.race([once(this.#child.stdout, 'data'), this.ended]);
  }

  get isRunning() {
    return this.#child.exitCode === null && this.#child.signalCode === null;
  }

  /** `seconds` from the start until the guest had read all, `reading` of them
   * since it began to read, and the checksums; an error if it did not read all. */
  async #result() {
    const start = performance.now();
    await once(this.#child, 'close');
    const line = this.console.match(/has read ([0-9a-f ]+)/);
    if (!line || this.console.includes('cannot read')) {
      throw new Error(`the guest did not read all\n${this.console}` +
        this.errors);
    }
    const end = this.#heard.get('has read');
    return {
      seconds: (end - start) / 1000,
      reading: (end - this.#heard.get('it reads')) / 1000,
      sums: line[1].trim().split(' '),
    };
  }
}
