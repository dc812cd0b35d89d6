/** The part of the cluster's verdict that is about its readers (docs/operating/monitoring.md#readers-that-cannot-follow). */
import type { ReaderFinding } from '../queries/index.js'
import { findShortage } from './disk-verdict.js'
import { escapeLine } from '../wording/index.js'

export interface HealthReason {
  /** Stable, for scripts (docs/operating/monitoring.md#the-verdict). */
  readonly kind: string
  readonly text: string
  /** The facts behind it, and the next step. */
  readonly detail: string
  /** Whose key is refused. Only `reader-locked-out` has it. */
  readonly person?: string
}

/** A fault makes the cluster degraded. Any other concern is a note. */
export interface Concern extends HealthReason {
  readonly isFault: boolean
}

/** A `suspicion` rests on the calls of somebody who has no key, or is no service. */
type Weight = 'fault' | 'suspicion'

const shownMax: Readonly<Record<Weight, number>> = { fault: 50, suspicion: 5 }
const weights: readonly Weight[] = ['fault', 'suspicion']

export function weightOf({ isFault }: ReaderFinding): Weight {
  return isFault === true ? 'fault' : 'suspicion'
}

const readerKey = ({ person, host, isEdge = false }: ReaderFinding): string =>
  `${person ?? host ?? ''} ${isEdge}`

/** Drops repeats, and keeps one more of each weight than is shown. The result does not depend on who has seen what. */
export function selectFindings(all: readonly ReaderFinding[]): readonly ReaderFinding[] {
  const distinct = new Map(
    all
      // A node of 0.6 also lists readers that follow, if it takes them for old.
      .filter(({ kind }) => kind !== 'older')
      .map((one) => [`${readerKey(one)} ${one.kind} ${weightOf(one)} ${readerName(one)}`, one]),
  )
  const sorted = [...distinct].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, one]) => one)
  return weights.flatMap((weight) =>
    sorted
      .filter((one) => weightOf(one) === weight)
      // `drop-ca` looks for these, so nothing may push them out.
      .sort((a, b) => Number(b.kind === 'old-ca') - Number(a.kind === 'old-ca'))
      .slice(0, shownMax[weight] + 1),
  )
}

export function describeReaders(
  all: readonly ReaderFinding[],
): Readonly<Record<Weight, readonly HealthReason[]>> {
  const selected = selectFindings(all)
  const describe = (weight: Weight): readonly HealthReason[] =>
    selected
      .filter((one) => weightOf(one) === weight)
      .map((one, at) => {
        const kind = `reader-${one.kind}`
        if (at === shownMax[weight])
          return {
            kind,
            text: more[weight],
            detail: 'They are named once those above are dealt with.',
          }
        const [what, detail] = explain(one)
        const { person } = one
        return {
          kind,
          text: `${readerName(one)} ${what}.`,
          detail: whereOf(one) + detail,
          ...(one.kind === 'locked-out' && person !== undefined && { person }),
        }
      })
  return { fault: describe('fault'), suspicion: describe('suspicion') }
}

const more: Readonly<Record<Weight, string>> = {
  fault: 'More readers cannot follow.',
  suspicion: 'More readers seem to have stopped.',
}

export function readerName({ person, name, host = '', isEdge, units }: ReaderFinding): string {
  const role = isEdge === true ? 'edge' : 'reader'
  const own =
    name === undefined || name === person
      ? ''
      : ` (${units === undefined ? '' : 'replica '}${name})`
  return escapeLine(
    person === undefined ? `An anonymous ${role}${own} at ${host}` : `The ${role} ${person}${own}`,
  )
}

function whereOf({ person, host, through, units = 1 }: ReaderFinding): string {
  const facts = [
    units > 1 && `This affects ${units} replicas. `,
    person !== undefined && host !== undefined && `Last seen at ${host}. `,
    through !== undefined && `Reported by ${through}. `,
  ]
  return escapeLine(facts.filter((fact) => fact !== false).join(''))
}

const restrictedCure =
  'The change also writes paths that it may not read. Write its own paths again with `countersign propose --rewrite PREFIX`, or name it under /sys/readers/ (docs/reference/delivery.md#skipped-changes).'

function explain({
  kind,
  revision = 0,
  disk,
}: ReaderFinding): readonly [what: string, detail: string] {
  switch (kind) {
    case 'refusing':
      return [
        `refuses or holds back the change of index ${revision}`,
        'Its log says why, and `countersign changes` lists the latest changes. Correct the values, or roll that change back.',
      ]
    case 'behind':
      return [
        `stays at index ${revision}, although a later change has reached it`,
        'Its log says why. See docs/operating/runbook-changes.md#replicas-are-behind',
      ]
    case 'stopped':
      return [
        `stays at index ${revision}, because newer values have harmed another replica`,
        '`countersign changes` lists the latest changes, and `countersign show CHANGE` says what to do. See docs/reference/rollout-rules.md#rolling-restarts',
      ]
    case 'unrestored':
      return [
        'keeps its values from before the restore, because the restored ones have harmed another replica',
        'Do not restart it. Its log names the paths that differ. Propose the lost values again, as an emergency if need be. See docs/operating/backup.md#if-the-restored-values-do-harm',
      ]
    case 'skipping':
      return [`cannot verify the change of index ${revision}, and has skipped it`, restrictedCure]
    case 'restricted':
      return ['cannot follow: it is refused a receipt', restrictedCure]
    case 'locked-out':
      return [
        'cannot follow: its key is refused',
        'Its log says why. Restart it with a valid key, or stop it if it is retired.',
      ]
    case 'lost-access':
      return [
        'has lost the right to read some of its paths',
        'Their values may be out of date. Have it named under /sys/readers/, delete its data folder, and start it with --as (docs/operating/edge.md#restricted-paths).',
      ]
    case 'disk-full':
      return [
        `has a disk that ${findShortage(disk)?.state ?? 'is nearly full'}`,
        'It exits when it cannot write. See docs/operating/runbook.md#a-disk-is-nearly-full',
      ]
    case 'alarm':
      return [
        'has seen two audit logs that contradict each other',
        'Delete nothing. See docs/operating/runbook.md#an-edge-has-seen-two-histories',
      ]
    case 'certificate':
      return [
        'needs a new certificate',
        'See docs/operating/runbook.md#an-edge-certificate-expires',
      ]
    case 'old-ca':
      return [
        'still needs the old CA',
        'Give it the new ca.pem, and run `countersign certificate renew edge.pem` if it has a certificate. See docs/operating/install.md#replace-the-ca',
      ]
    default:
      return [
        revision === 0 ? 'cannot verify its values' : `cannot follow beyond index ${revision}`,
        'It refuses what it is sent, and its log says why. If it runs an older version than the nodes, upgrade it. See docs/reference/delivery.md#when-a-reader-is-stale',
      ]
  }
}
