/** Whatever is hashed in public and depends on a value also holds something that only the value's readers know. */
import t from 'tap'
import { authorityHarness, Scene } from '../../../support/state-machine/authority-stories.js'
import { hideVault } from '../../../support/state-machine/guessing-stories.js'
import { hour, minute } from '../../../support/state-machine/harness.js'
import { undoableRule } from '../../../support/state-machine/reader-stories.js'
import { approvers } from '../../../support/state-machine/required-rollouts.js'

function withVault(level = 16): Scene {
  const scene = new Scene(authorityHarness(level), 'app')
  scene.rules(undoableRule)
  hideVault(scene)
  return scene
}

const textOf = (bytes: Uint8Array): string => Buffer.from(bytes).toString()

await t.test('each row and leaf that follows from a value has a salt or signature', async (t) => {
  const hashedWith = (pin: number, level: number): readonly string[] => {
    const scene = withVault(level)
    const { harness } = scene
    scene.set({ 'vault/pin': pin }, { schedule: { notBefore: harness.now + minute } })
    harness.tick(hour)
    scene.rollBack(scene.set({ 'vault/pin': null }))
    scene.propose({ 'vault/pin': pin }, { by: 'intern' })
    // The roots only sum up other hashes.
    const rows = [...harness.records].filter(([key]) => key !== 'tree/state')
    return [
      ...rows.map(([key, value]) => `${key} ${textOf(value)}`),
      ...harness.fields.map(({ post: _post, ...leaf }) => `leaf/ ${JSON.stringify(leaf)}`),
    ]
  }
  const guessableAt = (level: number): readonly string[] => {
    const other = new Set(hashedWith(2, level))
    const bare = hashedWith(1, level).filter(
      (text) => !other.has(text) && !/"(salt|sig|signature)":/.test(text),
    )
    return [...new Set(bare.map((text) => text.slice(0, text.indexOf('/'))))].sort()
  }
  t.same(guessableAt(15), ['activation', 'change', 'entry', 'leaf', 'seen', 'write'])
  t.same(guessableAt(16), [])
})

await t.test('the author of a change cannot work out the salt of its rollback', async (t) => {
  for (const written of [5, null]) {
    const saltAfter = (title: string): string | undefined => {
      const scene = withVault()
      const { harness } = scene
      scene.set({ 'vault/pin': 1 }, { title })
      const own = { by: 'dave', set: scene.under({ 'vault/pin': written }) }
      t.equal(scene.rollBack(harness.carry(own, approvers).changeId), 'ROLLED_BACK')
      return harness.machine.storedEntry(scene.at('vault/pin'))?.salt
    }
    t.not(saltAfter('One signature'), saltAfter('Another signature'))
  }
})

await t.test('a change that was open at the upgrade writes salted values', async (t) => {
  const scene = withVault(15)
  const { harness } = scene
  const changeId = scene.set({ 'vault/pin': 1 }, { activate: 'manual' })
  harness.carry({ by: 'alice', set: { '/sys/cluster/featureLevel': 16 } }, approvers)
  harness.activate('alice', changeId)
  const path = scene.at('vault/pin')
  t.match(harness.machine.storedEntry(path)?.salt, /^[0-9a-f]{32}$/)
  const { reads } = harness.machine
  const views = [reads.get(path), reads.history(path, { limit: 9 }), reads.change(changeId)]
  t.notMatch(JSON.stringify(views), '"salt"')
})

await t.test('the leaves in an open receipt tell nothing of a restricted change', async (t) => {
  const scene = withVault()
  const { harness } = scene
  const hidden = harness.propose({ by: 'alice', set: scene.under({ 'vault/pin': 1 }) }).changeId
  const open = scene.set({ port: 1 }, { dependsOn: [hidden] })
  for (const by of approvers) harness.approve(by, hidden)
  scene.propose({ 'vault/pin': 2 })
  const found = harness.machine.reads.evidence(open)
  if (found.kind !== 'ok') throw new Error('The open change has no receipt.')
  const { leaf, state } = found.evidence
  for (const at of [leaf, state.index])
    t.same([harness.fields[at]?.cmdHash, harness.fields[at]?.sigs], ['none', []])
  t.same(harness.fields[state.index]?.body, {})
})
