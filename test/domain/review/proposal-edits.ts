/** Example proposals that together use every field, edits of each field, and a node's view of each proposal. */
import { bodyForms } from '../../../src/core/approval/bodies/decode-body.js'
import { decodeBody, featureLevelMax, type ProposeBody } from '../../../src/core/approval/index.js'
import {
  encodeCanonical,
  encodeDetached,
  messageDigest,
  payloadType,
  shortCode,
  type Json,
} from '../../../src/core/signing/index.js'
import type { ChangeView } from '../../../src/domain/queries/views.js'
import { fieldEdits, replaced, type FieldEdit } from '../../support/field-edits.js'
import { AuditHarness } from '../../support/state-machine/audit-harness.js'
import { minute, monday, type ProposeFields } from '../../support/state-machine/harness.js'

// No path has a value yet, so no edit has to wait for the proof of an old one.
export const harness = new AuditHarness({}, featureLevelMax)
harness.tick(minute)
const real = harness.change(harness.propose({ by: 'alice' }).changeId)

const part = (value: Json) => encodeDetached(value, '00'.repeat(16))
const large = part('A long text')
const planned = part('Its way back')
const reason = part('A reason')
const other = part('Another')
const detached = ({ digest, size }: typeof large) => ({ digest, size })
const sealed = (ciphertext: string) => ({ ciphertext, keyReference: 'age:api/qpzry9x8' })
const digest = 'ab'.repeat(32)

const bodyOf = (fields: Omit<ProposeFields, 'by'>): ProposeBody =>
  harness.proposeBody({ by: 'alice', changeId: '5e'.repeat(16), ...fields })

const examples: readonly ProposeBody[] = [
  bodyOf({
    revision: 2,
    previousDigest: digest,
    rationaleDigest: reason.digest,
    sponsor: 'bob',
    ops: [
      { action: 'delete', path: '/prod/d/old' },
      { action: 'put', path: '/prod/l/large', detached: detached(large), schemaId: 'texts' },
      { action: 'put', path: '/prod/p/pool', value: { max: 2, name: 'main' } },
      { action: 'put', path: '/prod/s/secret', sealed: sealed('c2VjcmV0IG9uZSBmb3IgdGhlIGFwaQ==') },
    ],
    rollback: {
      plan: 'ops',
      triggers: ['errors', 'latency'],
      until: '10m',
      ops: [
        { action: 'put', path: '/prod/d/old', detached: detached(planned) },
        { action: 'delete', path: '/prod/l/large' },
        { action: 'put', path: '/prod/p/pool', value: { max: 30 } },
        {
          action: 'put',
          path: '/prod/s/secret',
          sealed: sealed('c2VjcmV0IHR3byBmb3IgdGhlIGFwaQ=='),
        },
      ],
    },
    asserts: [
      { path: '/prod/flag', modRevision: 7 },
      { path: '/prod/mode', modRevision: 8 },
    ],
    deploy: { repository: 'git.example/shop', from: 'v1.7.2', to: 'v1.8.0', artifact: digest },
    stages: [
      { share: 10, bake: '5m' },
      {
        labels: [
          { name: 'region', value: 'eu' },
          { name: 'tier', value: 'free' },
        ],
        bake: '10m',
      },
      { share: 100, bake: '20m' },
    ],
    dependsOn: ['1a'.repeat(16), '7c'.repeat(16)],
    schedule: { notBefore: monday + 90 * minute },
    activate: 'manual',
    open: '4h',
    use: '2h',
    provenance: { model: 'model-2', promptDigest: digest, tool: 'editor' },
    requestedBy: ['github:bob', 'gitlab:carol'],
    ticket: 'https://tracker.example/browse/OPS-1',
  }),
  bodyOf({ rationaleDigest: reason.digest, rollback: { plan: 'none' } }),
  bodyOf({ standing: 'debug', lasts: '2h' }),
  bodyOf({
    kind: 'rollback',
    target: { changeId: '3b'.repeat(16), contentDigest: digest },
    asserts: [
      { path: '/sys/federation/staging', modRevision: 3 },
      { path: '/sys/federation/test', modRevision: 4 },
    ],
    origin: {
      from: 'staging',
      changeId: '4d'.repeat(16),
      contentDigest: digest,
      stood: '2h',
      proofDigest: digest,
      secrets: ['/prod/password'],
      report: {
        replicas: { reached: 4, applied: 3, failed: 1 },
        requests: { total: 400, errors: 2, typicalMs: 45 },
        requestsBefore: { total: 900, errors: 1, typicalMs: 32 },
        leftOut: ['/prod/url'],
      },
    },
  }),
]

const followsFromTheId = 'The nodes take only that of the change with this id, which is shown.'
const isReadOnlyByItsAuthor = 'It says what the author used. Nothing reads it.'

/**
 * Fields that approvers are not shown, with the reason. The author sees the first four, like the signer of any message.
 */
const withoutEffect = {
  '.v': 'It has one value.',
  '.clusterId': 'A revision of another cluster is refused before anything is shown.',
  '.keyId': 'The nodes take only a key of the author, who is shown.',
  '.notAfter': 'It has done its work once the proposal is in the log.',
  '.previousDigest': 'The nodes take only that of the revision before.',
  '.target.contentDigest': followsFromTheId,
  '.origin.contentDigest': followsFromTheId,
  '.origin.proofDigest': 'The nodes take only a proof of the rest of `origin`.',
  '.provenance.promptDigest': isReadOnlyByItsAuthor,
  '.ops[].schemaId': isReadOnlyByItsAuthor,
  '.rollback.ops[].schemaId': isReadOnlyByItsAuthor,
  '.ops[].detached.size': 'The nodes take only the size of the value.',
  '.rollback.ops[].detached.size': 'The nodes take only the size of the value.',
}

const envelopeOf = (body: ProposeBody) => ({
  type: payloadType('propose'),
  keyId: body.keyId,
  signature: new Uint8Array(64),
  body: encodeCanonical(body as unknown as Json),
})

type JsonPath = Parameters<typeof replaced>[1]

const otherPart = (body: ProposeBody, place: JsonPath) =>
  replaced(body, place.slice(0, -1), detached(other))

/** A put becomes a delete, and a delete a put. */
function otherAction(body: ProposeBody, place: JsonPath) {
  const op = (place[0] === 'ops' ? body.ops : body.rollback?.ops)?.[Number(place.at(-2))]
  const now = op?.action === 'put' ? { action: 'delete' } : { action: 'put', value: null }
  return replaced(body, place.slice(0, -1), { ...now, path: op?.path })
}

export function proposalEdits(count: number): readonly FieldEdit<ProposeBody>[] {
  return fieldEdits({
    form: bodyForms.propose!,
    examples,
    withoutEffect,
    count,
    isTaken: (body) => decodeBody(envelopeOf(body), featureLevelMax).kind === 'ok',
    special: {
      '.rationaleDigest': (body) => ({ ...body, rationaleDigest: other.digest }),
      '.origin.from': (body, place) => replaced(body, place, 'test'),
      '.ops[].action': otherAction,
      '.rollback.ops[].action': otherAction,
      '.ops[].detached.digest': otherPart,
      '.rollback.ops[].detached.digest': otherPart,
    },
  })
}

/** Returns a node's view of the proposal. Only the signed bytes differ between views. */
export function viewOf(body: ProposeBody): ChangeView {
  const envelope = envelopeOf(body)
  const contentDigest = messageDigest(envelope.type, envelope.body)
  const { changeId, revision, title, kind, person: author } = body
  const parts = [large, planned, reason, other].map(({ bytes }) => bytes)
  return {
    ...real,
    changeId,
    revision,
    title,
    kind,
    author,
    contentDigest,
    paths: body.ops.map(({ path }) => path),
    revisions: [
      { ...real.revisions[0]!, revision, author, contentDigest, envelope, detached: parts },
    ],
  }
}

/** Removes the fingerprint, which changes with every byte and would hide a field that is not shown. */
export function withoutFingerprint(text: string, body: ProposeBody): string {
  const { contentDigest } = viewOf(body)
  if (!text.includes(shortCode(contentDigest))) throw new Error(`This is no sheet: ${text}`)
  return text.replaceAll(contentDigest, '').replaceAll(shortCode(contentDigest), '')
}
