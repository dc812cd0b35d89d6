/** The form of an approved deployment, and what counts as its approval. */
import fc from 'fast-check'
import t from 'tap'
import { isPath } from '../../../src/core/approval/index.js'
import type { ProvenChange } from '../../../src/core/audit/receipt/index.js'
import {
  checkDeployment,
  checkReceiptAt,
  deploymentAt,
  deploymentLimits,
  deploymentPath,
  deploymentValue,
  isTarget,
  readDeploymentValue,
  readReference,
} from '../../../src/domain/deployments/index.js'
import { digestClaim } from '../../../src/tasks/pipeline-gate/index.js'
import type { Json } from '../../../src/core/signing/index.js'

const hex = 'ab'.repeat(32)
const digest = `sha256:${hex}`
const wanted = { target: 'prod/payments', digest }
const deployment = { ...wanted, artifact: 'shop/payments:1.4' }
const value = deploymentValue(deployment)
const path = `/deployments/prod/payments/sha256-${hex}`
const holding = (value: Json) => ({ kind: 'value', value }) as const

await t.test('a target and a digest give one path, and the path gives them back', async (t) => {
  t.equal(deploymentPath(wanted), path)
  const segment = fc.constantFrom('a', 'Prod', 'x.y', '..', '', 'sha256-a', 'ü', 'n'.repeat(128))
  fc.assert(
    fc.property(fc.array(segment, { maxLength: 5 }), (segments) => {
      const key = { target: segments.join('/'), digest }
      const back = deploymentAt(deploymentPath(key))
      if (!isTarget(key.target)) return back === null
      return isPath(deploymentPath(key)) && back?.target === key.target && back.digest === digest
    }),
    { seed: 1, numRuns: 500 },
  )
  for (const other of [`/deployments/sha256-${hex}`, `${path}/x`, `/prod${path}`, `${path}0`]) {
    t.equal(deploymentAt(other), null, other)
  }
})

await t.test('the longest target still gives a path', async (t) => {
  const { targetBytesMax, targetSegmentsMax } = deploymentLimits
  const longest = `${'a'.repeat(99)}/`.repeat(5).slice(0, targetBytesMax - 1) + 'a'
  t.ok(isTarget(longest) && isPath(deploymentPath({ target: longest, digest })))
  t.notOk(isTarget(`${longest}a`))
  const deepest = Array.from({ length: targetSegmentsMax }, () => 'a').join('/')
  t.ok(isTarget(deepest))
  t.notOk(isTarget(`${deepest}/a`))
})

await t.test('a reference has a digest, is a tag, or is malformed', async (t) => {
  t.same(readReference(digest), { kind: 'digest', name: null, digest })
  t.same(readReference(`host:5000/a:1@${digest}`), {
    kind: 'digest',
    name: 'host:5000/a:1',
    digest,
  })
  for (const tag of ['nginx', 'nginx:1.27', 'host:5000/a', hex]) {
    t.equal(readReference(tag).kind, 'tag', tag)
  }
  const malformed = [`@${digest}`, `a@${digest}\n`, 'sha256:ab', digest.toUpperCase(), 'a@b']
  for (const text of [...malformed, `a@b@${digest}`, `a@sha512:${hex}${hex}`]) {
    t.equal(readReference(text).kind, 'malformed', text)
  }
})

await t.test('only the name of one image may stand before a digest', async (t) => {
  const names = ['a', 'a/b__c/d---e.f_g:V1_x.y-z', 'Host.Example:5000/a', '[fd00::1]:443/a:1']
  for (const name of [...names, 'localhost/a', 'a'.repeat(255), `a:${'1'.repeat(128)}`]) {
    t.same(readReference(`${name}@${digest}`), { kind: 'digest', name, digest })
  }
  const twoImages = ['evil:1 #', 'evil:1,x=a', 'evil\na', 'evil;a', '$(evil)', 'evil:1:a', 'a\n']
  const paths = ['/a', './a', '../a', 'a//b', 'a/', 'a/../b', 'https://host/a', 'host:x/a']
  const others = ['-h', 'A', 'a/B', 'a___b', 'a..b', 'a-', 'a:', 'a:-x', 'ä', 'a:1/b:2/c']
  for (const name of [...twoImages, ...paths, ...others, 'a'.repeat(256), `a:${'1'.repeat(129)}`]) {
    t.equal(readReference(`${name}@${digest}`).kind, 'malformed', name)
    t.equal(readReference(name).kind, 'malformed', name)
  }
})

await t.test('the reader takes exactly the form that is written', async (t) => {
  const source = { repository: 'shop/payments', commit: 'c0ffee' }
  t.same(readDeploymentValue(deploymentValue({ ...deployment, source })), {
    kind: 'ok',
    deployment: { ...deployment, source },
  })
  t.same(deploymentValue({ ...deployment, source: {} }), deployment)
  const longest = 'x'.repeat(deploymentLimits.textBytesMax)
  t.equal(readDeploymentValue({ ...value, artifact: longest }).kind, 'ok')
  const refused: Json[] = [
    null,
    true,
    digest,
    [value],
    wanted,
    ...[{ until: 'friday' }, { digest: hex }, { target: '/prod' }, { source: 'git' }].map(
      (edit) => ({ ...value, ...edit }),
    ),
    ...['', 'a\nb', 'a\u202Eb', `${longest}x`, 1].map((artifact) => ({ ...value, artifact })),
    { ...value, source: { branch: 'main' } },
    { ...value, source: { commit: 1 } },
  ]
  for (const each of refused) {
    t.equal(readDeploymentValue(each).kind, 'refused', JSON.stringify(each).slice(0, 60))
  }
})

await t.test('an entry approves only the digest and target of its path and value', async (t) => {
  const verdictFor = (content: Parameters<typeof checkDeployment>[0]) =>
    checkDeployment(content, wanted).kind
  t.same(checkDeployment({ path, content: holding(value) }, wanted), {
    kind: 'approved',
    deployment,
  })
  t.equal(verdictFor(undefined), 'absent')
  t.equal(verdictFor({ path: path.replace('prod', 'test'), content: holding(value) }), 'absent')
  t.equal(verdictFor({ path, content: { kind: 'deleted' } }), 'revoked')
  t.equal(verdictFor({ path, content: holding(false) }), 'malformed')
  t.equal(verdictFor({ path, content: holding({ ...value, target: 'test' }) }), 'malformed')
  const otherDigest = `sha256:${'0'.repeat(64)}`
  t.equal(verdictFor({ path, content: holding({ ...value, digest: otherDigest }) }), 'malformed')
  const sealed = { kind: 'sealed', ciphertext: '', keyReference: '' } as const
  t.equal(verdictFor({ path, content: sealed }), 'malformed')
})

await t.test('a receipt approves what its change, or the rollback of it, left', async (t) => {
  const change: ProvenChange = {
    changeId: 'c'.repeat(32),
    revision: 1,
    title: 'Deploy',
    author: 'pipeline',
    approvers: ['bob', 'carol'],
    index: 7,
    at: 1000,
    written: [{ path, modRevision: 7, content: holding(value) }],
  }
  const verdictFor = (edit: Partial<ProvenChange>, key = wanted) =>
    checkReceiptAt({ verdict: 'valid', change: { ...change, ...edit } }, digestClaim(key))
  const signed = { author: 'pipeline', approvers: ['bob', 'carol'], at: 1000 }
  const approval = { kind: 'approved', deployment, changeId: change.changeId }
  t.strictSame(verdictFor({}), { ...approval, revision: 7, signed })
  t.equal(verdictFor({}, { digest, target: 'prod' }).kind, 'absent')
  t.equal(checkReceiptAt({ verdict: 'undecided', change }, digestClaim(wanted)).kind, 'unverified')
  t.equal(
    checkReceiptAt({ verdict: 'valid', change: null }, digestClaim(wanted)).kind,
    'unverified',
    'a promise',
  )

  const deleted = { kind: 'deleted' } as const
  const rollbackTo = (content: typeof deleted | ReturnType<typeof holding>) => ({
    index: 9,
    at: 2000,
    written: [{ path, previousModRevision: 7, content }],
  })
  t.equal(verdictFor({ takenBack: rollbackTo(deleted) }).kind, 'revoked')
  t.equal(verdictFor({ undoneBy: { changeId: 'ab', index: 9, at: 2000 } }).kind, 'revoked')
  const revocation = [{ path, modRevision: 7, content: deleted }]
  t.equal(verdictFor({ written: revocation }).kind, 'revoked')
  t.strictSame(verdictFor({ written: revocation, takenBack: rollbackTo(holding(value)) }), {
    ...approval,
    revision: 9,
    restoredAt: 2000,
    signed: null,
  })

  const stood = [{ path, changeId: change.changeId, modRevision: 7, content: holding(value) }]
  t.strictSame(checkReceiptAt({ verdict: 'valid', change: null, stood }, digestClaim(wanted)), {
    ...approval,
    revision: 7,
    signed: null,
  })
})
