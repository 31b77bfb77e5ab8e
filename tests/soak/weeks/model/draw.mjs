// The random decisions of the model.

import { random as randomOf } from '../../../node/lib/content.mjs';
import { bytesOf, digest } from '../content.mjs';

/** Each step has its own Draw, so a step that turns out differently does not shift the later ones. */
export class Draw {
  /** `path` identifies the step, such as the seed, the round and the step's number. */
  constructor(...path) {
    this.random = randomOf(Number.parseInt(digest(path.join('/')).slice(0, 8), 16));
  }

  chance(probability) {
    return this.random() < probability;
  }

  /** An integer from `min` to `max`, both included. */
  between(min, max) {
    return min + Math.floor(this.random() * (max - min + 1));
  }

  /** undefined if `list` is empty. */
  pick(list) {
    return list[this.between(0, list.length - 1)];
  }

  /** Like pick(), but later items are more likely: an operator mostly works on recent things. */
  recent(list) {
    return list[Math.floor(Math.sqrt(this.random()) * list.length)];
  }

  /** One of `list`, in proportion to its `weight`. */
  weighted(list) {
    let left = this.random() * list.reduce((sum, { weight }) => sum + weight, 0);
    return list.find(({ weight }) => (left -= weight) < 0);
  }

  shuffled(list) {
    return list.map((item) => [this.random(), item]).sort(([a], [b]) => a - b).map(([, item]) => item);
  }

  bytes(size) {
    return bytesOf(this.random, size);
  }
}
