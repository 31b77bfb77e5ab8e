// The operations of openapi.json, the requests that the API explorer makes from its forms, and the
// operations that accept a value of a response.
import { resolveReferences } from './schema.js';
/** @import { CurlOptions } from './curl.js' */
/** @import { Schema } from './schema.js' */

/**
 * @typedef {object} Parameter
 * @property {string} name
 * @property {string} in
 * @property {boolean} isRequired
 * @property {Schema} schema with the description of the parameter
 * @property {string} example
 * @property {string} slot the key of its value. Operations on the same resource share it
 */
/**
 * @typedef {object} Content a body of one media type
 * @property {string} type
 * @property {Schema} schema
 * @property {{ name: string, text: string }[]} examples
 */
/**
 * @typedef {object} Result the response for one or more statuses
 * @property {string[]} statuses
 * @property {string} description
 * @property {Record<string, { description?: string, required?: boolean, schema?: Schema }>} headers
 * @property {Content[]} contents
 */
/**
 * @typedef {object} Operation
 * @property {string} id
 * @property {string} method
 * @property {string} path
 * @property {string[]} tags
 * @property {string} summary
 * @property {string} description
 * @property {Rest.Scope} [scope]
 * @property {boolean} isDestructive
 * @property {Parameter[]} parameters
 * @property {{ description: string, isRequired: boolean, contents: Content[] }} [body]
 * @property {Result[]} results
 */
/** @typedef {{ name: string, title: string, description: string }} Group */
/** @typedef {{ description: string, groups: Group[], operations: Operation[] }} Api */

// ---- the file ---------------------------------------------------------------

/** @param {string} type */
export const isJson = (type) => /[/+]json$/.test(type);

/** @param {unknown} value */
export const jsonText = (value) => JSON.stringify(value, null, 2);

/** @type {(content?: Record<string, any>) => Content[]} */
const contentsOf = (content = {}) => Object.entries(content).map(([type, { schema = {}, example, examples }]) => ({
  type, schema,
  examples: Object.entries(examples ?? (example === undefined ? {} : { example: { value: example } }))
    .map(([name, { summary, value }]) => ({ name: summary ?? name, text: isJson(type) ? jsonText(value) : String(value) })),
}));

/** @type {(parameter: any, id: string, path: string) => Parameter} */
function parameterOf({ name, in: place, required, description, schema, example }, id, path) {
  const resource = name === 'hash' ? name : `${path.split(`{${name}}`)[0]}{${name}}`;
  return {
    name, in: place, isRequired: Boolean(required), example: String(example ?? schema?.example ?? ''),
    schema: { ...schema, description: description ?? schema?.description },
    slot: place === 'path' ? resource : `${id} ${name}`,
  };
}

/** Statuses that refer to the same response share a result. @type {(responses: Record<string, any>) => Result[]} */
function resultsOf(responses) {
  /** @type {Map<string, Result>} */
  const results = new Map();
  for (const [status, { title = status, description, headers = {}, content }] of Object.entries(responses)) {
    const statuses = [...results.get(title)?.statuses ?? [], status];
    results.set(title, { statuses, description, headers, contents: contentsOf(content) });
  }
  return [...results.values()];
}

/** @type {(path: string, method: string, item: any) => Operation} */
function operationOf(path, method, item) {
  const { operationId: id, tags, summary, description = '', security, requestBody: body, ...rest } = item[method];
  return {
    id, method: method.toUpperCase(), path, tags, description,
    summary: summary.replaceAll('`', ''),
    scope: security?.[0]?.token[0],
    isDestructive: rest['x-destructive'] ?? method === 'delete',
    parameters: [...item.parameters ?? [], ...rest.parameters ?? []].map((it) => parameterOf(it, id, path)),
    body: body && { description: body.description ?? '', isRequired: Boolean(body.required), contents: contentsOf(body.content) },
    results: resultsOf(rest.responses),
  };
}

/** Groups and operations have the order of the file's tags. @type {(document: any) => Api} `document` is changed */
export function apiOf(document) {
  resolveReferences(document);
  /** @type {Group[]} */
  const groups = document.tags.map((/** @type {any} */ { name, description, 'x-displayName': title }) =>
    ({ name, description, title: title ?? name[0].toUpperCase() + name.slice(1) }));
  /** @param {Operation} operation */
  const rank = ({ tags }) => groups.findIndex(({ name }) => tags.includes(name));
  const operations = Object.entries(document.paths).flatMap(([path, item]) =>
    Object.keys(item).filter((method) => item[method].operationId).map((method) => operationOf(path, method, item)));
  return { description: document.info.description, groups, operations: operations.sort((a, b) => rank(a) - rank(b)) };
}

/** Whether the operation has each word of `filter`. @type {(operation: Operation, filter: string) => boolean} */
export function matches({ method, path, summary, id, tags }, filter) {
  const text = `${method} ${path} ${summary} ${id} ${tags}`.toLowerCase();
  return filter.toLowerCase().split(/\s+/).every((word) => text.includes(word));
}

// ---- requests ---------------------------------------------------------------

/**
 * @typedef {object} Draft the input of an operation, apart from its parameters
 * @property {string} type the media type of the body; '' without a body
 * @property {boolean} isFile whether the body is `file` or `text`
 * @property {string} text
 * @property {File} [file]
 * @property {string} headers further headers, one in each line
 */
/**
 * @typedef {object} ApiRequest
 * @property {string} method
 * @property {string} path relative to the root of the node, with the query
 * @property {Record<string, string>} headers
 * @property {string | File} [body]
 * @property {string} fault why the request cannot be sent, or ''. The path may then have placeholders
 */

/** The media types that the user can choose for the body. @param {Operation} operation */
export const bodyTypesOf = ({ body }) => body?.contents.flatMap(({ type }) =>
  (type === '*/*' ? ['application/json', 'application/octet-stream', 'text/plain'] : type)) ?? [];

/** The first example of a media type. @type {(operation: Operation, type?: string) => Draft} */
export function draftOf(operation, type = bodyTypesOf(operation)[0] ?? '') {
  const example = operation.body?.contents.find((it) => it.type === type)?.examples[0];
  return { type, isFile: Boolean(type) && !example && !isJson(type), text: example?.text ?? '', headers: '' };
}

/** A required query parameter or header starts with its example. @type {(parameter: Parameter, values: Record<string, string>) => string} */
export const valueOf = ({ slot, isRequired, in: place, example }, values) =>
  values[slot] ?? (isRequired && place !== 'path' ? example : '');

/**
 * A key or path keeps its slashes, unless a client would change it: browsers and curl resolve "." and
 * "..", and `curl -T` appends the file's name to a final slash.
 * @type {(name: string, value: string) => string}
 */
function pathPart(name, value) {
  const segments = value.split('/');
  const keepsSlashes = /^(key|path)$/.test(name) && !segments.some((it) => /^\.{0,2}$/.test(it));
  return (keepsSlashes ? segments : [value]).map(encodeURIComponent).join('/');
}

/** An array is a list with commas, and an object a query of its own. @type {(parameter: Parameter, value: string) => string[][]} */
const queryPairs = ({ name, schema: { type } }, value) => (type === 'object' ? [...new URLSearchParams(value)]
  : (type === 'array' ? value.split(/\s*,\s*/) : [value]).map((it) => [name, it]));

/** @type {(operation: Operation, values: Record<string, string>, draft: Draft) => ApiRequest} */
export function requestOf(operation, values, { type, isFile, text, file, headers: lines }) {
  const faults = [];
  let path = operation.path.slice(1);
  const query = [];
  /** @type {Record<string, string>} */
  const headers = {};
  for (const parameter of operation.parameters) {
    const { name } = parameter;
    const value = valueOf(parameter, values);
    if (!value && parameter.isRequired) faults.push(`Enter a value for “${name}”.`);
    if (parameter.in === 'path') {
      if (/^\.\.?$/.test(value)) faults.push(`A browser cannot send “${value}” in a path.`);
      path = path.replace(`{${name}}`, /^\.{0,2}$/.test(value) ? name.toUpperCase() : pathPart(name, value));
    } else if (value && parameter.in === 'query') {
      query.push(...queryPairs(parameter, value).map((pair) => pair.map(encodeURIComponent).join('=')));
    } else if (value) {
      headers[name] = value;
    }
  }
  const hasBody = type && (isFile || text.trim() || !isJson(type));
  if (hasBody) headers['Content-Type'] = type;
  if (isFile && !file) faults.push('Choose a file.');
  for (const line of lines.split('\n').filter((it) => it.trim())) {
    const [, name, value] = /^\s*([\w-]+):\s*(\S.*)$/.exec(line) ?? [];
    if (name) headers[Object.keys(headers).find((it) => it.toLowerCase() === name.toLowerCase()) ?? name] = value;
    else faults.push('Write each header as “Name: value”.');
  }
  if (/[^ -~]/.test(Object.values(headers).join())) faults.push('A header must be printable ASCII.');
  return {
    method: operation.method, path: query.length ? `${path}?${query.join('&')}` : path, headers,
    body: hasBody ? (isFile ? file : text) : undefined, fault: faults[0] ?? '',
  };
}

/** The JSON in one line, with every digit of its numbers; undefined if `text` is not JSON. @param {string} text */
function compacted(text) {
  try {
    JSON.parse(text);
  } catch {
    return undefined;
  }
  return text.replace(/("(?:[^"\\]|\\.)*")|\s+/g, '$1');
}

/**
 * `isBinary` says whether the response must go to a file; by default, the operation's media types decide.
 * @type {(operation: Operation, request: ApiRequest, isFile: boolean, isBinary?: boolean) => CurlOptions}
 */
export function curlOptionsOf({ results }, { path, headers, body }, isFile, isBinary) {
  const types = results.filter((it) => it.statuses[0] < '300').flatMap((it) => it.contents.map(({ type }) => type));
  const { 'Content-Type': type, ...others } = headers;
  // A digest covers the white space too.
  const json = typeof body === 'string' && type === 'application/json' && !headers['Content-Digest'] ? compacted(body) : undefined;
  const mayRedirect = results.some((it) => it.statuses.includes('307'));
  const isDownload = isBinary ?? (mayRedirect || /[?&]format=(tar|zip)/.test(path) ||
    (types.includes('application/octet-stream') && !types.some(isJson)));
  return {
    headers: json || (isFile && type === 'application/octet-stream') ? others : headers,
    json, mayRedirect, isMultiline: true,
    text: !json && typeof body === 'string' ? body : undefined,
    file: isFile ? /** @type {File | undefined} */ (body)?.name ?? 'FILE' : undefined,
    output: isDownload ? 'response.bin' : undefined,
    showsHeaders: !types.length && !mayRedirect, // such as the Location of a new upload
    isStream: types.some((it) => /event-stream|ndjson|\*/.test(it)),
  };
}

// ---- values of a response ---------------------------------------------------

/**
 * An operation that accepts a value: as the parameter with this `slot`, or else as a field of its body.
 * @typedef {{ operation: Operation, slot?: string }} Use
 */

/** The path below which the objects in a response of `source` are addressed. @type {(operations: Operation[], source: Operation) => string | undefined} */
function collectionOf(operations, { path, method, tags }) {
  const parent = path.replace(/\/[^/]*$/, '');
  const candidates = [path, ...method === 'POST' ? [parent, `/api/v1/${tags[0]}`] : path.endsWith('}') ? [parent] : []];
  return candidates.find((it) => operations.some((other) => other.path.startsWith(`${it}/{`)));
}

/**
 * The operations that accept the field `field` of an object in a response of `source`. Hashes and
 * tickets are valid everywhere, but an id or a name only within its collection.
 * @type {(operations: Operation[], source: Operation, field: string) => Use[]}
 */
export function usesOf(operations, source, field) {
  const collection = collectionOf(operations, source);
  const isGlobal = field === 'hash' || field === 'ticket';
  /** @param {Parameter} parameter */
  const accepts = ({ name, slot, isRequired }) => (isGlobal ? isRequired && name === field
    : slot === `${collection}/{${name}}` && (name === field || (field === 'id' && /^(doc|node)$/.test(name))));
  return operations.filter((it) => it !== source).flatMap((operation) => {
    const slot = operation.parameters.find(accepts)?.slot;
    const isField = isGlobal && operation.body?.contents.some(({ schema }) =>
      schema.properties?.[field] && !schema.properties[field].readOnly);
    return slot || isField ? [{ operation, slot }] : [];
  }).sort((a, b) => Number(Boolean(a.slot)) - Number(Boolean(b.slot))); // the few bodies, such as a transfer, come first
}

/** The example that has the field, with `value` in it. @type {(operation: Operation, field: string, value: string) => Draft} */
export function draftWith(operation, field, value) {
  const content = operation.body?.contents.find(({ type }) => isJson(type));
  const example = content?.examples.map(({ text }) => JSON.parse(text)).find((it) => field in it);
  return { ...draftOf(operation, content?.type), text: jsonText({ ...example, [field]: value }) };
}
