/** Tells people why the nodes do not roll a change back although units fail. */
import { shortId } from '../../base/short-id.js'
import type { Doubt } from '../../incidents/index.js'
import type { ConfigReads } from '../../node/ports/index.js'

const changesNamedMax = 3

const texts: Readonly<Record<Doubt['kind'], string>> = {
  alike:
    'Units with and without this change fail alike, so it is not rolled back. Look at the services that they call, and whether the change overloads one.',
  lost: 'The units that are down had run this change well, so it is not rolled back. Look at their hosts.',
  secret:
    'The failing units had run well with the secret that this change sets. It is not rolled back, because the old one may no longer work.',
  new: 'The failing units started well with this change and never ran without it, so it is not rolled back.',
  'later-change':
    'The failing units had run this change well until another one went out, so it is not rolled back for now.',
  callee:
    'The failing units had run this change well until a service that they call failed, so it is not rolled back.',
  callers:
    'Another service began to fail just after this change went out, so no further stage begins. If it calls this one, this change may be the cause. To see what fails: countersign status',
  outweighed:
    'Only one service reports failures, and this change mostly concerns others, so it is not rolled back. People must decide whether to undo it with `countersign rollback`.',
  untried:
    'Only one service has tried this change, and it mostly concerns others. The stage waits for a unit of another service, or for the approvers.',
}

/** `reads` is the state as the asker may see it. */
export function explainDoubts(doubts: readonly Doubt[], reads: ConfigReads): readonly string[] {
  const others = [...new Set(doubts.flatMap(({ changeIds }) => changeIds))].slice(-changesNamedMax)
  const named = others.map((id) =>
    reads.pathsOf(id).length === 0
      ? 'A restricted change went out just before they failed. Its readers can see which.'
      : `Change ${shortId(id)} went out just before they failed: countersign show ${shortId(id)}`,
  )
  return [...new Set([...doubts.map(({ kind }) => texts[kind]), ...named])]
}
