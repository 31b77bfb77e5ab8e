// Adding an image from a file or a URL, and the progress of those additions.
import { useEffect, useState } from 'preact/hooks';
import { html } from 'htm/preact';
import { percent, size, visible } from '../../lib/format.js';
import { isProtected, isSignedImage, nextVersion, refOf, wordPattern } from '../../lib/images.js';
import { withUnits } from '../../lib/problems.js';
import { isSuperseded } from '../../lib/failures.js';
import { asProblem, call } from '../../api/client.js';
import { routes } from '../../api/routes.js';
import { dropUpload, imageChanges, imageUploads, ownImports, startUpload } from '../../state/images.js';
import { useLoad } from '../../state/loading.js';
import { whyNot } from '../../state/login.js';
import { go } from '../../state/page.js';
import { dismiss, dismissed, isOver, loadTransfers, transfers, watchTransfers } from '../../state/transfers.js';
import { ask, Bar, Button, Field, FormErrorText, withText } from '../controls.js';
import { Card, Required } from '../page.js';
import { readTrust, SignedCommand } from '../signing.js';

/** The attributes of a field for a name, a version or a channel. */
export const word = { required: true, pattern: wordPattern, title: 'Use letters, digits and . _ - + ~' };

/** @param {string} name */
export const readVersions = async (name) => (new RegExp(`^${wordPattern}$`).test(name)
  ? (await call('GET', routes.images({ name, limit: 1000 }))).items : []);

/** "debian-13.raw.xz" gives "debian". @param {string} path */
const nameOfFile = (path) => /^[a-z]\w*(-[a-z]\w*)*/i.exec(path.split('?')[0].split(/[/\\]/).at(-1) ?? '')?.[0] ?? '';

/** Reads the values that a new version inherits. @param {string} name */
async function readPrevious(name) {
  const versions = await readVersions(name);
  const last = versions.at(-1)?.version;
  return {
    last, isSigned: isSignedImage(versions), description: versions.findLast((im) => im.description)?.description,
    placement: last ? await call('GET', routes.placement(name, last)) : null,
  };
}

/** @param {{ given: string }} props */
function AddForm({ given }) {
  const [source, setSource] = useState('File');
  const [path, setPath] = useState('');
  const [typedName, setName] = useState(/** @type {string | null} */ (given || null));
  const [typedVersion, setVersion] = useState(/** @type {string | null} */ (null));
  const [typedReplicas, setReplicas] = useState(/** @type {string | null} */ (null));
  const [typedDescription, setDescription] = useState(/** @type {string | null} */ (null));
  const name = typedName ?? nameOfFile(path);
  const [checksum, setChecksum] = useState('');
  const [then, setThen] = useState('unpack');
  const trust = useLoad(async () => (await readTrust())?.publishers ?? []);
  const previous = useLoad(() => readPrevious(name), { keys: [name] });
  const { last, isSigned, description, placement } = previous.data ?? {};
  const needsKey = isSigned || isProtected(trust.data ?? [], 'image', name || 'NAME');
  // Placement by usage already applies to every version of the name.
  const inherited = placement?.replicas === 'auto' ? '' : `${placement?.replicas ?? ''}`;
  const replicas = typedReplicas ?? inherited;
  const numbers = [...new Set([2, 3, Number(inherited) || 2])].sort((a, b) => a - b).map((n) => [`${n}`]);
  const { where = null, spread = null } = placement ?? {};
  const hasRules = Boolean(inherited && replicas && (spread || Object.keys(where ?? {}).length));
  const version = typedVersion ?? nextVersion(last);
  const text = typedDescription ?? description ?? '';
  const isUrl = source === 'URL';
  // A browser reveals only the name of a file.
  const words = ['images', 'add', `${name || 'NAME'}:${version}`, path.replace(/^C:.fakepath./, './') || source.toUpperCase(),
    replicas && `--copies=${replicas}`, text && `--description=${text}`, isUrl && checksum && `--checksum=${checksum.trim()}`,
    isUrl && { raw: '--convert=raw', keep: '--no-unpack' }[then]].filter(Boolean);
  return html`
    <div class="image-choice" role="radiogroup" aria-label="Source">${['File', 'URL'].map((it) => html`
      <label class="check"><input type="radio" name="source" value=${it} checked=${source === it}
        onChange=${() => { setSource(it); setPath(''); }} />${it === 'URL' ? 'Import from a URL' : 'Upload a file'}</label>`)}</div>
    ${source === 'File' ? html`
      <${Field} key="file" label="File" name="file" type="file" class="image-file" required onChange=${withText(setPath)}
        hint="A raw, qcow2, VMDK, VHDX or ISO file. An interrupted upload continues where it stopped." />` : html`
      <${Field} label="URL" name="url" type="url" required onInput=${withText(setPath)}
        placeholder="The HTTP or HTTPS address of the disk image" hint=${whyNot('import') &&
          'With this login, the node downloads only from the hosts in its setting import.allowed_hosts.'} />
      <${Field} label="Checksum (optional)" name="checksum" value=${checksum} onInput=${withText(setChecksum)}
        placeholder="sha256:…, sha512:…, or the address of a sums file" />
      <${Field} label="After the download" name="then" value=${then} onChange=${withText(setThen)}
        options=${[['unpack', 'Unpack, and extract the disk'],
        ['raw', 'Unpack, and convert the disk to raw'], ['keep', 'Keep the file as it is']]} />`}
    <div class="image-fields">
      <${Field} label="Name" name="name" ...${word} value=${name} onInput=${withText(setName)} placeholder="debian" />
      <${Field} label="Version" name="version" ...${word} value=${version}
        onInput=${withText(setVersion)} hint=${last && `The highest version is ${last}.`} />
      <${Field} label="Replicas" name="replicas" value=${replicas} onChange=${withText(setReplicas)}
        options=${[['', placement?.auto ? 'By usage (auto)' : 'Default (2)'], ...numbers, ['all', 'All nodes']]}
        hint=${inherited && replicas === inherited && `The same as version ${last}.`} />
      <${Field} label="Description (optional)" name="description" maxlength="1000"
        value=${text} onInput=${withText(setDescription)} />
    </div>
    <${Required} of=${previous} what="the earlier versions" /><${Required} of=${trust} what="the trusted publishers" />
    ${needsKey && html`<${SignedCommand} words=${words} />`}
    ${hasRules && !needsKey && (source === 'File' ? html`<input type="hidden" name="rules" value=${JSON.stringify({ where, spread })} />
      <p class="note">The replicas are placed by the same labels as those of version ${last}.</p>`
      : html`<p class="note warn">Version ${last} places its replicas by labels, but an import places them on any node.
        Use “Change placement” after the import.</p>`)}`;
}

/** @type {(image: import('../../state/images.js').NewImage, form: Record<string, string>) => Promise<void>} */
async function startImport({ name, version, ...options }, { url, checksum, then }) {
  try {
    const { id } = await call('POST', routes.imageImport(name, version), {
      ...options, url, checksum: checksum.trim() || undefined,
      ...then === 'raw' ? { convert: then } : { unpack: then === 'unpack' },
    });
    ownImports.value = [...ownImports.value, id];
    await loadTransfers();
  } catch (error) {
    const problem = asProblem(error);
    if (problem.code === 'import_refused') {
      // The detail begins with the refused host, which may be that of the sums file.
      problem.message = `This node is not allowed to download from ${problem.details.split(' ')[0]}.`;
      problem.hint = 'Upload the file instead, or add the host to import.allowed_hosts in the node’s configuration file.';
    }
    throw problem;
  }
}

/** `given` is the name of an image that gets a new version. */
export const addImage = (given = '') => ask({
  title: given ? `Add a version of ${given}` : 'Add an image', confirm: 'Add', isWide: true,
  body: html`<${AddForm} given=${given} />`,
  async run(form, data) {
    const { name, version } = form;
    const image = {
      name, version, description: form.description || undefined,
      replicas: Number(form.replicas) || form.replicas || undefined,
    };
    const upload = imageUploads.value[refOf(image)];
    const versions = await readVersions(name);
    if (isSignedImage(versions)) throw new Error(`${name} is signed. Open this dialog again.`);
    const taken = versions.flatMap((im) => [im.version, ...im.channels]);
    if ([...taken, 'latest'].includes(version) || (upload && !upload.problem))
      throw new Error(`${refOf(image)} is already taken. Choose another version.`);
    dropUpload(refOf(image)); // an earlier attempt that has failed
    if (form.source === 'URL') await startImport(image, form);
    else startUpload({ ...image, rules: JSON.parse(form.rules ?? '{}') }, /** @type {File} */ (data.get('file')));
    go('images', name, version);
  },
});

/** The running and failed additions to the image `name`, or to all images. @param {Rest.Image[]} images */
export function useAdditions(images, name = '') {
  useEffect(() => (whyNot('blobs:read') ? undefined : watchTransfers()), []);
  const imports = (transfers.value ?? []).filter((t) => t.import?.image &&
    (!isOver(t) || (t.state === 'failed' && ownImports.value.includes(t.id) &&
      !dismissed.value.includes(t.id) && !imageUploads.value[t.import.image] &&
      !isSuperseded(t, { transfers: transfers.value, images }))));
  useEffect(() => () => {
    imageChanges.value++; // an import may have ended
  }, [imports.length]);
  return [
    ...Object.entries(imageUploads.value).map(([ref, it]) => ({
      ref, done: it.done, total: it.file.size, problem: it.problem,
      phase: it.pause?.toLowerCase() ?? (it.done < it.file.size ? 'uploading' : 'storing'),
      retry: () => startUpload(it.image, it.file), stop: () => dropUpload(ref),
    })),
    ...imports.map((t) => ({
      ref: visible(t.import?.image), done: t.bytes_done, total: t.size, phase: t.import?.phase ?? t.state,
      problem: isOver(t) ? { message: `The import failed: ${withUnits(t.error?.detail ?? '')}` } : undefined, retry: undefined,
      async stop() {
        if (isOver(t)) dismiss([t.id]);
        else await call('DELETE', routes.transfer(t.id));
      },
    })),
  ].filter(({ ref }) => !name || ref.startsWith(`${name}:`));
}

/** @param {{ list: ReturnType<typeof useAdditions> }} props */
export const Additions = ({ list }) => list.length > 0 && html`
  <${Card} title="Being added">${list.map(({ ref, done, total, phase, problem, retry, stop }) => html`
    <div key=${ref}>
      <div class="card-head"><strong class="wrap">${ref}</strong>
        <span class="spring muted num">${!problem && `${phase}, ${size(done)} of ${size(total)}`}</span>
        ${problem && retry && html`<${Button} kind="small" onClick=${retry}>Try again<//>`}
        <${Button} kind="small" scope="images:write" doing="Cancelling" onClick=${stop}
          aria-label=${`${problem ? 'Dismiss' : 'Cancel'} ${ref}`}>${problem ? 'Dismiss' : 'Cancel'}<//></div>
      ${problem ? html`<${FormErrorText} error=${problem} />`
        : html`<${Bar} percent=${percent(done, total)} label=${`Adding ${ref}`} />`}
    </div>`)}<//>`;
