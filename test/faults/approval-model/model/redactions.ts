/** A redaction hides only what is past, and nothing brings that back behind the backs of its auditors. */
import type { Government } from './government.js'
import { isRollingOut, type Case, type Change, type Write } from './ledger.js'
import { isSystem, pathOfChange, type Deed, type Objections } from './terms.js'

const isRedacted = (government: Government, { proposal }: Change): boolean =>
  government.redactedPaths.includes(pathOfChange(proposal.change))

/** For a deed that the ledger has already. `government` is that from before it. */
export function* checkRedactions(it: Case, { what }: Deed): Objections {
  const { ledger, government, change, written } = it
  for (const path of ledger.government.redactedPaths) {
    if (government.redactedPaths.includes(path)) continue
    const hidden = [...ledger.changes.values()].find(
      ({ proposal }) => pathOfChange(proposal.change) === path,
    )
    if (hidden === undefined) yield ['redaction of an unknown change', path]
    else yield* checkIsPast(it, hidden)
  }
  if (what === 'activate' && isRedacted(government, change))
    yield ['redaction of an open change', `#${change.proposal.change} was activated afterwards`]
  for (const path of what === 'widen' ? [] : Object.keys(written)) {
    const { restsOn: source, content } = ledger.writes.get(path) ?? {}
    if (!content || source === undefined || source === change || !isRedacted(government, source))
      continue
    const isByAuditor =
      what === 'activate' &&
      government.mayRead(change.proposal.by, pathOfChange(source.proposal.change))
    if (!isByAuditor) yield ['redacted value brought back', `${path} of #${source.proposal.change}`]
  }
}

function* checkIsPast({ ledger }: Case, hidden: Change): Objections {
  const { change, set } = hidden.proposal
  if (Object.keys(set).some(isSystem)) yield ['redaction of a change of rules', `#${change}`]
  const isItsOwn = (write: Write | undefined): boolean =>
    write?.restsOn === hidden && (write.content !== null || write.isRollback !== true)
  for (const [path, write] of ledger.writes) {
    // The readers outside a running stage still get the value beneath.
    if (isItsOwn(write) || (isRollingOut(write.restsOn) && isItsOwn(write.previous)))
      yield ['redaction of a value in use', `${path} rests on #${change}`]
  }
}
