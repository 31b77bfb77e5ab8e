// The values that a replicated name may have, given the commands that have written it.

let clock = 0;

/** The next time of the model's logical clock. */
export const tick = () => ++clock;

/** The initial value is null, which means that the name does not exist. */
export class Register {
  #writes = [{ value: null, isCertain: true, replacedAt: Infinity }];

  /** A command that has failed may still take effect, even after a later command. Only resolve()
   * and settle() rule that out. */
  write(value, isAcknowledged) {
    if (isAcknowledged) this.#replace((write) => write.isCertain);
    this.#writes.push({ value, isCertain: isAcknowledged, replacedAt: Infinity });
  }

  /** All nodes have reported `value`, and no command is in progress. */
  resolve(value) {
    const kept = this.#writes.findLast((write) => write.value === value && write.replacedAt === Infinity);
    this.#replace((write) => write !== kept);
    kept.isCertain = true;
  }

  /** No command is in progress, so the next acknowledged one replaces all possible values. */
  settle() {
    for (const write of this.#writes) write.isCertain = true;
  }

  #replace(isReplaced) {
    const now = tick();
    for (const write of this.#writes) if (write.replacedAt === Infinity && isReplaced(write)) write.replacedAt = now;
  }

  /** Any value since `time` may be current again. */
  forget(time = 0) {
    for (const value of this.since(time)) this.write(value, false);
  }

  /** The values that may have been current at `time` or later. */
  since(time) {
    return [...new Set(this.#writes.filter((write) => write.replacedAt > time).map((write) => write.value))];
  }

  /** The value that the latest write has replaced; undefined if that is uncertain, or if nothing changed. */
  get previous() {
    const writes = this.#writes.slice(-2);
    const isKnown = writes.every(({ isCertain }) => isCertain) && this.since(writes[0].replacedAt - 1).length === 2;
    return isKnown && this.possible.length === 1 && writes[0].value !== writes[1].value ? writes[0].value : undefined;
  }

  /** The values that may be current now. */
  get possible() {
    return this.since(clock);
  }
}
