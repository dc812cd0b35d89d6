/** What a replica hears when it asks which changes its fleet is busy with. */
import t from 'tap'
import { atOnce } from '../../../../src/base/steps.js'
import { adoptionsOf, noReplicas } from '../../../../src/server/api/replicas/index.js'
import { listed, replica } from '../../../domain/rollouts/fleet.js'
import { authorityHarness, Scene } from '../../../support/state-machine/authority-stories.js'
import { rule } from '../../../support/state-machine/harness.js'
import { undoable } from '../../../support/state-machine/required-rollouts.js'

await t.test('a prefix stands for the changes that its readers lack, oldest first', async (t) => {
  const scene = new Scene(authorityHarness(15), 'shop')
  const { reads } = scene.harness.machine
  scene.rules(rule('all', ['**'], undoable))
  scene.set({ 'web/applied': 1 })
  const replicas = [replica('u', { reads: ['/shop/web/'], revision: scene.harness.index })]
  const fleet = {
    ...noReplicas,
    units: () => listed(replicas),
    deliveries: () => reads.deliveries(),
  }
  const ask = (changeIds: string[], seen = reads): string[] =>
    atOnce(
      adoptionsOf(() => seen, fleet, { changeIds, paths: ['/shop/web/'], seesAllOf: () => true }),
    ).map(({ changeId }) => changeId)
  t.same(ask([]), [])
  const first = scene.set({ 'web/a': 1 })
  scene.set({ 'other/a': 1 })
  const second = scene.set({ 'web/b': 1 })
  t.same(ask([second]), [first, second])
  const hiding = { ...reads, pathsOf: (id: string) => (id === first ? [] : reads.pathsOf(id)) }
  t.same(ask([], hiding), [second], 'a restricted change is left out')
})
