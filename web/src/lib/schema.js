// JSON schemas as the API explorer describes them.
import { numberText } from './format.js';

/**
 * A schema after resolveReferences(). Schemas can contain themselves.
 * @typedef {Record<string, any>} Schema
 */
/** @typedef {{ name: string, schema: Schema, isRequired?: boolean }} Member */
/**
 * @typedef {object} Shape one level of a schema
 * @property {string} type such as "array of Transfer or null"
 * @property {string} description Markdown
 * @property {string[]} notes the default, the limits and the rules for fields, as Markdown
 * @property {string[]} values of an enumeration, as JSON
 * @property {Member[]} members the fields of an object or of an array's items, or the alternatives
 */

/**
 * Gives each object that has a `$ref` the fields of its target, and the target's name as `title`.
 * @param {any} document which is changed
 */
export function resolveReferences(document) {
  /** @type {any[]} */
  const references = [];
  /** @param {any} value */
  const collect = (value) => {
    if (typeof value?.$ref === 'string') references.push(value);
    if (value && typeof value === 'object') Object.values(value).forEach(collect);
  };
  /** @type {(value: any) => any} */
  const resolve = (value) => {
    if (!value?.$ref) return value;
    const names = value.$ref.split('/').slice(1);
    delete value.$ref;
    const target = resolve(names.reduce((/** @type {any} */ at, /** @type {string} */ name) => at?.[name], document));
    return Object.assign(value, { ...target, title: names.at(-1), ...value });
  };
  collect(document);
  references.forEach(resolve);
}

/** @type {(schema: Schema) => Schema[]} */
const alternativesOf = (schema) => schema.oneOf ?? schema.anyOf ?? [];

/** Merges the parts of `allOf`, and turns "X or null" into X with a second type. @type {(schema: Schema) => Schema} */
function merged({ allOf = [], ...schema }) {
  const alternatives = alternativesOf(schema);
  const others = alternatives.filter((it) => it.type !== 'null');
  if (alternatives.length === 2 && others.length === 1)
    return { ...merged(others[0]), ...schema, oneOf: [], isNullable: true };
  return [...allOf.map(merged), schema].reduce((all, part) => ({
    ...all, ...part,
    ...all.properties && { properties: { ...all.properties, ...part.properties } },
    ...all.required && { required: [...all.required, ...part.required ?? []] },
  }));
}

/** @type {(schema: Schema) => string} */
function typeOf(given) {
  const schema = merged(given);
  const { type, title, items, additionalProperties: rest } = schema;
  const types = type ? [type].flat().map((name) => {
    if (name === 'array') return `array of ${typeOf(items ?? {})}`;
    if (name !== 'object') return schema.format === 'binary' ? 'bytes' : name;
    return !schema.properties && typeof rest === 'object' ? `map of ${typeOf(rest)}` : title ?? name;
  }) : alternativesOf(schema).map(typeOf);
  if (!types.length) types.push(schema.enum || 'const' in schema ? typeof (schema.const ?? schema.enum[0]) : 'any');
  return [...new Set([...types, ...schema.isNullable ? ['null'] : []])].join(' or ');
}

/** @type {(least: number | undefined, most: number | undefined, unit: string) => string} */
function rangeOf(least, most, unit) {
  if (most === undefined) return least ? `at least ${numberText(least)}${unit}` : '';
  if (least === most) return `exactly ${numberText(most)}${unit}`;
  return `${least === undefined ? 'at most' : `${numberText(least)} to`} ${numberText(most)}${unit}`;
}

/** @type {(schema: Schema) => string[]} */
function notesOf(schema) {
  const choices = alternativesOf(schema).filter((it) => !it.type && it.required);
  return [
    'default' in schema && `default \`${JSON.stringify(schema.default)}\``,
    schema.minimum === 0 && schema.maximum === undefined ? '0 or more' : rangeOf(schema.minimum, schema.maximum, ''),
    rangeOf(schema.minLength, schema.maxLength, ' characters'),
    rangeOf(schema.minItems ?? schema.minProperties, schema.maxItems ?? schema.maxProperties, ' items'),
    !/^(int\d+|double|binary)$/.test(schema.format) && schema.format,
    schema.pattern && `matches \`${schema.pattern}\``,
    choices.length && `needs either ${choices.map((it) => `\`${it.required.join('` and `')}\``).join(' or ')}`,
  ].filter(Boolean);
}

/** A request omits read-only fields, and a response write-only ones. @type {(schema: Schema, isRequest?: boolean) => Shape} */
export function shapeOf(given, isRequest) {
  const schema = merged(given);
  const { properties = {}, required = [], additionalProperties: rest } = schema;
  const element = schema.items ?? (!schema.properties && typeof rest === 'object' && rest);
  const inner = element && shapeOf(element, isRequest);
  const fields = Object.entries(properties)
    .filter(([, field]) => !field[isRequest ? 'readOnly' : 'writeOnly'])
    .map(([name, field]) => ({ name, schema: field, isRequired: required.includes(name) }));
  const alternatives = schema.type ? [] : alternativesOf(schema).map((it) => ({ name: '', schema: it }));
  return {
    type: typeOf(given),
    description: schema.description ?? inner?.description ?? '',
    notes: [...notesOf(schema), ...inner ? inner.notes.map((/** @type {string} */ it) => it.replace(/^(each: )?/, 'each: ')) : []],
    values: inner ? inner.values : (schema.enum ?? ('const' in schema ? [schema.const] : []))
      .map((/** @type {unknown} */ it) => JSON.stringify(it)),
    members: inner ? inner.members : [...fields, ...alternatives],
  };
}

/** A value of the right type, for the user to edit. @type {(schema: Schema) => unknown} */
export function sampleOf(given) {
  const schema = merged(given);
  const [alternative] = alternativesOf(schema);
  if (!schema.type && alternative) return sampleOf(alternative);
  /** @type {Record<string, unknown>} */
  const empty = { string: '', boolean: true, array: [], object: {} };
  return schema.example ?? schema.default ?? schema.enum?.[0] ?? empty[[schema.type].flat()[0]] ?? schema.minimum ?? 0;
}
