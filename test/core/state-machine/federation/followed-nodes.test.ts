/** A proof from another cluster leads from the nodes in its document to those of today. */
import t from 'tap'
import type { ExcerptHandover } from '../../../../src/core/audit/frozen/fields.js'
import { excerptHandoversMax } from '../../../../src/core/audit/receipt/limits.js'
import { bringFields, documentOf, follow } from '../../../support/state-machine/federation.js'
import { nodeAt } from '../../../support/state-machine/harness.js'
import { renewedSource } from './renewed-source.js'

async function setup(level: number) {
  const { eu, us, excerpt, handovers } = await renewedSource(level)
  const bring = (some: readonly ExcerptHandover[]) =>
    us.propose(bringFields({ eu, us }, { ...excerpt, handovers: some })).result
  return { eu, us, handovers, bring }
}

const refused = (message: RegExp) => ({
  kind: 'refused',
  refusal: { code: 'ORIGIN_INVALID', message },
})

await t.test('no node of the document needs to be left', async (t) => {
  const { handovers, bring } = await setup(19)
  t.match(bring([]), refused(/no key of the log/))
  t.match(bring(handovers), { kind: 'accepted' })
})

await t.test('each step needs the nodes before it, and names the next ones', async (t) => {
  const { handovers, bring } = await setup(19)
  const withNodes = (nodes: ExcerptHandover['nodes']) => handovers.map((one) => ({ ...one, nodes }))
  t.match(bring(handovers.slice(-2)), refused(/not certified by the nodes before it/))
  t.match(bring(withNodes([nodeAt('node-9', 7109)])), refused(/names other nodes/))
  t.match(bring(withNodes([{ ...nodeAt('node-9', 7109), id: 'a b' }])), refused(/no list of nodes/))
  t.match(bring([...handovers, ...handovers.slice(-1)]), refused(/too old/))
  const many = Array.from({ length: excerptHandoversMax + 1 }, () => handovers.slice(0, 1)).flat()
  t.match(bring(many), refused(/too long/))
})

await t.test('a step from before the document does not count', async (t) => {
  const { eu, us, handovers, bring } = await setup(19)
  follow(us, documentOf(eu, { since: Number(handovers[0]?.leaf['ri']) }))
  t.match(bring(handovers), refused(/too old/))
})

await t.test('below level 19 a proof has no such steps', async (t) => {
  const { handovers, bring } = await setup(18)
  t.match(bring(handovers), refused(/has a field handovers/))
})
