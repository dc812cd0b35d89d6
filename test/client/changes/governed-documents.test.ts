import t from 'tap'
import { decodeEntries } from '../../../src/client/changes/governed-documents.js'
import { decodeDocuments, type PersonKey } from '../../../src/core/approval/index.js'
import { asJson, toBase64 } from '../../../src/core/signing/index.js'
import { computeKeyId, encodeSpki } from '../../../src/core/signing/verify.js'
import type { EntryView } from '../../../src/domain/queries/index.js'
import { keyOf } from '../../support/state-machine/harness.js'

const pathOf = ({ keyId }: PersonKey): string => `/sys/keys/${keyId}`

const entryOf = (key: PersonKey): EntryView =>
  ({ path: pathOf(key), content: { kind: 'value', value: asJson(key) } }) as EntryView

await t.test(
  'the curve point of a key is tested when it is proposed, not at each read',
  async (t) => {
    const spki = encodeSpki(new Uint8Array(32))
    const key = { ...keyOf('alice'), publicKey: toBase64(spki), keyId: computeKeyId(spki) }
    t.match(decodeDocuments([{ action: 'put', path: pathOf(key), value: asJson(key) }]), {
      refusal: { message: /not a sound Ed25519 key/ },
    })
    t.strictSame(decodeEntries([entryOf(key)]), [{ kind: 'key', name: key.keyId, value: key }])
  },
)

await t.test('a key from a node must still have its form and its id', async (t) => {
  const edits = [
    { person: 'alice\u001b[2J' },
    { publicKey: keyOf('bob').publicKey },
    { algorithm: 'other' },
    { authenticator: {} },
  ]
  for (const edit of edits) {
    const key = { ...keyOf('alice'), ...edit } as PersonKey
    t.throws(
      () => decodeEntries([entryOf(key)]),
      { code: 'BODY_INVALID' },
      Object.keys(edit).join(),
    )
  }
})
