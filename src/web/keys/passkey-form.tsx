import { useState } from 'preact/hooks'
import { CountersignError } from '../../base/errors.js'
import { fetchJson } from '../http.js'
import { pageOf } from '../nodes/other-pages.js'
import { Field, Notice, Panel, submitTo } from '../parts/layout.js'
import { useLive, type HttpStatusView } from '../store.js'
import { useAttempt } from '../settled.js'
import { byName, otherOrigins, scopeOf, takesPasskeys } from './passkey-origins.js'
import { createPasskey, decoded, pickPasskey, type Passkey } from './passkey.js'
import { keepSigner, takeSigner } from './signer.js'

export function UsePasskey() {
  const status = useLive(({ nodeState }) => nodeState?.status)
  if (status === undefined) return null
  return (
    <Panel title="Passkey or security key">
      {passkeyObstacle() ?? <PasskeyForm status={status} />}
    </Panel>
  )
}

/** Says why no passkey can work on this page, or returns null. */
export function passkeyObstacle() {
  const here = new URL(location.href)
  if (!('PublicKeyCredential' in window)) return <p>This browser does not support passkeys.</p>
  if (takesPasskeys(here)) return null
  const named = byName(here)
  return (
    <p>
      Passkeys do not work at an IP address. Open this page{' '}
      {takesPasskeys(named) ? <a href={named.href}>at {named.host}</a> : 'by its host name'}.
    </p>
  )
}

function PasskeyForm({ status: { cluster, peers } }: { readonly status: HttpStatusView }) {
  const here = new URL(location.href)
  const [others, setOthers] = useState<string | null>(null)
  const { attempt, isBusy, failure } = useAttempt()
  const pages = peers.flatMap((peer) => pageOf(peer, here) ?? [])
  const addresses = others ?? otherOrigins(here, pages).join('\n')
  const create = (person: string): Promise<Passkey> => {
    const scope = scopeOf(here, addresses.split(/[\s,]+/).filter(Boolean))
    if (scope.kind === 'refused') throw new CountersignError('INPUT_INVALID', scope.why)
    return createPasskey({ person, clusterName: cluster.name, ...scope.value })
  }
  const take = async (given: FormData): Promise<void> => {
    const person = given.get('person')
    if (typeof person !== 'string') return
    const passkey = await (given.has('create') ? create(person) : registeredPasskey(person))
    const signer = { person, keyId: decoded(passkey).keyId, clusterId: cluster.id, passkey }
    await keepSigner(signer)
    takeSigner(signer)
  }
  return (
    <form
      class="stack"
      onSubmit={submitTo((given) => {
        if (!isBusy) attempt(() => take(given))
      })}
    >
      <p class="quiet">You sign with a touch. A colleague has to register a new passkey.</p>
      <Field label="Your id">
        <input
          name="person"
          required
          pattern="[a-z0-9][a-z0-9\-]{0,62}"
          spellcheck={false}
          autocomplete="username"
          autocapitalize="off"
        />
      </Field>
      <Field
        label="Other addresses for a new passkey"
        hint="The pages of the other nodes, one a line. They cannot be changed later."
      >
        <textarea
          rows={2}
          spellcheck={false}
          value={addresses}
          onInput={(event) => setOthers(event.currentTarget.value)}
        />
      </Field>
      {failure !== null && <Notice tone="bad">{failure.message}</Notice>}
      <p class="buttons">
        <button type="submit">Use my passkey</button>
        <button type="submit" name="create">
          Create a passkey
        </button>
      </p>
    </form>
  )
}

/** Finds the person's passkey for this origin. It asks for a touch only if there are several. */
async function registeredPasskey(person: string): Promise<Passkey> {
  const answer = await fetchJson<{ readonly passkeys: readonly Passkey[] }>(
    `/passkeys?person=${person}`,
  )
  if (answer.kind === 'failed') throw new CountersignError('UNKNOWN_KEY', answer.failure.message)
  const own = answer.value.passkeys
  const originsOf = ({ authenticator }: Passkey) => authenticator.origins ?? []
  const passkeys = own.filter((key) => originsOf(key).includes(location.origin))
  const [first] = passkeys
  if (first !== undefined) return passkeys.length === 1 ? first : pickPasskey(passkeys)
  const elsewhere = [...new Set(own.flatMap(originsOf))]
  throw new CountersignError(
    'UNKNOWN_KEY',
    elsewhere.length === 0
      ? `No passkey of ${person} is registered. Create one.`
      : `The passkeys of ${person} sign only on ${elsewhere.join(', ')}. Go there, or create another.`,
  )
}
