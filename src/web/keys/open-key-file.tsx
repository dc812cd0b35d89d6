import { useState } from 'preact/hooks'
import { messageOf } from '../../base/errors.js'
import { shortId } from '../../base/short-id.js'
import { fetchJson } from '../http.js'
import { Field, Notice, Panel, submitTo } from '../parts/layout.js'
import { readKeyFile, type OwnKeyFile } from './key-files.js'
import { registrationOf } from './key-status.js'
import { keepSigner, takeSigner } from './signer.js'

export function OpenKeyFile({ clusterId }: { readonly clusterId: string }) {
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
    <Panel title="Open a key file">
      <form
        class="stack"
        onSubmit={submitTo((given) => {
          setOpening(true)
          void open(given)
            .catch((thrown: unknown) => setWhy(messageOf(thrown)))
            .finally(() => setOpening(false))
        })}
      >
        <p class="quiet">
          Choose the file that <code>countersign key new</code> wrote, or that another browser
          exported. It does not leave this browser.
        </p>
        <Field label="Key file">
          <input type="file" name="file" accept=".pem" required />
        </Field>
        {isLocked && (
          <Field label="Passphrase">
            <input type="password" name="passphrase" autocomplete="off" />
          </Field>
        )}
        <label class="choice">
          <input type="checkbox" name="keep" /> Keep it in this browser
        </label>
        {why !== null && <Notice tone="bad">{why}</Notice>}
        <p class="buttons">
          <button type="submit" class="first" disabled={isOpening}>
            {isOpening ? 'Opening …' : 'Open'}
          </button>
        </p>
      </form>
    </Panel>
  )
}

/** Looks up the owner of a key. Nodes refuse messages that it signs in another person's name. */
async function ownerOf(
  key: OwnKeyFile,
): Promise<{ readonly person: string } | { readonly why: string }> {
  const answer = await fetchJson<{ readonly person: string }>(`/config/sys/keys/${key.keyId}`)
  if (answer.kind === 'ready') return { person: answer.value.person }
  if (answer.failure.code !== 'UNKNOWN_PATH') {
    return { why: answer.failure.message }
  }
  const changeId = await registrationOf(key.keyId)
  return {
    why:
      changeId === undefined
        ? 'This key is not registered in this cluster. Run `countersign key request` with it, and send the request to a colleague.'
        : `This key waits for its registration by change ${shortId(changeId)}. Open it again once that has taken effect.`,
  }
}
