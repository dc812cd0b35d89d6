/** The temporary changes that are running, with the buttons that end or extend them. */
import { durationMs, durationText } from '../../core/approval/index.js'
import { readCurrent, requestOfExtension } from '../../client/api/in-browser.js'
import { escapeLine } from '../../domain/wording/index.js'
import { keptText } from '../../domain/changes/index.js'
import type { StandingList, StandingView } from '../../domain/queries/index.js'
import { readOpened } from '../changes/open-answer.js'
import { useObstacles } from '../keys/can-sign.js'
import { useSigner, type PageSigner } from '../keys/signer.js'
import { FailureNote } from '../parts/answered.js'
import { withArrows } from '../parts/arrows.js'
import { Notice, Panel } from '../parts/layout.js'
import { EndTag } from '../parts/routine-tags.js'
import { TitleLink } from '../parts/user-text.js'
import { linkTo } from '../routes.js'
import { nodeClient } from '../node-client.js'
import { useAttempt, valueIn } from '../settled.js'
import { ActionButton } from './action-button.js'
import { signUse } from './sign-use.js'
import { mayChoose } from './standing-list.js'

type Temporary = StandingList['temporary'][number]

export function TemporaryChanges({ approvals, temporary }: StandingList) {
  if (temporary.length === 0) return null
  const title = 'Temporary changes'
  return (
    <Panel title={title} count={temporary.length}>
      <ul class="standing-rows" aria-label={title}>
        {temporary.map((change) => (
          <Row
            key={change.changeId}
            change={change}
            approval={approvals.find(({ name }) => name === change.standing)}
          />
        ))}
      </ul>
    </Panel>
  )
}

function Row({
  change,
  approval,
}: {
  readonly change: Temporary
  readonly approval: StandingView | undefined
}) {
  const { changeId, author, difference = '', end, mayEnd = [], holds = [] } = change
  const signer = useSigner()
  return (
    <li>
      <p class="row">
        <TitleLink of={change} />
        <EndTag end={end} />
      </p>
      <p class="quiet">
        <code>{withArrows(difference)}</code> by {escapeLine(author)}
      </p>
      {end?.kept !== undefined && <Notice tone="warn">{keptText(end.kept)}</Notice>}
      {end?.state === 'running' && holds.length === 0 && (
        <p class="quiet">Later changes have replaced its values.</p>
      )}
      {end?.state === 'running' && signer !== null && (
        <div class="buttons">
          {mayEnd.includes(signer.person) && (
            <ActionButton changeId={changeId} action="withdraw" label="End now …" />
          )}
          {holds.length > 0 &&
            (approval !== undefined &&
            approval.state !== 'suspended' &&
            mayChoose(approval, signer.person) ? (
              <Extend changeId={changeId} forMs={end.forMs} approval={approval} signer={signer} />
            ) : (
              <a class="button" href={linkTo(['propose'], { extend: changeId })}>
                Extend …
              </a>
            ))}
        </div>
      )}
    </li>
  )
}

interface ExtendProps {
  readonly changeId: string
  readonly forMs: number
  readonly approval: StandingView
  readonly signer: PageSigner
}

/** Starts the time again, as another use of the same standing approval. */
function Extend({ changeId, forMs, approval, signer }: ExtendProps) {
  const obstacle = useObstacles()('propose')
  const { attempt, isBusy, failure } = useAttempt()
  const longest = approval.document.lasts
  const lasts = durationText(longest === undefined ? forMs : Math.min(forMs, durationMs(longest)))
  const extend = async (): Promise<void> => {
    const { change, opened } = valueIn(
      await readOpened({ changeId, clusterId: signer.clusterId }, undefined),
    )
    const { entries: seen } = await readCurrent(nodeClient, change.paths)
    // The list shows no reason or ticket, so those are not signed again.
    const {
      reason: _reason,
      ticket: _ticket,
      ...request
    } = await requestOfExtension(nodeClient, { change, opened }, lasts)
    await signUse({ approval, request, seen, signer })
  }
  return (
    <>
      <button type="button" disabled={isBusy || obstacle !== null} onClick={() => attempt(extend)}>
        Extend to {lasts} from now
      </button>
      {failure !== null && <FailureNote failure={failure} />}
    </>
  )
}
