/** The search for copies of a change that is to be redacted. */
import t from 'tap'
import { atOnce } from '../../../src/base/steps.js'
import { CountersignError } from '../../../src/base/errors.js'
import { searchCopies, type ClusterReads } from '../../../src/client/changes/index.js'
import { findCopies } from '../../../src/domain/secrets/index.js'
import type { Past } from '../../../src/domain/secrets/past.js'
import { StateMachineHarness } from '../../support/state-machine/harness.js'

const harness = new StateMachineHarness()
const { reads } = harness.machine
const secret = 'kT9vq2LmX4wz'
const add = (title: string, path: string, value: string | number): string =>
  harness.propose({ by: 'alice', title, set: { [path]: value } }).changeId

const revised = add('First try', '/prod/old', secret)
harness.revise(revised, { by: 'alice', title: 'Second try', set: { '/prod/new': 1 } })
for (let n = 0; n < 20; n += 1) add(`Other ${n}`, `/prod/other/key-${n}`, n)
const pasted = add('Connect the mailer', '/prod/mail/password', secret)
const quoting = add('Undo "Connect the mailer"', '/prod/mail/host', 'mail')
const copies = [
  { changeId: quoting, paths: [], isQuoting: true },
  { changeId: revised, paths: ['/prod/old'], isQuoting: false },
]

/** Each scan returns one change, so that a short history takes several pages. */
const slowly: Past = () => ({
  ...reads,
  scanChanges(query) {
    const [first, second] = reads.scanChanges(query).found
    return { found: first ? [first] : [], next: first && second ? first.openedIndex : null }
  },
})

function clientThatAnswers(pagesMax: number): ClusterReads {
  let pages = 0
  const client: Pick<ClusterReads, 'list' | 'findCopies'> = {
    list: () => Promise.resolve({ value: [], revision: 1 }),
    findCopies(changeId, query) {
      pages += 1
      if (pages > pagesMax) return Promise.reject(new CountersignError('UNREACHABLE', 'No answer.'))
      return Promise.resolve({
        value: atOnce(findCopies(slowly, changeId, query?.before)),
        revision: 1,
      })
    },
  }
  return client as ClusterReads
}

await t.test('a copy is found in an earlier revision, and on any page', async (t) => {
  t.strictSame(atOnce(findCopies(() => reads, pasted)), { copies, next: null })
  t.strictSame(await searchCopies(clientThatAnswers(3), pasted), { found: copies, gap: undefined })
})

await t.test('a search that fails keeps what it has found, and says what is left', async (t) => {
  const { found, gap } = await searchCopies(clientThatAnswers(1), pasted)
  t.strictSame(found, copies.slice(0, 1))
  t.match(gap, /^the changes before index \d+ could not be searched/)
  t.match(await searchCopies(clientThatAnswers(0), pasted), { gap: /^the other changes could not/ })
})

await t.test('an unknown change is refused', (t) => {
  t.throws(() => atOnce(findCopies(() => reads, '0'.repeat(32))), { code: 'UNKNOWN_CHANGE' })
  t.end()
})
