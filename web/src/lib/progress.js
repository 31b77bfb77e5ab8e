// The progress of a transfer: in bytes if its size is known, and otherwise in files.
import { count, numberText, percent } from './format.js';

/** An estimated size omits the holes, so the bytes that are compared with it do too. @param {Rest.Transfer} t */
export const doneOf = (t) => t.bytes_done - (t.size == null && t.expected_size ? t.saved_zeros ?? 0 : 0);

/** The size of a folder is known only at the end, but the node may have an estimate. @param {Rest.Transfer} t */
export const totalOf = (t) => t.size ??
  (!t.ended && (t.expected_size ?? 0) > doneOf(t) ? t.expected_size ?? null : null);

/** The first child of a folder is the list of its names. @type {(children?: number | null) => number} */
const filesAmong = (children) => (children ? children - 1 : 0);

/** "4 of 12 files" for a folder of unknown size, and otherwise ''. @param {Rest.Transfer} t */
export const filesText = (t) => (totalOf(t) == null && filesAmong(t.children)
  ? `${numberText(filesAmong(t.children_done))} of ${count(filesAmong(t.children), 'file')}` : '');

/**
 * From 0 to 100, or null if unknown. Without a size it is never 0, because the first file may be most of a folder.
 * @param {Rest.Transfer} t
 */
export const percentDone = (t) => (filesText(t) ? percent(filesAmong(t.children_done), filesAmong(t.children)) || null
  : percent(doneOf(t), totalOf(t)));
