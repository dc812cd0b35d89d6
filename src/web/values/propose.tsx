/** The view for a proposal or a revision. It starts from a current or earlier value, from another change, or empty. */
import { CountersignError } from '../../base/errors.js'
import {
  earlierTierOf,
  rebaseLayouts,
  requestOf,
  requestOfExtension,
  type ProposalRequest,
} from '../../client/api/in-browser.js'
import { findChangeId } from '../../client/changes/index.js'
import type { RequestedChange } from '../../domain/review/index.js'
import { readOpened, type OpenedChange } from '../changes/open-answer.js'
import { useSigner } from '../keys/signer.js'
import { Answered } from '../parts/answered.js'
import { StateBadge } from '../parts/badge.js'
import { PageHeader } from '../parts/layout.js'
import { TitleLink } from '../parts/user-text.js'
import type { Query } from '../routes.js'
import { useLive } from '../store.js'
import { editAt } from './edit-at.js'
import { editOf, newEdit, type ValueEdit } from './edits.js'
import { nodeClient } from '../node-client.js'
import { useSettled, valueIn } from '../settled.js'
import { replacesValue } from './old-secret.js'
import { PathTrail } from './path-trail.js'
import { ProposalForm } from './proposal-form.js'
import { refuseClosed } from './revising.js'

interface Start {
  readonly fixed: ProposalRequest
  readonly edits: readonly ValueEdit[]
  /** The change that is copied or revised. */
  readonly earlier?: OpenedChange
}

const noTerms: ProposalRequest = { ops: [], asserts: [], dependsOn: [] }

export function Propose({ query }: { readonly query: Query }) {
  const clusterId = useLive(({ nodeState }) => nodeState?.status.cluster.id)
  if (clusterId === undefined) return <PageHeader title="Propose a change" />
  const { extend } = query
  return extend === undefined ? (
    <Started {...{ query, clusterId }} />
  ) : (
    <Extension changeId={extend} clusterId={clusterId} />
  )
}

function Extension(requested: RequestedChange) {
  const request = useSettled(async () => {
    const { change, opened } = valueIn(await readOpened(requested, undefined))
    if (change.end?.state === 'running') return requestOfExtension(nodeClient, { change, opened })
    throw new CountersignError(
      'INPUT_INVALID',
      'Only a temporary change that is running can be extended. Propose its values again instead.',
    )
  }, useSigner()?.keyId ?? '')
  return (
    <>
      <PageHeader title="Extend a change" />
      <Answered answer={request}>
        {(fixed) => (
          <ProposalForm fixed={fixed} edits={[]} isFixed>
            <p>
              This proposes the same values with a new end, which counts from when it takes effect.
              Without an end they become permanent.
            </p>
          </ProposalForm>
        )}
      </Answered>
    </>
  )
}

function Started({ query, clusterId }: { readonly query: Query; readonly clusterId: string }) {
  const { path, prefix = '/', like, revise } = query
  const signer = useSigner()
  const start = useSettled(async (): Promise<Start> => {
    if (revise !== undefined)
      return startRevision(await findChangeId(nodeClient, revise), clusterId, signer?.person)
    if (like !== undefined) return startLike(await findChangeId(nodeClient, like), clusterId)
    const edit = path === undefined ? newEdit(prefix) : await editAt(path, query)
    return { fixed: noTerms, edits: [edit] }
  }, signer?.keyId ?? '')
  const earlier = start.kind === 'ready' ? start.value.earlier : undefined
  const revises = revise === undefined ? undefined : earlier
  const isNew = revise === undefined && like === undefined
  const isRotation = start.kind === 'ready' && start.value.edits.some(replacesValue)
  const fresh = isRotation ? 'Rotate a secret' : 'Propose a change'
  const again = revise === undefined ? 'Propose again' : 'Revise a change'
  return (
    <>
      <PageHeader
        title={isNew ? fresh : again}
        trail={isNew ? <PathTrail of={path ?? `${prefix}new`} /> : undefined}
      >
        {earlier && <Source change={earlier.change} isRevised={revises !== undefined} />}
      </PageHeader>
      <Answered answer={start}>
        {({ fixed, edits }) => (
          <ProposalForm
            key={revises?.opened.contentDigest}
            copies={revises ? undefined : earlier}
            {...{ fixed, edits, revises }}
          />
        )}
      </Answered>
    </>
  )
}

function Source({
  change: { changeId, title, state, end, revision },
  isRevised,
}: Pick<OpenedChange, 'change'> & { readonly isRevised: boolean }) {
  const link = <TitleLink of={{ changeId, title }} />
  return isRevised ? (
    <span>
      Revision {revision + 1} of {link}. It keeps the stages and other conditions, and needs new
      approvals.
    </span>
  ) : (
    <span>
      A copy of {link} <StateBadge of={{ state, end }} />, based on the current values. It needs new
      approvals.
    </span>
  )
}

async function startLike(changeId: string, clusterId: string): Promise<Start> {
  const earlier = valueIn(await readOpened({ changeId, clusterId }, undefined))
  // The copy belongs to the person who signs it, not to the original agent or its sponsor.
  const { sponsor: _sponsor, provenance: _origin, ...request } = requestOf(earlier.opened, false)
  const ops = await rebaseLayouts(nodeClient, earlier.opened.body, request.ops)
  return startFrom(earlier, { ...request, ops })
}

async function startRevision(
  changeId: string,
  clusterId: string,
  person: string | undefined,
): Promise<Start> {
  const earlier = valueIn(await readOpened({ changeId, clusterId }, undefined))
  refuseClosed(earlier.change)
  const { sponsor, ...request } = requestOf(earlier.opened, false)
  return startFrom(earlier, {
    ...request,
    // A sponsor who takes over an agent's change becomes its author.
    ...(sponsor !== undefined && sponsor !== person && { sponsor }),
    ...(earlier.opened.body.kind === 'emergency' && { emergency: true }),
  })
}

function startFrom(earlier: OpenedChange, request: ProposalRequest): Start {
  // The values of a rollback follow from the change that it undoes.
  if (request.target !== undefined) return { fixed: request, edits: [], earlier }
  return {
    fixed: { ...request, ...earlierTierOf(earlier.change), ops: [] },
    edits: request.ops.map(editOf),
    earlier,
  }
}
