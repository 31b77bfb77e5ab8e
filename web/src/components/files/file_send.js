// Send to: makes other nodes fetch files, from this node or from a closer one.
import { html } from 'htm/preact';
import { count } from '../../lib/format.js';
import { titleOf } from '../../lib/names.js';
import { call } from '../../api/client.js';
import { routes } from '../../api/routes.js';
import { changeEach, edit } from '../../state/lists.js';
import { machines } from '../../state/nodes.js';
import { node } from '../../state/node.js';
import { complain, say } from '../../state/page.js';
import { isOver } from '../../state/transfers.js';
import { ask } from '../controls.js';
import { ticketFor } from './file_share.js';
import { Choices, nodeName } from '../lists.js';

const followMs = 2000;

/** The node that serves the page does not forward to itself. @type {(id: string) => string} */
const via = (id) => (machines.value?.find((it) => it.self)?.id === id ? '' : id);

/** @typedef {{ to: string, title: string, transfer: Rest.Transfer }} Sending */

/**
 * Reports transfers that fail on the receiving nodes. It polls one transfer at a time, however
 * many there are.
 * @param {Sending[]} sendings
 */
async function follow(sendings) {
  for (const { to, title, transfer: first } of sendings) {
    let transfer = first;
    try {
      while (!isOver(transfer)) {
        await new Promise((resolve) => { setTimeout(resolve, followMs); });
        transfer = await call('GET', routes.transferOf(via(to), first.id));
      }
      if (transfer.state === 'failed')
        throw Object.assign(new Error(`${nodeName(to)} could not fetch it.`), { hint: transfer.error?.detail });
    } catch (error) {
      // After a failed read, the transfer may still succeed.
      complain(error, `${isOver(transfer) ? 'Sending' : 'Checking the transfer of'} ${title} to ${nodeName(to)}`);
    }
  }
}

/** @type {(files: Rest.File[], targets: string[]) => Promise<void>} */
async function start(files, targets) {
  /** @type {Sending[]} */
  const sendings = [];
  await changeEach(files, 'offered', async (file) => {
    const { ticket } = await ticketFor(file);
    const title = titleOf(file);
    await Promise.all(targets.map((to) => call('POST', routes.transfersOf(via(to)), { ticket, keep: 'collection' })
      .then((transfer) => sendings.push({ to, title, transfer }),
        (error) => complain(error, `Sending ${title} to ${nodeName(to)}`))));
  });
  const names = targets.filter((id) => sendings.some(({ to }) => to === id)).map(nodeName);
  if (!names.length) return;
  say(`${names.length > 4 ? count(names.length, 'node') : names.join(', ')} ${names.length === 1 ? 'is' : 'are'
  } fetching the ${files.length === 1 ? files[0].kind : 'files'}`);
  edit(follow(sendings));
}

/** @param {{ currentTarget: HTMLInputElement }} event */
function selectAll({ currentTarget: all }) {
  for (const box of all.form?.querySelectorAll('input') ?? []) box.checked = all.checked && !box.disabled;
}

/** @param {Rest.File[]} files */
export async function sendFiles(files) {
  machines.value = (await call('GET', routes.nodes())).items;
  const choices = machines.value.filter(({ id }) => id !== node.value?.id).map(({ id, connected, self }) => ({
    value: id, text: nodeName(id), isDisabled: !connected && !self,
    note: !connected && !self ? 'offline'
      : files.every((file) => file.holders?.some((it) => it.id === id)) ? 'has a copy' : '',
  })).sort((a, b) => a.text.localeCompare(b.text, 'en', { numeric: true }));
  if (!choices.length)
    throw Object.assign(new Error('There is no other node.'), { hint: 'Add one under Nodes, or use Share.' });
  await ask({
    title: `Send ${files.length === 1 ? titleOf(files[0]) : count(files.length, 'file')} to`, confirm: 'Send',
    body: html`
      <${Choices} legend="Each selected node fetches and keeps a copy." name="to" choices=${choices} />
      ${choices.length > 2 && html`
        <div class="choices"><label><input type="checkbox" onChange=${selectAll} />All online nodes</label></div>`}`,
    run(_, form) {
      if (!form.has('to')) throw new Error('Select at least one node.');
      return start(files, form.getAll('to').map(String));
    },
  });
}
