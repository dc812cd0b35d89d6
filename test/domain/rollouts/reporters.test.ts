import t from 'tap'
import { countingReporters } from '../../../src/domain/rollouts/index.js'

const values: Readonly<Record<string, unknown>> = {
  '/sys/groups/reporters': { members: ['shop', 'cart', 'gone'] },
  '/sys/groups/shops': { members: ['shop'] },
  '/sys/groups/edges': { members: ['edge', 'gone'] },
  '/sys/people/till': { status: 'active', kind: 'service', scope: ['/prod/till/**'] },
  '/sys/people/old': { status: 'removed', kind: 'service', scope: ['/prod/till/**'] },
  '/sys/people/gone': { status: 'suspended' },
}
const documents = {
  get: (path: string) => ({
    content: { kind: 'value', value: values[path] ?? { status: 'active' } },
  }),
}

await t.test('a person counts by `from`, and its relay by `relays`, in every rule', (t) => {
  const one = { from: [['reporters']], relays: [['edges']] }
  const two = { from: [['reporters'], ['shops']], relays: [['edges'], ['shops']] }
  const cases = [
    [one, 'shop', 'shop', true],
    [one, 'edge', 'shop', true],
    [one, 'cart', 'shop', false],
    [one, 'edge', 'edge', false],
    [one, 'gone', 'gone', false],
    [one, 'gone', 'shop', false],
    [{ from: one.from }, 'edge', 'shop', false],
    [two, 'shop', 'shop', true],
    [two, 'cart', 'cart', false],
    [two, 'edge', 'shop', false],
    [one, 'till', 'till', true],
    [one, 'edge', 'till', true],
    [one, 'old', 'old', false],
    [two, 'till', 'till', false],
    [{ ...one, relays: one.from }, 'till', 'shop', false],
    [{ from: [] }, 'edge', 'anybody', true],
  ] as const
  for (const [terms, signer, person, counts] of cases) {
    const name = `${signer} for ${person} under ${JSON.stringify(terms)}`
    t.equal(countingReporters(documents, terms)({ signer, person }), counts, name)
  }
  t.end()
})
