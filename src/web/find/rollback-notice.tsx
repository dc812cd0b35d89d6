import { escapeLine } from '../../domain/wording/index.js'
import { triggerText } from '../../domain/incidents/words/index.js'
import type { RollbacksAnswer } from '../../server/api/status-port/index.js'
import { useAnswer } from '../http.js'
import { useSigner } from '../keys/signer.js'
import { Notice } from '../parts/layout.js'
import { Time, useNow } from '../parts/time.js'
import { TitleLink } from '../parts/user-text.js'
import { RelatedParagraphs } from '../related/related.js'
import { linkTo, routeWith } from '../routes.js'
import { useLive } from '../store.js'

type Rollback = RollbacksAnswer['rollbacks'][number]

const shownMax = 3
/** The refresh interval, so that old rollbacks drop out of the list. */
const askAgainMs = 300_000

/** Shows the rollback of `changeId`, or else those of the last hours, under `path` if it is given. */
export function RollbackNotice({
  changeId,
  path,
}: {
  readonly changeId?: string
  readonly path?: string
}) {
  const news = useLive(({ nodeState }) => {
    const undone = nodeState?.incidents.filter(({ state }) => state === 'rolled-back')
    const counts = nodeState?.status.changes.byState
    return [counts?.['ROLLED_BACK'], counts?.['ACTIVE'], undone?.[0]?.changeId].join()
  })
  const reader = useSigner()?.keyId
  const beat = useNow((nowMs) => Math.floor(nowMs / askAgainMs))
  const answer = useAnswer<RollbacksAnswer>(
    routeWith('/rollbacks', { change: changeId, path }),
    [news, beat, reader].join(),
  )
  const rollbacks = answer.kind === 'ready' ? answer.value.rollbacks : []
  if (rollbacks.length === 0) return null
  return (
    <Notice tone="warn">
      <ul class="rollbacks" aria-label="Rollbacks">
        {rollbacks.slice(0, shownMax).map((rollback) => (
          <Line key={rollback.changeId} rollback={rollback} isNamed={changeId === undefined} />
        ))}
      </ul>
      {rollbacks.length > shownMax && (
        <p>
          <a href={linkTo(['incidents'])}>More changes were rolled back in the last hours</a>
        </p>
      )}
    </Notice>
  )
}

function Line({ rollback, isNamed }: { readonly rollback: Rollback; readonly isNamed: boolean }) {
  const { changeId, title, at, broughtBack = [] } = rollback
  return (
    <li>
      <span>
        <strong>
          Rolled back <Time ms={at} isShort /> {escapeLine(causeOf(rollback))}
        </strong>
        {isNamed && (
          <>
            {': '}
            <TitleLink of={{ changeId, title }} />
          </>
        )}
      </span>{' '}
      <a href={linkTo(['incidents', changeId])}>Open the incident</a>
      {isNamed && <RelatedParagraphs of={broughtBack} />}
    </li>
  )
}

function causeOf({ trigger, by, byRestore }: Rollback): string {
  if (byRestore) return 'because the cluster was restored before its last stage'
  if (by.length === 0) return 'because nobody ratified the emergency in time'
  return trigger === null ? `by ${by.join(', ')}` : `because of ${triggerText(trigger)}`
}
