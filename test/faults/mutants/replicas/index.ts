/** Faults that readers have had, planted in the unit. */
import type { Property } from '../../simulation/replicas/witness.js'
import type { Mutant } from '../mutant.js'

interface ReplicaMutant extends Mutant {
  /** The property that the simulator must find broken. */
  readonly source: Property
  /** The history that is tried first. An outdated one only costs a search. */
  readonly seed: number
  readonly isSharing?: true
}

export const replicaMutants: readonly ReplicaMutant[] = [
  {
    name: 'stuck-after-rollback',
    breaks:
      'When a rollback restores a refused value, the unit keeps its own and takes no later change.',
    source: 'nothing comes back',
    seed: 7,
    file: 'src/client/replica/decision/choose.ts',
    find: 'const found = yield* findValidValues(',
    replace: `const isRolledBack = missed.undoing.some(({ kind }) => kind === 'rollback')
      if (isRolledBack && (yield* checkValues(situation, snapshot))) return { target: situation.record.running }
      const found = yield* findValidValues(`,
  },
  {
    name: 'emergency-behind-stop',
    breaks: 'An emergency or a choice on other paths waits behind stopped turns.',
    source: 'a stop holds only its change',
    seed: 253,
    file: 'src/client/replica/decision/stopped-turns.ts',
    find: "kind !== 'change'",
    replace: "kind !== 'change' && kind !== 'urgent'",
  },
  {
    name: 'stand-in-outlasts-end',
    breaks: 'A temporary value stays after its end, in place of a change that is held back.',
    source: 'nothing comes back',
    seed: 13,
    file: 'src/client/replica/decision/hold-back/stand-ins.ts',
    find: ' || hasEnded(earlier, search.dateMs)',
    replace: '',
  },
  {
    name: 'rollback-only-from-events',
    breaks:
      'After a listing, a rollback looks like any change, so the unit may go back to what it has undone.',
    source: 'nothing comes back',
    seed: 348,
    file: 'src/client/replica/inquiry.ts',
    find: '? known : found',
    replace:
      "? known : found.map((one) => (one.kind === 'rollback' ? { ...one, kind: 'change' } : one))",
  },
  {
    name: 'state-before-catch-up',
    breaks: 'A unit that catches up runs a change whose rollback is next in its watch.',
    source: 'nothing comes back',
    seed: 77,
    file: 'src/client/replica/mirror.ts',
    find: 'event.isSettled ? this.#settled() : undefined',
    replace: 'this.#settled()',
  },
  {
    name: 'cache-keeps-crashing-values',
    breaks:
      'While the cluster is down, a program starts with the values that have just crashed it.',
    source: 'never down',
    seed: 88,
    file: 'src/client/replica/decision/record.ts',
    find: '(ranWell && !isOver)',
    replace: '!isOver',
  },
  {
    name: 'deletion-before-its-copy',
    breaks: 'A unit gives up its own value while the shared one is held back.',
    source: 'a move leaves no gap',
    seed: 36,
    isSharing: true,
    file: 'src/client/replica/decision/hold-back/search.ts',
    find: '= yield* closeGaps(search, valid)',
    replace: '= valid',
  },
  {
    name: 'name-passes-with-an-end',
    breaks: 'A path loses its name to a younger one when a temporary value beneath its own ends.',
    source: 'a name stays',
    seed: 119,
    isSharing: true,
    file: 'src/client/replica/decision/hold-back/suspects.ts',
    find: "yield* ask('setSince', write)",
    replace: 'write.revision',
  },
]
