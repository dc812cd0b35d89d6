import { useState } from 'preact/hooks'
import { messageOf } from '../../base/errors.js'
import { Field, Notice, Panel, submitTo } from '../parts/layout.js'
import { makeKey } from './key-files.js'
import { keepSigner, takeSigner } from './signer.js'

/** An attacker who obtains the encrypted file can guess passphrases offline. */
const passphraseLengthMin = 12

export function MakeKey({ clusterId }: { readonly clusterId: string }) {
  const [isExportable, setExportable] = useState(true)
  const [isMistyped, setMistyped] = useState(false)
  const [isMaking, setMaking] = useState(false)
  const [why, setWhy] = useState<string | null>(null)
  const make = async (given: FormData): Promise<void> => {
    const person = given.get('person')
    const passphrase = given.get('passphrase')
    const differs = passphrase !== given.get('again')
    setMistyped(differs)
    if (differs || typeof person !== 'string') return
    setMaking(true)
    try {
      const key = await makeKey(typeof passphrase === 'string' ? passphrase : null)
      const signer = { ...key, person, clusterId, isMadeHere: true }
      await keepSigner(signer)
      takeSigner(signer)
    } catch (thrown) {
      setWhy(`No Ed25519 key was created. ${messageOf(thrown)}`)
      setMaking(false)
    }
  }
  return (
    <Panel title="Create a new key">
      <form class="stack" onSubmit={submitTo(make)}>
        <p class="quiet">It is created in this browser. A colleague has to register it.</p>
        <Field label="Your id in the cluster">
          <input
            name="person"
            required
            pattern="[a-z0-9][a-z0-9\-]{0,62}"
            spellcheck={false}
            autocomplete="username"
            autocapitalize="off"
          />
        </Field>
        <label class="choice">
          <input
            type="checkbox"
            checked={isExportable}
            onChange={() => setExportable(!isExportable)}
          />{' '}
          Allow an export, for other browsers and the command line
        </label>
        {isExportable && (
          <>
            <Field
              label="New passphrase"
              hint={`At least ${passphraseLengthMin} characters. It protects the exported file, and cannot be changed here.`}
            >
              <input
                type="password"
                name="passphrase"
                required
                minLength={passphraseLengthMin}
                autocomplete="new-password"
              />
            </Field>
            <Field label="Repeat it" problem={isMistyped ? 'The two passphrases differ.' : null}>
              <input
                type="password"
                name="again"
                required
                autocomplete="new-password"
                aria-invalid={isMistyped}
              />
            </Field>
          </>
        )}
        {!isExportable && (
          <p class="quiet">
            This cannot be changed later. If you lose this browser's data, you need a new key.
          </p>
        )}
        {why !== null && <Notice tone="bad">{why}</Notice>}
        <p class="buttons">
          <button type="submit" disabled={isMaking}>
            {isMaking ? 'Creating …' : 'Create key'}
          </button>
        </p>
      </form>
    </Panel>
  )
}
