// The form for the password, in place of all pages.
import { useEffect, useState } from 'preact/hooks';
import { html } from 'htm/preact';
import { asProblem } from '../api/client.js';
import { Command, FormErrorText, Logo } from '../components/controls.js';
import { LoginField } from '../components/login.js';
import { logIn, userName, wantedLogin } from '../state/login.js';
/** @import { FormError } from '../components/controls.js' */

const PasswordFields = () => html`
  ${userName && html`<p role="status">Your session has ended: it expired or was revoked, or the node restarted.
    If this happens repeatedly behind a load balancer, use a member’s own address.</p>`}
  <${LoginField} name="user" label="User name" type="text" autocomplete="username"
    value=${userName.replace('(owner)', '') || 'admin'} />
  <${LoginField} name="password" label="Password" autocomplete="current-password" autofocus />`;

const FirstFields = () => html`
  <p class="muted">This node has no password yet. To set the password of${' '}
    <strong>admin</strong>, enter the code from the node’s log, or run${' '}
    <code>sudo firn passwd</code> on its machine.</p>
  <p class="muted">To log in without a password, run <code>sudo firn dashboard</code> there.</p>
  <${LoginField} name="code" label="Code from the log" type="text" autocomplete="off" autofocus />
  <${LoginField} name="password" label="New password" autocomplete="new-password" />
  <${LoginField} name="again" label="Repeat the password" autocomplete="new-password" />`;

const LinkAdvice = () => html`
  <p>To log in, run this command on the node’s machine, and open the link that it prints.</p>
  <${Command} text="sudo firn dashboard" />
  <p class="muted">This node has no password. To set one, run <code>sudo firn passwd</code>.</p>`;

/** Seconds until the next attempt, counting down. */
function useWait() {
  const [wait, setWait] = useState(0);
  useEffect(() => {
    if (!wait) return undefined;
    const timer = setTimeout(() => setWait(wait - 1), 1000);
    return () => clearTimeout(timer);
  }, [wait]);
  return /** @type {const} */ ([wait, setWait]);
}

/** @type {(form: HTMLFormElement) => Record<string, string>} */
const fieldsOf = (form) =>
  Object.fromEntries([...new FormData(form)].map(([name, value]) => [name, String(value)]));

export function Login() {
  const [error, setError] = useState(/** @type {FormError | null} */ (null));
  const [isBusy, setBusy] = useState(false);
  const [wait, setWait] = useWait();
  const method = wantedLogin.value?.login;

  /** @param {SubmitEvent & { currentTarget: HTMLFormElement }} event */
  const submit = async (event) => {
    event.preventDefault();
    const { again, ...fields } = fieldsOf(event.currentTarget);
    if (again !== undefined && again !== fields.password) {
      setError({ message: 'The passwords do not match.' });
      return;
    }
    setBusy(true);
    setError(null);
    try {
      // A code is pasted from a terminal, often with a space or a line end.
      await logIn({ password: '', ...fields, code: fields.code?.trim() });
    } catch (reason) {
      const problem = asProblem(reason);
      setWait(problem.code === 'too_many_failures' ? problem.waitS : 0);
      setError(problem.code === 'login_failed' ? { message: method === 'code'
        ? 'The code is wrong.' : 'The user name or password is wrong.' }
        : problem.code === 'too_many_failures' ? { message: 'Too many login attempts have failed.' }
          : problem);
      setBusy(false);
    }
  };

  const isElsewhere = wantedLogin.value?.cluster_login === 'elsewhere';
  return html`
    <main id="main" class="login">
      <form class="card" onSubmit=${submit}>
        <h1 class="brand"><${Logo} />Firn</h1>
        ${method === 'password' && html`<${PasswordFields} />`}
        ${method === 'code' && html`<${FirstFields} />`}
        ${isElsewhere && html`<p>Do not enter the cluster’s password on this node. Log in to a full member, or
          run <code>sudo firn dashboard</code> on this node’s machine.</p>`}
        ${!method && !isElsewhere && html`<${LinkAdvice} />`}
        <${FormErrorText} error=${error} />
        ${method && html`
          <button type="submit" class="button primary" disabled=${isBusy || wait > 0}>
            ${wait > 0 ? `Wait ${wait} s` : method === 'code' ? 'Set the password' : 'Log in'}
          </button>`}
      </form>
    </main>`;
}
