// The dashboard's differences of folders and texts, without a browser.
import assert from 'node:assert/strict';
import { test } from 'node:test';

import { byteString, changesOf, partsOf, rowsOf } from '../../../web/src/lib/diff.js';

test('the rows are bounded', () => {
  const { length } = rowsOf(Array.from({ length: 20_000 }, (_, i) => `+line ${i}`));
  assert.ok(length > 1000 && length < 4000, `${length} rows`);
  for (const line of ['\x01'.repeat(5000), 'x'.repeat(20_000)])
    assert.deepEqual(rowsOf(['@@ -0,0 +1,1 @@', `+${line}`]).map((it) => it.sign), ['@']);
});

test('invisible characters and invalid UTF-8 become escapes', () => {
  const parts = (...bytes) => partsOf(byteString(Buffer.from(...bytes)));
  assert.deepEqual(parts('\tgrüße 😀 \\u{0D}'), ['\tgrüße 😀 \\u{0D}']);
  assert.deepEqual(parts('\ufeffa\u202eb\u00a0c\u3164\r'),
    ['', '\\u{FEFF}', 'a', '\\u{202E}', 'b', '\\u{A0}', 'c', '\\u{3164}', '', '\\u{0D}', '']);
  assert.deepEqual(parts('100%41 '), ['100%41', '\\u{20}', '']);
  assert.deepEqual(parts('gr\xfcn x\r', 'latin1'), ['gr', '\\xFC', 'n x', '\\x0D', '']);
});

test('entries differ by their kind, content, target or mode', () => {
  const file = (path, more) => ({ path, kind: 'file', mode: '0644', hash: 'h', ...more });
  const link = (target) => ({ path: 'link', kind: 'link', target });
  const encoded = (name) => file(undefined, { path_b64: name });
  assert.deepEqual(changesOf(
    [file('same'), file('mode'), file('content'), file('kind'), link('a'), file('gone'), encoded('_w')],
    [file('same'), file('mode', { mode: '0755' }), file('content', { hash: 'i' }), { path: 'kind', kind: 'folder', mode: '0644' },
      link('b'), file('_w'), encoded('_g')]).map((it) => it.path),
  ['/_g', '/_w', '_w', 'content', 'gone', 'kind', 'link', 'mode']);
});
