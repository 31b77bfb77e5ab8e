// The event stream of one document, or of the consistent keys.
import { wantedLogin } from './login.js';

const retryMs = 3000;

/**
 * For useEffect. The stream is open only while the tab is visible, since a browser allows six
 * connections to a node. The handler `reset` runs whenever events may have been missed.
 * @type {(path: string, handlers: Record<string, (event: MessageEvent) => void> &
 *   { reset: () => void }) => () => void}
 */
export function followStream(path, handlers) {
  /** @type {EventSource | null} */
  let source = null;
  let timer = 0;
  const stop = () => {
    clearTimeout(timer);
    source?.close();
  };
  const start = () => {
    stop();
    if (document.hidden || wantedLogin.value) return;
    source = new EventSource(path);
    for (const [type, handler] of Object.entries(handlers)) source.addEventListener(type, handler);
    source.onopen = handlers.reset;
    // A browser does not reconnect after a response that was not a stream.
    source.onerror = () => {
      if (source?.readyState === EventSource.CLOSED) timer = setTimeout(start, retryMs);
    };
  };
  const unsubscribe = wantedLogin.subscribe(start);
  document.addEventListener('visibilitychange', start);
  return () => {
    unsubscribe();
    document.removeEventListener('visibilitychange', start);
    stop();
  };
}
