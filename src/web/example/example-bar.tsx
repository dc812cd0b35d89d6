/** The bar above every view of an example cluster. It switches between its people, and leads to the next approval. */
import { useEffect, useRef, useState } from 'preact/hooks'
import type { WaitingAnswer, WaitingRow } from '../../server/api/status-port/index.js'
import { fetchJson } from '../http.js'
import { readKeyFile } from '../keys/key-files.js'
import { takeSigner, useSigner } from '../keys/signer.js'
import { UserText } from '../parts/user-text.js'
import { linkTo, type Route } from '../routes.js'
import { useLive } from '../store.js'
import { useExamplePeople } from './example-people.js'

/** Only the person's id is stored, for this tab. A key of the user's own stays in the browser as it is. */
const actingItem = 'countersign example person'

export function ExampleBar({
  route,
  clusterId,
}: {
  readonly route: Route
  readonly clusterId: string
}) {
  const people = useExamplePeople()
  const signer = useSigner()
  const [problem, setProblem] = useState<string | null>(null)
  const actAs = async (person: string | null): Promise<void> => {
    const found = people.find(({ id }) => id === person)
    if (found === undefined) return
    const read = await readKeyFile(found.keyFile, '')
    setProblem(read.kind === 'refused' ? read.why : null)
    if (read.kind !== 'key') return
    takeSigner({ ...read.key, person: found.id, clusterId, isExample: true })
    sessionStorage.setItem(actingItem, found.id)
  }
  const acting = signer?.isExample === true ? signer.person : undefined
  const hasActed = useRef(false)
  useEffect(() => {
    if (acting !== undefined) hasActed.current = true
    else if (hasActed.current) sessionStorage.removeItem(actingItem)
    else void actAs(sessionStorage.getItem(actingItem))
  }, [acting])
  return (
    <section class="example" aria-label="Example cluster">
      <p>
        <strong>Example cluster.</strong>
        {/* A review needs the room for its difference. */}
        {route.view !== 'change' &&
          ' Everybody on this machine can sign as its people. In a real cluster, each person keeps their own key.'}
      </p>
      <p class="buttons">
        {people.map(({ id }) => (
          <button
            key={id}
            type="button"
            aria-pressed={id === acting}
            onClick={() => void actAs(id)}
          >
            Act as {id}
          </button>
        ))}
      </p>
      {problem !== null && <p role="alert">{problem}</p>}
      {(route.view === 'overview' || route.view === 'change') && (
        <NextApproval
          changeId={route.view === 'change' ? route.id : ''}
          person={signer?.person}
          actAs={actAs}
        />
      )}
    </section>
  )
}

/** `changeId` is the change on view, or empty on the overview. */
function NextApproval({
  changeId,
  person,
  actAs,
}: {
  readonly changeId: string
  readonly person: string | undefined
  readonly actAs: (person: string) => Promise<void>
}) {
  const wanted = useWantedApprovals().filter(({ change }) => change.changeId.startsWith(changeId))
  const own = wanted.find(({ approver }) => approver === person)
  const next = own ?? wanted[0]
  const isOnView = changeId !== ''
  if (next === undefined || (isOnView && own !== undefined)) return null
  const { approver, change } = next
  const go = async (): Promise<void> => {
    await actAs(approver)
    location.hash = linkTo(['changes', change.changeId])
  }
  return (
    <p class="buttons example-next">
      <button type="button" class="first" onClick={() => void go()}>
        {isOnView ? 'Continue' : 'Review it'} as {approver}
      </button>
      <span>
        “<UserText of={change.title} />” waits for the approval of {approver}.
      </span>
    </p>
  )
}

interface WantedApproval {
  readonly approver: string
  readonly change: WaitingRow
}

function useWantedApprovals(): readonly WantedApproval[] {
  const people = useExamplePeople()
  const version = useLive(({ nodeState }) => nodeState?.version)
  const [wanted, setWanted] = useState<readonly WantedApproval[]>([])
  useEffect(() => {
    let isLatest = true
    void Promise.all(people.map(({ id }) => wantedFrom(id))).then((lists) => {
      if (isLatest) setWanted(lists.flat())
    })
    return () => {
      isLatest = false
    }
  }, [people, version])
  return wanted
}

async function wantedFrom(approver: string): Promise<readonly WantedApproval[]> {
  const answer = await fetchJson<WaitingAnswer>(`/waiting?limit=20&person=${approver}`)
  const changes = answer.kind === 'ready' ? answer.value.own.changes : []
  return changes.filter(({ needs }) => needs === 'approval').map((change) => ({ approver, change }))
}
