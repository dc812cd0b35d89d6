/** The key that this browser signs with: opened from a file, or made here. */
import { useState } from 'preact/hooks'
import { composeAck, notAfterBy } from '../../client/in-browser.js'
import { toBase64, type Json } from '../../signing/index.js'
import { ask, type Failure } from '../http.js'
import { makeKey, readKeyFile, type OwnKey } from '../keys/read-key-file.js'
import {
  forgetSigner,
  keepSigner,
  send,
  signed,
  takeSigner,
  useSigner,
  type Signer,
} from '../keys/signer.js'
import { FailureNote } from '../parts/answered.js'
import { Id } from '../parts/badge.js'
import { useLive } from '../store.js'

export function Key() {
  const signer = useSigner()
  const clusterId = useLive(({ heard }) => heard?.status.cluster.id)
  if (!isSecureContext) {
    return (
      <>
        <h1>Your key</h1>
        <p class="notice">
          Browsers can only sign on a secure page. Open this page over HTTPS, or at a local address
          such as http://127.0.0.1:7301.
        </p>
      </>
    )
  }
  return (
    <>
      <h1>Your key</h1>
      {signer !== null && <Held signer={signer} />}
      {signer === null && clusterId !== undefined && (
        <div class="ways">
          <OpenFile clusterId={clusterId} />
          <MakeKey clusterId={clusterId} />
        </div>
      )}
    </>
  )
}

function Held({ signer }: { readonly signer: Signer }) {
  const logTimeMs = useLive(({ heard }) => heard?.status.logTimeMs ?? 0)
  const [said, setSaid] = useState<string | null>(null)
  const [failure, setFailure] = useState<Failure | null>(null)
  const acknowledge = async (): Promise<void> => {
    const notAfter = notAfterBy(Date.now(), logTimeMs)
    const answer = await send(composeAck({ ...signer, notAfter }), signer)
    setFailure(answer.kind === 'failed' ? answer.failure : null)
    if (answer.kind === 'ready')
      setSaid(`Key acknowledged at log index ${String(answer.value.index)}.`)
  }
  return (
    <section>
      <p>
        This browser signs as <strong>{signer.person}</strong> with the key <Id of={signer.keyId} />
        . No script can read the private key, not even this page.
      </p>
      <p class="buttons">
        <button type="button" onClick={() => void forgetSigner()}>
          Remove from this browser
        </button>
        <button type="button" onClick={() => void acknowledge()}>
          Acknowledge new key
        </button>
      </p>
      <p role="status">{said}</p>
      {failure !== null && <FailureNote failure={failure} />}
    </section>
  )
}

function OpenFile({ clusterId }: { readonly clusterId: string }) {
  const [why, setWhy] = useState<string | null>(null)
  const [isLocked, setLocked] = useState(false)
  const [isOpening, setOpening] = useState(false)
  const open = async (given: FormData): Promise<void> => {
    const file = given.get('file')
    const passphrase = given.get('passphrase')
    if (!(file instanceof File)) return
    const read = await readKeyFile(
      await file.text(),
      typeof passphrase === 'string' ? passphrase : '',
    )
    setLocked(read.kind === 'locked' || isLocked)
    if (read.kind !== 'key') {
      setWhy(read.kind === 'locked' ? 'Enter the passphrase of this key.' : read.why)
      return
    }
    const owner = await ownerOf(read.key)
    if ('why' in owner) {
      setWhy(owner.why)
      return
    }
    const signer = { ...read.key, ...owner, clusterId }
    if (given.get('keep') !== null) await keepSigner(signer)
    takeSigner(signer)
  }
  return (
    <form
      onSubmit={(event) => {
        event.preventDefault()
        setOpening(true)
        void open(new FormData(event.currentTarget)).finally(() => {
          setOpening(false)
        })
      }}
    >
      <h2>Open a key file</h2>
      <p class="quiet">
        Choose the file that <code>countersign key new</code> wrote. It does not leave this browser.
      </p>
      <label>
        Key file
        <input type="file" name="file" accept=".pem" required />
      </label>
      {isLocked && (
        <label>
          Passphrase
          <input type="password" name="passphrase" autocomplete="off" />
        </label>
      )}
      <label class="choice">
        <input type="checkbox" name="keep" /> Keep it in this browser
      </label>
      {why !== null && <p role="alert">{why}</p>}
      <button type="submit" class="first" disabled={isOpening}>
        {isOpening ? 'Opening …' : 'Open'}
      </button>
    </form>
  )
}

/** Who the cluster says owns a key; nodes refuse what another person signs with it. */
async function ownerOf(
  key: OwnKey,
): Promise<{ readonly person: string } | { readonly why: string }> {
  const answer = await ask<{ readonly person: string }>(`/config/sys/keys/${key.keyId}`)
  if (answer.kind === 'ready') return { person: answer.value.person }
  if (answer.failure.code !== 'UNKNOWN_PATH') {
    return { why: answer.failure.message }
  }
  return { why: 'This key is not registered in this cluster.' }
}

/** A signed message may be valid for 30 days at most; a day is kept for clocks that differ. */
const proofLifetimeMs = 29 * 86_400_000

function MakeKey({ clusterId }: { readonly clusterId: string }) {
  const [request, setRequest] = useState<{ person: string; href: string } | null>(null)
  const make = async (person: string): Promise<void> => {
    const key = await makeKey()
    const signer = { ...key, person, clusterId }
    const notAfter = Date.now() + proofLifetimeMs
    const proof = await signed(composeAck({ ...signer, notAfter }), signer)
    await keepSigner(signer)
    const text = requestText(signer, proof)
    setRequest({ person, href: URL.createObjectURL(new Blob([text])) })
  }
  if (request !== null) {
    const { person, href } = request
    const file = `${person}.key-request.json`
    return (
      <section>
        <h2>Register the key</h2>
        <ol>
          <li>
            <a href={href} download={file}>
              Save the request
            </a>
            . It contains no secret.
          </li>
          <li>
            Send it to a colleague who can add people. They run{' '}
            <code>
              countersign person add {person} --kind human --group GROUP --key-file {file}
            </code>
          </li>
          <li>
            When that change is active, come back to <a href="#/key">this page</a> and choose
            “Acknowledge new key”.
          </li>
        </ol>
        <button type="button" class="first" onClick={() => location.reload()}>
          Done
        </button>
      </section>
    )
  }
  return (
    <form
      onSubmit={(event) => {
        event.preventDefault()
        const person = new FormData(event.currentTarget).get('person')
        if (typeof person === 'string') void make(person)
      }}
    >
      <h2>Create a new key</h2>
      <p class="quiet">
        The key stays in this browser and cannot be copied. If you lose the browser's data, you need
        a new key.
      </p>
      <label>
        Your id in the cluster
        <input name="person" required pattern="[a-z0-9][a-z0-9\-]{0,62}" spellcheck={false} />
      </label>
      <button type="submit">Create key</button>
    </form>
  )
}

/** What `countersign key new` writes, and `countersign person add` reads. */
function requestText({ person, keyId, publicKeySpki }: Signer, proof: Json): string {
  const publicKey = toBase64(publicKeySpki)
  const request = { format: 1, person, keyId, publicKey, uses: ['approve', 'propose'], proof }
  return `${JSON.stringify(request, null, 2)}\n`
}
