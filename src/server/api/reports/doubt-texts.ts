/** Tells people why the nodes do not roll a change back although units fail. */
import type { Hex16 } from '../../../core/approval/index.js'
import { shortId } from '../../../base/short-id.js'
import type { Doubt } from '../../../domain/rollouts/index.js'
import type { ConfigReads } from '../../node/ports/index.js'
import { howToUndo } from './suspects.js'

const changesNamedMax = 3

const texts: Readonly<Record<Doubt['kind'], string>> = {
  alike:
    'Replicas with and without this change fail alike, so it is not rolled back. Look at the services that they call, and whether the change overloads one.',
  few: 'The replicas that are down are silent, new or a minority. That is no evidence against this change, so it is not rolled back. Look at their hosts.',
  brief:
    'The failing replicas had run this change well, so the cause may lie elsewhere. It is rolled back only if most of them fail for a minute.',
  trusted:
    'This change is a secret, a switch or an emergency, and it has run well. Reports never roll that back, because the old values may be worse.',
  new: 'The failing service was never seen running without this change, so it is not rolled back.',
  'later-change':
    'The failing replicas had run this change well until another one went out, so it is not rolled back.',
  callee:
    'The failing replicas had run this change well until a service that they call failed, so it is not rolled back.',
  callers:
    'Another service began to fail just after this change went out, so no further stage begins. If it calls this one, this change may be the cause. To see what fails: countersign status',
  outweighed:
    'Only one service reports failures, and this change mostly concerns others, so it is not rolled back. People must decide whether to undo it.',
  untried:
    'Only one service has tried this change, and it mostly concerns others. The stage waits for a replica of another service, or for the approvers.',
}

/** `reads` is the state as the asker may see it. */
export function explainDoubts(
  changeId: Hex16,
  doubts: readonly Doubt[],
  reads: ConfigReads,
): readonly string[] {
  const others = [...new Set(doubts.flatMap(({ changeIds }) => changeIds))].slice(-changesNamedMax)
  const named = others.map((id) =>
    reads.pathsOf(id).length === 0
      ? 'A restricted change went out just before they failed. Its readers can see which.'
      : `Change ${shortId(id)} went out just before they failed: countersign show ${shortId(id)}`,
  )
  const undoing = doubts.some(({ kind }) => kind !== 'untried')
    ? howToUndo(reads, changeId)
    : undefined
  return [
    ...new Set([
      ...doubts.map(({ kind }) => texts[kind]),
      ...named,
      ...(undoing === undefined ? [] : [undoing]),
    ]),
  ]
}
