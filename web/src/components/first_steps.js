// The card that leads a newcomer to the first file that moves between two nodes.
import { useEffect, useMemo } from 'preact/hooks';
import { html } from 'htm/preact';
import { quote } from '../lib/curl.js';
import { count, visible } from '../lib/format.js';
import { hasMoved } from '../lib/happened.js';
import { readFiles } from '../state/files.js';
import { useHint } from '../state/loading.js';
import { isConsumer } from '../state/login.js';
import { machines } from '../state/nodes.js';
import { hrefOf, remembered } from '../state/page.js';
import { nodes } from '../state/topology.js';
import { transfers, uploadsTo } from '../state/transfers.js';
import { Button, Command, Icon } from './controls.js';
import { fileActions } from './files/file_actions.js';
import { ActionButton } from './files/file_parts.js';
import { Card } from './page.js';

/** Only a member finds the file by its name. @param {{ file: Rest.FileEntry }} props */
function HowToFetch({ file }) {
  if ((machines.value?.length ?? 0) < 2) return html`
    <p>Share the file to get a command for the other node.</p>
    <${ActionButton} of=${fileActions([file]).share} />`;
  const { name } = file;
  // A name that the page must escape, or that looks like an option, would not work as printed.
  const word = !file.name_b64 && name === visible(name) && name[0] !== '-' ? name : file.hash;
  return html`Enter it under Transfers on that node’s dashboard, or run there:<${Command} text=${`firn get ${quote(word)}`} />`;
}

/**
 * The browser remembers the end for each node, because a node forgets its uploads when it restarts.
 * @param {{ nodeId: string, files: Rest.File[], images: Rest.Image[] }} props
 */
export function FirstSteps({ nodeId, files, images }) {
  const state = useMemo(() => remembered(`firn.start.${nodeId.slice(0, 10)}`, ['open', 'closed']), [nodeId]);
  const close = () => { state.value = 'closed'; };
  const isLoaded = transfers.value && uploadsTo.value && nodes.value.length > 0;
  const isDone = hasMoved({ transfers: transfers.value ?? [], uploads: uploadsTo.value ?? [], files, images });
  useEffect(() => { if (isDone) close(); }, [isDone]);
  // A consumer cannot add a file that others find by its name.
  const isOpen = !isDone && state.value === 'open' && !isConsumer.value;
  const first = useHint(async () => (isOpen ? readFiles('', { local: 'true', limit: 1 }) : null), { on: ['file'], keys: [isOpen] });
  if (!isLoaded || !first) return null;

  const others = nodes.value.filter((it) => /connected|reachable/.test(it.data.state)).length;
  const [file] = first.items;
  const steps = [
    { title: 'Find another node', href: hrefOf('nodes'), isDone: others > 0,
      text: others ? `This node has found ${count(others, 'other node')}.` : 'Start firnd on a second machine.' },
    { title: 'Add a file', href: hrefOf('files'), isDone: Boolean(file), text: !file && 'Drop a file or a folder on this page.' },
    { title: 'Fetch it on another node', text: file && others > 0 && html`<${HowToFetch} file=${file} />` },
  ];
  return html`
    <${Card} title="Get started" actions=${html`<${Button} kind="small bare" icon="close" aria-label="Close Get started" onClick=${close} />`}>
      <ol class="steps">${steps.map((it, i) => html`
        <li class=${it.isDone && 'done'}>
          <span class="step-mark">${it.isDone ? html`<${Icon} name="check" /><span class="offscreen">Done:</span>` : i + 1}</span>
          <div><h3>${it.href ? html`<a href=${it.href}>${it.title}</a>` : it.title}</h3><div class="muted">${it.text}</div></div></li>`)}
      </ol>
    </${Card}>`;
}
