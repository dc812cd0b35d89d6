/** Keeps the node's list of standing approvals and temporary changes current. */
import type { StandingList, StandingView } from '../../domain/queries/index.js'
import { useAnswer, type Answer } from '../http.js'
import { useSigner } from '../keys/signer.js'
import { useBeat } from '../parts/time.js'
import { useLive } from '../store.js'

/** An approval expires, and its uses return at midnight, without a log entry. */
const refreshMs = 60_000

export function useStandingList(): Answer<StandingList> {
  const news = useLive(
    ({ nodeState }) => nodeState && `${nodeState.version} ${nodeState.status.logTimeMs}`,
  )
  const version = [news, useSigner()?.keyId, useBeat(refreshMs)].join()
  return useAnswer<StandingList>('/standing', version)
}

/** After a rollback or an incident the previous values can still be chosen, and only the nodes know which those are. */
export function mayChoose(
  { document, people, state, suspended }: StandingView,
  person: string | undefined,
): boolean {
  // A freeze may cover only some of the choices.
  const isUsable =
    state === 'in-force' ||
    state === 'frozen' ||
    (state === 'suspended' && suspended?.why !== 'person')
  return (
    isUsable && document.choices !== undefined && person !== undefined && people.includes(person)
  )
}

export function ownFirst(approvals: readonly StandingView[], person = ''): readonly StandingView[] {
  return approvals.toSorted(
    (a, b) => Number(b.people.includes(person)) - Number(a.people.includes(person)),
  )
}
