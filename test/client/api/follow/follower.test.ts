import { once } from 'node:events'
import t from 'tap'
import type { ErrorCode } from '../../../../src/base/error-table.js'
import { CountersignError } from '../../../../src/base/errors.js'
import { Follower, staleError } from '../../../../src/client/api/follow/index.js'
import type { WatchEvent, WatchOptions } from '../../../../src/client/api/index.js'

/** An error is thrown by the watch. `silence` lasts until the reader says that it is stale. */
type Step = WatchEvent | CountersignError | 'silence' | 'removed' | 'bad folder'

const started: Step = { kind: 'started', revision: 1, address: 'a:1' }
const progress = { kind: 'progress', revision: 1, caughtUp: true } as const
const thrown = (code: ErrorCode) => new CountersignError(code, 'Broken. Try --dir.')
const broke = (code: ErrorCode): Step => ({ kind: 'resuming', error: thrown(code) })
const down = broke('UNREACHABLE')

/** Follows two upstreams through the steps. Returns what the listener heard, and `watch` for each new watch. */
async function heardIn(given: readonly Step[], pace = {}): Promise<string> {
  const steps = [...given]
  const heard: string[] = []
  const told = new AbortController()
  let isNode = true
  const upstreams = {
    watching: () => undefined,
    heard: () => undefined,
    isNode: () => isNode,
    folderFault: '',
  }
  async function* watch({ signal }: WatchOptions): AsyncGenerator<WatchEvent> {
    heard.push('watch')
    while (signal?.aborted !== true) {
      const step = steps.shift()
      if (step === undefined) return
      if (step instanceof CountersignError) throw step
      if (step === 'silence') await once(told.signal, 'abort')
      else if (step === 'removed') isNode = false
      else if (step === 'bad folder') upstreams.folderFault = 'It is not JSON.'
      else yield step
    }
  }
  const follower: Follower = new Follower({
    client: { watch, addresses: ['a:1', 'b:1'] },
    upstreams,
    watch: { prefix: '/' },
    revision: () => 1,
    take: (event) => {
      if (event.kind === 'resuming' && !event.isSettled) heard.push('unsettled')
      return Promise.resolve()
    },
    listener: {
      stale: () => {
        heard.push(follower.freshness.why?.code ?? '')
        told.abort()
      },
      fresh: (wasStale) => heard.push(wasStale ? 'again' : 'fresh'),
    },
    pace: { followAgainMs: 0, ...pace },
  })
  // A scripted watch has no connection that would keep the process alive.
  const alive = setInterval(() => undefined, 60_000)
  await follower.run(new AbortController().signal)
  clearInterval(alive)
  return heard.slice(1).join(' ')
}

const cutOff: Step = { ...progress, stale: 'UNREACHABLE' }
const stories: readonly (readonly [string, readonly Step[], string, object?])[] = [
  ['one node restarts', [started, progress, down, started, progress, down], 'fresh'],
  ['nobody answers at the start', [down, down, down, down, started, progress], 'UNREACHABLE again'],
  ['a bad file is handed out', [down, down, 'bad folder', down, down], 'UNREACHABLE UNREACHABLE'],
  ['two outages', [down, down, progress, down, down], 'UNREACHABLE again UNREACHABLE'],
  [
    'the last node has no leader',
    [broke('NODE_STARTING'), down, broke('NODE_STARTING'), down],
    'NODE_STARTING',
  ],
  [
    'the reason changes',
    [down, down, thrown('UNPROVEN'), thrown('UNPROVEN'), progress],
    'UNREACHABLE UNPROVEN watch watch again',
  ],
  [
    'catching up is cut short',
    [started, thrown('UNPROVEN'), down],
    'unsettled UNPROVEN watch unsettled',
  ],
  ['one edge is cut off', [started, cutOff, started, progress], 'watch fresh'],
  ['both edges are cut off', [started, cutOff, started, cutOff, cutOff], 'watch UNREACHABLE'],
  ['a node freezes', [started, progress, 'silence'], 'fresh UNREACHABLE', { unconfirmedMsMax: 1 }],
  ['a node has had its time', [started, progress], 'fresh watch', { stayMsMax: 0 }],
  ['a removed node goes on', [started, 'removed', progress], 'watch'],
]

await t.test('a reader says once why it is stale, and when that is over', async (t) => {
  for (const [name, steps, heard, pace] of stories) t.equal(await heardIn(steps, pace), heard, name)
})

await t.test('the line has the index, the reason and the next step', (t) => {
  t.equal(
    staleError(thrown('CERTIFICATE_MISFIT'), 7).message,
    'Cannot follow the cluster. Using the values of index 7. Broken. Give this reader the current ca.pem, or run `countersign certificate renew` for an expired one.',
  )
  const details = { finding: 'TOKEN_NEEDED: Only named readers can read change 1.' }
  t.match(staleError(new CountersignError('UNPROVEN', '', { details }), 7).message, '/sys/readers/')
  t.end()
})
