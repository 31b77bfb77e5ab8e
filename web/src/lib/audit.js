// Turns a line of the audit log into a sentence.

import { fromBase64, keyText } from './documents.js';

/**
 * Phrases by action. "$" is the object of the action. Actions that are not listed get a phrase
 * from their name, such as "verify blob".
 */
const phrases = Object.fromEntries(Object.entries({
  'add $': 'addBlob putBlob putBlobVerified addCollection putCollection',
  'add small files': 'addBlobBatch',
  'write the file $': 'putFile',
  'delete the file $': 'deleteFile',
  'start to upload $': 'createUpload createImageUpload',
  'continue an upload': 'continueUpload continueImageUpload',
  'delete an upload': 'deleteUpload deleteImageUpload',
  'delete $': 'deleteBlob',
  'verify $': 'verifyBlob',
  'read $': 'readBlob getBlob readDocument',
  'share $': 'getBlobTicket shareDoc',
  'revoke the share of $': 'withdrawTicket deleteShare',
  'set the tag $': 'putTag',
  'remove the tag $': 'deleteTag',
  'publish the image $': 'putImage putImageDisk',
  'start to import the image $': 'importImage',
  'upload changes for the image $': 'deriveImage',
  'change the image $': 'patchImage',
  'delete the image $': 'deleteImage',
  'delete old versions of $': 'deleteOldImages',
  'change the replicas of $': 'putImagePlacement deleteImagePlacement',
  'set the rollout of $': 'putImageRollout',
  'change the rollout of $': 'patchImageRollout patchConfigRollout',
  'remove the rollout of $': 'deleteImageRollout',
  'publish the configuration $': 'publishConfiguration',
  'roll back the configuration $': 'rollBackConfiguration',
  'delete the configuration $': 'deleteConfiguration',
  'report the state of a follower of $': 'reportFollower',
  'forget a follower of $': 'forgetFollower',
  'register the service $': 'putService',
  'unregister the service $': 'deleteService',
  'call the service $': 'getFromService postToService putToService patchAtService deleteFromService',
  'create a document': 'createDoc',
  'join a document': 'joinDoc',
  'delete the document $': 'deleteDoc',
  'change the document $': 'writeDocEntries putDocPolicy',
  'report the status': 'putNodeStatus',
  'set the key $': 'putKey putDocValue',
  'delete the key $': 'deleteKey deleteDocValue',
  'delete the keys $': 'deleteKeys',
  'change the keys $': 'transactKeys',
  'renew the key $': 'renewKey',
  'change the speed limits': 'patchLimits putSchedules',
  'change shared settings': 'changeSharedSettings',
  'start a transfer': 'startTransfer',
  'start to import a file': 'importFile',
  'change a transfer': 'patchTransfer',
  'cancel a transfer': 'cancelTransfer',
  'connect to a node': 'addPeer',
  'ban $': 'banPeer',
  'unban $': 'unbanPeer',
  'create the cluster': 'newCluster',
  'join the cluster': 'joinCluster',
  'leave the cluster': 'leaveCluster',
  'remove the node $': 'removeMember expireMember',
  'change the labels of $': 'changeMemberLabels',
  'replace the node $': 'replaceMember',
  'demote $': 'demoteMember',
  'drain $': 'startDrain',
  'stop draining $': 'endDrain',
  'create an invitation': 'addInvitation',
  'revoke an invitation': 'deleteInvitation',
  'change who may read': 'setAccess',
  'create the token $': 'addToken',
  'revoke the token $': 'deleteToken',
  'revoke $': 'revokeCredentials',
  'renew $': 'renewCredential',
  'set the password or role of $': 'putUser',
  'remove the user $': 'deleteUser',
  'log in': 'login',
  'log out': 'logout',
  'create a login link': 'addLoginLink',
  'log in with a login link': 'redeemLoginLink',
  'disconnect $': 'deletePeer',
  'ping $': 'pingPeer',
  'test a connection': 'testConnection',
  'test the bandwidth': 'testBandwidth putBandwidthBytes',
  'synchronize the document $': 'syncDoc',
  'add an author': 'addAuthor',
  'read the secret of an author': 'getAuthor',
  'recover the cluster': 'recoverKeys',
  'enable remote access': 'enableRemote',
  'disable remote access': 'disableRemote',
  'start peer-to-peer networking': 'startP2p',
  'stop peer-to-peer networking': 'stopP2p',
}).flatMap(([phrase, actions]) => actions.split(' ').map((action) => [action, phrase])));

/** Phrases for forwarded requests, by method and resource. "$" is the node. @type {Record<string, string>} */
const forwarded = {
  'POST transfers': 'send a file to $', 'PATCH transfers': 'change a transfer on $',
  'DELETE transfers': 'cancel a transfer on $', 'DELETE blobs': 'delete a file on $',
  'PATCH limits': 'change the speed limits of $', 'PUT schedules': 'change the speed limits of $',
};

/** @type {(line: Rest.AuditLine) => string} */
function phraseOf(line) {
  const { action, method, target = '', change = '' } = line;
  if (!action) return 'send a request';
  if (action === 'login' && change) return line.object ? 'change their password' : 'change a password';
  if (action === 'changeSharedSettings' && change) {
    return `${change.includes('=') ? `set ${change.replace(/(?<=^| )\w[^ =]*(?= |$)/g, '$&=(default)')}` : `reset ${change}`} for $`;
  }
  if (change === 'cluster enabled=false') return 'disable remote access for the cluster';
  if (/^cluster( |$)/.test(change)) return `${phraseOf({ ...line, change: change.slice('cluster '.length) })} for the cluster`;
  const [, path, resource] = /^\/api\/v1\/nodes\/[^/]+(\/(?:api\/v1\/)?([^/?]*)[^?]*)/.exec(target) ?? [];
  // A "$" in the path must not be taken for the object, so the node comes first.
  if (path) return forwarded[`${method} ${resource}`] ?? `send $ the request ${method} ${path}`;
  const set = new URLSearchParams(change.replaceAll('+', '%2B').replaceAll(' ', '&'));
  if (set.has('version')) return `point the channel $ to version ${set.get('version')}`;
  if (set.has('preload')) return `preload version ${set.get('preload')} for $`;
  if (set.has('paused') && /^patch\w+Rollout/.test(action)) return `${set.get('paused') === 'true' ? 'pause' : 'resume'} the rollout of $`;
  if (set.has('created_by')) return `revoke the tokens and invitations of ${set.get('created_by')}`;
  if (set.has('new')) return `add the user $ as ${set.get('role')}`;
  if (set.has('role')) return `${set.has('password') ? 'set the password of $ and the role' : 'change the role of $'} to ${set.get('role')}`;
  if (set.has('password')) return 'set the password of $';
  return phrases[action] ?? action.replace(/[A-Z]/g, (c) => ` ${c.toLowerCase()}`).replace(/^(get|list) /, 'read the ');
}

/** @type {Record<string, string>} */
const irregular = {
  set: 'set', reset: 'reset', read: 'read', put: 'put', send: 'sent', leave: 'left', log: 'logged', stop: 'stopped',
  ban: 'banned', unban: 'unbanned', cancel: 'cancelled', verify: 'verified', lose: 'lost',
  forget: 'forgot', write: 'wrote',
};

/** @type {(phrase: string) => string} */
const pastOf = (phrase) => phrase.replace(/^\w+/,
  (verb) => irregular[verb] ?? verb.replace(/e?$/, 'ed'));

/** @type {(line: Rest.AuditLine) => 'refused' | 'failed' | ''} */
export const failureOf = ({ status = 0 }) =>
  ([401, 403, 429].includes(status) ? 'refused' : status >= 400 ? 'failed' : '');

/** @typedef {(id: string) => string} NameOf the name of a node, file or document, or a short id */

/**
 * The names of removed members by id, for the lines that have only the id, such as that of a join.
 * @type {(lines: Rest.AuditLine[]) => Map<string, string>}
 */
export const memberNames = (lines) => new Map(lines.flatMap(({ action = '', target = '', object }) => {
  const id = /^(remove|expire)Member$/.test(action) && /[0-9a-f]{64}/.exec(target)?.[0];
  return id && object ? [/** @type {const} */ ([id, object])] : [];
}));

/** @type {(line: Rest.AuditLine, nameOf: NameOf) => string} */
function actorOf({ by, name, address = '', action, object }, nameOf) {
  if (action === 'login' && object) return object;
  if (by === 'peer') return nameOf(name ?? '');
  if (by === 'member') return `${name || 'A user'} on ${nameOf(address)}`;
  if (name === '(owner)') return 'The owner';
  if (by === 'token') return `Token ${name}`;
  return name || { local: 'A local user', node: 'This node', others: 'Several clients' }[by ?? ''] ||
    'An unknown client';
}

/** A refused request may have any text in place of the key. @type {(encoded: string) => string} */
function decodeKey(encoded) {
  try {
    return keyText({ key: new TextDecoder().decode(fromBase64(encoded)) });
  } catch {
    return encoded;
  }
}

/** @type {(line: Rest.AuditLine, nameOf: NameOf) => string} */
function objectOf({ object, target = '', action = '' }, nameOf) {
  // The node has decoded the target, so a name may contain "?" and "&".
  const [path] = target.split(/\?(?=\w+(?:[=&]|$))/);
  const param = /[?&](?:name|image|tag)=(.*?)(?:&\w+=|$)/.exec(target)?.[1];
  const rest = path.replace(/^\/api\/v1\/(cluster\/|access\/)?[^/]*\/?/, '');
  const [, id, key] = /^([0-9a-f]{64}|[^/]*)(?:\/entries\/(.*))?/s.exec(rest) ?? [];
  if (action === 'changeSharedSettings' && object?.includes('=')) return object.startsWith('id=') ? nameOf(object.slice(3)) : `nodes with ${object}`;
  if (object) return object;
  const version = /[?&]version=([^&]+)/.exec(target)?.[1];
  if (action === 'createImageUpload' && param && version) return `${param}:${version}`;
  if (/^(add|put)(Blob|Collection)|Upload$/.test(action)) return param ?? 'a file';
  if (/Credential/.test(action)) return 'a token or invitation';
  if (/Image/.test(action)) return rest.split('/', 2).join(':');
  if (/(Key|Tag|Token)$|^(put|delete|get)File$/.test(action)) return rest;
  return `${key ? `${/[?&]enc=base64url\b/.test(target) ? decodeKey(key) : key} in ` : ''}${/^[0-9a-f]{64}$/.test(id) ? nameOf(id) : id}`;
}

/** "anna revoked the token ci" @type {(line: Rest.AuditLine, nameOf: NameOf) => string} */
export function sentenceOf(line, nameOf) {
  const { action, count } = line;
  const actor = actorOf(line, nameOf);
  if (action === 'loseAuditLines') return `${actor} could not write ${count} lines of this log`;
  if (count) return `${actor} made ${count} more refused ${count === 1 ? 'request' : 'requests'}`;
  const phrase = phraseOf(line);
  const text = failureOf(line) ? `tried to ${phrase}` : pastOf(phrase);
  const object = objectOf(line, nameOf);
  return `${actor} ${object ? text.replace('$', () => object) : text.replace(/the (\w+) \$/, 'a $1').replace(' $', '')}`;
}
