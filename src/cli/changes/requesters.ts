/**
 * The accounts that asked a pipeline for a change. Their owners count as authors, so they cannot approve it. The
 * pipeline only claims these accounts: they are not verified.
 */
import { isAccount, limits, findAccountOwners } from '../../core/approval/index.js'
import type { Requesters } from '../../client/changes/index.js'
import type { CountersignClient } from '../../client/api/index.js'
import { ciRunOf } from '../deployments/ci-run.js'
import { readGovernance } from '../../client/changes/governed-documents.js'
import { usage } from '../../base/failures.js'
import { readAccounts, spellAccount } from '../../tasks/provisioning/index.js'
import type { Session } from '../session.js'
import { gather } from '../shared-options.js'

export const requestedByOption = [
  '--requested-by <system:name>',
  'account of who asked, besides the one that the CI system names; they cannot approve; repeatable',
  gather,
] as const

/** Collects accounts from the option and the CI system. The option only adds, so it cannot hide who started the job. */
export function requestersOf({ environment }: Session, given?: readonly string[]): string[] {
  const ofJob = ciRunOf(environment.variables).accounts.map(spellAccount).filter(isAccount)
  const accounts = readAccounts([...(given ?? []), ...ofJob])
  if (accounts.length <= limits.requestersMax) return accounts
  throw usage(
    `A change names at most ${limits.requestersMax} accounts that asked for it: ${accounts.join(', ')}.`,
    'Give --requested-by less often.',
  )
}

/** `isJob` says that a pipeline proposes. By default, that is so in a CI system that is recognised. */
export async function lookUpRequesters(
  session: Session,
  client: CountersignClient,
  accounts: readonly string[],
  isJob = ciRunOf(session.environment.variables).started !== undefined,
): Promise<Requesters> {
  const none = { requestedBy: [], people: [] }
  if (accounts.length === 0) {
    const caveat = 'The job does not say who started it, so that person can approve this change.'
    return { ...none, caveats: isJob ? [caveat] : [] }
  }
  const { genesis } = await session.cluster()
  const { governed } = await readGovernance(client, genesis)
  const caveats = accounts
    .filter((account) => findAccountOwners(governed, [account]).length === 0)
    .map((account) => `No person has the account ${account}, so its owner can approve this change.`)
  return { requestedBy: accounts, people: findAccountOwners(governed, accounts), caveats }
}
