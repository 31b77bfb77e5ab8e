// Describes who can download with a ticket.

/**
 * A ticket as the node issues it.
 * @typedef {{ ticket: string, readers: Rest.ShareReaders, expires: string | null }} Share
 */

/** @type {(time: string) => string} */
export const timeText = (time) =>
  new Date(time).toLocaleString('en-GB', { dateStyle: 'medium', timeStyle: 'short' });

/** A share that lasts until it is revoked expires in the year 9999. @param {string} expires */
export const isEndless = (expires) => expires.startsWith('9999-');

/** @type {(share: Share) => string} */
export function readersText({ readers, expires }) {
  if (readers === 'ticket')
    return `Anyone with the ticket can download until ${expires ? timeText(expires) : 'the share is revoked'}.`;
  return readers === 'anyone'
    ? 'Anyone with the ticket can download, without a time limit: this node is open to all nodes. ' +
      'An admin can change that under Access.'
    : 'This ticket grants no access, because your role cannot create shares.';
}

/** readersText(), plus where to revoke the share. @type {(share: Share) => string} */
export const shareText = (share) =>
  readersText(share) + (share.readers === 'ticket' ? ' You can revoke the share under Access.' : '');
