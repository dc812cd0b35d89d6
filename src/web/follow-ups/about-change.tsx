import type { ComponentChildren } from 'preact'
import { readOpened, type OpenedChange } from '../changes/open-answer.js'
import { useSigner } from '../keys/signer.js'
import { nodeClient } from '../node-client.js'
import { findChangeId } from '../../client/changes/index.js'
import { Answered } from '../parts/answered.js'
import { PageHeader } from '../parts/layout.js'
import { TitleLink } from '../parts/user-text.js'
import { Related } from '../related/related.js'
import { useSettled, valueIn } from '../settled.js'
import { useLive } from '../store.js'

/** The frame of a view that makes a new change from an earlier one. `given` is its id, or the start of that. */
export function AboutChange<Prepared>({
  title,
  given,
  prepare,
  children,
}: {
  readonly title: string
  readonly given: string
  readonly prepare: (earlier: OpenedChange) => Promise<Prepared>
  readonly children: (prepared: Prepared, earlier: OpenedChange) => ComponentChildren
}) {
  const clusterId = useLive(({ nodeState }) => nodeState?.status.cluster.id)
  const answer = useSettled(async () => {
    if (clusterId === undefined) return undefined
    const changeId = await findChangeId(nodeClient, given)
    const earlier = valueIn(await readOpened({ changeId, clusterId }, undefined))
    return { earlier, prepared: await prepare(earlier) }
  }, [clusterId, useSigner()?.keyId].join())
  const found = answer.kind === 'ready' ? answer.value : undefined
  return (
    <>
      <PageHeader title={title}>{found && <TitleLink of={found.earlier.opened.body} />}</PageHeader>
      <Answered answer={answer}>
        {() =>
          found && (
            <div class="stack">
              <Related to={{ changeId: found.earlier.change.changeId }} />
              {children(found.prepared, found.earlier)}
            </div>
          )
        }
      </Answered>
    </>
  )
}
