/** When a change may skip the stages or the promotion that its rules require. */
import { hasStagesLeft, isUnratified, type Case, type Write } from './ledger.js'
import { isLayout, isSame, matches, ms, type Content, type Rule } from './terms.js'

export function skipsStages(it: Case, rule?: Rule): boolean {
  if (rule?.bake?.reports && isUnread(it) && it.government.excuses('unread paths skip stages'))
    return true
  return (
    isExtension(it) || goesBack(it) || rewrites(it, Object.keys(it.written)) || areFirstValues(it)
  )
}

/** No service has the paths in its scope, or is said to read them. */
export function isUnread({ government, change }: Case): boolean {
  const globs = [
    ...government
      .all('people')
      .flatMap(({ kind, status, scope = [] }) =>
        kind === 'service' && status !== 'removed' ? scope : [],
      ),
    ...government.all('services').flatMap(({ reads }) => reads),
  ]
  return !Object.keys(change.proposal.set).some((path) => matches(globs, path))
}

/** A rewrite may also take names out of a layout. */
export function skipsPromotion(it: Case): boolean {
  return (
    isExtension(it) ||
    goesBack(it) ||
    rewrites(
      it,
      Object.keys(it.written).filter((path) => !isLayout(path)),
    )
  )
}

function isExtension(it: Case): boolean {
  const old = it.change.extended
  if (old === undefined || hasStagesLeft(old) || isUnratified(old)) return false
  return it.government.excuses('an extension skips stages and promotion')
}

/** Reports whether the write gave this content to all readers, with the approvals that it needs to stay. */
function hasSettled(write: Write | undefined, content: Content = null): boolean {
  const source = write?.restsOn
  return (
    isSame(content, write?.content ?? null) &&
    !(source && hasStagesLeft(source)) &&
    !isUnratified(source)
  )
}

function rewrites({ ledger, government, written }: Case, paths: readonly string[]): boolean {
  return (
    paths.length > 0 &&
    paths.every((path) => hasSettled(ledger.writes.get(path), written[path])) &&
    government.excuses('a rewrite skips stages and promotion')
  )
}

/** It is a proposed rollback, or brings back what a rollback has just taken from all readers. */
function goesBack({ ledger, government, change, written }: Case): boolean {
  const { changes, writes, now } = ledger
  const target = changes.get(change.proposal.target ?? 0)
  const undoesRollback = Object.entries(written).every(([path, content]) => {
    const { isRollback, previous } = writes.get(path) ?? {}
    return isRollback === true && hasSettled(previous, content)
  })
  const isFinal = change.proposal.rollback?.plan === 'none'
  if (
    (target || (undoesRollback && isFinal)) &&
    government.excuses('old values skip stages and promotion')
  )
    return true
  if (target?.activated === undefined) return false
  // The product may bind more rules than the effect demands, and the longest bake time of them counts.
  const rules = target.activated.under.everyRule
  const bakes = [target.proposal.stages?.at(-1)?.bake, ...rules.map(({ bake }) => bake?.for)]
  const isPrompt =
    isUnratified(target) || bakes.some((bake) => now < (target.bakingSince ?? now) + ms(bake))
  return isPrompt && government.excuses('a prompt rollback skips stages and promotion')
}

/** They are for a service that has never had a value, and no other service is said to read them. */
function areFirstValues(it: Case): boolean {
  const { ledger, government, written } = it
  const scope = government.all('people').find(({ id, kind, status, scope = [] }) => {
    const others = government
      .all('services')
      .flatMap(({ name, reads }) => (name === id ? [] : reads))
    return (
      kind === 'service' &&
      status === 'active' &&
      Object.keys(written).every((path) => matches(scope, path) && !matches(others, path)) &&
      ![...ledger.writes.keys()].some((path) => matches(scope, path))
    )
  })?.scope
  if (scope === undefined) return false
  return government.excuses(
    mayReachReplicas(it) ? 'first values go by the scope' : 'first values skip stages',
  )
}

/** A replica may be reading any folder that has held a value, and it gets all that is below. */
function mayReachReplicas({ ledger, touches }: Case): boolean {
  const folders = [...ledger.writes.keys()].map((path) => path.replace(/[^/]+$/, '**'))
  return touches.some(({ path, felt }) => matches(folders, path) || ledger.writes.has(felt))
}
