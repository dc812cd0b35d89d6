// @integration
/** No answer tells somebody who may not read a value whether they have guessed it. */
import t from 'tap'
import type { Rule } from '../../../../src/core/approval/index.js'
import { atOnce } from '../../../../src/base/steps.js'
import { refusalOfSecrets } from '../../../../src/server/node/engine/plain-secrets.js'
import { assess, findUnread } from '../../../../src/domain/risk/index.js'
import { nodeFor, publicReads } from '../../../../src/server/api/access/index.js'
import { verifyStrict } from '../../../../src/core/signing/index.js'
import { FakeNode } from '../../../support/fake-admin-node.js'
import { authorityHarness, Scene } from '../../../support/state-machine/authority-stories.js'
import {
  guess,
  guessingStories,
  hideVault,
} from '../../../support/state-machine/guessing-stories.js'
import { outcome } from '../../../support/state-machine/harness.js'
import { undoableRule } from '../../../support/state-machine/reader-stories.js'
import { undoing } from '../../../support/state-machine/required-rollouts.js'

function sceneAt(level: number): Scene {
  const scene = new Scene(authorityHarness(level), 'app')
  scene.rules(undoableRule)
  return scene
}

function withVault(level: number) {
  const scene = sceneAt(level)
  hideVault(scene)
  scene.set({ 'vault/pin': guess })
  const changeId = scene.set({ 'vault/pin': 1, 'vault/password': 'hunter2-Xq81' })
  const { harness } = scene
  return { scene, changeId, harness, machine: harness.machine }
}

for (const { name, run, ends } of guessingStories) {
  await t.test(`from level 16 this confirms no guess: ${name}`, async (t) => {
    t.strictNotSame(run(sceneAt(15), guess), run(sceneAt(15), guess + 1), 'old logs replay')
    for (const secret of [guess, guess + 1]) t.strictSame(run(sceneAt(16), secret), ends)
  })
}

await t.test('somebody who may not read can still revise and withdraw their write', async (t) => {
  const { scene, harness } = withVault(16)
  const writing = (pin: number) => ({ by: 'dave', set: scene.under({ 'vault/pin': pin }) })
  const { changeId } = harness.propose(writing(2))
  t.equal(outcome(harness.revise(changeId, writing(3))), 'OPEN')
  t.equal(outcome(harness.withdraw('dave', changeId)), 'WITHDRAWN')
})

await t.test('below level 16 the leader keeps a guess out of the log', async (t) => {
  const { scene, harness, machine, changeId } = withVault(14)
  const set = scene.under({ 'vault/pin': guess, 'vault/password': null })
  const schema = { paths: [scene.at('**')], schema: { maximum: guess } }
  for (const fields of [undoing(harness, changeId, set), { set: { '/sys/schemas/a': schema } }]) {
    const checked = (by: string) =>
      machine.check(harness.proposeCommand({ ...fields, by }), verifyStrict)
    t.match(checked('dave'), { kind: 'noise', refusal: { code: 'NOT_A_READER' } })
    t.equal(checked('alice').kind, 'append')
  }
})

await t.test('below level 16 only a reader is told the digest of a change', async (t) => {
  const { scene, harness, machine } = withVault(15)
  const { changeId } = harness.propose({ by: 'alice', set: scene.under({ 'vault/pin': 2 }) })
  for (const by of ['bob', 'dave']) {
    for (const wrong of [{ contentDigest: '1'.repeat(64) }, { revision: 2 }]) {
      const { result } = harness.approve(by, changeId, wrong)
      const told =
        result?.kind === 'refused' && machine.reads.explained(harness.log.at(-1)!, result.refusal)
      t.equal(JSON.stringify(told).includes(harness.change(changeId).contentDigest), by === 'bob')
    }
  }
})

await t.test('a preview does not borrow the rights of the author whom it names', async (t) => {
  const { scene, harness, machine, changeId } = withVault(16)
  const path = '/sys/schemas/a'
  const over = (glob: string) => ({ paths: [scene.at(glob)], schema: { maximum: guess } })
  const rollback = { plan: 'ops', ops: [{ action: 'put', path, value: over('**') }] } as const
  const probes = [
    undoing(harness, changeId, scene.under({ open: 1 })),
    { by: 'alice', set: { [path]: over('open') }, rollback },
  ].map((fields) => harness.proposeCommand(fields))
  for (const probe of probes)
    t.throws(() => publicReads(machine.reads).preview(probe), { code: 'TOKEN_NEEDED' })

  const node = new FakeNode()
  Object.assign(node.present, machine.reads)
  const isReviewed = (person: string | null, by: string): boolean =>
    nodeFor(node, { person, notCounted: () => null }).seesAsSignerOf(
      harness.proposeCommand({ by, set: scene.under({ open: 1 }) }),
    )
  t.same([isReviewed(null, 'alice'), isReviewed('dave', 'alice')], [false, false])
  t.same([isReviewed('dave', 'dave'), isReviewed('bob', 'alice')], [true, true])
})

await t.test('only a reader may repeat a plain secret that is active', async (t) => {
  const { scene, harness, machine } = withVault(15)
  scene.rules({ ...undoableRule, secrets: 'sealed' })
  const answer = (by: string, password: string) => {
    const command = harness.proposeCommand({ by, set: scene.under({ 'vault/password': password }) })
    return refusalOfSecrets(machine, command, verifyStrict)
  }
  t.equal(answer('alice', 'hunter2-Xq81'), null)
  t.equal(answer('dave', 'hunter2-Xq81')?.code, 'SECRET_NOT_SEALED')
  t.strictSame(answer('dave', 'hunter2-Xq81'), answer('dave', 'hunter3-Xq81'))
})

await t.test('where the tier counts, it is the highest for a write without a read', async (t) => {
  const { scene, harness, machine } = withVault(16)
  const tierOf = (by: string): string => {
    const command = harness.proposeCommand({ by, set: scene.under({ 'vault/pin': 1 }) })
    const subject = atOnce(machine.reads.proposedSubject(command))!
    return assess(subject, { find: [findUnread] }, 'test').tier
  }
  t.equal(tierOf('dave'), 'low')
  const risk: Rule['risk'] = { high: { need: [{ count: 1, group: 'operators' }] } }
  scene.rules({ ...undoableRule, risk })
  t.same([tierOf('alice'), tierOf('dave')], ['low', 'high'])
})
