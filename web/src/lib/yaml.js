// Checks YAML without building its values. It is a separate chunk, which lib/syntax.js loads on demand.
import { EVENT_ID, getScalarValue, parseEvents, YAMLException } from 'js-yaml';

/**
 * Throws a YAMLException for a syntax error, a repeated key, or an alias without an anchor. The parser
 * alone finds only the first.
 * @param {string} text
 */
export function checkYaml(text) {
  const anchors = new Set();
  /** @type {{ keys?: Set<string>, children: number }[]} the open collections; only a mapping has `keys` */
  const open = [];
  for (const event of parseEvents(text, {})) {
    if (event.type === EVENT_ID.POP) {
      open.pop();
    } else if (event.type === EVENT_ID.DOCUMENT) {
      anchors.clear();
      open.push({ children: 0 });
    } else {
      const parent = open[open.length - 1];
      const isKey = parent.children++ % 2 === 0;
      const anchor = text.slice(event.anchorStart, event.anchorEnd);
      if (event.type === EVENT_ID.ALIAS) {
        if (!anchors.has(anchor)) YAMLException.throwAt(text, event.anchorStart, `unidentified alias "${anchor}"`);
        continue;
      }
      anchors.add(anchor);
      if (event.type !== EVENT_ID.SCALAR) {
        open.push({ keys: event.type === EVENT_ID.MAPPING ? new Set() : undefined, children: 0 });
      } else if (isKey && parent.keys) {
        const key = getScalarValue(text, event);
        if (parent.keys.has(key)) YAMLException.throwAt(text, event.valueStart, 'duplicated mapping key');
        parent.keys.add(key);
      }
    }
  }
}
