// Changes of an interface that break programs written for an earlier version. Each
// function gives a list of sentences, which is empty when there is no such change.
//
// A request that was valid must stay valid: its schema may accept more. An answer must
// keep all of its fields: its schema may gain fields and values.

const METHODS = ['get', 'put', 'post', 'delete', 'patch', 'head'];
const LOWER = ['minimum', 'exclusiveMinimum', 'minLength', 'minItems'];
const UPPER = ['maximum', 'exclusiveMaximum', 'maxLength', 'maxItems'];

const listOf = (x) => (x === undefined ? [] : [].concat(x));
const same = (a, b) => JSON.stringify(a) === JSON.stringify(b);

/** Follows a reference into `doc`. */
function resolve(doc, thing) {
  while (thing?.$ref !== undefined) {
    thing = thing.$ref.slice(2).split('/').reduce((at, name) => at?.[name], doc);
  }
  return thing;
}

/** One schema with the rules of `thing` and of all parts of its `allOf`. */
function merge(doc, thing) {
  const { allOf = [], ...own } = resolve(doc, thing) ?? {};
  return [own, ...allOf.map((part) => merge(doc, part))].reduce((all, part) => ({
    ...part, ...all,
    ...(all.properties || part.properties
      ? { properties: { ...part.properties, ...all.properties } } : {}),
    ...(all.required || part.required
      ? { required: [...new Set([...all.required ?? [], ...part.required ?? []])] }
      : {}),
  }));
}

class Schemas {
  #seen = new Set(); // pairs that were compared: schemas may name themselves

  constructor(old, now, isRequest) {
    Object.assign(this, { old, now, isRequest });
  }

  compare(where, oldSchema, nowSchema) {
    const pair = `${oldSchema?.$ref} ${nowSchema?.$ref}`;
    if (oldSchema?.$ref && nowSchema?.$ref) {
      if (this.#seen.has(pair)) return [];
      this.#seen.add(pair);
    }
    if (oldSchema === undefined) return [];
    if (nowSchema === undefined) return [`${where} is no longer described`];
    const old = merge(this.old, oldSchema);
    const now = merge(this.now, nowSchema);
    if (this.isRequest && same(now, {})) return [];
    return [
      ...this.#types(where, old, now), ...this.#values(where, old, now),
      ...(this.isRequest ? this.#bounds(where, old, now) : []),
      ...this.#fields(where, old, now), ...this.#choices(where, old, now),
      ...(old.items ? this.compare(`${where}[]`, old.items, now.items) : []),
    ];
  }

  #types(where, old, now) {
    const [before, after] = [listOf(old.type), listOf(now.type)];
    const [all, within] = this.isRequest ? [before, after] : [after, before];
    if (within.length === 0) return [];
    const has = (type) => within.includes(type) ||
      (type === 'integer' && within.includes('number'));
    const other = all.length === 0 ? ['any type'] : all.filter((x) => !has(x));
    if (other.length === 0) return [];
    return [this.isRequest ? `${where} no longer takes ${other}`
      : `${where} may now be ${other}`];
  }

  #values(where, old, now) {
    const problems = [];
    const values = (x) => x.enum ?? (x.const === undefined ? undefined : [x.const]);
    const [before, after] = [values(old), values(now)];
    if (this.isRequest && !before && after)
      problems.push(`${where} takes only ${after.join(', ')}`);
    for (const value of (after && before) ?? [])
      if (!after.includes(value)) problems.push(`${where} lost the value ${value}`);
    // These formats choose a type in generated code, and exclude no value that a node accepted.
    const isHint = !old.format && (now.format === 'int64' || (this.isRequest && now.format === 'binary'));
    if (old.format !== now.format && !isHint && !(this.isRequest && !now.format))
      problems.push(`${where} has the format ${now.format}, not ${old.format}`);
    if (old.default !== undefined && !same(old.default, now.default)) {
      problems.push(`${where} is ${JSON.stringify(now.default)} when left out, ` +
        `not ${JSON.stringify(old.default)}`);
    }
    return problems;
  }

  #bounds(where, old, now) {
    const problems = [];
    for (const name of LOWER)
      if (now[name] > (old[name] ?? (name === 'minimum' ? -Infinity : 0)))
        problems.push(`${where} has the ${name} ${now[name]}, not ${old[name]}`);
    for (const name of UPPER)
      if (now[name] < (old[name] ?? Infinity))
        problems.push(`${where} has the ${name} ${now[name]}, not ${old[name]}`);
    if (now.pattern !== undefined && now.pattern !== old.pattern)
      problems.push(`${where} has the pattern ${now.pattern}, not ${old.pattern}`);
    return problems;
  }

  #fields(where, old, now) {
    const problems = [];
    for (const [name, schema] of Object.entries(old.properties ?? {})) {
      const field = `${where}.${name}`;
      const found = now.properties?.[name];
      if (found === undefined) problems.push(`${field} is gone`);
      else problems.push(...this.compare(field, schema, found));
    }
    const [must, did] = this.isRequest ? [now, old] : [old, now];
    for (const name of must.required ?? []) {
      if (did.required?.includes(name)) continue;
      if (!this.isRequest && now.properties?.[name] === undefined) continue;
      problems.push(`${where}.${name} ` +
        (this.isRequest ? 'is required now' : 'is no longer always there'));
    }
    if (this.isRequest && now.additionalProperties === false &&
        old.additionalProperties !== false && old.properties)
      problems.push(`${where} no longer takes other fields`);
    if (typeof old.additionalProperties === 'object') {
      problems.push(...this.compare(`${where}.*`, old.additionalProperties,
        now.additionalProperties));
    }
    return problems;
  }

  /** Each earlier alternative must still be one. */
  #choices(where, old, now) {
    const problems = [];
    for (const kind of ['oneOf', 'anyOf']) {
      for (const [i, choice] of (old[kind] ?? []).entries()) {
        const found = (now[kind] ?? [now]).map((candidate) =>
          new Schemas(this.old, this.now, this.isRequest)
            .compare(`${where} (choice ${i + 1})`, choice, candidate));
        if (!found.some((list) => list.length === 0))
          problems.push(...(found.at(i) ?? found[0]));
      }
    }
    return problems;
  }
}

/** Compare two schemas on their own, as of a request or of an answer. */
export const schemaProblems = (old, now, { isRequest }) =>
  new Schemas({}, {}, isRequest).compare('it', old, now);

function parametersOf(doc, item, operation) {
  const all = [...(item.parameters ?? []), ...(operation.parameters ?? [])]
    .map((parameter) => resolve(doc, parameter));
  return new Map(all.map((p) => [`${p.in} parameter ${p.name}`, p]));
}

function parameterProblems(where, schemas, before, after) {
  const problems = [];
  for (const [name, parameter] of before) {
    const found = after.get(name);
    if (found === undefined) problems.push(`${where}: ${name} is gone`);
    else {
      problems.push(...schemas.compare(`${where}: ${name}`, parameter.schema,
        found.schema));
    }
  }
  for (const [name, { required }] of after)
    if (required && !before.get(name)?.required)
      problems.push(`${where}: ${name} is required now`);
  return problems;
}

function contentProblems(where, schemas, old, now) {
  return Object.entries(old ?? {}).flatMap(([type, { schema }]) => {
    const found = now?.[type];
    return found === undefined ? [`${where}: ${type} is gone`]
      : schemas.compare(where, schema, found.schema);
  });
}

function bodyProblems(where, schemas, old, now) {
  const [before, after] = [resolve(schemas.old, old), resolve(schemas.now, now)];
  if (after?.required && !before?.required)
    return [`${where}: a body is required now`];
  if (before && !after) return [`${where}: the body is gone`];
  return contentProblems(`${where}: body`, schemas, before?.content, after?.content);
}

/** Answers of success. Errors are compared by `code`, in Problem. */
function answerProblems(where, schemas, old, now) {
  return Object.entries(old).flatMap(([status, response]) => {
    if (!/^[123]|default/.test(status)) return [];
    const before = resolve(schemas.old, response);
    const after = resolve(schemas.now, now[status]);
    if (after === undefined) return [`${where}: the answer ${status} is gone`];
    const lost = Object.keys(before.headers ?? {})
      .filter((name) => after.headers?.[name] === undefined)
      .map((name) => `${where}: the header ${name} of ${status} is gone`);
    return [...lost, ...contentProblems(`${where}: answer ${status}`, schemas,
      before.content, after.content)];
  });
}

/** Two OpenAPI documents. */
export function interfaceProblems(old, now) {
  return Object.entries(old.paths).flatMap(([path, item]) =>
    METHODS.filter((method) => item[method]).flatMap((method) => {
      const where = `${method.toUpperCase()} ${path}`;
      const before = item[method];
      const after = now.paths[path]?.[method];
      if (after === undefined) return [`${where} is gone`];
      const requests = new Schemas(old, now, true);
      const answers = new Schemas(old, now, false);
      return [
        ...(before.operationId === after.operationId ? []
          : [`${where} is called ${after.operationId}, not ${before.operationId}`]),
        ...parameterProblems(where, requests, parametersOf(old, item, before),
          parametersOf(now, now.paths[path], after)),
        ...bodyProblems(where, requests, before.requestBody, after.requestBody),
        ...answerProblems(where, answers, before.responses, after.responses),
      ];
    }));
}

/** Two commands as command_line.mjs reads them from the help. */
export function commandProblems(old, now) {
  return Object.entries(old).flatMap(([name, before]) => {
    const after = now[name];
    if (after === undefined) return [`firn ${name} is gone`];
    const problems = [];
    if (after.least > before.least)
      problems.push(`firn ${name} needs ${after.least} arguments, not ${before.least}`);
    if (after.most < before.most)
      problems.push(`firn ${name} takes only ${after.most} arguments`);
    for (const [option, takesValue] of Object.entries(before.options)) {
      if (after.options[option] === undefined)
        problems.push(`firn ${name} ${option} is gone`);
      else if (after.options[option] !== takesValue) {
        problems.push(`firn ${name} ${option} ` +
          (takesValue ? 'takes no value any more' : 'needs a value now'));
      }
    }
    return problems;
  });
}

/** What commands printed: { code, columns, fields: { name: type } } by command. */
export function outputProblems(old, now) {
  return Object.entries(old).flatMap(([name, before]) => {
    const after = now[name];
    if (after === undefined) return [`firn ${name} was not tried`];
    const problems = [];
    if (after.code !== before.code)
      problems.push(`firn ${name} ends with ${after.code}, not ${before.code}`);
    if (after.columns < before.columns)
      problems.push(`firn ${name} prints ${after.columns} columns, not ${before.columns}`);
    for (const [field, type] of Object.entries(before.fields ?? {})) {
      const found = after.fields?.[field];
      if (found === undefined) problems.push(`firn ${name} --json: ${field} is gone`);
      else if (found !== type && found !== 'null' && type !== 'null')
        problems.push(`firn ${name} --json: ${field} is a ${found}, not a ${type}`);
    }
    return problems;
  });
}

/** Two tables of settings: { name: { default, accepts } }. */
export function settingProblems(old, now) {
  return Object.entries(old).flatMap(([name, before]) => {
    const after = now[name];
    if (after === undefined) return [`the setting ${name} is gone`];
    return after.default === before.default ? []
      : [`the setting ${name} is ${after.default} by default, not ${before.default}`];
  });
}
