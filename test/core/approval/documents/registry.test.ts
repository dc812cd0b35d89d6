import t from 'tap'
import {
  rowOf,
  type DocumentName,
  type ValueOfKind,
} from '../../../../src/core/approval/documents/registry.js'
import {
  decodeBody,
  decodeDocument,
  featureLevelMax,
  pathOf,
  locateDocument,
} from '../../../../src/core/approval/index.js'
import { payloadType, signBody, type Json } from '../../../../src/core/signing/index.js'
import { clusterId, group, human, keyOf, nodeOf, policy, prod, signerOf } from '../example.js'

type Standing<Kind extends DocumentName> = Exclude<ValueOfKind<Kind>, 'deleted'>

const key = keyOf('bob', ['approve'])
const { logKey, cosignerKey } = nodeOf('eu-1')
const eu = { id: 'eu-1', logKey, cosignerKey }

/** One of each kind, by the name under which it stands; a new kind is missing here until it has one. */
const examples: { readonly [Kind in DocumentName]: readonly [string, Standing<Kind> | 'none'] } = {
  person: ['bob', human('bob')],
  key: [key.keyId, key],
  group: ['ops', group('ops', 'bob')],
  policy: ['prod', policy(prod)],
  freeze: ['holidays', { paths: ['/prod/**'], from: 1, until: 2, reason: 'x' }],
  schema: ['ports', { paths: ['/prod/port'], schema: { type: 'integer' } }],
  node: ['node-1', nodeOf('node-1')],
  service: ['shop', { name: 'shop', reads: ['/prod/**'], calls: [] }],
  signal: [
    'errors',
    {
      name: 'errors',
      unit: '1/s',
      direction: 'up',
      critical: 'no',
      interval: '5s',
      sources: [{ id: 'prom', kind: 'prometheus', query: 'errors' }],
    },
  ],
  readers: ['secret', { paths: ['/prod/secret/**'], people: ['bob'], groups: [] }],
  standing: [
    'flags',
    {
      people: ['bob'],
      groups: [],
      until: 1,
      perDay: 1,
      stages: 'none',
      choices: [[{ path: '/prod/flag', values: [false] }]],
    },
  ],
  federation: [
    'eu',
    {
      name: 'eu',
      clusterId,
      nodes: [eu],
      need: 1,
      after: '1h',
      since: 0,
      people: [{ person: 'bob', publicKey: key.publicKey }],
      carry: [{ from: '/prod/', to: '/prod/' }],
    },
  ],
  featureLevel: ['featureLevel', 2],
  auditFrom: ['auditFrom', 1],
  cosignQuorum: ['cosignQuorum', 'none'],
  automation: ['automation', 'off'],
  autopilot: [
    'autopilot',
    { standby: [], after: '5m', by: [{ count: 2, group: 'detectors' }], safe: [] },
  ],
  isolated: ['isolated', []],
  clock: ['clock', 1],
  noiseAcknowledged: ['noiseAcknowledged', 1],
}

const kinds = Object.keys(examples) as DocumentName[]

await t.test('the path of a document leads back to its kind, and its form is taken', async (t) => {
  for (const kind of kinds) {
    const [name, value] = examples[kind]
    const path = pathOf({ kind, name })
    t.same(locateDocument(path), { kind, name }, path)
    const decoded = decodeDocument({ action: 'put', path, value: value as unknown as Json })
    if (value === 'none') t.match(decoded, { kind: 'refused' }, path)
    else t.same(decoded, { kind: 'ok', document: { kind, name, value } }, path)
    const other = decodeDocument({ action: 'put', path, value: { other: 1 } })
    t.match(other, { refusal: { code: 'BODY_INVALID' } }, `${path} takes no other form`)
    const gone = decodeDocument({ action: 'delete', path })
    t.equal(gone.kind, rowOf(kind).mayDelete ? 'ok' : 'refused', `deletion of ${path}`)
  }
})

await t.test('a change may write a document from the feature level of its kind on', async (t) => {
  for (const kind of kinds) {
    const { change, level } = rowOf(kind)
    const path = pathOf({ kind, name: examples[kind][0] })
    const at = (committed: number): string => {
      const body = {
        v: 1,
        clusterId,
        person: 'bob',
        keyId: key.keyId,
        notAfter: 1,
        revision: 1,
        changeId: '0'.repeat(32),
        kind: change,
        title: 'x',
        ops: [{ action: 'put', path, value: 1 }],
        base: [{ path, modRevision: 0 }],
      }
      const decoded = decodeBody(signBody(payloadType('propose'), body, signerOf('bob')), committed)
      return decoded.kind === 'ok' ? 'ok' : decoded.refusal.code
    }
    t.equal(at(level), 'ok', `${path} at level ${level}`)
    t.equal(at(featureLevelMax), 'ok', path)
    if (level > 1) t.equal(at(level - 1), 'FEATURE_LEVEL', `${path} one level before`)
  }
})
