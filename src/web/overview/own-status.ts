import { restrictedText } from '../../base/redacted.js'
import { useAnswer } from '../http.js'
import { useLive, type HttpStatusView } from '../store.js'

/** The live status is the same for all visitors, so it lacks the titles that only this reader may see. */
export function useOwnStatus(version: number): HttpStatusView | undefined {
  const status = useLive(({ nodeState }) => nodeState?.status)
  const rows = [...(status?.rollouts ?? []), ...(status?.unratified ?? [])]
  const isCut = rows.some(({ title }) => title === restrictedText)
  const own = useAnswer<HttpStatusView>(isCut ? '/status' : null, version)
  if (status === undefined || own.kind !== 'ready') return status
  const known = [...own.value.rollouts, ...own.value.unratified]
  const titled = <Row extends (typeof rows)[number]>(row: Row): Row => ({
    ...row,
    title: known.find(({ changeId }) => changeId === row.changeId)?.title ?? row.title,
  })
  return {
    ...status,
    rollouts: status.rollouts.map(titled),
    unratified: status.unratified.map(titled),
  }
}
