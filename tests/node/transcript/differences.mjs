// The differences between two results of a step. An added field or last column is not a difference.

/**
 * A path names a part of a result, as in `body.items.0.name`. Output is a list of lines, and a line
 * is a JSON object or a list of columns, so `out.0.2` is the third column of the first line.
 * A pattern matches the end of a path, and `*` stands for any part of one name.
 *
 * @typedef {object} Rules
 * @property {string[]} [measured] patterns of values that differ between runs. Their types are compared,
 *   and in a string the text around the numbers
 * @property {string[]} [ignored] patterns of values that only have to exist
 * @property {string[]} [unordered] patterns of lists whose order is unspecified
 * @property {string[]} [growing] patterns of lists that may also gain items
 */

const typeOf = (value) => value === null ? 'null' : Array.isArray(value) ? 'list' : typeof value;
const format = (value) => JSON.stringify(value) ?? 'missing';
const withoutNumbers = (value) => String(value).replace(/-?\d+(\.\d+)?(e-?\d+)?/g, '0');

const matches = (path, patterns = []) => patterns.length > 0 &&
  new RegExp(`\\.(${patterns.join('|').replaceAll('.', '\\.').replaceAll('*', '[^.]*')})$`).test(path);

/** Pair equal items, and report the others. */
function compareItems(before, after, rules, path) {
  const added = [...after];
  const lost = before.filter((item, i) => {
    const index = added.findIndex((other) => differences(item, other, rules, `${path}.${i}`).length === 0);
    if (index >= 0) added.splice(index, 1);
    return index < 0;
  });
  const report = (verb, items) => items.map((item) => `${path.slice(1)} ${verb} ${format(item)}`);
  return [...report('loses', lost), ...matches(path, rules.growing) ? [] : report('gains', added)];
}

/**
 * @param {unknown} before
 * @param {unknown} after
 * @param {Rules} rules
 * @returns {string[]} one line for each difference
 */
export function differences(before, after, rules = {}, path = '') {
  const type = typeOf(before);
  const changed = () => [`${path.slice(1)}: ${format(before)} -> ${format(after)}`];
  if (before === after || (after !== undefined && matches(path, rules.ignored))) return [];
  if (type !== typeOf(after)) return changed();
  if (type !== 'list' && type !== 'object')
    return matches(path, rules.measured) && withoutNumbers(before) === withoutNumbers(after) ? [] : changed();

  // A single value, as in `x=$(firn ...)`, cannot gain a column.
  const isRow = matches(path, ['out.*']) && before.length > 1;
  if (type === 'list' && !isRow &&
      (before.length !== after.length || matches(path, rules.unordered) || matches(path, rules.growing)))
    return compareItems(before, after, rules, path);
  return Object.keys(before).flatMap((name) => differences(before[name], after[name], rules, `${path}.${name}`));
}
