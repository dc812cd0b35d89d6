/** A brief sheet says each thing once, and hides nothing by that. */
import t from 'tap'
import { newServiceLines } from '../../../src/cli/present/new-service.js'
import { previewLines } from '../../../src/cli/present/risk.js'
import { plainStyle } from '../../../src/cli/terminal-text.js'
import { proposalOfRequest, type OpenedRequest } from '../../../src/client/api/invitations/index.js'
import { recipientCode } from '../../../src/domain/review/index.js'
import type { ShownDiff } from '../../../src/domain/differences/index.js'
import { shortCode, toBase64 } from '../../../src/core/signing/index.js'
import { generateSigner } from '../../../src/core/signing/key-file.js'

const program = { kind: 'service', scope: ['/prod/shop/**'], uses: ['report'] }
const request = {
  terms: { adds: 'person', id: 'shop', groups: [], program },
  key: {
    keyId: '54df96f7fc1fef233114353251cf35ed2f5d8900ee69e8108631f8d46339aeeb',
    publicKey: 'MCowBQYDK2VwAyEABXlGexkCZCAmsGMBh6fBIfM7kk5ZPFwLfIPGKUVdR5I=',
    uses: ['report'],
    proof: {},
  },
  recipient: 'age1e5m2v466ksrnq2lys0wlfmufdhv29flgkwhwfd6upmfyj85m63estyq5yu',
}

function diffWith(folder = 'none', fields: object = {}, asked: object = request): ShownDiff[] {
  const { ops } = proposalOfRequest(asked as OpenedRequest, () => undefined)
  return (ops as unknown as { path: string; value: object }[]).map(({ path, value }) => ({
    path,
    modRevision: 0,
    after: { kind: 'value', value: { ...value, ...(path.includes(folder) && fields) } },
  })) as unknown as ShownDiff[]
}

const report = {
  tier: 'high',
  scorePpm: 0,
  omitted: 0,
  analyser: '0.1.0',
  reasons: [],
  models: [],
  wayBack: { restores: 1, stays: [] },
}

await t.test('only the very documents of an invited service are summed up', (t) => {
  t.match(newServiceLines(diffWith(), plainStyle), [
    'shop: reads /prod/shop/**',
    'both fingerprints',
    recipientCode(request.recipient),
  ])
  t.ok(newServiceLines(diffWith('services', { reads: ['/prod/shop/**'] }), plainStyle))
  const others = [
    diffWith('services', { reads: ['/prod/bank/**'] }),
    diffWith('keys', { uses: ['report', 'propose'] }),
    diffWith('keys', { person: 'alice' }),
    diffWith('people', { scope: ['/prod/shop/**', '/prod/bank/**'] }),
    diffWith('people', { node: 'node-1' }),
    diffWith('services', { calls: ['bank'] }),
    diffWith().map((item) => ({ ...item, unverified: 'no proof' })),
    diffWith().map((item) => ({ ...item, before: item.after! })),
    [...diffWith(), { path: '/sys/groups/operators', modRevision: 1 }],
  ]
  for (const diff of others) t.equal(newServiceLines(diff, plainStyle), undefined)
  t.end()
})

await t.test('a finding is left out only if the diff above says it', (t) => {
  const message = 'Person shop: is added, as a service'
  const findings = [
    { ruleId: 'rules.access', severity: 'high', path: '/sys/people/shop', message, advice: '' },
  ]
  const under = (diff: ShownDiff[]): string =>
    previewLines({ ...report, findings }, plainStyle, 'brief', new Set(), { diff }).join()
  t.notMatch(under(diffWith()), message)
  t.match(under(diffWith().map((item) => ({ ...item, unverified: 'no proof' }))), message)
  t.end()
})

await t.test('the same finding at many paths is one line that names them', (t) => {
  const findings = ['A', 'B', 'C'].map((name, at) => ({
    ruleId: 'values.failed-before',
    severity: 'high',
    path: `/prod/${name}`,
    message: `${at} was already set by change d229316f`,
    advice: '',
  }))
  const placed = new Set(findings.map(({ path }) => path))
  t.same(previewLines({ ...report, findings }, plainStyle, 'brief', placed), [
    'Risk: high',
    '  high: A, B, C in /prod/: the value was already set by change d229316f (values.failed-before)',
  ])
  t.end()
})

await t.test('a trial key adds its code to the summary, and no line', (t) => {
  const { keyId, publicKeySpki } = generateSigner()
  const trialKey = { keyId, publicKey: toBase64(publicKeySpki), uses: ['check'], proof: {} }
  const linesWith = (fields: object): string[] | undefined =>
    newServiceLines(diffWith(keyId, fields, { ...request, trialKey }), plainStyle)
  t.match(linesWith({}), { length: 3, 2: `${shortCode(keyId)} (trial key)` })
  for (const fields of [
    { person: 'bank' },
    { uses: ['report'] },
    { publicKey: request.key.publicKey },
  ])
    t.equal(linesWith(fields), undefined)
  t.end()
})
