// The form that connects to a peer by its address or ticket. #/nodes/connect gives it the focus.
import { useEffect, useState } from 'preact/hooks';
import { html } from 'htm/preact';
import { connectTo } from '../lib/input.js';
import { asProblem, call } from '../api/client.js';
import { routes } from '../api/routes.js';
import { curl } from '../state/curl.js';
import { route, say } from '../state/page.js';
import { loadPeers, peers } from '../state/peers.js';
import { Button, copy, FormErrorText, watchInput, withText } from './controls.js';
import { peerName } from './peer.js';
/** @import { FormError } from './controls.js' */

/** A connection verifies the peer's id, so an unknown address alone is not enough. @param {string} text */
const refusalOf = (text) => ({
  message: /^[^@]+:\d+\s*$/.test(text)
    ? 'This node does not know the id of the node at that address. On that node’s dashboard, open This node under Settings, and copy its ticket.'
    : 'Enter id@ip:port, a node id (64 hex digits) or a ticket.',
});

export function PeerForm() {
  const [text, setText] = useState('');
  const [error, setError] = useState(/** @type {FormError | null} */ (null));
  const [busy, setBusy] = useState(false);
  useEffect(() => {
    if (route.value.part === 'connect') document.getElementById('connect-to')?.focus();
  }, []);

  /** @param {Event} event */
  const connect = async (event) => {
    event.preventDefault();
    if (busy) return undefined;
    const body = connectTo(text, peers.value ?? []);
    if (!body) return setError(refusalOf(text));
    const isAsSent = watchInput(event.currentTarget);
    setBusy(true);
    setError(null);
    try {
      const peer = await call('POST', routes.peers(), body);
      say(`${peerName(peer)} is connected`);
      if (isAsSent()) setText('');
      loadPeers();
    } catch (problem) {
      setError(asProblem(problem));
    }
    return setBusy(false);
  };
  const copyCurl = () => {
    const body = connectTo(text, peers.value ?? []);
    if (body) copy(curl('POST', routes.peers(), { body }), 'Curl command');
    else setError(refusalOf(text));
  };

  return html`
    <form class="peer-form" onSubmit=${connect} novalidate>
      <div class="field">
        <label for="connect-to">Connect to a peer without adding it to a cluster</label>
        <input id="connect-to" type="text" autocomplete="off" spellcheck=${false}
          placeholder="Address (id@ip:port) or ticket" value=${text}
          aria-invalid=${String(Boolean(error))}
          aria-describedby=${error ? 'connect-error' : undefined}
          onInput=${withText((it) => { setText(it); setError(null); })} />
      </div>
      <div class="action-row">
        <${Button} type="submit" scope="node:write" aria-busy=${busy}>
          ${busy ? 'Connecting…' : 'Connect'}</${Button}>
        <button type="button" class="button curl" onClick=${copyCurl}
          title="Copy this request as a curl command">curl</button>
      </div>
      <${FormErrorText} error=${error} id="connect-error" />
    </form>`;
}
